// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Logs in which one record's timestamp was given in microseconds. */
class TimeLookupTest {
  private static final long START = 1_790_000_000_000L;
  private static final long MINUTE = 60_000;
  private static final int BATCHES = 3000;

  private final MemoryLog log = new MemoryLog();

  /** Of batches with two records; the first one has no timestamp, unless both are old events. */
  private static final class MemoryLog implements TimeLookup.Log {
    private static final ByteString VALUE = ByteString.copyFrom(new byte[8 << 10]);

    private final List<Entry> entries = new ArrayList<>();
    private long firstIndex = 1;
    private long highestMs;
    private long readBytes;

    private void append(long appendMs, long timestampMs) {
      long firstMs = timestampMs < appendMs ? timestampMs : 0;
      byte[] set =
          RecordSet.newBuilder()
              .addRecords(Record.newBuilder().setValue(VALUE).setTimestampMs(firstMs))
              .addRecords(Record.newBuilder().setValue(VALUE).setTimestampMs(timestampMs))
              .build()
              .toByteArray();
      long index = entries.size() + 1L;
      byte[] payload =
          StoredBatches.write(
              new StoredBatches.Stored(
                  2 * (index - 1),
                  appendMs,
                  1,
                  ByteSlice.of(set),
                  0,
                  2,
                  false,
                  ByteSlice.EMPTY,
                  ByteSlice.EMPTY,
                  0));
      // As brokers of the first version did.
      highestMs = Math.max(highestMs, Math.max(appendMs, timestampMs));
      EntryDraft draft = new EntryDraft(EntryKind.DATA, 2 * index, highestMs, payload);
      entries.add(Entry.seal(1, new EntryId(1, index), draft));
    }

    @Override
    public long indexOfTime(long timestampMs) {
      return entries.stream()
          .filter(entry -> entry.index() >= firstIndex)
          .filter(entry -> entry.header().maxTimestampMs() >= timestampMs)
          .mapToLong(Entry::index)
          .findFirst()
          .orElse(entries.size() + 1L);
    }

    @Override
    public long indexOfOffset(long offset) {
      return offset / 2 + 1;
    }

    @Override
    public List<Entry> entries(long index, long bytesMax) {
      List<Entry> found = new ArrayList<>();
      long bytes = 0;
      for (long i = index; i <= entries.size() && (found.isEmpty() || bytes < bytesMax); i++) {
        Entry entry = entries.get((int) i - 1);
        bytes += entry.costBytes();
        found.add(entry);
      }
      readBytes += bytes;
      return found;
    }

    @Override
    public StoredBatches.Stored plain(StoredBatches.Stored batch) {
      return batch;
    }
  }

  private void fill(int wrongBatch) {
    for (int batch = 0; batch < BATCHES; batch++) {
      long appendMs = START + batch * MINUTE;
      log.append(appendMs, batch == wrongBatch ? appendMs * 1000 : appendMs);
    }
  }

  private long offsetOf(long timestampMs) {
    log.readBytes = 0;
    return new TimeLookup(log, BATCHES, 2 * (log.firstIndex - 1), 2 * BATCHES, timestampMs)
        .offset();
  }

  @Test
  void itIsPassedOver() {
    fill(100);

    assertThat(offsetOf(START + 50 * MINUTE)).isEqualTo(100);
    assertThat(offsetOf(START + 2000 * MINUTE)).isEqualTo(4000);
    assertThat(offsetOf(START + 1999 * MINUTE + 1)).isEqualTo(4000);
    assertThat(offsetOf(START + BATCHES * MINUTE)).isEqualTo(2 * BATCHES);
  }

  @Test
  void alsoWhenItIsGoneTheLogIsSearchedAndNotRead() {
    fill(100);
    log.firstIndex = 500;

    assertThat(offsetOf(START + 2500 * MINUTE)).isEqualTo(5000);
    assertThat(log.readBytes).isLessThan(3 << 20);
    assertThat(offsetOf(START)).isEqualTo(998);
    assertThat(log.readBytes).isLessThan(3 << 20);
  }

  /** Events of long ago, which nobody can search for by the time of their append. */
  @Test
  void whereASearchIsOfNoUseTheAnswerIsAPlaceBeforeTheRecord() {
    log.append(START, START * 1000);
    for (int batch = 1; batch < BATCHES; batch++) {
      log.append(START, START - (BATCHES - batch) * MINUTE);
    }
    log.firstIndex = 2;

    assertThat(offsetOf(START - MINUTE)).isBetween(1000L, 2L * BATCHES - 2);
    assertThat(log.readBytes).isLessThan(12 << 20);
  }
}
