// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.RollingGroups;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.FlushOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileManager;
import org.rocksdb.Status;

/** The opened RocksDB with its families and everything that must be closed with it. */
final class RocksFiles implements AutoCloseable {
  /** The numbers by which the journal names the families: their positions in the list. */
  static final int SHARES = 0;

  static final int META = 1;

  static final int HEADERS = 2;
  static final int STATE = 3;
  private static final int FIRST_LOG = 4;

  private static final String LOG_NAME = "log";

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final ReadOptions uncached = keep(resources, new ReadOptions().setFillCache(false));
  private final RocksDB db;
  private final List<ColumnFamilyHandle> families;
  private final SstFileManager manager;
  private final boolean holdsFlushes;
  private final boolean writesDirectly;
  private final Path journalFolder;
  private final PayloadReader payloads;
  private final PayloadHoles payloadHoles = new PayloadHoles(this);
  private final FoundDamage damage = new FoundDamage();
  private final AtomicLong placedBytes = new AtomicLong();
  private volatile RollingGroups rolling = RollingGroups.NONE;

  /** The newest place whose payload was found damaged. Guarded by this object. */
  private JournalPlace newestDamage = new JournalPlace(0, 0);

  // Set by readers, and cleared by whoever flushes.
  private volatile boolean hasUnflushedDamage;

  // Replaced by the log writer, read by any thread.
  private volatile Backlog backlog = new Backlog();

  /** Numbers of families that are not compacted. */
  private final Set<Integer> resting;

  private final List<DamagedTable> damagedTables;

  // Replaced by the table watch, read by any thread.
  private volatile List<Hole> holes = List.of();

  /** How it was opened. */
  private record Modes(boolean writesDirectly, boolean holdsFlushes, List<DamagedTable> damaged) {}

  private RocksFiles(
      RocksDB db,
      List<ColumnFamilyHandle> handles,
      SstFileManager manager,
      Path journalFolder,
      Modes modes) {
    this.writesDirectly = modes.writesDirectly();
    this.journalFolder = journalFolder;
    payloads = new PayloadReader(this.journalFolder);
    this.db = db;
    this.families = List.copyOf(handles);
    this.manager = manager;
    this.holdsFlushes = modes.holdsFlushes();
    this.damagedTables = modes.damaged();
    this.resting = restingOf(damagedTables, families.size());
  }

  /**
   * Opens it, and makes it if the data directory is not ready.
   *
   * @param holdsFlushes keeps the journal's content in memory until {@link #flush}: for a disk that
   *     has no room for it
   */
  static RocksFiles open(
      DataDirectory directory, Path store, StoreOptions sizes, boolean holdsFlushes)
      throws RocksDBException, IOException {
    try {
      return open(directory, store, sizes, holdsFlushes, options -> {});
    } catch (RocksDBException e) {
      if (StoreErrors.damagedTable(e) == 0) {
        throw e;
      }
      RocksFiles files = open(directory, store, sizes, holdsFlushes, RocksTuning::openFewTables);
      files.damage.suspect(e);
      try {
        files.db.setDBOptions(
            MutableDBOptions.builder().setMaxOpenFiles(sizes.openFilesMax()).build());
      } catch (RocksDBException refusal) {
        files.close();
        throw refusal;
      }
      return files;
    }
  }

  /**
   * Opens it whatever state its table files are in. RocksDB then also ignores a failed flush, see
   * {@link MendedRows#flush}.
   */
  static RocksFiles openToMend(DataDirectory directory, StoreOptions sizes)
      throws RocksDBException, IOException {
    return open(
        directory,
        Recovery.storeOf(directory),
        sizes,
        false,
        options -> options.setParanoidChecks(false));
  }

  @SuppressWarnings("ReferenceEquality")
  private static RocksFiles open(
      DataDirectory directory,
      Path store,
      StoreOptions sizes,
      boolean holdsFlushes,
      Consumer<DBOptions> change)
      throws RocksDBException, IOException {
    RocksLibrary.load();
    List<DamagedTable> damaged = DamagedTables.read(directory);
    List<Hole> holes = DamagedTables.holes(directory);
    boolean create = !directory.isReady();
    Deque<AutoCloseable> resources = new ArrayDeque<>();
    Cache cache = keep(resources, new LRUCache(sizes.blockCacheBytes()));
    ColumnFamilyOptions family = keep(resources, RocksTuning.family(sizes, cache));
    ColumnFamilyOptions log =
        keep(resources, RocksTuning.log(sizes, cache, keep(resources, RocksTuning.byGroup())));
    DBOptions options = keep(resources, RocksTuning.database(sizes));
    change.accept(options);
    if (holdsFlushes) {
      RocksTuning.holdFlushes(heldBytes(directory, sizes), options, family, log);
    }
    options.setUseDirectIoForFlushAndCompaction(SafeFiles.takesDirectWrites(directory.path()));
    SstFileManager manager = keep(resources, new SstFileManager(Env.getDefault()));
    options.setSstFileManager(manager);
    options.setCreateIfMissing(create).setCreateMissingColumnFamilies(create);
    if (directory.points() != CrashPoints.NONE) {
      options.setListeners(List.of(keep(resources, new FlushListener(directory.points()))));
    }
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try {
      List<ColumnFamilyDescriptor> families =
          descriptors(family, log, create ? sizes.logs() : logsOf(store));
      for (int number : restingOf(damaged, families.size())) {
        families.set(number, withoutCompactions(families.get(number), resources));
      }
      RocksDB db = RocksDB.open(options, store.toString(), families, handles);
      RocksFiles files =
          new RocksFiles(
              db,
              handles,
              manager,
              Recovery.journalOf(directory),
              new Modes(options.useDirectIoForFlushAndCompaction(), holdsFlushes, damaged));
      files.holes = holes;
      holes.forEach(hole -> files.damage.add(hole.entries()));
      files.resources.addAll(resources);
      handles.forEach(files.resources::push);
      return files;
    } catch (RocksDBException e) {
      closeAll(resources);
      throw e;
    }
  }

  /** The memtable size that holds the whole journal. Small rows take more bytes in memory. */
  private static long heldBytes(DataDirectory directory, StoreOptions sizes) throws IOException {
    Path folder = Recovery.journalOf(directory);
    long bytes = sizes.memtableTotalBytes();
    if (Files.isDirectory(folder)) {
      for (JournalFile file : JournalFile.all(folder)) {
        bytes += Files.size(file.path()) * 3 / 2;
      }
    }
    return bytes;
  }

  private static <T extends AutoCloseable> T keep(Deque<AutoCloseable> resources, T resource) {
    resources.push(resource);
    return resource;
  }

  /**
   * The number of log column families that the directory was created with. A Raft group's entries
   * stay in their family.
   *
   * @throws RocksDBException if the list of families cannot be read
   */
  private static int logsOf(Path store) throws RocksDBException {
    try (Options any = new Options()) {
      List<byte[]> names = RocksDB.listColumnFamilies(any, store.toString());
      return (int)
          names.stream()
              .filter(name -> new String(name, StandardCharsets.US_ASCII).startsWith(LOG_NAME))
              .count();
    }
  }

  private static List<ColumnFamilyDescriptor> descriptors(
      ColumnFamilyOptions options, ColumnFamilyOptions logOptions, int logs) {
    List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
    for (String name : List.of("default", "meta", "headers", "state")) {
      descriptors.add(descriptor(name, options));
    }
    for (int log = 0; log < logs; log++) {
      descriptors.add(descriptor(LOG_NAME + log, logOptions));
    }
    return descriptors;
  }

  private static ColumnFamilyDescriptor descriptor(String name, ColumnFamilyOptions options) {
    return new ColumnFamilyDescriptor(name.getBytes(StandardCharsets.US_ASCII), options);
  }

  /** Families that are not compacted, as they have a damaged file. */
  private static Set<Integer> restingOf(List<DamagedTable> damaged, int count) {
    return damaged.stream().anyMatch(DamagedTable::isUnknown)
        ? IntStream.range(0, count).boxed().collect(Collectors.toUnmodifiableSet())
        : damaged.stream().map(DamagedTable::family).collect(Collectors.toUnmodifiableSet());
  }

  private static ColumnFamilyDescriptor withoutCompactions(
      ColumnFamilyDescriptor family, Deque<AutoCloseable> resources) {
    ColumnFamilyOptions options = keep(resources, new ColumnFamilyOptions(family.getOptions()));
    return new ColumnFamilyDescriptor(family.getName(), options.setDisableAutoCompactions(true));
  }

  RocksDB db() {
    return db;
  }

  FoundDamage damage() {
    return damage;
  }

  Backlog backlog() {
    return backlog;
  }

  void setBacklog(Backlog next) {
    backlog = next;
  }

  /** A row's value, from the backlog or from RocksDB; null if there is none. */
  byte @Nullable [] get(int family, byte[] key) throws RocksDBException {
    byte[] waiting = backlog.row(family, key);
    if (waiting == null) {
      try {
        return isLog(family) ? db.get(family(family), uncached, key) : db.get(family(family), key);
      } catch (RocksDBException e) {
        damage.suspect(e);
        throw e;
      }
    }
    return waiting.length == 0 ? null : waiting;
  }

  /** Whether RocksDB takes no writes until a flush or a compaction is done. */
  boolean stopsWrites() throws RocksDBException {
    return db.getLongProperty("rocksdb.is-write-stopped") != 0;
  }

  /** Whether RocksDB takes writes, but delays them. */
  boolean slowsWrites() throws RocksDBException {
    return db.getLongProperty("rocksdb.actual-delayed-write-rate") != 0 && !stopsWrites();
  }

  /** By the number that the journal knows it by. */
  ColumnFamilyHandle family(int number) {
    return families.get(number);
  }

  ColumnFamilyHandle meta() {
    return family(META);
  }

  ColumnFamilyHandle headers() {
    return family(HEADERS);
  }

  ColumnFamilyHandle state() {
    return family(STATE);
  }

  /** Which family has the entries of a group. */
  int logOf(long groupId) {
    return FIRST_LOG + (int) (groupId % (families.size() - FIRST_LOG));
  }

  /** The family that has the entries of a group. */
  ColumnFamilyHandle log(long groupId) {
    return family(logOf(groupId));
  }

  List<ColumnFamilyHandle> logs() {
    return families.subList(FIRST_LOG, families.size());
  }

  /** Families with entries that are compacted: none of their files is known to be damaged. */
  List<ColumnFamilyHandle> compactedLogs() {
    List<ColumnFamilyHandle> merged = new ArrayList<>();
    for (int number = FIRST_LOG; number < families.size(); number++) {
      if (!resting.contains(number)) {
        merged.add(family(number));
      }
    }
    return merged;
  }

  /** Whether a family has entries, by its number. */
  static boolean isLog(int family) {
    return family >= FIRST_LOG;
  }

  int numberOf(byte[] name) {
    for (int number = 0; number < families.size(); number++) {
      if (Arrays.equals(nameOf(family(number)), name)) {
        return number;
      }
    }
    throw new IllegalStateException("no family " + new String(name, StandardCharsets.US_ASCII));
  }

  private static byte[] nameOf(ColumnFamilyHandle family) {
    try {
      return family.getName();
    } catch (RocksDBException e) {
      throw StoreErrors.of(e, "the name of a family is not known");
    }
  }

  /** RocksDB's table files, by number. */
  NavigableMap<Long, LiveFileMetaData> tables() {
    NavigableMap<Long, LiveFileMetaData> tables = new TreeMap<>();
    db.getLiveFilesMetaData()
        .forEach(table -> tables.put(DamagedTable.numberOf(table.fileName()), table));
    return tables;
  }

  /**
   * The files that a result of {@link StoreErrors#damagedTable} stands for, as far as RocksDB has
   * them.
   */
  List<Long> tablesBehind(long number) {
    List<Long> found =
        number == StoreErrors.UNNAMED
            ? TableBounds.damaged(tables().values().stream().map(RocksFiles::pathOf))
            : List.of(number);
    return found.stream().filter(tables()::containsKey).toList();
  }

  int familyOf(LiveFileMetaData table) {
    return numberOf(table.columnFamilyName());
  }

  static Path pathOf(LiveFileMetaData table) {
    return Path.of(table.path() + table.fileName());
  }

  static boolean isWhole(LiveFileMetaData table) {
    try {
      return Files.size(pathOf(table)) >= table.size();
    } catch (IOException e) {
      // A file that cannot be looked up for another reason is not known to be damaged.
      return !(e instanceof NoSuchFileException);
    }
  }

  /** The files that could not be mended before it was opened. */
  List<DamagedTable> damagedTables() {
    return damagedTables;
  }

  List<Hole> holes() {
    return holes;
  }

  void setHoles(List<Hole> left) {
    holes = List.copyOf(left);
  }

  @Nullable Hole holeAt(long groupId, long index) {
    return holes.stream().filter(hole -> hole.holds(groupId, index)).findFirst().orElse(null);
  }

  /** All families, for a flush. */
  List<ColumnFamilyHandle> all() {
    return families;
  }

  /** Whether nothing is written to files before somebody says {@link #flush}. */
  boolean holdsFlushes() {
    return holdsFlushes;
  }

  /** Writes what is in memory to files, soon. */
  void flush() throws RocksDBException {
    placedBytes.set(0);
    hasUnflushedDamage = false;
    try (FlushOptions soon = new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
      db.flush(soon, families);
    } catch (RocksDBException e) {
      // A full disk and TryAgain are ignored, because in both cases RocksDB already has flushes
      // waiting.
      if (!FullDisk.isCause(e) && !StoreErrors.has(e, Status.Code.TryAgain)) {
        throw e;
      }
    }
  }

  /** Whether the file system takes direct writes. */
  boolean writesDirectly() {
    return writesDirectly;
  }

  /** The folder of the files that rows point into. */
  Path journalFolder() {
    return journalFolder;
  }

  PayloadReader payloads() {
    return payloads;
  }

  PayloadHoles payloadHoles() {
    return payloadHoles;
  }

  RollingGroups rolling() {
    return rolling;
  }

  void setRolling(RollingGroups groups) {
    rolling = groups;
  }

  void onPlaced(int payloadBytes) {
    placedBytes.addAndGet(payloadBytes);
  }

  /**
   * Payload bytes that got a place since the last {@link #flush}. They fill no memtable, but a
   * recovery must read them.
   */
  long placedBytes() {
    return placedBytes.get();
  }

  /** Asks for a flush because a payload is damaged, unless this place or a later one has asked. */
  synchronized void onDamaged(JournalPlace place) {
    if (newestDamage.isBefore(place)) {
      newestDamage = place;
      hasUnflushedDamage = true;
    }
  }

  /**
   * Whether a payload was found damaged since the last {@link #flush}. Recovery may still need its
   * round, and would then refuse the whole store.
   */
  boolean hasUnflushedDamage() {
    return hasUnflushedDamage;
  }

  /** Bytes in memory that are still to be written to files. */
  long memoryBytes() throws RocksDBException {
    return db.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables");
  }

  /** By level, about how much a family's files take. */
  long[] levelBytes(ColumnFamilyHandle family) throws RocksDBException {
    // Two lines of heading, then for each level its number, files and mebibytes.
    return db.getProperty(family, "rocksdb.levelstats")
        .lines()
        .skip(2)
        .mapToLong(line -> Long.parseLong(line.strip().split(" +", -1)[2]) << 20)
        .toArray();
  }

  /**
   * Keeps RocksDB from starting compactions that do not fit on the disk.
   *
   * @param freeBytes that table files may take more than now; RocksDB stops if they do
   * @param keptBytes of these, those that a compaction has to leave
   */
  void limitCompactions(long freeBytes, long keptBytes) {
    manager.setCompactionBufferSize(keptBytes);
    manager.setMaxAllowedSpaceUsage(manager.getTotalSize() + freeBytes);
  }

  /** The newest round in table files, null if there is none. What is in memory does not count. */
  @Nullable RoundStamp flushedRound() throws RocksDBException {
    try (ReadOptions options = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER)) {
      byte[] stamp = db.get(meta(), options, Keys.round());
      return stamp == null ? null : RoundStamp.decode(ByteBuffer.wrap(stamp));
    }
  }

  /** Closes the handles, then the database, then what it was configured with. */
  @Override
  public void close() {
    while (resources.peek() instanceof ColumnFamilyHandle handle) {
      handle.close();
      resources.pop();
    }
    payloads.close();
    db.close();
    closeAll(resources);
  }

  private static void closeAll(Deque<AutoCloseable> resources) {
    while (!resources.isEmpty()) {
      AutoCloseable resource = resources.pop();
      try {
        resource.close();
      } catch (Exception e) {
        throw new IllegalStateException("cannot close " + resource, e);
      }
    }
  }
}
