// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.frozen.FrozenTopics;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.SecurityMode;
import java.util.function.Predicate;

/** Names of topics, and the errors about them. */
public final class TopicNames {
  /** Stands for a topic that the caller may not describe. No topic has this name. */
  public static final String HIDDEN = "(hidden)";

  /** Longest name, in characters; as in Kafka. */
  public static final int CHARS_MAX = 249;

  /** Longest name of an API key, and longest id of a producer of gRPC's transactions. */
  private static final int ID_CHARS_MAX = 200;

  /**
   * The topic whose partitions keep the consumer groups. Names that begin with a dot are the
   * broker's own: clients see them in lists of partitions, and can neither write, read, make nor
   * delete them.
   */
  public static final String GROUPS = ".groups";

  /** The topic that keeps the schema registry. */
  public static final String SCHEMAS = FrozenTopics.SCHEMAS;

  private TopicNames() {}

  public static Decision<Ok> check(String field, String name) {
    return check(field, name, CHARS_MAX);
  }

  /** Checks the name of an API key or a producer, which has the characters of a topic's name. */
  public static Decision<Ok> checkId(String field, String name) {
    return check(field, name, ID_CHARS_MAX);
  }

  private static Decision<Ok> check(String field, String name, int charsMax) {
    return isValid(name, charsMax)
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                field,
                name,
                "must be 1 to "
                    + charsMax
                    + " characters of a-z, A-Z, 0-9, dot, underscore and minus, not starting with a dot"));
  }

  /** Whether a topic may have this name. Never a path: such names reach no file system. */
  public static boolean isValid(String name) {
    return isValid(name, CHARS_MAX);
  }

  /** The same rule with another length. */
  public static boolean isValid(String name, int charsMax) {
    if (name.isEmpty() || name.length() > charsMax || name.charAt(0) == '.') {
      return false;
    }
    for (int i = 0; i < name.length(); i++) {
      if (!isAllowed(name.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  /** Whether this is a topic of the broker's own. */
  public static boolean isInternal(String name) {
    return name.equals(GROUPS) || name.equals(SCHEMAS);
  }

  private static boolean isAllowed(char c) {
    return (c >= 'a' && c <= 'z')
        || (c >= 'A' && c <= 'Z')
        || (c >= '0' && c <= '9')
        || c == '.'
        || c == '_'
        || c == '-';
  }

  /**
   * No topic of this name. It suggests a near name unless security is enforced, because the caller
   * is unknown here.
   */
  public static BrokerError notFound(MetadataImage image, String name) {
    return image.access().mode() == SecurityMode.SECURITY_MODE_ENFORCED
        ? TopicErrors.notFound(name)
        : notFound(image, name, topic -> true);
  }

  /** No topic of this name, with a near name among the visible ones if there is one. */
  public static BrokerError notFound(
      MetadataImage image, String name, Predicate<String> isVisible) {
    String shown = SafeText.of(name);
    // If the name exists, the caller means a deleted topic and has made no typing error.
    String near =
        name.length() > CHARS_MAX || (image.topic(name) != null && isVisible.test(name))
            ? null
            : NearNames.nearest(name, image.topics().keySet(), isVisible);
    if (near == null) {
      return TopicErrors.notFound(name);
    }
    return BrokerError.of(
        ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND,
        "There is no topic '" + shown + "'; did you mean '" + near + "'?",
        "topic",
        shown,
        "did_you_mean",
        near);
  }
}
