// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.StoreException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Makes the removal of a damaged table file safe. Without the file, a lost row would seem absent,
 * or an older one would take its place. Each family has its own rule against that. One thread only.
 */
final class LostRows {
  /** Format 7 kept payloads from this size in payload files. */
  private static final int FORMAT_7_LARGE_BYTES = 32 << 10;

  private final RocksFiles files;
  private final LiveFileMetaData table;
  private final int family;
  private final MendedRows rows;
  private final @Nullable GroupTable running;
  private final MendingBudget budget;

  /** The groups that the file may cover, destroyed ones too. Empty for meta rows and shares. */
  private final Map<Long, GroupMeta> groups = new TreeMap<>();

  private final List<Hole> holes = new ArrayList<>();

  LostRows(
      RocksFiles files,
      LiveFileMetaData table,
      MendedRows rows,
      @Nullable GroupTable running,
      MendingBudget budget) {
    this.files = files;
    this.table = table;
    this.family = files.familyOf(table);
    this.rows = rows;
    this.running = running;
    this.budget = budget;
    if (family != RocksFiles.META && family != RocksFiles.SHARES) {
      MetaRows.forEach(files, this::addGroup);
    }
  }

  private void addGroup(long groupId, byte[] row) {
    GroupMeta meta = decode(groupId, row);
    if (meta != null
        && groupId >= Keys.groupOfEntry(table.smallestKey())
        && groupId <= Keys.groupOfEntry(table.largestKey())
        && (!RocksFiles.isLog(family) || files.logOf(groupId) == family)) {
      groups.put(groupId, meta);
    }
  }

  /** Decodes a meta row; null if it is damaged or newer. Such a group cannot start anyway. */
  private static @Nullable GroupMeta decode(long groupId, byte[] row) {
    try {
      return GroupMeta.decode(row, groupId);
    } catch (NewerVersionException | IllegalArgumentException e) {
      return null;
    }
  }

  boolean isTrimmed(byte[] key) {
    GroupMeta meta = key.length == Keys.ENTRY_KEY_BYTES ? groups.get(Keys.groupOfEntry(key)) : null;
    return meta != null && Keys.indexOfEntry(key) <= meta.prev().index();
  }

  /**
   * Writes what takes the place of the lost rows and range deletes. The readable rows must be
   * written by now.
   */
  List<Hole> replace(List<TableFile.Gap> gaps)
      throws RocksDBException, IOException, TableMender.Obstacle {
    if (RocksFiles.isLog(family)) {
      for (Map.Entry<Long, GroupMeta> group : groups.entrySet()) {
        replaceEntries(group.getKey(), group.getValue(), gaps);
      }
    } else if (family == RocksFiles.HEADERS) {
      new LostHeaders(files, rows, budget, table.size())
          .replace(groups, gaps)
          .forEach((groupId, lost) -> addHole(groupId, lost.getMin(), lost.getMax(), -1));
    } else if (!gaps.isEmpty()) {
      Predicate<byte[]> isInGap = key -> gaps.stream().anyMatch(gap -> gap.holds(key));
      switch (family) {
        case RocksFiles.META -> replaceMetaRows(isInGap);
        case RocksFiles.STATE -> replaceCheckpoints(isInGap);
        default -> replaceShares(gaps);
      }
    }
    return holes;
  }

  /**
   * Deletes a log's stale rows, and records its lost entries as holes. The row of a replaced entry
   * may stay only in a hole, where no header is derived from it.
   */
  private void replaceEntries(long groupId, GroupMeta meta, List<TableFile.Gap> gaps)
      throws RocksDBException, TableMender.Obstacle {
    long lastIndex;
    try (HeaderTable headers = new HeaderTable(files, groupId)) {
      lastIndex = meta.destroyed() ? 0 : Math.max(meta.commitIndex(), headers.lastIndex());
      rows.hideAfter(groupId, lastIndex);
      hideBelowLargeEntries(headers, groupId, meta.prev().index() + 1, lastIndex);
    } catch (StoreException e) {
      if (!gaps.isEmpty() || mayHaveRangeDelete(groupId)) {
        // The mending stops here, because only the headers can tell the lost entries from those
        // that they had replaced.
        throw e;
      }
      // This log has lost no row. Its unreadable headers will be derived from the rows.
      return;
    }
    for (TableFile.Gap gap : gaps) {
      long fromIndex = Math.max(gap.fromIndex(groupId), meta.prev().index() + 1);
      long toIndex = Math.min(gap.toIndex(groupId), lastIndex);
      // Rows that RocksDB can still read are written again, from the gap's start on. It stops after
      // as many as fit into the gap's bytes.
      long leftBytes =
          groupId == Keys.groupOfEntry(gap.from()) ? Math.min(gap.bytes(), table.size()) : 0;
      for (; fromIndex <= toIndex && leftBytes > 0; fromIndex++) {
        byte[] key = Keys.entry(groupId, fromIndex);
        byte[] row = rows.maybeRenew(key) ? files.get(family, key) : null;
        if (row == null) {
          break;
        }
        leftBytes -= Arrays.equals(key, gap.from()) ? 0 : row.length;
      }
      addHole(groupId, fromIndex, toIndex, gap.unreadPosition());
    }
  }

  private TableFile.Gap allKeys() {
    return new TableFile.Gap(table.smallestKey(), table.largestKey(), table.size(), -1);
  }

  /** Whether the file may have a range delete of a group, which extends its keys to a log's end. */
  private boolean mayHaveRangeDelete(long groupId) {
    return allKeys().holds(Keys.entry(groupId, 0))
        || allKeys().holds(Keys.entry(groupId, Long.MAX_VALUE));
  }

  /**
   * Deletes stale rows under large entries. A large entry has no row of its own, so only a delete
   * hides the row of the entry that it replaced.
   */
  private void hideBelowLargeEntries(
      HeaderTable headers, long groupId, long firstIndex, long lastIndex)
      throws RocksDBException, TableMender.Obstacle {
    long toIndex = Math.min(lastIndex, allKeys().toIndex(groupId));
    for (long index = Math.max(firstIndex, allKeys().fromIndex(groupId));
        index <= toIndex;
        index++) {
      budget.scan(1);
      try {
        if (headers.row(index).place() != null) {
          budget.lookUp(1);
          rows.keep(Keys.entry(groupId, index), null);
        }
      } catch (StoreException e) {
        // An unreadable header is skipped, because it lies in a hole. Only another damaged file is
        // an obstacle.
        if (StoreErrors.damagedTable(e) != 0) {
          throw e;
        }
      }
    }
  }

  private void addHole(long groupId, long fromIndex, long toIndex, long unreadPosition) {
    if (fromIndex > toIndex) {
      return;
    }
    long number = DamagedTable.numberOf(table.fileName());
    String fault =
        unreadPosition >= 0
            ? "gives an I/O error at byte " + unreadPosition
            : RocksFiles.isWhole(table) ? "has a wrong checksum" : "is missing or cut short";
    holes.add(
        new Hole(
            number,
            unreadPosition,
            new Damage(
                groupId,
                fromIndex,
                toIndex,
                "the table file " + DamagedTable.nameOf(number) + " " + fault)));
  }

  /** Rewrites lost meta rows from a running store's memory, since older rows may lack a vote. */
  private void replaceMetaRows(Predicate<byte[]> isInGap)
      throws RocksDBException, IOException, TableMender.Obstacle {
    GroupTable known = running;
    if (known == null || (isInGap.test(Keys.round()) && !rows.maybeRenew(Keys.round()))) {
      throw new TableMender.Obstacle("it may have held the newest terms and votes");
    }
    for (Map.Entry<Long, GroupState> group : known.states().entrySet()) {
      rows.keep(Keys.group(group.getKey()), group.getValue().meta().encode(group.getKey()));
    }
    scanOtherFiles((key, value) -> {
      if (value != null && Keys.isGroup(key) && isInGap.test(key)) {
        long groupId = Keys.groupOfMeta(key);
        GroupMeta meta = decode(groupId, value);
        // A group that memory lacks was destroyed, so it gets a tombstone. An unusable row must
        // stay unusable.
        rows.keep(
            key,
            meta == null
                ? value
                : known.faults().containsKey(groupId)
                    ? new byte[1]
                    : meta.withDestroyed().encode(groupId));
      }
    });
  }

  /** Replaces lost checkpoints by older ones that the log's remaining entries can follow. */
  private void replaceCheckpoints(Predicate<byte[]> isInGap)
      throws RocksDBException, IOException, TableMender.Obstacle {
    Map<Long, Long> neededIndexes = new TreeMap<>();
    for (Map.Entry<Long, GroupMeta> group : groups.entrySet()) {
      byte[] key = Keys.state(group.getKey());
      if (isInGap.test(key) && !rows.maybeRenew(key)) {
        // The replacement must not be older than a running replica's checkpoint, because the
        // replica may trim its log up to that.
        GroupState state = running == null ? null : running.states().get(group.getKey());
        long index =
            Math.max(group.getValue().prev().index(), state == null ? 0 : state.checkpointIndex());
        if (index == 0) {
          rows.put(key, null);
        } else {
          neededIndexes.put(group.getKey(), index);
        }
      }
    }
    scanOtherFiles((key, value) -> {
      long groupId = Keys.groupOfEntry(key);
      GroupMeta meta = groups.get(groupId);
      long index = value == null ? 0 : CheckpointCodec.indexOf(value);
      if (meta != null
          && index <= meta.commitIndex()
          && index >= neededIndexes.getOrDefault(groupId, Long.MAX_VALUE)) {
        rows.put(key, value);
        neededIndexes.remove(groupId);
      }
    });
    if (!neededIndexes.isEmpty()) {
      throw new TableMender.Obstacle(
          "Raft groups " + neededIndexes.keySet() + " have no other checkpoint");
    }
  }

  /** Visits the rows of the family's other files, the newest file first. */
  private void scanOtherFiles(TableFile.Visitor<RocksDBException> visitor)
      throws RocksDBException, IOException {
    for (LiveFileMetaData other : files.db().getLiveFilesMetaData()) {
      if (files.familyOf(other) == family && !other.fileName().equals(table.fileName())) {
        var _ = TableFile.of(files, other).scan(visitor);
      }
    }
  }

  /**
   * Derives the shares of the payload files in the gaps from all headers. A missing share would
   * free a file that is still needed, while a surplus one only delays the freeing.
   */
  private void replaceShares(List<TableFile.Gap> gaps)
      throws RocksDBException, TableMender.Obstacle {
    long firstFile = PayloadShare.fileOfKey(gaps.get(0).from());
    long lastFile = PayloadShare.fileOfKey(gaps.get(gaps.size() - 1).to());
    // The scan is charged in advance, so that a store that is too large does not begin it.
    long chargedRows = files.db().getLongProperty(files.headers(), "rocksdb.estimate-num-keys");
    budget.scan(chargedRows);
    try (ReadOptions options = new ReadOptions().setFillCache(false);
        RocksIterator headers = files.db().newIterator(files.headers(), options)) {
      PayloadShare share = null;
      for (headers.seekToFirst(); headers.isValid(); headers.next()) {
        budget.scan(chargedRows-- > 0 ? 0 : 1);
        byte[] key = headers.key();
        byte[] header = headers.value();
        long groupId = Keys.groupOfEntry(key);
        JournalPlace place = HeaderCodec.placeInHeader(header);
        place = place == null ? placeInLog(groupId, key, header) : place;
        if (place != null && place.file() >= firstFile && place.file() <= lastFile) {
          long index = Keys.indexOfEntry(key);
          int bytes = HeaderCodec.payloadBytes(ByteBuffer.wrap(header));
          if (share != null && share.groupId() == groupId && share.start().file() == place.file()) {
            share = share.with(index, bytes);
          } else {
            putShare(share);
            share = new PayloadShare(place, groupId, index, index, bytes);
          }
        }
      }
      headers.status();
      putShare(share);
    }
  }

  /** Writes a share only when it is complete, because it may replace an intact one. */
  private void putShare(@Nullable PayloadShare share)
      throws RocksDBException, TableMender.Obstacle {
    if (share != null) {
      budget.lookUp(1);
      rows.put(share.start().encode(), share.value());
    }
  }

  /**
   * The place of a large payload in an entry's row, where format 7 kept it; null if it has none.
   */
  private @Nullable JournalPlace placeInLog(long groupId, byte[] key, byte[] header)
      throws RocksDBException, TableMender.Obstacle {
    boolean isLarge =
        header.length == HeaderCodec.ROW_BYTES
            && HeaderCodec.payloadBytes(ByteBuffer.wrap(header)) >= FORMAT_7_LARGE_BYTES;
    byte[] row = isLarge ? files.get(files.logOf(groupId), key) : null;
    if (row == null) {
      return null;
    }
    budget.read(row.length);
    return HeaderCodec.placeInLog(ByteBuffer.wrap(row));
  }
}
