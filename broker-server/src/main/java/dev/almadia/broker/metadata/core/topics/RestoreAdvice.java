// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;

/**
 * The advice about lost replicas of a topic that has had tiering. It never says to delete the
 * topic, because that has the uploaded records deleted too.
 */
public final class RestoreAdvice {
  private RestoreAdvice() {}

  /**
   * The quoted command that brings a partition's uploaded records back.
   *
   * @param partition its number, or a placeholder
   */
  public static String command(MetadataImage image, String topic, String partition) {
    return Features.isUsed(Feature.PARTITION_RESTORES, image)
        ? "'almadia partitions restore " + topic + "/" + partition + "'"
        : "'almadia topics create NEW --restore-from " + topic + "'";
  }

  /**
   * The advice for a topic that has had tiering.
   *
   * @param otherwise that for any other topic
   */
  public static String of(
      MetadataImage image, TopicImage topic, String partition, String otherwise) {
    return TopicTiering.wasEverOn(topic.config())
        ? "if all replicas are lost for good, "
            + command(image, topic.name(), partition)
            + " brings back the uploaded records"
        : otherwise;
  }
}
