// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.internal.v1.KafkaFileRange;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckedPiecesTest {
  private static final CheckedPieces.Log LOG = new CheckedPieces.Log(7, 1, 1);
  private static final int BYTES = 100;
  private long nowNanos;
  private Path file = Path.of("payloads");
  private boolean isCached = true;
  private final CheckedPieces checked =
      new CheckedPieces(() -> nowNanos, 8 * 5 * BYTES, (path, ranges) -> isCached);

  /** Adds pieces of ten records each, from offset 0. */
  private void add(int pieces) {
    for (long piece = 0; piece < pieces; piece++) {
      checked.add(
          LOG,
          10 * piece,
          10 * piece + 10,
          10,
          new PooledBuffers.Place(() -> file, piece * BYTES, BYTES));
    }
  }

  private CheckedPieces.Run from(long offset) {
    return checked.find(LOG, new Scan.Range(offset, 0, Long.MAX_VALUE));
  }

  @Test
  void aRunEndsWithTheLastPieceThatFits() {
    add(4);
    assertThat(from(10).ranges())
        .extracting(KafkaFileRange::getPosition)
        .containsExactly(100L, 200L, 300L);
    assertThat(checked.find(LOG, new Scan.Range(0, 0, 3 * BYTES - 1)).nextOffset()).isEqualTo(20);
    assertThat(checked.find(LOG, new Scan.Range(0, 0, Long.MAX_VALUE).until(29)).nextOffset())
        .isEqualTo(20);
    assertThat(checked.find(LOG, new Scan.Range(0, 0, BYTES - 1))).isNull();
    assertThat(from(5)).isNull();
  }

  @Test
  void anotherTermOrListHasNoPieces() {
    add(1);
    assertThat(checked.find(new CheckedPieces.Log(7, 2, 1), new Scan.Range(0, 0, BYTES))).isNull();
    assertThat(checked.find(new CheckedPieces.Log(7, 1, 2), new Scan.Range(0, 0, BYTES))).isNull();
  }

  @Test
  void sendingAPieceDoesNotProlongItsCheck() {
    add(1);
    nowNanos = CheckedPieces.AGE_NANOS_MAX;
    assertThat(from(0)).isNotNull();
    nowNanos++;
    assertThat(from(0)).isNull();
  }

  @Test
  void piecesThatMayHaveLeftThePageCacheAreForgotten() {
    add(6);
    assertThat(from(0)).isNull();
    assertThat(from(10).bytes()).isEqualTo(5 * BYTES);
  }

  @Test
  void aFileThatHasLostAPageIsCheckedAgainAlthoughThePageIsBack() {
    add(3);
    isCached = false;
    assertThat(from(20)).isNull();

    isCached = true;
    nowNanos++;
    assertThat(from(20)).isNull();
    add(1);
    assertThat(from(0).nextOffset()).isEqualTo(10);
  }

  @Test
  void theKernelTellsWrittenPagesFromThoseThatItNeverHad(@TempDir Path folder) throws IOException {
    String path = folder.resolve("sparse").toString();
    try (RandomAccessFile sparse = new RandomAccessFile(path, "rw")) {
      sparse.write(new byte[10_000]);
      sparse.setLength(64 << 20);
    }
    var written = KafkaFileRange.newBuilder().setPosition(5_000).setBytes(5_000).build();
    var hole = written.toBuilder().setPosition(32 << 20).build();

    assertThat(PageCache.holds(path, List.of(written))).isTrue();
    assertThat(PageCache.holds(path, List.of(written, hole))).isFalse();
    assertThat(PageCache.holds(path + "-deleted", List.of(written))).isFalse();
  }

  @Test
  void aFileThatIsNotLentIsNotSent() {
    add(1);
    file = null;
    assertThat(from(0)).isNull();
  }
}
