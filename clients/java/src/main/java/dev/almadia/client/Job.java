// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.Record;
import dev.almadia.v1.Settlement;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One delivery of a record to a {@link JobHandler}. Thread-safe.
 *
 * <p>{@link #reject}, {@link #release}, {@link #postpone} and {@link #giveBack} take effect when
 * the handler ends, whether it returns or throws. A second call, or one after that end, throws
 * {@link IllegalStateException}. After the time limit they have no effect.
 */
public final class Job {
  private final QueueClient queue;
  private final LeasedRecord leased;
  private final ConsumedRecord consumed;
  private final long removalMs;
  private final OutputLedger output;

  /** Stands for the job in the ledger, which must not keep the record in memory. */
  private final OutputLedger.JobToken token = new OutputLedger.JobToken();

  /** The ledger's mark when the handler began. */
  private volatile long beginMark;

  private @Nullable Settlement chosen;
  private boolean isInTransaction;
  private boolean isCommitting;
  private @Nullable CompletableFuture<?> commit;
  private boolean hasEnded;
  private boolean isLeaseLost;
  private boolean isCancelled;

  /** The handler may have left its work undone, so a late accept must not count. */
  private boolean wasToldOfLoss;

  /** The reason of its release once it has exceeded the time limit. */
  private @Nullable String overdue;

  Job(QueueClient queue, LeasedRecord leased, long removalMs, OutputLedger output) {
    this.output = output;
    this.removalMs = removalMs;
    this.queue = queue;
    this.leased = leased;
    this.consumed =
        new ConsumedRecord(
            queue.topic(),
            leased.getPartition(),
            leased.getOffset(),
            leased.getAppendTimeMs(),
            0,
            leased.getRecord(),
            "");
  }

  /** The queue group. */
  public String group() {
    return queue.group();
  }

  /** The record's topic. */
  public String topic() {
    return queue.topic();
  }

  /** The record's partition. */
  public int partition() {
    return leased.getPartition();
  }

  /** The record's offset. */
  public long offset() {
    return leased.getOffset();
  }

  /** 1 for the record's first delivery. */
  public int deliveryCount() {
    return leased.getDeliveryCount();
  }

  /** Whether the record has failed before, and is dead if it fails again. */
  public boolean isLastDelivery() {
    return leased.getLastDelivery();
  }

  /** The record as it was produced. */
  public Record record() {
    return leased.getRecord();
  }

  /** The record's own time, or the append time if it has none; milliseconds since 1970. */
  public long timestampMs() {
    return consumed.timestampMs();
  }

  /** The key as text; null if the record has none. */
  public @Nullable String keyText() {
    return consumed.keyText();
  }

  /** The value as text; null if the record has none. */
  public @Nullable String valueText() {
    return consumed.valueText();
  }

  /** The key; null if the record has none. */
  public byte @Nullable [] keyBytes() {
    return consumed.keyBytes();
  }

  /** The value; null if the record has none. */
  public byte @Nullable [] valueBytes() {
    return consumed.valueBytes();
  }

  /** The record id as text; null if the record has none. */
  public @Nullable String recordIdText() {
    return consumed.recordIdText();
  }

  /** The record id; null if the record has none. */
  public byte @Nullable [] recordIdBytes() {
    return consumed.recordIdBytes();
  }

  /**
   * Whether the handler should end now. At the time limit and the close timeout, the worker also
   * interrupts it. When the lease is lost it does not. A handler that is interrupted, or has seen
   * true here, neither accepts nor rejects its job. Unlike the thread's flag, this stays true.
   */
  public synchronized boolean isCancelled() {
    return isLeaseLost() || isCancelled;
  }

  /**
   * Whether the lease is known to be lost, so that another worker may have the record. A worker
   * that reaches no broker does not know. A handler that has seen true here accepts nothing.
   */
  public synchronized boolean isLeaseLost() {
    wasToldOfLoss = isLeaseLost;
    return isLeaseLost;
  }

  /** Makes the record dead. Its dead letter carries the first 1,000 characters of the reason. */
  public void reject(String reason) {
    choose(Settlements.reject(lease(), reason));
  }

  /** Releases the record as throwing does. If it dies of that, its dead letter has the reason. */
  public void release(String reason) {
    choose(Settlements.release(lease(), reason));
  }

  /**
   * Has the record delivered again after a delay of up to 7 days, in place of the back-off. After
   * its last allowed delivery it is dead instead. A delay beyond the retention gets a warning.
   */
  public void release(Duration delay) {
    choose(Settlements.delay(lease(), delay));
  }

  /**
   * Has the record delivered again after a delay of up to 7 days, because its work cannot be done
   * now. The delivery does not count.
   *
   * @throws AlmadiaException INVALID_ARGUMENT if retention would remove the record first
   */
  public void postpone(Duration delay) {
    choose(Settlements.postpone(lease(), delay));
  }

  /** Returns the record at once, because its work has not begun. The delivery does not count. */
  public void giveBack() {
    choose(Settlements.giveBack(lease()));
  }

  private synchronized void choose(Settlement settlement) {
    if (overdue == null) {
      checkUnsettled();
      AlmadiaException refusal = queue.removals().check(settlement, removalMs);
      if (refusal != null) {
        throw refusal;
      }
      chosen = settlement;
    }
  }

  private void checkUnsettled() {
    if (hasEnded || chosen != null) {
      throw new IllegalStateException(
          "job " + this + " is settled already; settle it once, before its handler ends");
    }
  }

  /** Runs the handler, and attributes the records that its thread sends to this job. */
  void run(JobHandler handler) throws Exception {
    beginMark = output.mark();
    OutputLedger.setCurrentJob(token);
    try {
      handler.handle(this);
    } finally {
      OutputLedger.setCurrentJob(null);
    }
  }

  /** Completes when the records that count for this job so far are stored. */
  CompletableFuture<Void> outputStored() {
    return output.stored(beginMark, output.mark(), token);
  }

  /** The worker stops. The job is given back, unless its handler releases or postpones it. */
  synchronized void cancel() {
    isCancelled = true;
  }

  /** The job has exceeded its time limit. That does not count once a stop has cancelled it. */
  synchronized boolean maybeTimeOut(String reason) {
    if (isCancelled) {
      return false;
    }
    isCancelled = true;
    overdue = reason;
    return true;
  }

  /**
   * What to report as the job's failure; null if it has not failed.
   *
   * @param thrown by the handler; null if it has not thrown
   */
  synchronized @Nullable Throwable failure(@Nullable Throwable thrown) {
    if (overdue != null && !isCommitted()) {
      return new TimeoutException(overdue).initCause(thrown);
    }
    return isCancelled ? null : thrown;
  }

  private boolean isCommitted() {
    return commit != null && commit.isDone() && !commit.isCompletedExceptionally();
  }

  synchronized void joinTransaction() {
    if (overdue != null) {
      throw new IllegalStateException(
          "job " + this + " has exceeded its time limit, so no transaction can accept it");
    }
    checkUnsettled();
    isInTransaction = true;
  }

  /** Returns a future that completes when the transaction may accept the job, or else fails. */
  synchronized CompletableFuture<Void> commitStarts() {
    if (mayBeUnfinished()) {
      return CompletableFuture.failedFuture(
          AlmadiaException.local(
              Status.Code.CANCELLED,
              "job " + this + " is cancelled, so no transaction can accept it; it runs again",
              Outcome.NOT_APPLIED,
              "Transaction",
              ""));
    }
    isCommitting = true;
    return outputStored();
  }

  private boolean mayBeUnfinished() {
    return isCancelled || wasToldOfLoss;
  }

  synchronized void commitStarted(CompletableFuture<?> answer) {
    commit = answer;
  }

  synchronized boolean isCommitting() {
    return isCommitting;
  }

  /** Throws if the handler left the job to a transaction that does not commit. */
  void awaitCommit() {
    CompletableFuture<?> answer;
    synchronized (this) {
      if (!isInTransaction || chosen != null) {
        return;
      }
      answer = commit;
    }
    if (answer == null) {
      throw new IllegalStateException(
          "the handler returned without committing the transaction that accepts its job");
    }
    var unused = TransactionErrors.await(answer);
  }

  /**
   * Returns what to tell the broker; null if a transaction has accepted the job. An accept or a
   * reject must wait for {@link #outputStored}.
   */
  synchronized @Nullable Settlement end(@Nullable Throwable failure) {
    hasEnded = true;
    if (isCommitted()) {
      return null;
    }
    if (overdue != null) {
      return Settlements.release(lease(), overdue);
    }
    if (chosen != null) {
      return Settlements.isFinal(chosen) && mayBeUnfinished()
          ? Settlements.giveBack(lease())
          : chosen;
    }
    if (failure == null) {
      return mayBeUnfinished() ? Settlements.giveBack(lease()) : Settlements.accept(lease());
    }
    return isCancelled
        ? Settlements.giveBack(lease())
        : Settlements.release(lease(), FailureText.of(failure));
  }

  /** Returns whether that is news. */
  synchronized boolean loseLease() {
    boolean isNews = !isLeaseLost;
    isLeaseLost = true;
    return isNews;
  }

  String lease() {
    return leased.getLease();
  }

  QueueClient queue() {
    return queue;
  }

  ConsumedRecord consumed() {
    return consumed;
  }

  /** Topic, partition and offset, such as {@code jobs/0@47}. */
  @Override
  public String toString() {
    return topic() + "/" + partition() + "@" + offset();
  }
}
