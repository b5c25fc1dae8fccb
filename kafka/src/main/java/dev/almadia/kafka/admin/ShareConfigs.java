// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.QueueConfig;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/**
 * Kafka's configs of a share group. Four are settings of its queue group, which also stores the
 * others. Any thread.
 */
public final class ShareConfigs {
  static final String DEAD_LETTERS = "errors.deadletterqueue.topic.name";
  private static final String LEASE = "share.record.lock.duration.ms";
  private static final String DELIVERIES = "share.delivery.count.limit";
  private static final String OPEN = "share.partition.max.record.locks";
  private static final String START = "share.auto.offset.reset";
  private static final String SESSION = "share.session.timeout.ms";
  private static final String HEARTBEAT = "share.heartbeat.interval.ms";
  private static final String RENEW = "share.renew.acknowledge.enable";
  private static final String BY_DURATION = "by_duration:";
  private static final String NO_EFFECT = "Stored without effect.";
  private static final int VALUE_CHARS_MAX = 255;

  /** The length of a UUID. */
  private static final int MEMBER_ID_CHARS_MAX = 36;

  private record Key(
      ConfigDef.Type type, String fallback, ConfigDef.Validator rule, String documentation) {}

  private static final Map<String, Key> KEYS = keys();

  /** The settings of a group that a Kafka client creates. */
  public static final QueueConfig DEFAULTS = defaults();

  private ShareConfigs() {}

  private static Map<String, Key> keys() {
    ConfigDef.Validator any = (name, value) -> {};
    int sessionMsMax = KafkaGroup.SESSION_TIMEOUT_MS_MAX;
    Map<String, Key> keys = new TreeMap<>();
    keys.put(LEASE, number(30_000, 1_000, 3_600_000, "How long a consumer holds a record."));
    keys.put(DELIVERIES, number(5, 0, Integer.MAX_VALUE, "The most deliveries; 0 is no limit."));
    keys.put(OPEN, number(2_000, 1, QueueImage.OPEN_MAX, "The most open records of a partition."));
    keys.put(
        DEAD_LETTERS, new Key(ConfigDef.Type.STRING, "", any, "The topic that gets dead records."));
    keys.put(
        START,
        new Key(
            ConfigDef.Type.STRING,
            "latest",
            (name, value) -> positionOf((String) value, 0),
            "Where the group starts in a new topic."));
    keys.put(SESSION, number(45_000, 1_000, sessionMsMax, "The silence that removes a member."));
    keys.put(HEARTBEAT, number(5_000, 100, sessionMsMax, "How often members send heartbeats."));
    keys.put(
        "share.isolation.level",
        new Key(
            ConfigDef.Type.STRING,
            "read_committed",
            ConfigDef.ValidString.in("read_committed", "read_uncommitted"),
            NO_EFFECT));
    keys.put("share.assignment.interval.ms", number(1_000, 0, Integer.MAX_VALUE, NO_EFFECT));
    keys.put(
        "share.assignor.offload.enable", new Key(ConfigDef.Type.BOOLEAN, "true", any, NO_EFFECT));
    keys.put(
        RENEW,
        new Key(ConfigDef.Type.BOOLEAN, "true", any, "Whether share consumers may renew leases."));
    keys.put(
        "errors.deadletterqueue.copy.record.enable",
        new Key(
            ConfigDef.Type.BOOLEAN,
            "true",
            any,
            "The value false is not obeyed: dead letters hold their records."));
    return keys;
  }

  private static Key number(int fallback, int min, int max, String documentation) {
    return new Key(
        ConfigDef.Type.INT, Integer.toString(fallback), Range.between(min, max), documentation);
  }

  private static QueueConfig defaults() {
    var config = QueueConfig.newBuilder().setBackoffMinMs(0).setBackoffMaxMs(0);
    KEYS.forEach((name, key) -> apply(name, key.fallback, config));
    return config.setFollowsSubscriptions(true).build();
  }

  public static int sessionTimeoutMs(QueueConfig config) {
    return Integer.parseInt(valueOf(config, SESSION));
  }

  public static int heartbeatIntervalMs(QueueConfig config) {
    return Integer.parseInt(valueOf(config, HEARTBEAT));
  }

  /** Whether Kafka takes this as the id of a share group's member. */
  public static boolean isMemberId(String id) {
    return !id.isEmpty() && id.length() <= MEMBER_ID_CHARS_MAX;
  }

  public static boolean allowsRenew(QueueConfig config) {
    return Boolean.parseBoolean(valueOf(config, RENEW));
  }

  /** Where a topic starts that the group gets now. */
  public static Position start(QueueConfig config) {
    return positionOf(valueOf(config, START), System.currentTimeMillis());
  }

  private static Position positionOf(String value, long nowMs) {
    Position.Builder position = Position.newBuilder();
    return switch (value) {
      case "earliest" -> position.setEarliest(Earliest.getDefaultInstance()).build();
      case "latest" -> position.setLatest(Latest.getDefaultInstance()).build();
      default -> position.setTimestampMs(Math.max(1, nowMs - ageMsOf(value))).build();
    };
  }

  private static long ageMsOf(String value) {
    long ageMs;
    try {
      ageMs =
          value.startsWith(BY_DURATION)
              ? Duration.parse(value.substring(BY_DURATION.length())).toMillis()
              : -1;
    } catch (DateTimeParseException | ArithmeticException e) {
      ageMs = -1;
    }
    if (ageMs < 0) {
      throw new ConfigException(
          START, value, "Use earliest, latest, or a time as in by_duration:PT1H");
    }
    return ageMs;
  }

  static List<ConfigRow> describe(QueueConfig config) {
    List<ConfigRow> rows = new ArrayList<>();
    KEYS.forEach((name, key) -> {
      String value = valueOf(config, name);
      boolean isSet =
          !value.equals(key.fallback) || !config.getKafkaConfigsOrDefault(name, "").isEmpty();
      var source = isSet ? ConfigSource.GROUP_CONFIG : ConfigSource.DEFAULT_CONFIG;
      rows.add(new ConfigRow(name, value, key.type, source, key.documentation));
    });
    return rows;
  }

  /**
   * The settings for another cluster's configs of a group, which include its brokers' defaults.
   *
   * @param refused gets each config whose value is not allowed here
   */
  public static QueueConfig copyOf(Map<String, String> values, List<String> refused) {
    QueueConfig.Builder config = DEFAULTS.toBuilder();
    KEYS.forEach((name, key) -> {
      String text = values.getOrDefault(name, key.fallback);
      try {
        String value = checked(name, text);
        if (!value.equals(key.fallback)) {
          apply(name, value, config.putKafkaConfigs(name, value));
        }
      } catch (ConfigException e) {
        refused.add(name + "=" + SafeText.of(text));
      }
    });
    return config.build();
  }

  /** The settings that these edits change. Throws INVALID_CONFIG. */
  static QueueConfig changeOf(QueueConfig before, List<AlterableConfig> edits) {
    QueueConfig.Builder change = QueueConfig.newBuilder();
    for (AlterableConfig edit : edits) {
      String name = edit.name();
      if (!KEYS.containsKey(name)) {
        throw Errors.INVALID_CONFIG.exception(
            "A group has no config "
                + SafeText.of(name)
                + ". 'kafka-configs --describe --all' lists them.");
      }
      boolean deletes = edit.configOperation() == OpType.DELETE.id();
      if (!deletes
          && (edit.configOperation() != OpType.SET.id()
              || edit.value() == null
              || edit.value().length() > VALUE_CHARS_MAX)) {
        throw Errors.INVALID_CONFIG.exception(name + " must be set to one short value, or deleted");
      }
      try {
        String value = deletes ? key(name).fallback : checked(name, edit.value());
        apply(name, value, change.putKafkaConfigs(name, deletes ? "" : value));
      } catch (ConfigException e) {
        throw Errors.INVALID_CONFIG.exception(e.getMessage());
      }
    }
    QueueConfig after = before.toBuilder().mergeFrom(change.build()).build();
    if (heartbeatIntervalMs(after) >= sessionTimeoutMs(after)) {
      throw Errors.INVALID_CONFIG.exception(HEARTBEAT + " must be below " + SESSION);
    }
    return change.build();
  }

  private static void apply(String name, String value, QueueConfig.Builder config) {
    switch (name) {
      case LEASE -> config.setLeaseMs(Integer.parseInt(value));
      case DELIVERIES -> config.setMaxDeliveries(Integer.parseInt(value));
      case OPEN -> config.setMaxOpen(Integer.parseInt(value));
      case DEAD_LETTERS -> config.setDeadLetterTopic(value);
      default -> {}
    }
  }

  private static String valueOf(QueueConfig config, String name) {
    return switch (name) {
      case LEASE -> Integer.toString(config.getLeaseMs());
      case DELIVERIES -> Integer.toString(config.getMaxDeliveries());
      case OPEN -> Integer.toString(config.getMaxOpen());
      case DEAD_LETTERS -> config.getDeadLetterTopic();
      default -> stored(name, config.getKafkaConfigsOrDefault(name, ""));
    };
  }

  /** A gRPC client can store any text. The default then applies, and is shown. */
  private static String stored(String name, String text) {
    try {
      return text.isEmpty() ? key(name).fallback : checked(name, text);
    } catch (ConfigException e) {
      return key(name).fallback;
    }
  }

  private static String checked(String name, String text) {
    Object value = ConfigDef.parseType(name, text, key(name).type);
    key(name).rule.ensureValid(name, value);
    return value.toString();
  }

  private static Key key(String name) {
    return Objects.requireNonNull(KEYS.get(name));
  }
}
