// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How a change is split where a block of RocksDB's list ends. */
class ManifestEditorTest {
  private static final int HEADER_BYTES = 7;

  private static List<Integer> types(int roomBytes) {
    ByteBuffer change = ByteBuffer.wrap(new byte[] {6, 0, 9, 1, 5});
    ByteBuffer records = ManifestEditor.records(change, ManifestEditor.BLOCK_BYTES - roomBytes);
    List<Integer> types = new ArrayList<>();
    int at = roomBytes < HEADER_BYTES ? roomBytes : 0;
    while (at < records.limit()) {
      types.add((int) records.get(at + 6));
      at += HEADER_BYTES + records.get(at + 4);
    }
    return types;
  }

  @Test
  void aChangeIsOneRecordOrSplitAtTheEndOfABlock() {
    assertThat(types(1000)).containsExactly(1);
    assertThat(types(HEADER_BYTES + 5)).containsExactly(1);
    assertThat(types(HEADER_BYTES + 2)).containsExactly(2, 4);
    assertThat(types(HEADER_BYTES)).containsExactly(2, 4);
    assertThat(types(HEADER_BYTES - 1)).containsExactly(1);
  }
}
