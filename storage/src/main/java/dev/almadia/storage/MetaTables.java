// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/**
 * Reads the table files of the family {@code meta} while the store is closed. They are few and
 * small.
 */
final class MetaTables {
  private MetaTables() {}

  /** Of two files with the same key, the earlier one has the newer row. */
  static List<Manifest.Table> newestFirst(Manifest manifest) {
    return manifest.tables().stream()
        .filter(table -> table.family() == RocksFiles.META)
        .sorted(
            Comparator.comparingInt(Manifest.Table::level)
                .thenComparingLong(table -> -table.lastSequence()))
        .toList();
  }

  /**
   * The newest round in these files; 0 if there is none.
   *
   * @throws StoreException CORRUPT, WRONG_DIRECTORY or IO
   */
  static long flushedRound(
      DataDirectory directory, Manifest manifest, List<Manifest.Table> newestFirst) {
    for (Manifest.Table table : newestFirst) {
      RoundStamp stamp = stampIn(manifest.pathOf(table.number()));
      if (stamp != null) {
        if (stamp.incarnation() != Recovery.incarnationOf(directory)) {
          throw new StoreException(
              Reason.WRONG_DIRECTORY,
              "the store in " + directory.path() + " was made for another directory");
        }
        return stamp.round();
      }
    }
    return 0;
  }

  private static @Nullable RoundStamp stampIn(Path file) {
    RocksLibrary.load();
    try (Options options = new Options();
        ReadOptions reading = new ReadOptions();
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(file.toString());
      try (SstFileReaderIterator rows = reader.newIterator(reading)) {
        rows.seekToFirst();
        rows.status();
        return rows.isValid() && Arrays.equals(rows.key(), Keys.round())
            ? RoundStamp.decode(ByteBuffer.wrap(rows.value()))
            : null;
      }
    } catch (RocksDBException e) {
      throw Recovery.doesNotOpen(file, e);
    }
  }

  /**
   * Checks every block of a file.
   *
   * @throws StoreException CORRUPT or IO
   */
  static void verify(Path file) {
    RocksLibrary.load();
    try (Options options = new Options();
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(file.toString());
      reader.verifyChecksum();
    } catch (RocksDBException e) {
      throw Recovery.doesNotOpen(file, e);
    }
  }
}
