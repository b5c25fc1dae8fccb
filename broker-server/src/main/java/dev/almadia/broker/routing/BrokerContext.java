// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metrics.Measurements;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.internal.v1.DiskRuns;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.shard.StateMachine;
import dev.almadia.raft.store.LogStore;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The parts of a running broker that its services share. Any thread may call. */
public interface BrokerContext {
  /** This broker's id. */
  int brokerId();

  /** This broker's identity, as stored on its disk. */
  BrokerIdentity identity();

  /** The Raft groups of this broker. */
  RaftGroups groups();

  /** The log store; its reads block, so only on {@link #readPool()}. */
  LogStore store();

  /** Newest metadata applied here. */
  MetadataImage image();

  /** The known leader of each Raft group. */
  LeaderTable leaders();

  /**
   * Channel to another broker's internal port, where the public services are served too, for
   * forwarded calls. Null if metadata does not know the broker, or nothing is heard of it.
   */
  @Nullable ManagedChannel channelTo(int brokerId);

  /** Whether the links to the broker are up; true for this broker itself. */
  boolean isReachable(int brokerId);

  /**
   * Whether so few brokers are reachable that the others may form a majority. This broker then
   * refuses at once what it cannot serve alone, so that clients try another one.
   */
  default boolean isCutOff() {
    return false;
  }

  /** Checks that this broker currently serves clients. */
  default Decision<Ok> checkServing() {
    return Decision.ok();
  }

  /** Bounded pool for reads that block. */
  Executor readPool();

  /** Timers for long polls and waits; tasks must be short. */
  ScheduledExecutorService timers();

  /** Meters. */
  MeterRegistry meters();

  /** Traffic, latencies and lag. */
  Measurements measurements();

  /**
   * The time that most brokers agree on, in milliseconds since 1970. Use it for every time that is
   * stored or compared with a stored one.
   */
  long wallMillis();

  /** What this machine's own clock shows; for those who compare clocks. */
  default long machineMillis() {
    return wallMillis();
  }

  /**
   * The time for retention. It lags {@link #wallMillis} while the right clocks are uncertain, and
   * for one retention period after the time was set forward.
   *
   * @param limitMs how long records are kept
   * @return 0 until enough clocks are known, so that nothing expires
   */
  default long agingMillis(long limitMs) {
    return wallMillis();
  }

  /** The monotonic clock that deadlines and pauses go by. */
  Deadline.Ticker ticker();

  /** Monotonic time in nanoseconds. */
  default long nanoTime() {
    return ticker().nanoTime();
  }

  /** So many milliseconds from now. */
  default Deadline deadlineAfter(long millis) {
    return Deadline.after(millis, TimeUnit.MILLISECONDS, ticker());
  }

  /** A number from 0 to below {@code bound}. */
  int random(int bound);

  /** Unpredictable bytes, for secrets. */
  byte[] secureRandom(int bytes);

  /** Decides what callers may do. */
  AccessControl access();

  /**
   * Calls the listener after each change of the Raft group's view, to wake long polls. It runs on
   * the shard thread and must not block. Close the result to unregister it.
   */
  AutoCloseable onViewChange(long groupId, Consumer<GroupView> listener);

  /**
   * Proposes a metadata command, if this broker leads the metadata group; completes when it is
   * applied here. Fails with a {@link BrokerException} otherwise.
   */
  CompletableFuture<MetadataResult> proposeMetadata(MetadataCommand command);

  /** Largest message that this broker sends to a client that has not announced more, in bytes. */
  int maxSendBytes();

  /** Refuses writes while the disk is nearly full. */
  default Decision<Ok> checkWritable() {
    return Decision.ok();
  }

  /** How many producers a partition remembers. */
  default int producersPerPartitionMax() {
    return 10_000;
  }

  /** How many record ids a partition remembers. */
  default int recordIdsPerPartitionMax() {
    return 200_000;
  }

  /**
   * Bytes of all batches that the replica of a partition here has applied, since the partition's
   * beginning; 0 if there is none.
   */
  default long loggedBytes(long groupId) {
    return 0;
  }

  /**
   * The last round that a peer's disk had confirmed and now lacks, by this broker's records; 0 if
   * none.
   *
   * @param disk the runs that the peer reports
   */
  default long forgottenRound(int brokerId, String incarnation, DiskRuns disk) {
    return 0;
  }

  /** Whether a broker was refused because its disk was put back to an older state. */
  default boolean isPutBack(int brokerId) {
    return false;
  }

  /**
   * Like {@link #agingMillis}, for record ids. Until the upgrade is finished they age by the log's
   * time alone.
   */
  default long recordIdAgingMillis(long windowMs) {
    return Features.isUsed(Feature.LOG_TIME_CORRECTION, image())
        ? agingMillis(windowMs)
        : Long.MAX_VALUE;
  }

  /**
   * Whether a shutdown has begun. Streams send going_away and long polls end. Calls are still
   * served, because their senders do not know yet.
   */
  default boolean isShuttingDown() {
    return isStopping();
  }

  /** Whether leaderships were handed over. New calls are then refused and nothing is retried. */
  boolean isStopping();

  /** Whether clients should move to another broker, because this one is drained or stopping. */
  default boolean isLeaving() {
    BrokerImage known = image().brokers().get(brokerId());
    return isShuttingDown() || (known != null && !known.isActive());
  }

  /**
   * The state of a partition's or a coordinator's replica here; null if there is none. It belongs
   * to its shard's thread, except for the methods that say otherwise.
   */
  default @Nullable StateMachine machineOf(long groupId) {
    return null;
  }
}
