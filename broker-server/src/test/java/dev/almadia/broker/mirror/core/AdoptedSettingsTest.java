// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.v1.MirrorOrigin;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdoptedSettingsTest {
  @Test
  void oneCommandAdoptsATopicAndReplacesItsSettings() {
    var put = MetadataCommand.newBuilder();
    put.getPutMirrorBuilder().getMirrorBuilder().setMirror("back");
    MetadataImage image = Images.apply(Images.with(Images.brokers(1), "jobs", 1, 1), put.build());
    var origin = MirrorOrigin.newBuilder().setMirror("back").setMirrorId(image.revision());
    var update = UpdateTopic.newBuilder().putLabels("team", "mail");
    update.getConfigBuilder().setRetentionTimeMs(1_234_000);

    MetadataCommand bare = MirrorSpecs.setOrigins(List.of(image.topic("jobs")), any -> origin, 1);
    TopicImage topic =
        Images.apply(image, MirrorSpecs.withSettings(bare, update.build())).topic("jobs");

    assertThat(topic.isMirrored()).isTrue();
    assertThat(topic.config().getRetentionTimeMs()).isEqualTo(1_234_000);
    assertThat(topic.labels()).containsEntry("team", "mail");
  }
}
