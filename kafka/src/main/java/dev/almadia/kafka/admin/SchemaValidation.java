// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.InvalidConfigurationException;

/**
 * Maps Confluent's configs of schema validation to a topic's settings. Only the settings count: a
 * label of that name may be from a version in which it had no effect.
 *
 * <p>The checks id and content read as true. The check plain reads as false, because it refuses the
 * records that Confluent's validation demands. A config that is written back changes neither.
 */
final class SchemaValidation {
  /** The fields that these configs may change. */
  static final List<String> PATHS = List.of("config.schema_value", "config.schema_key");

  private SchemaValidation() {}

  /** Makes the overrides say what is in effect. */
  static void show(TopicConfig settings, Map<String, String> overrides) {
    show(TopicConfigKeys.KEY_VALIDATION, settings.getSchemaKey(), overrides);
    show(TopicConfigKeys.VALUE_VALIDATION, settings.getSchemaValue(), overrides);
    overrides.keySet().removeIf(name -> isOtherStrategy(name, settings, overrides));
  }

  private static void show(String name, SchemaCheck check, Map<String, String> overrides) {
    if (demandsId(check)) {
      overrides.put(name, "true");
    } else {
      overrides.replace(name, "false");
    }
  }

  /** Throws INVALID_CONFIG for a subject name strategy that the checks do not follow. */
  static void set(TopicConfig.Builder settings, Map<String, String> overrides) {
    for (String name : overrides.keySet()) {
      if (isOtherStrategy(name, settings.build(), overrides)) {
        throw new InvalidConfigurationException(
            name
                + " can only be "
                + TopicConfigKeys.BY_TOPIC
                + ", on a topic that names no other subject. For subjects by record, run 'almadia"
                + " topics alter' with schema.value.subject or schema.key.subject, such as com.shop.*");
      }
    }
    settings.setSchemaKey(
        after(TopicConfigKeys.KEY_VALIDATION, settings.getSchemaKey(), overrides));
    settings.setSchemaValue(
        after(TopicConfigKeys.VALUE_VALIDATION, settings.getSchemaValue(), overrides));
  }

  private static SchemaCheck after(String name, SchemaCheck before, Map<String, String> overrides) {
    boolean isWanted = Boolean.parseBoolean(overrides.get(name));
    if (isWanted == demandsId(before)) {
      return before;
    }
    return isWanted ? SchemaCheck.SCHEMA_CHECK_ID : SchemaCheck.SCHEMA_CHECK_UNSPECIFIED;
  }

  /** Whether a config is a strategy that the checks do not follow. */
  private static boolean isOtherStrategy(
      String name, TopicConfig settings, Map<String, String> overrides) {
    boolean isKey = name.equals(TopicConfigKeys.KEY_STRATEGY);
    String subject = isKey ? settings.getSchemaKeySubject() : settings.getSchemaValueSubject();
    return (isKey || name.equals(TopicConfigKeys.VALUE_STRATEGY))
        && !(subject.isEmpty() && TopicConfigKeys.BY_TOPIC.equals(overrides.get(name)));
  }

  private static boolean demandsId(SchemaCheck check) {
    return check == SchemaCheck.SCHEMA_CHECK_ID || check == SchemaCheck.SCHEMA_CHECK_CONTENT;
  }
}
