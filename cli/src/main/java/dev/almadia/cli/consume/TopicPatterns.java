// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.Admin;
import dev.almadia.v1.Topic;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds the topics of names that have {@code *} or {@code ?}. */
final class TopicPatterns {
  private TopicPatterns() {}

  static boolean isPattern(String topic) {
    return topic.contains("*") || topic.contains("?");
  }

  /** Returns the topics that match now, sorted by name. A plain name stands for itself. */
  static List<String> matches(Admin admin, String wanted) {
    if (!isPattern(wanted)) {
      return List.of(wanted);
    }
    Pattern glob =
        Pattern.compile(Pattern.quote(wanted).replace("*", "\\E.*\\Q").replace("?", "\\E.\\Q"));
    return admin.listTopics("").stream()
        .map(Topic::getTopic)
        .filter(glob.asMatchPredicate())
        .toList();
  }

  /** Returns each topic once, in the order of the arguments. Every pattern must have a match. */
  static List<String> expand(Admin admin, List<String> arguments) {
    Set<String> topics = new LinkedHashSet<>();
    for (String argument : arguments) {
      List<String> found = matches(admin, argument);
      if (found.isEmpty()) {
        throw new CliException(
            ExitCode.NOT_FOUND,
            "no topic matches '" + Errors.oneLine(argument) + "'; see: almadia topics list");
      }
      topics.addAll(found);
    }
    return List.copyOf(topics);
  }
}
