// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.Position;

/** Checks positions and resolves them to offsets in a local replica. Any thread. */
public final class Positions {
  private Positions() {}

  /** Checks a position in a request; the error names the field. */
  public static Decision<Ok> check(String field, Position position) {
    return switch (position.getAtCase()) {
      case OFFSET -> ReadChecks.notNegative(field + ".offset", position.getOffset());
      case TAIL_RECORDS ->
          ReadChecks.notNegative(field + ".tail_records", position.getTailRecords());
      case EARLIEST, LATEST, TIMESTAMP_MS, AT_NOT_SET -> Decision.ok();
    };
  }

  /** Whether resolving the position reads the store. */
  static boolean needsStore(Position position) {
    return position.hasTimestampMs();
  }

  /** Returns the offset. Blocks if the position {@link #needsStore}. */
  static long resolve(Position position, GroupView view, Partition partition) {
    return switch (position.getAtCase()) {
      case OFFSET -> position.getOffset();
      case LATEST -> partition.stableEnd(view);
      case TAIL_RECORDS ->
          Math.max(view.logStartOffset(), partition.stableEnd(view) - position.getTailRecords());
      case TIMESTAMP_MS ->
          Math.min(
              partition.stableEnd(view), partition.offsetOfTime(view, position.getTimestampMs()));
      case EARLIEST, AT_NOT_SET -> view.logStartOffset();
    };
  }

  /**
   * Checks that an offset is between the log start and the log end. The error's metadata give the
   * number of lost records, so that a reader can decide to skip them.
   */
  public static Decision<Ok> checkRange(String topic, int partition, long offset, GroupView view) {
    long start = view.logStartOffset();
    long end = view.highWatermark();
    return offset >= start && offset <= end
        ? Decision.ok()
        : Decision.refuse(Errors.offsetOutOfRange(topic, partition, offset, start, end));
  }
}
