// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.DOUBLE;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicSetting;
import dev.almadia.codec.kafka.KafkaBatchCheck;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.jspecify.annotations.Nullable;

/** Kafka's topic configs with their types, defaults and ranges. Any thread. */
final class TopicConfigKeys {
  static final String CLEANUP_POLICY = "cleanup.policy";
  static final String DELETE_RETENTION_MS = "delete.retention.ms";
  static final String MAX_LAG_MS = "max.compaction.lag.ms";
  static final String MIN_LAG_MS = "min.compaction.lag.ms";
  static final String SEGMENT_MS = "segment.ms";
  static final String MAX_MESSAGE_BYTES = "max.message.bytes";
  static final String MAX_DECOMPRESSED_BYTES = "max.decompressed.message.bytes";
  static final String RETENTION_BYTES = "retention.bytes";
  static final String RETENTION_MS = "retention.ms";
  static final String REMOTE_STORAGE = "remote.storage.enable";
  static final String LOCAL_BYTES = "local.retention.bytes";
  static final String LOCAL_MS = "local.retention.ms";
  static final String KEY_VALIDATION = "confluent.key.schema.validation";
  static final String VALUE_VALIDATION = "confluent.value.schema.validation";
  static final String KEY_STRATEGY = "confluent.key.subject.name.strategy";
  static final String VALUE_STRATEGY = "confluent.value.subject.name.strategy";
  static final String BY_TOPIC = "io.confluent.kafka.serializers.subject.TopicNameStrategy";

  private static final String NO_EFFECT = "Stored and shown, without effect.";
  private static final ConfigDef KEYS = new ConfigDef();

  /** The broker configs that hold the defaults of topic configs. */
  private static final Map<String, String> BROKER_NAMES =
      Map.ofEntries(
          Map.entry("cleanup.policy", "log.cleanup.policy"),
          Map.entry("compression.gzip.level", "compression.gzip.level"),
          Map.entry("compression.lz4.level", "compression.lz4.level"),
          Map.entry("compression.type", "compression.type"),
          Map.entry("compression.zstd.level", "compression.zstd.level"),
          Map.entry("delete.retention.ms", "log.cleaner.delete.retention.ms"),
          Map.entry("file.delete.delay.ms", "log.segment.delete.delay.ms"),
          Map.entry("flush.messages", "log.flush.interval.messages"),
          Map.entry("flush.ms", "log.flush.interval.ms"),
          Map.entry("index.interval.bytes", "log.index.interval.bytes"),
          Map.entry("local.retention.bytes", "log.local.retention.bytes"),
          Map.entry("local.retention.ms", "log.local.retention.ms"),
          Map.entry("max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"),
          Map.entry("max.decompressed.message.bytes", "max.decompressed.message.bytes"),
          Map.entry("max.message.bytes", "message.max.bytes"),
          Map.entry("message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"),
          Map.entry("message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"),
          Map.entry("message.timestamp.type", "log.message.timestamp.type"),
          Map.entry("min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"),
          Map.entry("min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"),
          Map.entry("min.insync.replicas", "min.insync.replicas"),
          Map.entry("preallocate", "log.preallocate"),
          Map.entry("remote.copy.lag.bytes", "log.remote.copy.lag.bytes"),
          Map.entry("remote.copy.lag.ms", "log.remote.copy.lag.ms"),
          Map.entry("retention.bytes", "log.retention.bytes"),
          Map.entry("retention.ms", "log.retention.ms"),
          Map.entry("segment.bytes", "log.segment.bytes"),
          Map.entry("segment.index.bytes", "log.index.size.max.bytes"),
          Map.entry("segment.jitter.ms", "log.roll.jitter.ms"),
          Map.entry("segment.ms", "log.roll.ms"),
          Map.entry("unclean.leader.election.enable", "unclean.leader.election.enable"));

  /** The configs that stand for a setting. All others are only labels. */
  static final Map<String, TopicSetting> SETTINGS =
      Map.ofEntries(
          Map.entry(CLEANUP_POLICY, TopicSetting.COMPACTION),
          Map.entry(DELETE_RETENTION_MS, TopicSetting.COMPACTION_DELETES_MS),
          Map.entry(MAX_LAG_MS, TopicSetting.COMPACTION_MAX_AGE_MS),
          Map.entry(MIN_LAG_MS, TopicSetting.COMPACTION_MIN_AGE_MS),
          Map.entry(MAX_MESSAGE_BYTES, TopicSetting.MAX_BATCH_BYTES),
          Map.entry(RETENTION_BYTES, TopicSetting.RETENTION_BYTES),
          Map.entry(RETENTION_MS, TopicSetting.RETENTION_TIME_MS),
          Map.entry(REMOTE_STORAGE, TopicSetting.TIERING),
          Map.entry(LOCAL_BYTES, TopicSetting.LOCAL_RETENTION_BYTES),
          Map.entry(LOCAL_MS, TopicSetting.LOCAL_RETENTION_TIME_MS),
          Map.entry(KEY_VALIDATION, TopicSetting.SCHEMA_KEY),
          Map.entry(VALUE_VALIDATION, TopicSetting.SCHEMA_VALUE));

  static {
    define(
        CLEANUP_POLICY,
        LIST,
        "delete",
        ConfigDef.ValidList.in("compact", "delete"),
        "With compact, it sets compaction=on. Without delete, retention has no limit.");
    define(DELETE_RETENTION_MS, LONG, 86_400_000, atLeast(0), "Sets compaction.deletes.");
    define(
        MAX_LAG_MS, LONG, Long.MAX_VALUE, atLeast(1), "Sets compaction.max.age, to at least 1 s.");
    define(MIN_LAG_MS, LONG, 0, atLeast(0), "Sets compaction.min.age.");
    define(
        SEGMENT_MS,
        LONG,
        604_800_000,
        atLeast(1),
        "New records of this age count for a compaction even if they are few. It also lowers the default of compaction.min.age.");
    define(
        MAX_MESSAGE_BYTES,
        INT,
        (int) TopicConfigs.MAX_BATCH_BYTES_DEFAULT,
        atLeast(0),
        "Sets max.batch.bytes. It must be from 1 KiB to the broker's max-batch-bytes.");
    define(
        RETENTION_BYTES,
        LONG,
        TopicConfigs.UNLIMITED,
        null,
        "Sets retention.bytes, to at least 1 MiB.");
    define(
        RETENTION_MS,
        LONG,
        TopicConfigs.RETENTION_TIME_MS_DEFAULT,
        atLeast(-1),
        "Sets retention.time, to at least 1 s. It counts from the append.");
    define(
        REMOTE_STORAGE,
        BOOLEAN,
        false,
        null,
        "Sets tiering, for which the brokers need the setting object-store.");
    define(LOCAL_BYTES, LONG, -2, atLeast(-2), "With tiering, it sets local.retention.bytes.");
    define(LOCAL_MS, LONG, -2, atLeast(-2), "With tiering, it sets local.retention.time.");
    define(
        "message.timestamp.type",
        STRING,
        "CreateTime",
        ValidString.in("CreateTime", "LogAppendTime"),
        "Whether Kafka's batches keep the producer's time.");
    define(
        "message.timestamp.after.max.ms",
        LONG,
        Long.MAX_VALUE,
        atLeast(0),
        "How far a record's time may be ahead.");
    define(
        "message.timestamp.before.max.ms",
        LONG,
        Long.MAX_VALUE,
        atLeast(0),
        "How far a record's time may be behind.");
  }

  static {
    define(
        "compression.gzip.level", INT, -1, between(-1, 9), "The level for compression.type=gzip.");
    define("compression.lz4.level", INT, 9, between(1, 17), "The level for compression.type=lz4.");
    define(
        "compression.type",
        STRING,
        "producer",
        ValidString.in("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"),
        "The codec in which the batches of Kafka's producers are stored.");
    define(
        "compression.zstd.level",
        INT,
        3,
        between(-131_072, 22),
        "The level for compression.type=zstd, at most 19.");
    stored("errors.deadletterqueue.group.enable", BOOLEAN, false, null);
    stored("file.delete.delay.ms", LONG, 60_000, atLeast(0));
    stored("flush.messages", LONG, Long.MAX_VALUE, atLeast(1));
    stored("flush.ms", LONG, Long.MAX_VALUE, atLeast(0));
    stored("follower.replication.throttled.replicas", LIST, "", null);
    stored("index.interval.bytes", INT, 4096, atLeast(0));
    stored("leader.replication.throttled.replicas", LIST, "", null);

    define(
        MAX_DECOMPRESSED_BYTES,
        INT,
        KafkaBatchCheck.RECORD_BYTES_MAX,
        atLeast(1),
        "The largest record of a compressed batch, at most 10 MiB.");
    define(
        "min.cleanable.dirty.ratio",
        DOUBLE,
        0.5,
        between(0, 1),
        "The share of new bytes that starts a compaction. It is a third unless the topic sets it.");
    stored("min.insync.replicas", INT, 1, atLeast(1));
    stored("preallocate", BOOLEAN, false, null);
    stored("remote.copy.lag.bytes", LONG, -1, atLeast(-1));
    stored("remote.copy.lag.ms", LONG, 0, atLeast(-1));
    stored("remote.log.copy.disable", BOOLEAN, false, null);
    stored("remote.log.delete.on.disable", BOOLEAN, false, null);

    stored("segment.bytes", INT, 1 << 30, atLeast(14));
    stored("segment.index.bytes", INT, 10 << 20, atLeast(4));
    stored("segment.jitter.ms", LONG, 0, atLeast(0));
    stored("unclean.leader.election.enable", BOOLEAN, false, null);
    unlisted("internal.segment.bytes", INT, 1 << 30, null);
    // Kafka 4 has dropped these. MirrorMaker copies them from older clusters.
    unlisted("message.downconversion.enable", BOOLEAN, true, null);
    unlisted("message.format.version", STRING, "3.0-IV1", null);
    unlisted("message.timestamp.difference.max.ms", LONG, Long.MAX_VALUE, atLeast(0));
    // Apache Kafka refuses these, so a copy of a topic's description must not have them unasked.
    KEYS.defineInternal(
        KEY_VALIDATION, BOOLEAN, false, null, ConfigDef.Importance.LOW, "Sets schema.key=id.");
    KEYS.defineInternal(
        VALUE_VALIDATION, BOOLEAN, false, null, ConfigDef.Importance.LOW, "Sets schema.value=id.");
    for (String name : List.of(KEY_STRATEGY, VALUE_STRATEGY)) {
      KEYS.defineInternal(
          name, STRING, BY_TOPIC, null, ConfigDef.Importance.LOW, "Only TopicNameStrategy.");
    }
  }

  private TopicConfigKeys() {}

  private static void stored(
      String name, ConfigDef.Type type, Object usual, ConfigDef.@Nullable Validator range) {
    define(name, type, usual, range, NO_EFFECT);
  }

  /** A key that a topic's description shows only if it is set. */
  private static void unlisted(
      String name, ConfigDef.Type type, Object usual, ConfigDef.@Nullable Validator range) {
    KEYS.defineInternal(name, type, usual, range, ConfigDef.Importance.LOW, NO_EFFECT);
  }

  private static void define(
      String name,
      ConfigDef.Type type,
      Object usual,
      ConfigDef.@Nullable Validator range,
      String effect) {
    KEYS.define(name, type, usual, range, ConfigDef.Importance.LOW, effect);
  }

  static Collection<ConfigKey> all() {
    return KEYS.configKeys().values();
  }

  /** The key of this name; throws INVALID_CONFIG if there is none. */
  static ConfigKey get(String name) {
    ConfigKey key = KEYS.configKeys().get(name);
    if (key == null) {
      throw new InvalidConfigurationException("Unknown topic config name: " + name);
    }
    return key;
  }

  static boolean hasEffect(String name) {
    return !get(name).documentation.equals(NO_EFFECT);
  }

  /** The overridden value, or else the default. */
  static String valueOf(Map<String, String> overrides, String name) {
    ConfigKey key = get(name);
    return overrides.getOrDefault(name, ConfigDef.convertToString(key.defaultValue, key.type));
  }

  /** The broker config that holds the default; null if Kafka has none. */
  static ConfigRow.@Nullable Fallback fallbackOf(String name) {
    String brokerName = BROKER_NAMES.get(name);
    return brokerName == null ? null : new ConfigRow.Fallback(brokerName, valueOf(Map.of(), name));
  }

  /** The topic config whose default a broker config holds; null if there is none. */
  static @Nullable String topicNameOf(String brokerName) {
    return BROKER_NAMES.keySet().stream()
        .filter(name -> brokerName.equals(BROKER_NAMES.get(name)))
        .findAny()
        .orElse(null);
  }

  /** The canonical text of a value; throws INVALID_CONFIG if it is wrong. */
  static String normalize(String name, @Nullable String text) {
    ConfigKey key = get(name);
    if (text == null) {
      throw new InvalidConfigurationException(
          "Null value not supported for topic configs: " + name);
    }
    try {
      Object value =
          key.type == LIST ? List.copyOf(items(text)) : ConfigDef.parseType(name, text, key.type);
      if (key.validator != null) {
        key.validator.ensureValid(name, value);
      }
      return ConfigDef.convertToString(value, key.type);
    } catch (ConfigException e) {
      throw new InvalidConfigurationException(e.getMessage(), e);
    }
  }

  /** The items of a comma-separated list. */
  static Set<String> items(String list) {
    return Arrays.stream(list.split(",", -1))
        .map(String::strip)
        .filter(item -> !item.isEmpty())
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }
}
