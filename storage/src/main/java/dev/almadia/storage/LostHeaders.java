// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Derives the lost rows of a damaged file of headers. Each header has a copy: in its entry's row,
 * or in the round that holds its large payload. One thread only.
 */
final class LostHeaders {
  /** Takes the place of a header without a copy. It reads as damage, and keeps the log's length. */
  private static final byte[] UNKNOWN = new byte[1];

  private final RocksFiles files;
  private final MendedRows rows;
  private final long fileBytes;
  private final Map<Long, List<PayloadShare>> shares = new HashMap<>();

  /** By group, the blocked headers (see {@link MendedRows}) whose entries have no row. */
  private final Map<Long, NavigableSet<Long>> wanted = new TreeMap<>();

  /** By group, the wanted headers that a round has given. Some may be of truncated entries. */
  private final Map<Long, Map<Long, byte[]>> taken = new HashMap<>();

  LostHeaders(RocksFiles files, MendedRows rows, long fileBytes) {
    this.files = files;
    this.rows = rows;
    this.fileBytes = fileBytes;
  }

  /** Returns the indexes that have no copy, by group. */
  Map<Long, NavigableSet<Long>> replace(Map<Long, GroupMeta> groups, List<TableFile.Gap> gaps)
      throws RocksDBException, IOException, TableMender.Obstacle {
    readShares();
    for (Map.Entry<Long, GroupMeta> group : groups.entrySet()) {
      if (!group.getValue().destroyed()) {
        deriveTail(group.getKey(), group.getValue());
        for (TableFile.Gap gap : gaps) {
          deriveCommitted(group.getKey(), group.getValue(), gap);
        }
      }
    }
    NavigableSet<Long> payloadFiles = new TreeSet<>();
    wanted.forEach(
        (groupId, indexes) ->
            indexes.forEach(
                index ->
                    sharesOf(groupId, index)
                        .forEach(share -> payloadFiles.add(share.start().file()))));
    for (long file : payloadFiles.descendingSet()) {
      readRounds(new JournalFile(files.journalFolder(), file));
    }
    Map<Long, Long> ends = new TreeMap<>();
    for (Map.Entry<Long, GroupMeta> group : groups.entrySet()) {
      long groupId = group.getKey();
      long end = group.getValue().destroyed() ? 0 : endOf(groupId, group.getValue());
      ends.put(groupId, end);
      wantedOf(groupId).tailSet(end, false).clear();
      for (Map.Entry<Long, byte[]> header : takenOf(groupId).entrySet()) {
        if (wantedOf(groupId).remove(header.getKey())) {
          rows.put(Keys.entry(groupId, header.getKey()), header.getValue());
        }
      }
    }
    wanted.values().removeIf(Set::isEmpty);
    if (!wanted.isEmpty() && gaps.stream().anyMatch(gap -> gap.unreadPosition() >= 0)) {
      throw new TableMender.Obstacle("it has headers without a copy, and its read error may pass");
    }
    for (Map.Entry<Long, Long> end : ends.entrySet()) {
      long groupId = end.getKey();
      for (long index : wanted.getOrDefault(groupId, new TreeSet<>())) {
        rows.put(Keys.entry(groupId, index), UNKNOWN);
      }
      rows.hideAfter(groupId, end.getValue());
    }
    return wanted;
  }

  /** Reads all payload shares, except those of discarded logs. */
  private void readShares() throws RocksDBException {
    Map<Long, JournalPlace> discards = new HashMap<>();
    try (RocksIterator all = files.db().newIterator(files.family(RocksFiles.SHARES))) {
      for (all.seekToFirst(); all.isValid(); all.next()) {
        if (PayloadShare.isDiscardKey(all.key())) {
          discards.put(
              PayloadShare.groupOfDiscardKey(all.key()),
              JournalPlace.decode(ByteBuffer.wrap(all.value())));
          continue;
        }
        PayloadShare share = PayloadShare.decode(all.key(), all.value());
        if (!share.start().isBefore(discards.getOrDefault(share.groupId(), share.start()))) {
          shares.computeIfAbsent(share.groupId(), id -> new ArrayList<>()).add(share);
        }
      }
      all.status();
    }
  }

  private Stream<PayloadShare> sharesOf(long groupId, long index) {
    return shares.getOrDefault(groupId, List.of()).stream()
        .filter(share -> index >= share.firstIndex() && index <= share.lastIndex());
  }

  /**
   * Derives the headers from the commit index on. An uncommitted entry is taken to exist if its
   * row, a payload share or a hole shows it.
   */
  private void deriveTail(long groupId, GroupMeta meta) throws RocksDBException {
    boolean exists = true;
    // It starts at the last committed header, whose term the later ones must follow.
    for (long index = Math.max(meta.commitIndex(), meta.prev().index() + 1); exists; index++) {
      byte[] key = Keys.entry(groupId, index);
      if (rows.maybeRenew(key)) {
        exists = index == meta.commitIndex() || files.get(RocksFiles.HEADERS, key) != null;
      } else if (!maybeDerive(key)) {
        exists =
            index == meta.commitIndex()
                || sharesOf(groupId, index).findAny().isPresent()
                || files.holeAt(groupId, index) != null;
        if (exists) {
          wantedOf(groupId).add(index);
        }
      }
    }
  }

  /**
   * Derives the committed headers in a gap, newest first. A gap's keys can span whole logs, so it
   * stops after as many as fit into the gap's bytes. Older files have the other headers.
   */
  private void deriveCommitted(long groupId, GroupMeta meta, TableFile.Gap gap)
      throws RocksDBException {
    long left = Math.min(fileBytes, gap.bytes()) / HeaderCodec.ROW_BYTES + 1;
    long fromIndex = Math.max(gap.fromIndex(groupId), meta.prev().index() + 1);
    for (long index = Math.min(gap.toIndex(groupId), meta.commitIndex());
        index >= fromIndex && left > 0;
        index--) {
      byte[] key = Keys.entry(groupId, index);
      if (!rows.maybeRenew(key)) {
        left--;
        if (!maybeDerive(key)) {
          wantedOf(groupId).add(index);
        }
      }
    }
  }

  private boolean maybeDerive(byte[] key) throws RocksDBException {
    byte[] header = HeaderTable.derive(files, Keys.groupOfEntry(key), Keys.indexOfEntry(key));
    if (header != null) {
      rows.put(key, header);
    }
    return header != null;
  }

  private NavigableSet<Long> wantedOf(long groupId) {
    return wanted.computeIfAbsent(groupId, id -> new TreeSet<>());
  }

  private Map<Long, byte[]> takenOf(long groupId) {
    return taken.computeIfAbsent(groupId, id -> new TreeMap<>());
  }

  /**
   * Takes each wanted header from the last round of its newest share, because earlier ones hold
   * truncated entries. A hole may have had a still newer entry.
   */
  private void readRounds(JournalFile file)
      throws IOException, RocksDBException, TableMender.Obstacle {
    Path path = Files.exists(file.path()) ? file.path() : file.payloadPath();
    DeviceBytes device = new DeviceBytes(path);
    ByteBuffer content = ByteBuffer.wrap(device.read(0, (int) device.size()));
    if (!device.unreadPages().isEmpty()) {
      throw new TableMender.Obstacle(path + " has copies of its rows, and cannot be read");
    }
    long incarnation = Objects.requireNonNull(files.flushedRound()).incarnation();
    for (int at = 0; at < content.limit(); ) {
      int bytes = RoundRecord.bytesAt(content, at, incarnation);
      if (bytes > 0) {
        RoundRecord.forEach(
            content.slice(at, bytes),
            (family, key, value, isRange) -> {
              if (RocksFiles.isLog(family) && !isRange && value.hasRemaining()) {
                take(
                    RoundRecord.bytes(key),
                    value,
                    new JournalPlace(
                        file.number(), value.arrayOffset() + HeaderCodec.HEADER_BYTES));
              }
            });
      }
      at += Math.max(bytes, RoundRecord.ALIGNMENT);
    }
  }

  private void take(byte[] key, ByteBuffer logRow, JournalPlace place) {
    long groupId = Keys.groupOfEntry(key);
    long index = Keys.indexOfEntry(key);
    Set<Long> indexes = wanted.get(groupId);
    if (indexes == null
        || !indexes.contains(index)
        || files.holeAt(groupId, index) != null
        || sharesOf(groupId, index).anyMatch(share -> place.isBefore(share.start()))
        || sharesOf(groupId, index).noneMatch(share -> share.start().file() == place.file())) {
      return;
    }
    byte[] header = HeaderCodec.derive(key, RoundRecord.bytes(logRow));
    if (header != null) {
      takenOf(groupId).put(index, HeaderCodec.withPlace(ByteBuffer.wrap(header), place));
    }
  }

  /**
   * Finds a log's last index, because a share can reach past it. A header from a round belongs to
   * the log if it has its predecessor's term, and was truncated if it has an earlier one. One with
   * a later term is in doubt and is dropped, because a term begins with a small entry.
   */
  private long endOf(long groupId, GroupMeta meta) throws RocksDBException {
    long term = meta.prev().term();
    boolean followsKnown = true;
    for (long index = Math.max(meta.commitIndex(), meta.prev().index() + 1); ; index++) {
      byte[] key = Keys.entry(groupId, index);
      byte[] row =
          wantedOf(groupId).contains(index)
              ? takenOf(groupId).getOrDefault(index, UNKNOWN)
              : rows.isBlocked(key) ? null : files.get(RocksFiles.HEADERS, key);
      boolean isKnown = row != null && row.length >= HeaderCodec.ROW_BYTES;
      long next = isKnown ? ByteBuffer.wrap(row).getLong() : term;
      if (index > meta.commitIndex() && (row == null || next < term)) {
        return index - 1;
      }
      if (index > meta.commitIndex()
          && takenOf(groupId).containsKey(index)
          && (!followsKnown || next > term)) {
        takenOf(groupId).remove(index);
        followsKnown = false;
      } else {
        term = next;
        followsKnown = isKnown;
      }
    }
  }
}
