// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.internal.v1.HeldRow;
import dev.almadia.internal.v1.QueueStep;
import dev.almadia.internal.v1.RowRun;
import dev.almadia.internal.v1.RowState;
import dev.almadia.raft.core.Invariant;
import dev.almadia.v1.QueueStats;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The applied state of one queue in one partition: a cursor, and a row for each unfinished record
 * before it. Shard thread only, except for the public methods.
 */
public final class QueueState {
  final long id;
  final NavigableMap<Long, QueueRow> rows = new TreeMap<>();
  final ParkedRows parked = new ParkedRows(RowState.ROW_STATE_PARKED);
  final ParkedRows kept = new ParkedRows(RowState.ROW_STATE_KEPT);
  long lastStep;
  long nextOffset;

  /** The held offsets, by transaction. */
  private final Map<String, List<Long>> holds = new HashMap<>();

  // Written by the shard thread, read by retention, metrics and the lane.
  private volatile QueueStats totals = QueueStats.getDefaultInstance();
  private volatile long oldestOffset;
  private volatile int rowCount;
  private volatile long parkedBytes;
  private volatile long lastFreeingIndex;

  QueueState(long id, long nextOffset) {
    this.id = id;
    this.nextOffset = nextOffset;
    publish();
  }

  void apply(QueueStep step) {
    if (step.getParkedCount() > 0) {
      parked.load(step.getParkedList());
    }
    if (step.getKeptCount() > 0) {
      kept.load(step.getKeptList());
    }
    for (RowRun run : step.getRunsList()) {
      for (int position = 0; position < run.getCount(); position++) {
        QueueRow row = QueueRow.of(run, position);
        QueueRow old = row.isOpen() ? rows.put(row.offset(), row) : rows.remove(row.offset());
        if (row.isParked()) {
          parked.put(row);
        } else if (old == null) {
          parked.remove(row.offset());
        }
        if (row.isKept()) {
          kept.put(row);
        } else if (old == null) {
          kept.remove(row.offset());
        }
        Invariant.check(
            old == null || !old.isHeld(), "a step rewrites the held offset {}", row.offset());
        if (row.isHeld()) {
          holds.computeIfAbsent(row.holder(), _ -> new ArrayList<>()).add(row.offset());
        }
      }
    }
    lastStep = step.getNumber();
    nextOffset = step.getNextOffset();
    totals = QueueSums.of(totals, step.getTotals());
    publish();
  }

  /** Whether a transaction holds a row that the step rewrites. */
  boolean holdsRowOf(QueueStep step) {
    for (RowRun run : step.getRunsList()) {
      for (int position = 0; position < run.getCount() && !holds.isEmpty(); position++) {
        QueueRow old = rows.get(QueueRow.of(run, position).offset());
        if (old != null && old.isHeld()) {
          return true;
        }
      }
    }
    return false;
  }

  /** Finishes those rows of a transaction that its commit names, and frees its other rows. */
  void endHolds(String transaction, List<HeldRow> named, long index) {
    List<Long> offsets = holds.remove(transaction);
    if (offsets == null) {
      return;
    }
    Set<Long> committed =
        named.stream()
            .filter(row -> row.getQueueId() == id)
            .map(HeldRow::getOffset)
            .collect(Collectors.toSet());
    QueueStats.Builder counted = totals.toBuilder();
    for (long offset : offsets) {
      QueueRow row = Objects.requireNonNull(rows.remove(offset));
      if (!committed.contains(offset)) {
        rows.put(offset, row.heldBy(""));
      } else if (row.isDead()) {
        counted.setDeadLettered(counted.getDeadLettered() + 1);
      } else {
        counted.setAccepted(counted.getAccepted() + 1);
      }
    }
    totals = counted.build();
    lastFreeingIndex = index;
    publish();
  }

  /** Forgets the offsets that a log has lost, and all holds, whose entries may be lost too. */
  void cutAt(long endOffset, long index) {
    List.copyOf(holds.keySet()).forEach(transaction -> endHolds(transaction, List.of(), index));
    rows.tailMap(endOffset).clear();
    parked.removeFrom(endOffset);
    kept.removeFrom(endOffset);
    nextOffset = Math.min(nextOffset, endOffset);
    publish();
  }

  private void publish() {
    long packedOffset = Math.min(parked.firstOffset(nextOffset), kept.firstOffset(nextOffset));
    oldestOffset = Math.min(rows.isEmpty() ? nextOffset : rows.firstKey(), packedOffset);
    parkedBytes = parked.bytes() + kept.bytes();
    rowCount = rows.size();
  }

  /** One step that makes this state from nothing. */
  QueueStep asStep() {
    QueueStep.Builder step =
        QueueStep.newBuilder()
            .setQueueId(id)
            .setNumber(lastStep)
            .setNextOffset(nextOffset)
            .setTotals(totals)
            .addAllParked(parked.blocks())
            .addAllKept(kept.blocks());
    QueueRow.write(rows.values(), step);
    return step.build();
  }

  /** All earlier records are finished. */
  public long oldestOffset() {
    return oldestOffset;
  }

  /** The number of open rows. */
  public int rowCount() {
    return rowCount;
  }

  /** The heap of the parked and kept rows. */
  public long parkedBytes() {
    return parkedBytes;
  }

  public QueueStats totals() {
    return totals;
  }

  /** The last entry that ended holds. */
  public long lastFreeingIndex() {
    return lastFreeingIndex;
  }
}
