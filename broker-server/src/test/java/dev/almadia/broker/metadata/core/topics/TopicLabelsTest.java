// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.TopicImage;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TopicLabelsTest {

  private static Map<String, String> labels(String prefix, int count, int chars) {
    Map<String, String> labels = new HashMap<>();
    for (int i = 0; i < count; i++) {
      labels.put(prefix + i, "v".repeat(chars));
    }
    return labels;
  }

  private static boolean isRefused(Map<String, String> labels) {
    return TopicLabels.check(labels).isRefused();
  }

  @Test
  void configsAreBoundedAndLeaveRoomForOtherLabels() {
    Map<String, String> full = labels("kafka.", 64, 255);
    full.putAll(labels("team", 32, 255));

    assertThat(isRefused(full)).isFalse();
    assertThat(isRefused(labels("kafka.", 2, 32_767))).isFalse();
    assertThat(isRefused(labels("kafka.", 65, 1))).isTrue();
    assertThat(isRefused(labels("kafka.", 1, 32_768))).isTrue();
    assertThat(isRefused(labels("kafka.", 3, 32_767))).isTrue();
  }

  @Test
  void theLabelOfARestoreDoesNotCount() {
    Map<String, String> full = labels("team", 32, 1);
    full.put(TopicImage.AWAITS_OFFSETS, "lost");

    assertThat(isRefused(full)).isFalse();
    assertThat(isRefused(labels(TopicImage.AWAITS_OFFSETS, 33, 1))).isTrue();
    assertThat(isRefused(Map.of(TopicImage.AWAITS_OFFSETS, "v".repeat(256)))).isTrue();
  }

  @Test
  void otherLabelsKeepTheirLimits() {
    assertThat(isRefused(labels("team", 33, 1))).isTrue();
    assertThat(isRefused(labels("team", 1, 256))).isTrue();
  }
}
