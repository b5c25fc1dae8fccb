// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.Probe;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.ScrubStep;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import dev.almadia.raft.store.StoreSpace;
import dev.almadia.raft.store.WriteRound;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link RocksLogStore} running when a compaction or the {@link StoreScrub} finds a damaged
 * block. A compaction that meets it makes RocksDB refuse writes until it is reopened. The repair
 * has four steps:
 *
 * <ol>
 *   <li>The directory records the table file ({@link DamagedTables}).
 *   <li>The store reopens with compaction off for that column family. The journal has the refused
 *       round. Reads and writes wait for about a second.
 *   <li>{@link #harmedReplicas} lists the replicas with entries in the file. They serve what is
 *       readable until they are replaced.
 *   <li>When none of them is left, the file is removed from RocksDB's manifest and compaction
 *       resumes.
 * </ol>
 *
 * <p>The threading rules are those of {@link RocksLogStore}.
 */
public final class RepairingLogStore implements LogStore {
  private static final Logger LOG = LoggerFactory.getLogger(RepairingLogStore.class);
  private static final Pattern TABLE = Pattern.compile("(\\d+)\\.sst");

  private final DataDirectory directory;
  private final long openedRound;
  private final StoreScrub scrub = new StoreScrub();

  /** Held for reading by those who use the store, for writing while another takes its place. */
  private final ReentrantReadWriteLock replacing = new ReentrantReadWriteLock();

  // Changed by the log writer thread, read by any.
  private volatile RocksLogStore store;
  // The log writer thread replaces the list, and never changes it.
  private volatile List<DamagedTable> damaged;

  private RepairingLogStore(DataDirectory directory, RocksLogStore store) {
    this.directory = directory;
    this.store = store;
    this.openedRound = store.openedRound();
    this.damaged = List.copyOf(DamagedTables.read(directory));
  }

  /**
   * Opens the store of a directory, see {@link RocksLogStore#open(DataDirectory, StoreOptions)}.
   *
   * @throws StoreException CORRUPT, WRONG_DIRECTORY or IO, with one line for people
   */
  public static RepairingLogStore open(DataDirectory directory, StoreOptions options) {
    RepairingLogStore opened =
        new RepairingLogStore(
            directory, openWith(directory, () -> RocksLogStore.open(directory, options)));
    opened.identify();
    opened.damaged.forEach(RepairingLogStore::tell);
    return opened;
  }

  /**
   * A compaction may meet a damaged block while a store is being opened, which then fails. All that
   * is known of the file is its number: so the store is opened without any compactions, to look.
   */
  private static RocksLogStore openWith(DataDirectory directory, Supplier<RocksLogStore> opener) {
    List<DamagedTable> known = DamagedTables.read(directory);
    try {
      return opener.get();
    } catch (StoreException e) {
      long number = numberIn(e);
      if (number == 0 || DamagedTable.isIn(known, number)) {
        throw e;
      }
      LOG.error("a compaction found a damaged block at startup: {}", causeOf(e));
      List<DamagedTable> more = new ArrayList<>(known);
      more.add(DamagedTable.unknown(number));
      DamagedTables.keep(directory, more);
    }
    try {
      return opener.get();
    } catch (StoreException e) {
      // Compactions have nothing to do with it.
      DamagedTables.keep(directory, known);
      throw e;
    }
  }

  /** Number of the table file that a failure names as damaged, 0 if none. */
  private static long numberIn(StoreException failure) {
    Matcher name = TABLE.matcher(String.valueOf(failure.getMessage()));
    return failure.reason() == Reason.CORRUPT && name.find() ? Long.parseLong(name.group(1)) : 0;
  }

  /** The failure's cause, without the advice that applies only if the store stops. */
  private static String causeOf(StoreException failure) {
    Throwable cause = failure.getCause();
    return String.valueOf((cause == null ? failure : cause).getMessage());
  }

  /** Looks at files of which only the number is known, so that all others are compacted again. */
  private void identify() {
    while (damaged.stream().anyMatch(DamagedTable::isUnknown)) {
      List<DamagedTable> identified = new ArrayList<>();
      for (DamagedTable table : damaged) {
        DamagedTable found = table.isUnknown() ? lookAt(table.number()) : table;
        if (found != null) {
          identified.add(found);
        }
      }
      replace(identified, null);
    }
  }

  private static void tell(DamagedTable table) {
    String name = DamagedTable.nameOf(table.number());
    if (RocksFiles.isLog(table.family())) {
      LOG.error(
          "table file {} is damaged; it holds entries of Raft groups {}, which are rebuilt if other"
              + " brokers have them. Until then its column family is not compacted",
          name,
          table.replicas().keySet());
    } else {
      LOG.error(
          "table file {} is damaged and holds data of all Raft groups. This broker keeps"
              + " running but will slow down. Repair it soon: {}",
          name,
          DataDirectory.RESEED);
    }
  }

  @Override
  public void write(WriteRound round) {
    write(round, () -> {});
  }

  @Override
  public void write(WriteRound round, Runnable onWritten) {
    RocksLogStore present = store;
    try {
      present.write(round, onWritten);
    } catch (StoreException e) {
      DamagedTable found = present.isRefused() ? tableNamedBy(e) : null;
      if (found == null) {
        throw e;
      }
      LOG.error("a compaction found a damaged block: {}", causeOf(e));
      tell(found);
      List<DamagedTable> more = new ArrayList<>(damaged);
      more.add(found);
      replace(more, null);
      identify();
      // Reopening has written the round that RocksDB refused.
      onWritten.run();
    }
    while (hasScrubbedDamage()) {
      takeOver(scrub.foundTables().element());
      scrub.foundTables().remove();
    }
    for (DamagedTable table : damaged) {
      if (RocksFiles.isLog(table.family()) && !isUsed(table) && store.hasRoomToReopen()) {
        remove(table);
      }
    }
  }

  private boolean hasScrubbedDamage() {
    return !scrub.foundTables().isEmpty() && store.hasRoomToReopen();
  }

  /** Treats a file that the scrub has found like one that a compaction has found. */
  private void takeOver(DamagedTable found) {
    if (!DamagedTable.isIn(damaged, found.number())
        && store.files().table(found.number()) != null) {
      tell(found);
      List<DamagedTable> more = new ArrayList<>(damaged);
      more.add(found);
      replace(more, null);
      identify();
    }
  }

  /**
   * The table file that a failure names. Null if it names none, or one that is no longer compacted
   * and so cannot be the cause.
   */
  private @Nullable DamagedTable tableNamedBy(StoreException failure) {
    long number = numberIn(failure);
    return number == 0 || DamagedTable.isIn(damaged, number) ? null : lookAt(number);
  }

  /** Null if it is none of the store's files any more. */
  private @Nullable DamagedTable lookAt(long number) {
    LiveFileMetaData table = store.files().table(number);
    if (table == null) {
      return null;
    }
    int family = store.files().numberOf(table.columnFamilyName());
    return new DamagedTable(
        number,
        family,
        RocksFiles.isLog(family) ? TableRows.replicas(store, table, family) : Map.of());
  }

  private boolean isUsed(DamagedTable table) {
    return table.replicas().entrySet().stream()
        .anyMatch(replica -> store.isHere(replica.getKey(), replica.getValue()));
  }

  private void remove(DamagedTable table) {
    LiveFileMetaData file = store.files().table(table.number());
    if (file != null) {
      store.hideFormerRows(
          table.family(),
          Keys.groupOfEntry(file.smallestKey()),
          Keys.groupOfEntry(file.largestKey()));
    }
    List<DamagedTable> others = new ArrayList<>(damaged);
    others.remove(table);
    replace(others, table);
    identify();
  }

  /**
   * Opens the files again.
   *
   * @param known damaged files from now on
   * @param removed a table file that goes meanwhile. After a crash before that is noted, the next
   *     start finds it gone, and comes by here again
   */
  private void replace(List<DamagedTable> known, @Nullable DamagedTable removed) {
    replacing.writeLock().lock();
    try {
      RocksLogStore former = store;
      ManifestEditor.Place place = removed == null ? null : former.files().placeOf(removed);
      former.closeFiles();
      if (place != null) {
        ManifestEditor.remove(Recovery.storeOf(directory), place);
      }
      former
          .spaceWaiter()
          .retry(
              () -> {
                DamagedTables.keep(directory, known);
                store = openWith(directory, () -> RocksLogStore.reopen(former));
              });
      damaged = List.copyOf(DamagedTables.read(directory));
    } catch (IOException | RocksDBException e) {
      throw new StoreException(Reason.IO, "cannot remove a damaged table file: " + e, e);
    } finally {
      replacing.writeLock().unlock();
    }
  }

  private <T> T with(Function<RocksLogStore, T> use) {
    replacing.readLock().lock();
    try {
      return use.apply(store);
    } finally {
      replacing.readLock().unlock();
    }
  }

  @Override
  public List<Damage> takeDamage() {
    return store.takeDamage();
  }

  @Override
  public RestoredGroup restore(long groupId) {
    return with(used -> used.restore(groupId));
  }

  @Override
  public Optional<Checkpoint> checkpoint(long groupId) {
    return with(used -> used.checkpoint(groupId));
  }

  @Override
  public Probe probe(long groupId, long fromIndex, long toIndex, long maxBytes) {
    return with(used -> used.probe(groupId, fromIndex, toIndex, maxBytes));
  }

  @Override
  public String lastingDamage() {
    return Stream.concat(damaged.stream(), scrub.foundTables().stream())
        .filter(table -> !table.isUnknown() && !RocksFiles.isLog(table.family()))
        .map(table -> DamagedTable.nameOf(table.number()))
        .findFirst()
        .orElse("");
  }

  @Override
  public ScrubStep scrub(String position, int bytes, boolean isLastTry) {
    return with(
        used -> used.whileOpen(() -> scrub.step(used, damaged, position, bytes, isLastTry)));
  }

  @Override
  public void allowNewestFormat() {
    store.allowNewestFormat();
  }

  @Override
  public boolean wantsSync() {
    return store.wantsSync() || hasScrubbedDamage();
  }

  @Override
  public List<RestoredGroup> restore() {
    return with(RocksLogStore::restore);
  }

  @Override
  public List<Entry> read(long groupId, long fromIndex, long toIndex, long maxBytes) {
    return with(used -> used.read(groupId, fromIndex, toIndex, maxBytes));
  }

  @Override
  public List<Entry> read(
      long groupId, long fromIndex, long toIndex, long maxBytes, ReadBuffers buffers) {
    return with(used -> used.read(groupId, fromIndex, toIndex, maxBytes, buffers));
  }

  @Override
  public EntryHeader header(long groupId, long index) {
    return with(used -> used.header(groupId, index));
  }

  @Override
  public long indexOfOffset(long groupId, long offset) {
    return with(used -> used.indexOfOffset(groupId, offset));
  }

  @Override
  public long indexOfTimestamp(long groupId, long timestampMs) {
    return with(used -> used.indexOfTimestamp(groupId, timestampMs));
  }

  @Override
  public byte[] digest(long groupId, long fromIndex, long toIndex) {
    return with(used -> used.digest(groupId, fromIndex, toIndex));
  }

  @Override
  public long openedRound() {
    return openedRound;
  }

  @Override
  public long syncedRound() {
    return store.syncedRound();
  }

  @Override
  public long freeBytes() {
    return store.freeBytes();
  }

  @Override
  public boolean waitsForSpace() {
    return store.waitsForSpace();
  }

  @Override
  public void makeRoom() {
    with(
        used -> {
          used.makeRoom();
          return 0;
        });
  }

  @Override
  public StoreSpace space() {
    return with(RocksLogStore::space);
  }

  @Override
  public long logBytes(long groupId) {
    return with(used -> used.logBytes(groupId));
  }

  public StoreCounters counters() {
    return store.counters();
  }

  /** For tests that harm it. */
  RocksLogStore opened() {
    return store;
  }

  @Override
  public void close() {
    store.spaceWaiter().end();
    replacing.writeLock().lock();
    try {
      scrub.close();
      store.close();
    } finally {
      replacing.writeLock().unlock();
    }
  }
}
