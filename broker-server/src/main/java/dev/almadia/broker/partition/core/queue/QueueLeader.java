// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.internal.v1.RowState;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.ReceiveResponse;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One queue as its partition's leader sees it. One thread at a time.
 *
 * <p>It starts as a copy of the applied state, and each {@link StepDraft} changes it at once. So it
 * is one step ahead of the log, and is discarded if that step fails. Only it knows when leases end:
 * a new leader gives each lease a full new period.
 */
public final class QueueLeader {
  /**
   * The most parked and kept rows. It keeps a queue's part of a checkpoint at tens of megabytes.
   */
  public static final int PARKED_MAX = 2_000_000;

  private static final String MEMORY_ADVICE =
      "The queues of this group's creator have used their share of a broker's memory. Finish jobs, delete unused queues, or raise state-memory-bytes (and job-memory-bytes, if it is set)";

  final long id;
  final OpenRows rows = new OpenRows();
  final Parking parking;
  final ParkedRows kept = new ParkedRows(RowState.ROW_STATE_KEPT);
  final JobNotes notes = new JobNotes();
  final DrainingWorker draining = new DrainingWorker();

  long lastStep;
  long nextOffset;

  /** The records that the cursor has passed since a call was last answered. */
  int passed;

  /** The loss that no worker has heard of. */
  @Nullable DataLoss loss;

  // What the last step saw.
  long seenFreeingIndex;
  long seenRevision;
  long seenLogStartOffset;

  /** The totals that the metrics have. */
  private QueueStats counted;

  /** A record that waits for its dead letter. The reason is empty if its note is lost. */
  public record Dead(QueueRow row, String reason) {}

  /** Shard thread only. */
  public QueueLeader(QueueTable table, QueueFacts facts) {
    QueueState applied = appliedOf(table, facts);
    id = applied.id;
    counted = applied.totals();
    lastStep = applied.lastStep;
    nextOffset = applied.nextOffset;
    applied.rows.values().forEach(row -> rows.put(row, facts.leaseEndMs(row.timeMs())));
    parking = new Parking(rows, applied.parked);
    kept.load(applied.kept.blocks());
  }

  /** Adds, replaces or removes a row. */
  void put(QueueRow row, long leaseEndMs) {
    QueueRow wasOpen = rows.put(row, leaseEndMs);
    QueueRow old = wasOpen == null ? parking.remove(row.offset()) : wasOpen;
    if (row.isParked()) {
      parking.add(row);
    }
    if (row.isKept()) {
      kept.put(row);
    } else if (old == null) {
      kept.remove(row.offset());
    }
    if (row.isFinished()) {
      notes.remove(row.offset());
    }
    if (old != null && !row.isOpen()) {
      parking.recheck(old.key());
    }
  }

  /** The row at an offset. */
  @Nullable QueueRow find(long offset) {
    QueueRow open = rows.find(offset);
    QueueRow alive = open == null ? parking.rows.find(offset) : open;
    return alive == null ? kept.find(offset) : alive;
  }

  /** The first row from an offset on. */
  @Nullable QueueRow firstFrom(long offset) {
    QueueRow open = rows.find(rows.firstFrom(offset, nextOffset));
    return earlier(earlier(open, parking.rows.firstFrom(offset)), kept.firstFrom(offset));
  }

  private static @Nullable QueueRow earlier(@Nullable QueueRow one, @Nullable QueueRow other) {
    return one == null || (other != null && other.offset() < one.offset()) ? other : one;
  }

  /**
   * Whether a kept row can move to the dead-letter topic that its group has gained. Half of
   * max_open is left for other work.
   */
  boolean canCopyKept(QueueFacts facts) {
    return kept.size() > 0
        && !facts.config().getDeadLetterTopic().isEmpty()
        && rows.size() < Math.max(1, facts.openMax() / 2);
  }

  /** Whether the queue must take no further records, because each might have to be kept. */
  private boolean hasTooManyKept(QueueFacts facts) {
    return kept.size() > 0
        && kept.size() + parkedCount() >= (facts.mayPark() ? facts.parkedMax() : PARKED_MAX);
  }

  /** Whether delayed rows have to be parked, so that half of max_open is left for other work. */
  boolean needsRoom(QueueFacts facts) {
    return facts.mayPark() && rows.size() > facts.openMax() / 2 && rows.hasDelayed();
  }

  static QueueState appliedOf(QueueTable table, QueueFacts facts) {
    QueueState applied = table.queues().get(facts.queueId());
    return applied != null
        ? applied
        : new QueueState(facts.queueId(), facts.queue().start(facts.partition()).getOffset());
  }

  /** Whether its steps are the applied ones. Shard thread only. */
  public boolean follows(QueueTable table, QueueFacts facts) {
    return id == facts.queueId() && lastStep == appliedOf(table, facts).lastStep;
  }

  /** The time until the queue needs a step even without a call; 0 or less if it does now. */
  public long quietMs(QueueFacts facts, @Nullable QueueState applied) {
    boolean hasNews =
        facts.queue().group().getRevision() != seenRevision
            || facts.logStartOffset() > Math.max(seenLogStartOffset, oldestOffset())
            || (applied != null && applied.lastFreeingIndex() != seenFreeingIndex);
    return hasNews || needsRoom(facts) || hasTrimmedPacked(facts) || canCopyKept(facts)
        ? 0
        : Math.min(rows.quietMs(facts.wallMs(), facts.monotonicMs()), parking.quietMs(facts));
  }

  private boolean hasTrimmedPacked(QueueFacts facts) {
    return Math.min(parking.rows.firstOffset(Long.MAX_VALUE), kept.firstOffset(Long.MAX_VALUE))
        < facts.logStartOffset();
  }

  /** Estimates the records that can be leased. Unread ones may turn out to wait. */
  public int available(QueueFacts facts) {
    return availableToBusy(facts) + lastDeliveries(facts);
  }

  public int availableToBusy(QueueFacts facts) {
    return facts.config().getPaused()
        ? 0
        : Math.max(loss == null ? 0 : 1, rows.ready.size() + openable(facts));
  }

  /** The records that wait for an idle worker. */
  public int lastDeliveries(QueueFacts facts) {
    return facts.config().getPaused() ? 0 : rows.readyIsolated.size();
  }

  /** As {@link DrainingWorker#name}. */
  public @Nullable String drainingWorker(QueueFacts facts) {
    return draining.name(facts.monotonicMs());
  }

  public int rowCount() {
    return rows.size();
  }

  private int parkedCount() {
    return parking.rows.size();
  }

  /** The heap of the parked and kept rows, with their indexes. */
  public long parkedBytes() {
    return parking.bytes() + kept.bytes();
  }

  private int unfinished() {
    return rows.size() + parkedCount();
  }

  public JobNotes notes() {
    return notes;
  }

  /** How many more records fit into max_open and are in the log. */
  int openable(QueueFacts facts) {
    return parking.isFull(facts) || hasTooManyKept(facts)
        ? 0
        : (int) Math.max(0, Math.min(unread(facts), facts.openMax() - rows.size()));
  }

  private long unread(QueueFacts facts) {
    return Math.max(0, facts.endOffset() - nextOffset);
  }

  public long nextOffset() {
    return nextOffset;
  }

  /** What the applied totals have gained since the last call, or since this leader began. */
  public QueueStats takeUncounted(Map<Long, QueueState> queues) {
    QueueState applied = queues.get(id);
    QueueStats totals = applied == null ? counted : applied.totals();
    QueueStats gained =
        QueueStats.newBuilder()
            .setDeliveries(Math.max(0, totals.getDeliveries() - counted.getDeliveries()))
            .setAccepted(totals.getAccepted() - counted.getAccepted())
            .setDeadLettered(totals.getDeadLettered() - counted.getDeadLettered())
            .setDiscarded(totals.getDiscarded() - counted.getDiscarded())
            .setLost(totals.getLost() - counted.getLost())
            .build();
    counted = QueueSums.of(counted, gained);
    return gained;
  }

  /** The first record of the backlog, which kept records are no part of. */
  long oldestOffset() {
    return Math.min(rows.firstFrom(0, nextOffset), parking.rows.firstOffset(nextOffset));
  }

  /** Whether all records of a range are finished or parked, so that no lease needs them soon. */
  public boolean hasPassed(long fromOffset, long toOffset) {
    return rows.firstFrom(fromOffset, nextOffset) >= toOffset;
  }

  /** The oldest dead records that no transaction holds. */
  public List<Dead> dead(int most) {
    return rows.dead.stream()
        .map(rows::get)
        .filter(row -> !row.isHeld())
        .limit(most)
        .map(row -> new Dead(row, notes.of(row.offset()).error()))
        .toList();
  }

  /** The answer for a worker that gets no records. */
  public ReceiveResponse whyEmpty(QueueFacts facts) {
    String advice = advice(facts);
    ReceiveResponse.Builder answer = ReceiveResponse.newBuilder();
    if (facts.config().getPaused()) {
      answer.setEmptyReason(QueueEmptyReason.QUEUE_EMPTY_REASON_PAUSED);
    } else if (!advice.isEmpty()) {
      answer.setEmptyReason(QueueEmptyReason.QUEUE_EMPTY_REASON_OPEN_LIMIT).setAdvice(advice);
    } else if (unfinished() + unread(facts) > 0) {
      answer.setEmptyReason(QueueEmptyReason.QUEUE_EMPTY_REASON_WAITING);
    } else {
      answer.setEmptyReason(QueueEmptyReason.QUEUE_EMPTY_REASON_CAUGHT_UP);
    }
    return answer.build();
  }

  /** The figures, without totals and age. */
  public QueuePartition report(QueueFacts facts) {
    QueuePartition.Builder report = QueuePartition.newBuilder();
    if (kept.size() > 0) {
      report.setBacklogOffset(oldestOffset());
    }
    return report
        .setPartition(facts.partition())
        .setOldestOffset(Math.min(oldestOffset(), kept.firstOffset(nextOffset)))
        .setNextOffset(nextOffset)
        .setEndOffset(facts.endOffset())
        .setStats(
            QueueStats.newBuilder()
                .setBacklog(unfinished() + unread(facts))
                .setLeased(rows.taken())
                .setDead(rows.dead.size())
                .setKept(kept.size())
                .setWaiting(unfinished() - rows.taken() - rows.dead.size())
                .setOpenLimitAdvice(advice(facts)))
        .build();
  }

  /** A tenth of max_open may be free, or the advice would vanish with each accept of a busy key. */
  private String advice(QueueFacts facts) {
    if (parking.isFull(facts) && unread(facts) > 0) {
      return "Partition "
          + facts.partition()
          + " has "
          + parkedCount()
          + " records that wait for a time, so later ones wait too. "
          + (facts.parkedMax() < PARKED_MAX ? MEMORY_ADVICE : "Spread them over more partitions");
    }
    if (hasTooManyKept(facts) && unread(facts) > 0) {
      return "Partition "
          + facts.partition()
          + " keeps "
          + kept.size()
          + " dead records and has no room for more, so later ones wait. Redrive them, or give the group a dead-letter topic";
    }
    int openMax = facts.openMax();
    if (unread(facts) == openable(facts)
        || rows.size() - rows.readyCount() < openMax - openMax / 10) {
      return "";
    }
    return "Partition "
        + facts.partition()
        + " has "
        + rows.size()
        + " of "
        + openMax
        + " open records, so later ones wait. "
        + (openMax < facts.config().getMaxOpen() ? MEMORY_ADVICE : rows.advice());
  }
}
