// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.v1.SchemaType;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The rules of the setting validateFields. They apply at every compatibility level. */
final class ReservedFields {
  private static final String PROPERTY = "confluent:reserved";

  private ReservedFields() {}

  /** The metadata is what the new version would have, and the previous one may be empty. */
  static List<String> conflicts(ParsedSchema schema, String metadata, String previousMetadata) {
    Set<String> reserved = namesIn(metadata);
    List<String> conflicts = new ArrayList<>();
    for (String name : namesIn(previousMetadata)) {
      if (!reserved.contains(name)) {
        conflicts.add("the metadata's " + PROPERTY + " must keep " + SchemaErrors.quoted(name));
      }
    }
    for (String name : topLevelFields(schema)) {
      if (reserved.contains(name) || name.startsWith("$$")) {
        conflicts.add("the field name " + SchemaErrors.quoted(name) + " is reserved; use another");
      }
    }
    return conflicts;
  }

  private static Set<String> namesIn(String metadata) {
    Set<String> names = new TreeSet<>();
    if (JsonParser.parseString(metadata) instanceof JsonObject object
        && object.get("properties") instanceof JsonObject properties
        && properties.get(PROPERTY) instanceof JsonPrimitive list) {
      List.of(list.getAsString().split(",")).forEach(name -> names.add(name.strip()));
    }
    names.remove("");
    return names;
  }

  /** In Protobuf, those of every message that is not nested. */
  private static Set<String> topLevelFields(ParsedSchema schema) {
    Set<String> names = new TreeSet<>();
    try {
      names.addAll(schema.fieldNames(List.of()));
      for (int message = 1; schema.type() == SchemaType.SCHEMA_TYPE_PROTOBUF; message++) {
        names.addAll(schema.fieldNames(List.of(message)));
      }
      return names;
    } catch (MismatchException noMoreMessages) {
      return names;
    }
  }
}
