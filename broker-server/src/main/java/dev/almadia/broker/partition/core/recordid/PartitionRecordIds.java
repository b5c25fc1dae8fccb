// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.recordid;

import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.core.retention.LogGrowth;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The record ids of a partition on one replica: the applied index and, on the leader, the ids of
 * pending entries. One thread.
 *
 * <p>A leader accepts writes only after it has applied everything up to the first entry of its
 * term, and all later entries are its own. A verdict that depends on pending entries may be sent
 * only after they commit.
 */
public final class PartitionRecordIds {
  /** Clocks may differ by this much before ids are protected from the difference. */
  private static final long SKEW_MS_MAX = 60_000;

  /**
   * A pending entry: its number of ids, the setting and log time after it, and its skipped time.
   */
  private record Pending(int ids, DedupSetting setting, long timeMs, long skippedMs) {}

  /**
   * A batch to validate.
   *
   * @param ids its record ids
   * @param recordCount its number of records
   * @param isDeduplicated false if its ids are only stored, and not compared
   */
  public record Batch(RecordIds ids, int recordCount, boolean isDeduplicated) {}

  /**
   * The limits of a validation.
   *
   * @param setting the topic's window, as known on this broker
   * @param nowMs the log's time if a batch is appended now, milliseconds since 1970
   * @param agingMs a time that has certainly been reached; 0 if none is known
   * @param idsMax most ids that the partition may hold
   * @param isElastic whether the oldest ids then make room; otherwise new ones are refused
   */
  public record Limits(
      DedupSetting setting, long nowMs, long agingMs, int idsMax, boolean isElastic) {
    /** The limits of a window that drops no id early. */
    public Limits(DedupSetting setting, long nowMs, long agingMs, int idsMax) {
      this(setting, nowMs, agingMs, idsMax, false);
    }
  }

  /** State after the last applied entry; the same on every replica at that index. */
  private final RecordIdIndex index = new RecordIdIndex();

  /** Ids of the pending entries, in log order. */
  private final IdRing pendingIds = new IdRing();

  /** Stamped entries that are appended and not yet applied, in log order. */
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();

  /** Term of all pending entries; 0 after they were cleared. */
  private long term;

  /** Sum of the time that the pending entries skip. */
  private long pendingSkippedMs;

  /** Validates a batch against the applied and pending ids. */
  public IdVerdict validate(long leaderTerm, Batch batch, Limits limits) {
    enterTerm(leaderTerm);
    DedupSetting setting = setting().newest(limits.setting());
    if (!setting.isOn()) {
      return new IdVerdict.Append();
    }
    RecordIds ids = batch.ids();
    if (!ids.isRead()) {
      return new IdVerdict.Unread();
    }
    long expiredMs = expiredMs(ids, limits);
    if (batch.isDeduplicated()) {
      Originals originals = originals(batch, expiredMs);
      if (originals != null) {
        return new IdVerdict.Known(originals);
      }
    }
    return isElastic(limits) || surplus(ids, limits) == 0
        ? new IdVerdict.Append()
        : new IdVerdict.Full(setting.windowMs(), oldestMs(countUpTo(expiredMs)));
  }

  /** The most ids that fit into so many bytes of heap. */
  public static int idsWithin(long bytes) {
    return IdRing.idsWithin(bytes);
  }

  /** A leader whose metadata lags must not drop the ids of a window that the user has set since. */
  private boolean isElastic(Limits limits) {
    return limits.isElastic() && limits.setting().equals(setting().newest(limits.setting()));
  }

  /** How many ids of a batch find no room among those that have not expired. */
  public int surplus(RecordIds ids, Limits limits) {
    long over = (long) index.ring().size() + pendingIds.size() + ids.size() - limits.idsMax();
    return over <= 0 || ids.size() == 0
        ? 0
        : Math.clamp(over - countUpTo(expiredMs(ids, limits)), 0, ids.size());
  }

  private int countUpTo(long timeMs) {
    return index.ring().countUpTo(timeMs) + pendingIds.countUpTo(timeMs);
  }

  /** Ids from this time or earlier have expired when the batch is appended. */
  private long expiredMs(RecordIds ids, Limits limits) {
    return LogGrowth.timeAfter(timeMs(), limits.nowMs())
        - setting().newest(limits.setting()).windowMs()
        - pendingSkippedMs
        - skippedMs(ids, limits);
  }

  /**
   * The heap that a validated batch must be granted. Ids that take the place of expired ones need
   * none, and an elastic window has its room already.
   */
  public long growthBytes(RecordIds ids, int stagedIds, Limits limits) {
    if (ids.size() == 0 || !setting().newest(limits.setting()).isOn() || isElastic(limits)) {
      return 0;
    }
    IdRing ring = index.ring();
    int held = ring.size() - ring.countUpTo(expiredMs(ids, limits)) + pendingIds.size() + stagedIds;
    return ring.bytesFor(held + ids.size()) - ring.bytesFor(held);
  }

  /** The heap of the applied ids, with room for the staged ones, whose release is never refused. */
  public long heapBytes(int stagedIds) {
    return index.ring().bytesFor(size() + stagedIds);
  }

  /** The time for {@link #evict}; 0 if that would free nothing. */
  public long evictableMs(Limits limits) {
    DedupSetting setting = setting().newest(limits.setting());
    long expiredMs =
        setting.isOn()
            ? Math.max(1, Math.min(limits.nowMs(), limits.agingMs()) - setting.windowMs())
            : Long.MAX_VALUE;
    int over = size() - limits.idsMax();
    if (over > 0 && isElastic(limits)) {
      expiredMs = Math.max(expiredMs, index.ring().timeMs(index.ring().cell(over - 1)));
    }
    return index.ring().canShrink() || index.ring().countUpTo(expiredMs) > 0 ? expiredMs : 0;
  }

  /** Drops the ids of this time or earlier. Otherwise only a write drops them. */
  public void evict(long expiredMs) {
    index.ring().dropOldest(index.ring().countUpTo(expiredMs));
    index.ring().shrink();
  }

  /**
   * The part of the step in the log's time that may not have passed. A leader that cannot tell
   * which clock is wrong appends by the later one, which must not end the window. A partition
   * without room skips nothing, or a clock that stays wrong would block its writes.
   */
  private long skippedMs(RecordIds ids, Limits limits) {
    long doubtMs = limits.nowMs() - Math.max(timeMs(), limits.agingMs());
    long held = (long) index.ring().size() + pendingIds.size();
    return doubtMs > SKEW_MS_MAX && held > 0 && held + ids.size() <= limits.idsMax() ? doubtMs : 0;
  }

  /** Forgets what an earlier leadership left pending. Validation does this by itself. */
  public void enterTerm(long leaderTerm) {
    if (leaderTerm != term) {
      clearPending();
      term = leaderTerm;
    }
  }

  /** The value after the last entry, pending or applied. */
  private DedupSetting setting() {
    return pending.isEmpty() ? index.setting() : pending.getLast().setting();
  }

  /** The value after the last entry, pending or applied. */
  private long timeMs() {
    return pending.isEmpty() ? index.timeMs() : pending.getLast().timeMs();
  }

  private long oldestMs(int gone) {
    IdRing ring = index.ring();
    if (gone < ring.size()) {
      return ring.timeMs(ring.cell(gone));
    }
    int goneAhead = gone - ring.size();
    return goneAhead < pendingIds.size() ? pendingIds.timeMs(pendingIds.cell(goneAhead)) : -1;
  }

  /** Null if no record is known. */
  private @Nullable Originals originals(Batch batch, long expiredMs) {
    RecordIds ids = batch.ids();
    long[] cells = null;
    for (int id = 0; id < ids.size(); id++) {
      long original = original(ids.high(id), ids.low(id), expiredMs);
      int first = ids.firstOf(id);
      if (original < 0 && first == id) {
        continue;
      }
      if (cells == null) {
        cells = new long[batch.recordCount()];
        Arrays.fill(cells, Originals.NEW);
      }
      cells[ids.position(id)] = original >= 0 ? original : -1L - ids.position(first);
    }
    return cells == null ? null : new Originals(cells);
  }

  private long original(long high, long low, long expiredMs) {
    int cell = pendingIds.find(high, low);
    IdRing ring = pendingIds;
    if (cell == IdRing.NONE) {
      ring = index.ring();
      cell = ring.find(high, low);
    }
    return cell == IdRing.NONE || ring.timeMs(cell) <= expiredMs ? -1 : ring.offset(cell);
  }

  /**
   * The stamp for the batch's entry; null if it needs none. Call it after {@link #validate}, in the
   * same term.
   */
  public @Nullable RecordIdStamp stamp(RecordIds ids, Limits limits) {
    DedupSetting before = setting();
    DedupSetting setting = before.newest(limits.setting());
    if (isElastic(limits)) {
      // Most topics never get an id, and their entries need no stamp.
      return ids.size() + size() + pendingIds.size() == 0
          ? null
          : new RecordIdStamp(setting, ids, skippedMs(ids, limits), limits.idsMax());
    }
    if (setting.isOn()) {
      return new RecordIdStamp(setting, ids, skippedMs(ids, limits));
    }
    // One entry clears the remembered ids; later entries need no stamp.
    return before.isOn() ? new RecordIdStamp(setting, RecordIds.NONE) : null;
  }

  /**
   * Records a pending entry with a stamp.
   *
   * @return a mark for {@link #rollBack}, in case the log rejects the entry
   */
  public int appended(RecordIdStamp stamp, long firstOffset, long appendMs) {
    int cell = pending.size();
    long timeMs = LogGrowth.timeAfter(timeMs(), appendMs);
    pendingIds.clampTimesTo(timeMs);
    RecordIds ids = stamp.ids();
    for (int id = 0; id < ids.size(); id++) {
      pendingIds.add(ids.high(id), ids.low(id), firstOffset + ids.position(id), timeMs);
    }
    pending.addLast(
        new Pending(ids.size(), setting().newest(stamp.setting()), timeMs, stamp.skippedMs()));
    pendingSkippedMs += stamp.skippedMs();
    return cell;
  }

  /**
   * Undoes the pending entries from this mark on, because the log rejected them. Call it before the
   * next validation, for each rejected entry or only for the first.
   *
   * @param leaderTerm term in which the entry was drafted
   */
  public void rollBack(long leaderTerm, int cell) {
    if (leaderTerm != term) {
      return;
    }
    int ids = 0;
    while (pending.size() > cell) {
      Pending last = pending.removeLast();
      ids += last.ids();
      pendingSkippedMs -= last.skippedMs();
    }
    pendingIds.dropNewest(ids);
  }

  /** Drops all pending entries when the leadership ends. */
  public void clearPending() {
    pendingIds.clear();
    pending.clear();
    pendingSkippedMs = 0;
    term = 0;
  }

  /** Applies a committed entry with a stamp. */
  public void apply(long entryTerm, RecordIdStamp stamp, long firstOffset, long appendMs) {
    index.apply(stamp, firstOffset, appendMs);
    if (entryTerm != term || pending.isEmpty()) {
      return;
    }
    Pending first = pending.removeFirst();
    if (first.ids() != stamp.ids().size()) {
      throw new IllegalStateException(
          "applied " + stamp.ids().size() + " record ids, appended were " + first.ids());
    }
    pendingIds.dropOldest(first.ids());
    pendingSkippedMs -= first.skippedMs();
  }

  /** Whether it holds an applied id of a record below this offset. */
  public boolean holdsBelow(long offset) {
    IdRing ring = index.ring();
    return ring.size() > 0 && ring.offset(ring.cell(0)) < offset;
  }

  /** The append time of the newest applied id; 0 if there is none. */
  public long newestMs() {
    return size() == 0 ? 0 : index.ring().timeMs(index.ring().cell(size() - 1));
  }

  /** Number of ids that are applied. */
  public int size() {
    return index.ring().size();
  }

  /** Encodes the applied index; empty if the partition never used record ids. */
  public byte[] checkpoint() {
    return RecordIdCodec.encode(index);
  }

  /** Whether {@link #restore} can read these. */
  public static boolean canRestore(byte[] bytes, int from) {
    return RecordIdCodec.decode(bytes, from, new RecordIdIndex());
  }

  /**
   * Takes what {@link #checkpoint} gave.
   *
   * @param from where it begins; it goes to the end
   */
  public void restore(byte[] bytes, int from) {
    clearPending();
    if (!RecordIdCodec.decode(bytes, from, index)) {
      throw new IllegalStateException("no record ids in " + bytes.length + " bytes");
    }
  }
}
