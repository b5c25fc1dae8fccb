// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.SettingSources;
import dev.almadia.v1.TopicConfig;
import org.junit.jupiter.api.Test;

class BuiltInRetentionTest {
  private static final TopicConfig WEEK =
      TopicConfigs.withDefaults(TopicConfig.getDefaultInstance());
  private static final SettingSources NONE = SettingSources.getDefaultInstance();
  private static final SettingSources OWN =
      SettingSources.newBuilder().addOwn("retention.time").build();

  @Test
  void sevenDaysAreBuiltInUnlessSomebodyChoseThem() {
    assertThat(BuiltInRetention.isOf(WEEK, NONE)).isTrue();
    assertThat(BuiltInRetention.isOf(WEEK, OWN)).isFalse();
    assertThat(BuiltInRetention.isOf(WEEK, NONE.toBuilder().addCluster("retention.time").build()))
        .isFalse();
  }

  @Test
  void anotherTimeWasChosenEvenWithoutSources() {
    assertThat(BuiltInRetention.isOf(WEEK.toBuilder().setRetentionTimeMs(1_000).build(), NONE))
        .isFalse();
  }

  @Test
  void sevenDaysThatAMirrorCopiedProveNoChoice() {
    TopicConfig.Builder promoted = WEEK.toBuilder();
    promoted.getMirroredFromBuilder().setPromoted(true);

    assertThat(BuiltInRetention.isOf(promoted.build(), OWN)).isTrue();
  }
}
