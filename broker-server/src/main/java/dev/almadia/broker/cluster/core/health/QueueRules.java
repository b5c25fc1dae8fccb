// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.codec.text.Quantities;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.CheckResult;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.QueueStats;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds queues that are blocked, unserved or failing, or lose records. These are advisories: an
 * application's trouble must not stop a rolling restart.
 */
public final class QueueRules {
  /** The window of the alert with the same code. */
  private static final long RECENT_MS = 600_000;

  /** As in the alert. */
  private static final long OLD_MS = 900_000;

  /** A queue may be filled just before its workers start. */
  private static final long UNSERVED_MS = 60_000;

  private QueueRules() {}

  /**
   * Returns only the advisories and the check of queues.
   *
   * @param listed the groups that could be listed, with figures
   * @param total the number of groups in the cluster
   * @param isSparing whether a topic has the built-in retention
   */
  public static GetClusterHealthResponse apply(
      List<QueueGroup> listed, int total, Predicate<String> isSparing, long nowMs) {
    FindingList found = new FindingList();
    int examined = 0;
    for (QueueGroup group : listed) {
      group.getQueuesList().forEach(queue -> check(found, group.getGroup(), queue, nowMs));
      group.getQueuesList().forEach(queue -> checkWork(found, group, queue));
      checkHolds(found, group, isSparing);
      if (group.getQueuesList().stream().allMatch(queue -> queue.getUnavailablePartitions() == 0)) {
        examined++;
      }
    }
    String summary =
        Quantities.count(total, "queue group")
            + (examined < total
                ? "; " + Quantities.count(total - examined) + " not fully examined"
                : "");
    return GetClusterHealthResponse.newBuilder()
        .addAllAdvisories(found.toList())
        .addChecks(
            CheckResult.newBuilder().setName("queues").setSummary(listed.isEmpty() ? "" : summary))
        .build();
  }

  /** Names the topics whose compaction can remove a queue group's jobs or dead letters. */
  public static List<Finding> ofCompactedTopics(MetadataImage image) {
    FindingList found = new FindingList();
    for (StoredQueueGroup group : image.queueGroups().values()) {
      for (StoredQueue queue : group.getQueuesList()) {
        if (isCompacted(image.topic(queue.getTopic()), queue.getTopicId())) {
          addCompacted(found, group.getGroup(), queue.getTopic(), "an unfinished job");
        }
      }
      String deadLetterTopic = group.getConfig().getDeadLetterTopic();
      if (isCompacted(image.topic(deadLetterTopic), group.getDeadLetterTopicId())) {
        addCompacted(found, group.getGroup(), deadLetterTopic, "a dead letter");
      }
    }
    return found.toList();
  }

  /** A group does not use a later topic of the same name. */
  private static boolean isCompacted(@Nullable TopicImage topic, long topicId) {
    return topic != null && topic.topicId() == topicId && TopicCompaction.isOn(topic.config());
  }

  private static void addCompacted(FindingList found, String group, String topic, String loss) {
    found.add(
        "QUEUE_COMPACTED",
        resourceOf(group, topic),
        "compaction of topic '%s' removes %s of queue group '%s' once its key has a newer record"
            .formatted(topic, loss, group),
        "to stop that: almadia topics alter " + topic + " --config compaction=off");
  }

  private static void check(FindingList found, String group, QueueInfo queue, long nowMs) {
    QueueStats stats = queue.getStats();
    String resource = resourceOf(group, queue.getTopic());
    String name = nameOf(group, queue);
    if (!stats.getOpenLimitAdvice().isEmpty()) {
      found.add(
          "QUEUE_OPEN_LIMIT",
          resource,
          name + " holds records back, because too many are open",
          stats.getOpenLimitAdvice());
    }
    if (!stats.getDeadLetterAdvice().isEmpty()) {
      found.add(
          "QUEUE_DEAD_LETTERS_STUCK",
          resource,
          name + " cannot write its dead letters",
          stats.getDeadLetterAdvice());
    }
    if (stats.getKept() > 0) {
      found.add(
          "QUEUE_DEAD_JOBS_KEPT",
          resource,
          name
              + " keeps "
              + Quantities.count(stats.getKept(), "dead job")
              + ", and the built-in retention removes none of them or of the later records",
          "read their reasons, fix the cause, and then run: almadia queues redrive "
              + ShellWords.quote(group));
    }
    if (stats.getLost() > 0 && nowMs - stats.getLastLossTimeMs() <= RECENT_MS) {
      found.add(
          "QUEUE_RECORDS_LOST",
          resource,
          name
              + " lost unfinished records in the last 10 minutes; "
              + Quantities.count(stats.getLost())
              + " in total",
          "add workers, or raise the topic's retention; see: almadia queues describe "
              + ShellWords.quote(group));
    }
  }

  private static void checkWork(FindingList found, QueueGroup group, QueueInfo queue) {
    String resource = resourceOf(group.getGroup(), queue.getTopic());
    String name = nameOf(group.getGroup(), queue);
    String quoted = ShellWords.quote(group.getGroup());
    if (queue.getOldestDueAgeMs() > OLD_MS) {
      found.add(
          "QUEUE_JOB_OLD",
          resource,
          name
              + " has a job that has been due for "
              + Quantities.count(queue.getOldestDueAgeMs() / 60_000, "minute"),
          group.getConfig().getPaused()
              ? "the group is paused; see: almadia queues describe " + quoted
              : "see its state, holder and last error: almadia queues jobs "
                  + quoted
                  + " "
                  + queue.getTopic());
    }
    // A silent partition may know the workers, and a failover forgets who holds a lease.
    if (queue.getReady() > 0
        && queue.getOldestDueAgeMs() > UNSERVED_MS
        && queue.getWorkerCount() + queue.getStats().getLeased() == 0
        && queue.getUnavailablePartitions() == 0) {
      found.add(
          "QUEUE_NO_WORKERS",
          resource,
          name + " has " + Quantities.count(queue.getReady(), "ready job") + " and no workers",
          "start its workers, or pause the group if none are meant to run");
    }
    if (queue.getRecentDeadLetters() > 0) {
      found.add(
          "QUEUE_DEAD_LETTERS_GROWING",
          resource,
          name
              + " wrote "
              + Quantities.count(queue.getRecentDeadLetters(), "dead letter")
              + " in the last 10 minutes",
          "read their reasons, fix the cause, and then run: almadia queues redrive " + quoted);
    }
  }

  /** Names the topics that would be smaller without this group. */
  private static void checkHolds(FindingList found, QueueGroup group, Predicate<String> isSparing) {
    String quoted = ShellWords.quote(group.getGroup());
    for (QueueInfo queue : group.getQueuesList()) {
      long ageMs = queue.getStats().getOldestAgeMs();
      if (ageMs > TopicConfigs.RETENTION_TIME_MS_DEFAULT && isSparing.test(queue.getTopic())) {
        found.add(
            "QUEUE_HOLDS_RETENTION",
            resourceOf(group.getGroup(), queue.getTopic()),
            holdOf(group, queue.getTopic(), "an unfinished job", ageMs),
            "finish its jobs, or delete the group if it is not used; see: almadia queues jobs "
                + quoted
                + " "
                + queue.getTopic());
      }
    }
    String target = group.getConfig().getDeadLetterTopic();
    long ageMs = group.getOldestDeadLetterAgeMs();
    if (ageMs > TopicConfigs.RETENTION_TIME_MS_DEFAULT && isSparing.test(target)) {
      found.add(
          "QUEUE_HOLDS_RETENTION",
          resourceOf(group.getGroup(), target),
          holdOf(group, target, "a pending dead letter", ageMs),
          "read their reasons, and trim the topic or run: almadia queues redrive --republish "
              + quoted);
    }
  }

  private static String holdOf(QueueGroup group, String topic, String record, long ageMs) {
    return "queue group '%s' keeps topic '%s' from shrinking, because it has %s that is %s old"
        .formatted(
            group.getGroup(),
            topic,
            record,
            Quantities.count(TimeUnit.MILLISECONDS.toDays(ageMs), "day"));
  }

  private static String resourceOf(String group, String topic) {
    return "topics/" + topic + "/queues/" + group;
  }

  private static String nameOf(String group, QueueInfo queue) {
    return "queue group '" + group + "' on topic '" + queue.getTopic() + "'";
  }
}
