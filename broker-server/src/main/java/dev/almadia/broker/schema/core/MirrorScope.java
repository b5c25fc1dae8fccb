// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import java.util.Set;
import java.util.TreeSet;

/**
 * Says which side decides about a subject: the one that takes the writes of its topic. The source
 * decides about all other subjects and the global settings only if every topic here mirrors it.
 * Otherwise it only adds to them.
 *
 * @param mirrored the topics that the mirror copies
 * @param others all other topics of clients here
 */
public record MirrorScope(Set<String> mirrored, Set<String> others) {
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
    return new MirrorScope(mirrored, others);
  }

  boolean sourceDecides(String subject) {
    return mirrored.contains(topicOf(subject)) || (others.isEmpty() && !mirrored.isEmpty());
  }

  boolean isLocal(String subject) {
    return others.contains(topicOf(subject));
  }

  /** Empty if the subject is not named after a topic, so that any topic may use it. */
  static String topicOf(String subject) {
    String topic = TopicSchemas.ownerOf(subject);
    return topic == null ? "" : topic;
  }
}
