// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static dev.almadia.broker.schema.core.AnnotationShape.METADATA;
import static dev.almadia.broker.schema.core.AnnotationShape.RULE_SET;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.schemas.SchemaLimits;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Confluent's "metadata" and "ruleSet": JSON that the registry stores for clients. An empty text
 * means none. Release 0.4.0 stored objects of any shape.
 */
record Annotations(String metadata, String rules) {
  private static final int CHARS_MAX = 256 << 10;
  private static final String NUMBER = "confluent:version";

  static Annotations of(StoredSchema schema) {
    return new Annotations(schema.getMetadataJson(), schema.getRuleSetJson());
  }

  StoredSchema on(StoredSchema schema) {
    return schema.toBuilder().setMetadataJson(metadata).setRuleSetJson(rules).build();
  }

  /** Refuses what Confluent's clients cannot read. */
  Decision<Ok> check() {
    List<String> faults = new ArrayList<>(METADATA.read(metadata).faults());
    faults.addAll(RULE_SET.read(rules).faults());
    return faults.isEmpty()
        ? Decision.ok()
        : Decision.refuse(SchemaErrors.invalidSchema(faults.get(0)));
  }

  /** The form for comparisons. It is never stored. */
  Annotations normal() {
    return new Annotations(METADATA.read(metadata).normal(), RULE_SET.read(rules).normal());
  }

  Annotations or(Annotations other) {
    return new Annotations(
        metadata.isEmpty() ? other.metadata : metadata, rules.isEmpty() ? other.rules : rules);
  }

  /** Takes each missing part from the latest live version in which clients can read it. */
  Annotations inheriting(Registry registry, Subject subject) {
    return or(
        new Annotations(
            lastReadable(registry, subject, METADATA, StoredSchema::getMetadataJson),
            lastReadable(registry, subject, RULE_SET, StoredSchema::getRuleSetJson)));
  }

  private static String lastReadable(
      Registry registry,
      Subject subject,
      AnnotationShape shape,
      Function<StoredSchema, String> part) {
    return subject.versions().descendingMap().values().stream()
        .filter(version -> !version.getDeleted())
        .map(version -> registry.schema(version.getId()))
        .filter(Objects::nonNull)
        .map(part)
        .filter(json -> shape.read(json).faults().isEmpty())
        .findFirst()
        .orElse("");
  }

  /** The property in which a version names its own number; empty if there is none. */
  String number() {
    return metadata.contains(NUMBER)
            && propertiesOf(metadata).get(NUMBER) instanceof JsonPrimitive value
        ? value.getAsString()
        : "";
  }

  /** Corrects that property if it is there. */
  Annotations renumbered(int number) {
    return number().isEmpty() ? this : withNumber(Integer.toString(number));
  }

  /** The normal form without that property. */
  Annotations withoutNumber() {
    return (number().isEmpty() ? this : withNumber(null)).normal();
  }

  Annotations withNumber(@Nullable String number) {
    JsonObject properties = propertiesOf(metadata);
    properties.addProperty(NUMBER, number);
    JsonObject all = objectOf(metadata);
    all.add("properties", properties);
    return new Annotations(sorted(all).toString(), rules);
  }

  /** The object with sorted keys and without null fields, so that equal ones have equal texts. */
  static Decision<String> canonical(String name, String json) {
    if (json.isEmpty()) {
      return Decision.accept("");
    }
    if (json.length() > CHARS_MAX) {
      return Decision.refuse(SchemaErrors.invalidSchema("its " + name + " has more than 256 KiB"));
    }
    JsonReader reader = new JsonReader(new StringReader(json));
    reader.setStrictness(Strictness.STRICT);
    reader.setNestingLimit(SchemaLimits.LEVELS);
    try {
      return Decision.accept(sorted(JsonParser.parseReader(reader).getAsJsonObject()).toString());
    } catch (JsonParseException | IllegalStateException e) {
      return Decision.refuse(
          SchemaErrors.invalidSchema("its " + name + " is no JSON object of at most 100 levels"));
    }
  }

  /** Whether stored metadata has all these "properties". */
  static boolean hasProperties(String metadata, Map<String, String> wanted) {
    JsonObject properties = propertiesOf(metadata);
    return wanted.entrySet().stream()
        .allMatch(one ->
            properties.get(one.getKey()) instanceof JsonPrimitive value
                && value.getAsString().equals(one.getValue()));
  }

  private static JsonObject propertiesOf(String metadata) {
    return objectOf(metadata).get("properties") instanceof JsonObject all ? all : new JsonObject();
  }

  private static JsonObject objectOf(String json) {
    return json.isEmpty() ? new JsonObject() : JsonParser.parseString(json).getAsJsonObject();
  }

  private static JsonElement sorted(JsonElement element) {
    if (element instanceof JsonArray array) {
      JsonArray copy = new JsonArray();
      array.forEach(item -> copy.add(sorted(item)));
      return copy;
    }
    if (element instanceof JsonObject object) {
      JsonObject copy = new JsonObject();
      new TreeMap<>(object.asMap())
          .forEach((key, value) -> {
            if (!value.isJsonNull()) {
              copy.add(key, sorted(value));
            }
          });
      return copy;
    }
    return element;
  }
}
