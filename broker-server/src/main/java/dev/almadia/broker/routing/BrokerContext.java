// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metrics.Measurements;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.raft.core.DiskState;
import dev.almadia.raft.link.DiskReport;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
import io.grpc.Deadline;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The parts of a running broker that its services share. Any thread may call. */
public interface BrokerContext {
  int brokerId();

  RaftGroups raft();

  /** Newest metadata applied here. */
  MetadataImage image();

  /**
   * Completes when {@link #image} has every change that was committed before this call. Only then
   * may a broker say that something does not exist.
   *
   * @return fails with a retryable error within seconds, and before the deadline
   */
  CompletableFuture<Ok> metadataBarrier(@Nullable Deadline deadline);

  /**
   * An image that has what a call names, or else proves that it does not exist. The first needs no
   * barrier. Fails with a retryable error if this broker can get neither.
   */
  default CompletableFuture<MetadataImage> imageWith(
      Predicate<MetadataImage> has, @Nullable Deadline deadline) {
    MetadataImage known = image();
    if (has.test(known)) {
      return CompletableFuture.completedFuture(known);
    }
    return Async.decided(metadataBarrier(deadline))
        .thenCompose(barrier -> {
          MetadataImage now = image();
          return barrier.isRefused() && !has.test(now)
              ? Async.refused(barrier.error())
              : CompletableFuture.completedFuture(now);
        });
  }

  /** Whether the links to the broker are up; true for this broker itself. */
  boolean isReachable(int brokerId);

  /** The latest report on a broker's disk; null if that broker is not heard, or sends none. */
  default @Nullable DiskReport diskOf(int brokerId) {
    return null;
  }

  /** How a broker's disk compares with the others. */
  default DiskState diskStateOf(int brokerId) {
    DiskReport report = diskOf(brokerId);
    return report == null ? DiskState.UNKNOWN : report.state();
  }

  /**
   * Whether so few brokers are reachable that the others may form a majority, or this broker's disk
   * is stalled. This broker then refuses at once what it cannot serve alone, so that clients try
   * another one.
   */
  boolean isCutOff();

  /** Bounded pool for reads that block. */
  ReadPool readPool();

  /** Timers for long polls and waits; tasks must be short. */
  ScheduledExecutorService timers();

  /** The registry behind this broker's metrics page. */
  MeterRegistry meters();

  Measurements measurements();

  /**
   * The time that most brokers agree on, in milliseconds since 1970. Use it for every time that is
   * stored or compared with a stored one.
   */
  long wallMillis();

  /**
   * The time for retention. It lags {@link #wallMillis} while the right clocks are uncertain, and
   * for one retention period after the time was set forward.
   *
   * @param limitMs how long records are kept
   * @return 0 until enough clocks are known, so that nothing expires
   */
  long agingMillis(long limitMs);

  /** The monotonic clock that deadlines and pauses go by. */
  Deadline.Ticker ticker();

  default long nanoTime() {
    return ticker().nanoTime();
  }

  /** A deadline so many milliseconds from now. */
  default Deadline deadlineAfter(long millis) {
    return Deadline.after(millis, TimeUnit.MILLISECONDS, ticker());
  }

  /** A number from 0 to below {@code bound}. */
  int random(int bound);

  /** Unpredictable bytes, for secrets. */
  byte[] secureRandom(int bytes);

  /** Decides what callers may do. */
  AccessControl access();

  /** Who holds how much of this broker's heap. */
  MemoryBounds memory();

  /**
   * Calls the listener after each change of the Raft group's view, to wake long polls. It runs on
   * the shard thread and must not block. Close the result to unregister it.
   */
  AutoCloseable onViewChange(long raftGroupId, Consumer<GroupView> listener);

  /**
   * Whether a shutdown has begun. Streams send going_away and long polls end. Calls are still
   * served, because their senders do not know yet.
   */
  boolean isShuttingDown();

  /** Whether leaderships were handed over. New calls are then refused and nothing is retried. */
  boolean isStopping();

  /**
   * Whether clients should move to another broker, because this one is drained, stalled or
   * stopping.
   */
  boolean isLeaving();
}
