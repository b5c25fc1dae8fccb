// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.v1.CreateTopicRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnmetConfigLogTest {
  private final MetadataImage empty = Images.formed(3);
  private final MetadataImage created = withUnmetConfig(empty);
  private final List<String> lines = new ArrayList<>();

  @Test
  void configIsLoggedOnceWhenItIsSet() {
    var log = new UnmetConfigLog(() -> true, lines::add);

    log.imageChanged(ImageDiff.between(empty, created));
    log.imageChanged(ImageDiff.between(created, Images.with(created, "other", 1, 3)));

    assertThat(lines)
        .singleElement()
        .asString()
        .startsWith("max.message.bytes=50000000 of topic 'large' is not obeyed");
  }

  @Test
  void replayLogsNothing() {
    new UnmetConfigLog(() -> false, lines::add).imageChanged(ImageDiff.between(empty, created));

    assertThat(lines).isEmpty();
  }

  private static MetadataImage withUnmetConfig(MetadataImage image) {
    var request = CreateTopicRequest.newBuilder();
    request
        .getTopicBuilder()
        .setTopic("large")
        .setPartitions(1)
        .setReplicationFactor(3)
        .putLabels("kafka.max.message.bytes", "50000000");
    return Images.apply(
        image, TopicCommands.create(image, request.build(), Images.limits(10), 1).value());
  }
}
