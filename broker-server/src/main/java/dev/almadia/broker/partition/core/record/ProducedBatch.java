// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.CodecException;
import dev.almadia.v1.Codec;

/**
 * A batch that was checked and may be appended.
 *
 * @param records the records in their form
 * @param count number of records, at least 1
 * @param crc32c checksum of records, or of the data of the compressed ones
 * @param highestTimestampMs highest timestamp given, Long.MIN_VALUE if none is
 * @param someWithoutTimestamp some record has none, so the append time counts for it
 * @param form the encoding of the records, as they came
 * @param ids of its records, or that nobody read them
 */
public record ProducedBatch(
    ByteSlice records,
    int count,
    int crc32c,
    long highestTimestampMs,
    boolean someWithoutTimestamp,
    RecordForm form,
    RecordIds ids) {
  /** Whether the records are CompressedRecords. */
  public boolean compressed() {
    return form == RecordForm.COMPRESSED;
  }

  /** Upper bound of the records' times if the batch is appended at this time. */
  public long highestTimestampMs(long appendTimeMs) {
    long given = RecordTimes.highest(highestTimestampMs, appendTimeMs);
    return someWithoutTimestamp ? Math.max(given, appendTimeMs) : given;
  }

  /**
   * Makes a batch from a plain {@link KeySplitter} part. It is recompressed with this batch's
   * codec, if any: the producer chose it, and the topic may require it.
   */
  public ProducedBatch part(KeySplitter.Part part) {
    if (part.recordIndexes().length == count) {
      return this;
    }
    boolean readsIds = ids.isRead();
    if (!(RecordSetScanner.scan(part.bytes(), readsIds)
        instanceof RecordSetScanner.Scan.Sound sound)) {
      throw new IllegalStateException("a part of a sound set is unsound");
    }
    ByteSlice content = part.bytes();
    ByteSlice checked = content;
    if (compressed()) {
      Codec codec = CompressedSet.readChecked(records).codec();
      content = CompressedSet.compress(codec, part.bytes(), sound.count());
      checked = CompressedSet.readChecked(content).data();
    }
    return new ProducedBatch(
        content,
        sound.count(),
        checked.crc32c(),
        sound.highestTimestampMs(),
        sound.someWithoutTimestamp(),
        form,
        sound.ids());
  }

  /**
   * Some of its records, compressed as they are.
   *
   * @param numbers which, ascending, at least one
   */
  public ProducedBatch only(int[] numbers) {
    return part(new KeySplitter.Part(0, RecordRanges.pick(plainRecords(), numbers), numbers));
  }

  /** Returns the batch with its record ids read. */
  public ProducedBatch withIds() {
    if (ids.isRead()) {
      return this;
    }
    if (!(RecordSetScanner.scan(plainRecords(), true)
        instanceof RecordSetScanner.Scan.Sound sound)) {
      throw new IllegalStateException("a sound set is unsound");
    }
    return with(sound.ids());
  }

  /** Returns the batch with other record ids to be remembered. */
  public ProducedBatch with(RecordIds other) {
    return new ProducedBatch(
        records, count, crc32c, highestTimestampMs, someWithoutTimestamp, form, other);
  }

  /**
   * Its records from number {@code first} on, of which there is at least one. Compressed records
   * cannot be split, Kafka batches only between two of them.
   */
  public ProducedBatch from(int first) {
    if (form == RecordForm.KAFKA) {
      return KafkaBatches.skip(this, first);
    }
    if (compressed()) {
      throw new IllegalStateException("compressed records are whole");
    }
    ByteSlice rest = RecordRanges.range(records, first, count, records.length()).bytes();
    if (!(RecordSetScanner.scan(rest) instanceof RecordSetScanner.Scan.Sound sound)) {
      throw new IllegalStateException("a part of a sound set is unsound");
    }
    return new ProducedBatch(
        rest,
        sound.count(),
        rest.crc32c(),
        sound.highestTimestampMs(),
        sound.someWithoutTimestamp(),
        form,
        ids.from(first));
  }

  /** Its records, a serialized RecordSet; inflated if it is compressed. */
  public ByteSlice plainRecords() {
    if (form == RecordForm.PLAIN) {
      return records;
    }
    try {
      return CompressedSet.readChecked(records).inflate();
    } catch (CodecException e) {
      throw new IllegalStateException("a checked batch cannot be inflated", e);
    }
  }
}
