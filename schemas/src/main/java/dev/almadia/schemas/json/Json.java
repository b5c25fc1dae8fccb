// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A value of Jackson's tree with its place. Two are equal if they are the same place. */
final class Json {
  final JsonNode node;
  private final @Nullable Json parent;
  private final String name;

  Json(JsonNode root) {
    this(root, null, "");
  }

  private Json(JsonNode node, @Nullable Json parent, String name) {
    this.node = node;
    this.parent = parent;
    this.name = name;
  }

  /** The value's bit of {@link Types}; both bits for a number. */
  static int kind(JsonNode node) {
    return switch (node.getNodeType()) {
      case OBJECT -> Types.OBJECT;
      case ARRAY -> Types.ARRAY;
      case STRING -> Types.STRING;
      case BOOLEAN -> Types.BOOLEAN;
      case NUMBER -> Types.NUMBER;
      default -> Types.NULL;
    };
  }

  /** The characters of a string, the digits of a number, or the children of a container. */
  static int length(JsonNode node) {
    if (node.isNumber()) {
      return node.isInt() ? 1 : node.decimalValue().precision();
    }
    return node.isTextual() ? node.textValue().length() : node.size();
  }

  /** The value's one bit of {@link Types}. */
  int type() {
    if (!node.isNumber()) {
      return kind(node);
    }
    return node.canConvertToExactIntegral() ? Types.INTEGER : Types.FRACTION;
  }

  /** About how many bytes of heap the tree and its rules hold, beside the characters. */
  long weight() {
    return 220 * valuesIn(node);
  }

  private static long valuesIn(JsonNode node) {
    long count = 1;
    for (JsonNode child : node) {
      count += valuesIn(child);
    }
    return count;
  }

  boolean is(int kinds) {
    return (kind(node) & kinds) != 0;
  }

  boolean isTrue() {
    return node.booleanValue();
  }

  /** Empty unless this is an array. */
  List<Json> items() {
    List<Json> items = new ArrayList<>();
    for (int i = 0; node.isArray() && i < node.size(); i++) {
      items.add(new Json(node.get(i), this, Integer.toString(i)));
    }
    return items;
  }

  /** Empty unless this is an object. */
  Map<String, Json> members() {
    Map<String, Json> members = new LinkedHashMap<>();
    node.properties()
        .forEach(m -> members.put(m.getKey(), new Json(m.getValue(), this, m.getKey())));
    return members;
  }

  String string() {
    return node.asText();
  }

  /** The value without trailing zeros, so that equal numbers are equal objects. */
  BigDecimal number() {
    return node.decimalValue().stripTrailingZeros();
  }

  /** The JSON pointer from the text's root, for messages. */
  String pointer() {
    return parent == null ? "" : parent.pointer() + Words.segment(name);
  }

  // Jackson shares the nodes of scalars, and compares containers by their content.
  @Override
  @SuppressWarnings("ReferenceEquality")
  public boolean equals(Object other) {
    return other instanceof Json json
        && json.node == node
        && (node.isContainerNode()
            || (name.equals(json.name) && Objects.equals(parent, json.parent)));
  }

  @Override
  public int hashCode() {
    return node.isContainerNode()
        ? System.identityHashCode(node)
        : 31 * Objects.hashCode(parent) + name.hashCode();
  }
}
