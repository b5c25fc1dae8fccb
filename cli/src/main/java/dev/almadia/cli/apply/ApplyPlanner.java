// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.apply;

import dev.almadia.cli.apply.TopicChange.Action;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Progress;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.cli.topics.TopicDocument;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Partition;
import dev.almadia.v1.RetentionImpact;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Topic;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.UpdateTopicResponse;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Compares declared topics with the cluster, and lets the brokers validate each change. Changes
 * nothing. One use.
 */
final class ApplyPlanner {
  private static final RetentionImpact NO_LOSS = RetentionImpact.getDefaultInstance();

  private final Console console;
  private final GlobalOptions global;
  private final Admin admin;
  private final Map<String, Topic> existing = new TreeMap<>();
  private final List<TopicChange> changes = new ArrayList<>();
  private int checked;

  ApplyPlanner(Console console, GlobalOptions global, Admin admin) {
    this.console = console;
    this.global = global;
    this.admin = admin;
  }

  /**
   * Returns the changes in the order of execution, or reports the refusals and throws.
   *
   * @param prune undeclared topics with all of these labels are deleted; empty deletes none
   */
  List<TopicChange> plan(Map<String, DeclaredTopic> declared, Map<String, String> prune) {
    admin.listTopics("").forEach(topic -> existing.put(topic.getTopic(), topic));
    Problems problems = new Problems(console);
    Progress.Work work = new Progress.Work("planning", -1, "topics", () -> checked, () -> "");
    try (Progress progress = new Progress(console, global.color, work)) {
      for (DeclaredTopic topic : declared.values()) {
        problems.collect(() -> compare(topic));
        checked++;
        progress.update();
      }
    }
    problems.throwIfAny();
    checkPartitionLimit();
    if (!prune.isEmpty()) {
      warnOfUnlabelled(declared.values(), prune);
      existing.values().stream()
          .filter(topic ->
              !declared.containsKey(topic.getTopic())
                  && TopicDocument.hasAll(topic.getLabelsMap(), prune))
          .forEach(this::planDelete);
    }
    changes.sort(Comparator.comparing(TopicChange::action));
    return changes;
  }

  private void compare(DeclaredTopic declared) {
    Topic current = existing.get(declared.name());
    try {
      if (current == null) {
        planCreate(declared);
      } else {
        planUpdate(declared, current);
      }
    } catch (AlmadiaException e) {
      if (e.isTransient() || e.reason().isEmpty()) {
        // The cluster failed, not the file.
        throw e;
      }
      String field =
          e.reason().equals("NOT_ENOUGH_BROKERS")
              ? DeclaredTopic.REPLICATION_FACTOR
              : e.metadata().getOrDefault("field", "");
      throw new CliException(
          Errors.exitCode(e),
          declared.where(field) + ": " + Errors.why(e) + "; reason=" + e.reason());
    }
  }

  private void planCreate(DeclaredTopic declared) {
    Topic.Builder topic = declared.topic().toBuilder();
    SettingSources.Builder sources = declared.sources().toBuilder();
    if (topic.getPartitions() == 0) {
      topic.setPartitions(1);
      sources.addCluster(TopicDocument.PARTITIONS);
    }
    if (topic.getReplicationFactor() == 0) {
      sources.addCluster(TopicDocument.REPLICATION_FACTOR);
    }
    Topic valid =
        admin.createTopic(
            CreateTopicRequest.newBuilder()
                .setTopic(topic)
                .setSources(sources)
                .setValidateOnly(true)
                .build());
    topic.setPartitions(valid.getPartitions()).setReplicationFactor(valid.getReplicationFactor());
    changes.add(
        new TopicChange(Action.CREATE, nameOnly(valid), topic.build(), NO_LOSS, sources.build()));
  }

  private void planUpdate(DeclaredTopic declared, Topic current) {
    Topic wanted = declared.topic();
    if (wanted.getPartitions() != 0 && wanted.getPartitions() != current.getPartitions()) {
      throw new CliException(
          ExitCode.PRECONDITION,
          declared.where(DeclaredTopic.PARTITIONS)
              + ": topic '"
              + declared.name()
              + "' has "
              + Units.count(current.getPartitions(), "partition")
              + ", not "
              + wanted.getPartitions()
              + (wanted.getPartitions() < current.getPartitions()
                  ? "; that number cannot fall, so correct the file or use a new topic"
                  : "; more partitions move keys, so add them first: almadia topics alter "
                      + declared.name()
                      + " --partitions "
                      + wanted.getPartitions()));
    }
    Topic.Builder after =
        current.toBuilder().clearLabels().putAllLabels(declared.labelsOver(current.getLabelsMap()));
    declared
        .settings()
        .forEach(key -> TopicConfigs.copy(key, wanted.getConfig(), after.getConfigBuilder()));
    if (wanted.getReplicationFactor() != 0) {
      after.setReplicationFactor(wanted.getReplicationFactor()).clearReplicationGoal();
    }
    TopicChange change =
        validated(
            new TopicChange(Action.UPDATE, current, after.build(), NO_LOSS, declared.sources()),
            declared);
    if (change.changesReplication()) {
      var _ = admin.changeReplicationFactor(change.replication().setValidateOnly(true).build());
    }
    if (!change.differences().isEmpty()) {
      changes.add(change);
    }
  }

  /** Adds what only the brokers know: the loss, and the values that {@code default} stands for. */
  private TopicChange validated(TopicChange draft, DeclaredTopic declared) {
    UpdateTopicRequest request =
        draft.update(declared.settings().contains(TopicConfigs.RETENTION_TIME), declared.resets());
    if (request.getUpdateMask().getPathsCount() == 0) {
      return draft;
    }
    UpdateTopicResponse planned = admin.planTopicUpdate(request);
    Topic after = draft.after().toBuilder().setConfig(planned.getTopic().getConfig()).build();
    TopicChange change =
        new TopicChange(Action.UPDATE, draft.before(), after, NO_LOSS, draft.sources());
    return change.changedSettings().stream().anyMatch(TopicConfigs::isRetention)
        ? new TopicChange(
            Action.UPDATE, draft.before(), after, planned.getRetentionImpact(), draft.sources())
        : change;
  }

  /** The brokers validate each topic alone, and deletions make room only afterwards. */
  private void checkPartitionLimit() {
    long added =
        changes.stream()
            .mapToLong(change -> change.after().getPartitions() - change.before().getPartitions())
            .sum();
    if (added == 0) {
      return;
    }
    int limit = admin.serverInfo().getLimits().getMaxPartitions();
    long present = presentPartitions();
    if (present + added > limit) {
      throw new CliException(
          ExitCode.PRECONDITION,
          String.format(
              Locale.ROOT,
              "the new topics need %,d partitions, and the cluster has %,d of at most %,d; declare fewer, or raise the brokers' max-partitions",
              added,
              present,
              limit));
    }
  }

  /** An owner of topics may not describe the cluster. The brokers still check each creation. */
  private long presentPartitions() {
    try {
      return admin.cluster().getPartitions();
    } catch (AlmadiaException e) {
      if (e.code() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
      return admin.listTopics("").stream().mapToLong(Topic::getPartitions).sum();
    }
  }

  private void planDelete(Topic topic) {
    RetentionImpact.Builder loss = RetentionImpact.newBuilder();
    for (Partition partition : admin.listPartitions(topic.getTopic())) {
      if (partition.getLeaderBrokerId() == 0) {
        loss.addUnknownPartitions(partition.getPartition());
      } else {
        loss.setRecords(
            loss.getRecords() + partition.getHighWatermark() - partition.getLogStartOffset());
        loss.setBytes(loss.getBytes() + partition.getLogBytes());
      }
    }
    changes.add(
        new TopicChange(
            Action.DELETE,
            topic,
            nameOnly(topic),
            loss.build(),
            SettingSources.getDefaultInstance()));
  }

  private void warnOfUnlabelled(Collection<DeclaredTopic> declared, Map<String, String> prune) {
    for (DeclaredTopic topic : declared) {
      Topic current = existing.getOrDefault(topic.name(), Topic.getDefaultInstance());
      if (!TopicDocument.hasAll(topic.labelsOver(current.getLabelsMap()), prune)) {
        console.say(
            "almadia: warning: "
                + topic.where(DeclaredTopic.LABELS)
                + ": topic '"
                + topic.name()
                + "' lacks a label of --prune; such topics stay when they are removed from the files");
        return;
      }
    }
  }

  private static Topic nameOnly(Topic topic) {
    return Topic.newBuilder().setTopic(topic.getTopic()).build();
  }
}
