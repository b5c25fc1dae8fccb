// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_BYTES;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_GROUP;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_INT32;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_STRING;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.Edition;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.OneofDescriptorProto;
import com.google.protobuf.DescriptorProtos.SymbolVisibility;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.SchemaLimits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;

/** Reads messages, enums and extensions for {@link FileParser}. One thread only. */
final class TypeParser {
  /** Stands for "max" until the message's options are known. */
  private static final int OPEN_END = -1;

  private final Source source;
  private final Lexer in;
  private final Syntax syntax;
  private final boolean hasVisibility;
  private int level;

  TypeParser(Source source, Lexer in, Syntax syntax, Edition edition) {
    this.source = source;
    this.in = in;
    this.syntax = syntax;
    this.hasVisibility = edition == Edition.EDITION_2024;
  }

  /** Reads a message or an enum, if one begins here. */
  boolean maybeType(
      Supplier<DescriptorProto.Builder> messages, Supplier<EnumDescriptorProto.Builder> enums)
      throws InvalidSchemaException {
    int start = in.start();
    SymbolVisibility visibility = null;
    if (hasVisibility
        && (in.is("export") || in.is("local"))
        && (in.peek().is("message") || in.peek().is("enum"))) {
      visibility =
          in.is("local") ? SymbolVisibility.VISIBILITY_LOCAL : SymbolVisibility.VISIBILITY_EXPORT;
      in.next();
    }
    if (in.accept("message")) {
      DescriptorProto.Builder message = source.at(start, messages.get());
      if (visibility != null) {
        message.setVisibility(visibility);
      }
      messageBody(message.setName(in.word("the message's name")));
      return true;
    }
    if (in.accept("enum")) {
      EnumDescriptorProto.Builder type = source.at(start, enums.get());
      if (visibility != null) {
        type.setVisibility(visibility);
      }
      enumBody(type.setName(in.word("the enum's name")));
      return true;
    }
    return false;
  }

  void extend(
      Supplier<FieldDescriptorProto.Builder> fields, Supplier<DescriptorProto.Builder> messages)
      throws InvalidSchemaException {
    in.expect("extend");
    String extendee = in.name("a message type");
    in.expect("{");
    while (in.hasStatement()) {
      source.expand(extendee.length());
      field(fields.get().setExtendee(extendee), messages);
    }
  }

  void optionStatement(Object node) throws InvalidSchemaException {
    in.expect("option");
    source.addOption(node, option());
    in.expect(";");
  }

  private void messageBody(DescriptorProto.Builder message) throws InvalidSchemaException {
    if (++level > SchemaLimits.LEVELS) {
      throw in.error("messages are nested more than 100 levels deep");
    }
    in.expect("{");
    while (in.hasStatement()) {
      if (in.is("option")) {
        optionStatement(message);
      } else if (in.is("oneof")) {
        oneof(message);
      } else if (in.is("extend")) {
        extend(message::addExtensionBuilder, message::addNestedTypeBuilder);
      } else if (in.accept("extensions")) {
        extensionRanges(message);
      } else if (in.accept("reserved")) {
        reserved(message);
      } else if (!maybeType(message::addNestedTypeBuilder, message::addEnumTypeBuilder)) {
        field(message.addFieldBuilder(), message::addNestedTypeBuilder);
      }
    }
    closeRanges(message);
    addOneofsOfOptionalFields(message);
    level--;
  }

  private void oneof(DescriptorProto.Builder message) throws InvalidSchemaException {
    int index = message.getOneofDeclCount();
    OneofDescriptorProto.Builder oneof = source.at(in.start(), message.addOneofDeclBuilder());
    in.next();
    oneof.setName(in.word("the oneof's name"));
    in.expect("{");
    while (in.hasStatement()) {
      if (in.is("option")) {
        optionStatement(oneof);
      } else {
        field(message.addFieldBuilder().setOneofIndex(index), message::addNestedTypeBuilder);
      }
    }
  }

  private void field(FieldDescriptorProto.Builder field, Supplier<DescriptorProto.Builder> messages)
      throws InvalidSchemaException {
    int start = in.start();
    boolean hasLabel = maybeLabel(source.at(start, field));
    if (in.is("map") && in.peek().is("<")) {
      if (hasLabel || field.hasOneofIndex() || field.hasExtendee()) {
        throw in.errorAt(start, "a map cannot have a label, be in a oneof, or be an extension");
      }
      map(field, source.at(start, messages.get()), start);
      return;
    }
    if (!hasLabel && syntax == Syntax.PROTO2 && !field.hasOneofIndex()) {
      source.refuseIfNew(
          field,
          "a field of proto2 needs optional, required or repeated;"
              + " for proto3, begin the file with syntax = \"proto3\";");
    }
    if (!in.accept("group")) {
      type(field);
      nameNumberAndOptions(field);
      in.expect(";");
      return;
    }
    if (syntax != Syntax.PROTO2) {
      throw in.errorAt(start, "only proto2 has groups; use a message");
    }
    nameNumberAndOptions(field.setType(TYPE_GROUP));
    String name = field.getName();
    if (!Character.isUpperCase(name.charAt(0))) {
      throw in.errorAt(start, "a group's name must begin with a capital letter");
    }
    field.setName(name.toLowerCase(Locale.ROOT)).setTypeName(name);
    messageBody(source.at(start, messages.get()).setName(name));
  }

  private boolean maybeLabel(FieldDescriptorProto.Builder field) throws InvalidSchemaException {
    field.setLabel(Label.LABEL_OPTIONAL);
    if (!in.is("optional") && !in.is("required") && !in.is("repeated")) {
      return false;
    }
    if (field.hasOneofIndex()) {
      throw in.error("a field of a oneof cannot have a label");
    }
    if (in.is("repeated")) {
      field.setLabel(Label.LABEL_REPEATED);
    } else if (syntax == Syntax.EDITIONS) {
      throw in.error("editions have no label '" + in.token() + "'; set features.field_presence");
    } else if (in.is("required")) {
      if (syntax == Syntax.PROTO3) {
        throw in.error("proto3 has no required fields");
      }
      field.setLabel(Label.LABEL_REQUIRED);
    } else if (syntax == Syntax.PROTO3) {
      field.setProto3Optional(true);
    }
    in.next();
    return true;
  }

  private void type(FieldDescriptorProto.Builder field) throws InvalidSchemaException {
    FieldDescriptorProto.Type scalar = Scalars.ofKeyword(in.token());
    if (scalar == null) {
      field.setTypeName(in.name("a type"));
    } else {
      field.setType(scalar);
      in.next();
    }
  }

  private void map(FieldDescriptorProto.Builder field, DescriptorProto.Builder entry, int start)
      throws InvalidSchemaException {
    FieldDescriptorProto.Builder key = source.at(start, entry.addFieldBuilder());
    FieldDescriptorProto.Builder value = source.at(start, entry.addFieldBuilder());
    in.next();
    in.expect("<");
    type(key.setName("key").setNumber(1).setLabel(Label.LABEL_OPTIONAL));
    in.expect(",");
    type(value.setName("value").setNumber(2).setLabel(Label.LABEL_OPTIONAL));
    in.expect(">");
    nameNumberAndOptions(field.setLabel(Label.LABEL_REPEATED));
    in.expect(";");
    entry.setName(Names.mapEntry(field.getName())).getOptionsBuilder().setMapEntry(true);
    field.setTypeName(entry.getName());
    for (Source.Option option : source.options(field)) {
      if (option.firstWord().equals("features")) {
        source.addOption(key, option);
        source.addOption(value, option);
      }
    }
  }

  private void nameNumberAndOptions(FieldDescriptorProto.Builder field)
      throws InvalidSchemaException {
    field.setName(in.word("the field's name"));
    in.expect("=");
    field.setNumber((int) Scalars.readInteger(in, TYPE_INT32));
    if (!in.accept("[")) {
      return;
    }
    do {
      if ((in.is("default") && field.hasDefaultValue())
          || (in.is("json_name") && field.hasJsonName())) {
        throw in.error("the option '" + in.token() + "' is set twice");
      } else if (in.accept("default")) {
        in.expect("=");
        defaultValue(field);
      } else if (in.accept("json_name")) {
        in.expect("=");
        field.setJsonName(in.string());
      } else {
        source.addOption(field, option());
      }
    } while (in.accept(","));
    in.expect("]");
  }

  private void defaultValue(FieldDescriptorProto.Builder field) throws InvalidSchemaException {
    FieldDescriptorProto.Type type = field.getType();
    if (!field.hasType() || type == TYPE_GROUP) {
      field.setDefaultValue(in.word("a value of the enum"));
    } else if (type == TYPE_STRING) {
      field.setDefaultValueBytes(in.bytes());
    } else if (type == TYPE_BYTES) {
      field.setDefaultValue(Scalars.escape(in.bytes(), false));
    } else {
      field.setDefaultValue(Scalars.literal(type, Scalars.read(in, type)));
    }
  }

  /** Passes over {@code name = value}. */
  private Source.Option option() throws InvalidSchemaException {
    int start = in.start();
    String firstWord = in.token();
    String extension = "";
    do {
      if (in.accept("(")) {
        String name = in.name("an option's name");
        extension = extension.isEmpty() ? name : extension;
        in.expect(")");
      } else {
        in.word("an option's name");
      }
    } while (in.accept("."));
    in.expect("=");
    if (in.kind() == Lexer.Kind.STRING) {
      in.bytes();
    } else {
      if (in.is("-")) {
        in.next();
      }
      if (in.kind() == Lexer.Kind.SYMBOL && !in.is("{")) {
        throw in.expected("a value");
      }
      int depth = 0;
      do {
        if (in.kind() == Lexer.Kind.END) {
          throw in.expected(depth == 0 ? "a value" : "'}'");
        }
        depth += in.is("{") ? 1 : in.is("}") ? -1 : 0;
        in.next();
      } while (depth > 0);
    }
    return new Source.Option(start, in.previousEnd(), firstWord, extension);
  }

  private List<Source.Option> bracketedOptions() throws InvalidSchemaException {
    if (!in.accept("[")) {
      return List.of();
    }
    List<Source.Option> options = new ArrayList<>();
    do {
      options.add(option());
    } while (in.accept(","));
    in.expect("]");
    return Collections.unmodifiableList(options);
  }

  private void extensionRanges(DescriptorProto.Builder message) throws InvalidSchemaException {
    List<Object> ranges = new ArrayList<>();
    do {
      DescriptorProto.ExtensionRange.Builder range =
          source.at(in.start(), message.addExtensionRangeBuilder());
      range.setStart(rangeNumber()).setEnd(rangeEnd(range.getStart()));
      ranges.add(range);
    } while (in.accept(","));
    List<Source.Option> options = bracketedOptions();
    if (!options.isEmpty()) {
      source.expand((long) ranges.size() * options.size());
      ranges.forEach(range -> source.setOptions(range, options));
    }
    in.expect(";");
  }

  private void reserved(DescriptorProto.Builder message) throws InvalidSchemaException {
    boolean hasNames = isReservedName();
    do {
      if (hasNames) {
        message.addReservedName(reservedName());
      } else {
        DescriptorProto.ReservedRange.Builder range =
            source.at(in.start(), message.addReservedRangeBuilder());
        range.setStart(rangeNumber()).setEnd(rangeEnd(range.getStart()));
      }
    } while (in.accept(","));
    in.expect(";");
  }

  private boolean isReservedName() {
    return in.kind() == Lexer.Kind.STRING || in.kind() == Lexer.Kind.WORD;
  }

  private String reservedName() throws InvalidSchemaException {
    return syntax == Syntax.EDITIONS ? in.word("a name without quotes") : in.string();
  }

  private int rangeNumber() throws InvalidSchemaException {
    int start = in.start();
    long number = in.unsigned();
    if (number < 1 || number >= Integer.MAX_VALUE) {
      throw in.errorAt(start, "a field number is between 1 and 536,870,911");
    }
    return (int) number;
  }

  /** The first number behind a message's range. */
  private int rangeEnd(int first) throws InvalidSchemaException {
    if (!in.accept("to")) {
      return first + 1;
    }
    return in.accept("max") ? OPEN_END : rangeNumber() + 1;
  }

  private void closeRanges(DescriptorProto.Builder message) {
    int end = Field.NUMBER_MAX + 1;
    for (Source.Option option : source.options(message)) {
      if (option.firstWord().equals("message_set_wire_format")
          && source.text.startsWith("true", option.end() - "true".length())) {
        end = Integer.MAX_VALUE;
      }
    }
    for (DescriptorProto.ExtensionRange.Builder range : Parts.extensionRanges(message)) {
      range.setEnd(range.getEnd() == OPEN_END ? end : range.getEnd());
    }
    for (DescriptorProto.ReservedRange.Builder range : Parts.reservedRanges(message)) {
      range.setEnd(range.getEnd() == OPEN_END ? end : range.getEnd());
    }
  }

  /** Descriptors give each optional field of proto3 a oneof of its own. */
  private void addOneofsOfOptionalFields(DescriptorProto.Builder message)
      throws InvalidSchemaException {
    Set<String> taken = new HashSet<>();
    for (FieldDescriptorProto.Builder field : Parts.fields(message)) {
      if (!field.getProto3Optional()) {
        continue;
      }
      if (taken.isEmpty()) {
        Parts.fields(message).forEach(other -> taken.add(other.getName()));
        Parts.oneofs(message).forEach(other -> taken.add(other.getName()));
      }
      String name = field.getName().startsWith("_") ? field.getName() : "_" + field.getName();
      while (!taken.add(name)) {
        source.expand(name.length());
        name = "X" + name;
      }
      field.setOneofIndex(message.getOneofDeclCount());
      message.addOneofDeclBuilder().setName(name);
    }
  }

  private void enumBody(EnumDescriptorProto.Builder type) throws InvalidSchemaException {
    in.expect("{");
    while (in.hasStatement()) {
      if (in.is("option")) {
        optionStatement(type);
      } else if (in.accept("reserved")) {
        reserved(type);
      } else {
        EnumValueDescriptorProto.Builder value = source.at(in.start(), type.addValueBuilder());
        value.setName(in.word("a value's name"));
        in.expect("=");
        value.setNumber((int) Scalars.readInteger(in, TYPE_INT32));
        bracketedOptions().forEach(option -> source.addOption(value, option));
        in.expect(";");
      }
    }
  }

  private void reserved(EnumDescriptorProto.Builder type) throws InvalidSchemaException {
    boolean hasNames = isReservedName();
    do {
      if (hasNames) {
        type.addReservedName(reservedName());
      } else {
        EnumDescriptorProto.EnumReservedRange.Builder range =
            source.at(in.start(), type.addReservedRangeBuilder());
        range.setStart((int) Scalars.readInteger(in, TYPE_INT32)).setEnd(range.getStart());
        if (in.accept("to")) {
          range.setEnd(
              in.accept("max") ? Integer.MAX_VALUE : (int) Scalars.readInteger(in, TYPE_INT32));
        }
      }
    } while (in.accept(","));
    in.expect(";");
  }
}
