// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.OwnedPartition.Chunk;
import dev.almadia.v1.Failure;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import io.grpc.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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
 * <p>Delivery is at least once by default. The manual's page "The client contract" says what an
 * exception, a seek, a close, a revocation, a slow handler and a lost connection each do.
 *
 * <p>Thread-safe, except for {@link #poll}.
 */
public final class GroupConsumer implements AutoCloseable {
  /** How long a handler may work on the last record when the consumer is closed. */
  private static final Duration CLOSE_MAX = Duration.ofSeconds(30);

  /** The brokers' default. */
  private static final int REVOKE_TIMEOUT_MS = 30_000;

  private final ConsumerOptions options;
  private final PollLimit pollLimit;
  private final GroupMembership membership;
  private final SafeTracer tracer;
  private final @Nullable HandlerThreads threads;

  /** The records and time of the last poll. Shared by the polling and committing threads. */
  private volatile @Nullable Polled polled;

  private record Polled(Chunk chunk, long nanos) {}

  private GroupConsumer(ConsumerContext context, @Nullable RecordHandler handler) {
    this.options = context.options();
    int revokeMs = options.membership().getRevokeTimeoutMs();
    this.pollLimit =
        new PollLimit(
            options.pollRecords(),
            TimeUnit.MILLISECONDS.toNanos(revokeMs == 0 ? REVOKE_TIMEOUT_MS : revokeMs));
    this.membership = new GroupMembership(context);
    this.tracer = context.tracer();
    this.threads =
        handler == null
            ? null
            : new HandlerThreads(membership, options, tracer.around(group(), handler));
  }

  /** Creates and starts a consumer. */
  static GroupConsumer open(ConsumerContext context, @Nullable RecordHandler handler) {
    if (handler != null) {
      checkNotExactlyOnce(context.options());
    }
    GroupConsumer consumer = new GroupConsumer(context, handler);
    consumer.membership.begin(consumer);
    if (consumer.threads != null) {
      consumer.threads.start();
    }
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
   * @return the records in order; empty on timeout, after close, or if the thread was interrupted
   * @throws AlmadiaException if the consumer has failed. Also thrown once for each partition that
   *     stops, for example with OFFSET_OUT_OF_RANGE after its next records were removed; the next
   *     poll continues with the other partitions
   */
  public List<ConsumedRecord> poll(Duration atMost) {
    checkNotExactlyOnce(options);
    if (threads != null) {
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
      tracer.polled(group(), records, start);
      return records;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of();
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
    membership.locked(held -> held.finish(chunk.partition(), chunk.offsetAfter(count)));
    options.listener().processed(chunk.partition().source, count, System.nanoTime() - startNanos);
  }

  /**
   * Commits all processed records, including the last poll's, and waits until the commit is
   * durable. It does not pass the target of a {@link #seek}.
   *
   * @throws AlmadiaException COMMIT_STALE if another member now owns one of the partitions
   */
  public void commit() {
    checkNotExactlyOnce(options);
    Map<OwnedPartition, Long> offsets = new HashMap<>();
    Polled last = polled;
    membership.locked(
        held -> {
          for (OwnedPartition partition : held.all()) {
            offsets.put(partition, partition.workedOffset);
          }
          if (last != null) {
            offsets.put(last.chunk().partition(), last.chunk().nextOffset());
          }
          offsets.replaceAll(OwnedPartition::committable);
          commit(held, offsets);
        });
    await(offsets);
  }

  /**
   * Commits these records and all earlier ones in their partitions, and waits until the commit is
   * durable.
   *
   * @throws AlmadiaException COMMIT_STALE if another member now owns one of the partitions
   */
  public void commit(Collection<ConsumedRecord> records) {
    checkNotExactlyOnce(options);
    Map<OwnedPartition, Long> offsets = new HashMap<>();
    membership.locked(
        held -> {
          for (ConsumedRecord record : records) {
            OwnedPartition partition = held.ofSession(record.assignment());
            if (partition == null) {
              throw stale(record.topic(), record.partition());
            }
            offsets.merge(partition, record.offset() + 1, Math::max);
          }
          commit(held, offsets);
        });
    await(offsets);
  }

  private static void commit(AssignedPartitions held, Map<OwnedPartition, Long> offsets) {
    offsets.forEach((partition, offset) -> partition.mark.want(offset));
    boolean unused = held.flush();
  }

  private void await(Map<OwnedPartition, Long> offsets) {
    if (options.isAtMostOnce()) {
      return; // the broker did it before it sent them
    }
    membership.await(
        held -> {
          boolean isDone = true;
          for (Map.Entry<OwnedPartition, Long> one : offsets.entrySet()) {
            OwnedPartition partition = one.getKey();
            AlmadiaException refusal = partition.mark.refusal();
            if (refusal != null) {
              throw refusal;
            }
            boolean isCommitted = partition.mark.isCommitted(one.getValue());
            if (!isCommitted && held.find(partition.source) != partition) {
              throw stale(partition.source.getTopic(), partition.source.getPartition());
            }
            isDone &= isCommitted;
          }
          return isDone;
        },
        "Commit");
  }

  private static AlmadiaException stale(String topic, int partition) {
    Failure failure =
        Failure.newBuilder()
            .setCode(Status.Code.ABORTED.value())
            .setReason("COMMIT_STALE")
            .setMessage(
                "partition "
                    + partition
                    + " of '"
                    + topic
                    + "' is no longer assigned to this consumer")
            .putMetadata("topic", topic)
            .putMetadata("partition", String.valueOf(partition))
            .build();
    return AlmadiaException.ofPart(failure, Outcome.NOT_APPLIED, "Commit", "");
  }

  /** The currently assigned partitions. */
  public List<TopicPartition> assignment() {
    return assigned().stream().map(partition -> partition.source).toList();
  }

  /** The partitions that a failure has stopped until {@link #resume} or {@link #seek}. */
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
    return membership.asked(
        held ->
            held.all().stream()
                .collect(
                    Collectors.toMap(partition -> partition.source, OwnedPartition::givenOffset)));
  }

  private List<OwnedPartition> assigned() {
    return membership.asked(AssignedPartitions::all);
  }

  /**
   * Moves the read position of a partition. The seek takes effect when the running handler call
   * returns, or when the next poll starts. Records from the target on no longer count as processed,
   * so you can seek back to a record that has failed. It commits nothing. To move committed offsets
   * backward, use {@link GroupAdmin#resetOffsets}.
   *
   * @throws IllegalArgumentException if the partition is not assigned to this consumer
   */
  public void seek(TopicPartition partition, Position position) {
    checkNotExactlyOnce(options);
    membership.locked(held -> held.seek(owned(held, partition), position));
  }

  /**
   * Pauses delivery of partitions. They stay assigned.
   *
   * @throws IllegalArgumentException if a partition is not assigned to this consumer
   */
  public void pause(Collection<TopicPartition> partitions) {
    membership.locked(held -> partitions.forEach(partition -> held.pause(owned(held, partition))));
  }

  /**
   * Resumes paused or stopped partitions at their current positions.
   *
   * @throws IllegalArgumentException if a partition is not assigned to this consumer
   */
  public void resume(Collection<TopicPartition> partitions) {
    membership.locked(held -> partitions.forEach(partition -> held.resume(owned(held, partition))));
  }

  private static OwnedPartition owned(AssignedPartitions held, TopicPartition partition) {
    OwnedPartition found = held.find(partition);
    if (found == null) {
      throw new IllegalArgumentException(
          "partition "
              + partition.getPartition()
              + " of '"
              + partition.getTopic()
              + "' is not assigned to this consumer");
    }
    return found;
  }

  /**
   * Waits up to 30 s for running handler calls, commits the processed records, and leaves the
   * group. The partitions are reassigned at once, unless the member id is stable. The last poll's
   * records are not committed: call {@link #commit} first if you have processed them.
   */
  @Override
  public void close() {
    membership.closing();
    if (threads != null) {
      threads.close(CLOSE_MAX);
    }
    // A commit in onRevoke must not count the last poll, at which the application may have failed.
    polled = null;
    membership.close();
  }
}
