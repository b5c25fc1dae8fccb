// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.TopicConfig;
import java.util.stream.Stream;

/**
 * What a topic's settings say about its keys or its values.
 *
 * @param subject a name, or a prefix with *
 */
public record PartRule(String topic, Part part, SchemaCheck check, String subject) {
  /** Fills in the defaults. */
  public static PartRule of(String topic, TopicConfig config, Part part) {
    boolean isKey = part == Part.KEY;
    String subject = isKey ? config.getSchemaKeySubject() : config.getSchemaValueSubject();
    return new PartRule(
        topic,
        part,
        isKey ? config.getSchemaKey() : config.getSchemaValue(),
        subject.isEmpty() ? topic + "-" + part.word() : subject);
  }

  /** The rules of all topics. */
  public static Stream<PartRule> allOf(MetadataImage image) {
    return image.topics().values().stream()
        .flatMap(
            topic -> Stream.of(Part.values()).map(part -> of(topic.name(), topic.config(), part)));
  }

  boolean isOff() {
    return check == SchemaCheck.SCHEMA_CHECK_UNSPECIFIED || check == SchemaCheck.SCHEMA_CHECK_OFF;
  }

  /** Whether the data name no schema, and follow the subject's latest version. */
  public boolean isPlain() {
    return check == SchemaCheck.SCHEMA_CHECK_PLAIN;
  }

  boolean isPrefix() {
    return subject.endsWith(TopicSchemas.WILDCARD);
  }

  /**
   * Whether a subject is meant. A prefix leaves out the subjects of other topics. Otherwise whoever
   * manages one topic could find out their names, one character at a time.
   */
  boolean covers(String name) {
    if (!isPrefix()) {
      return name.equals(subject);
    }
    if (!name.regionMatches(0, subject, 0, subject.length() - 1)) {
      return false;
    }
    String owner = TopicSchemas.ownerOf(name);
    return owner == null || owner.equals(topic);
  }

  /** Such as schema.value. */
  String setting() {
    return "schema." + part.word();
  }
}
