// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.stream.IntStream;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstPartitionerFixedPrefixFactory;

/**
 * Makes a manifest from the table files, in the manner of RocksDB's {@code db/repair.cc}. It works
 * on a repair's copy of the store.
 *
 * <p>A file names its family, but not its level. A look-up trusts the order of the files, while a
 * compaction compares the sequence numbers of the rows. So files that overlap are compacted. All
 * others go to the last level as they are.
 */
final class ManifestRebuild {
  private static final List<String> FIXED_FAMILIES = List.of("default", "meta", "headers", "state");
  private static final int LAST_LEVEL = 6;

  private ManifestRebuild() {}

  /** Returns the names of the table files that it cannot use. */
  static List<String> run(Path store, StoreOptions sizes) throws IOException, RocksDBException {
    NavigableMap<Long, Path> files = RocksManifest.tableFiles(store);
    long number = 1 + (files.isEmpty() ? 0 : files.lastKey());
    for (Map.Entry<Long, Path> former :
        RocksManifest.numbered(store, RocksManifest.PREFIX, "").entrySet()) {
      number = Math.max(number, former.getKey() + 1);
      files.keySet().removeAll(obsoleteBy(former.getValue()));
    }
    List<RocksManifest.Table> found = new ArrayList<>();
    List<String> unusable = new ArrayList<>();
    for (Map.Entry<Long, Path> file : files.entrySet()) {
      RocksManifest.Table table = TableBounds.read(file.getValue(), file.getKey());
      if (table == null) {
        unusable.add(file.getValue().getFileName().toString());
      } else {
        found.add(table);
      }
    }
    List<String> families = familiesOf(store, found);
    List<RocksManifest.Table> tables = new ArrayList<>();
    List<byte[]> changes = new ArrayList<>();
    for (int family = 0; family < families.size(); family++) {
      if (family > 0) {
        changes.add(ManifestChange.addFamily(family, families.get(family)));
      }
      tables.addAll(withLevels(found, family));
    }
    tables.forEach(table -> changes.add(ManifestChange.addTable(table)));
    changes.add(
        ManifestChange.setCounters(
            number + 1,
            1 + tables.stream().mapToLong(RocksManifest.Table::lastSequence).max().orElse(0)));
    RocksManifest.write(
        store.resolve(String.format(Locale.ROOT, "%s%06d", RocksManifest.PREFIX, number)), changes);
    compact(store, sizes, families, tables);
    return unusable;
  }

  /** The files that the readable records have deleted. A crash may have left them. */
  private static Set<Long> obsoleteBy(Path manifest) throws IOException {
    Set<Long> obsolete = new HashSet<>();
    for (byte[] bytes : new ManifestRecords(FileContent.of(manifest).bytes()).all()) {
      ManifestChange change = ManifestChange.decode(bytes);
      obsolete.addAll(change.deleted());
      change.added().forEach(table -> obsolete.remove(table.number()));
    }
    return obsolete;
  }

  private static List<String> familiesOf(Path store, List<RocksManifest.Table> tables)
      throws IOException {
    int fixed = FIXED_FAMILIES.size();
    int logs = RocksManifest.familiesByOptions(store) - fixed;
    if (logs < 1
        || tables.stream()
            .anyMatch(table ->
                RocksFiles.isLog(table.family())
                    && table.family() != fixed + Keys.groupOfEntry(table.smallest()) % logs)) {
      throw new StoreException(
          Reason.CORRUPT,
          "local storage in "
              + store
              + " does not open: both its MANIFEST and its OPTIONS files are damaged or missing");
    }
    List<String> names = new ArrayList<>(FIXED_FAMILIES);
    IntStream.range(0, logs).forEach(log -> names.add("log" + log));
    return names;
  }

  /** A family's files; those that overlap another one stay in level 0. */
  private static List<RocksManifest.Table> withLevels(List<RocksManifest.Table> all, int family) {
    Comparator<byte[]> order = Comparator.comparing(TableBounds::userKey, Arrays::compareUnsigned);
    List<RocksManifest.Table> sorted =
        all.stream()
            .filter(table -> table.family() == family)
            .sorted(Comparator.comparing(RocksManifest.Table::smallest, order))
            .toList();
    List<RocksManifest.Table> placed = new ArrayList<>();
    byte[] reached = new byte[Long.BYTES];
    for (int i = 0; i < sorted.size(); i++) {
      RocksManifest.Table table = sorted.get(i);
      boolean overlaps =
          order.compare(table.smallest(), reached) <= 0
              || (i + 1 < sorted.size()
                  && order.compare(sorted.get(i + 1).smallest(), table.largest()) <= 0);
      placed.add(table.in(family, overlaps ? 0 : LAST_LEVEL));
      reached = order.compare(table.largest(), reached) > 0 ? table.largest() : reached;
    }
    return placed;
  }

  private static void compact(
      Path store, StoreOptions sizes, List<String> families, List<RocksManifest.Table> tables)
      throws RocksDBException {
    List<RocksManifest.Table> overlapping =
        tables.stream().filter(table -> table.level() == 0).toList();
    RepairFiles.checkRoom(store, overlapping.stream().mapToLong(RocksManifest.Table::bytes).sum());
    RocksLibrary.load();
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (Cache cache = new LRUCache(sizes.blockCacheBytes());
        SstPartitionerFixedPrefixFactory byGroup = RocksTuning.byGroup();
        ColumnFamilyOptions plain =
            RocksTuning.family(sizes, cache).setDisableAutoCompactions(true);
        ColumnFamilyOptions log =
            RocksTuning.log(sizes, cache, byGroup).setDisableAutoCompactions(true);
        DBOptions options = RocksTuning.database(sizes);
        CompactionOptions output =
            new CompactionOptions()
                .setCompression(CompressionType.NO_COMPRESSION)
                .setOutputFileSizeLimit(sizes.fileBytes());
        RocksDB db =
            RocksDB.open(options, store.toString(), descriptors(families, plain, log), handles)) {
      for (ColumnFamilyHandle family : handles) {
        List<String> names =
            overlapping.stream()
                .filter(table -> table.family() == family.getID())
                .map(table -> table.number() + ".sst")
                .toList();
        if (!names.isEmpty()) {
          List<String> _ = db.compactFiles(output, family, names, LAST_LEVEL - 1, 0, null);
        }
      }
    }
  }

  private static List<ColumnFamilyDescriptor> descriptors(
      List<String> families, ColumnFamilyOptions plain, ColumnFamilyOptions log) {
    return families.stream()
        .map(name ->
            new ColumnFamilyDescriptor(
                name.getBytes(StandardCharsets.US_ASCII),
                FIXED_FAMILIES.contains(name) ? plain : log))
        .toList();
  }
}
