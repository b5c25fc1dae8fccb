// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.apply;

import dev.almadia.cli.topics.DedupWindow;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.cli.topics.TopicDocument;
import dev.almadia.v1.ChangeReplicationFactorRequest;
import dev.almadia.v1.RetentionImpact;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Topic;
import dev.almadia.v1.UpdateTopicRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The planned change of one topic, which the brokers have validated.
 *
 * @param before the topic with the etag that the plan saw; only the name, if it is to be created
 * @param after the topic as it will be; only the name, if it is to be deleted
 * @param loss the records that the change removes
 * @param sources the values that the file sets, and those that take their default
 */
record TopicChange(
    Action action, Topic before, Topic after, RetentionImpact loss, SettingSources sources) {
  /** In the order of execution: nothing is deleted unless all else has succeeded. */
  enum Action {
    CREATE,
    UPDATE,
    DELETE
  }

  /** A value that changes; null where there is none. */
  record Difference(String key, @Nullable String from, @Nullable String to) {}

  String name() {
    return before.getTopic();
  }

  /** Whether it removes a topic, records or replicas. */
  boolean isDestructive() {
    return after.getReplicationFactor() < before.getReplicationFactor()
        || removesRecords()
        || startsCompaction();
  }

  boolean startsCompaction() {
    return action == Action.UPDATE
        && TopicConfigs.isCompacted(after.getConfig())
        && !TopicConfigs.isCompacted(before.getConfig());
  }

  boolean removesRecords() {
    return loss.getRecords() > 0 || loss.getUnknownPartitionsCount() > 0;
  }

  /** The update of settings and labels. Its mask is empty if they stay the same. */
  UpdateTopicRequest update() {
    return update(true, List.of());
  }

  /** Unless the request names retention.time, brokers lift its default when compaction starts. */
  UpdateTopicRequest update(boolean keepsRetention, List<String> alsoNamed) {
    UpdateTopicRequest.Builder request =
        UpdateTopicRequest.newBuilder()
            .setTopic(after)
            .setEtag(before.getEtag())
            .setSources(sources);
    Set<String> keys = new LinkedHashSet<>(changedSettings());
    keys.addAll(alsoNamed);
    if (startsCompaction() && keepsRetention) {
      keys.add(TopicConfigs.RETENTION_TIME);
    }
    if (startsCompaction()) {
      // Brokers also lift the other limits that the topic took from the cluster's defaults.
      sources.getOwnList().stream().filter(TopicConfigs.LIMITS::contains).forEach(keys::add);
    }
    keys.forEach(key -> request.getUpdateMaskBuilder().addPaths(TopicConfigs.field(key)));
    if (!before.getLabelsMap().equals(after.getLabelsMap())) {
      request.getUpdateMaskBuilder().addPaths("labels");
    }
    return request.build();
  }

  /** A declared factor also ends a goal, or the cluster would later depart from the file. */
  boolean changesReplication() {
    return before.getReplicationFactor() != after.getReplicationFactor()
        || before.getReplicationGoal() != after.getReplicationGoal();
  }

  ChangeReplicationFactorRequest.Builder replication() {
    return ChangeReplicationFactorRequest.newBuilder()
        .setTopic(name())
        .setReplicationFactor(after.getReplicationFactor());
  }

  List<String> changedSettings() {
    return TopicConfigs.KEYS.stream()
        .filter(key ->
            !TopicConfigs.isSame(key, before.getConfig(), after.getConfig())
                || (key.equals(TopicConfigs.DEDUP_WINDOW) && switchesWindow()))
        .toList();
  }

  /** Whether dedup.window goes from its default to off, or back. The settings have 0 for both. */
  private boolean switchesWindow() {
    List<String> opposite =
        DedupWindow.isUnset(before) ? sources.getOwnList() : sources.getClusterList();
    return before.hasSources()
        && before.getConfig().getDedupWindowMs() == 0
        && opposite.contains(TopicConfigs.DEDUP_WINDOW);
  }

  /** Lists the changes of an update, or the settings of a new topic. */
  List<Difference> differences() {
    if (action == Action.DELETE) {
      return List.of();
    }
    List<Difference> all = new ArrayList<>();
    if (action == Action.CREATE) {
      all.add(difference(TopicDocument.PARTITIONS, topic -> String.valueOf(topic.getPartitions())));
    }
    if (changesReplication()) {
      all.add(difference(TopicDocument.REPLICATION_FACTOR, TopicDocument::replicationOf));
    }
    for (String key : changedSettings()) {
      Difference shown = difference(key, topic -> TopicConfigs.value(topic.getConfig(), key));
      all.add(key.equals(TopicConfigs.DEDUP_WINDOW) ? withDefaults(shown) : shown);
    }
    Set<String> labels = new TreeSet<>(before.getLabelsMap().keySet());
    labels.addAll(after.getLabelsMap().keySet());
    for (String label : labels) {
      String from = before.getLabelsMap().get(label);
      String to = after.getLabelsMap().get(label);
      if (!Objects.equals(from, to)) {
        all.add(new Difference(TopicDocument.LABELS + "." + label, from, to));
      }
    }
    return Collections.unmodifiableList(all);
  }

  /** Writes "default" where a window of 0 does not mean off. */
  private Difference withDefaults(Difference window) {
    boolean isReset =
        after.getConfig().getDedupWindowMs() == 0
            && sources.getClusterList().contains(window.key());
    return new Difference(
        window.key(),
        DedupWindow.isUnset(before) ? TopicConfigs.DEFAULT : window.from(),
        isReset ? TopicConfigs.DEFAULT : window.to());
  }

  private Difference difference(String key, Function<Topic, String> value) {
    return new Difference(
        key, action == Action.CREATE ? null : value.apply(before), value.apply(after));
  }
}
