// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.text.Units;
import dev.almadia.client.KeyHash;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.Record;
import java.util.List;
import java.util.function.Consumer;

/**
 * Places the records of an export. They keep their partitions if both topics have equally many.
 * Otherwise a key goes where its new records will go, and records without a key stay in order. One
 * thread.
 */
final class CopiedPartitions {
  private final int partitions;
  private final Consumer<String> warnings;
  private long moved;

  /** The partitions are those among which keys are hashed; a named producer's may be fewer. */
  CopiedPartitions(int partitions, Consumer<String> warnings) {
    this.partitions = partitions;
    this.warnings = warnings;
  }

  RecordInput.Item place(RecordInput.Item item) {
    RecordInput.Origin origin = item.copiedFrom();
    Record record = item.record();
    if (origin == null || item.partition() != null) {
      return item;
    }
    if (origin.partitions() == partitions) {
      return item.with(record, origin.partition());
    }
    if (!record.hasKey()) {
      return item.with(record, Math.floorMod(origin.partition(), partitions));
    }
    if (KeyHash.partition(record.getKey(), partitions) != origin.partition() && moved++ == 0) {
      warnings.accept(
          "warning: keys are about to go to other partitions than they had, where updates and tombstones of their old producers may miss them; to restore a backup, load it into an empty topic with as many partitions, or add --keep-partitions");
    }
    return item;
  }

  /** Returns remarks for the user, one sentence each. */
  List<String> remarks() {
    return moved == 0
        ? List.of()
        : List.of(
            Units.records(moved)
                + " changed partition, because keys decide the partition here; to keep the export's partitions, use --keep-partitions");
  }
}
