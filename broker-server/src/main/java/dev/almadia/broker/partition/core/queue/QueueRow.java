// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.internal.v1.QueueStep;
import dev.almadia.internal.v1.RowRun;
import dev.almadia.internal.v1.RowState;
import java.util.Collection;

/**
 * The state of one open, parked or kept record. {@link RowRun} explains the fields.
 *
 * @param holder empty unless a transaction holds the row
 */
public record QueueRow(
    long offset,
    RowState state,
    int deliveries,
    long lease,
    long timeMs,
    int key,
    String holder,
    boolean hasExpired) {
  /** The key of a record that is free of key order. */
  static final int NO_KEY = 0;

  static QueueRow waiting(long offset, int key, long dueMs) {
    return new QueueRow(offset, RowState.ROW_STATE_WAITING, 0, 0, dueMs, key, "", false);
  }

  QueueRow finished() {
    return new QueueRow(offset, RowState.ROW_STATE_UNSPECIFIED, 0, 0, 0, NO_KEY, "", false);
  }

  QueueRow leased(long step, long leaseMs) {
    return new QueueRow(
        offset, RowState.ROW_STATE_LEASED, deliveries + 1, step, leaseMs, key, "", hasExpired);
  }

  QueueRow returned() {
    return new QueueRow(
        offset, RowState.ROW_STATE_WAITING, deliveries - 1, lease, 0, key, "", hasExpired);
  }

  QueueRow in(RowState next, long nextTimeMs) {
    return new QueueRow(offset, next, deliveries, lease, nextTimeMs, key, "", hasExpired);
  }

  QueueRow parked() {
    return in(RowState.ROW_STATE_PARKED, timeMs);
  }

  QueueRow unparked() {
    return isParked() ? in(RowState.ROW_STATE_WAITING, timeMs) : this;
  }

  /** The row after an operator's change, which no earlier lease may settle. */
  QueueRow revoked() {
    return new QueueRow(offset, state, deliveries, 0, timeMs, key, holder, hasExpired);
  }

  QueueRow withExpired(boolean next) {
    return new QueueRow(offset, state, deliveries, lease, timeMs, key, holder, next);
  }

  QueueRow heldBy(String transaction) {
    return new QueueRow(offset, state, deliveries, lease, timeMs, key, transaction, hasExpired);
  }

  boolean isFinished() {
    return state == RowState.ROW_STATE_UNSPECIFIED;
  }

  boolean isParked() {
    return state == RowState.ROW_STATE_PARKED;
  }

  boolean isKept() {
    return state == RowState.ROW_STATE_KEPT;
  }

  /** Whether it counts for max_open. */
  boolean isOpen() {
    return !isFinished() && !isParked() && !isKept();
  }

  /** Whether it is open, and only waits for its time, its key or a worker. */
  boolean isWaiting() {
    return state == RowState.ROW_STATE_WAITING && !isHeld();
  }

  boolean isLeased() {
    return state == RowState.ROW_STATE_LEASED;
  }

  boolean isDead() {
    return state == RowState.ROW_STATE_DEAD;
  }

  boolean isHeld() {
    return !holder.isEmpty();
  }

  /** Whether a worker or a transaction has the record. */
  boolean isTaken() {
    return isLeased() || isHeld();
  }

  static QueueRow of(RowRun run, int position) {
    return new QueueRow(
        run.getOffset() + position,
        run.getState(),
        run.getDeliveries(),
        run.getLease(),
        run.getTimeMs(),
        run.getKeysCount() == 0 ? NO_KEY : run.getKeys(position),
        run.getHolder(),
        run.getHasExpired());
  }

  /** Adds rows, which are in offset order, to a step. */
  static void write(Collection<QueueRow> rows, QueueStep.Builder step) {
    RowRun.Builder run = null;
    for (QueueRow row : rows) {
      if (run == null || !row.continues(run)) {
        run =
            step.addRunsBuilder()
                .setOffset(row.offset)
                .setState(row.state)
                .setDeliveries(row.deliveries)
                .setLease(row.lease)
                .setTimeMs(row.timeMs)
                .setHolder(row.holder)
                .setHasExpired(row.hasExpired);
      }
      run.setCount(run.getCount() + 1);
      if (row.key != NO_KEY) {
        run.addKeys(row.key);
      }
    }
  }

  private boolean continues(RowRun.Builder run) {
    return offset == run.getOffset() + run.getCount()
        && state == run.getState()
        && deliveries == run.getDeliveries()
        && lease == run.getLease()
        && timeMs == run.getTimeMs()
        && (key == NO_KEY) == (run.getKeysCount() == 0)
        && hasExpired == run.getHasExpired()
        && holder.equals(run.getHolder());
  }
}
