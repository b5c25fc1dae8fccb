// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.almadia.raft.store.Damage;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class SuspectsTest {
  @Test
  void aNoteOfAClusterThatCopiedNoEntriesIsRead() {
    ByteBuffer note = ByteBuffer.allocate(29).put((byte) 0).putLong(7).putLong(5).putLong(9);
    CRC32C crc = new CRC32C();
    crc.update(note.array(), 0, note.position());

    assertThat(Suspects.decode(note.putInt((int) crc.getValue()).array()).ranges())
        .extracting(Damage::groupId, Damage::fromIndex, Damage::toIndex)
        .containsExactly(tuple(7L, 5L, 9L));
  }

  @Test
  void aNoteIsReadWholeOrNotAtAll() {
    byte[] note = new Suspects(List.of(new Damage(7, 5, 9, "bad"))).encode();
    assertThat(Suspects.decode(note).encode()).isEqualTo(note);

    for (int at = 0; at < note.length; at++) {
      byte[] flipped = note.clone();
      flipped[at] ^= 1;
      assertThat(Suspects.decode(flipped)).isNull();
      assertThat(Suspects.decode(Arrays.copyOf(note, at))).isNull();
    }
  }
}
