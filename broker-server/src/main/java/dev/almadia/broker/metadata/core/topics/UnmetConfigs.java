// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import com.google.common.primitives.Longs;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.codec.kafka.KafkaBatchCheck;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicDefaults;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Finds the Kafka configs that ask for something that their topic or group does not do. A value
 * that cannot change a result is not among them.
 *
 * <p>A client's request that would add one is refused. Those that a topic has from an earlier
 * version, a mirror or a default stay, and do not hinder other changes. DescribeConfigs, the log
 * and the doctor report them.
 */
public final class UnmetConfigs {
  /** The key in a refusal's metadata that names the config. */
  public static final String CONFIG_KEY = "kafka_config";

  private static final String MAX_MESSAGE_BYTES = "max.message.bytes";
  private static final String ISOLATION = "share.isolation.level";

  /** Kafka's default of max.decompressed.message.bytes, which asks for no particular size. */
  private static final long ANY_RECORD_BYTES = Integer.MAX_VALUE - 8;

  private static final String OWN_LAG = "the topic's setting tiering.lag decides when it uploads";

  private static final String COPY_RECORD = "errors.deadletterqueue.copy.record.enable";

  /**
   * One config that is not obeyed.
   *
   * @param resource the topic or queue group, as findings name it
   * @param message the config with its value, and what happens instead
   * @param hint the command after which the config and the behaviour agree
   * @param rule why a request for it is refused, and what to set instead
   */
  public record Unmet(
      String resource, String name, String value, String message, String hint, String rule) {
    private BrokerError refusal() {
      return Errors.invalid(name, value, rule).with(CONFIG_KEY, name);
    }

    private boolean isAmong(List<Unmet> others) {
      return others.stream()
          .anyMatch(other -> other.name.equals(name) && other.value.equalsIgnoreCase(value));
    }
  }

  private final String topic;
  private final TopicConfig settings;
  private final Map<String, String> labels;
  private final List<Unmet> found = new ArrayList<>();

  private UnmetConfigs(
      String topic, TopicConfig settings, Map<String, String> labels, int replicationFactor) {
    this.topic = topic;
    this.settings = settings;
    this.labels = labels;
    checkSizes();
    checkCompression();
    checkDurability(replicationFactor);
    checkTiering();
    if (number("message.timestamp.difference.max.ms", Long.MAX_VALUE) < Long.MAX_VALUE) {
      add(
          "message.timestamp.difference.max.ms",
          "as in Kafka 4, only message.timestamp.before.max.ms and .after.max.ms limit timestamps",
          "message.timestamp.difference.max.ms=default");
    }
  }

  public static List<Unmet> of(TopicImage topic) {
    return new UnmetConfigs(topic.name(), topic.config(), topic.labels(), topic.replicationFactor())
        .found;
  }

  public static List<Unmet> of(Topic topic) {
    TopicConfig settings = TopicConfigs.withDefaults(topic.getConfig());
    return new UnmetConfigs(
            topic.getTopic(), settings, topic.getLabelsMap(), topic.getReplicationFactor())
        .found;
  }

  public static List<Unmet> of(StoredQueueGroup stored) {
    return of(stored.getGroup(), stored.getConfig());
  }

  private static List<Unmet> of(String group, QueueConfig config) {
    List<Unmet> found = new ArrayList<>();
    // A dead letter without its record could not be redriven, so the record is always copied.
    if (!config.getDeadLetterTopic().isEmpty()
        && config.getKafkaConfigsOrDefault(COPY_RECORD, "").equals("false")) {
      found.add(ofGroup(group, COPY_RECORD, "false", "dead letters hold their records"));
    }
    if (config.getKafkaConfigsOrDefault(ISOLATION, "").equals("read_uncommitted")) {
      found.add(
          ofGroup(
              group, ISOLATION, "read_uncommitted", "its consumers get only committed records"));
    }
    return found;
  }

  private static Unmet ofGroup(String group, String name, String value, String instead) {
    return new Unmet(
        "groups/" + group,
        name,
        value,
        name + "=" + value + " of group '" + group + "' is not obeyed: " + instead,
        ("kafka-configs.sh --bootstrap-server BROKER --alter --group " + ShellWords.quote(group))
            + (" --delete-config " + name),
        "the group cannot obey that, because " + instead + "; remove the config");
  }

  /** Refuses a client's command that creates or changes a topic, if it adds an unmet config. */
  public static Decision<MetadataCommand> check(MetadataImage image, MetadataCommand command) {
    Decision<Ok> checked =
        switch (command.getCommandCase()) {
          case CREATE_TOPIC -> checkNew(command.getCreateTopic().getTopic());
          case UPDATE_TOPIC -> checkUpdate(image, command.getUpdateTopic());
          case SET_TOPIC_DEFAULTS ->
              refuseAdded(of(image.topicDefaults()), of(command.getSetTopicDefaults()));
          default -> Decision.ok();
        };
    return checked.map(_ -> command);
  }

  /** Refuses the settings of a queue group if they add an unmet config. */
  public static Decision<Ok> check(String group, QueueConfig before, QueueConfig after) {
    return refuseAdded(of(group, before), of(group, after));
  }

  private static Decision<Ok> checkNew(Topic topic) {
    return refuseAdded(List.of(), own(of(topic), topic.getSources()));
  }

  private static Decision<Ok> checkUpdate(MetadataImage image, UpdateTopic update) {
    TopicImage old = Objects.requireNonNull(image.topic(update.getTopic()));
    Map<String, String> labels = new HashMap<>(update.getLabelsMap());
    // A later change of the setting replaces this config, and Kafka's clients then see the setting.
    String sizeLabel = TopicLabels.KAFKA_PREFIX + MAX_MESSAGE_BYTES;
    labels.remove(sizeLabel, old.labels().get(sizeLabel));
    List<Unmet> after =
        new UnmetConfigs(old.name(), update.getConfig(), labels, old.replicationFactor()).found;
    return refuseAdded(of(old), own(after, update.getSources()));
  }

  /** The unmet configs of a topic that sets nothing. */
  private static List<Unmet> of(TopicDefaults defaults) {
    Topic.Builder topic =
        Topic.newBuilder()
            .setConfig(defaults.getConfig())
            .setReplicationFactor(
                defaults.getReplicationFactor() > 0
                    ? defaults.getReplicationFactor()
                    : TopicCommands.REPLICATION_FACTOR_DEFAULT);
    defaults
        .getKafkaConfigsMap()
        .forEach((name, value) -> topic.putLabels(TopicLabels.KAFKA_PREFIX + name, value));
    return of(topic.build());
  }

  /** A default of the cluster must not keep a client from choosing its topic's settings. */
  private static List<Unmet> own(List<Unmet> all, SettingSources sources) {
    return all.stream()
        .filter(one -> !sources.getClusterList().contains(TopicLabels.KAFKA_PREFIX + one.name()))
        .toList();
  }

  private static Decision<Ok> refuseAdded(List<Unmet> before, List<Unmet> after) {
    return after.stream()
        .filter(one -> !one.isAmong(before))
        .findFirst()
        .map(one -> Decision.<Ok>refuse(one.refusal()))
        .orElse(Decision.ok());
  }

  /** The documentation of a config in DescribeConfigs. It begins with what is not obeyed. */
  public static String documentation(List<Unmet> all, String name, String usual) {
    return all.stream()
        .filter(unmet -> unmet.name().equals(name))
        .map(unmet -> unmet.message() + ". " + usual)
        .findAny()
        .orElse(usual);
  }

  private void checkSizes() {
    long limit = settings.getMaxBatchBytes();
    long wanted = number(MAX_MESSAGE_BYTES, limit);
    if (wanted > limit || (wanted < limit && limit == TopicConfigs.MAX_BATCH_BYTES_MIN)) {
      add(
          MAX_MESSAGE_BYTES,
          "the topic takes batches of up to " + limit + " bytes",
          MAX_MESSAGE_BYTES + "=" + limit);
    }
    long recordBytes = number("max.decompressed.message.bytes", ANY_RECORD_BYTES);
    if (recordBytes > KafkaBatchCheck.RECORD_BYTES_MAX && recordBytes < ANY_RECORD_BYTES) {
      add(
          "max.decompressed.message.bytes",
          "the topic takes records of up to " + KafkaBatchCheck.RECORD_BYTES_MAX + " bytes",
          "max.decompressed.message.bytes=" + KafkaBatchCheck.RECORD_BYTES_MAX);
    }
  }

  private void checkCompression() {

    if (KafkaCodecs.isExcluded(settings, labels)) {
      add(
          "compression.type",
          "the topic's setting 'compression' excludes that codec",
          "compression.type=producer");
    }
  }

  private void checkDurability(int replicationFactor) {
    int majority = replicationFactor / 2 + 1;
    // Kafka too needs no more replicas than the topic has.
    if (Math.min(replicationFactor, number("min.insync.replicas", 1)) > majority) {
      add(
          "min.insync.replicas",
          "a write is acknowledged by a majority of the replicas, which is "
              + (majority + " of " + replicationFactor),
          "min.insync.replicas=" + majority);
    }
    for (String name : List.of("flush.messages", "flush.ms")) {
      if (!TopicConfigs.isSynced(settings) && number(name, Long.MAX_VALUE) < Long.MAX_VALUE) {
        add(name, "the topic has durability=buffered", "durability=synced");
      }
    }
    if (replicationFactor > 1 && isTrue("unclean.leader.election.enable")) {
      add(
          "unclean.leader.election.enable",
          "a partition without a majority waits for it, or for 'almadia partitions unsafe-recover'",
          "unclean.leader.election.enable=false");
    }
  }

  private void checkTiering() {
    if (TopicTiering.isOn(settings)) {
      if (isTrue("remote.log.copy.disable")) {
        add("remote.log.copy.disable", "the topic uploads while it has tiering=on", "tiering=off");
      }
      if (number("remote.copy.lag.ms", 0) != 0) {
        add("remote.copy.lag.ms", OWN_LAG, "remote.copy.lag.ms=0");
      }
      if (number("remote.copy.lag.bytes", -1) > 0) {
        add("remote.copy.lag.bytes", OWN_LAG, "remote.copy.lag.bytes=-1");
      }
    } else if (settings.getTiering() == Tiering.TIERING_OFF) {
      if (isTrue("remote.log.delete.on.disable")) {
        add(
            "remote.log.delete.on.disable",
            "uploaded records stay until retention removes them",
            "remote.log.delete.on.disable=false");
      }
    } else if (isTrue("remote.storage.enable")) {
      add(
          "remote.storage.enable",
          "all records stay on the brokers' disks until they have the setting object-store and the topic has tiering=on",
          "remote.storage.enable=false");
    }
  }

  /** A remedy names a value if the cluster can have a default, which may be the unmet one. */
  private void add(String name, String instead, String remedy) {
    found.add(
        new Unmet(
            "topics/" + topic,
            name,
            text(name),
            name + "=" + text(name) + " of topic '" + topic + "' is not obeyed: " + instead,
            "almadia topics alter " + topic + " --config " + remedy,
            "Almadia cannot obey that, because "
                + instead
                + "; set "
                + remedy
                + ", or remove the config"));
  }

  private String text(String name) {
    return labels.getOrDefault(TopicLabels.KAFKA_PREFIX + name, "");
  }

  private boolean isTrue(String name) {
    return Boolean.parseBoolean(text(name));
  }

  /** A label can hold any text; one that is no number counts as absent. */
  private long number(String name, long absent) {
    Long value = Longs.tryParse(text(name));
    return value == null ? absent : value;
  }
}
