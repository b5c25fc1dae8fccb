// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.QueueGroup;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Names the queue groups in the plan of a topic's deletion. Stateless. */
final class AffectedQueues {
  private static final int NAMES_MAX = 10;

  private AffectedQueues() {}

  /** One line for each kind of use, each after a line break; empty if no group uses the topic. */
  static String describe(Admin admin, String topic) {
    List<QueueGroup> groups;
    try {
      groups = admin.queues().list("", false);
    } catch (AlmadiaException e) {
      // The deletion needs no right to list them.
      return "\nIts queue groups are unknown: " + e.getMessage();
    }
    return line(
            "Queue groups that lose their progress and unfinished jobs in it",
            groups,
            group ->
                group.getQueuesList().stream().anyMatch(queue -> queue.getTopic().equals(topic)))
        + line(
            "Queue groups that lose their dead letters",
            groups,
            group -> group.getConfig().getDeadLetterTopic().equals(topic));
  }

  private static String line(String title, List<QueueGroup> all, Predicate<QueueGroup> which) {
    return line(title, all.stream().filter(which).map(QueueGroup::getGroup));
  }

  /** A line with the first names, after a line break; empty without names. */
  static String line(String title, Stream<String> groups) {
    List<String> names = groups.map(ShellWords::quote).toList();
    int shown = Math.min(NAMES_MAX, names.size());
    return names.isEmpty()
        ? ""
        : "\n"
            + title
            + ": "
            + String.join(", ", names.subList(0, shown))
            + (shown < names.size() ? " and " + (names.size() - shown) + " more" : "");
  }
}
