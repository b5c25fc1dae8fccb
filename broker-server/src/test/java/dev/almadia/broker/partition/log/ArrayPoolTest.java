// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ArrayPoolTest {
  @Test
  void anArrayHasOneOwnerAndFreeArraysStayWithinTheLimit() {
    Random random = new Random(1);
    ArrayPool pool = new ArrayPool(1 << 20);
    List<byte[]> owned = new ArrayList<>();
    for (int step = 0; step < 5_000; step++) {
      if (owned.size() < random.nextInt(30)) {
        int bytes = random.nextInt(1 << random.nextInt(19));
        byte[] array = pool.take(bytes);
        assertThat(array.length)
            .isBetween(bytes, Math.max(ArrayPool.ARRAY_BYTES_MIN, bytes + bytes / 4));
        assertThat(owned.contains(array)).isFalse();
        owned.add(array);
      } else if (!owned.isEmpty()) {
        pool.giveBack(owned.remove(random.nextInt(owned.size())));
      }
      assertThat(pool.freeBytes()).isLessThanOrEqualTo(1 << 20);
    }
  }

  @Test
  void aFullPoolMakesRoomForANewSize() {
    ArrayPool pool = new ArrayPool(1 << 20);
    pool.giveBack(pool.take(1 << 20));
    pool.giveBack(pool.take(100_000));
    long allocated = pool.allocatedBytes();

    pool.giveBack(pool.take(100_000));

    assertThat(pool.allocatedBytes()).isEqualTo(allocated);
  }
}
