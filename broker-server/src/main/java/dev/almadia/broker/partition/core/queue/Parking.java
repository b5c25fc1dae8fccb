// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.internal.v1.ParkedBlock;
import dev.almadia.internal.v1.RowState;
import dev.almadia.v1.JobState;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A leader's copy of the parked rows of one queue, which knows when each can be opened. One thread
 * at a time.
 *
 * <p>A row is <i>free</i> if its key has no open row and no earlier parked one. Each block with a
 * free row has an alarm, which rings no later than that row is due.
 */
final class Parking {
  /** One step looks at so many blocks at most. */
  private static final int VISITS_MAX = 100;

  /** The heap of an alarm with its entries. */
  private static final int ALARM_BYTES = 150;

  private record Alarm(long atMs, long start) implements Comparable<Alarm> {
    @Override
    public int compareTo(Alarm other) {
      return atMs == other.atMs ? Long.compare(start, other.start) : Long.compare(atMs, other.atMs);
    }
  }

  final ParkedRows rows = new ParkedRows(RowState.ROW_STATE_PARKED);

  private final OpenRows open;
  private final KeyOffsets keys = new KeyOffsets();
  private final NavigableSet<Alarm> alarms = new TreeSet<>();
  private final Map<Long, Alarm> alarmByBlock = new HashMap<>();

  Parking(OpenRows open, ParkedRows applied) {
    this.open = open;
    rows.load(applied.blocks());
    int keyedMax =
        rows.blocks().stream().mapToInt(block -> block.getHasKeys() ? block.getCount() : 0).sum();
    int[] hashes = new int[keyedMax];
    long[] offsets = new long[keyedMax];
    int count = 0;
    for (ParkedBlock block : rows.blocks()) {
      ringBy(block.getFirstOffset(), block.getEarliestMs());
      if (block.getHasKeys()) {
        for (QueueRow row : rows.rowsOf(block)) {
          if (row.key() != QueueRow.NO_KEY) {
            hashes[count] = row.key();
            offsets[count++] = row.offset();
          }
        }
      }
    }
    keys.load(hashes, offsets, count);
  }

  /** The row must not be parked yet. */
  void add(QueueRow row) {
    rows.put(row);
    if (!holdsBack(row)) {
      ringBy(row.offset(), row.timeMs());
    }
    if (row.key() != QueueRow.NO_KEY) {
      keys.add(row.key(), row.offset());
    }
  }

  @Nullable QueueRow remove(long offset) {
    QueueRow old = rows.remove(offset);
    if (old != null && old.key() != QueueRow.NO_KEY) {
      keys.remove(old.key(), offset);
    }
    if (old != null && !rows.hasBlock(ParkedRows.startOf(offset))) {
      cancelAlarm(ParkedRows.startOf(offset));
    }
    return old;
  }

  /** Whether an earlier record of the row's key is parked. */
  boolean holdsBack(QueueRow row) {
    return row.key() != QueueRow.NO_KEY && keys.first(row.key()) < row.offset();
  }

  /** To be called when a key has lost a row, because its first parked one may be free now. */
  void recheck(int key) {
    long first = key == QueueRow.NO_KEY || open.hasKey(key) ? KeyOffsets.NONE : keys.first(key);
    if (first != KeyOffsets.NONE) {
      ringBy(first, 0);
    }
  }

  private boolean isFree(QueueRow row) {
    return !open.hasKey(row.key()) && !holdsBack(row);
  }

  /** Gives free rows that are due to a function that opens them, while there is room. */
  void wake(QueueFacts facts, Consumer<QueueRow> opener) {
    for (int visits = 0; visits < VISITS_MAX && quietMs(facts) <= 0; visits++) {
      long start = alarms.first().start;
      cancelAlarm(start);
      for (QueueRow row : rows.inBlock(start)) {
        if (!isFree(row)) {
          continue;
        }
        if (row.timeMs() <= facts.wallMs() && open.size() < facts.openMax()) {
          opener.accept(row);
        } else {
          ringBy(start, row.timeMs());
        }
      }
    }
  }

  /** The time until {@link #wake} may find a row. */
  long quietMs(QueueFacts facts) {
    return alarms.isEmpty() || open.size() >= facts.openMax()
        ? Long.MAX_VALUE
        : alarms.first().atMs - facts.wallMs();
  }

  private void ringBy(long offset, long atMs) {
    long start = ParkedRows.startOf(offset);
    Alarm old = alarmByBlock.get(start);
    if (old == null || atMs < old.atMs) {
      cancelAlarm(start);
      Alarm alarm = new Alarm(atMs, start);
      alarms.add(alarm);
      alarmByBlock.put(start, alarm);
    }
  }

  private void cancelAlarm(long start) {
    Alarm old = alarmByBlock.remove(start);
    if (old != null) {
      alarms.remove(old);
    }
  }

  JobState stateOf(QueueRow row, long wallMs) {
    return row.timeMs() > wallMs
        ? JobState.JOB_STATE_DELAYED
        : isFree(row) ? JobState.JOB_STATE_READY : JobState.JOB_STATE_BEHIND_KEY;
  }

  /** Whether the queue must take no further records, because each might have to be parked. */
  boolean isFull(QueueFacts facts) {
    return facts.mayPark() && rows.size() >= facts.parkedMax();
  }

  long bytes() {
    return rows.bytes() + keys.bytes() + (long) alarms.size() * ALARM_BYTES;
  }
}
