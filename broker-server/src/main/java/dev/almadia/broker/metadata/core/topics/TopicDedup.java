// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.v1.ErrorReason;
import java.util.concurrent.TimeUnit;

/**
 * Decides what a topic does with record ids. It has a window of its own, or the default window, or
 * its user has switched the window off. Then it refuses ids.
 *
 * <p>No topic stores the default. A client that sends all settings back with 0 for the window would
 * otherwise switch it off.
 */
public final class TopicDedup {
  public static final long DEFAULT_WINDOW_MS = TimeUnit.MINUTES.toMillis(10);

  private TopicDedup() {}

  /** How long the topic remembers an id; 0 if it does not. */
  public static long windowMs(TopicImage topic, MetadataImage image) {
    return hasDefault(topic, image) ? DEFAULT_WINDOW_MS : topic.config().getDedupWindowMs();
  }

  /** Whether the topic has the default window, which gets shorter instead of refusing a write. */
  public static boolean hasDefault(TopicImage topic, MetadataImage image) {
    return topic.config().getDedupWindowMs() == 0
        && Features.isUsed(Feature.DEFAULT_DEDUP, image)
        && !isSwitchedOff(topic);
  }

  public static boolean refusesIds(TopicImage topic, MetadataImage image) {
    return isSwitchedOff(topic) && Features.isUsed(Feature.DEFAULT_DEDUP, image);
  }

  // hot path
  public static boolean isSwitchedOff(TopicImage topic) {
    return topic.config().getDedupWindowMs() == 0
        && topic.sources() != null
        && TopicSources.isChosen(TopicSetting.DEDUP_WINDOW_MS, topic);
  }

  /**
   * The refusal of an id.
   *
   * @param record the number in its batch of the first record with an id
   */
  public static BrokerError idsOff(TopicImage topic, int record) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_RECORD_IDS_OFF,
        ("Record " + record + " of the batch has a record id, and topic '" + topic.name())
            + "' has dedup.window=off; leave the id out, or set dedup.window=default",
        "topic",
        topic.name(),
        "record",
        record);
  }
}
