// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import dev.almadia.schemas.FieldType;
import dev.almadia.schemas.FieldType.Form;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Says which JSON the mapping of Protobuf has for a field. */
final class FieldTypes {
  private FieldTypes() {}

  static FieldType of(MessageType message, @Nullable String name) {
    if (name == null) {
      return new FieldType(forms(message), true);
    }
    Field field = message.fieldOfKey(name);
    if (field == null) {
      return FieldType.UNKNOWN;
    }
    Set<Form> forms = EnumSet.copyOf(forms(field));
    if (field.oneof != null) {
      // An empty string would set this field too, and a oneof takes only one.
      forms.remove(Form.EMPTY_STRING);
    }
    return new FieldType(forms, true);
  }

  private static Set<Form> forms(MessageType message) {
    return switch (message.wellKnown) {
      case NONE, ANY -> Set.of(Form.OBJECT);
      case TIMESTAMP, DURATION, FIELD_MASK -> Set.of(Form.STRING);
      case VALUE -> EnumSet.allOf(Form.class);
      case ONE_FIELD -> forms(message.fields[0]);
    };
  }

  private static Set<Form> forms(Field field) {
    if (field.isRepeated) {
      return Set.of(field.isMap() ? Form.OBJECT : Form.ARRAY);
    }
    return switch (field.type) {
      case TYPE_MESSAGE, TYPE_GROUP -> forms(field.message());
      case TYPE_STRING, TYPE_BYTES -> Set.of(Form.STRING, Form.EMPTY_STRING);
      case TYPE_ENUM -> Set.of(Form.STRING);
      case TYPE_BOOL -> Set.of(Form.BOOLEAN);
      case TYPE_FLOAT -> Set.of(Form.FLOAT);
      case TYPE_DOUBLE -> Set.of(Form.DOUBLE);
      case TYPE_INT32,
          TYPE_UINT32,
          TYPE_SINT32,
          TYPE_FIXED32,
          TYPE_SFIXED32,
          TYPE_INT64,
          TYPE_UINT64,
          TYPE_SINT64,
          TYPE_FIXED64,
          TYPE_SFIXED64 ->
          Set.of(Form.INTEGER);
    };
  }
}
