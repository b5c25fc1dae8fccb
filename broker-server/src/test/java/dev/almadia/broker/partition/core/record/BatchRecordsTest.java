// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class BatchRecordsTest {
  private static final long APPEND_MS = 1_000_000;

  /** A record with the timestamp 0 gets none. */
  private static StoredBatches.Stored kafkaBatch(long... timestamps) {
    KafkaBatchWriter writer = new KafkaBatchWriter(KafkaRecords.NO_TIMESTAMP, Long.MAX_VALUE);
    for (long timeMs : timestamps) {
      assertThat(writer.maybeAdd(Record.newBuilder().setTimestampMs(timeMs).build())).isTrue();
    }
    return new StoredBatches.Stored(
        0,
        APPEND_MS,
        1,
        KafkaBatches.bytesOf(writer.finish()),
        0,
        timestamps.length,
        RecordForm.KAFKA,
        ByteSlice.EMPTY,
        ByteSlice.EMPTY,
        0,
        TransactionFields.NONE);
  }

  @Test
  void theHeaderGivesTheHighestTimeOfAUsualBatch() {
    assertThat(BatchRecords.highestTimeMs(kafkaBatch(APPEND_MS - 2, APPEND_MS - 5), APPEND_MS - 1))
        .hasValue(APPEND_MS - 2);
  }

  /** Otherwise replicas of different versions would roll different files. */
  @Test
  void aTimeFromTheHeaderIsAlwaysThatOfTheRecords() {
    List<Long> times =
        List.of(0L, -5L, 7L, APPEND_MS, APPEND_MS + 1, APPEND_MS + RecordTimes.AHEAD_MS_MAX + 1);
    for (long one : times) {
      for (long other : times) {
        StoredBatches.Stored batch = kafkaBatch(one, other);
        LongSummaryStatistics exact = new LongSummaryStatistics();
        BatchRecords.forEach(batch, (_, timeMs, _, _) -> exact.accept(timeMs));

        assertThat(BatchRecords.highestTimeMs(batch, exact.getMax()))
            .as("timestamps %d and %d", one, other)
            .isIn(OptionalLong.empty(), OptionalLong.of(exact.getMax()));
      }
    }
  }

  @Test
  void aTimeFromTwoEntryHeadersIsAlwaysThatOfTheRecords() {
    long farMs = APPEND_MS + RecordTimes.AHEAD_MS_MAX;
    List<Long> times = List.of(0L, -5L, 7L, APPEND_MS, APPEND_MS + 1, farMs, farMs + 1);
    int proven = 0;
    for (List<Long> given : Lists.cartesianProduct(times, times, times)) {
      RecordSet.Builder set = RecordSet.newBuilder();
      given.subList(0, 2).forEach(timeMs -> set.addRecordsBuilder().setTimestampMs(timeMs));
      ByteSlice bytes = ByteSlice.of(set.build().toByteArray());
      var sound = (RecordSetScanner.Scan.Sound) RecordSetScanner.scan(bytes);
      var produced =
          new ProducedBatch(
              bytes,
              2,
              0,
              sound.highestTimestampMs(),
              sound.someWithoutTimestamp(),
              RecordForm.PLAIN,
              sound.ids());
      var batch =
          new StoredBatches.Stored(
              0,
              APPEND_MS,
              1,
              bytes,
              0,
              2,
              RecordForm.PLAIN,
              ByteSlice.EMPTY,
              ByteSlice.EMPTY,
              0,
              TransactionFields.NONE);
      LongSummaryStatistics exact = new LongSummaryStatistics();
      BatchRecords.forEach(batch, (_, timeMs, _, _) -> exact.accept(timeMs));
      long logTimeMs = Math.max(given.get(2), produced.highestTimestampMs(APPEND_MS));

      OptionalLong found =
          BatchRecords.highestTimeMs(batch, header(1, 0, given.get(2)), header(2, 2, logTimeMs));
      assertThat(found).as("%s", given).isIn(OptionalLong.empty(), OptionalLong.of(exact.getMax()));
      assertThat(
              BatchRecords.highestTimeMs(
                  batch, header(1, 0, given.get(2)), header(3, 2, logTimeMs)))
          .isEmpty();
      proven += found.isPresent() ? 1 : 0;
    }
    assertThat(proven).isGreaterThan(50);
  }

  private static EntryHeader header(long index, long nextOffset, long timeMs) {
    return new EntryHeader(index, 1, EntryKind.DATA, nextOffset, timeMs, 0, 0);
  }
}
