// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.io.StringReader;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;

/** Finds mistakes that are hard to see in a configuration file, and says how to correct them. */
final class ConfigText {
  private static final Pattern NO_SPACE = Pattern.compile("^\\s*([a-z][a-z-]*):[^\\s/]");

  private static final Pattern COMMENT = Pattern.compile("(^|\\s)#.*");

  /** By character, its name. Text that is copied from web pages and documents has them. */
  private static final Map<Integer, String> UNSEEN =
      Map.of(
          0xA0, "a no-break space",
          0xAD, "a soft hyphen",
          0x200B, "an invisible space",
          0x2060, "an invisible character",
          0xFEFF, "an invisible character");

  private final String text;

  ConfigText(String text) {
    this.text = text;
  }

  /** Characters that look like nothing, or like a space, outside of comments; null if none. */
  @Nullable String unseen() {
    List<String> lines = text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      String line = COMMENT.matcher(lines.get(i)).replaceFirst("");
      for (int at = 0; at < line.length(); at++) {
        String name = UNSEEN.get((int) line.charAt(at));
        if (name != null) {
          return "has " + name + " in line " + (i + 1) + ": type that line again";
        }
      }
    }
    return null;
  }

  /** The likely cause of a parse error; null if none is found. */
  @Nullable String stumblingBlock() {
    List<String> lines = text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).strip().startsWith("#")) {
        continue;
      }
      if (lines.get(i).indexOf('\t') >= 0) {
        return "has a tab in line " + (i + 1) + ", where YAML takes spaces only";
      }
      Matcher key = NO_SPACE.matcher(lines.get(i));
      if (key.find() && Setting.of(key.group(1)).isPresent()) {
        return "lacks a space after '" + key.group(1) + ":' in line " + (i + 1);
      }
    }
    return null;
  }

  /** A setting that is there twice with different values; null if none is. */
  @Nullable String contradiction() {
    LoaderOptions options = new LoaderOptions();
    for (Node document : new Yaml(options).composeAll(new StringReader(text))) {
      if (document instanceof MappingNode settings) {
        String found = contradictionIn(settings);
        if (found != null) {
          return found;
        }
      }
    }
    return null;
  }

  private static @Nullable String contradictionIn(MappingNode settings) {
    Map<String, ScalarNode> known = new TreeMap<>();
    for (NodeTuple setting : settings.getValue()) {
      if (setting.getKeyNode() instanceof ScalarNode key
          && setting.getValueNode() instanceof ScalarNode value) {
        ScalarNode other = known.put(key.getValue(), value);
        if (other != null && !other.getValue().equals(value.getValue())) {
          return String.format(
              Locale.ROOT,
              "has %s twice, in lines %d and %d: delete one of them",
              ConfigLoader.oneLine(key.getValue()),
              other.getStartMark().getLine() + 1,
              value.getStartMark().getLine() + 1);
        }
      }
    }
    return null;
  }
}
