// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_BYTES;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_GROUP;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_STRING;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.OneofDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.DescriptorProtos.SymbolVisibility;
import com.google.protobuf.Message;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.schemas.Strictness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Prints a linked descriptor as a .proto text, with absolute type names. One thread only. */
final class Printer {
  private final Linker linker;
  private final OptionPrinter options;
  private final StringBuilder out = new StringBuilder();
  private final boolean spellsEntries;
  private int level;

  private Printer(Linker linker, boolean spellsEntries) {
    this.spellsEntries = spellsEntries;
    this.linker = linker;
    this.options = new OptionPrinter(linker);
  }

  /**
   * With {@code spellsEntries}, a map before a nested message is printed as its entry type. Java's
   * deserializer then counts as the descriptor does. Other maps stay, because protoc refuses that
   * form.
   */
  static String print(Linker linker, boolean spellsEntries) throws InvalidSchemaException {
    return new Printer(linker, spellsEntries).file(linker.node);
  }

  static InvalidSchemaException tooLong() {
    return new InvalidSchemaException(
        "it has more than 1 MiB when it is printed; split it with references");
  }

  private String file(FileDescriptorProto.Builder file) throws InvalidSchemaException {
    line(
        linker.syntax == Syntax.EDITIONS
            ? "edition = \"" + file.getEdition().name().substring("EDITION_".length()) + "\";"
            : "syntax = \"" + linker.syntax.name().toLowerCase(Locale.ROOT) + "\";");
    if (!file.getPackage().isEmpty()) {
      line("package " + file.getPackage() + ";");
    }
    gap();
    Set<Integer> publicIndexes = new HashSet<>(file.getPublicDependencyList());
    Set<Integer> weakIndexes = new HashSet<>(file.getWeakDependencyList());
    for (int i = 0; i < file.getDependencyCount(); i++) {
      String kind = publicIndexes.contains(i) ? "public " : weakIndexes.contains(i) ? "weak " : "";
      line("import " + kind + Scalars.stringLiteral(file.getDependencyBytes(i)) + ";");
    }
    for (int i = 0; i < file.getOptionDependencyCount(); i++) {
      line("import option " + Scalars.stringLiteral(file.getOptionDependencyBytes(i)) + ";");
    }
    gap();
    optionStatements(file);
    new Body(null, file.getExtensionBuilderList(), file.getMessageTypeBuilderList()).print();
    for (EnumDescriptorProto.Builder type : file.getEnumTypeBuilderList()) {
      enumType(type);
    }
    for (ServiceDescriptorProto.Builder service : file.getServiceBuilderList()) {
      service(service);
    }
    return out.toString().stripTrailing() + "\n";
  }

  /**
   * The fields, extensions and messages of one scope. A map or a group declares its type where it
   * stands, so the messages before that type are printed before that field.
   */
  private final class Body {
    private final DescriptorProto.@Nullable Builder parent;
    private final List<FieldDescriptorProto.Builder> fields;
    private final List<DescriptorProto.Builder> messages;
    private final Map<Integer, List<FieldDescriptorProto.Builder>> oneofs = new HashMap<>();
    private final IdentityHashMap<Object, Integer> typeIndexOfField = new IdentityHashMap<>();
    private final Map<Integer, FieldDescriptorProto.Builder> fieldOfTypeIndex = new HashMap<>();
    private final Set<Object> printed = Collections.newSetFromMap(new IdentityHashMap<>());
    private int nextMessage;

    Body(
        DescriptorProto.@Nullable Builder parent,
        List<FieldDescriptorProto.Builder> fields,
        List<DescriptorProto.Builder> messages) {
      this.parent = parent;
      this.fields = fields;
      this.messages = messages;
    }

    void print() throws InvalidSchemaException {
      Map<MessageType, Integer> indexes = new HashMap<>();
      messages.forEach(message -> indexes.put(linker.message(message), indexes.size()));
      int lastMessage = MessageIndexes.lastMessage(messages.stream().map(linker::message).toList());
      for (FieldDescriptorProto.Builder field : fields) {
        if (Parts.isInOneof(field)) {
          oneofs.computeIfAbsent(field.getOneofIndex(), _ -> new ArrayList<>()).add(field);
        }
        Integer index = indexes.get(linker.field(field).messageType);
        if (index != null
            && !(spellsEntries && index < lastMessage && linker.field(field).isMap())
            && declaresType(field, messages.get(index))
            && fieldOfTypeIndex.putIfAbsent(index, field) == null) {
          typeIndexOfField.put(field, index);
        } else if (field.getType() == TYPE_GROUP && linker.syntax != Syntax.EDITIONS) {
          throw new InvalidSchemaException(
              "the group " + Source.quote(field.getName()) + " does not have a type of its own");
        }
      }
      for (FieldDescriptorProto.Builder field : fields) {
        if (!printed.contains(field)) {
          messagesBefore(firstTypeIndex(field));
          statement(field);
        }
      }
      messagesBefore(messages.size());
    }

    private boolean declaresType(FieldDescriptorProto.Builder field, DescriptorProto.Builder type) {
      if (field.getType() == TYPE_GROUP) {
        return linker.syntax != Syntax.EDITIONS
            && field.getName().equals(type.getName().toLowerCase(Locale.ROOT));
      }
      return linker.field(field).isMap()
          && !field.hasExtendee()
          && !field.hasOneofIndex()
          && type.getName().equals(Names.mapEntry(field.getName()))
          && linker.message(type).members.keySet().equals(Set.of("key", "value"));
    }

    private List<FieldDescriptorProto.Builder> together(FieldDescriptorProto.Builder field) {
      return Parts.isInOneof(field)
          ? oneofs.getOrDefault(field.getOneofIndex(), List.of())
          : List.of(field);
    }

    private int firstTypeIndex(FieldDescriptorProto.Builder field) {
      return together(field).stream()
          .filter(typeIndexOfField::containsKey)
          .mapToInt(member -> typeIndexOfField.getOrDefault(member, 0))
          .min()
          .orElse(0);
    }

    private void messagesBefore(int end) throws InvalidSchemaException {
      while (nextMessage < end) {
        int index = nextMessage++;
        FieldDescriptorProto.Builder owner = fieldOfTypeIndex.get(index);
        if (owner == null) {
          DescriptorProto.Builder message = messages.get(index);
          open(visibility(message.getVisibility()) + "message " + message.getName());
          messageBody(message);
        } else {
          statement(owner);
        }
      }
    }

    private void statement(FieldDescriptorProto.Builder field) throws InvalidSchemaException {
      if (printed.contains(field)) {
        return;
      }
      boolean isBlock = field.hasExtendee() || Parts.isInOneof(field);
      if (field.hasExtendee()) {
        open("extend " + field.getExtendee());
      } else if (isBlock && parent != null) {
        OneofDescriptorProto.Builder oneof = parent.getOneofDeclBuilder(field.getOneofIndex());
        open("oneof " + oneof.getName());
        optionStatements(oneof);
      }
      for (FieldDescriptorProto.Builder member : together(field)) {
        printed.add(member);
        Integer index = typeIndexOfField.get(member);
        field(member, index == null ? null : messages.get(index));
      }
      if (isBlock) {
        close();
      }
    }
  }

  private void messageBody(DescriptorProto.Builder message) throws InvalidSchemaException {
    optionStatements(message);
    List<FieldDescriptorProto.Builder> fields = new ArrayList<>(Parts.fields(message));
    fields.addAll(Parts.extensions(message));
    new Body(message, fields, Parts.messages(message)).print();
    for (EnumDescriptorProto.Builder type : Parts.enums(message)) {
      enumType(type);
    }
    int max =
        message.getOptions().getMessageSetWireFormat() ? Integer.MAX_VALUE - 1 : Field.NUMBER_MAX;
    for (DescriptorProto.ExtensionRange.Builder range : Parts.extensionRanges(message)) {
      line(
          "extensions "
              + range(range.getStart(), range.getEnd() - 1, max)
              + brackets(options.of(range))
              + ";");
    }
    for (DescriptorProto.ReservedRange.Builder range : Parts.reservedRanges(message)) {
      line("reserved " + range(range.getStart(), range.getEnd() - 1, max) + ";");
    }
    reservedNames(message.getReservedNameList());
    close();
  }

  private void field(FieldDescriptorProto.Builder field, DescriptorProto.@Nullable Builder ownType)
      throws InvalidSchemaException {
    List<String> settings = new ArrayList<>();
    if (field.hasDefaultValue()) {
      settings.add("default = " + defaultValue(field));
    }
    if (!field.getJsonName().equals(Names.json(field.getName()))) {
      settings.add("json_name = " + Scalars.stringLiteral(field.getJsonNameBytes()));
    }
    settings.addAll(options.of(field));
    String tail = " = " + field.getNumber() + brackets(settings);
    if (ownType == null) {
      line(label(field) + type(linker.field(field)) + " " + field.getName() + tail + ";");
    } else if (field.getType() == TYPE_GROUP) {
      open(label(field) + "group " + ownType.getName() + tail);
      messageBody(ownType);
    } else {
      Field[] entry = linker.message(ownType).fields;
      line("map<" + type(entry[0]) + ", " + type(entry[1]) + "> " + field.getName() + tail + ";");
    }
  }

  private String label(FieldDescriptorProto.Builder field) {
    if (field.getLabel() != Label.LABEL_OPTIONAL) {
      return field.getLabel() == Label.LABEL_REPEATED ? "repeated " : "required ";
    }
    return field.getProto3Optional() || (linker.syntax == Syntax.PROTO2 && !field.hasOneofIndex())
        ? "optional "
        : "";
  }

  private static String type(Field field) {
    if (field.messageType != null) {
      return "." + field.messageType.fullName;
    }
    return field.enumType != null ? "." + field.enumType.fullName : Scalars.keyword(field.type);
  }

  /** A descriptor's default is free text, which must not become further statements. */
  private static String defaultValue(FieldDescriptorProto.Builder field)
      throws InvalidSchemaException {
    if (field.getType() == TYPE_STRING) {
      return Scalars.stringLiteral(field.getDefaultValueBytes());
    }
    boolean isBytes = field.getType() == TYPE_BYTES;
    String literal = isBytes ? '"' + field.getDefaultValue() + '"' : field.getDefaultValue();
    boolean isOneToken;
    try {
      int start = literal.startsWith("-") ? 1 : 0;
      Lexer in = new Lexer(new Source(literal, Strictness.NEW), start);
      isOneToken = in.kind() != Lexer.Kind.SYMBOL && in.is(literal.substring(start));
    } catch (InvalidSchemaException e) {
      isOneToken = false;
    }
    if (!isOneToken) {
      throw new InvalidSchemaException(
          "the field " + Source.quote(field.getName()) + " has an invalid default value");
    }
    return literal;
  }

  private void enumType(EnumDescriptorProto.Builder type) throws InvalidSchemaException {
    open(visibility(type.getVisibility()) + "enum " + type.getName());
    optionStatements(type);
    for (EnumValueDescriptorProto.Builder value : type.getValueBuilderList()) {
      line(value.getName() + " = " + value.getNumber() + brackets(options.of(value)) + ";");
    }
    for (EnumDescriptorProto.EnumReservedRange.Builder range : Parts.reservedRanges(type)) {
      line("reserved " + range(range.getStart(), range.getEnd(), Integer.MAX_VALUE) + ";");
    }
    reservedNames(type.getReservedNameList());
    close();
  }

  private void service(ServiceDescriptorProto.Builder service) throws InvalidSchemaException {
    open("service " + service.getName());
    optionStatements(service);
    for (MethodDescriptorProto.Builder method : service.getMethodBuilderList()) {
      String head =
          "rpc "
              + method.getName()
              + (method.getClientStreaming() ? "(stream " : "(")
              + method.getInputType()
              + (method.getServerStreaming() ? ") returns (stream " : ") returns (")
              + method.getOutputType()
              + ")";
      if (method.getOptions().getSerializedSize() == 0) {
        line(head + ";");
      } else {
        open(head);
        optionStatements(method);
        close();
      }
    }
    close();
  }

  private void reservedNames(List<String> names) throws InvalidSchemaException {
    for (String name : names) {
      boolean isBare = linker.syntax == Syntax.EDITIONS && Lexer.isWord(name);
      line(
          "reserved "
              + (isBare ? name : Scalars.stringLiteral(ByteString.copyFromUtf8(name)))
              + ";");
    }
  }

  private static String range(int first, int last, int max) {
    return first == last ? "" + first : first + " to " + (last == max ? "max" : "" + last);
  }

  private static String visibility(SymbolVisibility visibility) {
    return switch (visibility) {
      case VISIBILITY_UNSET -> "";
      case VISIBILITY_LOCAL -> "local ";
      case VISIBILITY_EXPORT -> "export ";
    };
  }

  private static String brackets(List<String> settings) {
    return settings.isEmpty() ? "" : " [" + String.join(", ", settings) + "]";
  }

  private void optionStatements(Message.Builder node) throws InvalidSchemaException {
    for (String option : options.of(node)) {
      line("option " + option + ";");
    }
  }

  private void open(String head) throws InvalidSchemaException {
    if (level == 0) {
      gap();
    }
    line(head + " {");
    level++;
  }

  private void close() throws InvalidSchemaException {
    level--;
    line("}");
  }

  private void gap() {
    if (out.charAt(out.length() - 2) != '\n') {
      out.append('\n');
    }
  }

  private void line(String text) throws InvalidSchemaException {
    out.append("  ".repeat(level)).append(text).append('\n');
    if (out.length() > SchemaLimits.TEXT_BYTES) {
      throw tooLong();
    }
  }
}
