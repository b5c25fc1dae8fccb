// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

/** The messages that have a JSON form of their own. */
enum WellKnown {
  NONE,
  ANY,
  TIMESTAMP,
  DURATION,
  FIELD_MASK,
  VALUE,
  /** A wrapper, a Struct or a ListValue: its JSON is that of its only field. */
  ONE_FIELD;

  private static final String PACKAGE = "google.protobuf.";

  /** A user's file may declare these names, so the fields must match too. */
  static WellKnown of(MessageType type) {
    if (!type.fullName.startsWith(PACKAGE) || type.fields.length > 6) {
      return NONE;
    }
    StringBuilder shape = new StringBuilder(type.fullName.substring(PACKAGE.length()));
    for (Field field : type.fields) {
      shape.append(' ').append(field.number).append(field.isRepeated ? '*' : ':');
      shape.append(field.isMap() ? "map" : Scalars.keyword(field.type));
    }
    return switch (shape.toString()) {
      case "Any 1:string 2:bytes" -> ANY;
      case "Timestamp 1:int64 2:int32" -> TIMESTAMP;
      case "Duration 1:int64 2:int32" -> DURATION;
      case "FieldMask 1*string" -> FIELD_MASK;
      case "Value 1:enum 2:double 3:string 4:bool 5:message 6:message" -> VALUE;
      case "Struct 1*map",
          "ListValue 1*message",
          "DoubleValue 1:double",
          "FloatValue 1:float",
          "Int64Value 1:int64",
          "UInt64Value 1:uint64",
          "Int32Value 1:int32",
          "UInt32Value 1:uint32",
          "BoolValue 1:bool",
          "StringValue 1:string",
          "BytesValue 1:bytes" ->
          ONE_FIELD;
      default -> NONE;
    };
  }
}
