// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import dev.almadia.schemas.Framed;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.Reading;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The indexes by which a record names its message: its place in the file, then in each message
 * around it.
 *
 * <p>A map declares a nested entry type, and Confluent's clients disagree on whether it has a
 * place. In {@code message A { map<..> m = 1; message B {} message C {} }}, [0, 1] is Python's B
 * and Node's C.
 */
final class MessageIndexes {
  private enum Count {
    /** Python's, that of Java's generated classes, and that of Encode before 0.5.0. */
    DESCRIPTOR,
    /** Node's, and that of Java's serializer with normalize.schemas. */
    WITHOUT_MAPS,
    /** Java's otherwise: the message statements of the registry's text. */
    TEXT;

    List<MessageType> among(List<MessageType> types) {
      return switch (this) {
        case DESCRIPTOR -> types;
        case WITHOUT_MAPS -> types.stream().filter(type -> !type.isMapEntry).toList();
        case TEXT -> types.stream().filter(type -> !type.isDeclaredByField).toList();
      };
    }
  }

  private MessageIndexes() {}

  /** The message at a position of the descriptor. */
  static MessageType select(ProtoFile file, List<Integer> position) throws MismatchException {
    if (file.topMessages.isEmpty()) {
      throw new MismatchException("", "the schema has no message");
    }
    MessageType found =
        position.isEmpty() ? file.topMessages.get(0) : follow(file, position, Count.DESCRIPTOR);
    if (found == null) {
      throw unknown(position);
    }
    return found;
  }

  static List<Reading> readings(ProtoFile file, Framed record) throws MismatchException {
    List<Integer> indexes = record.indexes();
    if (indexes.size() <= 1) {
      return List.of(new Reading(select(file, indexes).fullName, record.bytes(), indexes));
    }
    List<Reading> readings =
        (record.isPadded() ? Stream.of(Count.WITHOUT_MAPS) : Stream.of(Count.values()))
            .flatMap(count -> Stream.ofNullable(follow(file, indexes, count)))
            .filter(type -> !type.isMapEntry)
            .distinct()
            .map(type ->
                new Reading(type.fullName, record.bytes(), indexesOf(file, type, Count.DESCRIPTOR)))
            .toList();
    if (readings.isEmpty()) {
      throw unknown(indexes);
    }
    return readings;
  }

  static List<Framed> framings(
      ProtoFile file, ByteString payload, List<Integer> position, boolean isOld)
      throws MismatchException {
    if (position.size() <= 1) {
      return List.of(new Framed(payload, position, false));
    }
    MessageType type = select(file, position);
    List<Integer> indexes = indexesOf(file, type, Count.WITHOUT_MAPS);
    // Python's deserializer is given its class, and only needs the indexes to lead somewhere.
    if (follow(file, indexes, Count.TEXT) == type
        && (!isOld || follow(file, indexes, Count.DESCRIPTOR) != null)) {
      return List.of(new Framed(payload, indexes, false), new Framed(payload, indexes, true));
    }
    if (isOld) {
      return List.of(new Framed(payload, position, false));
    }
    throw new MismatchException(
        "",
        "Confluent's clients number "
            + Source.quote(type.fullName)
            + " differently, so some would not read it. Register the .proto text with map<>, or"
            + " declare each nested message before the maps and groups beside it");
  }

  /** Moves the entry types of {@code map<>} behind the messages. The lists are parallel. */
  static List<DescriptorProto> withMapsLast(List<DescriptorProto> nodes, List<MessageType> types) {
    List<DescriptorProto> messages = new ArrayList<>();
    List<DescriptorProto> entries = new ArrayList<>();
    for (int at = 0; at < nodes.size(); at++) {
      DescriptorProto node = nodes.get(at);
      MessageType type = types.get(at);
      if (type.isMapEntry && type.isDeclaredByField) {
        entries.add(node);
      } else {
        List<DescriptorProto> nested = withMapsLast(node.getNestedTypeList(), type.nested);
        messages.add(node.toBuilder().clearNestedType().addAllNestedType(nested).build());
      }
    }
    messages.addAll(entries);
    return messages;
  }

  /** A hash of how the text declares each map that moves a message; 0 if none does. */
  static long numbering(List<MessageType> types) {
    long hash = 0;
    for (MessageType type : types.subList(0, lastMessage(types) + 1)) {
      long own = type.isMapEntry ? (type.isDeclaredByField ? 1 : 2) : numbering(type.nested);
      hash = Long.rotateLeft(hash * 0x9E3779B97F4A7C15L, 31) + own;
    }
    return hash;
  }

  /** The place of the last type that is no map's entry, or -1. */
  static int lastMessage(List<MessageType> types) {
    int last = types.size() - 1;
    while (last >= 0 && types.get(last).isMapEntry) {
      last--;
    }
    return last;
  }

  /** The position of a message in the descriptor; empty for the first. */
  static List<Integer> of(ProtoFile file, String name) throws MismatchException {
    MessageType first = select(file, List.of());
    String bare = name.startsWith(".") ? name.substring(1) : name;
    MessageType type = name.isEmpty() ? first : file.messages.get(bare);
    if (type == null) {
      type = file.messages.get(file.packageName + "." + name);
    }
    if (type == null || (type.isMapEntry && type != first)) {
      throw new MismatchException(
          "",
          "the schema has no message "
              + Source.quote(name)
              + "; its first is "
              + Source.quote(first.fullName));
    }
    return type == first ? List.of() : indexesOf(file, type, Count.DESCRIPTOR);
  }

  private static List<Integer> indexesOf(ProtoFile file, MessageType type, Count count) {
    List<Integer> indexes = new ArrayList<>();
    List<MessageType> siblings = file.topMessages;
    String path = type.fullName + ".";
    int dot = path.indexOf('.', file.packageName.length() + 1);
    while (dot >= 0) {
      MessageType step = Objects.requireNonNull(file.messages.get(path.substring(0, dot)));
      indexes.add(count.among(siblings).indexOf(step));
      siblings = step.nested;
      dot = path.indexOf('.', dot + 1);
    }
    return List.copyOf(indexes);
  }

  private static @Nullable MessageType follow(ProtoFile file, List<Integer> indexes, Count count) {
    MessageType found = null;
    for (int index : indexes) {
      List<MessageType> siblings = count.among(found == null ? file.topMessages : found.nested);
      if (index < 0 || index >= siblings.size()) {
        return null;
      }
      found = siblings.get(index);
    }
    return found;
  }

  private static MismatchException unknown(List<Integer> indexes) {
    return new MismatchException(
        "", "the schema has no message with the indexes " + Source.shorten(indexes.toString()));
  }
}
