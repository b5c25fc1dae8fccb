// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import com.google.common.collect.Maps;
import com.google.common.primitives.Ints;
import com.sun.management.OperatingSystemMXBean;
import io.smallrye.config.PropertiesConfigSource;
import io.smallrye.config.SmallRyeConfig;
import io.smallrye.config.SmallRyeConfigBuilder;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Loads the configuration. In rising precedence, the sources are defaults, a YAML file, {@code
 * ALMADIA_…} environment variables and the command line.
 *
 * <p>Each key and variable is obeyed or refused, before the data directory is opened. {@link
 * UnknownNames} has the rule.
 */
public final class ConfigLoader {
  private static final long FULL_SIZES_MEBIBYTES = 2048;

  /** Kafka's name for {@link Setting#GROUP_EXPIRY_MS}. */
  private static final String RETENTION_MINUTES = "offsets.retention.minutes";

  private ConfigLoader() {}

  /** Loads and validates, without the warnings of a roll-back. */
  public static BrokerConfig load(@Nullable Path file, Map<String, String> overrides)
      throws ConfigException {
    return load(file, overrides, warning -> {});
  }

  /**
   * Loads and checks.
   *
   * @param file YAML file, null if there is none
   * @param overrides keys as in {@link Setting}, without dashes in front
   * @param warnings hears of each name that a roll-back passes over, in a line
   * @throws ConfigException naming key, source and what is wrong
   */
  public static BrokerConfig load(
      @Nullable Path file, Map<String, String> overrides, Consumer<String> warnings)
      throws ConfigException {
    return load(file, overrides, System.getenv(), memoryBytes(), warnings);
  }

  /**
   * Loads the settings of a broker for a test or a demo. The environment is that of the user's
   * application, so a variable that is no setting is not refused.
   */
  public static BrokerConfig loadForTests(Map<String, String> overrides) throws ConfigException {
    return load(null, overrides, acceptedOf(System.getenv()));
  }

  static Map<String, String> acceptedOf(Map<String, String> environment) {
    return Maps.filterEntries(
        environment, one -> UnknownNames.isAccepted(one.getKey(), one.getValue()));
  }

  static BrokerConfig load(
      @Nullable Path file, Map<String, String> overrides, Map<String, String> environment)
      throws ConfigException {
    return load(file, overrides, environment, memoryBytes(), warning -> {});
  }

  static BrokerConfig load(
      @Nullable Path file,
      Map<String, String> overrides,
      Map<String, String> environment,
      long memoryBytes,
      Consumer<String> warnings)
      throws ConfigException {
    SmallRyeConfigBuilder builder = new SmallRyeConfigBuilder().addDefaultInterceptors();
    builder.withSources(new PropertiesConfigSource(defaults(memoryBytes), "default", 1));
    builder.withSources(new PropertiesConfigSource(others(environment), "environment", 2));
    String fileName = String.valueOf(file);
    Map<String, String> settings =
        file == null ? Map.of() : translated(ConfigFile.read(file), fileName);
    Map<String, String> variables = variables(environment);
    Map<String, String> options = translated(overrides, "command line");
    builder.withSources(new PropertiesConfigSource(settings, fileName, 200));
    builder.withSources(new PropertiesConfigSource(variables, "environment variables", 300));
    builder.withSources(new PropertiesConfigSource(options, "command line", 400));
    SmallRyeConfig config = builder.build();

    UnknownNames unknown = new UnknownNames(namesInData(config), warnings);
    unknown.checkKeys(settings, fileName);
    unknown.checkVariables(
        environment, Stream.of(settings, variables, options).flatMap(one -> one.values().stream()));
    unknown.checkKeys(options, "command line");
    unknown.refuseAny();
    return ConfigValues.read(config);
  }

  /** If the setting {@code data} is missing or wrong, {@link ConfigValues} says so. */
  private static Set<String> namesInData(SmallRyeConfig config) {
    try {
      return config
          .getOptionalValue(Setting.DATA.key(), String.class)
          .map(data -> KnownNames.in(Path.of(data.strip())))
          .orElse(Set.of());
    } catch (IllegalArgumentException | NoSuchElementException _) {
      return Set.of();
    }
  }

  /** The settings of one source, with ours in place of Kafka's. */
  private static Map<String, String> translated(Map<String, String> settings, String source)
      throws ConfigException {
    Map<String, String> ours = new TreeMap<>(settings);
    String text = ours.remove(RETENTION_MINUTES);
    if (text == null) {
      return ours;
    }
    Integer minutes = Ints.tryParse(text.strip());
    if (minutes == null || minutes < 1) {
      throw new ConfigException(
          RETENTION_MINUTES + " in " + source + " must be a number from 1 to " + Integer.MAX_VALUE);
    }
    String key = Setting.GROUP_EXPIRY_MS.key();
    if (ours.put(key, Long.toString(TimeUnit.MINUTES.toMillis(minutes))) != null) {
      throw new ConfigException(
          source + " has both " + RETENTION_MINUTES + " and " + key + "; remove one of them");
    }
    return ours;
  }

  /**
   * Variables for expressions such as <code>${HOME}</code>. One that is named like a setting, such
   * as {@code zone}, is somebody else's.
   */
  private static Map<String, String> others(Map<String, String> environment) {
    Map<String, String> others = new HashMap<>(environment);
    others.keySet().removeIf(name -> Setting.of(name).isPresent());
    return others;
  }

  /** The memory of the machine, or of this process's container. */
  private static long memoryBytes() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getTotalMemorySize()
        : Long.MAX_VALUE;
  }

  /**
   * With less than 2 GiB of memory the store has less too: there are up to six memory tables, and
   * more while the disk is slow.
   */
  private static Map<String, String> defaults(long memoryBytes) {
    Map<String, String> defaults = new HashMap<>();
    for (Setting setting : Setting.values()) {
      if (!setting.defaultValue().isEmpty()) {
        defaults.put(setting.key(), setting.defaultValue());
      }
    }
    long mebibytes = memoryBytes >> 20;
    if (mebibytes < FULL_SIZES_MEBIBYTES) {
      defaults.put(Setting.MEMTABLE_BYTES.key(), Math.max(4, mebibytes / 64) + "MiB");
      defaults.put(Setting.BLOCK_CACHE_BYTES.key(), Math.max(8, mebibytes / 32) + "MiB");
    }
    return defaults;
  }

  private static Map<String, String> variables(Map<String, String> environment) {
    Map<String, String> values = new HashMap<>();
    for (Setting setting : Setting.values()) {
      String value = environment.get(setting.variable());
      if (value != null) {
        values.put(setting.key(), value);
      }
    }
    return values;
  }

  static String oneLine(String text) {
    return text.replaceAll("\\p{Cntrl}+", " ").strip();
  }
}
