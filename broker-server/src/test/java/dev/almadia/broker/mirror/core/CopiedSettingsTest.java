// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicMirrors.Scope;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CopiedSettingsTest {
  private static final String ORIGINAL =
      """
      config { retention_time_ms: 5000 retention_group: 'billing' tiering: TIERING_ON max_batch_bytes: 4096 }
      labels { key: 'team' value: 'a' } labels { key: 'kafka.cleanup.policy' value: 'compact' }
      labels { key: 'kafka.remote.storage.enable' value: 'true' }\
      """;
  private static final String HERE =
      "config { dedup_window_ms: 1000 compaction: COMPACTION_ON tiering_lag_ms: 7 } labels { key: 'site' value: 'b' }";

  private static Topic topic(String text) throws Exception {
    return TextFormat.parse(text, Topic.class);
  }

  private static CopiedSettings settings(boolean isWhole) throws Exception {
    return new CopiedSettings(
        Mirror.newBuilder().setMirror("a").setWhole(isWhole).build(), topic(ORIGINAL), 2048);
  }

  @Test
  void everySettingFollowsOrIsKnownToBeLocal() {
    List<String> known = new ArrayList<>(Scope.WHOLE.settings());
    // These describe a cluster's disks and object store.
    known.add("config.durability");
    known.addAll(TopicTiering.PATHS);
    // Brokers set these.
    known.addAll(
        List.of("config.max_record_bytes", "config.restored_from", "config.mirrored_from"));

    assertThat(TopicConfig.getDescriptor().getFields())
        .as("a setting that affects results belongs into TopicMirrors")
        .map(field -> "config." + field.getName())
        .containsExactlyInAnyOrderElementsOf(known);
  }

  @Test
  void aWholeMirrorTakesAllButTheLocalSettings() throws Exception {
    Topic copy = settings(true).applyTo(topic(HERE));

    assertThat(copy.getConfig())
        .isEqualTo(
            topic(
                    "config { retention_time_ms: 5000 retention_group: 'billing' tiering_lag_ms: 7 max_batch_bytes: 2048 }")
                .getConfig());
    assertThat(copy.getLabelsMap()).containsOnlyKeys("team", "kafka.cleanup.policy");
    assertThat(settings(true).leftOutOf(copy))
        .hasSize(2)
        .asString()
        .contains("falls from 4096 to 2048", "tiering");
  }

  @Test
  void aCopyDoesNotWaitForTheRestoreOfItsSource() throws Exception {
    Topic waiting =
        topic(ORIGINAL).toBuilder().putLabels(TopicImage.AWAITS_OFFSETS, "lost").build();

    Topic copy = new CopiedSettings(settings(true).mirror(), waiting, 2048).applyTo(topic(HERE));

    assertThat(copy.getLabelsMap()).containsOnlyKeys("team", "kafka.cleanup.policy");
  }

  @Test
  void anOlderMirrorKeepsItsOwnSettingsAndNamesThoseThatDiffer() throws Exception {
    Topic copy = settings(false).applyTo(topic(HERE));

    assertThat(copy.getConfig())
        .isEqualTo(
            topic(
                    "config { retention_time_ms: 5000 dedup_window_ms: 1000 tiering_lag_ms: 7 max_batch_bytes: 2048 }")
                .getConfig());
    assertThat(copy.getLabelsMap()).containsOnlyKeys("site", "kafka.cleanup.policy");
    assertThat(settings(false).leftOutOf(copy).get(0))
        .contains(": dedup.window, retention.group, labels;", "alter a --whole");
  }
}
