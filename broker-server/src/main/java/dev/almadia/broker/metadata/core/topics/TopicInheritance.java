// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicDefaults;
import dev.almadia.v1.UpdateTopicRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Resolves the values of a topic: its own, then the cluster's default, then the built-in one, which
 * {@link TopicConfigs#withDefaults} fills in afterwards.
 *
 * <p>A topic takes a default when it is created, when a request resets the value, and when the
 * feature of a setting is switched on. It stores the value and its source. So a later change of the
 * defaults never reaches an existing topic, and cannot shorten its retention.
 */
public final class TopicInheritance {
  private static final String POLICY = "cleanup.policy";

  private final TopicDefaults defaults;
  private final TopicConfig before;
  private final Topic.Builder topic;
  private final Set<String> own;
  private final Set<String> cluster;

  private TopicInheritance(
      TopicDefaults defaults, TopicConfig before, Topic topic, SettingSources sources) {
    this.defaults = defaults;
    this.before = before;
    this.topic = topic.toBuilder();
    own = new TreeSet<>(sources.getOwnList());
    cluster = new TreeSet<>(sources.getClusterList());
  }

  /** Fills the cluster's defaults into the request for a user's new topic. */
  public static CreateTopicRequest ofNew(CreateTopicRequest request, MetadataImage image) {
    return ofNew(request, image.topicDefaults());
  }

  /** As {@link #ofNew}, with only those defaults that no mirror copies. */
  public static CreateTopicRequest ofMirrored(CreateTopicRequest request, MetadataImage image) {
    return ofNew(request, notCopied(image.topicDefaults()));
  }

  private static CreateTopicRequest ofNew(CreateTopicRequest request, TopicDefaults defaults) {
    SettingSources asked = request.getSources();
    var next =
        new TopicInheritance(
            defaults,
            TopicConfig.getDefaultInstance(),
            request.getTopic(),
            SettingSources.getDefaultInstance());
    if (request.getAssignmentsCount() > 0) {
      next.own.addAll(TopicSources.COUNTS);
    } else {
      next.takeCounts(asked);
    }
    for (String name : defaults.getKafkaConfigsMap().keySet()) {
      String label = TopicLabels.KAFKA_PREFIX + name;
      if (!name.equals(POLICY)
          && !asked.getOwnList().contains(label)
          && (!next.topic.containsLabels(label) || asked.getClusterList().contains(label))) {
        next.takeLabel(label);
      }
    }
    for (TopicSetting setting : TopicSetting.values()) {
      boolean isSet =
          setting.isSetIn(request.getTopic().getConfig())
              && !asked.getClusterList().contains(setting.key());
      if (asked.getOwnList().contains(setting.key())
          || (isSet && !isCopiedBuiltIn(setting, request.getTopic()))) {
        next.own.add(setting.key());
      } else if (!isSet) {
        next.take(setting);
      }
    }
    return request.toBuilder().setTopic(next.result()).build();
  }

  /** A program that creates a topic from a described one has not chosen the built-in time. */
  private static boolean isCopiedBuiltIn(TopicSetting setting, Topic topic) {
    return setting == TopicSetting.RETENTION_TIME_MS
        && topic.hasSources()
        && BuiltInRetention.isOf(topic.getConfig(), topic.getSources());
  }

  private void takeCounts(SettingSources asked) {
    if (topic.getPartitions() != 0 && !asked.getClusterList().contains(TopicImage.PARTITIONS)) {
      own.add(TopicImage.PARTITIONS);
    } else if (defaults.getPartitions() > 0) {
      topic.setPartitions(defaults.getPartitions());
      cluster.add(TopicImage.PARTITIONS);
    }
    if (topic.getReplicationFactor() != 0
        && !asked.getClusterList().contains(TopicImage.REPLICATION_FACTOR)) {
      own.add(TopicImage.REPLICATION_FACTOR);
    } else if (defaults.getReplicationFactor() > 0) {
      ReplicationGoals.ask(topic, defaults.getReplicationFactor());
      cluster.add(TopicImage.REPLICATION_FACTOR);
    }
  }

  /**
   * Fills the cluster's defaults into a changed topic.
   *
   * @param merged the topic with the settings and labels that the request names
   */
  static Topic ofChange(
      TopicImage old, Topic merged, UpdateTopicRequest request, MetadataImage image) {
    Topic before = Topics.toProto(old);
    TopicDefaults defaults = image.topicDefaults();
    var next =
        new TopicInheritance(
            old.isMirrored() ? notCopied(defaults) : defaults,
            old.config(),
            merged,
            TopicSources.kept(before, merged));
    if (request.getUpdateMask().getPathsList().contains("labels")) {
      request.getSources().getOwnList().stream()
          .filter(TopicSources::isLabel)
          .forEach(next.cluster::remove);
      request.getSources().getClusterList().stream()
          .filter(name -> TopicSources.isLabel(name) && !name.equals(TopicCompaction.POLICY_LABEL))
          .forEach(next::takeLabel);
    }
    SettingSources was = TopicSources.of(before);
    for (TopicSetting setting : TopicSetting.values()) {
      next.change(setting, was, request);
    }
    if (deletes(before.getLabelsMap())
        && !deletes(next.topic.getLabelsMap())
        && next.cluster.contains(TopicSetting.RETENTION_RECORDS.key())) {
      // Kafka has no config for this limit, so a change of the policy does not name it.
      next.take(TopicSetting.RETENTION_RECORDS);
    }
    return next.result();
  }

  private void change(TopicSetting setting, SettingSources was, UpdateTopicRequest request) {
    TopicConfig.Builder config = topic.getConfigBuilder();
    String key = setting.key();
    List<String> paths = request.getUpdateMask().getPathsList();
    boolean isNamed = paths.contains(setting.path()) || paths.contains("config");
    boolean isGiven = isNamed && setting.isSetIn(request.getTopic().getConfig());
    boolean isReset = isNamed && request.getSources().getClusterList().contains(key);
    boolean isClaimed = isNamed && request.getSources().getOwnList().contains(key);
    boolean isUnset = !setting.isSetIn(config);
    boolean wasOwn = was.getOwnList().contains(key);
    boolean startsUse = isUnset && setting.isUsedIn(config) && !setting.isUsedIn(before);
    boolean startsCompaction = TopicCompaction.isOn(config) && !TopicCompaction.isOn(before);
    if (isReset || (startsUse && !isClaimed)) {
      take(setting);
    } else if (isClaimed || (isGiven && !setting.isSame(before, config))) {
      cluster.remove(key);
      own.add(key);
    } else if (startsCompaction && setting.isRetentionLimit() && !isGiven && !wasOwn) {
      // A limit that the topic has only taken would remove the only record of a key.
      setting.clear(config);
      cluster.remove(key);
    } else if (isUnset && setting.isSetIn(before)) {
      if (setting.isOffWhenUnset()) {
        own.add(key);
      } else if (wasOwn) {
        take(setting);
      } else if (was.getClusterList().contains(key)) {
        setting.copy(before, config);
        cluster.add(key);
      }
    }
  }

  /** Gives a setting the cluster's default if that applies, and otherwise leaves it unset. */
  private void take(TopicSetting setting) {
    TopicConfig.Builder config = topic.getConfigBuilder();
    boolean hadTiering = config.getTiering() != Tiering.TIERING_UNSPECIFIED;
    own.remove(setting.key());
    cluster.remove(setting.key());
    setting.clear(config);
    if (setting.isSetIn(defaults.getConfig()) && setting.isUsedIn(config)) {
      if (!setting.isRetentionLimit() || takesLimits()) {
        setting.copy(defaults.getConfig(), config);
        cluster.add(setting.key());
      } else if (setting == TopicSetting.RETENTION_TIME_MS) {
        config.setRetentionTimeMs(TopicConfigs.UNLIMITED);
      }
    }
    if (setting == TopicSetting.TIERING && !TopicTiering.isOn(config)) {
      // Off says that the topic may have objects.
      config.setTiering(hadTiering ? Tiering.TIERING_OFF : Tiering.TIERING_UNSPECIFIED);
    }
    if (setting == TopicSetting.COMPACTION && TopicCompaction.isOn(config)) {
      takeLabel(TopicCompaction.POLICY_LABEL);
    }
  }

  /**
   * A compacted topic keeps the last record of each key. It takes a retention limit only if Kafka's
   * policy says so, or if the defaults have the limit together with the compaction that it took.
   * Any other topic takes the limits, unless its policy lacks delete and so keeps all records.
   */
  private boolean takesLimits() {
    if (!TopicCompaction.isOn(topic.getConfigOrBuilder())) {
      return deletes(TopicCompaction.labelsAfter(before, topic.getConfig(), topic.getLabelsMap()));
    }
    String policy = topic.getLabelsOrDefault(TopicCompaction.POLICY_LABEL, "");
    return policy.contains("compact")
        ? policy.contains("delete")
        : cluster.contains(TopicSetting.COMPACTION.key())
            && TopicCompaction.isOn(defaults.getConfig())
            && defaults.getKafkaConfigsOrDefault(POLICY, "delete").contains("delete");
  }

  private static boolean deletes(Map<String, String> labels) {
    return labels.getOrDefault(TopicCompaction.POLICY_LABEL, "delete").contains("delete");
  }

  private void takeLabel(String label) {
    String value =
        defaults.getKafkaConfigsMap().get(label.substring(TopicLabels.KAFKA_PREFIX.length()));
    if (value == null) {
      topic.removeLabels(label);
    } else {
      topic.putLabels(label, value);
      cluster.add(label);
    }
  }

  private Topic result() {
    return topic
        .setSources(SettingSources.newBuilder().addAllOwn(own).addAllCluster(cluster))
        .build();
  }

  /** The defaults that describe this cluster more than a topic's records. */
  private static TopicDefaults notCopied(TopicDefaults all) {
    TopicDefaults.Builder local =
        TopicDefaults.newBuilder().setReplicationFactor(all.getReplicationFactor());
    List<String> copied = TopicMirrors.Scope.WHOLE.settings();
    for (TopicSetting setting : TopicSetting.values()) {
      if (!copied.contains(setting.path())) {
        setting.copy(all.getConfig(), local.getConfigBuilder());
      }
    }
    return local.build();
  }
}
