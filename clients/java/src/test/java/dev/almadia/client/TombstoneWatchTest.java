// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TombstoneWatchTest {
  private final TombstoneWatch watch = new TombstoneWatch();

  @Test
  void aReaderFromTheStartNeedsNoTombstoneThatWasCompactedBeforeItBegan() {
    assertThat(watch.hasMissed(5, 5, 100, 80)).isFalse();
    assertThat(watch.hasMissed(20, 5, 300, 100)).isFalse();
    assertThat(watch.hasMissed(30, 5, 300, 101)).isTrue();
  }

  @Test
  void aReaderThatResumesNeedsEveryTombstoneFromItsOffsetOn() {
    assertThat(watch.hasMissed(80, 0, 100, 80)).isFalse();
    assertThat(watch.hasMissed(80, 0, 100, 81)).isTrue();
  }
}
