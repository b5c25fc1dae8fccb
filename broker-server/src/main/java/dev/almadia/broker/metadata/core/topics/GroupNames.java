// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import java.nio.charset.StandardCharsets;

/**
 * The rule for names of consumer groups. It is wider than that for topics, because Kafka's clients
 * use any text.
 */
public final class GroupNames {
  /**
   * Longest name, in bytes of UTF-8, and longest transactional id. Kafka takes 32,767, but the
   * names of a coordinator's 10,000 groups must fit into one message.
   */
  public static final int BYTES_MAX = 1_024;

  /**
   * Stands for Kafka's empty group id, so that operators can name, back up and delete that group.
   */
  private static final String UNNAMED = "__empty_group_id";

  private GroupNames() {}

  /** The name of a group id that may be empty, as in commits and in the calls of tools. */
  public static String storedName(String groupId) {
    return groupId.isEmpty() ? UNNAMED : groupId;
  }

  /** The id by which Kafka's clients know a stored group. */
  public static String groupIdOf(String storedName) {
    return storedName.equals(UNNAMED) ? "" : storedName;
  }

  public static Decision<Ok> check(String field, String name) {
    return isValid(name)
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                field,
                name,
                "must be 1 to " + BYTES_MAX + " bytes of text without control characters"));
  }

  /** Whether a group may have this name. Control characters would reach terminals and logs. */
  public static boolean isValid(String name) {
    return !name.isEmpty()
        && name.length() <= BYTES_MAX
        && name.getBytes(StandardCharsets.UTF_8).length <= BYTES_MAX
        && name.chars().noneMatch(Character::isISOControl);
  }
}
