// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.FieldMask;
import com.google.protobuf.FloatValue;
import com.google.protobuf.Message;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.Value;
import dev.almadia.schemas.EdgeValues;
import java.util.List;

/** Makes random messages with edge values, well-known types and unknown fields. */
final class EdgeRecords {
  private final EdgeValues random;
  private final FileDescriptor file;
  private boolean mayLackJson;

  EdgeRecords(long seed, FileDescriptor file) {
    this.random = new EdgeValues(seed);
    this.file = file;
  }

  /** Whether a message got a value that Protobuf's JSON cannot express. */
  boolean mayLackJson() {
    return mayLackJson;
  }

  private boolean maybeLeaveJson() {
    boolean leaves = random.below(200) == 0;
    mayLackJson |= leaves;
    return leaves;
  }

  Message message(Descriptor type, int level) {
    int nanos = random.pick(List.of(0, 1, 1_000, 500_000_000, 999_999_999));
    return switch (type.getName()) {
      case "Timestamp" ->
          Timestamp.newBuilder()
              .setSeconds(
                  random.pick(List.of(-62_135_596_800L, 253_402_300_799L, 20L * random.anyInt())))
              .setNanos(maybeLeaveJson() ? -1 : nanos)
              .build();
      case "Duration" -> {
        // Both are set, so that a merge cannot mix two signs.
        int sign = random.pick(List.of(-1, 1));
        long seconds = random.pick(List.of(1L, 86_400L, 315_576_000_000L));
        yield Duration.newBuilder()
            .setSeconds(sign * seconds)
            .setNanos(sign * Math.max(1, nanos))
            .build();
      }
      case "FieldMask" ->
          FieldMask.newBuilder()
              .addPaths("a.b_c")
              .addPaths(maybeLeaveJson() ? "line_1" : "d")
              .build();
      case "Any" -> any(level);
      case "Value" -> jsonValue(type, level);
      default -> fields(type, level);
    };
  }

  private Message any(int level) {
    if (random.below(3) == 0) {
      return Any.newBuilder()
          .setTypeUrl(random.pick(List.of("", "x/not.Imported")))
          .setValue(bytes())
          .build();
    }
    List<Descriptor> known =
        List.of(
            Any.getDescriptor(),
            Value.getDescriptor(),
            Duration.getDescriptor(),
            FloatValue.getDescriptor());
    return Any.pack(
        message(random.pick(random.below(3) == 0 ? known : file.getMessageTypes()), level + 1));
  }

  private Message jsonValue(Descriptor type, int level) {
    if (maybeLeaveJson()) {
      return random
          .pick(
              List.of(
                  Value.newBuilder(),
                  Value.newBuilder().setNullValueValue(1),
                  Value.newBuilder().setNumberValue(Double.NaN)))
          .build();
    }
    FieldDescriptor kind = random.pick(type.getFields());
    Object value = value(kind, level);
    return DynamicMessage.newBuilder(type)
        .setField(kind, value instanceof Double number && !Double.isFinite(number) ? -0.0 : value)
        .build();
  }

  private Message fields(Descriptor type, int level) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    boolean isEntry = type.getOptions().getMapEntry();
    for (FieldDescriptor field : type.getFields()) {
      for (int i = isEntry ? 1 : level < 4 ? random.below(3) : 0; i > 0; i--) {
        if (!field.isRepeated()) {
          message.setField(field, value(field, level));
          break;
        }
        message.addRepeatedField(field, value(field, level));
      }
    }
    if (!isEntry && type.getFile().equals(file) ? random.below(4) == 0 : maybeLeaveJson()) {
      message.setUnknownFields(unknown());
    }
    return message.build();
  }

  private UnknownFieldSet unknown() {
    UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
    for (int i = random.below(3); i >= 0; i--) {
      switch (random.below(5)) {
        case 0 -> field.addVarint(random.anyLong());
        case 1 -> field.addFixed32(random.anyInt());
        case 2 -> field.addFixed64(random.anyLong());
        case 3 -> field.addLengthDelimited(bytes());
        default -> field.addGroup(unknown());
      }
    }
    return UnknownFieldSet.newBuilder()
        .addField(random.pick(List.of(2_500, Field.NUMBER_MAX)), field.build())
        .build();
  }

  private Object value(FieldDescriptor field, int level) {
    return switch (field.getJavaType()) {
      case INT -> random.anyInt();
      case LONG -> random.anyLong();
      case FLOAT -> random.anyFloat();
      case DOUBLE -> random.anyDouble();
      case BOOLEAN -> random.below(2) == 0;
      case STRING -> random.anyText();
      case BYTE_STRING -> bytes();
      case ENUM ->
          field.legacyEnumFieldTreatedAsClosed()
                  || !field.getFile().equals(file)
                  || random.below(3) > 0
              ? random.pick(field.getEnumType().getValues())
              : field.getEnumType().findValueByNumberCreatingIfUnknown(random.anyInt());
      case MESSAGE -> message(field.getMessageType(), level + 1);
    };
  }

  private ByteString bytes() {
    return ByteString.copyFrom(random.bytes(random.below(5)));
  }
}
