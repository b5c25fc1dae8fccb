// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads RocksDB's manifest, its list of table files, without RocksDB. RocksDB itself would take
 * some damage for a torn end, and delete the files that the rest of the list names.
 *
 * <p>The list counts up to its first bad record. {@link StoreCheck} decides whether that is enough.
 */
final class RocksManifest {
  private static final Logger LOG = LoggerFactory.getLogger(RocksManifest.class);
  static final String PREFIX = "MANIFEST-";
  private static final String CURRENT = "CURRENT";

  /**
   * A table file.
   *
   * @param smallest a key, followed by RocksDB's sequence number and type
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Table(
      int family,
      int level,
      long number,
      long bytes,
      byte[] smallest,
      byte[] largest,
      long firstSequence,
      long lastSequence) {
    Table in(int otherFamily, int otherLevel) {
      return new Table(
          otherFamily, otherLevel, number, bytes, smallest, largest, firstSequence, lastSequence);
    }
  }

  private final Path store;
  private final Path file;
  private final boolean isNamed;
  private final FileContent content;
  private final ManifestRecords records;
  private final Map<Long, Table> tables = new TreeMap<>();

  /** The changes that count; an unfinished atomic flush does not. */
  private int changeCount;

  private int families;
  private boolean hasFileCounter;

  private RocksManifest(Path store, Path file, boolean isNamed) throws IOException {
    this.store = store;
    this.file = file;
    this.isNamed = isNamed;
    this.content = FileContent.of(file);
    this.records = new ManifestRecords(content.bytes());
    List<ManifestChange> group = new ArrayList<>();
    for (byte[] bytes : records.beforeDamage()) {
      ManifestChange change = ManifestChange.decode(bytes);
      group.add(change);
      if (change.following() == 0) {
        group.forEach(this::apply);
        group.clear();
      }
    }
  }

  private void apply(ManifestChange change) {
    changeCount++;
    families = Math.max(families, change.family() + 1);
    hasFileCounter |= change.hasFileCounter();
    change.deleted().forEach(tables::remove);
    change.added().forEach(table -> tables.put(table.number(), table));
  }

  /**
   * Reads the manifest that {@code CURRENT} names. If it names none, the newest complete one
   * counts.
   *
   * @throws StoreException CORRUPT if there is none that fits the table files
   */
  static RocksManifest read(Path store) throws IOException {
    Path current = store.resolve(CURRENT);
    String name = Files.exists(current) ? FileContent.of(current).text() : "";
    Collection<Path> all = numbered(store, PREFIX, "").descendingMap().values();
    List<Path> named = all.stream().filter(one -> name.equals(one.getFileName() + "\n")).toList();
    String problem = store.resolve(PREFIX + "*") + " is missing";
    boolean isUnreadable = false;
    for (Path file : named.isEmpty() ? all : named) {
      try {
        RocksManifest manifest = new RocksManifest(store, file, !named.isEmpty());
        problem = manifest.problem();
        if (problem == null) {
          return manifest;
        }
        isUnreadable = manifest.isUnreadable();
      } catch (IllegalArgumentException e) {
        problem = file + " has a record that this version cannot read: " + e.getMessage();
      }
    }
    throw FileContent.damage(
        "local storage in " + store + " does not open: " + problem, isUnreadable);
  }

  private @Nullable String problem() throws IOException {
    // A list with too few families is incomplete too, because a store's first manifest adds them
    // one by one.
    if (!hasFileCounter || (tables.isEmpty() && families < familiesByOptions(store))) {
      return describeEnd() + ", and its list of files is incomplete";
    }
    Set<Long> missing = new TreeSet<>(tables.keySet());
    missing.removeAll(tableFiles(store).keySet());
    return missing.isEmpty() || !mayLackChanges()
        ? null
        : describeEnd() + ", and lists the missing " + pathOf(missing.iterator().next());
  }

  /**
   * Whether its end is bad, or table files exist that it does not list. A crash causes both too.
   */
  boolean mayLackChanges() throws IOException {
    return hasBadEnd() || !tables.keySet().containsAll(tableFiles(store).keySet());
  }

  boolean hasBadEnd() {
    return records.badAt() >= 0;
  }

  boolean isUnreadable() {
    return !content.isWhole();
  }

  String describeEnd() {
    if (isUnreadable()) {
      return FileContent.refusal(file, content.firstUnreadable(0, Integer.MAX_VALUE));
    }
    return file + (hasBadEnd() ? " has no valid record at byte " + records.badAt() : " ends early");
  }

  List<Table> tables() {
    return List.copyOf(tables.values());
  }

  Path pathOf(long table) {
    return store.resolve(String.format(Locale.ROOT, "%06d.sst", table));
  }

  /**
   * Rewrites or truncates the file, so that RocksDB reads the same changes as this class did. The
   * caller has proven that the rest is not needed.
   */
  void mend() throws IOException {
    if (records.isCorrected() || isUnreadable()) {
      LOG.warn(
          "{}; it is written anew, and nothing is lost: check the disk",
          isUnreadable() ? describeEnd() : file + " has a flipped bit");
      writeWithout(List.of());
    } else if (hasBadEnd()) {
      // The file is only truncated, which works on a full disk. Any power cut can leave such an
      // end.
      LOG.warn("{}; it is cut there, and nothing is lost", describeEnd());
      SafeFiles.cut(file, records.badAt(), CrashPoints.NONE);
    }
    if (!isNamed) {
      LOG.warn("{} is damaged or missing; it now names {}", store.resolve(CURRENT), file);
      setCurrent(file);
    }
  }

  /** Replaces the file by one that does not list these tables. */
  void writeWithout(List<Table> removed) throws IOException {
    List<byte[]> changes = new ArrayList<>(records.beforeDamage().subList(0, changeCount));
    removed.forEach(table ->
        changes.add(ManifestChange.deleteTable(table.family(), table.level(), table.number())));
    write(file, changes);
  }

  /** Writes a manifest durably, and makes it the current one. */
  static void write(Path file, List<byte[]> changes) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (byte[] change : changes) {
      all.writeBytes(
          RoundRecord.bytes(
              ManifestEditor.records(
                  ByteBuffer.wrap(change), all.size() % ManifestEditor.BLOCK_BYTES)));
    }
    SafeFiles.replace(file, all.toByteArray(), CrashPoints.NONE);
    setCurrent(file);
  }

  private static void setCurrent(Path file) throws IOException {
    SafeFiles.replace(
        file.resolveSibling(CURRENT),
        (file.getFileName() + "\n").getBytes(StandardCharsets.US_ASCII),
        CrashPoints.NONE);
  }

  /** The number of families in RocksDB's last files of options. Damage there can only lower it. */
  static int familiesByOptions(Path store) throws IOException {
    long most = 0;
    for (Path options : numbered(store, "OPTIONS-", "").values()) {
      most =
          Math.max(
              most,
              FileContent.of(options)
                  .text()
                  .lines()
                  .filter(line -> line.startsWith("[CFOptions "))
                  .count());
    }
    return (int) most;
  }

  static NavigableMap<Long, Path> tableFiles(Path store) throws IOException {
    return numbered(store, "", ".sst");
  }

  /** RocksDB's files of one kind, by number. */
  static NavigableMap<Long, Path> numbered(Path store, String prefix, String suffix)
      throws IOException {
    NavigableMap<Long, Path> found = new TreeMap<>();
    Pattern names = Pattern.compile(prefix + "([0-9]{1,18})" + Pattern.quote(suffix));
    for (Path one : SafeFiles.filesIn(store)) {
      Matcher name = names.matcher(one.getFileName().toString());
      if (name.matches()) {
        found.put(Long.parseLong(name.group(1)), one);
      }
    }
    return found;
  }
}
