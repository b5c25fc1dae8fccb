// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import dev.almadia.schemas.InvalidSchemaException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks or writes the defaults of fields. They have a JSON form of their own: bytes are Latin-1
 * strings, logical types do not count, and a union takes its first branch that fits.
 */
final class Defaults {
  private final Output out;
  private final Budget budget;

  /** Avro's parser takes any string for bytes, a fixed or an enum, so new versions may have one. */
  private final boolean checksOnlyForm;

  /** Why Avro's reader throws on a default that has the right form. */
  private @Nullable String readerFault;

  private Defaults(Output out, Budget budget, boolean checksOnlyForm) {
    this.out = out;
    this.budget = budget;
    this.checksOnlyForm = checksOnlyForm;
  }

  static Defaults writingTo(Output out, Budget budget) {
    return new Defaults(out, budget, false);
  }

  /** Refuses a default of the wrong type in any of these records. */
  static void check(Collection<Type> types) throws InvalidSchemaException {
    // A default can omit fields that have defaults, so its value can grow exponentially.
    Budget budget = new Budget(4_000_000, "it takes too many steps to check");
    Defaults defaults = new Defaults(new Output(), budget, true);
    for (Type type : types) {
      for (int i = 0; i < type.fields.size(); i++) {
        Field field = type.fields.get(i);
        try {
          if (field.defaultValue() != null) {
            defaults.out.truncate(0);
            defaults.field(type.children[i], field.defaultValue(), 0);
          }
        } catch (Misfit e) {
          throw new InvalidSchemaException(
              "the default of field "
                  + Texts.quoted(field.name())
                  + " of "
                  + Texts.brief(type.name)
                  + " is wrong: "
                  + e.toMismatch().getMessage());
        }
      }
    }
  }

  /** Why Avro's reader cannot use a default, or null if it can. It pads or cuts that of a fixed. */
  static @Nullable String readerFault(Type type, Json value, Budget budget) throws Misfit {
    Defaults defaults = new Defaults(new Output(), budget, true);
    try {
      defaults.field(type, value, 0);
      return defaults.readerFault;
    } catch (Misfit e) {
      budget.forgive(e);
      return e.toMismatch().getMessage();
    }
  }

  /** Avro takes "NaN" or "1.5" as the default of a float or double. Returns that number. */
  static @Nullable Double quotedNumber(Type type, Json value) {
    if (!type.kind.isFloating()
        || !value.is(Json.Form.STRING)
        || value.textLength() > Json.NUMBER_CHARS_MAX) {
      return null;
    }
    try {
      return Double.valueOf(value.text());
    } catch (NumberFormatException e) {
      return null;
    }
  }

  /** Writes the default of a field. */
  void field(Type type, Json value, int level) throws Misfit {
    Double number = quotedNumber(type, value);
    if (number == null) {
      value(type, value, level);
    } else {
      budget.spend(1 + value.textLength());
      floating(type, number.toString());
    }
  }

  private void value(Type type, Json value, int level) throws Misfit {
    budget.spend(1 + value.textLength() / 8);
    if (type.kind != Kind.UNION && !hasForm(type, value)) {
      throw new Misfit("expected " + Texts.brief(type.name));
    }
    if (checksOnlyForm && value.is(Json.Form.STRING) && type.kind != Kind.UNION) {
      if (type.kind == Kind.ENUM && !type.positions.containsKey(value.text())) {
        budget.spend(Budget.STEPS_PER_FAILURE);
        readerFault = Texts.quoted(value.text()) + " is no symbol of " + Texts.brief(type.name);
      }
      return;
    }
    switch (type.kind) {
      case NULL -> {}
      case BOOLEAN -> out.writeByte(value.text().equals("true") ? 1 : 0);
      case INT, LONG -> integer(type, value);
      // Every reader rounds a default, also a whole one.
      case FLOAT, DOUBLE -> floating(type, value.text() + (value.isInteger() ? ".0" : ""));
      case STRING -> out.writeString(value.text());
      case BYTES, FIXED -> out.writeBinary(type, latin1(value.text()));
      case ENUM -> out.writeSymbol(type, value.text());
      case UNION -> union(type, value, level);
      case RECORD -> fields(type, members(value), Misfit.checkedLevel(level));
      case ARRAY -> items(type.children[0], value.items(), Misfit.checkedLevel(level));
      case MAP -> entries(type.children[0], members(value), Misfit.checkedLevel(level));
    }
  }

  private static boolean hasForm(Type type, Json value) {
    return value.is(
        type.kind == Kind.INT || type.kind == Kind.LONG
            ? Json.Form.NUMBER
            : UnionForms.formOf(type));
  }

  private void integer(Type type, Json value) throws Misfit {
    BigInteger number =
        value.isInteger() && value.textLength() <= 20 ? new BigInteger(value.text()) : null;
    if (number == null || number.bitLength() > (type.kind == Kind.INT ? 31 : 63)) {
      throw new Misfit("expected " + type.name);
    }
    out.writeLong(number.longValue());
  }

  private void floating(Type type, String text) throws Misfit {
    budget.spend(text.length());
    out.writeFloating(checksOnlyForm ? Kind.DOUBLE : type.kind, text);
  }

  private static byte[] latin1(String text) throws Misfit {
    if (text.chars().anyMatch(c -> c > 0xff)) {
      throw new Misfit("expected characters up to U+00FF");
    }
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private void union(Type type, Json value, int level) throws Misfit {
    budget.spend(type.children.length);
    int start = out.size();
    String faultBefore = readerFault;
    for (int i = 0; i < type.children.length; i++) {
      try {
        if (hasForm(type.children[i], value)) {
          out.writeLong(i);
          value(type.children[i], value, level);
          return;
        }
      } catch (Misfit e) {
        budget.forgive(e);
        out.truncate(start);
        readerFault = faultBefore;
      }
    }
    // Connect writes this for an optional column whose default is NaN.
    if (checksOnlyForm
        && value.isNotFinite()
        && type.children.length > 0
        && type.children[0].kind.isFloating()) {
      readerFault = "a union takes no number in quotes";
      return;
    }
    List<String> names = Arrays.stream(type.children).map(branch -> branch.name).toList();
    throw new Misfit("expected " + Texts.list(names, "or"));
  }

  private Map<String, Json> members(Json object) throws Misfit {
    Json key = object.first();
    for (int i = object.size(); i > 0; i--, key = key.next().next()) {
      budget.spend(4 + key.textLength() / 8);
    }
    return object.members();
  }

  private void fields(Type type, Map<String, Json> members, int level) throws Misfit {
    for (int i = 0; i < type.children.length; i++) {
      Field field = type.fields.get(i);
      Json value = members.get(field.name());
      try {
        if (value != null) {
          value(type.children[i], value, level);
        } else if (field.defaultValue() != null) {
          field(type.children[i], field.defaultValue(), level);
        } else {
          throw new Misfit("the field is missing and has no default");
        }
      } catch (Misfit e) {
        throw e.within(field.name());
      }
    }
  }

  private void items(Type type, List<Json> items, int level) throws Misfit {
    budget.spend(items.size());
    if (!items.isEmpty()) {
      out.writeLong(items.size());
    }
    for (int i = 0; i < items.size(); i++) {
      try {
        value(type, items.get(i), level);
      } catch (Misfit e) {
        throw e.within(Integer.toString(i));
      }
    }
    out.writeLong(0);
  }

  private void entries(Type type, Map<String, Json> entries, int level) throws Misfit {
    if (!entries.isEmpty()) {
      out.writeLong(entries.size());
    }
    for (Map.Entry<String, Json> entry : entries.entrySet()) {
      try {
        out.writeString(entry.getKey());
        value(type, entry.getValue(), level);
      } catch (Misfit e) {
        throw e.within(entry.getKey());
      }
    }
    out.writeLong(0);
  }
}
