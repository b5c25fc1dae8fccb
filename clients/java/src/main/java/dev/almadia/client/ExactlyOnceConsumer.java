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
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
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
 * <p>Instead of that loop, pass an {@link ExactlyOnceHandler} to {@code exactlyOnce}. The consumer
 * then has a thread of its own, keeps the JVM alive, and is closed when the JVM exits.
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

  /** Null if the program calls {@link #process}. */
  private final @Nullable TransactionRetries retries;

  /** A handler that throws exceptions of one type. */
  interface Handler<E extends Exception> {
    void handle(ConsumedRecord record, TransactionWriter output) throws E;
  }

  /** The threads are null if the program calls {@link #process}. */
  ExactlyOnceConsumer(
      ConsumerContext context,
      TransactionCalls calls,
      TransactionOptions output,
      @Nullable HandlerThreads threads) {
    this.calls = calls;
    this.options = context.options();
    this.output = output.withGroup(options.membership().getGroup());
    this.tracer = context.tracer();
    this.consumer = GroupConsumer.open(context, threads);
    this.membership = consumer.membership();
    this.retries = threads == null ? null : new TransactionRetries(membership, options.listener());
  }

  /** Creates a consumer that runs the handler on a thread of its own. */
  static ExactlyOnceConsumer run(
      ConsumerContext context,
      TransactionCalls calls,
      TransactionOptions output,
      ExactlyOnceHandler handler) {
    if (!context.options().retry()) {
      throw new IllegalArgumentException(
          "an exactly-once consumer cannot resume a stopped partition; leave out withRetry(false)");
    }
    HandlerThreads threads = new HandlerThreads(context.options().membership().getGroup());
    ExactlyOnceConsumer running = new ExactlyOnceConsumer(context, calls, output, threads);
    TransactionRetries retries = Objects.requireNonNull(running.retries);
    threads.start(1, new TransactionTurns(running, running.membership, threads, retries, handler));
    return running;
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
    if (retries != null) {
      throw new IllegalStateException("process is not allowed: the consumer has a handler");
    }
    return transact(atMost, handler::accept);
  }

  <E extends Exception> int transact(Duration atMost, Handler<E> handler) throws E {
    Chunk first = retries == null ? null : retries.begin();
    if (first == null && readFailure == null) {
      first = take(options.pollRecords(), atMost);
    }
    AlmadiaException failure = readFailure;
    if (failure != null && first == null) {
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
    if (retries != null) {
      // Even a passing cause can return with the same record, as when that outlasts the timeout.
      throw failure;
    }
    LOG.warn(
        "a transaction of group '{}' failed, and its records come again: {}",
        consumer.group(),
        failure.getMessage());
    return 0;
  }

  private @Nullable Chunk take(int recordsMax, Duration atMost) {
    try {
      Chunk chunk = membership.take(recordsMax, atMost);
      return chunk == null || retries == null ? chunk : retries.admit(chunk);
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

    <E extends Exception> int run(@Nullable Chunk first, Handler<E> handler) throws E {
      if (first != null) {
        inputs.add(first.partition());
      }
      TransactionCalls.Handle handle = calls.begin(output);
      StagingWriter writer = calls.writer(handle);
      try {
        int records = gather(first, handler, writer);
        awaitPlainOutput();
        writer.seal();
        return commit(handle, writer, records);
      } catch (Exception e) {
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

    private <E extends Exception> int gather(
        @Nullable Chunk first, Handler<E> handler, StagingWriter writer) throws E {
      long beganNanos = System.nanoTime();
      long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(output.begin().getTimeoutMs());
      long workNanos = timeoutNanos == 0 ? WORK_NANOS : Math.min(WORK_NANOS, timeoutNanos / 4);
      int records = 0;
      Chunk chunk = first;
      while (chunk != null) {
        records += handle(chunk, handler, writer, beganNanos + workNanos);
        boolean isFull =
            records >= options.pollRecords()
                || (retries != null && retries.isAlone())
                || inputs.size() >= MemberCommits.COMMIT_MAX
                || System.nanoTime() - beganNanos >= Math.min(GATHER_NANOS, workNanos);
        chunk = isFull ? null : take(options.pollRecords() - records, Duration.ZERO);
      }
      return records;
    }

    /** Handles at least one record, and returns how many. A revocation ends it early too. */
    private <E extends Exception> int handle(
        Chunk chunk, Handler<E> handler, StagingWriter writer, long endNanos) throws E {
      long startNanos = System.nanoTime();
      inputs.add(chunk.partition());
      int done = 0;
      do {
        ConsumedRecord record = chunk.records().get(done++);
        tracer.process(consumer.group(), record, () -> handler.handle(record, writer));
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

  /** The partitions that a failure holds up. */
  public List<TopicPartition> stoppedPartitions() {
    return consumer.stoppedPartitions();
  }

  /** See {@link GroupConsumer#ended}. */
  public CompletableFuture<Void> ended() {
    return consumer.ended();
  }

  /**
   * Leaves the group. The partitions are reassigned at once. A consumer with a handler first gets
   * up to 20 s to commit its transaction.
   */
  @Override
  public void close() {
    consumer.close();
  }
}
