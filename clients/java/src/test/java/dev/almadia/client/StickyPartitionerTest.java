// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.Codec;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StickyPartitionerTest {
  private static final long WAIT = TimeUnit.MILLISECONDS.toNanos(InFlightBatches.ROUND_WAIT_MS);

  private final StickyPartitioner keyless = new StickyPartitioner();

  @Test
  void staysWithAPartitionUntilItsBatchIsComplete() {
    Set<Integer> seen = new HashSet<>();
    for (int i = 0; i < 200; i++) {
      int partition = keyless.among(4);
      seen.add(partition);
      keyless.completed((partition + 1) % 4, batch(), 0);
      assertThat(keyless.among(4)).isEqualTo(partition);
      keyless.completed(partition, batch(), 0);
    }
    assertThat(seen).containsExactlyInAnyOrder(0, 1, 2, 3);
  }

  @Test
  void aBatchWaitsForTheAnswerToTheOneBeforeButNotForLong() {
    int first = keyless.among(4);
    PendingBatch before = batch();
    assertThat(keyless.isHeld(first, 100)).isFalse();
    keyless.completed(first, before, 100);
    int second = keyless.among(4);

    assertThat(keyless.isHeld(second, 100)).isTrue();
    assertThat(keyless.isHeld((second + 1) % 4, 100)).isFalse();
    assertThat(keyless.isHeld(second, 100 + WAIT)).isFalse();

    keyless.ended(batch());
    assertThat(keyless.isHeld(second, 100)).isTrue();
    keyless.ended(before);
    assertThat(keyless.isHeld(second, 100)).isFalse();
  }

  private static PendingBatch batch() {
    return new PendingBatch(0, 0, Codec.CODEC_UNSPECIFIED);
  }
}
