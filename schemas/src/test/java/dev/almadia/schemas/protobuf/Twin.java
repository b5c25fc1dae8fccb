// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import dev.almadia.schemas.ParsedSchema;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Compares our parser and printer with protoc's descriptors, one file after its imports. */
final class Twin {
  final Map<String, ParsedSchema> schemas = new HashMap<>();
  final Map<String, FileDescriptor> linked = new HashMap<>();

  /** Our print of protoc's descriptors. */
  final Map<String, String> prints = new HashMap<>();

  private final ExtensionRegistry extensions = ExtensionRegistry.newInstance();

  /** Without a text, the file is a built-in one. */
  void compare(FileDescriptorProto expected, String text) throws Exception {
    String name = expected.getName();
    FileDescriptor file =
        FileDescriptor.buildFrom(
            expected,
            expected.getDependencyList().stream().map(linked::get).toArray(FileDescriptor[]::new));
    linked.put(name, file);
    register(file.getExtensions(), file.getMessageTypes());
    if (text == null) {
      return;
    }
    ParsedSchema fromText = Protos.parse(text, schemas);
    ParsedSchema fromDescriptor = Protos.parse(Protos.base64(expected), schemas);
    schemas.put(name, fromText);
    prints.put(name, fromDescriptor.normalized().text());
    assertSame(Protos.descriptor(fromText), expected);
    assertThat(fromDescriptor.identity()).as(name).isEqualTo(fromText.identity());
    assertThat(fromText.text()).isEqualTo(text);
  }

  void assertSame(FileDescriptorProto actual, FileDescriptorProto expected) throws Exception {
    Message ours = plain(actual.toBuilder().setName(expected.getName()).build());
    Message theirs = plain(expected);
    if (!ours.equals(theirs)) {
      List<String> left =
          com.google.protobuf.TextFormat.printer().printToString(ours).lines().toList();
      List<String> right =
          com.google.protobuf.TextFormat.printer().printToString(theirs).lines().toList();
      int at = Math.max(0, Arrays.mismatch(left.toArray(), right.toArray()) - 6);
      assertThat(left.stream().skip(at).limit(10).toList())
          .as(expected.getName())
          .isEqualTo(right.stream().skip(at).limit(10).toList());
    }
  }

  /** The descriptor with its custom options read, so that their spelling does not count. */
  private Message plain(FileDescriptorProto file) throws Exception {
    FileDescriptor own =
        linked.getOrDefault("google/protobuf/descriptor.proto", DescriptorProtos.getDescriptor());
    return withoutEmptyOptions(
        DynamicMessage.parseFrom(
            own.findMessageTypeByName("FileDescriptorProto"), file.toByteString(), extensions));
  }

  private static Message withoutEmptyOptions(Message message) {
    Message.Builder result = message.toBuilder();
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (value instanceof Message inner) {
            Message plain = withoutEmptyOptions(inner);
            result.setField(field, plain);
            if (plain.getSerializedSize() == 0 && field.getName().matches("options|features")) {
              result.clearField(field);
            }
          } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            Stream<Message> elements =
                ((List<?>) value).stream().map(inner -> withoutEmptyOptions((Message) inner));
            result.setField(
                field,
                (field.isMapField()
                        ? elements.sorted(Comparator.comparing(Message::toString))
                        : elements)
                    .toList());
          }
        });
    return result.buildPartial();
  }

  private void register(List<FieldDescriptor> fields, List<Descriptor> messages) {
    for (FieldDescriptor field : fields) {
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        extensions.add(field, DynamicMessage.getDefaultInstance(field.getMessageType()));
      } else {
        extensions.add(field);
      }
    }
    messages.forEach(message -> register(message.getExtensions(), message.getNestedTypes()));
  }
}
