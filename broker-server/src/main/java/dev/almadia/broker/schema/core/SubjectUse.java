// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicSchemas;
import java.util.List;
import java.util.stream.Stream;

/**
 * How topics use a subject. It names no topic, because a subject's users may not see them all.
 *
 * @param isPlain whether any topic has plain keys or values of it
 * @param prefixesKeys whether keys may carry the ids of its schemas
 */
public record SubjectUse(boolean isPlain, boolean prefixesKeys) {
  /** For values that name their schema. */
  public static final SubjectUse ORDINARY = new SubjectUse(false, false);

  public static SubjectUse of(String subject, MetadataImage image) {
    return of(subject, PartRule.allOf(image));
  }

  static SubjectUse of(String subject, Stream<PartRule> rules) {
    List<PartRule> users = rules.filter(rule -> rule.covers(subject)).toList();
    List<PartRule> keys = users.stream().filter(rule -> rule.part() == Part.KEY).toList();
    return new SubjectUse(
        users.stream().anyMatch(PartRule::isPlain),
        keys.isEmpty()
            ? subject.endsWith("-key") && TopicSchemas.ownerOf(subject) != null
            : !keys.stream().allMatch(PartRule::isPlain));
  }
}
