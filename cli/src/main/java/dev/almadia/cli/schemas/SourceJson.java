// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.almadia.codec.text.SubjectSetting;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaReference;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.SubjectConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Turns the JSON of Confluent's API into messages. Pure. A method throws {@link
 * IllegalArgumentException} if the JSON has another form.
 */
final class SourceJson {
  /** A name may carry the default context. */
  private static final String DEFAULT_CONTEXT = ":.:";

  private SourceJson() {}

  /** A subject's settings, and the names of those that Almadia lacks. */
  record Settings(SubjectConfig config, List<String> unknown) {}

  /** Whether it is deleted is left open, because only some registries say so here. */
  static SchemaVersion version(@Nullable JsonElement json) {
    JsonObject object = object(json, "a version");
    String type = has(object, "schemaType") ? text(object.get("schemaType"), "schemaType") : "AVRO";
    Schema.Builder schema =
        Schema.newBuilder()
            .setId(number(object.get("id"), "id"))
            .setText(text(object.get("schema"), "schema"))
            .setType(
                Words.find(SchemaType.values(), type)
                    .orElseThrow(() ->
                        new IllegalArgumentException(
                            "its type '" + type + "' is not AVRO, PROTOBUF or JSON")));
    if (has(object, "guid")) {
      schema.setGuid(text(object.get("guid"), "guid"));
    }
    if (has(object, "metadata")) {
      schema.setMetadataJson(object(object.get("metadata"), "metadata").toString());
    }
    if (has(object, "ruleSet")) {
      schema.setRuleSetJson(object(object.get("ruleSet"), "ruleSet").toString());
    }
    if (has(object, "references")) {
      if (!(object.get("references") instanceof JsonArray references)) {
        throw new IllegalArgumentException("its references are no list");
      }
      references.forEach(reference -> schema.addReferences(reference(reference)));
    }
    String timeMs = object.get("ts") instanceof JsonPrimitive time ? time.getAsString() : "";
    return SchemaVersion.newBuilder()
        .setSubject(subject(object.get("subject")))
        .setVersion(number(object.get("version"), "version"))
        .setSchema(schema)
        .setCreateTimeMs(timeMs.matches("[0-9]{1,15}") ? Long.parseLong(timeMs) : 0)
        .build();
  }

  private static SchemaReference reference(JsonElement json) {
    JsonObject object = object(json, "a reference");
    return SchemaReference.newBuilder()
        .setName(text(object.get("name"), "a reference's name"))
        .setSubject(subject(object.get("subject")))
        .setVersion(number(object.get("version"), "a reference's version"))
        .build();
  }

  static Settings settings(String subject, @Nullable JsonElement json) {
    SubjectConfig.Builder config = SubjectConfig.newBuilder().setSubject(subject);
    List<String> unknown = new ArrayList<>();
    object(json, "the config")
        .asMap()
        .forEach((name, value) -> {
          String word = value instanceof JsonPrimitive plain ? plain.getAsString() : "";
          if (value.toString().matches("null|\"\"|\\{}|\\[]")) {
            return;
          }
          String field = name.equals("compatibilityLevel") ? "compatibility" : name;
          Optional<SubjectSetting> setting =
              SubjectSetting.OF_CONFIG.stream()
                  .filter(one -> one.field().getJsonName().equals(field))
                  .findAny();
          if (setting.isPresent() && !setting.get().maybeSet(config, word)) {
            unknown.add(name + "=" + word);
          } else if (setting.isEmpty() && !value.toString().equals("false")) {
            unknown.add(name);
          }
        });
    return new Settings(config.build(), unknown);
  }

  static String subject(@Nullable JsonElement json) {
    String name = text(json, "a subject");
    if (name.isEmpty()) {
      throw new IllegalArgumentException("a subject has no name");
    }
    return name.startsWith(DEFAULT_CONTEXT) ? name.substring(DEFAULT_CONTEXT.length()) : name;
  }

  static int number(@Nullable JsonElement json, String what) {
    String digits = json instanceof JsonPrimitive value ? value.getAsString() : "";
    long number = digits.matches("-?[0-9]{1,10}") ? Long.parseLong(digits) : Long.MAX_VALUE;
    if (number != (int) number) {
      throw new IllegalArgumentException(what + " is no number of 32 bits");
    }
    return (int) number;
  }

  private static String text(@Nullable JsonElement json, String what) {
    if (json instanceof JsonPrimitive value && value.isString()) {
      return value.getAsString();
    }
    throw new IllegalArgumentException(what + " is no string");
  }

  private static JsonObject object(@Nullable JsonElement json, String what) {
    if (json instanceof JsonObject object) {
      return object;
    }
    throw new IllegalArgumentException(what + " is no JSON object");
  }

  private static boolean has(JsonObject object, String field) {
    return object.has(field) && !object.get(field).isJsonNull();
  }
}
