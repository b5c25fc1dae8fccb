// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_DOUBLE;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_ENUM;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_FLOAT;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_GROUP;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_MESSAGE;
import static com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type.TYPE_STRING;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FeatureSet;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FieldOptions;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.OneofDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Message;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.SchemaLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Declares a descriptor's names, resolves its types in place, and builds its {@link ProtoFile}. One
 * thread only.
 *
 * <p>The module's README says why the library's {@code FileDescriptor.buildFrom} does not do this.
 */
final class Linker {
  /**
   * A declaration that can have options.
   *
   * @param scope where the names in it and in its options are looked up
   * @param model its {@link MessageType}, {@link EnumType} or {@link Field}, or else its name
   */
  record Element(Message.Builder node, Scope scope, Object model) {}

  final FileDescriptorProto.Builder node;
  final ProtoFile file;
  final Source source;
  final Syntax syntax;
  final List<Element> elements = new ArrayList<>();
  private final IdentityHashMap<Object, Element> byNode = new IdentityHashMap<>();
  private final Scope packageScope;

  /** Declares and resolves. {@link #applyFeatures} completes the file. */
  Linker(FileDescriptorProto.Builder node, Map<String, ProtoFile> references, Source source)
      throws InvalidSchemaException {
    this.node = node;
    this.source = source;
    this.syntax = Syntax.of(node);
    this.file = new ProtoFile(node.getPackage(), Imports.find(node, references, source));
    this.packageScope =
        Imports.enter(Imports.visible(file.imports, source), node.getPackage(), node, source);
    declareFile();
    for (Element element : elements) {
      if (element.node() instanceof FieldDescriptorProto.Builder field) {
        resolve(field, (Field) element.model(), element.scope());
      } else if (element.node() instanceof MethodDescriptorProto.Builder method) {
        method.setInputType(
            absolute(message(method.getInputType(), method, element.scope()).fullName));
        method.setOutputType(
            absolute(message(method.getOutputType(), method, element.scope()).fullName));
      }
    }
  }

  Element element(Object declared) {
    return Objects.requireNonNull(byNode.get(declared));
  }

  Field field(FieldDescriptorProto.Builder declared) {
    return (Field) element(declared).model();
  }

  MessageType message(DescriptorProto.Builder declared) {
    return (MessageType) element(declared).model();
  }

  /** Decides how fields are written. The standard options must be in the descriptor by now. */
  void applyFeatures() throws InvalidSchemaException {
    for (Element element : elements) {
      if (element.node() instanceof DescriptorProto.Builder message) {
        ((MessageType) element.model()).isMapEntry = message.getOptions().getMapEntry();
      }
    }
    Features features = Features.of(syntax).with(node.getOptions().getFeatures());
    node.getEnumTypeBuilderList().forEach(type -> apply(type, features));
    node.getExtensionBuilderList().forEach(field -> apply(field, features, false));
    for (DescriptorProto.Builder message : node.getMessageTypeBuilderList()) {
      apply(message, features);
    }
    file.messages.values().forEach(message -> message.wellKnown = WellKnown.of(message));
  }

  private void declareFile() throws InvalidSchemaException {
    add(node, packageScope, "");
    for (DescriptorProto.Builder message : node.getMessageTypeBuilderList()) {
      file.topMessages.add(declare(message, packageScope, 1));
    }
    for (EnumDescriptorProto.Builder type : node.getEnumTypeBuilderList()) {
      declare(type, packageScope);
    }
    for (FieldDescriptorProto.Builder extension : node.getExtensionBuilderList()) {
      declareExtension(extension, packageScope);
    }
    for (ServiceDescriptorProto.Builder service : node.getServiceBuilderList()) {
      take(service, packageScope, service.getName(), Scope.Other.SERVICE);
      add(service, packageScope, service.getName());
      Scope methods = new Scope(null, service.getName(), new HashMap<>());
      for (MethodDescriptorProto.Builder method : service.getMethodBuilderList()) {
        take(method, methods, method.getName(), Scope.Other.SERVICE);
        add(method, packageScope, method.getName());
      }
    }
  }

  private MessageType declare(DescriptorProto.Builder message, Scope outer, int level)
      throws InvalidSchemaException {
    // A map's entry may lie one level deeper than a text can write.
    if (level > SchemaLimits.LEVELS + 1) {
      throw source.error(message, "messages are nested more than 100 levels deep");
    }
    MessageType type = new MessageType(fullName(outer, message.getName()));
    take(message, outer, message.getName(), type);
    add(message, outer, type);
    file.messages.put(type.fullName, type);
    Scope scope = new Scope(outer, type.fullName, type.members);
    for (OneofDescriptorProto.Builder oneof : Parts.oneofs(message)) {
      take(oneof, scope, oneof.getName(), Scope.Other.ONEOF);
      add(oneof, scope, oneof.getName());
    }
    List<Field> fields = new ArrayList<>();
    for (FieldDescriptorProto.Builder field : Parts.fields(message)) {
      fields.add(declareField(field, message, scope));
    }
    type.setFields(fields);
    for (DescriptorProto.Builder nested : Parts.messages(message)) {
      type.nested.add(declare(nested, scope, level + 1));
    }
    // The options of a text are not read yet, so only map<> has set this one.
    type.isDeclaredByField = message.getOptions().getMapEntry();
    for (FieldDescriptorProto.Builder field : Parts.fields(message)) {
      if (field.getType() == TYPE_GROUP
          && type.members.get(field.getTypeName()) instanceof MessageType group) {
        group.isDeclaredByField = true;
      }
    }
    for (EnumDescriptorProto.Builder nested : Parts.enums(message)) {
      declare(nested, scope);
    }
    for (FieldDescriptorProto.Builder extension : Parts.extensions(message)) {
      declareExtension(extension, scope);
    }
    for (DescriptorProto.ExtensionRange.Builder range : Parts.extensionRanges(message)) {
      add(range, outer, type.fullName);
      if (type.extensionRanges == null) {
        type.extensionRanges = new Ranges();
      }
      if (range.getEnd() <= range.getStart()) {
        throw source.error(range, "the range ends before it begins");
      }
      type.extensionRanges.add(range.getStart(), range.getEnd() - 1);
    }
    return type;
  }

  private Field declareField(
      FieldDescriptorProto.Builder declared, DescriptorProto.Builder message, Scope scope)
      throws InvalidSchemaException {
    int index = declared.getOneofIndex();
    if (declared.hasExtendee()
        || (declared.hasOneofIndex() && (index < 0 || index >= message.getOneofDeclCount()))) {
      throw source.error(
          declared, "the field " + Source.quote(declared.getName()) + " has a wrong parent");
    }
    if (!declared.hasJsonName()) {
      declared.setJsonName(Names.json(declared.getName()));
    }
    String oneof = Parts.isInOneof(declared) ? message.getOneofDeclBuilder(index).getName() : null;
    Field field = new Field(declared, declared.getJsonName(), oneof);
    take(declared, scope, field.name, field);
    add(declared, scope, field);
    return field;
  }

  private void declareExtension(FieldDescriptorProto.Builder declared, Scope scope)
      throws InvalidSchemaException {
    if (!declared.hasExtendee() || declared.hasOneofIndex()) {
      throw source.error(
          declared, "the extension " + Source.quote(declared.getName()) + " has a wrong parent");
    }
    declared.setJsonName(Names.json(declared.getName()));
    Field field = new Field(declared, "[" + fullName(scope, declared.getName()) + "]", null);
    take(declared, scope, field.name, field);
    add(declared, scope, field);
    file.extensionsByKey.put(field.jsonName, field);
  }

  private void declare(EnumDescriptorProto.Builder declared, Scope scope)
      throws InvalidSchemaException {
    EnumType type = new EnumType(fullName(scope, declared.getName()));
    take(declared, scope, declared.getName(), type);
    add(declared, scope, type);
    for (EnumValueDescriptorProto.Builder value : declared.getValueBuilderList()) {
      if (type.numbers.put(value.getName(), value.getNumber()) != null) {
        throw source.error(value, Source.quote(value.getName()) + " is declared twice");
      }
      type.names.putIfAbsent(value.getNumber(), value.getName());
      take(value, scope, value.getName(), Scope.Other.ENUM_VALUE);
      add(value, scope, value.getName());
    }
  }

  private String fullName(Scope scope, String name) throws InvalidSchemaException {
    source.expand((long) scope.fullName.length() + name.length());
    return scope.nameOf(name);
  }

  private String absolute(String fullName) throws InvalidSchemaException {
    source.expand(fullName.length());
    return "." + fullName;
  }

  private void add(Message.Builder declared, Scope scope, Object model) {
    Element element = new Element(declared, scope, model);
    elements.add(element);
    byNode.put(declared, element);
  }

  @SuppressWarnings("ReferenceEquality")
  private void take(Object declared, Scope scope, String name, Object member)
      throws InvalidSchemaException {
    if (!Lexer.isWord(name) && (source.isStrict || !Lexer.isLooseWord(name))) {
      throw source.error(declared, Source.quote(name) + " is no name");
    }
    Object other = scope.members.get(name);
    boolean isTop = scope.members == packageScope.members;
    if (other != null && member == Scope.Other.ENUM_VALUE) {
      return;
    }
    // As in Java's library, an import, an enum's value and a oneof leave their names to others.
    boolean isFree =
        other == null
            || (isTop && !file.members.containsKey(name))
            || other == Scope.Other.ENUM_VALUE
            || (other == Scope.Other.ONEOF && member != Scope.Other.ONEOF);
    if (!isFree) {
      throw source.error(declared, Source.quote(scope.nameOf(name)) + " is declared twice");
    }
    scope.members.put(name, member);
    if (isTop) {
      file.members.put(name, member);
    }
  }

  private void resolve(FieldDescriptorProto.Builder declared, Field field, Scope scope)
      throws InvalidSchemaException {
    FieldDescriptorProto.Type type = declared.getType();
    boolean isNamed = type == TYPE_MESSAGE || type == TYPE_GROUP || type == TYPE_ENUM;
    if (isNamed || !declared.hasType()) {
      Object found = scope.find(declared.getTypeName(), true);
      if (found instanceof MessageType message) {
        field.messageType = message;
        declared.setTypeName(absolute(message.fullName));
        declared.setType(type == TYPE_GROUP ? type : TYPE_MESSAGE);
      } else if (found instanceof EnumType enumType) {
        field.enumType = enumType;
        declared.setTypeName(absolute(enumType.fullName)).setType(TYPE_ENUM);
      } else {
        throw source.error(
            declared,
            "the type "
                + Source.quote(declared.getTypeName())
                + " is unknown; declare it, or import its file");
      }
    }
    field.setType(declared.getType());
    if (field.isExtension) {
      MessageType extendee = message(declared.getExtendee(), declared, scope);
      field.extendee = extendee;
      declared.setExtendee(absolute(extendee.fullName));
      Map<Integer, Field> siblings =
          file.extensionsByNumber.computeIfAbsent(extendee.fullName, _ -> new TreeMap<>());
      if (siblings.putIfAbsent(field.number, field) != null) {
        throw source.error(declared, "two extensions have the number " + field.number);
      }
    }
  }

  private MessageType message(String name, Object user, Scope scope) throws InvalidSchemaException {
    if (scope.find(name, true) instanceof MessageType message) {
      return message;
    }
    throw source.error(
        user, "the message " + Source.quote(name) + " is unknown; declare it, or import its file");
  }

  private void apply(DescriptorProto.Builder declared, Features outer)
      throws InvalidSchemaException {
    MessageType type = message(declared);
    Features features = outer.with(declared.getOptions().getFeatures());
    for (FieldDescriptorProto.Builder member : Parts.fields(declared)) {
      Features around = features;
      if (member.hasOneofIndex()) {
        around =
            features.with(
                declared.getOneofDeclBuilder(member.getOneofIndex()).getOptions().getFeatures());
      }
      apply(member, around, type.isMapEntry);
      if (field(member).isRequired) {
        field(member).requiredIndex = type.requiredCount++;
      }
    }
    if (type.isMapEntry && !isValidEntry(type)) {
      throw source.error(
          declared,
          "the map "
              + Source.quote(type.fullName)
              + " needs a key that is an integer, a bool or a string, and one value");
    }
    Parts.extensions(declared).forEach(field -> apply(field, features, false));
    Parts.enums(declared).forEach(nested -> apply(nested, features));
    for (DescriptorProto.Builder nested : Parts.messages(declared)) {
      apply(nested, features);
    }
  }

  private static boolean isValidEntry(MessageType entry) {
    if (entry.fields.length != 2) {
      return false;
    }
    Field key = entry.fields[0];
    Field value = entry.fields[1];
    boolean isKeyType =
        key.type == TYPE_STRING
            || (key.isNumber()
                && key.type != TYPE_FLOAT
                && key.type != TYPE_DOUBLE
                && key.type != TYPE_ENUM);
    return isKeyType
        && key.number == 1
        && value.number == 2
        && !key.isRepeated
        && !value.isRepeated;
  }

  private void apply(EnumDescriptorProto.Builder declared, Features outer) {
    ((EnumType) element(declared).model()).isClosed =
        outer.with(declared.getOptions().getFeatures()).isClosed();
  }

  private void apply(FieldDescriptorProto.Builder declared, Features outer, boolean isInEntry) {
    Field field = field(declared);
    FieldOptions options = declared.getOptions();
    Features features = outer.with(options.getFeatures());
    if (features.isDelimited()
        && field.type == TYPE_MESSAGE
        && !isInEntry
        && !field.message().isMapEntry) {
      field.setType(TYPE_GROUP);
    }
    field.isSourceOnly = options.getRetention() == FieldOptions.OptionRetention.RETENTION_SOURCE;
    if (field.isRepeated) {
      field.isPacked =
          field.isNumber() && (options.hasPacked() ? options.getPacked() : features.isPacked());
      return;
    }
    field.isRequired =
        declared.getLabel() == Label.LABEL_REQUIRED
            || (features.presence() == FeatureSet.FieldPresence.LEGACY_REQUIRED && !isInEntry);
    field.hasPresence =
        field.messageType != null
            || field.isExtension
            || declared.hasOneofIndex()
            || declared.getProto3Optional()
            || features.presence() != FeatureSet.FieldPresence.IMPLICIT;
  }
}
