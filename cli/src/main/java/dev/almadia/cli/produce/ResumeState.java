// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import com.google.protobuf.ByteString;
import dev.almadia.client.KeyHash;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.ProducerPosition;
import dev.almadia.v1.Record;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the records that a named producer stored in earlier runs. The same input always sends the
 * same records to the same partitions, so a count per partition identifies the stored ones. One
 * thread.
 */
final class ResumeState {
  /** Changing this would make --resume skip the wrong records of an unfinished import. */
  private static final int SPREAD_LINES = 100;

  private final ByteString name;
  private final boolean spreads;
  private final long[] left;
  private final long records;

  /**
   * The partitions at the name's first run. All runs hash among them, or the counts would not match
   * the input.
   */
  private final int hashedAmong;

  private long leftOut;

  /**
   * Nothing left out yet.
   *
   * @param positions where each partition stands, ascending
   */
  ResumeState(String name, List<ProducerPosition> positions) {
    this.name = ByteString.copyFromUtf8(name);
    this.spreads = ImportNames.isOne(name);
    this.left = positions.stream().mapToLong(ProducerPosition::getLastSequence).toArray();
    this.hashedAmong =
        (int) positions.stream().filter(position -> !position.getAddedLater()).count();
    this.records = positions.stream().mapToLong(ProducerPosition::getLastSequence).sum();
  }

  int hashedAmong() {
    return hashedAmong;
  }

  /** Number of records that it sent before. */
  long records() {
    return records;
  }

  /** Number of records that were left out. */
  long leftOut() {
    return leftOut;
  }

  /**
   * The partition of a record. Without a key and a partition it is that of the producer's name. An
   * import goes by the record's id instead, or moves to the next partition every few lines.
   */
  int partition(RecordInput.Item item) {
    Integer named = item.partition();
    if (named != null) {
      return named;
    }
    Record record = item.record();
    if (record.hasKey()) {
      return KeyHash.partition(record.getKey(), hashedAmong);
    }
    if (spreads && !record.getRecordId().isEmpty()) {
      return KeyHash.partition(record.getRecordId(), hashedAmong);
    }
    long step = spreads ? item.number() / SPREAD_LINES : 0;
    return Math.floorMod(KeyHash.partition(name, hashedAmong) + step, hashedAmong);
  }

  /** Whether the next record for a partition is there already; counts it. */
  boolean isThere(int partition) {
    if (partition < 0 || partition >= left.length || left[partition] == 0) {
      return false;
    }
    left[partition]--;
    leftOut++;
    return true;
  }

  /** How many of the next records for a partition are there already. */
  long there(@Nullable Integer partition) {
    return partition == null || partition < 0 || partition >= left.length ? 0 : left[partition];
  }
}
