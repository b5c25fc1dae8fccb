// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.recordid;

import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.core.retention.LogGrowth;

/**
 * The record ids of a partition, derived from its committed entries. It uses the log's time ({@link
 * LogGrowth}) and no clock, so all replicas agree. One thread.
 *
 * <p>An id appended at time t is known while t + window is above the query's time. Queries never
 * use a time before the log's, so the window is exact. A window that was extended starts with the
 * ids that the shorter one kept. A stamp with a limit also drops the oldest ids beyond it.
 */
final class RecordIdIndex {

  /** Ids within the window at timeMs, oldest first. */
  private final IdRing ring = new IdRing();

  /** The newest setting in any applied stamp. */
  private DedupSetting setting = DedupSetting.NEVER;

  /** Log time at the last stamped entry, milliseconds since 1970. */
  private long timeMs;

  /** An entry with a stamp is committed. */
  void apply(RecordIdStamp stamp, long firstOffset, long appendMs) {
    setting = setting.newest(stamp.setting());
    timeMs = LogGrowth.timeAfter(timeMs, appendMs);
    if (!setting.isOn()) {
      ring.clear();
      return;
    }
    if (stamp.skippedMs() > 0) {
      ring.shiftTimes(stamp.skippedMs());
    }
    ring.clampTimesTo(timeMs);
    ring.dropOldest(ring.countUpTo(timeMs - setting.windowMs()));
    RecordIds ids = stamp.ids();
    int keptMax = stamp.keptMax();
    int first = 0;
    if (keptMax > 0) {
      // Room is made first, or the ring would double.
      ring.dropOldest(Math.clamp((long) ring.size() + ids.size() - keptMax, 0, ring.size()));
      first = Math.max(0, ids.size() - keptMax);
    }
    for (int id = first; id < ids.size(); id++) {
      ring.add(ids.high(id), ids.low(id), firstOffset + ids.position(id), timeMs);
    }
    if (keptMax > 0 && ring.bytesFor(0) > IdRing.bytesOf(keptMax)) {
      ring.shrink();
    }
  }

  DedupSetting setting() {
    return setting;
  }

  long timeMs() {
    return timeMs;
  }

  IdRing ring() {
    return ring;
  }

  /** Whether the index equals that of a partition that never used record ids. */
  boolean isNew() {
    return setting.equals(DedupSetting.NEVER);
  }

  void restore(DedupSetting restored, long restoredTimeMs) {
    ring.clear();
    setting = restored;
    timeMs = restoredTimeMs;
  }
}
