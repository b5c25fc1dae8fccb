// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Makes a repair's copy of the store fit to open, and finds out which rounds it lacks. It judges
 * the files as {@link StoreCheck} does, but goes on after damage.
 */
final class StoreSalvage {
  private final DataDirectory directory;
  private final RepairFiles copies;
  private final List<String> damage = new ArrayList<>();
  private final MetaSalvage meta = new MetaSalvage();
  private boolean hasOldRows;

  /** Null if the synced mark is damaged. */
  private @Nullable Long markedRound;

  StoreSalvage(DataDirectory directory, RepairFiles copies) {
    this.directory = directory;
    this.copies = copies;
  }

  /** Makes the copy, and returns the journal from the first round that it may lack. */
  JournalScan run(StoreOptions options) throws IOException, RocksDBException {
    copies.copyStore();
    try {
      markedRound = SyncedMark.read(Recovery.markOf(directory), Recovery.incarnationOf(directory));
    } catch (StoreException e) {
      note(e);
    }
    JournalScan journal = tryManifest();
    if (journal == null) {
      // The rebuild needs the manifest as it was found.
      copies.copyStore();
      List<String> unusable = ManifestRebuild.run(copies.storeCopy(), options);
      damage.add(
          "the manifest is rebuilt from the table files"
              + (unusable.isEmpty() ? "" : ", without the unfinished or damaged " + unusable));

      // A crash may have left a flush with the files of only some families.
      journal = scanAll(salvageMeta(Manifest.read(copies.storeCopy())));
      hasOldRows |= !unusable.isEmpty();
    }
    if (journal.damage() != null) {
      damage.add(journal.damage());
    }
    return journal;
  }

  /** Returns null if the manifest must be rebuilt. */
  private @Nullable JournalScan tryManifest() throws IOException {
    Manifest manifest;
    try {
      manifest = Manifest.read(copies.storeCopy());
    } catch (StoreException e) {
      note(e);
      return null;
    }
    long flushedRound = salvageMeta(manifest);
    JournalScan journal = hasOldRows ? scanAll(flushedRound) : scan(flushedRound);
    // Table files that the manifest has lost may hold the rounds that the journal has released.
    boolean endsEarly = journal.lastRound() == flushedRound && manifest.mayLackChanges();
    if (journal.damage() != null && (manifest.hasBadEnd() || endsEarly)) {
      damage.add(manifest.describeEnd());
      return null;
    }
    return journal;
  }

  /** Takes damaged files of meta off the manifest, and returns the newest round in the others. */
  private long salvageMeta(Manifest manifest) throws IOException {
    List<Manifest.Table> all = MetaTables.newestFirst(manifest);
    List<Manifest.Table> intact = new ArrayList<>();
    List<Manifest.Table> damaged = new ArrayList<>();
    for (Manifest.Table table : all) {
      try {
        MetaTables.verify(manifest.pathOf(table.number()));
        intact.add(table);
      } catch (StoreException e) {
        note(e);
        damaged.add(table);
        hasOldRows = true;
      }
    }
    meta.rows().clear();
    for (int i = all.size() - 1; i >= 0 && !damaged.isEmpty(); i--) {
      Path file = manifest.pathOf(all.get(i).number());
      if (Files.exists(file)) {
        meta.read(FileContent.of(file).bytes());
      }
    }
    manifest.writeWithout(damaged);
    return MetaTables.flushedRound(directory, manifest, intact);
  }

  /**
   * Begins as early as the journal allows. A round sets rows without reading any, so it may be
   * applied again if all later rounds follow it.
   *
   * @param flushedRound too low if a file of meta is lost
   */
  private JournalScan scanAll(long flushedRound) throws IOException {
    JournalValidator whole = scan(0).trail();
    boolean joins =
        whole.highestRound() >= flushedRound
            && (hasOldRows || whole.lastSkippedRound() <= flushedRound);
    return scan(joins ? whole.lastSkippedRound() : flushedRound);
  }

  private JournalScan scan(long flushedRound) throws IOException {
    return Recovery.scan(directory, flushedRound, markedRound == null ? 0 : markedRound);
  }

  private void note(StoreException failure) {
    if (failure.reason() != Reason.CORRUPT) {
      throw failure;
    }
    damage.add(String.valueOf(failure.getMessage()));
  }

  /** Why rounds or votes may be missing; null if none is. */
  @Nullable String damage() {
    return damage.isEmpty() ? null : copies.withRealPaths(String.join("; ", damage));
  }

  /** Whether the rounds behind a gap may have been synced. */
  boolean doubtsEnd(JournalScan journal) {
    return markedRound == null || journal.damage() != null;
  }

  /** Whether a group's newest meta row may be gone. */
  boolean hasOldRows() {
    return hasOldRows;
  }

  /** The meta rows to write before the journal is replayed. */
  Map<Long, GroupMeta> metaRows() {
    return meta.rows();
  }
}
