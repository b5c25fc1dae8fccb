// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import com.google.protobuf.Message;
import dev.almadia.raft.core.NewerVersionException;
import java.util.Collection;
import java.util.List;

/**
 * Detects message fields that only a newer version knows. Used where such a field could change the
 * meaning of a command; code that may ignore unknown fields does not call it.
 */
public final class NewerFields {
  private NewerFields() {}

  /**
   * For a command that is none of those that this version knows.
   *
   * @throws NewerVersionException unless it says nothing at all
   */
  public static void checkCommand(Message command) {
    if (!command.getUnknownFields().asMap().isEmpty()) {
      throw new NewerVersionException(
          "a command of kind " + command.getUnknownFields().asMap().keySet());
    }
  }

  /** Whether the message, or one within it, has any. */
  public static boolean hasAny(Message message) {
    return !message.getUnknownFields().asMap().isEmpty()
        || message.getAllFields().values().stream()
            .flatMap(value ->
                value instanceof Collection<?> all ? all.stream() : List.of(value).stream())
            .anyMatch(value -> value instanceof Message inner && hasAny(inner));
  }
}
