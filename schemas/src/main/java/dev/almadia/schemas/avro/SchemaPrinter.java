// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import com.fasterxml.jackson.core.io.NumberOutput;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.SchemaLimits;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Prints types as Apache Avro does: without spaces, with keys in a fixed order, and with each
 * definition at its first use. {@link Identities} hashes these prints, so they must never change.
 */
final class SchemaPrinter {
  private enum Purpose {
    /** Properties keep their order, and names are as short as possible. */
    TEXT,
    /** All keys of properties and defaults are sorted, and named types are only full names. */
    IDENTITY,
    /** The same without docs and aliases, in which two definitions of a name may differ. */
    CONTENT
  }

  private final StringBuilder out = new StringBuilder();
  private final Purpose purpose;
  private final Set<String> undefinedNames;
  private final Set<String> visibleNames;
  private int levelMax;

  private SchemaPrinter(Purpose purpose, Set<String> undefinedNames, Set<String> visibleNames) {
    this.purpose = purpose;
    this.undefinedNames = new HashSet<>(undefinedNames);
    this.visibleNames = visibleNames;
  }

  /** A text that defines the given types. All others appear by name. */
  static String text(Type root, Set<String> definedNames, Set<String> visibleNames)
      throws InvalidSchemaException {
    SchemaPrinter printer = new SchemaPrinter(Purpose.TEXT, definedNames, visibleNames);
    printer.type(root, "", 0);
    // Definitions move to their first use, so a flat text can have a deep print.
    if (printer.levelMax > SchemaLimits.LEVELS) {
      throw new InvalidSchemaException("it is nested more than 100 levels deep");
    }
    return printer.out.toString();
  }

  /** A use of a type: a named one is only its name. */
  static String use(Type type) {
    SchemaPrinter printer = new SchemaPrinter(Purpose.IDENTITY, Set.of(), Set.of());
    printer.type(type, "", 0);
    return printer.out.toString();
  }

  /** A named type, without the definitions of the types that it uses. */
  static String definition(Type type, boolean hasDocs) {
    SchemaPrinter printer =
        new SchemaPrinter(hasDocs ? Purpose.IDENTITY : Purpose.CONTENT, Set.of(), Set.of());
    printer.named(type, "", 0);
    return printer.out.toString();
  }

  private void type(Type type, String namespace, int level) {
    switch (type.kind) {
      case RECORD, ENUM, FIXED -> {
        if (undefinedNames.remove(type.name)) {
          named(type, namespace, level);
        } else {
          Texts.quote(out, nameOfUse(type.name, namespace));
        }
      }
      case UNION -> {
        out.append('[');
        for (Type branch : type.children) {
          separate();
          type(branch, namespace, level);
        }
        out.append(']');
      }
      case ARRAY, MAP -> {
        open(type.name);
        key(type.kind == Kind.MAP ? "values" : "items");
        if (canEnter(level)) {
          type(type.children[0], namespace, level + 1);
        }
        members(type.properties, 0);
        out.append('}');
      }
      case NULL, BOOLEAN, INT, LONG, FLOAT, DOUBLE, BYTES, STRING -> {
        if (type.properties.isEmpty()) {
          Texts.quote(out, type.name);
        } else {
          open(type.name);
          members(type.properties, 0);
          out.append('}');
        }
      }
    }
  }

  private boolean canEnter(int level) {
    levelMax = Math.max(levelMax, level + 1);
    return level < SchemaLimits.LEVELS;
  }

  private void named(Type type, String outer, int level) {
    String namespace = Type.namespaceOf(type.name);
    open(type.isError ? "error" : type.kind.word());
    optional("name", Type.simpleNameOf(type.name));
    optional("namespace", namespace.equals(outer) ? null : namespace);
    optional("doc", purpose == Purpose.CONTENT ? null : type.doc);
    if (type.kind == Kind.RECORD) {
      key("fields").append('[');
      boolean canEnter = canEnter(level);
      for (int i = 0; canEnter && i < type.children.length; i++) {
        field(type.fields.get(i), type.children[i], namespace, level + 1);
      }
      out.append(']');
    } else if (type.kind == Kind.ENUM) {
      strings("symbols", type.symbols);
      optional("default", type.defaultSymbol);
    } else {
      key("size").append(type.fixedBytes);
    }
    members(type.properties, 0);
    aliases(type.aliases.stream().map(alias -> relativeName(alias, namespace)).toList());
    out.append('}');
  }

  private void field(Field field, Type type, String namespace, int level) {
    separate();
    out.append('{');
    optional("name", field.name());
    key("type");
    type(type, namespace, level);
    optional("doc", purpose == Purpose.CONTENT ? null : field.doc());
    if (field.defaultValue() != null) {
      key("default");
      Double number = Defaults.quotedNumber(type, field.defaultValue());
      if (number == null) {
        value(field.defaultValue(), 0);
      } else {
        floating(number);
      }
    }
    optional("order", field.order().isEmpty() ? null : field.order());
    aliases(field.aliases());
    members(field.properties(), 0);
    out.append('}');
  }

  private String nameOfUse(String fullName, String namespace) {
    if (purpose != Purpose.TEXT) {
      return fullName;
    }
    // Most libraries do not know the leading dot, so only a hidden name gets it.
    return fullName.contains(".") || visibleNames.contains(namespace + "." + fullName)
        ? relativeName(fullName, namespace)
        : fullName;
  }

  private static String relativeName(String fullName, String namespace) {
    if (!fullName.contains(".")) {
      return namespace.isEmpty() ? fullName : "." + fullName;
    }
    String simple = Type.simpleNameOf(fullName);
    return Type.namespaceOf(fullName).equals(namespace) && !Kind.isWord(simple) ? simple : fullName;
  }

  private void value(Json value, int level) {
    switch (value.form()) {
      case NULL, BOOLEAN -> out.append(value.text());
      case STRING -> Texts.quote(out, value.text());
      case NUMBER -> {
        if (value.isInteger()) {
          out.append(value.text().equals("-0") ? "0" : value.text());
        } else {
          floating(Double.parseDouble(value.text()));
        }
      }
      case ARRAY -> {
        out.append('[');
        for (Json item : canEnter(level) ? value.items() : List.<Json>of()) {
          separate();
          value(item, level + 1);
        }
        out.append(']');
      }
      case OBJECT -> {
        out.append('{');
        members(canEnter(level) ? value.members() : Map.of(), level + 1);
        out.append('}');
      }
    }
  }

  /** The shortest digits. Those of Double.toString differ between versions of Java. */
  private void floating(double number) {
    String text = NumberOutput.toString(number, true);
    out.append(Double.isFinite(number) ? text : '"' + text + '"');
  }

  private void members(Map<String, Json> members, int level) {
    Map<String, Json> ordered = purpose == Purpose.TEXT ? members : new TreeMap<>(members);
    for (Map.Entry<String, Json> member : ordered.entrySet()) {
      key(member.getKey());
      value(member.getValue(), level);
    }
  }

  private void aliases(List<String> aliases) {
    if (!aliases.isEmpty() && purpose != Purpose.CONTENT) {
      strings("aliases", aliases);
    }
  }

  private void strings(String key, List<String> strings) {
    key(key).append('[');
    for (String string : strings) {
      separate();
      Texts.quote(out, string);
    }
    out.append(']');
  }

  private void open(String word) {
    out.append('{');
    optional("type", word);
  }

  private void optional(String key, @Nullable String text) {
    if (text != null) {
      Texts.quote(key(key), text);
    }
  }

  private StringBuilder key(String key) {
    separate();
    return Texts.quote(out, key).append(':');
  }

  private void separate() {
    char last = out.charAt(out.length() - 1);
    if (last != '{' && last != '[') {
      out.append(',');
    }
  }
}
