// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.store.Damage;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class SuspectsTest {
  @Test
  void aNoteIsReadWholeOrNotAtAll() {
    byte[] note = new Suspects(true, List.of(new Damage(7, 5, 9, "bad"))).encode();
    assertThat(Suspects.decode(note).encode()).isEqualTo(note);

    for (int at = 0; at < note.length; at++) {
      byte[] flipped = note.clone();
      flipped[at] ^= 1;
      assertThat(Suspects.decode(flipped)).isNull();
      assertThat(Suspects.decode(Arrays.copyOf(note, at))).isNull();
    }
  }
}
