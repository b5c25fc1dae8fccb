// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.TextReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.nodes.Tag;

/** Reads a YAML file of settings; each value is text, exactly as it was written. */
final class ConfigFile {
  private static final int BYTES_MAX = 1 << 20;

  private ConfigFile() {}

  /**
   * Returns the settings by key. Keys without a value, or with {@code ~} or {@code null}, are left
   * out, so that they have their default.
   */
  static Map<String, String> read(Path file) throws ConfigException {
    Map<String, String> settings = new TreeMap<>();
    ConfigText text = null;
    try {
      if (Files.size(file) > BYTES_MAX) {
        throw new ConfigException("configuration file " + file + " is larger than 1 MiB");
      }
      String content = TextReader.all(Files.readAllBytes(file));
      text = new ConfigText(content);
      refuse(file, text.unseen());
      for (Object document : new Yaml(new TextConstructor()).loadAll(content)) {
        if (document != null && !(document instanceof Map)) {
          throw new ConfigException(
              "configuration file " + file + " has no settings such as 'broker-id: 1'");
        }
        put(settings, "", document);
      }
      refuse(file, text.contradiction());
    } catch (BadInputException e) {
      throw new ConfigException(
          "configuration file " + file + " is not in UTF-8: save it in that encoding");
    } catch (IOException e) {
      throw new ConfigException(
          e instanceof NoSuchFileException
              ? "there is no configuration file " + file
              : "configuration file " + file + " cannot be read: " + oneLine(e.toString()));
    } catch (RuntimeException e) {
      // The YAML parser throws its own unchecked types for syntax errors.
      refuse(file, text == null ? null : text.stumblingBlock());
      throw new ConfigException("configuration file " + file + problem(e));
    }
    return settings;
  }

  private static void refuse(Path file, @Nullable String problem) throws ConfigException {
    if (problem != null) {
      throw new ConfigException("configuration file " + file + " " + problem);
    }
  }

  private static void put(Map<String, String> settings, String key, @Nullable Object value) {
    if (value instanceof Map<?, ?> map) {
      map.forEach(
          (name, inner) -> put(settings, key.isEmpty() ? "" + name : key + "." + name, inner));
    } else if (value instanceof Collection<?> list) {
      settings.put(key, list.stream().map(String::valueOf).collect(Collectors.joining(",")));
    } else if (value != null) {
      settings.put(key, value.toString());
    }
  }

  private static String problem(RuntimeException e) {
    // The parser's text without its drawing of the place: problem, line and column.
    String text = String.valueOf(e.getMessage()).replaceAll("(?m)^\\s*\\^\\s*$", "");
    return " is not valid YAML: " + oneLine(text.replace(" in 'reader',", " at"));
  }

  private static String oneLine(String text) {
    return ConfigLoader.oneLine(text);
  }

  /** YAML takes {@code off} and {@code no} for false, {@code 0123} for 83 and 9:30 for 570. */
  private static final class TextConstructor extends SafeConstructor {
    TextConstructor() {
      super(options());
      for (Tag tag : List.of(Tag.BOOL, Tag.INT, Tag.FLOAT, Tag.TIMESTAMP)) {
        yamlConstructors.put(tag, new ConstructYamlStr());
      }
    }

    private static LoaderOptions options() {
      LoaderOptions options = new LoaderOptions();
      // What contradicts itself is refused by us, see ConfigText.
      options.setWarnOnDuplicateKeys(false);
      return options;
    }
  }
}
