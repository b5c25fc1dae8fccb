// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.rocksdb.RocksDBException;

/**
 * Derives the lost rows of a damaged file of headers. Each header has a copy: in its entry's row,
 * or in the round that holds its large payload.
 *
 * <p>A header is <i>wanted</i> if it is blocked (see {@link MendedRows}) and its entry has no row.
 * The heap holds those of the logs' tails, which start at the commit index, and those of one
 * payload file. One thread only.
 */
final class LostHeaders {
  /** Takes the place of a header without a copy. It reads as damage, and keeps the log's length. */
  private static final byte[] UNKNOWN = new byte[1];

  /** Indexes of one log. Both ends are inclusive. */
  private record Range(long fromIndex, long toIndex) {
    boolean holds(long index) {
      return index >= fromIndex && index <= toIndex;
    }
  }

  private record Id(long groupId, long index) {}

  private final RocksFiles files;
  private final MendedRows rows;
  private final MendingBudget budget;
  private final long fileBytes;

  /** By group, the ranges below the commit index in which each blocked header is wanted. */
  private final Map<Long, List<Range>> ranges = new HashMap<>();

  /**
   * By group, the wanted headers of its tail. Each is {@link #UNKNOWN} until a round gives it, and
   * may be that of a truncated entry.
   */
  private final Map<Long, NavigableMap<Long, byte[]>> tails = new HashMap<>();

  LostHeaders(RocksFiles files, MendedRows rows, MendingBudget budget, long fileBytes) {
    this.files = files;
    this.rows = rows;
    this.budget = budget;
    this.fileBytes = fileBytes;
  }

  /** Returns the lowest and the highest index that has no copy, by group. */
  Map<Long, LongSummaryStatistics> replace(Map<Long, GroupMeta> groups, List<TableFile.Gap> gaps)
      throws RocksDBException, IOException, TableMender.Obstacle {
    Map<Long, GroupMeta> logs = new TreeMap<>(groups);
    logs.values().removeIf(GroupMeta::destroyed);
    deriveTails(logs);
    for (Map.Entry<Long, GroupMeta> log : logs.entrySet()) {
      for (TableFile.Gap gap : gaps) {
        deriveCommitted(log.getKey(), log.getValue(), gap);
      }
    }
    readPayloadFiles();
    boolean mayPass = gaps.stream().anyMatch(gap -> gap.unreadPosition() >= 0);
    Map<Long, Long> ends = new TreeMap<>();
    for (Map.Entry<Long, GroupMeta> log : logs.entrySet()) {
      long groupId = log.getKey();
      long end = endOf(groupId, log.getValue());
      ends.put(groupId, end);
      for (Map.Entry<Long, byte[]> header : tailOf(groupId).headMap(end, true).entrySet()) {
        if (header.getValue().length >= HeaderCodec.ROW_BYTES) {
          rows.put(Keys.entry(groupId, header.getKey()), header.getValue());
        } else {
          rangesOf(groupId).add(new Range(header.getKey(), header.getKey()));
        }
      }
      // The budget is charged before any header is given up, so each of those gets its hole.
      for (Range range : rangesOf(groupId)) {
        budget.lookUp(range.toIndex() - range.fromIndex() + 1);
      }
    }
    Map<Long, LongSummaryStatistics> lost = new TreeMap<>();
    for (long groupId : logs.keySet()) {
      LongSummaryStatistics indexes = giveUpWanted(groupId, mayPass);
      if (indexes.getCount() > 0) {
        lost.put(groupId, indexes);
      }
    }
    for (long groupId : groups.keySet()) {
      rows.hideAfter(groupId, ends.getOrDefault(groupId, 0L));
    }
    return lost;
  }

  /** Derives the tails twice: the first pass shows for which logs the shares must be searched. */
  private void deriveTails(Map<Long, GroupMeta> logs)
      throws RocksDBException, TableMender.Obstacle {
    Map<Long, Long> doubts = new HashMap<>();
    for (Map.Entry<Long, GroupMeta> log : logs.entrySet()) {
      long index = deriveTail(log.getKey(), log.getValue(), List.of());
      if (index > 0) {
        doubts.put(log.getKey(), index);
      }
    }
    Map<Long, List<Range>> shared = new HashMap<>();
    try (ShareSearch search = new ShareSearch(files, budget, doubts)) {
      for (var shares = search.nextFile(); !shares.isEmpty(); shares = search.nextFile()) {
        for (PayloadShare share : shares) {
          shared.computeIfAbsent(share.groupId(), id -> new ArrayList<>()).add(rangeOf(share));
        }
      }
    }
    for (Map.Entry<Long, List<Range>> log : shared.entrySet()) {
      GroupMeta meta = Objects.requireNonNull(logs.get(log.getKey()));
      long _ = deriveTail(log.getKey(), meta, log.getValue());
    }
  }

  /**
   * Derives the headers from the commit index on. An uncommitted entry is taken to exist if its
   * row, a payload share or a hole shows it. Returns the blocked index that nothing has shown; 0 if
   * RocksDB knows the log's end.
   */
  private long deriveTail(long groupId, GroupMeta meta, List<Range> shared)
      throws RocksDBException, TableMender.Obstacle {
    // It starts at the last committed header, whose term the later ones must follow.
    for (long index = Math.max(meta.commitIndex(), meta.prev().index() + 1); ; index++) {
      budget.lookUp(1);
      byte[] key = Keys.entry(groupId, index);
      boolean isCommitted = index == meta.commitIndex();
      if (rows.maybeRenew(key)) {
        if (!isCommitted && files.get(RocksFiles.HEADERS, key) == null) {
          return 0;
        }
      } else if (!maybeDerive(key)) {
        if (!isCommitted && !holds(shared, index) && files.holeAt(groupId, index) == null) {
          return index;
        }
        tailOf(groupId).put(index, UNKNOWN);
      }
    }
  }

  /**
   * Derives the headers below the commit index in a gap, newest first. A gap's keys can span whole
   * logs, so it stops after as many as fit into the gap's bytes. Older files have the others.
   */
  private void deriveCommitted(long groupId, GroupMeta meta, TableFile.Gap gap)
      throws RocksDBException, TableMender.Obstacle {
    long left = Math.min(fileBytes, gap.bytes()) / HeaderCodec.ROW_BYTES + 1;
    long fromIndex = Math.max(gap.fromIndex(groupId), meta.prev().index() + 1);
    LongSummaryStatistics wanted = new LongSummaryStatistics();
    for (long index = Math.min(gap.toIndex(groupId), meta.commitIndex() - 1);
        index >= fromIndex && left > 0;
        index--) {
      budget.lookUp(1);
      byte[] key = Keys.entry(groupId, index);
      if (!rows.maybeRenew(key)) {
        left--;
        if (!maybeDerive(key)) {
          wanted.accept(index);
        }
      }
    }
    if (wanted.getCount() > 0) {
      rangesOf(groupId).add(new Range(wanted.getMin(), wanted.getMax()));
    }
  }

  private boolean maybeDerive(byte[] key) throws RocksDBException, TableMender.Obstacle {
    byte[] header = HeaderTable.derive(files, Keys.groupOfEntry(key), Keys.indexOfEntry(key));
    if (header != null) {
      rows.put(key, header);
      budget.read(HeaderCodec.payloadBytes(ByteBuffer.wrap(header)));
    }
    return header != null;
  }

  /** Reads each payload file that has the newest share of a wanted header. */
  private void readPayloadFiles() throws RocksDBException, IOException, TableMender.Obstacle {
    Map<Long, Long> fromIndexes = new HashMap<>();
    tails.forEach((groupId, tail) -> fromIndexes.put(groupId, tail.firstKey()));
    ranges.forEach((groupId, all) ->
        all.forEach(one -> fromIndexes.merge(groupId, one.fromIndex(), Math::min)));
    try (ShareSearch search = new ShareSearch(files, budget, fromIndexes)) {
      for (var shares = search.nextFile(); !shares.isEmpty(); shares = search.nextFile()) {
        Map<Id, JournalPlace> starts = wantedIn(shares);
        if (starts.isEmpty()) {
          continue;
        }
        JournalFile file = new JournalFile(files.journalFolder(), shares.get(0).start().file());
        for (Map.Entry<Id, byte[]> header : readRounds(file, starts).entrySet()) {
          Id id = header.getKey();
          byte[] key = Keys.entry(id.groupId(), id.index());
          if (tailOf(id.groupId()).replace(id.index(), header.getValue()) == null) {
            budget.lookUp(1);
            rows.keep(key, header.getValue());
          }
        }
      }
    }
  }

  /**
   * The headers that one file may have to give, each with the start of its newest share. Those in a
   * hole are left out, because the hole may have had a still newer entry.
   */
  private Map<Id, JournalPlace> wantedIn(List<PayloadShare> newestFirst) {
    Map<Id, JournalPlace> starts = new HashMap<>();
    for (PayloadShare share : newestFirst) {
      long groupId = share.groupId();
      List<Range> wanted = new ArrayList<>(rangesOf(groupId));
      tailOf(groupId).tailMap(share.firstIndex()).keySet().stream()
          .takeWhile(index -> index <= share.lastIndex())
          .forEach(index -> wanted.add(new Range(index, index)));
      for (Range range : wanted) {
        long toIndex = Math.min(range.toIndex(), share.lastIndex());
        for (long index = Math.max(range.fromIndex(), share.firstIndex());
            index <= toIndex;
            index++) {
          if (files.holeAt(groupId, index) == null) {
            starts.putIfAbsent(new Id(groupId, index), share.start());
          }
        }
      }
    }
    return starts;
  }

  /** Takes each header from the last round of its share, since earlier ones were truncated. */
  private Map<Id, byte[]> readRounds(JournalFile file, Map<Id, JournalPlace> starts)
      throws IOException, RocksDBException, TableMender.Obstacle {
    Path path = Files.exists(file.path()) ? file.path() : file.payloadPath();
    DeviceBytes device = new DeviceBytes(path);
    budget.read(device.size());
    ByteBuffer content = ByteBuffer.wrap(device.read(0, (int) device.size()));
    if (!device.unreadPages().isEmpty()) {
      throw new TableMender.Obstacle(path + " has copies of its rows, and cannot be read");
    }
    Map<Id, byte[]> headers = new HashMap<>();
    PayloadRounds.forEachEntry(
        files,
        content,
        (key, row, position) -> {
          Id id = new Id(key.getLong(0), key.getLong(Long.BYTES));
          JournalPlace start = starts.get(id);
          JournalPlace place = new JournalPlace(file.number(), position);
          byte[] header =
              start == null || place.isBefore(start)
                  ? null
                  : HeaderCodec.derive(RoundRecord.bytes(key), RoundRecord.bytes(row));
          if (header != null) {
            headers.put(id, HeaderCodec.withPlace(ByteBuffer.wrap(header), place));
          }
        });
    return headers;
  }

  /**
   * Finds a log's last index, because a share can reach past it. A header from a round belongs to
   * the log if it has its predecessor's term, and was truncated if it has an earlier one. One with
   * a later term is in doubt and is dropped, because a term begins with a small entry.
   */
  private long endOf(long groupId, GroupMeta meta) throws RocksDBException {
    NavigableMap<Long, byte[]> tail = tailOf(groupId);
    long term = meta.prev().term();
    boolean followsKnown = true;
    for (long index = Math.max(meta.commitIndex(), meta.prev().index() + 1); ; index++) {
      byte[] key = Keys.entry(groupId, index);
      byte[] row =
          tail.containsKey(index)
              ? tail.get(index)
              : rows.isBlocked(key) ? null : files.get(RocksFiles.HEADERS, key);
      boolean isKnown = row != null && row.length >= HeaderCodec.ROW_BYTES;
      long next = isKnown ? ByteBuffer.wrap(row).getLong() : term;
      if (index > meta.commitIndex() && (row == null || next < term)) {
        return index - 1;
      }
      if (index > meta.commitIndex()
          && isKnown
          && tail.containsKey(index)
          && (!followsKnown || next > term)) {
        tail.put(index, UNKNOWN);
        followsKnown = false;
      } else {
        term = next;
        followsKnown = isKnown;
      }
    }
  }

  /** Marks the headers of a log that are still wanted as unknown, and returns their indexes. */
  private LongSummaryStatistics giveUpWanted(long groupId, boolean mayPass)
      throws RocksDBException, TableMender.Obstacle {
    LongSummaryStatistics indexes = new LongSummaryStatistics();
    for (Range range : rangesOf(groupId)) {
      for (long index = range.fromIndex(); index <= range.toIndex(); index++) {
        byte[] key = Keys.entry(groupId, index);
        if (!rows.maybeRenew(key)) {
          if (mayPass) {
            throw new TableMender.Obstacle(
                "it has headers without a copy, and its read error may pass");
          }
          rows.put(key, UNKNOWN);
          indexes.accept(index);
        }
      }
    }
    return indexes;
  }

  private static boolean holds(List<Range> ranges, long index) {
    return ranges.stream().anyMatch(range -> range.holds(index));
  }

  private static Range rangeOf(PayloadShare share) {
    return new Range(share.firstIndex(), share.lastIndex());
  }

  private List<Range> rangesOf(long groupId) {
    return ranges.computeIfAbsent(groupId, id -> new ArrayList<>());
  }

  private NavigableMap<Long, byte[]> tailOf(long groupId) {
    return tails.computeIfAbsent(groupId, id -> new TreeMap<>());
  }
}
