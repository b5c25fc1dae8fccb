// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A topic's settings of schema checks. A topic without any stores none, so brokers of feature level
 * 2 understand it.
 */
public final class TopicSchemas {
  /** Their paths in the mask of an update. */
  public static final List<String> PATHS =
      List.of(
          "config.schema_value",
          "config.schema_key",
          "config.schema_value_subject",
          "config.schema_key_subject");

  /** Ends a setting that names all subjects with a prefix. */
  public static final String WILDCARD = "*";

  private static final int SUBJECT_BYTES_MAX = 1_000;
  private static final Pattern OF_TOPIC = Pattern.compile("([A-Za-z0-9._-]+)-(?:key|value)");

  private TopicSchemas() {}

  /** Whether new keys or values are checked. */
  public static boolean isChecked(TopicConfig config) {
    return (config.getSchemaValueValue() | config.getSchemaKeyValue())
        > SchemaCheck.SCHEMA_CHECK_OFF_VALUE;
  }

  /** The topic whose rights a subject has: that of TOPIC-key and TOPIC-value; otherwise null. */
  public static @Nullable String ownerOf(String subject) {
    Matcher matcher = OF_TOPIC.matcher(subject);
    return matcher.matches() ? matcher.group(1) : null;
  }

  /**
   * The other topics whose subjects the settings name. Refusals and Encode show such a subject to
   * all users of this topic, so only a caller who may read it may name it.
   */
  public static List<String> otherOwners(Topic topic) {
    TopicConfig config = topic.getConfig();
    return Stream.of(config.getSchemaValueSubject(), config.getSchemaKeySubject())
        .map(TopicSchemas::ownerOf)
        .filter(Objects::nonNull)
        .filter(owner -> !owner.equals(topic.getTopic()))
        .toList();
  }

  /** Stores off as not set. */
  static void normalize(TopicConfig.Builder config) {
    if (config.getSchemaValue() == SchemaCheck.SCHEMA_CHECK_OFF) {
      config.clearSchemaValue();
    }
    if (config.getSchemaKey() == SchemaCheck.SCHEMA_CHECK_OFF) {
      config.clearSchemaKey();
    }
  }

  static Decision<Ok> check(TopicConfig config) {
    return check("value", config.getSchemaValueValue(), config.getSchemaValueSubject())
        .then(ok -> check("key", config.getSchemaKeyValue(), config.getSchemaKeySubject()));
  }

  private static Decision<Ok> check(String part, int check, String subject) {
    String field = "topic.config.schema_" + part;
    if (SchemaCheck.forNumber(check) == null) {
      return Decision.refuse(
          Errors.invalid(field, String.valueOf(check), "must be OFF, ID, CONTENT or PLAIN"));
    }
    String rule = ruleBrokenBy(subject, check == SchemaCheck.SCHEMA_CHECK_PLAIN_VALUE);
    return rule == null
        ? Decision.ok()
        : Decision.refuse(Errors.invalid(field + "_subject", subject, rule));
  }

  private static @Nullable String ruleBrokenBy(String subject, boolean isPlain) {
    if (subject.getBytes(StandardCharsets.UTF_8).length > SUBJECT_BYTES_MAX
        || subject.chars().anyMatch(Character::isISOControl)) {
      return "must have at most " + SUBJECT_BYTES_MAX + " bytes, and no control characters";
    }
    int wildcard = subject.indexOf(WILDCARD);
    if (wildcard >= 0 && wildcard < subject.length() - 1) {
      return "must be a subject, or a prefix with one * at its end";
    }
    return wildcard >= 0 && isPlain
        ? "must be one subject, because plain records do not name their schema"
        : null;
  }
}
