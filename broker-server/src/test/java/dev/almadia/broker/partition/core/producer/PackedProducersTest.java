// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PackedProducersTest {
  /** The largest state has 16 runs and 16 spans of ten-byte numbers. */
  private static final int STATE_BYTES_MAX = 950;

  private final PackedProducers packed = new PackedProducers();
  private final NavigableMap<String, byte[]> twin = new TreeMap<>();

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void behavesLikeASortedMap(int seed) {
    Random random = new Random(seed);
    for (int step = 0; step < 20_000; step++) {
      int number = random.nextInt(seed * 300);
      String name = number + "-".repeat(number % 7 == 0 ? 124 : 0);
      if (random.nextInt(3) == 0) {
        packed.remove(name);
        twin.remove(name);
      } else {
        byte[] state = new byte[1 + random.nextInt(random.nextBoolean() ? 40 : STATE_BYTES_MAX)];
        random.nextBytes(state);
        packed.put(name, state);
        twin.put(name, state);
      }
      String asked = Integer.toString(random.nextInt(seed * 300));
      assertThat(packed.get(asked)).isEqualTo(twin.get(asked));
      assertThat(packed.namesAfter(asked, 5))
          .isEqualTo(twin.tailMap(asked, false).keySet().stream().limit(5).toList());
      assertThat(packed.size()).isEqualTo(twin.size());
    }
    List<String> visited = new ArrayList<>();
    packed.forEach((name, state) -> visited.add(name));
    assertThat(visited).containsExactlyElementsOf(twin.keySet());

    visited.forEach(packed::remove);
    assertThat(packed.heapBytes()).isZero();
  }
}
