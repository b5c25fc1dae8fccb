// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.client.Admin;
import dev.almadia.kafka.admin.KafkaTopicConfigs;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicDefaults;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * What {@code --config} asks for, in our names and in Kafka's. Where both set a setting, ours wins.
 */
final class ConfigEdit {
  private final Map<String, String> kafka = new LinkedHashMap<>();
  private final Set<String> keys;
  private final TopicConfig.Builder settings;
  private final List<String> notes = new ArrayList<>();

  /** The names whose value the topic sets itself, and those that take their default. */
  private final Set<String> claimed = new TreeSet<>();

  private final Set<String> reset = new TreeSet<>();

  /** Refuses unknown names and wrong values of our own settings, without a broker. */
  ConfigEdit(Map<String, String> typed) {
    // Both have retention.bytes. Beside cleanup.policy=compact it must remove nothing, as in Kafka.
    boolean hasKafkaNames = !TopicConfigs.KEYS.containsAll(typed.keySet());
    String kafkaNumber = hasKafkaNames ? "-?[0-9]+" : "-[12]";
    Map<String, String> own = new LinkedHashMap<>();
    typed.forEach((key, value) -> {
      boolean isKafkas =
          (!TopicConfigs.KEYS.contains(key) || value.matches(kafkaNumber))
              && KafkaTopicConfigs.isKnown(key);
      (isKafkas ? kafka : own).put(key, value);
    });
    keys = new LinkedHashSet<>(own.keySet());
    settings = TopicConfigs.parse(own).toBuilder();
    own.forEach((key, value) -> (TopicConfigs.isReset(key, value) ? reset : claimed).add(key));
  }

  /** The sources for the request. Those of Kafka's names are known after {@link #resolve}. */
  SettingSources.Builder sources() {
    return SettingSources.newBuilder().addAllOwn(claimed).addAllCluster(reset);
  }

  /** Whether the edit switches compaction on, by its name or through the cluster's default. */
  boolean compacts(Admin admin) {
    return TopicConfigs.isCompacted(
        reset.contains(TopicConfigs.COMPACTION)
            ? DefaultsCommand.readOrNone(admin).getConfig()
            : settings.build());
  }

  boolean hasKafkaConfigs() {
    return !kafka.isEmpty();
  }

  /** The settings that change. Those behind Kafka's names are known after {@link #resolve}. */
  Set<String> keys() {
    return keys;
  }

  /** Tells the user what became of Kafka's names. */
  void explain(Console console) {
    notes.forEach(console::say);
  }

  /** Returns a topic with the changed settings, and with all labels. Call it once. */
  Topic.Builder resolve(Admin admin, Topic now) {
    Topic after = hasKafkaConfigs() ? translate(admin, now) : now;
    return Topic.newBuilder()
        .setTopic(now.getTopic())
        .setConfig(settings)
        .putAllLabels(after.getLabelsMap());
  }

  /** Returns a new topic with a model's settings and labels, and this edit on top. Call it once. */
  Topic.Builder resolveLike(Admin admin, String name, Topic model) {
    Map<String, String> inherited = TopicDocument.settingsOf(model);
    boolean addsCompaction =
        TopicConfigs.isCompacted(settings.build())
            || kafka.getOrDefault("cleanup.policy", "").equals("compact");
    if (addsCompaction && !TopicConfigs.isCompacted(model.getConfig())) {
      // The limits of a plain topic would remove the only record of a key.
      inherited.keySet().removeIf(TopicConfigs::isRetention);
    }
    TopicConfig config = TopicConfigs.parse(inherited);
    Topic.Builder topic =
        resolve(
            admin,
            Topic.newBuilder()
                .setTopic(name)
                .setConfig(config)
                .putAllLabels(TopicDocument.labelsOf(model))
                .build());
    for (String key : inherited.keySet()) {
      if (!reset.contains(key) && keys.add(key)) {
        TopicConfigs.copy(key, config, topic.getConfigBuilder());
        claimed.add(key);
      }
    }
    return topic;
  }

  private Topic translate(Admin admin, Topic now) {
    Topic.Builder before = now.toBuilder();
    keys.forEach(key -> TopicConfigs.copy(key, settings.build(), before.getConfigBuilder()));
    long batchBytesMax = admin.serverInfo().getLimits().getMaxBatchBytes();
    TopicDefaults defaults = DefaultsCommand.readOrNone(admin);
    KafkaTopicConfigs.Edit edit;
    try {
      edit = KafkaTopicConfigs.apply(before.build(), kafka, defaults, batchBytesMax);
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--config: " + e.getMessage());
    }
    edit.sources().getOwnList().stream().filter(name -> !keys.contains(name)).forEach(claimed::add);
    edit.sources().getClusterList().stream()
        .filter(name -> !keys.contains(name))
        .forEach(reset::add);
    Topic after = edit.topic();
    TopicConfig from = before.getConfig();
    TopicConfig to = after.getConfig();
    boolean namesTime =
        kafka.containsKey("retention.ms")
            || (TopicConfigs.isCompacted(to) && !TopicConfigs.isCompacted(from));
    List<String> changes = new ArrayList<>();
    for (String key : TopicConfigs.KEYS) {
      // Unless the request names it, the start of compaction lifts the time that compact,delete
      // keeps.
      boolean isTaken = reset.contains(key) && TopicConfigs.isSet(key, defaults.getConfig());
      boolean isNeeded =
          !TopicConfigs.isSame(key, from, to)
              || (isTaken && now.getTopicId() != 0)
              || (namesTime && key.equals(TopicConfigs.RETENTION_TIME));
      if (isNeeded && keys.add(key)) {
        TopicConfigs.copy(key, to, settings);
        changes.add(key + "=" + (isTaken ? TopicConfigs.DEFAULT : TopicConfigs.value(to, key)));
      }
    }
    addNotes(changes, after);
    return after;
  }

  private void addNotes(List<String> changes, Topic after) {
    notes.add(
        "Kafka's configs "
            + (changes.isEmpty() ? "change no setting" : "mean " + String.join(", ", changes)));
    boolean deletes = after.getLabelsOrDefault("kafka.cleanup.policy", "delete").contains("delete");
    for (String name : kafka.keySet()) {
      if (!KafkaTopicConfigs.hasEffect(name)) {
        notes.add(name + " is only kept as a label, and has no effect");
      } else if (TopicConfigs.isRetention(name) && !deletes) {
        notes.add(name + " has no effect without cleanup.policy=compact,delete, as in Kafka");
      }
    }
  }
}
