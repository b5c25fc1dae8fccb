// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import com.google.common.primitives.Ints;
import com.sun.management.OperatingSystemMXBean;
import io.smallrye.config.PropertiesConfigSource;
import io.smallrye.config.SmallRyeConfig;
import io.smallrye.config.SmallRyeConfigBuilder;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Loads the configuration. In rising precedence, the sources are defaults, a YAML file, {@code
 * ALMADIA_…} environment variables and the command line.
 *
 * <p>Unknown keys are refused, because an ignored typo would silently leave a setting unchanged. In
 * a file, a key that resembles no setting only causes a warning: after a downgrade, it may belong
 * to the newer version. {@code ALMADIA_} variables that resemble no setting belong to the launcher
 * or the command line.
 */
public final class ConfigLoader {
  private static final long FULL_SIZES_MEBIBYTES = 2048;

  /** Kafka's name for {@link Setting#GROUP_EXPIRY_MS}. */
  private static final String RETENTION_MINUTES = "offsets.retention.minutes";

  private ConfigLoader() {}

  /** Loads and validates, without warnings about ignored keys. */
  public static BrokerConfig load(@Nullable Path file, Map<String, String> overrides)
      throws ConfigException {
    return load(file, overrides, warning -> {});
  }

  /**
   * Loads and checks.
   *
   * @param file YAML file, null if there is none
   * @param overrides keys as in {@link Setting}, without dashes in front
   * @param warnings hears of each key that is passed over, in a line
   * @throws ConfigException naming key, source and what is wrong
   */
  public static BrokerConfig load(
      @Nullable Path file, Map<String, String> overrides, Consumer<String> warnings)
      throws ConfigException {
    return load(file, overrides, System.getenv(), memoryBytes(), warnings);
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
    if (file != null) {
      Map<String, String> settings = translated(ConfigFile.read(file), file.toString());
      passOver(settings.keySet(), file, warnings);
      checkKeys(settings.keySet(), file.toString());
      builder.withSources(new PropertiesConfigSource(settings, file.toString(), 200));
    }
    checkVariables(environment, warnings);
    builder.withSources(
        new PropertiesConfigSource(variables(environment), "environment variables", 300));
    Map<String, String> options = translated(overrides, "command line");
    checkKeys(options.keySet(), "command line");
    builder.withSources(new PropertiesConfigSource(options, "command line", 400));
    SmallRyeConfig config = builder.build();
    return ConfigValues.read(config);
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

  /** Removes keys that may belong to a newer version, with a warning. */
  private static void passOver(Set<String> keys, Path file, Consumer<String> warnings) {
    for (String key : List.copyOf(keys)) {
      if (Setting.of(key).isEmpty() && Setting.mistyped(key).isEmpty()) {
        keys.remove(key);
        warnings.accept(
            "key " + oneLine(key) + " in " + file + " is ignored: this version does not know it");
      }
    }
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

  private static void checkKeys(Iterable<String> keys, String source) throws ConfigException {
    for (String key : keys) {
      if (Setting.of(key).isEmpty()) {
        String hint =
            Setting.near(key)
                .or(() -> Setting.mistyped(key))
                .map(near -> "; did you mean " + near.key() + "?")
                .orElse("");
        throw new ConfigException("unknown key " + oneLine(key) + " in " + source + hint);
      }
    }
  }

  /**
   * A variable that resembles a later setting may be older than it, and must not stop an upgrade.
   */
  private static void checkVariables(Map<String, String> environment, Consumer<String> warnings)
      throws ConfigException {
    for (String name : environment.keySet()) {
      Optional<Setting> near = nearVariable(name);
      if (near.isPresent() && !near.get().variable().equals(name)) {
        String problem =
            "unknown environment variable "
                + oneLine(name)
                + "; did you mean "
                + near.get().variable()
                + "?";
        if (!near.get().isAddedLater()) {
          throw new ConfigException(problem);
        }
        warnings.accept(problem);
      }
    }
  }

  /** A variable is taken for a typo only if it is very near: others use the prefix too. */
  private static Optional<Setting> nearVariable(String name) {
    if (!name.startsWith("ALMADIA_")) {
      return Optional.empty();
    }
    String key = name.substring("ALMADIA_".length()).replace('_', '-').toLowerCase(Locale.ROOT);
    if (key.length() < 2 * Setting.TYPO_CHARS + 1 && Setting.of(key).isEmpty()) {
      return Optional.empty();
    }
    return Setting.near(key)
        .filter(near -> Setting.distance(key, near.key()) <= Setting.TYPO_CHARS);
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
