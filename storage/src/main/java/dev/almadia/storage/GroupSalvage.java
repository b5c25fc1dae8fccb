// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;

/**
 * Truncates a Raft group's log to the part that is provably consistent, after rounds were skipped
 * or a table file was damaged.
 *
 * <p>The missing rounds may have appended entries, which leaves a hole. They may also have replaced
 * uncommitted entries, which leaves none. So entries behind a gap are kept only if they follow a
 * committed entry, or one of the same term, or if the replica is alone and never replaces any.
 */
final class GroupSalvage {
  private static final long PAGE_BYTES = 4 << 20;

  private final RocksFiles files;
  private final RepairWriter writer;
  private final EntryReader reader;
  private final long stateGroup;
  private final GapFiller filler;

  /**
   * The entries that a run of rounds has appended.
   *
   * @param from the lowest index; 0 if there is none
   * @param to the last one that was appended
   */
  record Written(long from, long to) {
    static final Written NONE = new Written(0, 0);

    Written with(long index) {
      return new Written(from == 0 ? index : Math.min(from, index), index);
    }
  }

  /**
   * Works on an opened store.
   *
   * @param stateGroup the group that needs no entry before its checkpoint
   */
  GroupSalvage(RocksFiles files, RepairWriter writer, long stateGroup, GapFiller filler) {
    this.filler = filler;
    this.files = files;
    this.writer = writer;
    this.reader = new EntryReader(files);
    this.stateGroup = stateGroup;
  }

  /**
   * Mends a group that a run of rounds behind a gap has changed.
   *
   * @param atGap reads the store as it was before that run
   */
  void mend(long groupId, Written written, ReadOptions atGap) throws RocksDBException {
    fillGap(groupId, written, atGap);
    try (ReadOptions now = new ReadOptions();
        HeaderTable headers = new HeaderTable(files, groupId)) {
      GroupMeta meta = metaOf(groupId, now);
      GroupMeta before = metaOf(groupId, atGap);
      if (meta == null) {
        writer.remove(groupId);
      } else if (meta.destroyed()) {
        // The entries are deleted: they belong to a later life, whose creation was in a missing
        // round.
        writer.deleteEntries(groupId, 0);
        writer.putCheckpoint(groupId, null);
      } else {
        boolean isSame = before != null && !before.destroyed() && before.selfId() == meta.selfId();
        new Log(groupId, headers, meta, checkpointOf(groupId, now))
            .mend(written, isSame ? before : null, isSame ? checkpointOf(groupId, atGap) : null);
      }
    }
  }

  /**
   * Writes the state group's log anew, without the entries that cannot be read.
   *
   * @return what was wrong; null if nothing was done
   */
  @Nullable String rewriteStateGroup() throws RocksDBException {
    try (ReadOptions now = new ReadOptions();
        HeaderTable headers = new HeaderTable(files, stateGroup)) {
      GroupMeta meta = metaOf(stateGroup, now);
      return meta == null || meta.destroyed()
          ? null
          : new Log(stateGroup, headers, meta, checkpointOf(stateGroup, now)).rewrite();
    }
  }

  /** Ends a group's log at this index. */
  void cut(long groupId, GroupMeta meta, long end) throws RocksDBException {
    try (ReadOptions now = new ReadOptions();
        HeaderTable headers = new HeaderTable(files, groupId)) {
      new Log(groupId, headers, meta, checkpointOf(groupId, now)).cut(end, meta.commitIndex());
    }
  }

  private void fillGap(long groupId, Written written, ReadOptions atGap) throws RocksDBException {
    try (ReadOptions now = new ReadOptions()) {
      GroupMeta meta = metaOf(groupId, now);
      GroupMeta before = metaOf(groupId, atGap);
      if (meta == null
          || before == null
          || before.selfId() != meta.selfId()
          || !Log.isAlone(before)
          || !Log.isAlone(meta)
          || meta.configs().size() > 1) {
        return;
      }
      for (Entry standIn : filler.fill(files, groupId, meta, checkpointOf(groupId, now), written)) {
        writer.write(round -> round.append(files.logOf(groupId), groupId, standIn));
      }
    } catch (StoreException e) {
      // Without its neighbours the hole cannot be filled, so the log ends there.
      checkIsDamage(e);
    }
  }

  /**
   * Reads a meta row. A damaged one fails the repair, because a replica cannot be held without it.
   */
  private @Nullable GroupMeta metaOf(long groupId, ReadOptions when) throws RocksDBException {
    byte[] row = files.db().get(files.meta(), when, Keys.group(groupId));
    return row == null ? null : GroupMeta.decode(row, groupId);
  }

  /** Null if there is none, or if it is damaged. */
  private @Nullable Checkpoint checkpointOf(long groupId, ReadOptions when) {
    try {
      byte[] row = files.db().get(files.state(), when, Keys.state(groupId));
      return row == null ? null : CheckpointCodec.decode(groupId, row);
    } catch (IllegalArgumentException e) {
      return null;
    } catch (RocksDBException e) {
      checkIsDamage(StoreErrors.of(e, "checkpoint of group " + groupId));
      return null;
    }
  }

  private static void checkIsDamage(StoreException failure) {
    if (failure.reason() != Reason.CORRUPT && StoreErrors.damagedTable(failure) == 0) {
      throw failure;
    }
  }

  /** One group while it is mended. */
  private final class Log {
    private final long groupId;
    private final HeaderTable headers;
    private GroupMeta meta;
    private @Nullable Checkpoint checkpoint;

    Log(long groupId, HeaderTable headers, GroupMeta meta, @Nullable Checkpoint checkpoint) {
      this.groupId = groupId;
      this.headers = headers;
      this.meta = meta;
      this.checkpoint = checkpoint;
    }

    private long start() {
      return meta.prev().index();
    }

    void mend(Written written, @Nullable GroupMeta before, @Nullable Checkpoint earlier)
        throws RocksDBException {
      boolean isAlone = before != null && isAlone(before) && isAlone(meta);
      if (before != null && (checkpoint == null || checkpoint.index() < start())) {
        // The trim is undone, because its checkpoint is missing.
        meta =
            meta.withStart(
                new LogStart(before.prev(), before.startOffset(), before.startTimestampMs()));
      }
      long from = written.from();
      long committed = before == null ? 0 : before.commitIndex();
      if (groupId == stateGroup && from > 0 && !joins(from, committed, isAlone)) {
        startAtCheckpoint(from);
      }
      boolean spans = before != null && !isAlone && maybeSpan(from);
      boolean joins = spans || (from > 0 && joins(from, committed, isAlone));
      long limit = joins ? written.to() : before == null ? 0 : from > 0 ? from - 1 : Long.MAX_VALUE;
      long trusted = Math.max(start(), Math.min(committed, from > 0 ? from - 1 : committed));
      long end = lastWithoutHole(spans ? from : trusted, limit);
      if (!joins && before != null && start() <= before.commitIndex()) {
        meta = with(meta, meta.commitIndex(), before.configs());
      }
      // The later commit index counts only if the entries join, or the replica is alone. Otherwise
      // it may cover entries that the missing rounds have replaced.
      long commit = joins || isAlone ? Math.max(trusted, meta.commitIndex()) : trusted;
      if (!fits(checkpoint, end) && fits(earlier, end)) {
        checkpoint = earlier;
      }
      cut(end, commit);
    }

    private static boolean isAlone(GroupMeta meta) {
      return meta.configs().stream().allMatch(placed -> placed.config().isOnly(meta.selfId()));
    }

    /** Whether the entry at this index continues those before it. */
    private boolean joins(long index, long committed, boolean isAlone) {
      if (index <= start() + 1) {
        return true;
      }
      EntryHeader last = header(index - 1);
      EntryHeader next = header(index);
      return last != null
          && next != null
          && (isAlone || last.index() <= committed || last.term() == next.term());
    }

    /**
     * Tries to keep a hole of committed entries before this index, for other replicas to fill. It
     * needs the same term on both sides: such entries come from one leader, so they belong to one
     * log.
     */
    private boolean maybeSpan(long index) {
      long last = index - 1;
      while (last > start() && header(last) == null) {
        last--;
      }
      if (last <= start() || last == index - 1 || meta.commitIndex() < index) {
        return false;
      }
      EntryHeader previous = header(last);
      EntryHeader next = header(index);
      return previous != null
          && next != null
          && previous.term() == next.term()
          && filler.maybeLeave(groupId, last + 1, index - 1);
    }

    private long lastWithoutHole(long trusted, long limit) {
      long end = trusted;
      while (end < limit && header(end + 1) != null) {
        end++;
      }
      return end;
    }

    /** Null if it is missing or damaged. */
    private @Nullable EntryHeader header(long index) {
      try {
        return headers.get(index);
      } catch (StoreException e) {
        checkIsDamage(e);
        return null;
      }
    }

    /** Whether a checkpoint matches an entry of the log, if the log ends at {@code end}. */
    private boolean fits(@Nullable Checkpoint one, long end) {
      if (one == null || one.index() < start() || one.index() > end) {
        return false;
      }
      EntryHeader header = header(one.index());
      return one.index() == start() || (header != null && header.term() == one.id().term());
    }

    /** Lets the log start at the checkpoint, if that has applied this index. */
    private boolean startAtCheckpoint(long index) {
      Checkpoint state = checkpoint;
      EntryHeader header = state == null || state.index() < index ? null : header(state.index());
      if (state == null || header == null || header.term() != state.id().term()) {
        return false;
      }
      meta =
          meta.withCommitIndex(Math.max(meta.commitIndex(), state.index()))
              .withStart(new LogStart(state.id(), header.nextOffset(), header.maxTimestampMs()));
      return true;
    }

    /**
     * Ends the log at an index. A trimmed log keeps its checkpoint even if that lies beyond the
     * end.
     */
    private void cut(long end, long commitIndex) throws RocksDBException {
      long commit = Math.min(commitIndex, end);
      List<PlacedConfig> configs = new ArrayList<>();
      for (PlacedConfig placed : meta.configs()) {
        if (configs.isEmpty()) {
          configs.add(new PlacedConfig(Math.min(placed.index(), commit), placed.config()));
        } else if (placed.index() <= end) {
          configs.add(placed);
        }
      }
      EntryHeader last = end > start() ? header(end) : null;
      if (last != null && last.term() > meta.hardState().term()) {
        meta = meta.withHardState(HardState.forgotten(last.term()));
      }
      writer.putMeta(groupId, with(meta, commit, configs).withCommitIndex(commit));
      writer.putCheckpoint(groupId, start() == 0 && !fits(checkpoint, end) ? null : checkpoint);
      writer.deleteEntries(groupId, end + 1);
    }

    @Nullable String rewrite() throws RocksDBException {
      long last = Math.max(meta.commitIndex(), headers.lastIndex());
      String damage = null;
      List<Entry> entries = new ArrayList<>();
      long pageBytes = PAGE_BYTES;
      while (start() + entries.size() < last) {
        long index = start() + entries.size() + 1;
        try {
          entries.addAll(
              reader.read(
                  groupId, index, pageBytes == 0 ? index : last, pageBytes, ReadBuffers.NEW));
        } catch (StoreException e) {
          checkIsDamage(e);
          damage = e.getMessage();
          if (pageBytes > 0) {
            pageBytes = 0;
          } else if (startAtCheckpoint(index)) {
            entries.clear();
          } else {
            break;
          }
        }
      }
      if (damage != null) {
        writer.deleteEntries(groupId, 0);
        for (Entry entry : entries) {
          writer.write(round -> round.append(files.logOf(groupId), groupId, entry));
        }
        try (HeaderTable rewritten = new HeaderTable(files, groupId)) {
          new Log(groupId, rewritten, meta, checkpoint)
              .cut(start() + entries.size(), meta.commitIndex());
        }
      }
      return damage;
    }
  }

  private static GroupMeta with(GroupMeta meta, long commitIndex, List<PlacedConfig> configs) {
    return new GroupMeta(
        false,
        meta.selfId(),
        meta.hardState(),
        meta.prev(),
        meta.startOffset(),
        meta.startTimestampMs(),
        commitIndex,
        configs);
  }
}
