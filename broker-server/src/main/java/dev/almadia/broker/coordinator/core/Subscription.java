// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.NamePattern;
import dev.almadia.internal.v1.JoinGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The topics that a member reads, by name or by pattern. Never includes internal topics, whose
 * names begin with a dot.
 *
 * @param topics names; must not be modified
 * @param glob pattern, empty for none: * matches any characters, ? matches one
 */
record Subscription(SortedSet<String> topics, String glob) {
  static Subscription of(JoinGroup join) {
    return new Subscription(new TreeSet<>(join.getTopicsList()), join.getTopicGlob());
  }

  /** Those of the topics that it reads. */
  List<TopicImage> among(Map<String, TopicImage> all) {
    List<TopicImage> read = new ArrayList<>();
    if (glob.isEmpty()) {
      for (String name : topics) {
        TopicImage topic = all.get(name);
        if (topic != null && !isInternal(name)) {
          read.add(topic);
        }
      }
      return read;
    }
    for (TopicImage topic : all.values()) {
      if (!isInternal(topic.name())
          && (topics.contains(topic.name()) || NamePattern.matches(glob, topic.name()))) {
        read.add(topic);
      }
    }
    return read;
  }

  private static boolean isInternal(String topic) {
    return topic.startsWith(".");
  }
}
