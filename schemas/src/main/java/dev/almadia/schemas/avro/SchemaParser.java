// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.schemas.Strictness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads the types of one text. It leaves a gap for each named type, which {@link Linker} fills. */
final class SchemaParser {
  private static final int NAME_CHARS_MAX = 1_000;

  /** A long namespace is repeated in the full name of each type, use and alias. */
  private static final int ALL_NAME_CHARS_MAX = 8 << 20;

  private static final Set<String> TYPE_KEYS =
      Set.of(
          "type",
          "name",
          "namespace",
          "doc",
          "aliases",
          "fields",
          "symbols",
          "items",
          "values",
          "size");
  private static final Set<String> FIELD_KEYS =
      Set.of("name", "type", "doc", "default", "order", "aliases");

  /**
   * A child that is known by name.
   *
   * @param name a name without a dot means a type of the namespace, or else one without any
   */
  record Gap(Type parent, int index, String name, String namespace) {}

  /** The root is its only child. */
  final Type top = new Type(Kind.ARRAY, Kind.ARRAY.word());

  final List<Gap> gaps = new ArrayList<>();

  /** All named types in their order, also repeated ones. */
  final List<Type> definitions = new ArrayList<>();

  final List<Type> unions = new ArrayList<>();
  private final Strictness strictness;
  private final Map<Kind, Type> plainPrimitives = new HashMap<>();
  private long nameChars;
  private long heapBytes;

  // The place for messages.
  private String typeName = "";
  private String fieldName = "";

  private SchemaParser(Strictness strictness) {
    this.strictness = strictness;
  }

  static SchemaParser parse(String text, Strictness strictness) throws InvalidSchemaException {
    Json json;
    try {
      json = Json.ofSchema(text);
    } catch (Misfit e) {
      throw new InvalidSchemaException(String.valueOf(e.getMessage()));
    }
    SchemaParser parser = new SchemaParser(strictness);
    parser.heapBytes = json.documentBytes();
    parser.top.children = new Type[1];
    parser.child(parser.top, 0, json, "", 0);
    return parser;
  }

  long heapBytes() {
    return heapBytes + 2 * nameChars;
  }

  /** Keeps many small references from holding much memory. The print is what is parsed again. */
  void checkNames(String print) throws InvalidSchemaException {
    if (nameChars > 10_000 + 16L * print.length()) {
      throw namesTooLong();
    }
  }

  private void child(Type parent, int index, Json json, String namespace, int level)
      throws InvalidSchemaException {
    heapBytes += 8;
    if (json.is(Json.Form.ARRAY)) {
      if (parent.kind == Kind.UNION) {
        throw invalid("a union cannot hold a union");
      }
      parent.children[index] = union(json.items(), namespace, level);
      return;
    }
    if (!json.is(Json.Form.STRING) && !json.is(Json.Form.OBJECT)) {
      throw invalid("a type must be a name, an object or an array");
    }
    Map<String, Json> members = json.is(Json.Form.OBJECT) ? json.members() : Map.of();
    String word = json.is(Json.Form.OBJECT) ? requiredText(members, "type") : json.text();
    Kind primitive = Kind.primitive(word);
    Type type =
        primitive != null
            ? primitive(primitive, members)
            : members.isEmpty() ? null : complex(word, members, namespace, level);
    if (type == null) {
      gap(new Gap(parent, index, word, namespace));
    } else if (type.kind.isNamed()) {
      String exact = type.name.contains(".") ? type.name : "." + type.name;
      gap(new Gap(parent, index, exact, namespace));
    } else {
      parent.children[index] = type;
    }
  }

  /** A definition counts like a use, because the print can exchange the two. */
  private void gap(Gap gap) throws InvalidSchemaException {
    countName(Type.fullName(Type.fullName(gap.name(), ""), gap.namespace()));
    gaps.add(gap);
  }

  private Type primitive(Kind kind, Map<String, Json> members) {
    return TYPE_KEYS.containsAll(members.keySet())
        ? plainPrimitives.computeIfAbsent(kind, same -> new Type(kind, kind.word()))
        : withProperties(new Type(kind, kind.word()), members);
  }

  /** Returns null for {@code {"type": "a.Name"}}, which older versions of Avro take as a use. */
  private @Nullable Type complex(
      String word, Map<String, Json> members, String namespace, int level)
      throws InvalidSchemaException {
    return switch (word) {
      case "array" -> container(Kind.ARRAY, members, namespace, deeper(level));
      case "map" -> container(Kind.MAP, members, namespace, deeper(level));
      case "record", "error" -> definition(Kind.RECORD, members, namespace, deeper(level));
      case "enum" -> definition(Kind.ENUM, members, namespace, level);
      case "fixed" -> definition(Kind.FIXED, members, namespace, level);
      default -> null;
    };
  }

  static int deeper(int level) throws InvalidSchemaException {
    if (level >= SchemaLimits.LEVELS) {
      throw new InvalidSchemaException("it is nested more than 100 levels deep");
    }
    return level + 1;
  }

  private Type union(List<Json> branches, String namespace, int level)
      throws InvalidSchemaException {
    Type union = new Type(Kind.UNION, Kind.UNION.word());
    union.children = new Type[branches.size()];
    heapBytes += 300 + 60L * branches.size();
    for (int i = 0; i < branches.size(); i++) {
      child(union, i, branches.get(i), namespace, level);
    }
    unions.add(union);
    return union;
  }

  private Type container(Kind kind, Map<String, Json> members, String namespace, int level)
      throws InvalidSchemaException {
    Type type = new Type(kind, kind.word());
    type.children = new Type[1];
    child(type, 0, required(members, kind == Kind.MAP ? "values" : "items"), namespace, level);
    return withProperties(type, members);
  }

  private Type definition(Kind kind, Map<String, Json> members, String outer, int level)
      throws InvalidSchemaException {
    String declared = Objects.requireNonNullElse(text(members, "namespace"), outer);
    Type type = new Type(kind, Type.fullName(requiredText(members, "name"), declared));
    checkTypeName(type.name);
    String outerTypeName = typeName;
    String outerFieldName = fieldName;
    typeName = type.name;
    fieldName = "";
    definitions.add(type);
    type.doc = text(members, "doc");
    type.aliases = typeAliases(members, Type.namespaceOf(type.name));
    if (kind == Kind.RECORD) {
      type.isError = "error".equals(text(members, "type"));
      fields(type, array(members, "fields"), level);
    } else if (kind == Kind.ENUM) {
      symbols(type, members);
    } else {
      type.fixedBytes = size(required(members, "size"));
    }
    typeName = outerTypeName;
    fieldName = outerFieldName;
    return withProperties(type, members);
  }

  private void fields(Type type, List<Json> items, int level) throws InvalidSchemaException {
    String namespace = Type.namespaceOf(type.name);
    type.children = new Type[items.size()];
    type.fields = new ArrayList<>(items.size());
    type.positions = new HashMap<>();
    for (Json item : items) {
      fieldName = "";
      if (!item.is(Json.Form.OBJECT)) {
        throw invalid("a field must be an object");
      }
      Map<String, Json> members = item.members();
      String name = requiredText(members, "name");
      addName(type, name, "field");
      fieldName = name;
      child(type, type.fields.size(), required(members, "type"), namespace, level);
      List<String> aliases = List.copyOf(aliases(members));
      Field field =
          new Field(
              name,
              text(members, "doc"),
              members.get("default"),
              order(members),
              aliases,
              properties(members, FIELD_KEYS));
      type.fields.add(field);
    }
  }

  private String order(Map<String, Json> members) throws InvalidSchemaException {
    if (!members.containsKey("order")) {
      return "";
    }
    String order = requiredText(members, "order").toLowerCase(Locale.ROOT);
    return switch (order) {
      case "ascending" -> "";
      case "descending", "ignore" -> order;
      default -> throw invalid("'order' must be ascending, descending or ignore");
    };
  }

  private void symbols(Type type, Map<String, Json> members) throws InvalidSchemaException {
    type.symbols = new ArrayList<>();
    type.positions = new HashMap<>();
    for (Json symbol : array(members, "symbols")) {
      if (!symbol.is(Json.Form.STRING)) {
        throw invalid("a symbol must be a string");
      }
      String name = symbol.text();
      addName(type, name, "symbol");
      type.symbols.add(name);
    }
    String symbol = text(members, "default");
    if (symbol != null && strictness == Strictness.NEW && !type.positions.containsKey(symbol)) {
      throw invalid("the default " + Texts.quoted(symbol) + " is not one of the symbols");
    }
    type.defaultSymbol = symbol;
    members.remove("default");
  }

  private int size(Json size) throws InvalidSchemaException {
    long bytes = size.isInteger() && size.textLength() <= 10 ? Long.parseLong(size.text()) : -1;
    if (bytes < 0 || bytes > Integer.MAX_VALUE - 8) {
      throw invalid("'size' must be a number of bytes");
    }
    return (int) bytes;
  }

  private List<String> typeAliases(Map<String, Json> members, String namespace)
      throws InvalidSchemaException {
    Set<String> fullNames = new LinkedHashSet<>();
    for (String alias : aliases(members)) {
      String fullName = Type.fullName(alias, namespace);
      countName(fullName);
      checkName(Type.simpleNameOf(fullName), "alias");
      fullNames.add(fullName);
    }
    return List.copyOf(fullNames);
  }

  private Set<String> aliases(Map<String, Json> members) throws InvalidSchemaException {
    if (!members.containsKey("aliases")) {
      return Set.of();
    }
    Set<String> aliases = new LinkedHashSet<>();
    for (Json alias : array(members, "aliases")) {
      if (!alias.is(Json.Form.STRING) || alias.textLength() > NAME_CHARS_MAX + 1) {
        throw invalid("an alias must be a string of at most 1,000 characters");
      }
      heapBytes += 50;
      aliases.add(alias.text());
    }
    return Collections.unmodifiableSet(aliases);
  }

  private Type withProperties(Type type, Map<String, Json> members) {
    heapBytes += 200;
    type.properties = properties(members, TYPE_KEYS);
    type.logical = Logical.of(type);
    return type;
  }

  private Map<String, Json> properties(Map<String, Json> members, Set<String> known) {
    Map<String, Json> properties = new LinkedHashMap<>(members);
    properties.keySet().removeAll(known);
    heapBytes += properties.isEmpty() ? 0 : 140 + 120L * properties.size();
    return properties.isEmpty() ? Map.of() : properties;
  }

  private void addName(Type type, String name, String what) throws InvalidSchemaException {
    checkName(name, what);
    heapBytes += 160;
    if (type.positions.put(name, type.positions.size()) != null) {
      throw invalid("the " + what + " " + Texts.quoted(name) + " appears twice");
    }
  }

  /** Any namespace passes: Debezium makes it of names like shop-db and 2024_orders. */
  private void checkTypeName(String fullName) throws InvalidSchemaException {
    checkLength(fullName);
    checkName(Type.simpleNameOf(fullName), "name");
    if (Kind.primitive(fullName) != null) {
      throw invalid("a type cannot have the name " + Texts.quoted(fullName));
    }
  }

  private void checkName(String name, String what) throws InvalidSchemaException {
    if (name.isEmpty() || name.length() > NAME_CHARS_MAX) {
      throw invalid("each " + what + " must have 1 to 1,000 characters");
    }
    if (strictness == Strictness.NEW && !isIdentifier(name)) {
      throw invalid(
          "the "
              + what
              + " "
              + Texts.quoted(name)
              + " is invalid; use letters, digits and underscores, and no digit first");
    }
  }

  /** Like Avro's library for Java, this takes the letters of all scripts. */
  private static boolean isIdentifier(String name) {
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (c != '_' && !(i == 0 ? Character.isLetter(c) : Character.isLetterOrDigit(c))) {
        return false;
      }
    }
    return true;
  }

  private void checkLength(String fullName) throws InvalidSchemaException {
    if (fullName.length() > NAME_CHARS_MAX) {
      throw invalid("a name with its namespace must have at most 1,000 characters");
    }
  }

  private void countName(String fullName) throws InvalidSchemaException {
    checkLength(fullName);
    nameChars += fullName.length();
    if (nameChars > ALL_NAME_CHARS_MAX) {
      throw namesTooLong();
    }
  }

  private static InvalidSchemaException namesTooLong() {
    return new InvalidSchemaException("its full names are too long together; shorten a namespace");
  }

  private Json required(Map<String, Json> members, String key) throws InvalidSchemaException {
    Json value = members.get(key);
    if (value == null) {
      throw invalid("'" + key + "' is missing");
    }
    return value;
  }

  private String requiredText(Map<String, Json> members, String key) throws InvalidSchemaException {
    Json value = required(members, key);
    if (!value.is(Json.Form.STRING)) {
      throw invalid("'" + key + "' must be a string");
    }
    return value.text();
  }

  private List<Json> array(Map<String, Json> members, String key) throws InvalidSchemaException {
    Json value = required(members, key);
    if (!value.is(Json.Form.ARRAY)) {
      throw invalid("'" + key + "' must be an array");
    }
    return value.items();
  }

  /** Avro ignores an optional text that is null or of another form. */
  private static @Nullable String text(Map<String, Json> members, String key) {
    Json value = members.get(key);
    return value != null && value.is(Json.Form.STRING) ? value.text() : null;
  }

  private InvalidSchemaException invalid(String problem) {
    String field = fieldName.isEmpty() ? "" : "field " + Texts.quoted(fieldName) + " of ";
    return new InvalidSchemaException(
        typeName.isEmpty() ? problem : field + Texts.brief(typeName) + ": " + problem);
  }
}
