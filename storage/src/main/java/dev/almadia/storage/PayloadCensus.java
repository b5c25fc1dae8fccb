// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Counts the bytes that logs still need in each payload file. It is taken anew each time from the
 * {@link PayloadShare}s and the groups' bounds, so no counter can drift. One thread only.
 */
final class PayloadCensus {
  /** While the broker takes records, a file with less waste than one byte in this many stays. */
  private static final int WASTE_PART_MIN = 16;

  /** Emptying a file for less than one byte in this many is futile, unless writes then resume. */
  private static final int FUTILE_PART = 256;

  /** A file is left to die while rolling groups need one byte in this many. */
  private static final int DYING_PART = 64;

  /** A file is packed while it wastes less than one byte in this many. */
  private static final int PACKED_PART = 4;

  /** Beyond so many shares no log counts as packed, because each census reads all of them. */
  private static final int PACKED_SHARES_MAX = 1_000_000;

  private final Path folder;
  private final PayloadHoles holes;
  private final Map<Long, Long> fileSizes;
  private final Map<Long, GroupState> states;
  private final Set<Long> faulty;
  private final Set<Long> rolling;

  private final Map<Long, JournalPlace> discards = new HashMap<>();
  private final Map<Long, Long> neededByFile = new HashMap<>();
  private final Map<Long, Long> neededByGroup = new HashMap<>();
  private final Map<Long, Long> rollingByFile = new HashMap<>();

  /** The files with payloads that were trimmed or deleted. */
  private final Set<Long> partlyDead = new HashSet<>();

  private final Map<Long, Boolean> missing = new HashMap<>();
  private final Set<Long> lostFiles = new TreeSet<>();

  /** Files with needed payloads that cannot be moved. */
  private final Set<Long> pinned = new HashSet<>();

  private long shares;

  /**
   * Takes the census. Files, groups and shares are read in this order, so each is at least as new
   * as the one before.
   *
   * @param fileSizes the payload files, by number
   * @param unreadable files with a payload that could not be moved
   */
  PayloadCensus(
      RocksFiles files, Map<Long, Long> fileSizes, GroupTable groups, Set<Long> unreadable)
      throws RocksDBException {
    this.folder = files.journalFolder();
    this.holes = files.payloadHoles();
    this.fileSizes = new HashMap<>(fileSizes);
    this.states = new HashMap<>(groups.states());
    this.faulty = Set.copyOf(groups.faults().keySet());
    this.rolling = files.rolling().all();
    pinned.addAll(unreadable);
    Backlog backlog = files.backlog();
    discards.putAll(backlog.discards());
    try (ReadOptions options = new ReadOptions().setVerifyChecksums(true).setFillCache(false);
        RocksIterator rows = files.db().newIterator(files.family(RocksFiles.SHARES), options)) {
      for (rows.seekToFirst(); rows.isValid(); rows.next()) {
        byte[] key = rows.key();
        if (PayloadShare.isDiscardKey(key)) {
          discards.putIfAbsent(
              PayloadShare.groupOfDiscardKey(key),
              JournalPlace.decode(ByteBuffer.wrap(rows.value())));
        } else if (backlog.row(RocksFiles.SHARES, key) == null) {
          count(PayloadShare.decode(key, rows.value()));
        }
      }
      rows.status();
    }
  }

  private void count(PayloadShare share) {
    shares++;
    long file = share.start().file();
    boolean isMissing =
        !fileSizes.containsKey(file)
            && missing.computeIfAbsent(file, number -> new JournalFile(folder, number).isMissing());
    long bytes = share.bytesFrom(firstNeededIndex(share));
    if (bytes < share.bytes()) {
      partlyDead.add(file);
    }
    if (bytes == 0) {
      return;
    }
    if (isMissing) {
      lostFiles.add(file);
    }
    neededByFile.merge(file, bytes, Long::sum);
    neededByGroup.merge(share.groupId(), bytes, Long::sum);
    if (rolling.contains(share.groupId())) {
      rollingByFile.merge(file, bytes, Long::sum);
    }
    if (!states.containsKey(share.groupId()) || faulty.contains(share.groupId())) {
      pinned.add(file);
    }
  }

  boolean isPinned(long file) {
    return pinned.contains(file);
  }

  /**
   * The index from which a share's entries are needed. All are needed if the group's bounds are
   * unreadable.
   */
  long firstNeededIndex(PayloadShare share) {
    JournalPlace discard = discards.get(share.groupId());
    if (discard != null && share.start().isBefore(discard)) {
      return share.lastIndex() + 1;
    }
    GroupState state = states.get(share.groupId());
    return Math.max(share.firstIndex(), state == null ? 0 : state.firstIndex());
  }

  /** Files without a needed payload, including missing ones that still have shares. */
  List<Long> unneededFiles() {
    Stream<Long> lost =
        missing.entrySet().stream().filter(Map.Entry::getValue).map(Map.Entry::getKey);
    return Stream.concat(fileSizes.keySet().stream(), lost)
        .filter(file -> !neededByFile.containsKey(file))
        .toList();
  }

  /**
   * The most wasteful files, as many as must be emptied to meet a limit and to free what the disk
   * lacks. They come in the order of the logs, which RocksDB compacts cheaply.
   *
   * <p>If the disk lacks space, every file with a trimmed or deleted payload counts. The few
   * headers between live payloads never do, or each full disk would be rewritten once.
   *
   * @param lackingBytes 0 while the broker takes records
   */
  List<Long> filesToEmpty(long wasteBytesMax, long lackingBytes) {
    List<Long> chosen = movable(file -> wastesOneIn(WASTE_PART_MIN, file));
    long wantedBytes = Math.max(waste(chosen) - wasteBytesMax, lackingBytes);
    if (lackingBytes > 0) {
      chosen = movable(file -> wastesOneIn(WASTE_PART_MIN, file) || partlyDead.contains(file));
      if (waste(chosen) < lackingBytes) {
        chosen = chosen.stream().filter(file -> wastesOneIn(FUTILE_PART, file)).toList();
      }
    }
    return firstOf(chosen, wantedBytes);
  }

  /** The files that are worth reading to punch holes into them, the most wasteful first. */
  List<Long> filesToPunch() {
    return movable(file ->
        partlyDead.contains(file) && holes.deadBytes(file, this) * FUTILE_PART >= size(file));
  }

  /** As {@link #filesToEmpty}, among the files that no rolls will soon free. */
  List<Long> lastingFilesToEmpty(long wasteBytesMax) {
    List<Long> chosen =
        movable(file ->
            wastesOneIn(WASTE_PART_MIN, file)
                && rollingByFile.getOrDefault(file, 0L) * DYING_PART < size(file));
    return firstOf(chosen, waste(chosen) - wasteBytesMax);
  }

  /** The first files that waste so many bytes together, in the order of the logs. */
  private List<Long> firstOf(List<Long> files, long wantedBytes) {
    int count = 0;
    for (long left = wantedBytes; left > 0 && count < files.size(); count++) {
      left -= waste(files.get(count));
    }
    return files.subList(0, count).stream().sorted().toList();
  }

  /** By group, the needed bytes in files with little waste. */
  Map<Long, Long> packedByGroup(RocksFiles files) throws RocksDBException {
    if (shares > PACKED_SHARES_MAX) {
      return Map.of();
    }
    Map<Long, Long> packed = new HashMap<>(neededByGroup);
    for (long file : fileSizes.keySet()) {
      if (neededByFile.containsKey(file) && wastesOneIn(PACKED_PART, file)) {
        for (PayloadShare share : PayloadShare.inFile(files, file)) {
          long bytes = share.bytesFrom(firstNeededIndex(share));
          packed.computeIfPresent(share.groupId(), (groupId, all) -> all - bytes);
        }
      }
    }
    return Collections.unmodifiableMap(packed);
  }

  /** The matching files whose payloads can move, the most wasteful first. */
  private List<Long> movable(Predicate<Long> isWasteful) {
    return fileSizes.keySet().stream()
        .filter(file -> neededByFile.containsKey(file) && !pinned.contains(file))
        .filter(isWasteful)
        .sorted(Comparator.comparingDouble(file -> -(double) waste(file) / size(file)))
        .toList();
  }

  private boolean wastesOneIn(int part, long file) {
    return waste(file) * part >= size(file);
  }

  /** The bytes of the {@link #unneededFiles}. */
  long unneededBytes() {
    return waste(unneededFiles());
  }

  private long size(long file) {
    return fileSizes.getOrDefault(file, 0L);
  }

  long waste(long file) {
    return Math.max(0, size(file) - neededBytes(file) - holes.bytes(file));
  }

  private long waste(List<Long> files) {
    return files.stream().mapToLong(this::waste).sum();
  }

  long neededBytes(long file) {
    return neededByFile.getOrDefault(file, 0L);
  }

  Map<Long, Long> neededByGroup() {
    return neededByGroup;
  }

  /** The missing files that a log still needs, in order. */
  Set<Long> lostFiles() {
    return lostFiles;
  }
}
