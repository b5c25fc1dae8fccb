// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.codec.text.TopicWarnings;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.Topic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;

/**
 * Warns where one feature of a topic limits a guarantee of another. A look-up that fails gives no
 * warning, and never fails the command. Stateless.
 */
public final class FeatureWarnings {
  private FeatureWarnings() {}

  /**
   * Warns of a topic's settings. The limits that concern only transactions are left to the docs,
   * because most topics never get one.
   *
   * @param changed the keys of the settings that the user has changed
   */
  public static void ofSettings(Topic topic, Collection<String> changed, Console console) {
    var warnings = new TopicWarnings(topic, changed.stream().map(TopicConfigs::field).toList());
    say(warnings.ofChecks(), console);
  }

  /** Says what compaction does to the offsets and moved keys of an existing topic. */
  public static void ofGaps(Topic topic, Console console) {
    console.say("compaction leaves gaps in the offsets of topic '" + topic.getTopic() + "'");
    if (topic.getPartitions() > 1) {
      console.say(
          "if partitions were added, a moved key keeps its old value in its former partition");
    }
  }

  /** Names the queue groups that lose records if this topic is compacted. */
  public static void ofCompaction(Admin admin, String topic, Console console) {
    lookUp(() -> ofCompaction(topic, admin.queues().list("", false)), console);
  }

  static List<String> ofCompaction(String topic, List<QueueGroup> groups) {
    List<String> warnings = new ArrayList<>();
    for (QueueGroup group : groups) {
      if (group.getQueuesList().stream().anyMatch(queue -> queue.getTopic().equals(topic))) {
        warnings.add(skipsJobs(group.getGroup(), topic));
      } else if (group.getConfig().getDeadLetterTopic().equals(topic)) {
        warnings.add(
            "compaction of topic '"
                + topic
                + "' keeps only the newest dead letter of each key for queue group '"
                + group.getGroup()
                + "'");
      }
    }
    return warnings;
  }

  /** Names the compacted ones among a queue group's new topics. */
  public static void ofQueues(Admin admin, String group, List<String> topics, Console console) {
    lookUp(
        () ->
            topics.stream()
                .filter(topic -> TopicConfigs.isCompacted(admin.getTopic(topic).getConfig()))
                .map(topic -> skipsJobs(group, topic))
                .toList(),
        console);
  }

  private static String skipsJobs(String group, String topic) {
    return "compaction of topic '"
        + topic
        + "' removes an unfinished job once its key has a newer record; queue group '"
        + group
        + "' does not count it as lost";
  }

  private static void lookUp(Supplier<List<String>> warnings, Console console) {
    List<String> found;
    try {
      found = warnings.get();
    } catch (AlmadiaException e) {
      // The user may lack the right.
      return;
    }
    say(found, console);
  }

  private static void say(List<String> warnings, Console console) {
    warnings.forEach(text -> console.say("almadia: warning: " + Errors.oneLine(text)));
  }
}
