// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_BYTES;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_STRING;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks a record in one pass over its bytes. It refuses what a reader would drop or could not
 * show: unknown fields, wrong wire types, unknown values of closed enums, and strings that are not
 * UTF-8. The content of an Any stays bytes. One thread only.
 */
// hot path
final class RecordChecker {
  /** A message of which every field is unknown. */
  static final MessageType UNDECLARED = new MessageType("");

  private final WireReader in;
  private final KnownTypes types;

  /** Set for the check before JSON. */
  private final @Nullable RecordBudget budget;

  private RecordChecker(WireReader in, KnownTypes types, @Nullable RecordBudget budget) {
    this.in = in;
    this.types = types;
    this.budget = budget;
  }

  static void check(ByteString bytes, MessageType type, KnownTypes types) throws Mismatch {
    new RecordChecker(new WireReader(bytes.toByteArray(), 0, bytes.size()), types, null)
        .message(type, 0, 1);
  }

  /** Counts the values, and takes unknown fields and enum values, which JSON can show. */
  static void checkForJson(
      Payload payload, int[] range, MessageType type, int level, RecordBudget budget)
      throws Mismatch {
    new RecordChecker(new WireReader(payload.bytes, range[0], range[1]), payload.types, budget)
        .message(type, 0, level);
  }

  /** Reads up to the limit, or to the end of the group with this number unless that is 0. */
  private void message(MessageType type, int group, int level) throws Mismatch {
    Mismatch.checkLevel(level);
    if (budget != null) {
      budget.addMessage(level);
    }
    BitSet required = type.requiredCount == 0 ? null : new BitSet();
    int start = in.position;
    int limit = in.limit;
    while (group != 0 || in.hasMore()) {
      int fieldStart = in.position;
      int tag = in.tag();
      if (tag == (group << 3 | WireReader.GROUP_END)) {
        break;
      }
      if (budget != null && types.find(type, tag >>> 3) == null) {
        unknown(tag, level);
        continue;
      }
      Field field = types.field(type, tag >>> 3);
      try {
        value(field, tag & 7, level);
      } catch (Mismatch e) {
        // In JSON, a map's key stands for the whole entry.
        throw type.isMapEntry && level > 1 ? e : locate(e, field, start, fieldStart, limit);
      }
      if (required != null && field.isRequired) {
        required.set(field.requiredIndex);
      }
    }
    if (required != null && required.cardinality() < type.requiredCount) {
      for (Field field : type.fields) {
        if (field.isRequired && !required.get(field.requiredIndex)) {
          throw new Mismatch("the required field is missing").in(field.jsonName);
        }
      }
    }
  }

  private void unknown(int tag, int level) throws Mismatch {
    count();
    switch (tag & 7) {
      case WireReader.GROUP_START -> message(UNDECLARED, tag >>> 3, level + 1);
      case WireReader.VARINT, WireReader.FIXED64, WireReader.LENGTH, WireReader.FIXED32 ->
          in.skip(tag & 7);
      default ->
          throw new Mismatch("the bytes are no Protobuf: a field has the wire type " + (tag & 7));
    }
  }

  private void value(Field field, int wireType, int level) throws Mismatch {
    if (!field.acceptsWireType(wireType)) {
      throw WireReader.wrongWireType(field, wireType);
    }
    if (wireType == WireReader.GROUP_START) {
      message(field.message(), field.number, level + 1);
      return;
    }
    if (wireType != WireReader.LENGTH) {
      number(field);
      return;
    }
    int limit = in.limit;
    in.limit = in.delimitedEnd();
    if (field.messageType != null) {
      message(field.messageType, 0, level + 1);
    } else if (field.type == TYPE_STRING) {
      count();
      text();
    } else if (field.type == TYPE_BYTES || !in.hasMore()) {
      count();
    } else {
      while (in.hasMore()) {
        number(field);
      }
    }
    in.position = in.limit;
    in.limit = limit;
  }

  private void count() throws Mismatch {
    if (budget != null) {
      budget.addValues(1);
    }
  }

  private void text() throws Mismatch {
    if (!UnsafeByteOperations.unsafeWrap(in.bytes, in.position, in.limit - in.position)
        .isValidUtf8()) {
      throw new Mismatch("the string is not UTF-8");
    }
  }

  private void number(Field field) throws Mismatch {
    count();
    long value = in.number(field.wireType);
    if (budget == null) {
      checkEnum(field, value);
    }
  }

  static void checkEnum(Field field, long value) throws Mismatch {
    EnumType type = field.enumType;
    if (type != null && type.isClosed && !type.names.containsKey((int) value)) {
      throw new Mismatch(field.typeName() + " has no value with the number " + (int) value);
    }
  }

  /** Adds a field to the path. Only a fault pays for counting the elements before it. */
  private Mismatch locate(Mismatch fault, Field field, int messageStart, int fieldStart, int limit)
      throws Mismatch {
    if (field.isRepeated && !field.isNumber()) {
      WireReader again = new WireReader(in.bytes, messageStart, limit);
      int index = 0;
      while (again.position < fieldStart) {
        int tag = again.tag();
        index += tag >>> 3 == field.number ? 1 : 0;
        again.skip(tag & 7);
      }
      String key = field.isMap() ? key(again, field.message().fields[0]) : null;
      return fault.in(key != null ? key : Integer.toString(index)).in(field.jsonName);
    }
    return fault.in(field.jsonName);
  }

  /** The key of the entry that begins here, if the entry begins with one. */
  private static @Nullable String key(WireReader entry, Field key) {
    try {
      entry.tag();
      entry.limit = entry.delimitedEnd();
      if (entry.tag() != (1 << 3 | key.wireType)) {
        return null;
      }
      if (key.isNumber()) {
        return Scalars.literal(key.type, entry.number(key.wireType));
      }
      int end = entry.delimitedEnd();
      return new String(entry.bytes, entry.position, end - entry.position, StandardCharsets.UTF_8);
    } catch (Mismatch e) {
      return null;
    }
  }
}
