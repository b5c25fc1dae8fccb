// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Progress;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads the whole input and sends none of it. One thread. */
final class InputCheck {
  private static final int PROGRESS_EVERY_RECORDS = 256;

  private final TopicRules rules;
  private final CopiedPartitions copies;
  private final @Nullable AtomicInput together;
  private final boolean encodesValues;
  private final AtomicLong records = new AtomicLong();
  private final CRC32C crc = new CRC32C();

  InputCheck(Topic topic, boolean isOneBatch, boolean encodesValues, Consumer<String> warnings) {
    this.rules = new TopicRules(topic, isOneBatch);
    this.copies = new CopiedPartitions(topic.getPartitions(), warnings);
    this.together = isOneBatch ? new AtomicInput(topic.getPartitions()) : null;
    this.encodesValues = encodesValues;
  }

  /** Throws a {@link RefusedLineException} at the first bad line. */
  void run(InputPass pass, JobOptions jobs, Console console, Progress progress) throws IOException {
    pass.forEach(item -> {
      addToChecksum(item);
      RecordInput.Item placed = copies.place(jobs.complete(item, console));
      if (together != null) {
        together.add(placed);
      }
      rules.check(placed);
      if (records.incrementAndGet() % PROGRESS_EVERY_RECORDS == 0) {
        progress.update();
      }
      return true;
    });
  }

  /**
   * Covers what the options make of a line. It leaves out what may differ in a later run with the
   * same options: the delivery time, the topic's number of partitions, and a value's latest schema.
   */
  private void addToChecksum(RecordInput.Item item) {
    Record record = item.record();
    byte[] bytes = (encodesValues ? record.toBuilder().clearValue().build() : record).toByteArray();
    RecordInput.Origin origin = item.copiedFrom();
    crc.update(
        ByteBuffer.allocate(Long.BYTES + 3 * Integer.BYTES)
            .putLong(item.number())
            .putInt(Objects.requireNonNullElse(item.partition(), -1))
            .putInt(origin == null ? -1 : origin.partition())
            .putInt(bytes.length)
            .array());
    crc.update(bytes);
  }

  /** How many records have passed. Any thread. */
  long records() {
    return records.get();
  }

  /** The checksum of the input's bytes and of the records that they became. */
  int checksum(InputBytes bytes) {
    return 31 * bytes.checksum() + (int) crc.getValue();
  }
}
