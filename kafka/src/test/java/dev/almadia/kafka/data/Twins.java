// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The same records in both protocols. Kafka's side is written and read by kafka-clients alone. */
final class Twins {
  static final long TIME_MS = 1_700_000_000_000L;

  private Twins() {}

  /** Null, empty and long keys and values, repeated headers, and times in any order. */
  static List<Record> random(Random random, int count) {
    List<Record> records = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Record.Builder record =
          Record.newBuilder()
              .setTimestampMs(random.nextInt(9) == 0 ? 1 : TIME_MS + random.nextInt());
      if (random.nextInt(4) > 0) {
        record.setKey(bytes(random));
      }
      if (random.nextInt(4) > 0) {
        record.setValue(bytes(random));
      }
      for (int headers = random.nextInt(4); headers > 0; headers--) {
        Header.Builder header =
            Header.newBuilder().setKey(List.of("", "a", "größe").get(random.nextInt(3)));
        record.addHeaders(
            random.nextInt(3) == 0 ? header.setValueIsNull(true) : header.setValue(bytes(random)));
      }
      records.add(record.build());
    }
    return records;
  }

  /** Noise that repeats, so that codecs use literals and copies of all lengths. */
  private static ByteString bytes(Random random) {
    byte[] bytes = new byte[List.of(0, 1, 5, 63, 64, 300, 3_000).get(random.nextInt(7))];
    random.nextBytes(bytes);
    int period = 1 << random.nextInt(12);
    for (int i = period; i < bytes.length; i++) {
      bytes[i] = bytes[i - period];
    }
    return ByteString.copyFrom(bytes);
  }

  static RecordSet set(List<Record> records) {
    return RecordSet.newBuilder().addAllRecords(records).build();
  }

  static MemoryRecords batch(CompressionType codec, List<Record> records) {
    return MemoryRecords.withRecords(
        Compression.of(codec).build(), simple(records).toArray(SimpleRecord[]::new));
  }

  static List<SimpleRecord> simple(List<Record> records) {
    return records.stream().map(Twins::simple).toList();
  }

  private static SimpleRecord simple(Record record) {
    return new SimpleRecord(
        record.getTimestampMs(),
        record.hasKey() ? record.getKey().toByteArray() : null,
        record.hasValue() ? record.getValue().toByteArray() : null,
        record.getHeadersList().stream()
            .map(header ->
                new RecordHeader(
                    header.getKey(),
                    header.getValueIsNull() ? null : header.getValue().toByteArray()))
            .toArray(RecordHeader[]::new));
  }

  /** Reads as a consumer does, with the check of each CRC. */
  static List<SimpleRecord> read(MemoryRecords batches) {
    List<SimpleRecord> records = new ArrayList<>();
    for (MutableRecordBatch batch : batches.batches()) {
      batch.ensureValid();
      batch.forEach(record -> records.add(new SimpleRecord(record)));
    }
    return records;
  }

  static byte[] bytesOf(MemoryRecords batches) {
    return ByteString.copyFrom(batches.buffer()).toByteArray();
  }
}
