// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import dev.almadia.v1.StoredBatch;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damaged copies of a segment with six batches of one record, in two blocks. */
class SegmentSalvageTest {
  private static final int BATCHES = 6;
  private static final int BLOCK_BYTES = 190;

  /** The position after each batch. */
  private final List<Integer> ends = new ArrayList<>();

  private Segment segment;
  private byte[] file;

  @BeforeEach
  void writeWithAnIndexChecksum() {
    write(true);
  }

  private void write(boolean hasIndexChecksum) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    SegmentWriter writer =
        new SegmentWriter(
            bytes -> out.write(bytes.array(), bytes.offset(), bytes.length()), BLOCK_BYTES, true);
    ends.clear();
    for (int offset = 0, end = 0; offset < BATCHES; offset++) {
      var batch =
          StoredBatch.newBuilder()
              .setFirstOffset(offset)
              .setAppendTimeMs(7)
              .setTerm(3)
              .setRecordCount(1)
              .setTransactionId(offset % 2 == 0 ? "" : "1a2b");
      batch
          .getProducerBuilder()
          .setProducerId("shop")
          .setEpoch(300)
          .addRangesBuilder()
          .setFirstSequence(offset + 1L)
          .setLastSequence(offset + 1L)
          .setRecordCount(1);
      batch
          .getRecordsBuilder()
          .addRecordsBuilder()
          .setKey(ByteString.copyFromUtf8("key " + offset))
          .setTimestampMs(9);
      byte[] bytes =
          batch
              .setCrc32C(ByteSlice.of(batch.getRecords().toByteArray()).crc32c())
              .build()
              .toByteArray();
      writer.add(ByteSlice.of(bytes), false);
      end += SegmentIndex.BATCH_HEAD_BYTES + bytes.length;
      ends.add(end);
    }
    if (hasIndexChecksum) {
      writer.addIndexChecksum();
    }
    segment = writer.finish().build();
    file = out.toByteArray();
  }

  private byte[] flipped(int at, int bit) {
    byte[] copy = file.clone();
    copy[at] ^= (byte) (1 << bit);
    return copy;
  }

  private byte[] zeroed(int from, int to) {
    byte[] copy = file.clone();
    Arrays.fill(copy, from, to, (byte) 0);
    return copy;
  }

  private SegmentSalvage.Result salvage(byte[]... copies) {
    SegmentSalvage salvage = new SegmentSalvage(segment, BLOCK_BYTES, bytes -> {});
    while (salvage.wanted() != null) {
      SegmentSalvage.Part part = salvage.wanted();
      salvage.take(
          Stream.of(copies)
              .map(copy ->
                  Arrays.copyOfRange(copy, part.position(), part.position() + part.length()))
              .toList());
    }
    return salvage.finish("");
  }

  @Test
  void aWrongBitCostsExactlyItsBatch() {
    for (int at = 0, batch = 0; at < ends.get(BATCHES - 1); at++) {
      batch += at == ends.get(batch) ? 1 : 0;
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        Segment made = salvage(flipped(at, bit)).segment();
        assertThat(made.getLostList())
            .as("bit %d of byte %d", bit, at)
            .containsExactly(LostRanges.of(batch, batch + 1L, 9));
        assertThat(made.getRecords()).isEqualTo(BATCHES - 1);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aWrongBitInAnIndexOrTheFooterCostsNothing(boolean hasIndexChecksum) {
    write(hasIndexChecksum);
    for (int at = ends.get(BATCHES - 1); at < file.length; at++) {
      assertThat(salvage(flipped(at, 0)).segment()).as("byte %d", at).isEqualTo(segment);
    }
  }

  @Test
  void twoCopiesHealDifferentBatchesOfABlock() {
    for (int at = 0; at < ends.get(0); at++) {
      assertThat(salvage(flipped(at, 0), flipped(ends.get(0) + at, 0)).isOriginal()).isTrue();
    }
  }

  @Test
  void threeCopiesHealDifferentBytesOfABatch() {
    assertThat(salvage(flipped(30, 0), flipped(31, 0), flipped(32, 0)).isOriginal()).isTrue();
  }

  @Test
  void aZeroedEndCostsOnlyTheBatchesInIt() {
    for (int end : List.of(ends.get(BATCHES - 1), file.length)) {
      for (int at = 0, batch = 0; at < ends.get(BATCHES - 1); at++) {
        batch += at == ends.get(batch) ? 1 : 0;
        assertThat(salvage(zeroed(at, end)).unreadable())
            .as("bytes %d to %d", at, end)
            .containsExactly(LostRanges.of(batch, BATCHES, 9));
      }
    }
  }

  @Test
  void aBatchWithAZeroedEndIsTakenFromAnotherCopy() {
    for (int at = ends.get(0); at < ends.get(1); at++) {
      assertThat(salvage(zeroed(at, file.length), flipped(30, 0)).isOriginal())
          .as("byte %d", at)
          .isTrue();
    }
  }

  @Test
  void withoutACopyTheWholeRangeIsLost() {
    assertThat(salvage().unreadable()).containsExactly(LostRanges.of(0, BATCHES, 9));
  }
}
