// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.Checkpoints.Checkpoint;
import dev.almadia.client.OwnedPartition.Chunk;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCommitted;
import dev.almadia.v1.TopicPartition;
import java.lang.ref.Reference;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a consumer group that commits its offsets and its output in one transaction.
 * Thread-safe, except for {@link #process}.
 *
 * <pre>{@code
 * try (var consumer = client.exactlyOnce(ConsumerOptions.of("billing", "orders"))) {
 *   while (running) {
 *     consumer.process(
 *         Duration.ofSeconds(1),
 *         (order, output) -> output.send("invoices", order.keyText(), bill(order)));
 *   }
 * }
 * }</pre>
 *
 * <p>The output of each record is committed exactly once. The handler may get a record again after
 * a failed transaction, so its other effects may happen twice. After a failure the consumer reopens
 * its stream, and continues at the committed offsets. Its listener sees the partitions as lost and
 * assigned again.
 */
public final class ExactlyOnceConsumer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ExactlyOnceConsumer.class);

  /** After this time a transaction takes no further records from the buffer. */
  private static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** After this time it also leaves the rest of its present chunk, which is then read again. */
  private static final long WORK_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Refusals that the next transaction need not meet. A missing output topic fails its send. */
  private static final Set<String> PASSING_REASONS =
      Set.of(
          "COMMIT_STALE",
          "TRANSACTION_EXPIRED",
          "TRANSACTION_OVER",
          "TOPIC_NOT_FOUND",
          "MEMBER_FENCED");

  private final TransactionCalls calls;
  private final TransactionOptions output;
  private final ConsumerOptions options;
  private final GroupConsumer consumer;
  private final GroupMembership membership;
  private final SafeTracer tracer;

  /** A read error that came in the middle of a transaction. The next call throws it. */
  private @Nullable AlmadiaException readFailure;

  ExactlyOnceConsumer(ConsumerContext context, TransactionCalls calls, TransactionOptions output) {
    this.calls = calls;
    this.output = output;
    this.options = context.options();
    this.tracer = context.tracer();
    this.consumer = GroupConsumer.open(context, null);
    this.membership = consumer.membership();
  }

  /**
   * Runs one transaction: passes the available records to the handler, at most {@link
   * ConsumerOptions#pollRecords} and for about five seconds at most, and commits their offsets with
   * the records that the handler sent. If the handler throws, nothing is committed, the exception
   * reaches the caller, and the records come again.
   *
   * @param atMost maximum wait for the first record
   * @return the number of input records whose commit was confirmed. It is 0 if none came, if the
   *     thread was interrupted, or if the commit was refused or its answer lost; just call again
   * @throws AlmadiaException if a retry is unlikely to help, as with a missing output topic, and as
   *     {@link GroupConsumer#poll} does: also if a record has failed that the handler sent outside
   *     the transaction
   */
  public int process(Duration atMost, BiConsumer<ConsumedRecord, TransactionWriter> handler) {
    Chunk first = readFailure == null ? take(options.pollRecords(), atMost) : null;
    AlmadiaException failure = readFailure;
    if (failure != null) {
      readFailure = null;
      throw failure;
    }
    if (first == null && membership.asked(held -> held.uncommitted().isEmpty())) {
      return 0;
    }
    Attempt attempt = new Attempt();
    try {
      return attempt.run(first, handler);
    } catch (AlmadiaException e) {
      if (!e.isTransient() || attempt.hasFailedOutput) {
        throw e;
      }
      return retryAfter(e);
    } finally {
      attempt.end();
      Reference.reachabilityFence(this);
    }
  }

  private int retryAfter(AlmadiaException failure) {
    LOG.warn(
        "a transaction of group '{}' failed, and its records come again: {}",
        consumer.group(),
        failure.getMessage());
    return 0;
  }

  private @Nullable Chunk take(int recordsMax, Duration atMost) {
    try {
      return membership.take(recordsMax, atMost);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (AlmadiaException e) {
      readFailure = e;
    }
    return null;
  }

  /** One transaction. It begins after its first record has come, so idle time does not count. */
  private final class Attempt {
    private final Set<OwnedPartition> inputs = new LinkedHashSet<>();
    private boolean isCommitted;
    private boolean hasFailedOutput;

    int run(@Nullable Chunk first, BiConsumer<ConsumedRecord, TransactionWriter> handler) {
      if (first != null) {
        inputs.add(first.partition());
      }
      TransactionCalls.Handle handle = calls.begin(output);
      StagingWriter writer = calls.writer(handle);
      try {
        int records =
            gather(
                first,
                record ->
                    tracer.process(consumer.group(), record, () -> handler.accept(record, writer)));
        awaitPlainOutput();
        writer.seal();
        return commit(handle, writer, records);
      } catch (RuntimeException e) {
        if (writer.isSealed()) {
          writer.trace().commitEnded(e);
        } else {
          writer.trace().ended(Outcome.NOT_APPLIED, e);
        }
        throw e;
      } finally {
        if (!isCommitted) {
          writer.discard();
          calls.abandon(handle);
        }
      }
    }

    /** The commit also waits for the records that the client has queued outside transactions. */
    private void awaitPlainOutput() {
      Checkpoint checkpoint = membership.changed(held -> held.commit(new HashMap<>()));
      membership.await(
          held -> {
            hasFailedOutput = checkpoint.failure() != null;
            held.failures().raiseOutputFailure();
            return checkpoint.isStored();
          },
          "Commit",
          output.producer().deliveryTimeout());
    }

    private int gather(@Nullable Chunk first, Consumer<ConsumedRecord> handler) {
      long beganNanos = System.nanoTime();
      long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(output.begin().getTimeoutMs());
      long workNanos = timeoutNanos == 0 ? WORK_NANOS : Math.min(WORK_NANOS, timeoutNanos / 4);
      int records = 0;
      Chunk chunk = first;
      while (chunk != null) {
        records += handle(chunk, handler, beganNanos + workNanos);
        boolean isFull =
            records >= options.pollRecords()
                || inputs.size() >= MemberCommits.COMMIT_MAX
                || System.nanoTime() - beganNanos >= Math.min(GATHER_NANOS, workNanos);
        chunk = isFull ? null : take(options.pollRecords() - records, Duration.ZERO);
      }
      return records;
    }

    /** Handles at least one record, and returns how many. A revocation ends it early too. */
    private int handle(Chunk chunk, Consumer<ConsumedRecord> handler, long endNanos) {
      long startNanos = System.nanoTime();
      inputs.add(chunk.partition());
      int done = 0;
      do {
        handler.accept(chunk.records().get(done++));
      } while (done < chunk.records().size()
          && chunk.partition().isWanted()
          && System.nanoTime() - endNanos < 0);
      consumer.finish(chunk, done, startNanos);
      return done;
    }

    private int commit(TransactionCalls.Handle handle, StagingWriter writer, int records) {
      ConsumeCommit.Builder commit =
          ConsumeCommit.newBuilder()
              .setTransaction(handle.bytes())
              .addAllReceipts(writer.awaitReceipts())
              .setRecordCount(writer.recordCount());
      long sentNanos = System.nanoTime();
      Optional<ConsumeCommitted> answer =
          TransactionErrors.await(
              membership
                  .asked(held -> held.commitTransaction(commit, inputs))
                  .completeOnTimeout(
                      Optional.empty(),
                      output.producer().deliveryTimeout().toMillis(),
                      TimeUnit.MILLISECONDS));
      if (answer.isEmpty()) {
        writer.trace().ended(Outcome.UNKNOWN, null);
        return 0;
      }
      if (answer.get().hasFailure()) {
        AlmadiaException refusal =
            AlmadiaException.ofPart(answer.get().getFailure(), Outcome.NOT_APPLIED, "Commit", "");
        if (!PASSING_REASONS.contains(refusal.reason())) {
          throw refusal;
        }
        writer.trace().commitEnded(refusal);
        return retryAfter(refusal);
      }
      isCommitted = true;
      writer.trace().commitEnded(null);
      calls.keepSpare(handle, answer.get().getNextTransaction(), sentNanos);
      return records;
    }

    /** Without the rewind, the next commit would skip the records of a failed transaction. */
    void end() {
      if (!isCommitted) {
        membership.rewind(inputs);
      }
    }
  }

  /** The consumer's member id. */
  public String memberId() {
    return consumer.memberId();
  }

  /** The currently assigned partitions. */
  public List<TopicPartition> assignment() {
    return consumer.assignment();
  }

  /** Leaves the group. The partitions are reassigned at once. */
  @Override
  public void close() {
    consumer.close();
  }
}
