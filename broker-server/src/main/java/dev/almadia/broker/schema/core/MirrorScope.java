// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Says which side decides about a subject: the one that takes the writes of its topics. The source
 * decides about all other subjects and the global settings only if every topic here mirrors it.
 * Otherwise it only adds to them.
 *
 * @param mirrored the topics that the mirror copies
 * @param others all other topics of clients here
 * @param borrowed the settings by which topics use subjects that are not named after them
 */
public record MirrorScope(Set<String> mirrored, Set<String> others, List<PartRule> borrowed) {
  public static MirrorScope of(MetadataImage image, long mirrorId) {
    Set<String> mirrored = new TreeSet<>();
    Set<String> others = new TreeSet<>();
    for (TopicImage topic : image.topics().values()) {
      if (topic.isMirrored() && topic.origin().getMirrorId() == mirrorId) {
        mirrored.add(topic.name());
      } else if (!TopicNames.isInternal(topic.name())) {
        others.add(topic.name());
      }
    }
    return new MirrorScope(
        mirrored,
        others,
        PartRule.allOf(image)
            .filter(rule -> !topicOf(rule.subject()).equals(rule.topic()))
            .toList());
  }

  boolean sourceDecides(String subject) {
    return others.isEmpty()
        ? !mirrored.isEmpty()
        : mirrored.contains(topicOf(subject)) && usersOf(subject).noneMatch(others::contains);
  }

  boolean isLocal(String subject) {
    return others.contains(topicOf(subject))
        || (usersOf(subject).anyMatch(others::contains)
            && usersOf(subject).noneMatch(mirrored::contains));
  }

  /** The result of {@link #topicOf}, and the topics whose settings name the subject. */
  Stream<String> usersOf(String subject) {
    return Stream.concat(
        Stream.of(topicOf(subject)),
        borrowed.stream().filter(rule -> rule.covers(subject)).map(PartRule::topic));
  }

  /** Empty if the subject is not named after a topic, so that any topic may use it. */
  private static String topicOf(String subject) {
    String topic = TopicSchemas.ownerOf(subject);
    return topic == null ? "" : topic;
  }
}
