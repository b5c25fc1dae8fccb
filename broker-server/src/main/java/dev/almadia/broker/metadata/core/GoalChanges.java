// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.internal.v1.RaiseFeatureLevel;
import dev.almadia.v1.SettingSources;

/** Applies the metadata commands to the replication goals of topics. These rules are frozen. */
public final class GoalChanges {
  private GoalChanges() {}

  /**
   * The goal of a topic from before the feature "replication-goals"; 0 if it has none. Such a topic
   * has recorded that it took a default, but not the default's value. A topic without sources may
   * have chosen its factor, so it keeps it.
   *
   * @param brokerDefault the factor of new topics in a cluster without a default
   */
  public static int ofOlderTopic(TopicImage topic, MetadataImage image, int brokerDefault) {
    SettingSources sources = topic.sources();
    if (sources == null || sources.getOwnList().contains(TopicImage.REPLICATION_FACTOR)) {
      return 0;
    }
    int clusterDefault = image.topicDefaults().getReplicationFactor();
    int goal = clusterDefault > 0 ? clusterDefault : brokerDefault;
    if (!sources.getClusterList().contains(TopicImage.REPLICATION_FACTOR)) {
      // The cluster's default is younger than the topic, so it may only lower the goal.
      goal = Math.min(goal, brokerDefault);
    }
    return goal > topic.replicationFactor() ? goal : 0;
  }

  /** Gives the older topics their goals, if this command reaches the level of goals. */
  static void begin(ImageEdit edit, RaiseFeatureLevel command) {
    MetadataImage image = edit.before();
    if (image.featureLevel() >= FrozenLevels.REPLICATION_GOALS
        || command.getLevel() < FrozenLevels.REPLICATION_GOALS
        || command.getDefaultReplicationFactor() == 0) {
      return;
    }
    for (TopicImage topic : image.topics().values()) {
      int goal = ofOlderTopic(topic, image, command.getDefaultReplicationFactor());
      if (goal > 0) {
        edit.putTopic(topic.withReplicationGoal(topic.replicationFactor(), goal, edit.index()));
      }
    }
  }

  static void raise(ImageEdit edit, String name, int factor) {
    TopicImage topic = edit.before().topic(name);
    if (topic != null) {
      edit.putTopic(topic.withReplicationGoal(factor, topic.replicationGoal(), edit.index()));
    }
  }
}
