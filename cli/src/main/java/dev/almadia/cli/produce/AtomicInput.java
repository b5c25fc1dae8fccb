// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Units;
import dev.almadia.client.KeyHash;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.Record;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** Collects the whole input into one batch for one partition. One thread. */
final class AtomicInput {
  private static final int BYTES_MAX = 10 << 20;
  private static final int FRAME_BYTES = 6;

  private final int partitions;
  private final List<Record> records = new ArrayList<>();
  private final List<Long> lineNumbers = new ArrayList<>();
  private @Nullable Integer partition;
  private long bytes;

  AtomicInput(int partitions) {
    this.partitions = partitions;
  }

  /**
   * Takes one more record.
   *
   * @throws CliException if it cannot be in one batch with those before
   */
  void add(RecordInput.Item item) {
    Record record = item.record();
    bytes += record.getSerializedSize() + FRAME_BYTES;
    if (bytes > BYTES_MAX) {
      throw refused("the input is above " + Units.bytes(BYTES_MAX) + " with line " + item.number());
    }
    Integer belongs = item.partition();
    if (belongs == null && record.hasKey()) {
      belongs = KeyHash.partition(record.getKey(), partitions);
    }
    if (belongs != null && partition != null && !belongs.equals(partition)) {
      throw refused(
          "the record in line "
              + item.number()
              + (" belongs to partition " + belongs + ", others to " + partition)
              + " (-p N puts all into one)");
    }
    partition = belongs == null ? partition : belongs;
    records.add(record);
    lineNumbers.add(item.number());
  }

  private static CliException refused(String why) {
    return new CliException(
        ExitCode.FAILED,
        "--atomic needs one batch of one partition: " + why + "; nothing was sent");
  }

  List<Record> records() {
    return records;
  }

  /** The line of each of them. */
  List<Long> lineNumbers() {
    return lineNumbers;
  }

  /** Where they belong; chance decides if nothing else does. */
  int partition() {
    Integer chosen = partition;
    return chosen == null ? ThreadLocalRandom.current().nextInt(partitions) : chosen;
  }
}
