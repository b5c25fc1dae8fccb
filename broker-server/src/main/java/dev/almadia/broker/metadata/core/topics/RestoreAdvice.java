// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.metadata.core.TopicImage;

/**
 * The advice about lost replicas of a topic that has had tiering. It never says to delete the
 * topic, because that has the uploaded records deleted too.
 */
public final class RestoreAdvice {
  private RestoreAdvice() {}

  /**
   * The advice for a topic that has had tiering.
   *
   * @param otherwise that for any other topic
   */
  public static String of(TopicImage topic, String partition, String otherwise) {
    return TopicTiering.wasEverOn(topic.config())
        ? "if all replicas are lost for good, 'almadia partitions restore "
            + topic.name()
            + "/"
            + partition
            + "' brings back the uploaded records"
        : otherwise;
  }
}
