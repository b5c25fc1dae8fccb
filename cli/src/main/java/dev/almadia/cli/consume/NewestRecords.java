// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.client.ReadRecord;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Keeps the newest records of several partitions by append time, and preserves the order within
 * each partition. Pure.
 */
final class NewestRecords {
  private static final Comparator<Placed> ORDER =
      Comparator.comparingLong(Placed::appendTimeMs)
          .thenComparingInt(placed -> placed.record().partition())
          .thenComparingLong(placed -> placed.record().offset());

  private final long recordsMax;
  private final TreeSet<Placed> newest = new TreeSet<>(ORDER);

  /** Latest append time of each partition. */
  private final Map<Integer, Long> latestMs = new HashMap<>();

  private long bytes;

  /** A record with the time that it counts with: never before that of an earlier offset. */
  private record Placed(long appendTimeMs, ReadRecord record) {}

  NewestRecords(long recordsMax) {
    this.recordsMax = recordsMax;
  }

  /** Takes the next record of its partition. */
  void add(ReadRecord record) {
    long timeMs = latestMs.merge(record.partition(), record.appendTimeMs(), Math::max);
    if (newest.add(new Placed(timeMs, record))) {
      bytes += record.record().getSerializedSize();
    }
    if (newest.size() > recordsMax) {
      // As many are newer, so whatever comes, this one is not wanted.
      Placed oldest = newest.pollFirst();
      bytes -= oldest == null ? 0 : oldest.record().record().getSerializedSize();
    }
  }

  /** Size of the records that are kept. */
  long bytes() {
    return bytes;
  }

  /** Returns the records, oldest first. */
  List<ReadRecord> inOrder() {
    return newest.stream().map(Placed::record).toList();
  }
}
