// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_GROUP;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.SchemaLimits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** Prints the options in a descriptor, custom ones included. One thread only. */
final class OptionPrinter {
  /** The number of php_generic_services, which old compilers write into FileOptions. */
  private static final int RETIRED_FILE_OPTION = 42;

  private final Linker linker;
  private final KnownTypes types;
  private long printedChars;

  OptionPrinter(Linker linker) {
    this.linker = linker;
    // All files are direct imports here, so that their options win over the implicit ones.
    List<ProtoFile.Import> files = new ArrayList<>();
    linker.file.closure().forEach(file -> files.add(new ProtoFile.Import("", file, false)));
    files.addAll(ImplicitOptions.FILES);
    this.types = new KnownTypes(new ProtoFile("", files));
  }

  /** Each option of a declaration as {@code name = value}. */
  List<String> of(Message.Builder node) throws InvalidSchemaException {
    FieldDescriptor field = OptionReader.optionsField(node);
    if (!node.hasField(field)) {
      return List.of();
    }
    Message options = (Message) node.getField(field);
    if (node instanceof FileDescriptorProto.Builder) {
      options =
          options.toBuilder()
              .setUnknownFields(
                  options.getUnknownFields().toBuilder().clearField(RETIRED_FILE_OPTION).build())
              .buildPartial();
    }
    byte[] bytes = options.toByteArray();
    Scope scope = linker.element(node).scope();
    List<String> lines = new ArrayList<>();
    try {
      Payload payload = new Payload(bytes, types);
      for (Payload.Run run :
          payload.runs(OptionReader.optionsType(node), new int[] {0, bytes.length})) {
        statements(payload, run, List.of(), scope, lines);
      }
    } catch (Mismatch e) {
      if (printedChars > SchemaLimits.TEXT_BYTES) {
        throw Printer.tooLong();
      }
      throw new InvalidSchemaException(
          "the descriptor has an option that its imports do not declare: " + e.getMessage());
    }
    return Collections.unmodifiableList(lines);
  }

  /** The usual spelling is one option for each feature. Identities hash that of an implicit one. */
  private void statements(
      Payload payload, Payload.Run run, List<String> outer, Scope scope, List<String> out)
      throws Mismatch {
    Field field = run.field();
    List<String> path = new ArrayList<>(outer);
    path.add(field.isExtension ? extensionName(field, scope) : field.name);
    if (outer.isEmpty() ? path.contains("features") : ImplicitOptions.has(field)) {
      for (Payload.Run inner : payload.runs(field.message(), run.ranges())) {
        statements(payload, inner, path, scope, out);
      }
    } else {
      print(payload, run, String.join(".", path) + " = ", path.size(), out);
    }
  }

  private static String extensionName(Field field, Scope scope) {
    boolean isFound = scope.find(field.fullName(), false) == field || ImplicitOptions.has(field);
    return (isFound ? "(" : "(.") + field.fullName() + ")";
  }

  /** Adds each value of a field, behind a prefix. */
  private void print(Payload payload, Payload.Run run, String prefix, int level, List<String> out)
      throws Mismatch {
    Field field = run.field();
    if (field.isNumber() && field.isRepeated) {
      run.forEachNumber(wire -> add(prefix, number(field, wire), out));
    } else if (field.isNumber()) {
      add(prefix, number(field, run.lastNumber()), out);
    } else {
      for (int i = field.isRepeated ? 0 : run.size() - 1; i < run.size(); i++) {
        if (field.messageType == null) {
          add(prefix, Scalars.stringLiteral(payload.slice(run.range(i))), out);
        } else {
          int[] ranges = field.isRepeated ? run.range(i) : run.ranges();
          String value = message(payload, field.messageType, ranges, level);
          add(prefix, "", out);
          out.set(out.size() - 1, prefix + value);
        }
      }
    }
  }

  private String message(Payload payload, MessageType type, int[] ranges, int level)
      throws Mismatch {
    Mismatch.checkLevel(level + 1);
    List<String> members = new ArrayList<>();
    for (Payload.Run run : payload.runs(type, ranges)) {
      Field field = run.field();
      String name = field.isExtension ? field.jsonName : field.name;
      if (field.type == TYPE_GROUP && !field.isExtension) {
        String typeName = field.message().fullName;
        String simpleName = typeName.substring(typeName.lastIndexOf('.') + 1);
        name = simpleName.toLowerCase(Locale.ROOT).equals(name) ? simpleName : name;
      }
      print(payload, run, name + ": ", level + 1, members);
    }
    return members.isEmpty() ? "{}" : "{ " + String.join(", ", members) + " }";
  }

  private static String number(Field field, long wire) {
    String name = field.enumType == null ? null : field.enumType.names.get((int) wire);
    return name != null ? name : Scalars.literal(field.type, wire);
  }

  /** Two bytes of a descriptor can repeat a long name, so the print is bounded as it grows. */
  private void add(String prefix, String value, List<String> out) throws Mismatch {
    printedChars += prefix.length() + value.length();
    if (printedChars > SchemaLimits.TEXT_BYTES) {
      throw new Mismatch("the options are too long");
    }
    out.add(prefix + value);
  }
}
