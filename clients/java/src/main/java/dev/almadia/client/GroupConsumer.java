// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.OwnedPartition.Chunk;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import java.lang.ref.Reference;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A member of a consumer group. The group assigns and revokes partitions as members join and leave.
 * Create it with {@link AlmadiaClient#consumer}, in one of two styles:
 *
 * <ul>
 *   <li><b>With a handler</b>, which is called for each record: in order within a partition, and
 *       concurrently across partitions. A record is committed in the background after the handler
 *       returns.
 *   <li><b>With {@link #poll}</b>, from one thread. The records of a poll are committed once the
 *       next poll starts.
 * </ul>
 *
 * <p>Every commit first waits for the records that the same client has queued. If one of them
 * fails, and the program has not waited for it, the consumer goes back so that its input comes
 * again.
 *
 * <p>A consumer with a handler keeps the JVM alive, and is closed when the JVM exits. One that is
 * polled is closed when the program drops it. Closing the client closes both kinds.
 *
 * <p>Delivery is at least once by default. The manual's page "The client contract" says what an
 * exception, a seek, a close, a revocation, a slow handler and a lost connection each do.
 *
 * <p>Thread-safe, except for {@link #poll}.
 */
public final class GroupConsumer implements AutoCloseable {
  /** The brokers' default. */
  private static final int REVOKE_TIMEOUT_MS = 30_000;

  /** The program's own options. Nothing else holds their callbacks strongly. */
  private final ConsumerOptions options;

  private final PollLimit pollLimit;
  private final ConsumerLifecycle lifecycle;
  private final GroupMembership membership;

  /** The records and time of the last poll. Shared by the polling and committing threads. */
  private volatile @Nullable Polled polled;

  private record Polled(Chunk chunk, long nanos) {}

  GroupConsumer(ConsumerLifecycle lifecycle, ConsumerOptions options) {
    this.options = options;
    int revokeMs = options.membership().getRevokeTimeoutMs();
    this.pollLimit =
        new PollLimit(
            options.pollRecords(),
            TimeUnit.MILLISECONDS.toNanos(revokeMs == 0 ? REVOKE_TIMEOUT_MS : revokeMs));
    this.lifecycle = lifecycle;
    this.membership = lifecycle.membership;
  }

  /** Creates a consumer that joins its group. The caller starts the threads, if there are any. */
  static GroupConsumer open(ConsumerContext context, @Nullable HandlerThreads threads) {
    ConsumerLifecycle lifecycle = new ConsumerLifecycle(context, threads);
    GroupConsumer consumer = new GroupConsumer(lifecycle, context.options());
    lifecycle.start(consumer);
    return consumer;
  }

  /** Creates a consumer that joins its group, and runs the handler. */
  static GroupConsumer run(ConsumerContext context, RecordHandler handler) {
    ConsumerOptions options = context.options();
    checkNotExactlyOnce(options);
    HandlerThreads threads = new HandlerThreads(options.membership().getGroup());
    GroupConsumer consumer = open(context, threads);
    threads.start(options.threads(), new RecordTurns(consumer.lifecycle, threads, handler));
    return consumer;
  }

  GroupMembership membership() {
    return membership;
  }

  /** A listener gets the consumer inside an {@link ExactlyOnceConsumer}, and must not move it. */
  private static void checkNotExactlyOnce(ConsumerOptions options) {
    if (options.isExactlyOnce()) {
      throw new IllegalStateException(
          "exactly-once delivery reads and commits only through AlmadiaClient.exactlyOnce");
    }
  }

  /** The group. */
  public String group() {
    return membership.group();
  }

  /** The consumer's member id. */
  public String memberId() {
    return membership.memberId();
  }

  /**
   * Returns a future that completes when the consumer is closed, or fails with the {@link
   * AlmadiaException} that stopped it. MEMBER_FENCED means that the member was removed, or that
   * another consumer joined with its id.
   */
  public CompletableFuture<Void> ended() {
    return membership.ended().copy();
  }

  /**
   * Returns the next records, all from one partition. Marks the previous poll's records as
   * processed, except those from the target of a {@link #seek} on. If the application is slow, it
   * gets fewer records, so that it can finish them within the revoke timeout.
   *
   * @param atMost maximum wait
   * @return the records in order; empty on timeout, once at a close, or if the thread was
   *     interrupted
   * @throws AlmadiaException if the consumer has failed or is closed. Also thrown once for each
   *     partition that stops, for example with OFFSET_OUT_OF_RANGE after its next records were
   *     removed; the next poll continues with the other partitions. And thrown once after an output
   *     has failed; the next polls return its input again
   */
  public List<ConsumedRecord> poll(Duration atMost) {
    checkNotExactlyOnce(options);
    if (lifecycle.hasHandler()) {
      throw new IllegalStateException("poll is not allowed: the consumer has a handler");
    }
    finishPolled();
    Instant start = Instant.now();
    try {
      Chunk chunk = membership.take(pollLimit.records(), atMost);
      if (chunk == null) {
        return List.of();
      }
      OwnedPartition partition = chunk.partition();
      partition.handedOffset = Math.max(partition.handedOffset, chunk.nextOffset());
      polled = new Polled(chunk, System.nanoTime());
      List<ConsumedRecord> records = List.copyOf(chunk.records());
      lifecycle.tracer.polled(group(), records, start);
      return records;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of();
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  private void finishPolled() {
    Polled last = polled;
    polled = null;
    if (last != null) {
      int count = last.chunk().records().size();
      pollLimit.processed(count, System.nanoTime() - last.nanos());
      finish(last.chunk(), count, last.nanos());
    }
  }

  /** Marks a chunk's first records as processed. Their processing began at {@code startNanos}. */
  void finish(Chunk chunk, int count, long startNanos) {
    membership.markOutput(chunk.partition(), chunk.offsetAfter(count));
    membership.locked(held -> held.finish(chunk.partition(), chunk.offsetAfter(count)));
    options.listener().processed(chunk.partition().source, count, System.nanoTime() - startNanos);
  }

  /**
   * Commits all processed records, and waits until their output is stored and the commit is
   * durable. It includes the last poll's records, or the record of the handler that calls it. After
   * a {@link #seek} it commits the target.
   *
   * <p>With manual commits and several threads, a handler's call covers only its own partition. A
   * call in onRevoke covers what was processed when the callback began.
   *
   * @throws AlmadiaException COMMIT_STALE if another member now owns one of the partitions, or the
   *     failure of an output; the uncommitted records then come again
   */
  public void commit() {
    checkNotExactlyOnce(options);
    try {
      lifecycle.commits.commit(polledChunk());
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /** Commits a record and all earlier ones in its partition. See {@link #commit(Collection)}. */
  public void commit(ConsumedRecord record) {
    commit(List.of(record));
  }

  /**
   * Commits these records and all earlier ones in their partitions, and waits until their output is
   * stored and the commit is durable. It passes neither the target of a {@link #seek}, nor a record
   * that another handler still holds. It leaves out records that a failed output has taken back.
   *
   * @throws AlmadiaException as {@link #commit()} does
   */
  public void commit(Collection<ConsumedRecord> records) {
    checkNotExactlyOnce(options);
    try {
      lifecycle.commits.commit(records, polledChunk());
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  private @Nullable Chunk polledChunk() {
    Polled last = polled;
    return last == null ? null : last.chunk();
  }

  /** The currently assigned partitions. */
  public List<TopicPartition> assignment() {
    return assigned().stream().map(partition -> partition.source).toList();
  }

  /**
   * The partitions that a failure holds up: those that are being retried, and those that have
   * stopped until {@link #resume} or {@link #seek}.
   */
  public List<TopicPartition> stoppedPartitions() {
    return membership.asked(AssignedPartitions::failed);
  }

  /**
   * The number of unprocessed records in the assigned partitions, by the last known high
   * watermarks.
   */
  public long lagRecords() {
    return assigned().stream().mapToLong(OwnedPartition::lagRecords).sum();
  }

  /** For each assigned partition, the offset from which the application gets its next records. */
  public Map<TopicPartition, Long> positions() {
    return membership.asked(held ->
        held.all().stream()
            .collect(Collectors.toMap(partition -> partition.source, GroupConsumer::positionOf)));
  }

  /** A retry in hand does not move the position past the record that fails. */
  private static long positionOf(OwnedPartition partition) {
    return partition.isFailing() ? partition.workedOffset : partition.givenOffset();
  }

  private List<OwnedPartition> assigned() {
    return membership.asked(AssignedPartitions::all);
  }

  /**
   * Moves the read position of a partition, and ends its back-off. The seek takes effect when the
   * running handler call returns, or when the next poll starts. Records from the target on no
   * longer count as processed, so you can seek back to a record that has failed. Records that it
   * skips count as processed. To move committed offsets backward, use {@link
   * GroupAdmin#resetOffsets}.
   *
   * <p>It ignores a partition that the consumer does not own. If a failed output has just sent the
   * partition further back, the partition continues there.
   */
  public void seek(TopicPartition partition, Position position) {
    checkNotExactlyOnce(options);
    forOwned(List.of(partition), (held, owned) -> held.seek(owned, position));
  }

  /** Pauses delivery of partitions, which stay assigned. It ignores those that it does not own. */
  public void pause(Collection<TopicPartition> partitions) {
    forOwned(partitions, AssignedPartitions::pause);
  }

  /**
   * Resumes paused or stopped partitions at their current positions, and ends their back-off. It
   * ignores those that it does not own.
   */
  public void resume(Collection<TopicPartition> partitions) {
    forOwned(partitions, AssignedPartitions::resume);
  }

  private void forOwned(
      Collection<TopicPartition> partitions, BiConsumer<AssignedPartitions, OwnedPartition> step) {
    membership.locked(held -> {
      for (TopicPartition partition : partitions) {
        OwnedPartition owned = held.find(partition);
        if (owned != null) {
          step.accept(held, owned);
        }
      }
    });
  }

  /**
   * Waits up to 20 s for running handler calls, commits the processed records, and leaves the
   * group. The partitions are reassigned at once, unless the member id is stable. The last poll's
   * records are not committed: call {@link #commit} first if you have processed them.
   *
   * @throws AlmadiaException if an output has failed, and no call has thrown that yet. The consumer
   *     is closed then too, and the next owner gets the uncommitted records
   */
  @Override
  public void close() {
    try {
      lifecycle.close();
    } finally {
      Reference.reachabilityFence(this);
    }
  }
}
