// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.TopicConfig;

/**
 * Tells whether a topic has the built-in retention time, which nobody chose. That limit spares
 * unfinished jobs and pending dead letters. A time that the topic or the cluster's defaults set
 * applies to all records, even if it is seven days too.
 */
public final class BuiltInRetention {
  private BuiltInRetention() {}

  public static boolean isOf(TopicImage topic) {
    SettingSources sources = topic.sources();
    return isOf(topic.config(), sources == null ? SettingSources.getDefaultInstance() : sources);
  }

  /**
   * Seven days count as built in unless the sources prove a choice. A topic from before the sources
   * has none, and a mirror copies a value without its source.
   */
  public static boolean isOf(TopicConfig config, SettingSources sources) {
    String key = TopicSetting.RETENTION_TIME_MS.key();
    boolean isChosen = sources.getOwnList().contains(key) || sources.getClusterList().contains(key);
    return config.getRetentionTimeMs() == TopicConfigs.RETENTION_TIME_MS_DEFAULT
        && !TopicImage.isMirrored(config)
        && (!isChosen || config.hasMirroredFrom());
  }
}
