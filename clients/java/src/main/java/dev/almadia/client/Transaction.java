// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.CommitTransactionResponse;
import dev.almadia.v1.ComparedOffset;
import dev.almadia.v1.Record;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Records of any topics, offsets of a consumer group and accepts of queues that are committed
 * together or not at all. One thread at a time. Closing aborts it unless its commit has started.
 *
 * <pre>{@code
 * try (Transaction transaction = client.transaction()) {
 *   transaction.send("debits", "alice", "10");
 *   transaction.send("credits", "bob", "10");
 *   transaction.commit();
 * }
 * }</pre>
 *
 * <p>A commit with accepts or offsets first waits for the records that the client's plain producers
 * have queued for that work, and fails if one has failed.
 *
 * <p>Transactions from {@link AlmadiaClient#transaction} are independent of each other. {@link
 * #next} forms a chain instead: its transactions commit in order, and none commits after one has
 * failed. With {@link #commitAsync}, the next one stages its records while the last one commits.
 */
public final class Transaction implements TransactionWriter, AutoCloseable {
  /**
   * A commit in progress or finished.
   *
   * @param sent completes when its records are staged and its request leaves, or when it fails
   */
  private record Commit(
      ByteString handle,
      CompletableFuture<Void> sent,
      CompletableFuture<CommitTransactionResponse> answer) {}

  private final TransactionCalls calls;
  private final TransactionCalls.Handle handle;
  private final StagingWriter writer;
  private final CommitTransactionRequest.Builder request = CommitTransactionRequest.newBuilder();
  private final Map<TopicPartition, ComparedOffset> offsets = new LinkedHashMap<>();
  private final Map<QueueClient, Set<String>> accepts = new LinkedHashMap<>();
  private final List<Job> jobs = new ArrayList<>();

  /** The commit before this one in the chain; null if none. */
  private final @Nullable Commit previous;

  /** The chain's commits that are not yet seen to have succeeded, in order. The chain shares it. */
  private final Deque<Commit> unconfirmed;

  /** The {@link OutputLedger}'s mark when the transaction began. */
  private final long beginMark;

  /** Where the work on its offsets and plain leases began; Long.MAX_VALUE if it has none. */
  private long workMark = Long.MAX_VALUE;

  private String id;
  private String note;
  private @Nullable Commit commit;
  private boolean hasNext;

  /** Stands for an asynchronous commit in the {@link OutputLedger}; null if there is none. */
  private @Nullable SendFuture<CommitTransactionResponse> tracked;

  /** That of the commit before. This commit fails with it, and so takes over its report. */
  private @Nullable SendFuture<?> previousTracked;

  private Transaction(
      TransactionCalls calls, TransactionCalls.Handle handle, Deque<Commit> unconfirmed) {
    this.calls = calls;
    this.handle = handle;
    this.writer = calls.writer(handle);
    this.previous = unconfirmed.peekLast();
    this.unconfirmed = unconfirmed;
    this.beginMark = calls.output().markBeforeUnsettled();
    this.id = handle.begun().getTransactionId();
    this.note = handle.begun().getNote();
  }

  static Transaction begin(TransactionCalls calls, TransactionOptions options) {
    return new Transaction(calls, calls.begin(options), new ArrayDeque<>());
  }

  /** The id, as in {@link ReadRecord#transactionId}. The first call may have to ask the brokers. */
  public String id() {
    if (id.isEmpty()) {
      id = calls.idOf(handle);
    }
    return id;
  }

  /**
   * The producer's note: the last one set in this chain, or else the last one committed before the
   * takeover. Empty if there is none.
   */
  public String note() {
    return note;
  }

  /**
   * Commits a note with the records, such as the position in an outside source. Needs {@link
   * TransactionOptions#withProducerId}.
   *
   * @param text up to 512 characters; empty keeps the previous note
   */
  public void setNote(String text) {
    checkOption(!handle.options().begin().getProducerId().isEmpty(), "withProducerId");
    if (!text.isEmpty()) {
      request.setNote(text);
      note = text;
    }
  }

  /**
   * Commits an offset of the group with the records, replacing an earlier call for the partition.
   * Needs {@link TransactionOptions#withGroup}. No member may own the partition: members use {@link
   * ExactlyOnceConsumer}.
   *
   * @param fromOffset the committed offset from which the caller read; -1 if there was none. If the
   *     group has another one at the commit, the commit fails with COMMIT_STALE
   * @param nextOffset the first record that is not processed
   */
  public void setOffset(String topic, int partition, long fromOffset, long nextOffset) {
    checkOption(!handle.options().begin().getGroup().isEmpty(), "withGroup");
    TopicPartition source =
        TopicPartition.newBuilder().setTopic(topic).setPartition(partition).build();
    workMark = Math.min(workMark, beginMark);
    offsets.put(
        source,
        ComparedOffset.newBuilder()
            .setSource(source)
            .setFromOffset(fromOffset)
            .setOffset(nextOffset)
            .build());
  }

  /**
   * Sets the offset that the first record must get, or the commit fails with
   * EXPECTED_OFFSET_MISMATCH. Needs {@link TransactionOptions#withOnly}.
   */
  public void expectNextOffset(long offset) {
    checkOption(handle.options().begin().hasOnly(), "withOnly");
    request.setExpectedNextOffset(offset);
  }

  /**
   * Accepts a leased record with the commit. The lease runs on until then, and an abort leaves it
   * as it is. If the record is finished or leased again by then, the commit fails with LEASE_LOST.
   */
  public void accept(QueueClient queue, String lease) {
    writer.checkOpen();
    workMark = Math.min(workMark, calls.markOf(lease));
    addAccept(queue, lease);
  }

  private void addAccept(QueueClient queue, String lease) {
    accepts.computeIfAbsent(queue, key -> new LinkedHashSet<>()).add(lease);
  }

  /**
   * Accepts a worker's job with the commit, which must start before the handler returns. Without a
   * successful commit the worker releases the job. The commit fails if the job is cancelled.
   */
  public void accept(Job job) {
    writer.checkOpen();
    job.joinTransaction();
    jobs.add(job);
    addAccept(job.queue(), job.lease());
  }

  private void checkOption(boolean isSet, String option) {
    writer.checkOpen();
    if (!isSet) {
      throw new IllegalStateException(
          "this needs a transaction begun with TransactionOptions." + option);
    }
  }

  @Override
  public void send(String topic, Record record, @Nullable Integer partition) {
    writer.send(topic, record, partition);
  }

  @Override
  public void sendBatch(String topic, PreparedBatch batch, int partition) {
    writer.sendBatch(topic, batch, partition);
  }

  /**
   * Commits, and waits until the records are readable. The client repeats the commit after a lost
   * answer. A second call returns the result of the first.
   *
   * @return the offsets of the records, and the partitions that are pending. Both lists are empty
   *     if all answers were lost and only the outcome could be learned
   * @throws AlmadiaException NOT_APPLIED if nothing is committed. UNKNOWN if no broker told the
   *     outcome in time, the client was closed, or the thread was interrupted
   * @throws IllegalStateException if the transaction was aborted
   */
  public CommitTransactionResponse commit() {
    if (tracked != null) {
      tracked.noteWait();
    }
    return TransactionErrors.await(answer());
  }

  /**
   * Starts {@link #commit} in the background. Blocks while 64 commits of the client are in
   * progress. Without offsets or accepts, the commit counts as a record of this client: a
   * consumer's commit waits for it, and the client's close throws its failure if your program has
   * not seen that.
   */
  public CompletableFuture<CommitTransactionResponse> commitAsync() {
    // With offsets or accepts, the transaction's failure brings its own input back.
    if (!jobs.isEmpty() || workMark != Long.MAX_VALUE) {
      return answer();
    }
    if (tracked == null) {
      tracked = calls.output().track(answer());
    }
    return tracked.copy();
  }

  /** The client keeps the next handle for itself. */
  private CompletableFuture<CommitTransactionResponse> answer() {
    return start().answer().thenApply(answer -> answer.toBuilder().clearNextTransaction().build());
  }

  private Commit start() {
    if (commit == null) {
      writer.checkOpen();
      writer.seal();
      if (previousTracked != null) {
        previousTracked.noteCallback();
      }
      CompletableFuture<Void> sent = new CompletableFuture<>();
      List<CompletableFuture<Void>> work = new ArrayList<>();
      work.add(calls.output().stored(workMark, calls.output().mark()));
      // The jobs learn of the commit before it holds their records, which ends their renewals.
      jobs.forEach(job -> work.add(job.commitStarts()));
      commit = new Commit(handle.bytes(), sent, calls.inBackground(() -> commitInTurn(work, sent)));
      var unused =
          commit
              .answer()
              .whenComplete((answer, error) -> {
                sent.complete(null);
                writer.trace().commitEnded(error);
              });
      unconfirmed.add(commit);
      for (Job job : jobs) {
        job.commitStarted(commit.answer());
      }
    }
    return commit;
  }

  private CommitTransactionResponse commitInTurn(
      List<CompletableFuture<Void>> work, CompletableFuture<Void> sent) {
    try {
      for (CompletableFuture<Void> stored : work) {
        TransactionErrors.await(stored);
      }
      accepts.forEach(
          (queue, leases) -> request.addAllQueueReceipts(queue.hold(leases, handle.bytes())));
      request.addAllReceipts(writer.awaitReceipts());
      if (previous != null) {
        follow(previous);
      }
    } catch (AlmadiaException e) {
      calls.abandon(handle);
      throw e.withOutcome(Outcome.NOT_APPLIED);
    }
    request
        .setTransaction(handle.bytes())
        .setRecordCount(writer.recordCount())
        .addAllOffsets(offsets.values());
    sent.complete(null);
    try {
      return calls.commit(handle, request.build());
    } catch (AlmadiaException e) {
      throw causeOf(e);
    }
  }

  /**
   * Waits until the earlier commit is sent. If it has no answer yet, the broker keeps the order.
   */
  private void follow(Commit earlier) {
    TransactionErrors.await(earlier.sent());
    if (earlier.answer().isDone()) {
      var unused = TransactionErrors.await(earlier.answer());
    } else {
      request.setAfter(earlier.handle());
    }
  }

  /** After a failed commit the broker says only TRANSACTION_OVER. The first error tells more. */
  private AlmadiaException causeOf(AlmadiaException failure) {
    try {
      if (previous != null && failure.reason().equals("TRANSACTION_OVER")) {
        var unused = TransactionErrors.await(previous.answer());
      }
      return failure;
    } catch (AlmadiaException first) {
      return first.withOutcome(failure.outcome());
    }
  }

  /**
   * Begins the next transaction of the chain, with the same options and without a takeover. It
   * commits only after this one has committed, so the success of a chain's last commit covers all.
   *
   * @throws AlmadiaException the error of the chain's first failed commit, if it is known already
   * @throws IllegalStateException if the commit has not started, or this method was called before
   */
  public Transaction next() {
    if (commit == null || hasNext) {
      throw new IllegalStateException("call next once, after commit or commitAsync");
    }
    while (!unconfirmed.isEmpty() && unconfirmed.element().answer().isDone()) {
      if (tracked != null && unconfirmed.element().answer().isCompletedExceptionally()) {
        tracked.noteCallback();
      }
      var unused = TransactionErrors.await(unconfirmed.element().answer());
      unconfirmed.remove();
    }
    Transaction next = new Transaction(calls, calls.beginLike(handle), unconfirmed);
    next.note = note;
    next.previousTracked = tracked;
    hasNext = true;
    return next;
  }

  /**
   * Ends the transaction without effect. If no broker answers, its deadline frees the staged
   * records.
   *
   * @throws IllegalStateException if the commit has started
   */
  public void abort() {
    if (commit != null) {
      throw new IllegalStateException("the commit has started, and cannot be aborted");
    }
    close();
  }

  /** Aborts, unless the commit has started. It does not wait for that commit. */
  @Override
  public void close() {
    if (writer.isSealed()) {
      return;
    }
    writer.discard();
    if (writer.recordCount() > 0) {
      boolean unused = calls.abort(handle).join();
    }
  }
}
