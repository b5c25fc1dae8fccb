// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * How Confluent's clients read "metadata" and "ruleSet" into their classes. They fail on any other
 * shape, and skip unknown fields.
 *
 * @param shape "*" stands for any key. A text lists the allowed ones, the default first; an empty
 *     one allows all.
 */
record AnnotationShape(String name, JsonElement shape) {
  private static final String RULES =
      """
      [{name:'', doc:'', type:'', expr:'', onSuccess:'', onFailure:'', tags:[''], params:{'*':''},
        kind:'TRANSFORM, CONDITION', mode:'WRITEREAD, WRITE, READ, UPGRADE, DOWNGRADE, UPDOWN',
        disabled:'false, true'}]\
      """;

  static final AnnotationShape METADATA =
      new AnnotationShape(
          "metadata",
          JsonParser.parseString("{tags:{'*':['']}, properties:{'*':''}, sensitive:['']}"));
  static final AnnotationShape RULE_SET =
      new AnnotationShape(
          "ruleSet",
          JsonParser.parseString(
              "{migrationRules:%1$s, domainRules:%1$s, encodingRules:%1$s, enableAt:'ALL, CLIENT, GATEWAY, SERVER, NONE'}"
                  .formatted(RULES)));

  /**
   * The result of reading a stored text.
   *
   * @param normal equal for texts that clients read alike: sets are sorted, and defaults left out
   * @param faults the first part that clients cannot read, if there is one
   */
  record Reading(String normal, List<String> faults) {}

  Reading read(String json) {
    List<String> faults = new ArrayList<>();
    String normal =
        json.isEmpty() ? "" : read(JsonParser.parseString(json), shape, name, faults).toString();
    return new Reading(normal.equals("{}") ? "" : normal, faults);
  }

  private static JsonElement read(
      JsonElement value, JsonElement shape, String path, List<String> faults) {
    if (shape instanceof JsonObject fields && value instanceof JsonObject object) {
      for (String key : List.copyOf(object.keySet())) {
        JsonElement field = fields.get(fields.has("*") ? "*" : key);
        if (field != null) {
          object.add(key, read(object.get(key), field, path + "." + key, faults));
          if (!fields.has("*") && isDefault(object.get(key), field)) {
            object.remove(key);
          }
        }
      }
      return object;
    }
    if (shape instanceof JsonArray item && value instanceof JsonArray array) {
      array.asList().replaceAll(one -> read(one, item.get(0), path, faults));
      if (item.get(0).isJsonObject()) {
        return array;
      }
      JsonArray set = new JsonArray();
      array.asList().stream()
          .sorted(Comparator.comparing(Object::toString))
          .distinct()
          .forEach(set::add);
      return set;
    }
    String allowed = shape.isJsonPrimitive() ? shape.getAsString() : "";
    if (shape.isJsonPrimitive()
        && value.isJsonPrimitive()
        && (allowed.isEmpty() || List.of(allowed.split(", ")).contains(value.getAsString()))) {
      return new JsonPrimitive(value.getAsString());
    }
    if (faults.isEmpty()) {
      String form = shape.isJsonObject() ? "an object" : shape.isJsonArray() ? "a list" : "a text";
      String wanted = allowed.isEmpty() ? form : "one of " + allowed;
      faults.add("its " + path + " needs " + wanted + " in place of " + value);
    }
    return value;
  }

  private static boolean isDefault(JsonElement value, JsonElement shape) {
    return value.equals(
        shape.isJsonPrimitive()
            ? new JsonPrimitive(shape.getAsString().split(",", 2)[0])
            : shape.isJsonObject() ? new JsonObject() : new JsonArray());
  }
}
