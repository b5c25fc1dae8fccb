// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import dev.almadia.schemas.InvalidSchemaException;
import java.util.HashSet;
import java.util.Set;

/**
 * Refuses a file whose records cannot be read, and a new version that Java's serializer cannot
 * load. The other rules of protoc do not apply: Confluent's registry lacks them, and Connect's
 * converter breaks some.
 */
final class LanguageRules {
  private LanguageRules() {}

  static void check(Linker linker) throws InvalidSchemaException {
    Source source = linker.source;
    for (Linker.Element element : linker.elements) {
      if (element.node() instanceof DescriptorProto.Builder message) {
        numbers(message, source);
      } else if (element.node() instanceof FieldDescriptorProto.Builder field) {
        options(field, linker.field(field), source);
        extension(field, linker.field(field), source);
      } else if (element.node() instanceof EnumDescriptorProto.Builder type
          && type.getValueCount() == 0) {
        throw source.error(type, "an enum needs a value");
      }
    }
  }

  private static void numbers(DescriptorProto.Builder message, Source source)
      throws InvalidSchemaException {
    Set<Integer> used = new HashSet<>();
    for (FieldDescriptorProto.Builder field : Parts.fields(message)) {
      int number = field.getNumber();
      if (number < 1 || number > Field.NUMBER_MAX) {
        throw source.error(field, "a field number is between 1 and 536,870,911");
      }
      if (!used.add(number)) {
        throw source.error(field, "two fields have the number " + number);
      }
    }
  }

  private static void options(FieldDescriptorProto.Builder node, Field field, Source source)
      throws InvalidSchemaException {
    if (node.getOptions().getPacked() && !field.isPacked) {
      source.refuseIfNew(node, "only repeated numbers can be packed");
    }
    if (!node.hasDefaultValue()) {
      return;
    }
    String value = node.getDefaultValue();
    if (field.isRepeated || field.messageType != null) {
      source.refuseIfNew(node, "a message or a repeated field has no default value");
    } else if (field.enumType != null && !field.enumType.numbers.containsKey(value)) {
      source.refuseIfNew(node, field.typeName() + " has no value " + Source.quote(value));
    }
  }

  private static void extension(FieldDescriptorProto.Builder node, Field field, Source source)
      throws InvalidSchemaException {
    MessageType extendee = field.extendee;
    if (extendee == null) {
      return;
    }
    if (extendee.extensionRanges == null || !extendee.extensionRanges.contains(field.number)) {
      String problem = " does not leave the number " + field.number + " to extensions";
      throw source.error(node, Source.quote(extendee.fullName) + problem);
    }
    if (field.isRequired) {
      throw source.error(node, "an extension cannot be required");
    }
  }
}
