// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class KeyOffsetsTest {
  private static final int COUNT = 2_000;

  @Test
  void theFirstOffsetOfAKeyAgreesWithASearch() {
    Random random = new Random(1);
    // Key 0 fills several pages, and the others share theirs.
    int[] keys = random.ints(COUNT, -300, 300).map(key -> key % 2 == 0 ? 0 : key).toArray();
    KeyOffsets set = new KeyOffsets();
    set.load(keys, LongStream.range(0, COUNT).toArray(), COUNT / 4);
    BitSet twin = new BitSet();
    twin.set(0, COUNT / 4);
    for (int step = 0; step < 10_000 || !twin.isEmpty(); step++) {
      int offset = step < 10_000 ? random.nextInt(COUNT) : twin.nextSetBit(0);
      int key = keys[offset];
      if (twin.get(offset)) {
        set.remove(key, offset);
      } else {
        set.add(key, offset);
      }
      twin.flip(offset);

      assertThat(set.first(key))
          .isEqualTo(
              twin.stream()
                  .filter(one -> keys[one] == key)
                  .asLongStream()
                  .findFirst()
                  .orElse(KeyOffsets.NONE));
    }
    assertThat(set.bytes()).isZero();
  }
}
