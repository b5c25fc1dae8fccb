// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.GroupSummary;

/** Names the consumer groups in the plan of a topic's deletion. Stateless. */
final class AffectedGroups {
  private AffectedGroups() {}

  /** A line after a line break; empty if no group reads the topic. */
  static String describe(Admin admin, String topic) {
    try {
      return AffectedQueues.line(
          "Consumer groups that lose their offsets in it",
          admin.groups().reading(topic).stream()
              .filter(group -> !group.getIsOfQueue())
              .map(GroupSummary::getGroup));
    } catch (AlmadiaException e) {
      // The deletion needs no right to list them.
      return "\nIts consumer groups are unknown: " + e.getMessage();
    }
  }
}
