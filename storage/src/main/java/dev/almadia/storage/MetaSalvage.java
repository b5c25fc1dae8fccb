// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.StoreException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.rocksdb.RocksDBException;

/**
 * Recovers the groups' meta rows after damage in a table file of {@code meta}. Each row has a
 * checksum of its own, so it is found without the file's index and block checksums. A group whose
 * newest row is gone gets an older one, which its log brings up to date. Only its vote cannot be
 * known.
 */
final class MetaSalvage {
  /** With RocksDB's type and sequence number. */
  private static final int KEY_BYTES = Keys.GROUP_KEY_BYTES + Long.BYTES;

  private final Map<Long, GroupMeta> rows = new TreeMap<>();
  private byte[] key = new byte[KEY_BYTES];

  /** Takes the rows of a file, which is newer than the previous one. */
  void read(ByteBuffer file) {
    Set<Long> seen = new HashSet<>();
    int rowEnd = -1;
    for (int at = 0; at + 2 < file.limit(); at = Math.max(at + 1, rowEnd)) {
      // A row begins with how many bytes of its key are the previous key's, and how many follow.
      if (file.get(at) >= 0
          && file.get(at) + file.get(at + 1) == KEY_BYTES
          && maybeTake(file.position(at), seen)) {
        rowEnd = file.position();
      }
    }
  }

  private boolean maybeTake(ByteBuffer row, Set<Long> seen) {
    try {
      int shared = row.get();
      int ownBytes = row.get();
      long valueBytes = Varints.get(row);
      byte[] found = TableBounds.joined(key, shared, Varints.take(row, ownBytes));
      byte[] value = Varints.take(row, valueBytes);
      if (found[0] != Keys.groupsStart()[0]) {
        return false;
      }
      // The following keys may share its bytes, even if its value is damaged.
      key = found;
      long groupId = Keys.groupOfMeta(found);
      boolean isDeletion = valueBytes == 0 && found[Keys.GROUP_KEY_BYTES] == 0;
      GroupMeta meta = isDeletion ? null : GroupMeta.decode(value, groupId);
      if (seen.add(groupId)) {
        rows.compute(groupId, (id, older) -> meta);
      }
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  Map<Long, GroupMeta> rows() {
    return rows;
  }

  /** Gives a row that may be old the term, the commit index and the start that the log shows. */
  static GroupMeta caughtUp(RocksFiles files, long groupId, GroupMeta old) throws RocksDBException {
    GroupMeta meta = old;
    try (HeaderTable headers = new HeaderTable(files, groupId)) {
      long last = headers.lastIndex();
      if (old.destroyed() || last <= old.prev().index()) {
        return old;
      }
      meta =
          meta.withHardState(
              HardState.forgotten(Math.max(old.hardState().term(), headers.get(last).term())));
      byte[] row = files.get(RocksFiles.STATE, Keys.state(groupId));
      long applied = row == null ? 0 : CheckpointCodec.decode(groupId, row).index();
      if (applied > meta.commitIndex() && applied <= last) {
        meta = meta.withCommitIndex(applied);
      }
      // A trim needs a checkpoint. The entry that orders it follows the new start, so it is still
      // there.
      for (long index = last; applied > 0 && index > old.prev().index(); index--) {
        if (headers.get(index).kind() == EntryKind.LOG_START) {
          LogStart start =
              LogStart.decode(
                  new EntryReader(files)
                      .read(groupId, index, index, 1, ReadBuffers.NEW)
                      .get(0)
                      .payload());
          if (start.index() <= Math.min(applied, meta.commitIndex())) {
            return start.index() > old.prev().index() ? meta.withStart(start) : meta;
          }
        }
      }
      return meta;
    } catch (StoreException | IllegalArgumentException e) {
      // The plan names the group as damaged if the row does not fit its log.
      return meta;
    }
  }
}
