// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.almadia.broker.core.SafeText;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaReference;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.SchemaVersion;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts schemas to and from the JSON of Confluent's registry API. Any thread. Unknown fields are
 * ignored, and a field that is null is absent.
 */
final class RegistryJson {
  private RegistryJson() {}

  /** The schema of a request, without its id. */
  static Schema schemaOf(JsonObject body) {
    Schema.Builder schema =
        Schema.newBuilder()
            .setText(text(body, "schema", 42201))
            .setMetadataJson(has(body, "metadata") ? body.get("metadata").toString() : "")
            .setRuleSetJson(has(body, "ruleSet") ? body.get("ruleSet").toString() : "");
    if (!text(body, "schemaType", 42201).isEmpty()) {
      schema.setType(constant(body, "schemaType", SchemaType.class, 42201));
    }
    if (has(body, "references")) {
      if (!(body.get("references") instanceof JsonArray references)) {
        throw malformedReferences();
      }
      references.forEach(reference -> schema.addReferences(referenceOf(reference)));
    }
    return schema.build();
  }

  private static SchemaReference referenceOf(JsonElement element) {
    if (!(element instanceof JsonObject reference)) {
      throw malformedReferences();
    }
    return SchemaReference.newBuilder()
        .setName(text(reference, "name", 42201))
        .setSubject(RegistryRequest.withoutContext(text(reference, "subject", 42201)))
        .setVersion(number(reference, "version"))
        .build();
  }

  private static HttpFailure malformedReferences() {
    return RegistryErrors.refusal(
        42201, "The field references must be a list of {name, subject, version}");
  }

  static boolean has(JsonObject object, String field) {
    return object.has(field) && !object.get(field).isJsonNull();
  }

  /** Throws if one of the fields has content. */
  static void refuseFields(JsonObject body, String... fields) {
    for (String field : fields) {
      if (has(body, field) && !List.of("\"\"", "{}", "[]").contains(body.get(field).toString())) {
        throw RegistryErrors.leftOut("the field " + field);
      }
    }
  }

  /** Empty if the field is absent. */
  static String text(JsonObject object, String field, int errorCode) {
    if (!has(object, field)) {
      return "";
    }
    if (object.get(field) instanceof JsonPrimitive value) {
      return value.getAsString();
    }
    throw RegistryErrors.refusal(
        errorCode, "The field " + field + " must be a string; put JSON into quotes, with escapes");
  }

  /** 0 if the field is absent. */
  static int number(JsonObject object, String field) {
    try {
      return has(object, field) ? Integer.parseInt(text(object, field, 42201)) : 0;
    } catch (NumberFormatException e) {
      throw RegistryErrors.refusal(42201, "The field " + field + " must be a 32-bit whole number");
    }
  }

  /** The constant of a proto's enum that a field names, in any case. */
  static <E extends Enum<E>> E constant(
      JsonObject object, String field, Class<E> type, int errorCode) {
    String text = text(object, field, errorCode);
    E[] all = type.getEnumConstants();
    // The first is UNSPECIFIED, and the last UNRECOGNIZED.
    List<E> known = Stream.of(all).toList().subList(1, all.length - 1);
    return known.stream()
        .filter(constant -> nameOf(constant).equals(text.toUpperCase(Locale.ROOT)))
        .findFirst()
        .orElseThrow(() ->
            RegistryErrors.refusal(
                errorCode,
                "The "
                    + field
                    + " '"
                    + SafeText.of(text)
                    + "' is invalid; use one of "
                    + known.stream().map(RegistryJson::nameOf).collect(Collectors.joining(", "))));
  }

  static String nameOf(Enum<?> constant) {
    return constant.name().replaceFirst("SCHEMA_TYPE_|SUBJECT_MODE_|COMPATIBILITY_(POLICY_)?", "");
  }

  /** A schema that was found by id or GUID has no subject and version. */
  static JsonObject of(SchemaVersion version) {
    Schema schema = version.getSchema();
    JsonObject json = version.getSubject().isEmpty() ? new JsonObject() : placeOf(version);
    json.addProperty("id", schema.getId());
    json.addProperty("guid", schema.getGuid());
    json.addProperty("schemaType", nameOf(schema.getType()));
    if (schema.getReferencesCount() > 0) {
      JsonArray references = new JsonArray();
      schema.getReferencesList().forEach(reference -> references.add(of(reference)));
      json.add("references", references);
    }
    if (!schema.getMetadataJson().isEmpty()) {
      json.add("metadata", JsonParser.parseString(schema.getMetadataJson()));
    }
    if (!schema.getRuleSetJson().isEmpty()) {
      json.add("ruleSet", JsonParser.parseString(schema.getRuleSetJson()));
    }
    json.addProperty("schema", schema.getText());
    if (version.getCreateTimeMs() != 0) {
      json.addProperty("ts", version.getCreateTimeMs());
    }
    if (!version.getSubject().isEmpty()) {
      json.addProperty("deleted", version.getDeleted());
    }
    return json;
  }

  static JsonObject placeOf(SchemaVersion version) {
    JsonObject json = new JsonObject();
    json.addProperty("subject", version.getSubject());
    json.addProperty("version", version.getVersion());
    return json;
  }

  private static JsonObject of(SchemaReference reference) {
    JsonObject json = new JsonObject();
    json.addProperty("name", reference.getName());
    json.addProperty("subject", reference.getSubject());
    json.addProperty("version", reference.getVersion());
    return json;
  }
}
