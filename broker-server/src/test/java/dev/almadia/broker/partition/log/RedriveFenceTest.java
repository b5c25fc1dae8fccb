// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RedriveFenceTest {
  private final RedriveFence fence = new RedriveFence();

  @Test
  void aRedriveCancelsEachSearchThatItOverlaps() {
    long earlier = fence.beginSearch();
    assertThat(fence.beginRedrive()).isZero();
    long during = fence.beginSearch();
    assertThat(fence.maybeTrim(during, 40)).isFalse();
    fence.endRedrive();

    assertThat(fence.maybeTrim(earlier, 40)).isFalse();
    assertThat(fence.maybeTrim(during, 40)).isFalse();
    assertThat(fence.maybeTrim(fence.beginSearch(), 40)).isTrue();
  }

  @Test
  void aRedriveKnowsOfATrimBeforeTheLogShowsIt() {
    assertThat(fence.maybeTrim(fence.beginSearch(), 40)).isTrue();
    assertThat(fence.beginRedrive()).isEqualTo(40);

    fence.forgetTrims();
    assertThat(fence.beginRedrive()).isZero();
  }
}
