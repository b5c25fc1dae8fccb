// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.RestoredLog;
import dev.almadia.raft.store.NewReplica;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Repairs a store offline. {@link #open} salvages a copy of it, the caller looks at the result, and
 * {@link #commit} puts the copy in its place. One thread.
 *
 * <p>Nobody knows which groups the missing rounds have changed. So after damage to the journal, the
 * manifest or the meta rows, every replica gets a {@link HardState#forgotten forgotten} vote.
 */
public final class StoreRepair implements AutoCloseable {
  /**
   * The repaired store skips this many rounds. Peers remember rounds that it has lost, and would
   * otherwise take it for a disk that was restored from a snapshot.
   */
  public static final long SKIPPED_ROUNDS = 1L << 32;

  private static final long PAGE_BYTES = 4 << 20;

  private final DataDirectory directory;
  private final RepairFiles copies;
  private final RocksFiles files;
  private final JournalScan journal;
  private final JournalSalvage rounds;
  private final GroupSalvage mending;
  private final GapFiller filler;
  private final JournalFile lastFile;
  private final RepairWriter writer;
  private final long stateGroup;
  private final boolean isTrial;
  private final SortedMap<Long, Group> groups = new TreeMap<>();
  private final Set<Long> destroyed = new TreeSet<>();
  private final Set<Long> removed = new TreeSet<>();
  private final Set<Long> adopted = new TreeSet<>();

  /** The groups with a new state or a shorter log. */
  private final Set<Long> revived = new TreeSet<>();

  /** The last entries of those logs as they were found. */
  private final Map<Long, EntryHeader> formerEnds = new TreeMap<>();

  private @Nullable String journalDamage;
  private @Nullable String stateDamage;
  private @Nullable RestoredLog stateLog;
  private long stateEnd;
  private boolean hasOldRows;

  /**
   * A replica as the repair leaves it.
   *
   * @param selfId its replica id; 0 if that is unknown
   * @param isAlone whether it knows of no other member
   * @param endOffset the record offset after its last entry
   * @param lostEntries entries that it is known to have had behind that
   * @param formerEndOffset the record offset after those
   * @param damage why it cannot be used even so; null if it can
   */
  public record Group(
      int selfId,
      boolean isAlone,
      long endOffset,
      long lostEntries,
      long formerEndOffset,
      @Nullable String damage) {}

  /**
   * What the caller wants.
   *
   * @param stateGroup the group that needs no entry before its checkpoint; all its entries are read
   * @param otherDamage damage beside the store that counts like that of the journal; null if none
   * @param isTrial whether only the result is wanted, and no commit
   */
  public record Order(
      long stateGroup, @Nullable String otherDamage, boolean isTrial, GapFiller filler) {
    /** An order that fills no gap. */
    public Order(long stateGroup, @Nullable String otherDamage, boolean isTrial) {
      this(stateGroup, otherDamage, isTrial, GapFiller.none());
    }
  }

  private StoreRepair(
      DataDirectory directory,
      JournalScan journal,
      RocksFiles files,
      StoreOptions options,
      Order order)
      throws IOException, RocksDBException {
    this.directory = directory;
    this.copies = new RepairFiles(directory);
    this.files = files;
    this.stateGroup = order.stateGroup();
    this.isTrial = order.isTrial();
    this.journalDamage = order.otherDamage();
    Path folder = Recovery.journalOf(directory);
    this.journal = journal;
    long number = journal.files().stream().mapToLong(JournalFile::number).max().orElse(0);
    this.lastFile = new JournalFile(folder, Math.max(number, lastFileOfShares()) + 1);
    this.writer =
        new RepairWriter(
            files,
            new PayloadPlacer(directory, files, options),
            Recovery.incarnationOf(directory),
            new JournalPlace(lastFile.number(), 0));
    this.filler = order.filler();
    this.mending = new GroupSalvage(files, writer, stateGroup, order.filler());
    this.rounds = new JournalSalvage(files, writer, mending);
  }

  /**
   * Salvages the store, and changes no data yet.
   *
   * @throws StoreException CORRUPT if the damage is beyond repair; NOT_FOUND, NEWER_VERSION,
   *     WRONG_DIRECTORY, INACCESSIBLE or IO
   */
  public static StoreRepair open(DataDirectory directory, StoreOptions options, Order order) {
    if (!directory.isReady()) {
      throw new StoreException(Reason.NOT_FOUND, directory.path() + " holds no data yet");
    }
    RepairFiles copies = new RepairFiles(directory);
    StoreSalvage found = new StoreSalvage(directory, copies);
    RocksFiles files = null;
    StoreRepair repair = null;
    boolean isOpen = false;
    try {

      JournalScan journal = found.run(options);
      files = RocksFiles.open(directory, copies.storeCopy(), options, true);
      repair = new StoreRepair(directory, journal, files, options, order);
      repair.salvage(found);
      isOpen = true;
      return repair;
    } catch (RocksDBException e) {
      throw found.explain(Recovery.doesNotOpen(copies.storeCopy(), e));
    } catch (StoreException e) {
      throw found.explain(e);
    } catch (NewerVersionException e) {
      throw newer(e.found());
    } catch (IllegalArgumentException e) {
      throw new StoreException(Reason.CORRUPT, "a Raft group's record: " + e.getMessage(), e);
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot read " + directory.path() + ": " + e, e);
    } finally {
      if (!isOpen) {
        close(repair == null ? null : repair.writer, files, copies);
      }
    }
  }

  private static StoreException newer(String found) {
    return new StoreException(
        Reason.NEWER_VERSION, "a newer version wrote " + found + ": repair it with that version");
  }

  /** The highest file number in the shares. A file may be gone, but its number is never reused. */
  private long lastFileOfShares() throws RocksDBException {
    long last = 0;
    try (RocksIterator rows = files.db().newIterator(files.family(RocksFiles.SHARES))) {
      for (rows.seekToFirst(); rows.isValid(); rows.next()) {
        byte[] place = PayloadShare.isDiscardKey(rows.key()) ? rows.value() : rows.key();
        last = Math.max(last, JournalPlace.decode(ByteBuffer.wrap(place)).file());
      }
      rows.status();
    }
    return last;
  }

  private void salvage(StoreSalvage found) throws IOException, RocksDBException {
    journalDamage = found.damage() == null ? journalDamage : found.damage();
    hasOldRows = found.hasOldRows();
    for (Map.Entry<Long, byte[]> row : found.metaRows().entrySet()) {
      writer.putMeta(row.getKey(), GroupMeta.decode(row.getValue(), row.getKey()));
    }
    try (rounds) {
      rounds.replay(journal, found.doubtsEnd(journal) ? Long.MAX_VALUE : journal.lastRound());
    }
    if (hasOldRows) {
      for (Map.Entry<Long, GroupMeta> row : metaRows().entrySet()) {
        writer.putMeta(row.getKey(), MetaSalvage.caughtUp(files, row.getKey(), row.getValue()));
      }
    }
    stateEnd = lastIndexOf(stateGroup);
    stateDamage = mending.rewriteStateGroup();
    hold();
    describe();
  }

  private long lastIndexOf(long groupId) {
    try (HeaderTable headers = new HeaderTable(files, groupId)) {
      return headers.lastIndex();
    }
  }

  private Map<Long, GroupMeta> metaRows() {
    Map<Long, GroupMeta> all = new TreeMap<>();
    MetaRows.forEach(files, (groupId, row) -> all.put(groupId, GroupMeta.decode(row, groupId)));
    return all;
  }

  private void hold() throws RocksDBException {
    for (Map.Entry<Long, GroupMeta> group : metaRows().entrySet()) {
      GroupMeta meta = group.getValue();
      if (meta.destroyed()) {
        destroyed.add(group.getKey());
      } else if (journalDamage != null
          || revived.contains(group.getKey())
          || (stateDamage != null && group.getKey() == stateGroup)) {
        writer.putMeta(
            group.getKey(), meta.withHardState(HardState.forgotten(meta.hardState().term())));
      }
    }
  }

  /** Reads the groups as the next start will. */
  private void describe() {
    Restorer restorer = new Restorer(files, Map.of(), Map.of());
    restorer.load();
    for (RestoredGroup found : restorer.restore()) {
      long groupId = found.groupId();
      RestoredLog log = found.log();
      GroupState state = restorer.states().get(groupId);
      if (found.newer() != null) {
        throw newer(found.newer());
      }
      if (log == null || state == null) {
        groups.put(
            groupId,
            new Group(
                found.selfId(),
                false,
                0,
                0,
                0,
                copies.withRealPaths(String.valueOf(found.damage()))));
        continue;
      }
      if (groupId == stateGroup) {
        stateLog = log;
      }
      EntryHeader newest = journalDamage == null ? formerEnds.get(groupId) : rounds.newest(groupId);
      // An entry of an earlier term was truncated, not lost.
      if (newest != null
          && (newest.index() <= state.lastIndex() || newest.term() < state.last().term())) {
        newest = null;
      }
      long formerIndex =
          Math.max(newest == null ? 0 : newest.index(), groupId == stateGroup ? stateEnd : 0);
      List<PlacedConfig> configs = state.meta().configs();
      groups.put(
          groupId,
          new Group(
              log.selfId(),
              configs.get(configs.size() - 1).config().isOnly(log.selfId()),
              state.lastNextOffset(),
              Math.max(0, formerIndex - state.lastIndex()),
              Math.max(state.lastNextOffset(), newest == null ? 0 : newest.nextOffset()),
              null));
    }
  }

  /**
   * Makes the meta rows anew that a damaged table file has cost these groups. Other groups stay as
   * they are.
   *
   * @param replicas by Raft group; a later call corrects the rows of an earlier one
   */
  public void adopt(Map<Long, NewReplica> replicas) {
    if (hasOldRows) {
      change(() -> {
        for (Map.Entry<Long, NewReplica> one : replicas.entrySet()) {
          long groupId = one.getKey();
          Group group = groups.get(groupId);
          if (group != null && (group.selfId() == 0 || adopted.contains(groupId))) {
            adopted.add(groupId);
            writer.putMeta(
                groupId, MetaSalvage.caughtUp(files, groupId, GroupMeta.created(one.getValue())));
          }
        }
      });
    }
  }

  /**
   * Raises a commit index that the state group has lost with its meta row. It does nothing if
   * rounds are missing, because they may have replaced the entry.
   */
  public void commitState(long index) {
    if (hasOldRows && journal.damage() == null && index > 0) {
      change(() -> {
        GroupMeta meta = metaOf(stateGroup);
        writer.putMeta(stateGroup, meta.withCommitIndex(Math.max(index, meta.commitIndex())));
      });
    }
  }

  /**
   * Gives groups a new checkpoint at the end of their logs, and holds them.
   *
   * @param maker returns a group's state after all its entries; null leaves the group as it is
   */
  public void remakeStates(
      Set<Long> groupIds, BiFunction<Long, SalvagedLog, byte @Nullable []> maker) {
    revive(
        groupIds,
        (groupId, log) -> {
          byte[] state = maker.apply(groupId, log);
          if (state != null) {
            writer.putCheckpoint(groupId, new Checkpoint(log.last(), state));
            revived.add(groupId);
          }
        });
  }

  /** Ends each log before the entry that keeps its replica from starting, and holds the replica. */
  public void cutLogs(Set<Long> groupIds) {
    revive(
        groupIds,
        (groupId, log) -> {
          if (!log.lacksCheckpoint()) {
            long end = log.startableIndex();
            EntryHeader last = log.header(log.last().index());
            if (last != null) {
              formerEnds.put(groupId, last);
            }
            mending.cut(groupId, metaOf(groupId), end);
            revived.add(groupId);
          }
        });
  }

  /** The groups that have got a new state or a shorter log. */
  public Set<Long> revived() {
    return Collections.unmodifiableSet(revived);
  }

  private interface Revival {
    void run(long groupId, SalvagedLog log) throws RocksDBException;
  }

  private interface Change {
    void run() throws RocksDBException;
  }

  /**
   * Runs a step for each of these groups. It leaves out a group that meets a damaged table file,
   * because the broker may mend that without a loss.
   */
  private void revive(Set<Long> groupIds, Revival revival) {
    change(() -> {
      for (Map.Entry<Long, GroupMeta> group : metaRows().entrySet()) {
        long groupId = group.getKey();
        GroupMeta meta = group.getValue();
        try {
          if (groupIds.contains(groupId) && !meta.destroyed()) {
            revival.run(
                groupId, new SalvagedLog(files, groupId, meta, checkpointOf(groupId, meta)));
          }
        } catch (StoreException e) {
          if (StoreErrors.damagedTable(e) == 0) {
            throw e;
          }
        }
      }
    });
  }

  /**
   * A group's checkpoint; null if it is lost. One in a damaged table file counts as lost only after
   * the broker has failed to mend that file.
   */
  private @Nullable Checkpoint checkpointOf(long groupId, GroupMeta meta) {
    try {
      return new Restorer(files, Map.of(), Map.of()).checkpointOf(groupId, meta);
    } catch (StoreException e) {
      long table = StoreErrors.damagedTable(e);
      if (table == 0
          ? e.reason() != Reason.CORRUPT
          : !DamagedTable.isIn(DamagedTables.read(directory), table)) {
        throw e;
      }
      return null;
    }
  }

  private GroupMeta metaOf(long groupId) throws RocksDBException {
    return GroupMeta.decode(
        Objects.requireNonNull(files.get(RocksFiles.META, Keys.group(groupId))), groupId);
  }

  private void change(Change change) {
    try {
      change.run();
      hold();
    } catch (RocksDBException e) {
      throw StoreErrors.of(e, "a replica cannot be salvaged");
    }
    describe();
  }

  /** Why rounds or votes may be missing; null if none is. */
  public @Nullable String journalDamage() {
    return journalDamage;
  }

  /** What was wrong with the state group's entries; null if nothing was. */
  public @Nullable String stateDamage() {
    return stateDamage;
  }

  /** The replicas, by Raft group. */
  public SortedMap<Long, Group> groups() {
    return Collections.unmodifiableSortedMap(groups);
  }

  /** The Raft groups that have only a tombstone. */
  public Set<Long> destroyed() {
    return Collections.unmodifiableSet(destroyed);
  }

  /** Gives the state group's checkpoint and all later entries, committed or not. */
  public void readState(Consumer<byte[]> restore, Consumer<Entry> apply) {
    RestoredLog log = stateLog;
    if (log == null) {
      return;
    }
    Checkpoint checkpoint = log.checkpoint();
    if (checkpoint != null) {
      restore.accept(checkpoint.state());
    }
    EntryReader reader = new EntryReader(files);
    long last = log.commitIndex() + log.tail().size();
    long index = checkpoint == null ? 1 : checkpoint.index() + 1;
    while (index <= last) {
      List<Entry> page = reader.read(stateGroup, index, last, PAGE_BYTES, ReadBuffers.NEW);
      page.forEach(apply);
      index += page.size();
    }
  }

  /** Lets the commit remove a group and its tombstone, so that its id can be used again. */
  public void remove(long groupId) {
    removed.add(groupId);
  }

  /**
   * Makes the repair durable, and ends all reading. After a crash the store stays closed, and the
   * repair can be repeated.
   *
   * @param prepare stores what must be durable before the store opens again
   * @return the folder with the files as they were
   * @throws StoreException IO
   */
  public Path commit(Runnable prepare) {
    if (isTrial) {
      throw new IllegalStateException("a trial cannot be committed");
    }
    try {
      Path kept = copies.keepJournal(journal, rounds.lastRound());
      copies.moveMark(kept);
      for (Map.Entry<Long, Group> group : groups.entrySet()) {
        if (journalDamage != null
            || group.getValue().lostEntries() > 0
            || revived.contains(group.getKey())
            || removed.contains(group.getKey())) {
          copies.keepSegments(kept, group.getKey(), removed.contains(group.getKey()));
        }
      }
      for (long groupId : removed) {
        writer.remove(groupId);
      }
      directory.setRepaired();
      noteHoles();
      prepare.run();
      SafeFiles.createPrivateDirectory(lastFile.folder());
      Files.createFile(lastFile.path());
      SafeFiles.syncDirectory(lastFile.folder());
      writer.flush(rounds.lastRound() + (journalDamage == null ? 0 : SKIPPED_ROUNDS));

      files.close();
      copies.install(kept, journal);
      return kept;
    } catch (IOException | RocksDBException e) {
      throw new StoreException(
          Reason.IO, "the repair is unfinished: " + e + "; fix that, and run it again", e);
    }
  }

  /**
   * Adds the journal's holes to the note, because an unsafe recovery must know them before it
   * chooses a log. They belong to no table file, so their table number is 0.
   */
  private void noteHoles() {
    DamagedTables.keepHoles(
        directory,
        Stream.concat(
                DamagedTables.holes(directory).stream(),
                filler.holes().stream().map(entries -> new Hole(0, -1, entries)))
            .distinct()
            .toList());
  }

  @Override
  public void close() {
    close(writer, files, copies);
  }

  private static void close(
      @Nullable RepairWriter writer, @Nullable RocksFiles files, RepairFiles copies) {
    if (writer != null) {
      writer.close();
    }
    if (files != null) {
      files.close();
    }
    try {
      copies.deleteCopy();
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot delete " + copies.storeCopy() + ": " + e, e);
    }
  }
}
