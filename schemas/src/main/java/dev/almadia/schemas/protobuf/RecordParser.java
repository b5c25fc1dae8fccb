// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_STRING;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Turns the JSON of {@link RecordPrinter} into a record. One thread only.
 *
 * <p>A key's bytes decide its partition, so they must stay those of Protobuf's Java library: fields
 * are in the order of their numbers, and a map's entry always has its key and its value.
 */
final class RecordParser {
  private final WireWriter out = new WireWriter();
  private final RecordBudget budget = new RecordBudget();
  private final KnownTypes types;

  private RecordParser(KnownTypes types) {
    this.types = types;
  }

  static ByteString parse(String json, MessageType type, KnownTypes types) throws Mismatch {
    RecordParser parser = new RecordParser(types);
    parser.message(JsonValue.parse(json), type, 1);
    ByteString record = parser.out.toByteString();
    // This finds missing fields and times out of range, also in an Any and in unknown bytes.
    RecordPrinter.print(record, type, types, false);
    return record;
  }

  private void message(JsonValue json, MessageType type, int level) throws Mismatch {
    budget.addMessage(level);
    switch (type.wellKnown) {
      case NONE -> {
        if (json.token() != JsonToken.START_OBJECT) {
          throw new Mismatch("expected an object for " + Source.shorten(type.fullName));
        }
        members(json.members(), type, level);
      }
      case ANY -> any(json, level);
      case ONE_FIELD -> field(json, type.fields[0], level);
      case VALUE -> field(json, type.fields[kindOfValue(json)], level);
      case FIELD_MASK -> out.raw(FieldMasks.parse(json.string(), budget).toByteArray());
      case DURATION -> out.raw(Times.parseDuration(json.string()).toByteArray());
      case TIMESTAMP -> out.raw(Times.parseTimestamp(json.string()).toByteArray());
    }
  }

  /** The position of the field of a Value that holds this JSON. */
  private static int kindOfValue(JsonValue json) {
    return switch (json.token()) {
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> 1;
      case VALUE_STRING -> 2;
      case VALUE_TRUE, VALUE_FALSE -> 3;
      case START_OBJECT -> 4;
      case START_ARRAY -> 5;
      default -> 0;
    };
  }

  private void members(List<JsonValue> members, MessageType type, int level) throws Mismatch {
    Map<Field, JsonValue> values = new TreeMap<>(Comparator.comparingInt(field -> field.number));
    Map<Object, Field> taken = new HashMap<>();
    byte[] unknown = null;
    for (JsonValue member : members) {
      try {
        if (unknown == null && member.key().equals(KnownTypes.UNKNOWN_KEY)) {
          unknown = member.bytes();
          // A later version of the schema may declare these fields.
          for (Field field : declaredIn(unknown, type, level)) {
            take(field, true, taken);
          }
          continue;
        }
        Field field = types.fieldOfKey(type, member.key());
        boolean isSet = member.token() != JsonToken.VALUE_NULL || holdsNull(field);
        take(field, isSet, taken);
        if (isSet) {
          values.put(field, member);
        }
      } catch (Mismatch e) {
        throw e.in(member.key());
      }
    }
    for (Map.Entry<Field, JsonValue> value : values.entrySet()) {
      try {
        field(value.getValue(), value.getKey(), level);
      } catch (Mismatch e) {
        throw e.in(value.getValue().key());
      }
    }
    if (unknown != null) {
      out.raw(unknown);
    }
  }

  private List<Field> declaredIn(byte[] bytes, MessageType type, int level) throws Mismatch {
    int[] all = {0, bytes.length};
    Payload payload = new Payload(bytes, types);
    RecordChecker.checkForJson(payload, all, RecordChecker.UNDECLARED, level, new RecordBudget());
    return payload.runs(type, all, new WireWriter()).stream().map(Payload.Run::field).toList();
  }

  /** Takes a field and its oneof, so that no other value replaces this one. */
  private static void take(Field field, boolean isSet, Map<Object, Field> taken) throws Mismatch {
    if (taken.put(field.number, field) != null) {
      throw new Mismatch("the field is set twice");
    }
    Field other = isSet && field.oneof != null ? taken.put(field.oneof, field) : null;
    if (other != null) {
      throw new Mismatch("its oneof already has " + Source.quote(other.jsonName));
    }
  }

  private static boolean holdsNull(Field field) {
    return !field.isRepeated
        && ((field.messageType != null && field.messageType.wellKnown == WellKnown.VALUE)
            || (field.enumType != null && field.enumType.isNullValue()));
  }

  private void any(JsonValue json, int level) throws Mismatch {
    List<JsonValue> content = new ArrayList<>();
    List<JsonValue> urls = new ArrayList<>();
    for (JsonValue member : json.members()) {
      (member.key().equals(KnownTypes.TYPE_KEY) ? urls : content).add(member);
    }
    if (json.token() == JsonToken.START_OBJECT && json.members().isEmpty()) {
      return;
    }
    if (urls.size() != 1) {
      throw new Mismatch("expected an object with \"@type\"");
    }
    String url = urls.get(0).string();
    MessageType type = types.typeOfUrl(url);
    String onlyKey = content.size() == 1 ? content.get(0).key() : "";
    if (!url.isEmpty()) {
      out.bytes(1, url.getBytes(UTF_8));
    }
    int start = out.begin(2);
    if (onlyKey.equals(KnownTypes.UNKNOWN_KEY)) {
      out.raw(content.get(0).bytes());
    } else if (type == null) {
      throw new Mismatch(
          "the type URL " + Source.quote(url) + " names no message of the schema or its imports");
    } else if (type.wellKnown == WellKnown.NONE) {
      members(content, type, level + 1);
    } else if (onlyKey.equals("value")) {
      message(content.get(0), type, level + 1);
    } else if (!content.isEmpty()) {
      throw new Mismatch("expected one \"value\"");
    }
    out.endOrDrop(2, start);
  }

  private void field(JsonValue json, Field field, int level) throws Mismatch {
    if (field.isMap()) {
      entries(json, field, level + 1);
    } else if (field.isRepeated) {
      elements(json, field, level);
    } else {
      value(json, field, field.hasPresence, level);
    }
  }

  private void elements(JsonValue json, Field field, int level) throws Mismatch {
    json.require(JsonToken.START_ARRAY, "an array");
    int start = field.isPacked ? out.begin(field.number) : 0;
    for (int i = 0; i < json.members().size(); i++) {
      try {
        if (field.isPacked) {
          out.number(field.wireType, JsonNumbers.parse(field, json.members().get(i)));
        } else {
          value(json.members().get(i), field, true, level);
        }
      } catch (Mismatch e) {
        throw e.in(i);
      }
    }
    if (field.isPacked) {
      out.endOrDrop(field.number, start);
    }
  }

  private void entries(JsonValue json, Field map, int level) throws Mismatch {
    json.require(JsonToken.START_OBJECT, "an object");
    Field keyField = map.message().fields[0];
    Set<Object> keys = new HashSet<>();
    for (JsonValue member : json.members()) {
      try {
        JsonValue key = new JsonValue("", JsonToken.VALUE_STRING, member.key(), List.of());
        if (!keys.add(keyField.isNumber() ? JsonNumbers.parse(keyField, key) : key.text())) {
          throw new Mismatch("the key is set twice");
        }
        int start = out.begin(map.number);
        value(key, keyField, true, level);
        value(member, map.message().fields[1], true, level);
        out.end(start);
      } catch (Mismatch e) {
        throw e.in(member.key());
      }
    }
  }

  private void value(JsonValue json, Field field, boolean writesDefault, int level)
      throws Mismatch {
    if (field.wireType == WireReader.GROUP_START) {
      out.tag(field.number, WireReader.GROUP_START);
      message(json, field.message(), level + 1);
      out.tag(field.number, WireReader.GROUP_END);
    } else if (field.messageType != null) {
      int start = out.begin(field.number);
      message(json, field.messageType, level + 1);
      out.end(start);
    } else if (field.isNumber()) {
      long wire = JsonNumbers.parse(field, json);
      if (writesDefault || wire != 0) {
        out.tag(field.number, field.wireType);
        out.number(field.wireType, wire);
      }
    } else {
      byte[] bytes = field.type == TYPE_STRING ? json.string().getBytes(UTF_8) : json.bytes();
      if (writesDefault || bytes.length > 0) {
        out.bytes(field.number, bytes);
      }
    }
  }
}
