// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.text.Units;
import dev.almadia.codec.text.Suggestions;
import dev.almadia.kafka.admin.KafkaTopicConfigs;
import dev.almadia.v1.Codec;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.Durability;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicCompression;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** The settings of topics, as keys and values of the command line. */
public final class TopicConfigs {
  static final String DURABILITY = "durability";
  static final String MAX_BATCH_BYTES = "max.batch.bytes";
  static final String COMPRESSION = "compression";
  public static final String DEDUP_WINDOW = "dedup.window";
  public static final String RETENTION_TIME = "retention.time";
  static final String RETENTION_BYTES = "retention.bytes";
  static final String RETENTION_RECORDS = "retention.records";
  static final String RETENTION_GROUP = "retention.group";
  static final String RETENTION_GROUP_MAX_BYTES = "retention.group.max.bytes";
  private static final long BUILT_IN_TIME_MS = 7 * 24 * 3_600_000L;
  static final String COMPACTION = "compaction";
  static final String COMPACTION_MIN_AGE = "compaction.min.age";
  static final String COMPACTION_MAX_AGE = "compaction.max.age";
  static final String COMPACTION_DELETES = "compaction.deletes";
  static final String TIERING = "tiering";
  static final String TIERING_LAG = "tiering.lag";
  static final String LOCAL_TIME = "local.retention.time";
  static final String LOCAL_BYTES = "local.retention.bytes";
  static final String SCHEMA_VALUE = "schema.value";
  static final String SCHEMA_KEY = "schema.key";
  static final String SCHEMA_VALUE_SUBJECT = "schema.value.subject";
  static final String SCHEMA_KEY_SUBJECT = "schema.key.subject";

  /** The limits beyond which records are removed. */
  public static final List<String> LIMITS =
      List.of(RETENTION_TIME, RETENTION_BYTES, RETENTION_RECORDS);

  static final List<String> SUBJECTS = List.of(SCHEMA_VALUE_SUBJECT, SCHEMA_KEY_SUBJECT);
  private static final List<String> SWITCHES =
      List.of(COMPACTION, TIERING, SCHEMA_VALUE, SCHEMA_KEY);

  private static final List<String> TIMES =
      List.of(
          DEDUP_WINDOW,
          RETENTION_TIME,
          COMPACTION_MIN_AGE,
          COMPACTION_MAX_AGE,
          COMPACTION_DELETES,
          TIERING_LAG,
          LOCAL_TIME);

  public static final List<String> KEYS =
      List.of(
          DURABILITY,
          MAX_BATCH_BYTES,
          COMPRESSION,
          DEDUP_WINDOW,
          RETENTION_TIME,
          RETENTION_BYTES,
          RETENTION_RECORDS,
          RETENTION_GROUP,
          RETENTION_GROUP_MAX_BYTES,
          COMPACTION,
          COMPACTION_MIN_AGE,
          COMPACTION_MAX_AGE,
          COMPACTION_DELETES,
          TIERING,
          TIERING_LAG,
          LOCAL_TIME,
          LOCAL_BYTES,
          SCHEMA_VALUE,
          SCHEMA_KEY,
          SCHEMA_VALUE_SUBJECT,
          SCHEMA_KEY_SUBJECT);

  /** The help text of {@code --config}. */
  public static final String HELP =
      "A topic setting; repeatable. Kafka's names work too, and the value 'default' resets:%n"
          + "durability=synced|buffered%n"
          + "compression=any|none|gzip|lz4|zstd%n"
          + "max.batch.bytes=SIZE%n"
          + "dedup.window=TIME|off%n"
          + "retention per partition:%n"
          + "retention.time=TIME|forever (default 7d)%n"
          + "retention.bytes=SIZE|unlimited%n"
          + "retention.records=N|unlimited%n"
          + "keep records until a group commits:%n"
          + "retention.group=GROUP|none%n"
          + "retention.group.max.bytes=SIZE|unlimited%n"
          + "keep the newest record of each key:%n"
          + "compaction=on|off%n"
          + "compaction.min.age=TIME (default 1h)%n"
          + "compaction.max.age=TIME (default 7d)%n"
          + "compaction.deletes=TIME (default 1d)%n"
          + "upload older records to the object store:%n"
          + "tiering=on|off%n"
          + "tiering.lag=TIME (default 10m)%n"
          + "local.retention.time=TIME|forever (1d)%n"
          + "local.retention.bytes=SIZE|unlimited%n"
          + "schema validation:%n"
          + "schema.value=off|id|content|plain%n"
          + "schema.key=off|id|content|plain%n"
          + "schema.value.subject=NAME|PREFIX*|default%n"
          + "schema.key.subject=NAME|PREFIX*|default";

  private static final String OFF = "off";
  private static final String FOREVER = "forever";
  private static final String UNLIMITED = "unlimited";
  static final String NONE = "none";
  public static final String DEFAULT = "default";

  /** In the API: keep without this limit. */
  private static final long NO_LIMIT = -1;

  private TopicConfigs() {}

  /** The name of the API's field for a key, for update masks. */
  public static String field(String key) {
    String unit = TIMES.contains(key) ? "_ms" : "";
    return "config." + key.replace('.', '_') + unit;
  }

  /** Whether changing this may remove records. */
  public static boolean isRetention(String key) {
    return key.startsWith("retention.");
  }

  public static boolean isCompacted(TopicConfig config) {
    return config.getCompaction() == Compaction.COMPACTION_ON;
  }

  /**
   * Parses the settings of a topic.
   *
   * @throws CliException with one line that names the key, and a near one if there is
   */
  public static TopicConfig parse(Map<String, String> settings) {
    TopicConfig.Builder config = TopicConfig.newBuilder();
    try {
      settings.forEach((key, value) -> set(config, key, value));
    } catch (CliException e) {
      throw CliException.usage("--config: " + e.line());
    }
    return config.build();
  }

  /** Reads one setting, and fails as {@link #parse} does. */
  public static void set(TopicConfig.Builder config, String key, String value) {
    if (isReset(key, value)) {
      config.clearField(descriptor(key));
      return;
    }
    switch (key) {
      case DURABILITY -> config.setDurability(durability(value));
      case MAX_BATCH_BYTES -> config.setMaxBatchBytes(bytes(value));
      case COMPRESSION -> config.setCompression(compression(value));
      case DEDUP_WINDOW -> config.setDedupWindowMs(windowMs(value));
      case RETENTION_TIME ->
          config.setRetentionTimeMs(
              limit(key, value, FOREVER, text -> Units.time(text).toMillis()));
      case RETENTION_BYTES -> config.setRetentionBytes(limit(key, value, UNLIMITED, Units::size));
      case RETENTION_RECORDS ->
          config.setRetentionRecords(limit(key, value, UNLIMITED, TopicConfigs::number));
      case RETENTION_GROUP -> config.setRetentionGroup(value.equals(NONE) ? "" : value);
      case RETENTION_GROUP_MAX_BYTES ->
          config.setRetentionGroupMaxBytes(limit(key, value, UNLIMITED, Units::size));
      case COMPACTION ->
          config.setCompaction(
              isOn(key, value) ? Compaction.COMPACTION_ON : Compaction.COMPACTION_OFF);
      case TIERING ->
          config.setTiering(isOn(key, value) ? Tiering.TIERING_ON : Tiering.TIERING_OFF);
      case LOCAL_TIME ->
          config.setLocalRetentionTimeMs(
              limit(key, value, FOREVER, text -> Units.time(text).toMillis()));
      case LOCAL_BYTES -> config.setLocalRetentionBytes(limit(key, value, UNLIMITED, Units::size));
      case SCHEMA_VALUE -> config.setSchemaValue(schemaCheck(key, value));
      case SCHEMA_KEY -> config.setSchemaKey(schemaCheck(key, value));
      case SCHEMA_VALUE_SUBJECT, SCHEMA_KEY_SUBJECT -> config.setField(descriptor(key), value);
      case COMPACTION_MIN_AGE, COMPACTION_MAX_AGE, COMPACTION_DELETES, TIERING_LAG ->
          setAge(config, key, value);
      default -> throw CliException.usage("no setting '" + key + "'; " + adviceFor(key));
    }
  }

  /** Whether a value asks for the setting's default. A group may be called "default". */
  public static boolean isReset(String key, String value) {
    return value.equals(DEFAULT) && KEYS.contains(key) && !key.equals(RETENTION_GROUP);
  }

  private static String adviceFor(String unknownKey) {
    return KafkaTopicConfigs.isKnown(unknownKey)
        ? "files and restores do not take Kafka's names. At the Kafka port: "
            + KafkaTopicConfigs.effectOf(unknownKey)
        : Suggestions.nearOrAll(unknownKey, KEYS);
  }

  /** The words that a setting takes, apart from numbers and names. */
  public static List<String> wordsOf(String key) {
    return Stream.of(HELP.split("%n", -1))
        .filter(line -> line.startsWith(key + "="))
        .map(line ->
            line.replaceAll(".*=| .*", "") + (key.equals(RETENTION_GROUP) ? "" : "|" + DEFAULT))
        .flatMap(values -> Stream.of(values.split("\\|", -1)))
        .filter(word -> word.matches("[a-z0-9]+"))
        .toList();
  }

  /** Whether a setting has the same value in both. */
  public static boolean isSame(String key, TopicConfig one, TopicConfig other) {
    if (key.startsWith(COMPACTION) || SWITCHES.contains(key)) {
      return value(one, key).equals(value(other, key));
    }
    return one.getField(descriptor(key)).equals(other.getField(descriptor(key)));
  }

  static boolean isSet(String key, TopicConfig config) {
    return config.hasField(descriptor(key));
  }

  /** Copies one setting, even if it is unset. */
  public static void copy(String key, TopicConfig from, TopicConfig.Builder to) {
    if (from.hasField(descriptor(key))) {
      to.setField(descriptor(key), from.getField(descriptor(key)));
    } else {
      to.clearField(descriptor(key));
    }
  }

  private static FieldDescriptor descriptor(String key) {
    return TopicConfig.getDescriptor().findFieldByName(field(key).substring("config.".length()));
  }

  /** One setting as {@link #set} reads it. Unlike {@link #show}, it gives sizes a unit. */
  public static String value(TopicConfig config, String key) {
    return key.endsWith(".bytes")
        ? limit((Long) config.getField(descriptor(key)), UNLIMITED, Units::exactSize)
        : show(config)
            .getOrDefault(
                key,
                SWITCHES.contains(key)
                    ? OFF
                    : TIMES.contains(key) || SUBJECTS.contains(key) ? DEFAULT : NONE);
  }

  private static boolean isOn(String key, String value) {
    return switch (value.toLowerCase(Locale.ROOT)) {
      // YAML tools rewrite on and off as true and false.
      case "on", "true" -> true;
      case OFF, "false" -> false;
      default -> throw CliException.usage(key + " is 'on' or 'off', not '" + value + "'");
    };
  }

  private static SchemaCheck schemaCheck(String key, String value) {
    return switch (value.toLowerCase(Locale.ROOT)) {
      case OFF, "false" -> SchemaCheck.SCHEMA_CHECK_OFF;
      case "id" -> SchemaCheck.SCHEMA_CHECK_ID;
      case "content" -> SchemaCheck.SCHEMA_CHECK_CONTENT;
      case "plain" -> SchemaCheck.SCHEMA_CHECK_PLAIN;
      default ->
          throw CliException.usage(
              key + " is 'off', 'id', 'content' or 'plain', not '" + value + "'");
    };
  }

  private static void setAge(TopicConfig.Builder config, String key, String value) {
    try {
      long ageMs = value.equals("0") ? 0 : Units.time(value).toMillis();
      if (ageMs == 0 && (key.equals(COMPACTION_MAX_AGE) || key.equals(TIERING_LAG))) {
        throw new IllegalArgumentException("must be at least 1s");
      }
      config.setField(descriptor(key), ageMs);
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw CliException.usage(key + ": " + e.getMessage());
    }
  }

  private static Durability durability(String value) {
    return switch (value.toLowerCase(Locale.ROOT)) {
      case "synced", "quorum_synced" -> Durability.DURABILITY_QUORUM_SYNCED;
      case "buffered", "quorum_buffered" -> Durability.DURABILITY_QUORUM_BUFFERED;
      default ->
          throw CliException.usage("durability is 'synced' or 'buffered', not '" + value + "'");
    };
  }

  private static TopicCompression compression(String value) {
    return switch (value.toLowerCase(Locale.ROOT)) {
      case "any" -> TopicCompression.TOPIC_COMPRESSION_ANY;
      case "none" -> TopicCompression.TOPIC_COMPRESSION_NONE;
      case "gzip" -> TopicCompression.TOPIC_COMPRESSION_GZIP;
      case "lz4" -> TopicCompression.TOPIC_COMPRESSION_LZ4;
      case "zstd" -> TopicCompression.TOPIC_COMPRESSION_ZSTD;
      default ->
          throw CliException.usage(
              "compression is 'any', 'none', 'gzip', 'lz4' or 'zstd', not '" + value + "'");
    };
  }

  /**
   * Reads the name of a codec.
   *
   * @throws CliException with one line that names what there is
   */
  public static Codec codec(String value) {
    return switch (value.toLowerCase(Locale.ROOT)) {
      case "none" -> Codec.CODEC_UNSPECIFIED;
      case "gzip" -> Codec.CODEC_GZIP;
      case "lz4" -> Codec.CODEC_LZ4;
      case "zstd" -> Codec.CODEC_ZSTD;
      default ->
          throw CliException.usage(
              "--compression is 'none', 'gzip', 'lz4' or 'zstd', not '" + value + "'");
    };
  }

  private static long bytes(String value) {
    try {
      return Units.size(value);
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw CliException.usage(MAX_BATCH_BYTES + ": " + e.getMessage());
    }
  }

  private static long windowMs(String value) {
    if (value.equals(OFF) || value.equals("0")) {
      return 0;
    }
    try {
      return Units.time(value).toMillis();
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw CliException.usage(DEDUP_WINDOW + ": " + e.getMessage() + ", or 'off'");
    }
  }

  private static long limit(
      String key, String value, String unlimited, ToLongFunction<String> reader) {
    if (value.equals(unlimited)) {
      return NO_LIMIT;
    }
    try {
      long limit = reader.applyAsLong(value);
      if (limit > 0) {
        return limit;
      }
      throw new IllegalArgumentException("'" + value + "' keeps nothing");
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw CliException.usage(key + ": " + e.getMessage() + ", or '" + unlimited + "'");
    }
  }

  private static long number(String text) {
    if (!text.matches("[0-9]{1,18}")) {
      throw new IllegalArgumentException("'" + text + "' is not a number");
    }
    return Long.parseLong(text);
  }

  /** The settings for a file. It says what is switched off expressly, or a default would win. */
  static Map<String, String> exported(Topic topic) {
    Map<String, String> settings = show(topic.getConfig());
    // A default of compaction would remove records, so even its built-in value is named.
    settings.putIfAbsent(COMPACTION, OFF);
    if (DedupWindow.isUnset(topic)) {
      settings.remove(DEDUP_WINDOW);
    }
    if (hasBuiltInTime(topic)) {
      // A file would make the time a choice, which also removes a queue's unfinished jobs.
      settings.remove(RETENTION_TIME);
    }
    for (String key : SWITCHES) {
      if (isChosen(topic, key)) {
        settings.putIfAbsent(key, OFF);
      }
    }
    return settings;
  }

  /** A mirror copies a time without its source. A compacted topic's built-in time is forever. */
  private static boolean hasBuiltInTime(Topic topic) {
    TopicConfig config = topic.getConfig();
    return config.getRetentionTimeMs() == BUILT_IN_TIME_MS
        && config.getCompaction() != Compaction.COMPACTION_ON
        && (!isChosen(topic, RETENTION_TIME) || config.hasMirroredFrom());
  }

  private static boolean isChosen(Topic topic, String key) {
    return topic.getSources().getOwnList().contains(key)
        || topic.getSources().getClusterList().contains(key);
  }

  /** The settings as the command line would have them. */
  static Map<String, String> show(TopicConfig config) {
    Map<String, String> settings = new TreeMap<>();
    settings.put(DURABILITY, show(config.getDurability()));
    settings.put(
        MAX_BATCH_BYTES,
        config.getMaxBatchBytes() == 0 ? "default" : String.valueOf(config.getMaxBatchBytes()));
    settings.put(COMPRESSION, show(config.getCompression()));
    settings.put(DEDUP_WINDOW, window(config.getDedupWindowMs()));
    settings.put(RETENTION_TIME, limit(config.getRetentionTimeMs(), FOREVER, TopicConfigs::window));
    settings.put(RETENTION_BYTES, limit(config.getRetentionBytes(), UNLIMITED, String::valueOf));
    settings.put(
        RETENTION_RECORDS, limit(config.getRetentionRecords(), UNLIMITED, String::valueOf));
    if (!config.getRetentionGroup().isEmpty()) {
      settings.put(RETENTION_GROUP, config.getRetentionGroup());
      settings.put(
          RETENTION_GROUP_MAX_BYTES,
          limit(config.getRetentionGroupMaxBytes(), UNLIMITED, String::valueOf));
    }
    if (isCompacted(config)) {
      settings.put(COMPACTION, "on");
    }
    if (config.getTiering() != Tiering.TIERING_UNSPECIFIED) {
      settings.put(TIERING, config.getTiering() == Tiering.TIERING_ON ? "on" : OFF);
    }
    if (config.getLocalRetentionTimeMs() != 0) {
      settings.put(
          LOCAL_TIME, limit(config.getLocalRetentionTimeMs(), FOREVER, TopicConfigs::window));
    }
    if (config.getLocalRetentionBytes() != 0) {
      settings.put(LOCAL_BYTES, limit(config.getLocalRetentionBytes(), UNLIMITED, String::valueOf));
    }
    for (String key :
        List.of(COMPACTION_MIN_AGE, COMPACTION_MAX_AGE, COMPACTION_DELETES, TIERING_LAG)) {
      if (config.hasField(descriptor(key))) {
        long ageMs = (Long) config.getField(descriptor(key));
        settings.put(key, ageMs == 0 ? "0s" : window(ageMs));
      }
    }
    showSchemas(config, settings);
    return settings;
  }

  private static void showSchemas(TopicConfig config, Map<String, String> settings) {
    settings.put(SCHEMA_VALUE, show(config.getSchemaValue()));
    settings.put(SCHEMA_KEY, show(config.getSchemaKey()));
    settings.remove(SCHEMA_VALUE, OFF);
    settings.remove(SCHEMA_KEY, OFF);
    for (String key : SUBJECTS) {
      if (config.hasField(descriptor(key))) {
        settings.put(key, (String) config.getField(descriptor(key)));
      }
    }
  }

  private static String show(SchemaCheck check) {
    return switch (check) {
      case SCHEMA_CHECK_UNSPECIFIED, SCHEMA_CHECK_OFF -> OFF;
      case SCHEMA_CHECK_ID -> "id";
      case SCHEMA_CHECK_CONTENT -> "content";
      case SCHEMA_CHECK_PLAIN -> "plain";
      case UNRECOGNIZED -> "unknown";
    };
  }

  private static String limit(long limit, String unlimited, LongFunction<String> shown) {
    return limit == 0 ? DEFAULT : limit < 0 ? unlimited : shown.apply(limit);
  }

  private static String window(long windowMs) {
    return windowMs == 0 ? OFF : Units.exactTime(windowMs);
  }

  private static String show(TopicCompression compression) {
    return switch (compression) {
      case TOPIC_COMPRESSION_ANY -> "any";
      case TOPIC_COMPRESSION_NONE -> "none";
      case TOPIC_COMPRESSION_GZIP -> "gzip";
      case TOPIC_COMPRESSION_LZ4 -> "lz4";
      case TOPIC_COMPRESSION_ZSTD -> "zstd";
      case TOPIC_COMPRESSION_UNSPECIFIED, UNRECOGNIZED -> "default";
    };
  }

  static String show(Durability durability) {
    return switch (durability) {
      case DURABILITY_QUORUM_SYNCED -> "synced";
      case DURABILITY_QUORUM_BUFFERED -> "buffered";
      case DURABILITY_UNSPECIFIED, UNRECOGNIZED -> "default";
    };
  }
}
