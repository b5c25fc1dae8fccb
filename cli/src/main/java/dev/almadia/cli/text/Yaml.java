// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.text;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.almadia.codec.text.Terminal;
import java.io.StringWriter;
import java.util.List;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeId;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.resolver.Resolver;

/** Writes a JSON tree as YAML in block style, with SnakeYAML. */
public final class Yaml {
  /**
   * Strings that no reader of YAML 1.1 or 1.2 takes for another type. SnakeYAML alone would quote
   * only what it misreads itself, and so leave y or 0o17 plain.
   */
  private static final Pattern PLAIN =
      Pattern.compile(
          "(?!(?i:true|false|yes|no|on|off|null|y|n)$)[A-Za-z_/][A-Za-z0-9_./-]*"
              + "|[0-9]+(ms|[smhd]|[kKMG]i?B)");

  private static final Resolver TYPES = new Resolver();

  private Yaml() {}

  public static String of(JsonElement element) {
    DumperOptions options = new DumperOptions();
    options.setIndicatorIndent(2);
    options.setIndentWithIndicator(true);
    options.setSplitLines(false);
    StringWriter out = new StringWriter();
    new org.yaml.snakeyaml.Yaml(options).serialize(nodeOf(element), out);
    // A string with a control character is in double quotes, where an escape means the same.
    return Terminal.escapeLines(out.toString());
  }

  private static Node nodeOf(JsonElement element) {
    return switch (element) {
      case JsonArray array ->
          new SequenceNode(
              Tag.SEQ, array.asList().stream().map(Yaml::nodeOf).toList(), FlowStyle.BLOCK);
      case JsonObject object -> {
        List<NodeTuple> fields =
            object.entrySet().stream()
                .map(field -> new NodeTuple(string(field.getKey()), nodeOf(field.getValue())))
                .toList();
        yield new MappingNode(Tag.MAP, fields, FlowStyle.BLOCK);
      }
      case JsonPrimitive primitive when primitive.isString() -> string(primitive.getAsString());
      default -> {
        // A number keeps its digits.
        String text = element.toString();
        Tag type = TYPES.resolve(NodeId.scalar, text, true);
        yield new ScalarNode(type, text, null, null, ScalarStyle.PLAIN);
      }
    };
  }

  private static Node string(String text) {
    boolean isPlain = PLAIN.matcher(text).matches();
    return new ScalarNode(
        Tag.STR, text, null, null, isPlain ? ScalarStyle.PLAIN : ScalarStyle.DOUBLE_QUOTED);
  }
}
