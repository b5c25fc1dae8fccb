// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Linux ends a read early before a bad sector, and fails only the read that begins there. */
class ShortReadTest {
  private static final int PAGE = Journal.PAGE_BYTES;

  private static int readWithBadSecondPage(ByteBuffer into, long at) throws IOException {
    if (at / PAGE == 1) {
      throw new IOException("Input/output error");
    }
    int bytes = at < PAGE ? Math.min(into.remaining(), PAGE - (int) at) : into.remaining();
    into.put(new byte[bytes]);
    return bytes;
  }

  private static boolean fill(long fileBytes) throws IOException {
    return UncachedReads.fillInPages(
        ShortReadTest::readWithBadSecondPage, fileBytes, 0, ByteBuffer.allocate(3 * PAGE));
  }

  @Test
  void aShortDirectReadFailsUnlessTheFileEndsThere() throws IOException {
    assertThat(fill(PAGE)).isFalse();
    assertThatIOException().isThrownBy(() -> fill(3L * PAGE));
  }

  @Test
  void thePagesBehindABadSectorAreRead() throws IOException {
    FileContent content =
        FileContent.of(ShortReadTest::readWithBadSecondPage, ByteBuffer.allocate(3 * PAGE));

    assertThat(content.unreadable().stream()).containsExactly(1);
    assertThat(content.bytes().limit()).isEqualTo(3 * PAGE);
  }
}
