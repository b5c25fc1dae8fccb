// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.file.Files;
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
  private Map<Long, byte[]> metaRows = Map.of();
  private boolean hasOldRows;

  /** Null if the synced mark is damaged. */
  private @Nullable Long markedRound;

  StoreSalvage(DataDirectory directory, RepairFiles copies) {
    this.directory = directory;
    this.copies = copies;
  }

  /** Makes the copy, and returns the journal from the first round that it may lack. */
  JournalScan run(StoreOptions options) throws IOException, RocksDBException {
    FileAccess.check(directory);
    TwinFiles.checkNone(Recovery.journalOf(directory));
    copies.copyStore();
    try {
      markedRound = SyncedMark.read(Recovery.markOf(directory), Recovery.incarnationOf(directory));
    } catch (StoreException e) {
      note(e);
    }
    JournalScan journal = tryManifest();
    if (journal == null) {
      // The store is copied again, because the rebuild needs the manifest as it was found.
      copies.copyStore();
      List<String> unusable = ManifestRebuild.run(copies.storeCopy(), options);
      damage.add(
          "the manifest is rebuilt from the table files"
              + (unusable.isEmpty() ? "" : ", without the unfinished or damaged " + unusable));

      // The whole journal is replayed, because a crash may have left a flush with the files of only
      // some families.
      journal = scanAll(salvageMeta(RocksManifest.read(copies.storeCopy())));
      hasOldRows |= !unusable.isEmpty();
    }
    if (journal.damage() != null) {
      damage.add(journal.damage());
    }
    return journal;
  }

  /** Returns null if the manifest must be rebuilt. */
  private @Nullable JournalScan tryManifest() throws IOException {
    RocksManifest manifest;
    try {
      manifest = RocksManifest.read(copies.storeCopy());
    } catch (StoreException e) {
      note(e);
      return null;
    }
    MetaTables meta = salvageMeta(manifest);
    JournalScan journal = hasOldRows ? scanAll(meta) : scan(meta.flushedRound());
    // The manifest is rebuilt if it may have lost table files, because those may hold the rounds
    // that the journal lacks.
    boolean endsEarly = journal.lastRound() == meta.flushedRound() && manifest.mayLackChanges();
    if (journal.damage() != null && (manifest.hasBadEnd() || endsEarly)) {
      damage.add(manifest.describeEnd());
      return null;
    }
    return journal;
  }

  /**
   * Takes the files of meta off the manifest, because RocksDB may refuse them. Their rows are
   * written anew.
   */
  private MetaTables salvageMeta(RocksManifest manifest) throws IOException {
    MetaTables meta = new MetaTables(directory, manifest);
    StoreException loss = meta.loss();
    if (loss != null) {
      note(loss);
      hasOldRows = true;
    }
    metaRows = meta.rows();
    manifest.writeWithout(
        manifest.tables().stream()
            .filter(table ->
                table.family() == RocksFiles.META
                    || Files.notExists(manifest.pathOf(table.number())))
            .toList());
    return meta;
  }

  /**
   * Scans the journal from its earliest usable round. A round sets rows without reading any, so it
   * may be applied again if all later rounds follow it.
   */
  private JournalScan scanAll(MetaTables meta) throws IOException {
    long flushedRound = meta.flushedRound();
    JournalValidator whole = scan(0).trail();
    boolean joins =
        whole.highestRound() >= flushedRound
            && (meta.lacksStamp() || whole.lastSkippedRound() <= flushedRound);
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

  /** Words a failure of the copy for the operator. */
  StoreException explain(StoreException failure) {
    String what = copies.withRealPaths(String.valueOf(failure.getMessage()));
    return damage.isEmpty() && StoreErrors.damagedTable(failure) != 0
        ? new StoreException(
            Reason.IO, what + "; start the broker, which repairs table files itself", failure)
        : new StoreException(failure.reason(), what, failure);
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
  Map<Long, byte[]> metaRows() {
    return metaRows;
  }
}
