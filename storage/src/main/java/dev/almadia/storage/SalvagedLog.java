// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.StoreException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A replica's log during a repair, for the caller that makes its state anew. One thread. */
public final class SalvagedLog {
  private final RocksFiles files;
  private final long groupId;
  private final GroupMeta meta;
  private final long lastIndex;
  private final @Nullable Checkpoint checkpoint;

  /** The checkpoint is null if it is lost, or if there never was one. */
  SalvagedLog(RocksFiles files, long groupId, GroupMeta meta, @Nullable Checkpoint checkpoint) {
    this.files = files;
    this.groupId = groupId;
    this.meta = meta;
    this.checkpoint = checkpoint;
    try (HeaderTable headers = new HeaderTable(files, groupId)) {
      this.lastIndex = Math.max(meta.prev().index(), headers.lastIndex());
    }
  }

  public LogStart start() {
    return new LogStart(meta.prev(), meta.startOffset(), meta.startTimestampMs());
  }

  public @Nullable Checkpoint checkpoint() {
    return checkpoint;
  }

  /** Whether the log is trimmed, and has no checkpoint of the entries that are gone. */
  public boolean lacksCheckpoint() {
    return checkpoint == null && meta.prev().index() > 0;
  }

  /** Whether an unreadable entry behind the checkpoint may be a control entry. */
  public boolean lacksControl() {
    for (long index = checkpoint == null ? 1 : checkpoint.index() + 1;
        index <= lastIndex;
        index++) {
      EntryHeader header = header(index);
      if ((header == null || header.kind() == EntryKind.CONTROL) && entry(index) == null) {
        return true;
      }
    }
    return false;
  }

  /** Visits all readable entries, committed or not. */
  public void forEach(Consumer<Entry> visitor) {
    for (long index = meta.prev().index() + 1; index <= lastIndex; index++) {
      Entry entry = entry(index);
      if (entry != null) {
        visitor.accept(entry);
      }
    }
  }

  /** The last entry with a readable header. */
  EntryId last() {
    for (long index = lastIndex; index > meta.prev().index(); index--) {
      EntryHeader header = header(index);
      if (header != null) {
        return new EntryId(header.term(), index);
      }
    }
    return meta.prev();
  }

  /**
   * The last index up to which the replica could start. A start needs no committed header between
   * two of the same term, except that of the checkpoint.
   */
  long startableIndex() {
    long end = meta.prev().index();
    long term = 0;
    for (long index = end + 1; index <= lastIndex; index++) {
      EntryHeader header = header(index);
      if (header == null
          && index < meta.commitIndex()
          && (checkpoint == null || index != checkpoint.index())) {
        continue;
      }
      if (header == null
          || (index > end + 1 && header.term() != term)
          || (index > meta.commitIndex() && entry(index) == null)) {
        break;
      }
      end = index;
      term = header.term();
    }
    return end;
  }

  @Nullable EntryHeader header(long index) {
    try {
      return HeaderTable.one(files, groupId, index).header();
    } catch (StoreException e) {
      checkIsLost(e);
      return null;
    }
  }

  private @Nullable Entry entry(long index) {
    try {
      return new EntryReader(files).read(groupId, index, index, 1, ReadBuffers.NEW).get(0);
    } catch (StoreException e) {
      checkIsLost(e);
      return null;
    }
  }

  /** Throws unless a row is lost for good. The broker may still mend a damaged table file. */
  private static void checkIsLost(StoreException failure) {
    if (!StoreErrors.isDamage(failure) || StoreErrors.damagedTable(failure) != 0) {
      throw failure;
    }
  }
}
