// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.Position;
import dev.almadia.v1.Topic;
import java.util.List;

/** Looks up a topic that a command is about to write or read. */
public final class UsedTopics {
  private UsedTopics() {}

  /**
   * A broker for development creates a topic when its offsets are asked for, but not when it is
   * described.
   */
  public static Topic get(Admin admin, String topic) {
    try {
      return admin.getTopic(topic);
    } catch (AlmadiaException e) {
      if (!e.reason().equals("TOPIC_NOT_FOUND")) {
        throw e;
      }
      var _ = admin.resolveOffsets(topic, List.of(0), Position.getDefaultInstance());
      return admin.getTopic(topic);
    }
  }
}
