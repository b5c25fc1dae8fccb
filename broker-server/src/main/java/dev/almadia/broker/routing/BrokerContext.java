// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.internal.v1.DiskPosition;
import dev.almadia.internal.v1.DiskRuns;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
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

  /** Who this broker is by its disk. */
  BrokerIdentity identity();

  /** The Raft groups of this broker. */
  RaftGroups groups();

  /** The log store; its reads block, so only on {@link #readPool()}. */
  LogStore store();

  /** Newest metadata applied here. */
  MetadataImage image();

  /** Who leads what. */
  LeaderTable leaders();

  /**
   * Channel to another broker's internal port, where the public services are served too, for
   * forwarded calls. Null if metadata does not know the broker, or nothing is heard of it.
   */
  @Nullable ManagedChannel channelTo(int brokerId);

  /** Whether the links to the broker are up; true for this broker itself. */
  boolean isReachable(int brokerId);

  /**
   * Whether this broker hears so few others that they may be a majority without it. What it cannot
   * serve alone it refuses at once then, so that clients turn to another one.
   */
  default boolean isCutOff() {
    return false;
  }

  /** Why this broker refuses the calls of clients at present; null if it serves them. */
  default Decision<Ok> checkServing() {
    return Decision.ok();
  }

  /** Bounded pool for reads that block. */
  Executor readPool();

  /** Timers for long polls and waits; tasks must be short. */
  ScheduledExecutorService timers();

  /** Meters. */
  MeterRegistry meters();

  /**
   * What time it is by the clocks of most brokers, in milliseconds since 1970. Whatever is written
   * down or compared with what others wrote down goes by it.
   */
  long wallMillis();

  /** What this machine's own clock shows; for those who compare clocks. */
  default long machineMillis() {
    return wallMillis();
  }

  /**
   * The time by which ages are judged. It is behind {@link #wallMillis} while it is not certain
   * which clocks are right, and for as long as records are kept after the time was set forward.
   *
   * @param limitMs how long records are kept
   * @return 0 before enough clocks are known: then nothing is old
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

  /**
   * Hears of every change of this group's view, on the shard thread; must not block. Used to wake
   * long polls. Closing the result ends it.
   */
  AutoCloseable onViewChange(long groupId, Consumer<GroupView> listener);

  /**
   * Proposes a metadata command, if this broker leads the metadata group; completes when it is
   * applied here. Fails with a {@link BrokerException} otherwise.
   */
  CompletableFuture<MetadataResult> proposeMetadata(MetadataCommand command);

  /** Largest message that this broker sends to a client that has not announced more, in bytes. */
  int maxSendBytes();

  /** Why writes are refused at the moment (the disk is nearly full); null if they are not. */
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
   * The last round that a broker's disk had confirmed and has forgotten, as this broker remembers;
   * 0 if none.
   *
   * @param disk what it says of itself
   */
  default long forgottenRound(int brokerId, String incarnation, DiskRuns disk) {
    return 0;
  }

  /** Whether a broker was refused because its disk was put back to an older state. */
  default boolean isPutBack(int brokerId) {
    return false;
  }

  /** Remembers how far a broker's disk is; done when that is on stable storage. */
  default CompletableFuture<Void> rememberDisk(DiskPosition position) {
    return CompletableFuture.completedFuture(null);
  }

  /**
   * A stop has begun: streams say going_away, and nobody waits here for what may come later. Calls
   * are still served, because those who made them do not know yet.
   */
  default boolean isShuttingDown() {
    return isStopping();
  }

  /** Leaders are handed over: new calls are refused, and nothing is tried again. */
  boolean isStopping();

  /** Whether clients had better use another broker: this one is drained, or stops. */
  default boolean isLeaving() {
    BrokerImage known = image().brokers().get(brokerId());
    return isShuttingDown() || (known != null && !known.isActive());
  }
}
