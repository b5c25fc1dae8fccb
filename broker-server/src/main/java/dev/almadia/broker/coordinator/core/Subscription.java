// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.Regexes;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.metadata.core.topics.NamePattern;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.v1.Permission;
import dev.almadia.v1.SecurityMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The topics that a member reads, by name or by pattern. Never includes internal topics, whose
 * names begin with a dot.
 *
 * @param topics names; must not be modified
 * @param glob pattern, empty for none: * matches any characters, ? matches one
 * @param regex of a Kafka consumer, empty for none
 * @param principals if there are any, the pattern matches only topics that this caller may read
 */
record Subscription(SortedSet<String> topics, String glob, String regex, List<String> principals) {
  static Subscription of(JoinGroup join) {
    return new Subscription(
        new TreeSet<>(join.getTopicsList()),
        join.getTopicGlob(),
        join.getKafka().getRegex(),
        List.copyOf(join.getPrincipalsList()));
  }

  /** Returns the existing topics that the subscription reads. */
  List<TopicImage> among(MetadataImage image) {
    Map<String, TopicImage> all = image.topics();
    List<TopicImage> read = new ArrayList<>();
    if (glob.isEmpty() && regex.isEmpty()) {
      for (String name : topics) {
        TopicImage topic = all.get(name);
        if (topic != null && !isInternal(name)) {
          read.add(topic);
        }
      }
      return read;
    }
    Predicate<String> matches =
        regex.isEmpty() ? name -> NamePattern.matches(glob, name) : Regexes.ofStored(regex);
    for (TopicImage topic : all.values()) {
      if (!isInternal(topic.name())
          && (topics.contains(topic.name()) || matches.test(topic.name()))
          && mayRead(image.access(), topic.name())) {
        read.add(topic);
      }
    }
    return read;
  }

  private boolean mayRead(AccessImage access, String topic) {
    return principals.isEmpty()
        || access.mode() != SecurityMode.SECURITY_MODE_ENFORCED
        || access.allows(Principals.callerOf(principals), Permission.PERMISSION_TOPIC_READ, topic);
  }

  private static boolean isInternal(String topic) {
    return topic.startsWith(".");
  }
}
