// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The table files of the family {@code meta}, read while the store is closed. They are few and
 * small.
 */
final class MetaTables {
  /**
   * By group: its newest readable row. While the files are read, an empty one stands for a
   * deletion.
   */
  private final Map<Long, byte[]> rows = new TreeMap<>();

  private @Nullable RoundStamp stamp;
  private @Nullable StoreException loss;
  private boolean lacksStamp;

  /**
   * Reads all rows that a checksum proves.
   *
   * @throws StoreException WRONG_DIRECTORY
   */
  MetaTables(DataDirectory directory, RocksManifest manifest) throws IOException {
    for (RocksManifest.Table table : newestFirst(manifest)) {
      Path file = manifest.pathOf(table.number());
      TableFile content =
          new TableFile(
              file,
              RocksFiles.META,
              TableBounds.userKey(table.smallest()),
              TableBounds.userKey(table.largest()));
      for (TableFile.Gap gap : content.<IOException>scan(this::take)) {
        lacksStamp |= stamp == null && gap.holds(Keys.round());
        loss = loss == null ? lossOf(file, gap) : loss;
      }
    }
    rows.values().removeIf(row -> row.length == 0);
    if (stamp != null && stamp.incarnation() != Recovery.incarnationOf(directory)) {
      throw new StoreException(
          Reason.WRONG_DIRECTORY,
          "local storage in " + directory.path() + " was made for another directory");
    }
  }

  /** The files of meta, ordered so that the first one with a key has its newest row. */
  static List<RocksManifest.Table> newestFirst(RocksManifest manifest) {
    return manifest.tables().stream()
        .filter(table -> table.family() == RocksFiles.META)
        .sorted(
            Comparator.comparingInt(RocksManifest.Table::level)
                .thenComparingLong(table -> -table.lastSequence()))
        .toList();
  }

  private void take(byte[] key, byte @Nullable [] value) {
    if (Keys.isGroup(key)) {
      rows.putIfAbsent(Keys.groupOfMeta(key), value == null ? new byte[0] : value);
    } else if (stamp == null && value != null && Arrays.equals(key, Keys.round())) {
      stamp = RoundStamp.decode(ByteBuffer.wrap(value));
    }
  }

  private static StoreException lossOf(Path file, TableFile.Gap gap) {
    boolean isUnreadable = gap.unreadPosition() >= 0;
    return FileContent.damage(
        "local storage does not open without its terms and votes: "
            + (isUnreadable
                ? FileContent.refusal(file, gap.unreadPosition())
                : file + " is damaged or missing"),
        isUnreadable);
  }

  /** The newest round in the files; 0 if there is none. */
  long flushedRound() {
    return stamp == null ? 0 : stamp.round();
  }

  /** Whether the flushed round may be too low, because its newest row is lost. */
  boolean lacksStamp() {
    return lacksStamp;
  }

  /** Names a file that has lost rows; null if none has. */
  @Nullable StoreException loss() {
    return loss;
  }

  Map<Long, byte[]> rows() {
    return rows;
  }
}
