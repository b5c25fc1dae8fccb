// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.partition.core.mirror.FetchPlan;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.broker.partition.core.mirror.MirrorEntry;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.TopicConfig;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.zip.CRC32C;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kafka's own classes write random logs, and read what the mirror makes of them. */
class MirrorEntriesTest {
  private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");

  private record Seen(long offset, long timeMs, ByteBuffer value, boolean isAborted) {}

  /**
   * A log with gaps, thinned and empty batches, and transactions of which some lack their commit
   * marker.
   */
  private static final class Log {
    final ByteBuffer bytes = ByteBuffer.allocate(1 << 15);
    final List<Seen> records = new ArrayList<>();
    final List<Fetched.Aborted> aborted = new ArrayList<>();
    final Map<Long, Boolean> willAbort = new HashMap<>();
    long end;

    Log(Random random, List<String> codecs) {
      for (int step = 0; step < 20; step++) {
        end += random.nextInt(5) > 0 ? 0 : random.nextBoolean() ? 3 : 3_000_000_000L;
        long producer = random.nextInt(3);
        if (random.nextInt(10) == 0) {
          DefaultRecordBatch.writeEmptyHeader(
              bytes,
              (byte) 2,
              9,
              (short) 0,
              0,
              end,
              end + 4,
              0,
              TimestampType.CREATE_TIME,
              5,
              false,
              false);
          end += 5;
        } else if (willAbort.containsKey(producer) && random.nextBoolean()) {
          boolean aborts = willAbort.remove(producer);
          if (aborts || random.nextBoolean() || step == 19) {
            var marker =
                new EndTransactionMarker(
                    aborts ? ControlRecordType.ABORT : ControlRecordType.COMMIT, 0);
            bytes.put(
                MemoryRecords.withEndTransactionMarker(end, 5, 0, producer, (short) 0, marker)
                    .buffer());
          }
          end++;
        } else {
          addBatch(random, producer, codecs.get(random.nextInt(codecs.size())));
        }
      }
    }

    private void addBatch(Random random, long producer, String codec) {
      if (producer > 0
          && willAbort.putIfAbsent(producer, random.nextBoolean()) == null
          && willAbort.get(producer)) {
        aborted.add(new Fetched.Aborted(producer, end));
      }
      boolean isStamped = random.nextInt(4) == 0;
      var builder =
          MemoryRecords.builder(
              ByteBuffer.allocate(1024),
              (byte) 2,
              Compression.of(codec).build(),
              isStamped ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
              end,
              77,
              producer,
              (short) 0,
              0,
              producer > 0,
              false,
              0);
      for (int count = 1 + random.nextInt(5); count > 0; count--) {
        end += random.nextInt(3) / 2;
        byte[] value = {(byte) random.nextInt()};
        long timeMs = 1 + random.nextInt(1_000);
        builder.appendWithOffset(end, timeMs, null, value);
        records.add(
            new Seen(
                end++,
                isStamped ? 77 : timeMs,
                ByteBuffer.wrap(value),
                willAbort.getOrDefault(producer, false)));
      }
      end += random.nextInt(3) / 2;
      builder.overrideLastOffset(end - 1);
      bytes.put(builder.build().buffer());
    }

    FetchPlan.Step copyFrom(long start) {
      var fetched =
          new Fetched.Records(
              new SourceRange(start, end, end),
              new ByteSlice(bytes.array(), 0, bytes.position()),
              aborted,
              "");
      return new FetchPlan(MirrorState.getDefaultInstance())
          .take(fetched, 1, TopicConfig.getDefaultInstance());
    }
  }

  /** Also checks that each entry continues the last, and that both ports would show the same. */
  private static List<Seen> read(List<MirrorEntry> entries) throws Exception {
    List<Seen> all = new ArrayList<>();
    long end = 0;
    for (MirrorEntry entry : entries.stream().filter(one -> one.batch() != null).toList()) {
      ByteSlice bytes = entry.batch().records();
      var stored =
          StoredBatches.read(
              StoredBatches.write(
                  new StoredBatches.Stored(
                      entry.firstOffset(),
                      9_999,
                      1,
                      bytes,
                      0,
                      entry.count(),
                      RecordForm.KAFKA,
                      ByteSlice.EMPTY,
                      ByteSlice.EMPTY,
                      0,
                      entry.fields(0),
                      entry.deltas())));
      RecordSet converted = RecordSet.parseFrom(ByteSlices.share(stored.plain().records()));
      assertThat(stored.fromOffset()).isEqualTo(end);
      int number = 0;
      for (var batch :
          MemoryRecords.readableRecords(
                  ByteBuffer.wrap(bytes.array(), bytes.offset(), bytes.length()).slice())
              .batches()) {
        batch.ensureValid();
        for (var record : batch) {
          assertThat(record.offset())
              .isGreaterThanOrEqualTo(end)
              .isEqualTo(stored.offsetOf(number));
          assertThat(converted.getRecords(number++).getTimestampMs())
              .isEqualTo(record.timestamp() == -1 ? 0 : record.timestamp());
          end = record.offset() + 1;
          if (!batch.isControlBatch()) {
            all.add(
                new Seen(
                    record.offset(),
                    record.timestamp(),
                    record.value(),
                    entry.stamp().getAborted()));
          }
        }
        assertThat(batch.nextOffset()).isEqualTo(end);
      }
    }
    return all;
  }

  @Test
  void theEntriesHaveTheSourcesRecordsAndFatesFromAnyStart() throws Exception {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      Log log = new Log(random, CODECS);
      long start = log.records.get(random.nextInt(log.records.size())).offset + random.nextInt(2);

      FetchPlan.Step step = log.copyFrom(start);

      assertThat(read(step.entries()))
          .as("seed " + seed)
          .isEqualTo(log.records.stream().filter(one -> one.offset >= start).toList());
      assertThat(step.state().getCopiedOffset()).isEqualTo(log.end);
    }
  }

  @Test
  void aBatchWithAWideZstandardWindowIsCompressedAnew() throws Exception {
    Log log = new Log(new Random(1), List.of("zstd"));
    byte[] value = {7};
    log.bytes.put(
        MemoryRecords.withRecords(
                log.end, Compression.zstd().level(20).build(), new SimpleRecord(5, value))
            .buffer());
    log.records.add(new Seen(log.end++, 5, ByteBuffer.wrap(value), false));

    assertThat(read(log.copyFrom(0).entries())).isEqualTo(log.records);
  }

  /** Most damage gets a fitting CRC, so that it reaches the later checks. */
  @Test
  @Tag("integration")
  void aDamagedAnswerGivesOnlyEntriesThatKafkaCanRead() throws Exception {
    int refused = 0;
    for (int seed = 0; seed < 3_000; seed++) {
      Random random = new Random(seed);
      Log log = new Log(random, List.of("none"));
      List<KafkaBatch> batches = KafkaBatch.split(log.bytes.array(), 0, log.bytes.position());
      KafkaBatch hit = batches.get(random.nextInt(batches.size()));
      log.bytes.array()[hit.arrayOffset() + random.nextInt(hit.sizeBytes())] ^=
          (byte) (1 << random.nextInt(8));
      CRC32C crc = new CRC32C();
      crc.update(hit.array(), hit.arrayOffset() + 21, hit.sizeBytes() - 21);
      log.bytes.putInt(hit.arrayOffset() + 17, (int) crc.getValue() + (seed % 10 == 0 ? 1 : 0));

      FetchPlan.Step step = log.copyFrom(0);

      assertThat(read(step.entries())).as("seed " + seed).allMatch(one -> one.offset < log.end);
      refused += MirrorCode.BAD_BATCH.isOf(step.note()) ? 1 : 0;
    }
    assertThat(refused).isGreaterThan(500);
  }
}
