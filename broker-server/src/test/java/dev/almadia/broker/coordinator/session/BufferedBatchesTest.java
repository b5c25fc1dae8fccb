// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.internal.v1.OpaqueStoredBatch;
import org.junit.jupiter.api.Test;

class BufferedBatchesTest {
  private static final long ALL = Long.MAX_VALUE;

  /** Ten records at 0, ten at 10, and ten at 25: what is between was left out. */
  private static BufferedBatches held() {
    return new BufferedBatches(
        OpaqueFetchResponse.newBuilder()
            .addBatches(batch(0))
            .addBatches(batch(10))
            .addBatches(batch(25))
            .setNextOffset(40)
            .build(),
        PooledBuffers.NONE);
  }

  private static ByteString batch(long firstOffset) {
    return OpaqueStoredBatch.newBuilder()
        .setFirstOffset(firstOffset)
        .setRecords(ByteString.copyFrom(new byte[100]))
        .setRecordCount(10)
        .build()
        .toByteString();
  }

  @Test
  void givesAllThatFitsAtOnce() {
    BufferedBatches held = held();
    long bytes = held.bytes();

    BufferedBatches.Piece piece = held.take(30, ALL);

    assertThat(piece.batches()).containsExactly(batch(0), batch(10), batch(25));
    assertThat(piece.records()).isEqualTo(30);
    assertThat(piece.bytes()).isEqualTo(bytes);
    assertThat(piece.nextOffset()).isEqualTo(40);
    assertThat(held.isEmpty()).isTrue();
    assertThat(held.bytes()).isZero();
  }

  @Test
  void nothingIsMissingBetweenPieces() {
    BufferedBatches held = held();

    BufferedBatches.Piece first = held.take(11, ALL);
    BufferedBatches.Piece second = held.take(ALL, 1);

    assertThat(first.batches()).containsExactly(batch(0), batch(10));
    assertThat(first.recordsEnd()).isEqualTo(20);
    assertThat(first.nextOffset()).isEqualTo(25);
    assertThat(second.batches()).containsExactly(batch(25));
    assertThat(second.recordsEnd()).isEqualTo(35);
    assertThat(second.nextOffset()).isEqualTo(40);
  }

  @Test
  void aBatchThatIsTooLargeIsGivenAlone() {
    BufferedBatches.Piece piece = held().take(1, 1);

    assertThat(piece.batches()).hasSize(1);
    assertThat(piece.records()).isEqualTo(10);
  }
}
