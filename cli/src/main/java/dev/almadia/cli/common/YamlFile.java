// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.cli.text.Units;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.reader.ReaderException;

/**
 * Reads a YAML file as nodes, which keep their line and their text. YAML's own types would turn
 * {@code off} into false and {@code 010} into 8. Mistakes are thrown as {@link CliException}s that
 * begin with FILE:LINE. One thread.
 */
public final class YamlFile {
  /** Aliases can multiply a small file without end. 100,000 topics need fewer keys than this. */
  private static final int KEYS_MAX = 3_000_000;

  private static final int QUOTED_CHARS_MAX = 80;
  private static final int MERGE_DEPTH_MAX = 50;
  private static final Set<Tag> TAGS =
      Set.of(Tag.STR, Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.TIMESTAMP, Tag.NULL, Tag.MERGE);

  /**
   * Matches a no-break space as indentation or after a key. The parser would report the next line,
   * and another cause.
   */
  private static final Pattern NO_BREAK_SPACE = Pattern.compile("(?m)^ *+([\\w.-]++:)?\\xA0");

  /** A key of a mapping, with the line of the key. */
  public record Field(String key, int line, Node value) {
    /** Whether the value is absent, or an unquoted {@code null} or {@code ~}. */
    public boolean isNull() {
      return value.getTag().equals(Tag.NULL);
    }

    public boolean isAbsent() {
      return isNull() && value instanceof ScalarNode scalar && scalar.getValue().isEmpty();
    }
  }

  private final String name;
  private final String text;
  private int keys;

  public YamlFile(String name, String text) {
    this.name = name;
    // JSON is YAML, except that it may be indented with tabs.
    this.text = text.stripLeading().startsWith("{") ? text.replace('\t', ' ') : text;
  }

  public String name() {
    return name;
  }

  public CliException mistake(long line, String problem) {
    return CliException.usage(name + ":" + line + ": " + problem);
  }

  /** The top-level fields of all documents. */
  public List<Field> topFields() {
    List<Field> fields = new ArrayList<>();
    for (Node document : documents()) {
      if (document instanceof MappingNode mapping) {
        fields.addAll(merged(mapping, 0).values());
      } else if (!document.getTag().equals(Tag.NULL)) {
        throw mistake(lineOf(document), "expected 'KEY: VALUE' lines, not " + kindOf(document));
      }
    }
    return fields;
  }

  private List<Node> documents() {
    LoaderOptions options = new LoaderOptions();
    options.setCodePointLimit(Integer.MAX_VALUE);
    options.setMaxAliasesForCollections(KEYS_MAX);
    List<Node> documents = new ArrayList<>();
    try {
      new Yaml(options).composeAll(new StringReader(text)).forEach(documents::add);
      return documents;
    } catch (MarkedYAMLException e) {
      throw syntaxError(e);
    } catch (ReaderException e) {
      throw mistake(
          lineAt(text.indexOf(e.getCodePoint())),
          String.format(Locale.ROOT, "YAML does not allow the character U+%04X", e.getCodePoint()));
    } catch (YAMLException | NumberFormatException e) {
      throw CliException.usage(name + ": not valid YAML: " + e.getMessage());
    }
  }

  private CliException syntaxError(MarkedYAMLException e) {
    int line = e.getProblemMark().getLine() + 1;
    Matcher noBreak = NO_BREAK_SPACE.matcher(text);
    if (noBreak.find() && lineAt(noBreak.start()) <= line) {
      return mistake(
          lineAt(noBreak.start()),
          "it has a no-break space where YAML needs a space; type the line again");
    }
    Mark start = e.getContextMark();
    String context =
        start == null || start.getLine() + 1 == line
            ? ""
            : " " + e.getContext() + " from line " + (start.getLine() + 1);
    String hint =
        String.valueOf(e.getProblem()).startsWith("mapping values")
            ? "; check the indentation and the space after each colon here and in the line above"
            : "";
    String source = text.lines().skip(line - 1L).findFirst().orElse("").strip();
    return mistake(
        line,
        "not valid YAML: "
            + e.getProblem()
            + context
            + (source.isEmpty() ? "" : ", in " + quoted(source))
            + hint);
  }

  /** The fields of a mapping, including those merged with {@code <<}. None if it is null. */
  public Collection<Field> fields(Field parent) {
    if (parent.value() instanceof MappingNode mapping) {
      return merged(mapping, 0).values();
    }
    if (parent.isNull()) {
      return List.of();
    }
    throw mistake(
        lineOf(parent.value()),
        quoted(parent.key())
            + " takes indented 'NAME: VALUE' lines, not "
            + kindOf(parent.value()));
  }

  private Map<String, Field> merged(MappingNode mapping, int depth) {
    keys += 1 + mapping.getValue().size();
    if (keys > KEYS_MAX) {
      throw CliException.usage(
          name + ": its aliases expand to more than " + Units.count(KEYS_MAX, "key"));
    }
    if (depth > MERGE_DEPTH_MAX) {
      throw mistake(lineOf(mapping), "'<<' merges a mapping into itself, or is nested too deeply");
    }
    Map<String, Field> fields = new LinkedHashMap<>();
    List<Node> bases = new ArrayList<>();
    for (NodeTuple tuple : mapping.getValue()) {
      Node value = tuple.getValueNode();
      if (!(tuple.getKeyNode() instanceof ScalarNode key)) {
        throw mistake(lineOf(tuple.getKeyNode()), "a key must be text");
      }
      if (key.getTag().equals(Tag.MERGE)) {
        bases.addAll(value instanceof SequenceNode list ? list.getValue() : List.of(value));
        continue;
      }
      Field other = fields.put(key.getValue(), new Field(key.getValue(), lineOf(key), value));
      if (other != null) {
        throw mistake(
            lineOf(key), quoted(other.key()) + " is also in line " + other.line() + "; delete one");
      }
    }
    for (Node base : bases) {
      if (!(base instanceof MappingNode inherited)) {
        throw mistake(lineOf(base), "'<<' takes the alias of a mapping, such as *defaults");
      }
      merged(inherited, depth + 1).forEach(fields::putIfAbsent);
    }
    return fields;
  }

  /** The value as it was written. */
  public String text(Field field) {
    if (!(field.value() instanceof ScalarNode scalar)) {
      throw mistake(
          field.line(), quoted(field.key()) + " takes one value, not " + kindOf(field.value()));
    }
    if (field.isNull()) {
      throw mistake(
          field.line(), quoted(field.key()) + " has no value; give one, or delete the line");
    }
    if (!TAGS.contains(scalar.getTag())) {
      throw mistake(
          field.line(),
          "the tag " + scalar.getTag() + " is not supported; quote the value if it is text");
    }
    return scalar.getValue();
  }

  private static String kindOf(Node node) {
    if (node instanceof ScalarNode scalar) {
      return "the text " + quoted(scalar.getValue());
    }
    return node instanceof SequenceNode ? "a list" : "a mapping";
  }

  public static String quoted(String text) {
    return "'"
        + (text.length() <= QUOTED_CHARS_MAX ? text : text.substring(0, QUOTED_CHARS_MAX) + "…")
        + "'";
  }

  private long lineAt(int index) {
    return text.substring(0, index + 1).lines().count();
  }

  private static int lineOf(Node node) {
    return node.getStartMark().getLine() + 1;
  }
}
