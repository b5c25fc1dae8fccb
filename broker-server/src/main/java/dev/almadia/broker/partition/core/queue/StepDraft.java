// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.QueueErrors;
import dev.almadia.broker.partition.core.transaction.QueueReceipt;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.ChangeLaneJob;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.QueueStep;
import dev.almadia.internal.v1.RowState;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.JobChange;
import dev.almadia.v1.JobState;
import dev.almadia.v1.OpenJob;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import dev.almadia.v1.WriteOutcome;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides one step of a queue: first settlements, then expiries and losses, then {@link Leasing
 * leases}. Its answers may leave when its entry is committed. Shard thread only.
 *
 * <pre>
 *   waiting -> leased -> finished            accept
 *              leased -> waiting             release, return, postponement, expiry
 *              leased -> dead -> finished    reject or last delivery; then the dead letter
 *              leased -> kept -> waiting     last delivery in a share group; then a redrive
 *   waiting -> parked -> waiting             a delay while rows are scarce; then its end
 *   any     -> waiting or dead               an operator's change
 * </pre>
 *
 * <p>A transaction can hold a row in any state. No step changes a held row, because the
 * transaction's release may already be in the log.
 */
public final class StepDraft {
  private static final int DOUBLINGS_MAX = 30;

  /** One step gives up so many parked or kept records at most, so that its entry stays small. */
  private static final int LOSSES_MAX = 10_000;

  private static final SettleResult APPLIED =
      SettleResult.newBuilder().setOutcome(WriteOutcome.WRITE_OUTCOME_APPLIED).build();
  private static final SettleResult DUPLICATE =
      SettleResult.newBuilder().setOutcome(WriteOutcome.WRITE_OUTCOME_DUPLICATE).build();

  final QueueLeader queue;
  final QueueFacts facts;
  final QueueStats.Builder totals = QueueStats.newBuilder();

  private final QueueState applied;
  private final OpenRows rows;
  private final Function<String, Decision<Ok>> staging;
  private final NavigableMap<Long, QueueRow> changed = new TreeMap<>();
  private final Map<String, TransactionHandle> holders = new TreeMap<>();

  private int failures;

  /** Set by answers that a replaced leader must not give, even if they change nothing. */
  private boolean needsEntry;

  /**
   * Begins a step, when the queue's earlier ones are applied.
   *
   * @param staging reserves room in the partition for a transaction with this id
   */
  public StepDraft(
      QueueLeader queue,
      QueueTable table,
      QueueFacts facts,
      Function<String, Decision<Ok>> staging) {
    this.queue = queue;
    this.facts = facts;
    this.staging = staging;
    this.rows = queue.rows;
    this.applied = QueueLeader.appliedOf(table, facts);
    needsEntry = queue.lastStep == 0;
    rows.limitDeliveries(facts.config().getMaxDeliveries());
    if (queue.seenFreeingIndex != applied.lastFreeingIndex()) {
      List.copyOf(rows.held).forEach(this::followHold);
    }
    queue.seenFreeingIndex = applied.lastFreeingIndex();
    queue.seenRevision = facts.queue().group().getRevision();
    queue.seenLogStartOffset = facts.logStartOffset();
  }

  /** If a transaction has ended without a row, the row's lease ends now. */
  private void followHold(long offset) {
    QueueRow row = applied.rows.get(offset);
    if (row == null) {
      queue.put(rows.get(offset).finished(), 0);
    } else if (row.isWaiting() && queue.parking.holdsBack(row)) {
      put(row);
    } else if (!row.isHeld()) {
      queue.put(row, facts.monotonicMs());
    }
  }

  long number() {
    return queue.lastStep + 1;
  }

  /** A row that waits behind a parked one is parked too, or it would pass that one. */
  void put(QueueRow next) {
    QueueRow row = next.isWaiting() && queue.parking.holdsBack(next) ? next.parked() : next;
    queue.put(row, facts.leaseEndMs(row.timeMs()));
    changed.put(row.offset(), facts.storesExpiries() ? row : row.withExpired(false));
  }

  /** Parks the rows that are due last. */
  void makeRoom() {
    while (queue.needsRoom(facts)) {
      rows.lastDelayedLine().forEach(row -> put(row.parked()));
    }
  }

  private boolean isFull() {
    return rows.size() >= facts.openMax();
  }

  /** Whether the row cannot die now, because it would need an open row for its dead letter. */
  private boolean lacksRoomToDie(QueueRow row) {
    return row.isParked() && isFull() && !facts.config().getDeadLetterTopic().isEmpty();
  }

  /** The answer to a settlement that changes nothing; null if it would take effect. */
  public @Nullable SettleResult withoutEffect(
      LeaseToken token, Settlement settlement, @Nullable TransactionHandle transaction) {
    needsEntry = true;
    if (token.queueId() != queue.id || token.offset() >= queue.nextOffset) {
      return lost(token, QueueErrors.Cause.RESET);
    }
    SettleAction action = settlement.getAction();
    QueueRow row = queue.find(token.offset());
    boolean finishes =
        action == SettleAction.SETTLE_ACTION_ACCEPT || action == SettleAction.SETTLE_ACTION_REJECT;
    if (row == null) {
      return finishes && transaction == null ? DUPLICATE : lost(token, QueueErrors.Cause.FINISHED);
    }
    if (row.lease() != token.step()) {
      return lost(token, QueueErrors.Cause.EXPIRED);
    }
    if (row.isDead() || row.isKept()) {
      return action == SettleAction.SETTLE_ACTION_REJECT
          ? DUPLICATE
          : lost(token, QueueErrors.Cause.FINISHED);
    }
    if (row.isHeld() && (transaction == null || !row.holder().equals(transaction.getId()))) {
      return lost(token, QueueErrors.Cause.HELD);
    }
    if ((transaction != null && row.isParked() && isFull())
        || (action == SettleAction.SETTLE_ACTION_REJECT && lacksRoomToDie(row))) {
      return lost(token, QueueErrors.Cause.EXPIRED);
    }
    if (finishes || transaction != null || row.isLeased()) {
      return null;
    }
    return action == SettleAction.SETTLE_ACTION_RENEW
        ? lost(token, QueueErrors.Cause.EXPIRED)
        : DUPLICATE;
  }

  public SettleResult settle(
      LeaseToken token, Settlement settlement, @Nullable TransactionHandle transaction) {
    SettleResult unchanged = withoutEffect(token, settlement, transaction);
    if (unchanged != null) {
      return unchanged;
    }
    QueueRow row = Objects.requireNonNull(queue.find(token.offset())).unparked();
    if (transaction != null) {
      Decision<ByteString> receipt = hold(row, transaction);
      return receipt.isRefused()
          ? refused(receipt.error())
          : SettleResult.newBuilder()
              .setOutcome(WriteOutcome.WRITE_OUTCOME_STAGED)
              .setReceipt(receipt.value())
              .build();
    }
    queue.notes.renewed(row.offset(), facts.wallMs());
    return act(row, settlement);
  }

  private SettleResult act(QueueRow row, Settlement settlement) {
    SettleAction action = settlement.getAction();
    String reason = settlement.getReason();
    switch (action) {
      case SETTLE_ACTION_ACCEPT -> {
        put(row.finished());
        totals.setAccepted(totals.getAccepted() + 1);
      }
      case SETTLE_ACTION_REJECT -> {
        noteFailure(row, "A worker rejected the record", reason);
        kill(row);
      }
      case SETTLE_ACTION_RENEW ->
          // The worker paces its renewals by the length that its Receive named.
          put(row);
      case SETTLE_ACTION_RETURN -> put(uncounted(row));
      case SETTLE_ACTION_POSTPONE ->
          put(uncounted(row).in(RowState.ROW_STATE_WAITING, dueMs(settlement.getDelayMs())));
      default -> {
        noteFailure(
            row,
            "A worker released the " + (isLast(row.deliveries()) ? "last delivery" : "record"),
            reason);
        retry(row, settlement.hasDelayMs() ? settlement.getDelayMs() : backoffMs(row));
      }
    }
    return APPLIED;
  }

  /** Takes back the delivery of a leased row. */
  private QueueRow uncounted(QueueRow row) {
    totals.setDeliveries(totals.getDeliveries() - 1);
    queue.notes.freed(row.offset());
    return row.returned();
  }

  private void noteFailure(QueueRow row, String event, String reason) {
    failures++;
    queue.notes.failed(row.offset(), event, reason);
  }

  /** The deliveries that this step has seen fail. */
  public int failures() {
    return failures;
  }

  private long dueMs(long delayMs) {
    return delayMs == 0 ? 0 : facts.wallMs() + delayMs + 1;
  }

  private long leastBackoffMs(QueueRow row) {
    return Math.min(
        (long) facts.config().getBackoffMinMs() << Math.min(row.deliveries() - 1, DOUBLINGS_MAX),
        facts.config().getBackoffMaxMs());
  }

  private long backoffMs(QueueRow row) {
    long baseMs = leastBackoffMs(row);
    // Fibonacci hashing spreads the records that failed together.
    long jitterMs =
        (((row.offset() + number()) * 0x9E3779B97F4A7C15L) >>> Integer.SIZE) % (baseMs / 4 + 1);
    return Math.min(baseMs + jitterMs, facts.config().getBackoffMaxMs());
  }

  private void retry(QueueRow row, long delayMs) {
    if (isLast(row.deliveries())) {
      giveUp(row);
    } else {
      put(row.in(RowState.ROW_STATE_WAITING, dueMs(delayMs)));
    }
  }

  boolean isLast(int delivery) {
    return facts.config().getMaxDeliveries() > 0 && delivery >= facts.config().getMaxDeliveries();
  }

  /** Makes a record dead that nobody has rejected. */
  void giveUp(QueueRow row) {
    if (facts.keepsDead()) {
      put(row.in(RowState.ROW_STATE_KEPT, facts.wallMs()));
    } else {
      kill(row);
    }
  }

  private void kill(QueueRow row) {
    if (facts.config().getDeadLetterTopic().isEmpty()) {
      forget(row);
      totals.setDiscarded(totals.getDiscarded() + 1);
    } else {
      put(row.in(RowState.ROW_STATE_DEAD, 0));
    }
  }

  private void forget(QueueRow row) {
    put(row.finished());
  }

  /** Gives a dead row to the transaction of its dead letter, unless the row has changed. */
  public Decision<ByteString> holdDead(QueueRow row, TransactionHandle transaction) {
    return row.equals(rows.find(row.offset()))
        ? hold(row, transaction)
        : Decision.refuse(QueueErrors.leaseLost(row.offset(), QueueErrors.Cause.FINISHED));
  }

  private Decision<ByteString> hold(QueueRow row, TransactionHandle transaction) {
    String id = transaction.getId();
    if (!row.isHeld()) {
      Decision<Ok> room = holders.containsKey(id) ? Decision.ok() : staging.apply(id);
      if (room.isRefused()) {
        return Decision.refuse(room.error());
      }
      holders.put(id, transaction);
      put(row.heldBy(id));
    }
    return Decision.accept(
        new QueueReceipt(TransactionId.of(id).low(), facts.raftGroupId(), queue.id, row.offset())
            .encode());
  }

  /** Reopens a finished record. The key is that of {@link Leasing#keyOf}. */
  public RedriveOutcome redrive(long offset, int key) {
    needsEntry = true;
    QueueRow row = queue.find(offset);
    if (offset < facts.logStartOffset()) {
      return RedriveOutcome.REDRIVE_OUTCOME_GONE;
    }
    if (offset >= queue.nextOffset || (row != null && !row.isDead() && !row.isKept())) {
      return RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED;
    }
    if ((row != null && row.isDead())
        || isFull()
        || (facts.config().getKeyOrder() && queue.parking.isFull(facts))) {
      return RedriveOutcome.REDRIVE_OUTCOME_LATER;
    }
    put(QueueRow.waiting(offset, facts.config().getKeyOrder() ? key : QueueRow.NO_KEY, 0));
    return RedriveOutcome.REDRIVE_OUTCOME_REOPENED;
  }

  /** What a redrive answers for a record that is not finished; no outcome for a finished one. */
  public RedriveOutcome probe(long offset) {
    // A letter is marked on this answer, so a deposed leader must not give it.
    needsEntry = true;
    if (offset < facts.logStartOffset() || offset >= facts.endOffset()) {
      return RedriveOutcome.REDRIVE_OUTCOME_GONE;
    }
    QueueRow row = queue.find(offset);
    if (row == null && offset < queue.nextOffset) {
      return RedriveOutcome.REDRIVE_OUTCOME_UNSPECIFIED;
    }
    return row != null && (row.isDead() || row.isKept())
        ? RedriveOutcome.REDRIVE_OUTCOME_LATER
        : RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED;
  }

  /** Reopens a record only if it is kept, so that a repeated call runs no job twice. */
  public RedriveOutcome redriveKept(long offset) {
    needsEntry = true;
    QueueRow row = queue.kept.find(offset);
    return row == null ? RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED : redrive(offset, row.key());
  }

  /** Releases or rejects a record for an operator, and returns it as it was before. */
  public Decision<OpenJob> change(ChangeLaneJob call) {
    needsEntry = true;
    long offset = call.getRequest().getOffset();
    QueueRow row = queue.find(offset);
    if (row == null) {
      return unchangeable(
          offset,
          offset < queue.nextOffset
              ? "is finished already; a redrive delivers it again"
              : offset < facts.endOffset()
                  ? "is not open: no worker has asked for it yet"
                  : "does not exist: its partition ends at offset " + facts.endOffset());
    }
    OpenJob before = new JobListing(queue, facts).describe(row);
    boolean rejects = call.getRequest().getChange() == JobChange.JOB_CHANGE_REJECT;
    if (row.isKept()) {
      return changeKept(row, rejects, before);
    }
    if (row.isDead()) {
      return rejects
          ? Decision.accept(before)
          : unchangeable(offset, "is dead; redrive it when it has its dead letter");
    }
    if (row.isHeld()) {
      return unchangeable(
          offset, "is held by transaction " + row.holder() + "; commit or abort that");
    }
    if (rejects && lacksRoomToDie(row)) {
      return unchangeable(
          offset, "cannot wait for its dead letter while max_open is full; try again");
    }
    if (rejects) {
      queue.notes.failed(offset, "", rejectionOf(call, before.getLastError()));
      kill(row.revoked());
    } else if (before.getState() == JobState.JOB_STATE_BEHIND_KEY) {
      return unchangeable(
          offset, "waits for another record of its key; release or reject that one");
    } else {
      put((row.isLeased() ? uncounted(row) : row.in(row.state(), 0)).revoked());
    }
    return Decision.accept(before);
  }

  /** If the group has gained a dead-letter topic, a rejected record moves there anyway. */
  private Decision<OpenJob> changeKept(QueueRow row, boolean rejects, OpenJob before) {
    if (rejects && facts.config().getDeadLetterTopic().isEmpty()) {
      kill(row);
    } else if (!rejects && redriveKept(row.offset()) != RedriveOutcome.REDRIVE_OUTCOME_REOPENED) {
      return unchangeable(row.offset(), "cannot be redriven while max_open is full; try again");
    }
    return Decision.accept(before);
  }

  private static Decision<OpenJob> unchangeable(long offset, String why) {
    return Decision.refuse(QueueErrors.unchangeable(offset, why));
  }

  private static String rejectionOf(ChangeLaneJob call, String lastError) {
    return !call.getRequest().getReason().isEmpty()
        ? call.getRequest().getReason()
        : JobNotes.cut(
            "Rejected by "
                + (call.getPrincipal().isEmpty() ? "an operator" : call.getPrincipal())
                + (lastError.isEmpty() ? "" : ". Last error: " + lastError),
            JobNotes.ERROR_CHARS_MAX);
  }

  /** Ends the leases and delays whose time is up, and counts trimmed records as lost. */
  public void expire() {
    for (QueueRow row; (row = rows.firstExpired(facts.monotonicMs())) != null; ) {
      noteFailure(row, expiryOf(row), "");
      // Without a back-off, workers that keep crashing in an outage would use up the deliveries.
      long delayMs = row.hasExpired() ? Math.max(0, leastBackoffMs(row) - row.timeMs()) : 0;
      retry(row.withExpired(true), delayMs);
    }
    if (queue.lastDeliveries(facts) == 0) {
      queue.draining.clear();
    }
    rows.wake(facts.wallMs());
    makeRoom();
    queue.parking.wake(facts, row -> put(row.unparked()));
    rows.wake(facts.wallMs());
    if (!rows.dead.isEmpty() && facts.config().getDeadLetterTopic().isEmpty()) {
      queue.dead(Integer.MAX_VALUE).forEach(dead -> giveUp(dead.row()));
    }
    long startOffset = facts.logStartOffset();
    loseTrimmed(queue.kept);
    while (queue.canCopyKept(facts)) {
      kill(Objects.requireNonNull(queue.kept.firstFrom(0)));
    }
    if (queue.oldestOffset() >= startOffset) {
      return;
    }
    for (QueueRow row : rows.before(startOffset)) {
      if (!row.isTaken()) {
        forget(row);
        countLoss(row.offset(), 1);
      }
    }
    loseTrimmed(queue.parking.rows);
    if (queue.nextOffset < startOffset) {
      countLoss(queue.nextOffset, startOffset - queue.nextOffset);
      queue.nextOffset = startOffset;
    }
  }

  private void loseTrimmed(ParkedRows packed) {
    if (packed.firstOffset(Long.MAX_VALUE) >= facts.logStartOffset()) {
      return;
    }
    QueueRow row = packed.firstFrom(0);
    for (int left = LOSSES_MAX;
        left > 0 && row != null && row.offset() < facts.logStartOffset();
        left--) {
      forget(row);
      countLoss(row.offset(), 1);
      row = packed.firstFrom(row.offset());
    }
  }

  private String expiryOf(QueueRow row) {
    String worker = queue.notes.of(row.offset()).worker();
    return "The lease of "
        + (isLast(row.deliveries()) ? "the last delivery" : "delivery " + row.deliveries())
        + " expired"
        + (worker == null || worker.isEmpty()
            ? ""
            : ": worker '" + worker + "' crashed, hung or lost its connection");
  }

  void countLoss(long offset, long records) {
    if (facts.queue().isStandby()) {
      return; // The source's trims arrive before its positions. It counts its own losses.
    }
    totals.setLost(totals.getLost() + records).setLastLossTimeMs(facts.wallMs());
    DataLoss before = queue.loss;
    long nextOffset = Math.max(offset + records, before == null ? 0 : before.getNextOffset());
    queue.loss =
        DataLoss.newBuilder()
            .setPartition(facts.partition())
            .setFromOffset(before == null ? offset : Math.min(offset, before.getFromOffset()))
            .setNextOffset(Math.max(nextOffset, facts.logStartOffset()))
            .setLostRecords(records + (before == null ? 0 : before.getLostRecords()))
            .build();
  }

  /** The figures at this point of the step, without the age. */
  public QueuePartition report() {
    expire();
    QueuePartition report = queue.report(facts);
    return report.toBuilder()
        .setStats(QueueSums.of(report.getStats(), QueueSums.of(applied.totals(), totals)))
        .build();
  }

  /** Ends the step, and returns its entry; null if it needs none. */
  public @Nullable QueueChange end() {
    if (!needsEntry && changed.isEmpty() && queue.nextOffset == applied.nextOffset) {
      return null;
    }
    QueueStep.Builder step =
        QueueStep.newBuilder()
            .setQueueId(queue.id)
            .setNumber(++queue.lastStep)
            .setNextOffset(queue.nextOffset)
            .setTotals(totals)
            .addAllHolders(holders.values());
    QueueRow.write(changed.values(), step);
    return QueueChange.newBuilder().setRevision(queue.seenRevision).addSteps(step).build();
  }

  private static SettleResult lost(LeaseToken token, QueueErrors.Cause cause) {
    return refused(QueueErrors.leaseLost(token.offset(), cause));
  }

  public static SettleResult refused(BrokerError error) {
    return SettleResult.newBuilder()
        .setOutcome(WriteOutcome.WRITE_OUTCOME_NOT_APPLIED)
        .setFailure(Failures.of(error))
        .build();
  }
}
