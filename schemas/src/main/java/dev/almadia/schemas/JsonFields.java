// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the values at some paths of JSON documents. A dot may be part of a name, a number names an
 * element of an array, and otherwise each element is tried. Immutable.
 */
public final class JsonFields {
  /** The most members and elements that may lie on the paths, in one document. */
  public static final int NODES_MAX = 100_000;

  private static final JsonFactory JSON = JsonSyntax.factory(1_000);
  private static final Pattern SNAKE = Pattern.compile("(?<=.)_(\\p{Alnum})");

  /**
   * A value that a path leads to.
   *
   * @param text the content of a string, and otherwise the JSON as it was written
   */
  public record Value(String text, boolean isString) {}

  /** A scalar has its text. An object or array has its members, and its place in the document. */
  private record Node(
      String name, JsonToken kind, @Nullable String text, List<Node> members, int start, int end) {}

  private final List<List<String>> paths;

  /** Protobuf's JSON writes the field order_id as orderId. */
  private final Map<String, String> camelCases = new HashMap<>();

  private final Set<String> names = new HashSet<>();

  public JsonFields(List<List<String>> paths) {
    this.paths = paths;
    for (List<String> path : paths) {
      for (String name : path) {
        String camelCase =
            SNAKE.matcher(name).replaceAll(found -> found.group(1).toUpperCase(Locale.ROOT));
        if (!camelCase.equals(name)) {
          camelCases.put(name, camelCase);
        }
        names.add(name);
      }
    }
    names.addAll(camelCases.values());
  }

  /** The values of each path. Null unless the text is a JSON object or array within the limits. */
  public @Nullable List<List<Value>> find(String json) {
    String text = json.stripLeading();
    if (!text.startsWith("{") && !text.startsWith("[")) {
      return null;
    }
    try (JsonParser parser = JSON.createParser(text)) {
      Document document = new Document(text, parser);
      Node root = document.read("", parser.nextToken(), 0);
      if (parser.nextToken() != null) {
        return null;
      }
      List<List<Value>> all = new ArrayList<>(paths.size());
      for (List<String> path : paths) {
        List<Value> values = new ArrayList<>();
        document.collect(root, path, 0, values);
        all.add(values);
      }
      return all;
    } catch (IOException e) {
      return null;
    }
  }

  private final class Document {
    private final String json;
    private final JsonParser parser;
    private int nodes;

    Document(String json, JsonParser parser) {
      this.json = json;
      this.parser = parser;
    }

    /** Reads a value, without the members that no path can lead through. */
    Node read(String name, JsonToken kind, int depth) throws IOException {
      if (++nodes > NODES_MAX || depth > SchemaLimits.LEVELS) {
        throw new JsonParseException(parser, "the document is too large");
      }
      if (kind.isScalarValue()) {
        return new Node(name, kind, parser.getText(), List.of(), 0, 0);
      }
      int start = position() - 1;
      List<Node> members = new ArrayList<>();
      for (JsonToken next = parser.nextToken(); !next.isStructEnd(); next = parser.nextToken()) {
        if (kind == JsonToken.START_ARRAY) {
          members.add(read(Integer.toString(members.size()), next, depth + 1));
          continue;
        }
        String member = parser.currentName();
        JsonToken value = parser.nextToken();
        if (names.contains(member) || member.indexOf('.') >= 0) {
          members.add(read(member, value, depth + 1));
        } else {
          parser.skipChildren();
        }
      }
      return new Node(name, kind, null, members, start, position());
    }

    private int position() {
      return (int) parser.currentLocation().getCharOffset();
    }

    /** Adds the values at the part of a path that begins with the name {@code from}. */
    void collect(Node node, List<String> path, int from, List<Value> values) {
      boolean isArray = node.kind == JsonToken.START_ARRAY;
      if (from == path.size() && (!isArray || node.members.isEmpty())) {
        String text = node.text == null ? json.substring(node.start, node.end) : node.text;
        values.add(new Value(text, node.kind == JsonToken.VALUE_STRING));
        return;
      }
      String name = from < path.size() ? path.get(from) : "";
      int before = values.size();
      collectBelow(node, name, path, from, values);
      if (values.size() > before) {
        return;
      }
      if (isArray) {
        boolean isIndex = !name.isEmpty() && name.chars().allMatch(Character::isDigit);
        for (Node element : node.members) {
          // A second visit of the named element would double the work at each level.
          // An index counts in this array, and not in one inside it.
          if (!element.name.equals(name) && !(isIndex && element.kind == JsonToken.START_ARRAY)) {
            collect(element, path, from, values);
          }
        }
      } else if (camelCases.containsKey(name)) {
        collectBelow(node, camelCases.get(name), path, from, values);
      }
    }

    private void collectBelow(
        Node node, String first, List<String> path, int from, List<Value> values) {
      for (Node member : node.members) {
        if (!member.name.startsWith(first)) {
          continue;
        }
        int at = first.length();
        int next = from + 1;
        while (next < path.size() && member.name.startsWith("." + path.get(next), at)) {
          at += 1 + path.get(next++).length();
        }
        if (at == member.name.length()) {
          collect(member, path, next, values);
        }
      }
    }
  }
}
