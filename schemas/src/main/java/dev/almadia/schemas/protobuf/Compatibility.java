// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_BOOL;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_BYTES;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_FIXED32;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_FIXED64;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_GROUP;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_INT64;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_SINT64;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_STRING;

import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import dev.almadia.schemas.Comparison;
import dev.almadia.schemas.SchemaLimits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares a reader's file with a writer's: all their messages, and the imported ones that their
 * fields use. Fields are matched by number, so names may change. One thread only.
 */
final class Compatibility {
  /** Imports can hold many versions of one message, and each pair of them is compared. */
  private static final int STEPS = 5_000_000;

  private record Pair(MessageType reader, MessageType writer, String path) {}

  private final List<String> conflicts = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final Deque<Pair> queue = new ArrayDeque<>();
  private final Set<List<Object>> seen = new HashSet<>();
  private long steps;

  private Compatibility() {}

  static Comparison compare(ProtoFile reader, ProtoFile writer) {
    Compatibility comparison = new Compatibility();
    comparison.files(reader, writer);
    return new Comparison(comparison.conflicts, comparison.warnings);
  }

  private void files(ProtoFile reader, ProtoFile writer) {
    if (!reader.packageName.equals(writer.packageName)) {
      conflict(
          "package",
          "the reader has "
              + Source.quote(reader.packageName)
              + ", and the writer "
              + Source.quote(writer.packageName));
      return;
    }
    declared(reader, writer.topMessages);
    writer.extensionsByNumber.forEach((extendee, written) -> {
      Map<Integer, Field> read = reader.extensionsByNumber.getOrDefault(extendee, Map.of());
      for (Field field : written.values()) {
        Field other = read.get(field.number);
        if (other != null) {
          types(other, field, Source.shorten(extendee));
        }
      }
    });
    while (!queue.isEmpty() && conflicts.size() < SchemaLimits.FINDINGS) {
      Pair next = queue.remove();
      steps += next.reader().fields.length + next.writer().fields.length;
      if (steps > STEPS) {
        conflict(
            next.path(),
            "the reader and the writer have too many versions of their imports to compare");
        return;
      }
      fields(next);
      oneofs(next);
    }
  }

  private void declared(ProtoFile reader, List<MessageType> written) {
    for (MessageType message : written) {
      // A map's entry type is named after its field, and is compared with that field.
      if (message.isMapEntry) {
        continue;
      }
      MessageType other = reader.messages.get(message.fullName);
      if (other == null) {
        conflict(Source.shorten(message.fullName), "the reader lacks this message of the writer");
      } else {
        enqueue(other, message, Source.shorten(message.fullName));
        declared(reader, message.nested);
      }
    }
  }

  private void enqueue(MessageType reader, MessageType writer, String path) {
    if (reader != writer && seen.add(List.of(reader, writer))) {
      steps += 10;
      queue.add(new Pair(reader, writer, path));
    }
  }

  private void fields(Pair pair) {
    // A whole oneof may go, as a column that is a union does. A reader of a part would see it
    // unset.
    Set<@Nullable String> keptOneofs = new HashSet<>();
    for (Field read : pair.reader().fields) {
      Field written = pair.writer().field(read.number);
      keptOneofs.add(read.oneof);
      keptOneofs.add(written == null ? null : written.oneof);
    }
    for (Field written : pair.writer().fields) {
      Field read = pair.reader().field(written.number);
      if (read != null) {
        types(read, written, pair.path());
      } else if (written.isRequired) {
        conflict(path(pair.path(), written), "the reader lacks this required field of the writer");
      } else if (written.oneof != null && keptOneofs.contains(written.oneof)) {
        conflict(
            path(pair.path(), written),
            "the reader lacks this field of the writer's oneof " + Source.quote(written.oneof));
      }
    }
    for (Field read : pair.reader().fields) {
      Field written = pair.writer().field(read.number);
      if (read.isRequired && (written == null || !written.isRequired)) {
        conflict(
            path(pair.path(), read), "the reader requires this field, and the writer does not");
      }
    }
  }

  /** The reader keeps one field of a oneof, so the writer must not be able to set two of them. */
  private void oneofs(Pair pair) {
    Map<String, Field> firstWritten = new HashMap<>();
    for (Field read : pair.reader().fields) {
      Field written = pair.writer().field(read.number);
      if (read.oneof == null || written == null) {
        continue;
      }
      Field first = firstWritten.putIfAbsent(read.oneof, written);
      if (first != null && (first.oneof == null || !first.oneof.equals(written.oneof))) {
        conflict(
            path(pair.path(), read),
            "the writer can set it together with "
                + Source.quote(first.name)
                + ", and the reader has both in the oneof "
                + Source.quote(read.oneof));
      }
    }
  }

  private void types(Field read, Field written, String parent) {
    if (read.isMap() && written.isMap()) {
      enqueue(read.message(), written.message(), path(parent, read));
      return;
    }
    if (typeClass(read.type) != typeClass(written.type)
        || (read.messageType != null
            && !read.messageType.fullName.equals(written.message().fullName))) {
      conflict(path(parent, read), difference(read, written));
      return;
    }
    if (read.isRepeated != written.isRepeated && read.isNumber()) {
      conflict(path(parent, read), difference(read, written));
    } else if (written.isRepeated && !read.isRepeated) {
      warn(path(parent, read), difference(read, written) + ", so several values become one");
    } else if (changesValues(read.type, written.type)) {
      warn(path(parent, read), difference(read, written) + ", so some values do not fit");
    }
    if (read.messageType != null) {
      enqueue(read.messageType, written.message(), Source.shorten(read.messageType.fullName));
    } else if (read.enumType != null && written.enumType != null && read.enumType.isClosed) {
      closedEnum(read.enumType, written.enumType);
    }
  }

  private void closedEnum(EnumType reader, EnumType writer) {
    if (reader == writer || steps > STEPS || !seen.add(List.of(reader, writer))) {
      return;
    }
    steps += writer.names.size();
    writer.names.forEach((number, name) -> {
      if (!reader.names.containsKey(number) && warnings.size() < SchemaLimits.FINDINGS) {
        warn(
            Source.shorten(reader.fullName),
            "the reader's closed enum lacks the writer's value "
                + Source.quote(name)
                + ", and drops it");
      }
    });
  }

  /** One type for all that a reader can take for each other. */
  private static FieldDescriptorProto.Type typeClass(FieldDescriptorProto.Type type) {
    return switch (type) {
      case TYPE_INT32, TYPE_INT64, TYPE_UINT32, TYPE_UINT64, TYPE_BOOL, TYPE_ENUM -> TYPE_INT64;
      case TYPE_SINT32, TYPE_SINT64 -> TYPE_SINT64;
      case TYPE_FIXED32, TYPE_SFIXED32 -> TYPE_FIXED32;
      case TYPE_FIXED64, TYPE_SFIXED64 -> TYPE_FIXED64;
      case TYPE_STRING, TYPE_BYTES -> TYPE_BYTES;
      case TYPE_FLOAT, TYPE_DOUBLE, TYPE_MESSAGE, TYPE_GROUP -> type;
    };
  }

  /** Whether a type lacks values of another in its class. */
  private static boolean changesValues(
      FieldDescriptorProto.Type read, FieldDescriptorProto.Type written) {
    if (read == written || written == TYPE_BOOL || read == TYPE_BYTES) {
      return false;
    }
    if (read == TYPE_STRING || read == TYPE_BOOL) {
      return true;
    }
    if (Scalars.isUnsigned(read) && !Scalars.isUnsigned(written)) {
      return true;
    }
    return Scalars.isLong(read) == Scalars.isLong(written)
        ? Scalars.isUnsigned(read) != Scalars.isUnsigned(written)
        : Scalars.isLong(written);
  }

  private static String difference(Field read, Field written) {
    return "the reader has " + describe(read) + ", and the writer " + describe(written);
  }

  private static String describe(Field field) {
    if (field.isMap()) {
      Field[] entry = field.message().fields;
      return "map<" + entry[0].typeName() + ", " + entry[1].typeName() + ">";
    }
    return (field.isRepeated ? "repeated " : "")
        + (field.type == TYPE_GROUP ? "group " : "")
        + field.typeName();
  }

  private static String path(String parent, Field field) {
    return Source.shorten(parent) + "." + Source.shorten(field.name) + " (" + field.number + ")";
  }

  private void conflict(String path, String problem) {
    add(conflicts, path, problem);
  }

  private void warn(String path, String problem) {
    add(warnings, path, problem);
  }

  private static void add(List<String> findings, String path, String problem) {
    if (findings.size() < SchemaLimits.FINDINGS) {
      findings.add(path + ": " + problem);
    }
  }
}
