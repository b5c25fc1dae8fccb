// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import static java.util.Objects.requireNonNull;

import dev.almadia.schemas.SchemaLimits;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Turns one JSON document into a binary record. It reads what {@link RecordWalker} writes. */
final class RecordEncoder {
  /** Enough for {@code {}} and the defaults of the widest record. */
  private static final int STEPS_MIN = 200_000;

  /** A step here costs several of the walker's, so the largest documents get fewer. */
  private static final int STEPS_MAX = 10_000_000;

  /** Parsing a date or decimal, beside its characters. */
  private static final int STEPS_PER_CONVERSION = 8;

  /** Java's parsers record a stack trace when they refuse a text. */
  private static final int STEPS_PER_FAILED_CONVERSION = 400;

  private final Output out = new Output();
  private final Budget budget;
  private final Defaults defaults;

  private RecordEncoder(int chars) {
    budget =
        new Budget(
            Math.min(STEPS_MIN + Budget.stepsFor(chars), STEPS_MAX),
            "it takes too many steps; name the branches of unions, and rely on fewer defaults");
    defaults = Defaults.writingTo(out, budget);
  }

  static byte[] encode(Type type, String text) throws Misfit {
    if (text.length() > SchemaLimits.RESULT_SIZE) {
      throw Misfit.bound("the JSON has more than 16 MiB");
    }
    RecordEncoder encoder = new RecordEncoder(text.length());
    encoder.value(type, Json.ofRecord(text), 0);
    return encoder.out.toByteArray();
  }

  private void value(Type type, Json value, int level) throws Misfit {
    budget.spend(1 + value.textLength() / 8);
    if (type.kind != Kind.UNION && !canTake(type, value)) {
      throw new Misfit("expected " + Texts.brief(type.label()));
    }
    switch (type.kind) {
      case NULL -> {}
      case BOOLEAN -> out.writeByte(value.text().equals("true") ? 1 : 0);
      case INT, LONG, BYTES, FIXED -> converted(type, value);
      case FLOAT, DOUBLE -> out.writeFloating(type.kind, value.text());
      case STRING -> out.writeString(value.text());
      case ENUM -> out.writeSymbol(type, value.text());
      case UNION -> union(type, value, level);
      case RECORD -> fields(type, value, Misfit.checkedLevel(level));
      case ARRAY -> items(type.children[0], value, Misfit.checkedLevel(level));
      case MAP -> entries(type.children[0], value, Misfit.checkedLevel(level));
    }
  }

  /** Times and decimals may also be numbers. */
  private static boolean canTake(Type type, Json value) {
    if (value.is(UnionForms.formOf(type))) {
      return true;
    }
    if (type.kind.isFloating()) {
      return value.isNotFinite();
    }
    return value.is(Json.Form.NUMBER)
        && (type.logical instanceof Temporal
            || type.logical instanceof Decimal
            || type.logical instanceof FreeDecimal);
  }

  private void converted(Type type, Json value) throws Misfit {
    try {
      if (type.kind == Kind.INT || type.kind == Kind.LONG) {
        integer(type, value);
      } else {
        out.writeBinary(type, binary(type, value.text()));
      }
    } catch (Misfit e) {
      budget.spend(STEPS_PER_FAILED_CONVERSION + value.textLength());
      throw e;
    }
  }

  private void integer(Type type, Json value) throws Misfit {
    long number;
    if (type.logical instanceof Logical.OfNumber logical && value.is(Json.Form.STRING)) {
      budget.spend(STEPS_PER_CONVERSION);
      number = logical.parse(value.text());
    } else if (value.isInteger() && value.textLength() < 19) {
      number = Long.parseLong(value.text());
    } else {
      budget.spend(STEPS_PER_CONVERSION + value.textLength() / 2);
      number = exactLong(type, value.text());
    }
    if (type.kind == Kind.INT && number != (int) number) {
      throw new Misfit("it is outside the range of " + type.label());
    }
    out.writeLong(number);
  }

  /** Some programs write whole numbers as 7.0 or 1e3. */
  private static long exactLong(Type type, String text) throws Misfit {
    BigInteger whole;
    try {
      whole = Decimal.rescale(new BigDecimal(text), 19, 0);
    } catch (NumberFormatException hugeExponent) {
      whole = null;
    }
    if (whole == null || whole.bitLength() > 63) {
      throw new Misfit("expected " + type.label() + ": a whole number in its range");
    }
    return whole.longValue();
  }

  private byte[] binary(Type type, String text) throws Misfit {
    if (type.logical instanceof Logical.OfBytes logical) {
      byte[] bytes = logical.parse(text);
      budget.spend(STEPS_PER_CONVERSION + (text.length() + bytes.length) / 2);
      return bytes;
    }
    try {
      return Base64.getDecoder().decode(text.replace('-', '+').replace('_', '/'));
    } catch (IllegalArgumentException e) {
      throw new Misfit("expected bytes in base64");
    }
  }

  private void fields(Type type, Json object, int level) throws Misfit {
    int count = object.size();
    budget.spend(count + type.children.length / 8);
    @Nullable Json[] values = new Json[type.children.length];
    Json key = object.first();
    for (int i = 0; i < count; i++, key = key.next().next()) {
      budget.spend(key.textLength() / 8);
      Integer position = type.positions.get(key.text());
      if (position == null) {
        throw new Misfit("the schema has no such field").within(key.text());
      }
      if (values[position] != null) {
        throw new Misfit("the field appears twice").within(key.text());
      }
      values[position] = key.next();
    }
    for (int i = 0; i < values.length; i++) {
      Field field = type.fields.get(i);
      Json value = values[i];
      try {
        if (value == null) {
          missing(type.children[i], field, level);
        } else {
          value(type.children[i], value, level);
        }
      } catch (Misfit e) {
        throw e.within(field.name());
      }
    }
  }

  private void missing(Type type, Field field, int level) throws Misfit {
    if (field.defaultValue() == null) {
      throw new Misfit("the field is missing and has no default");
    }
    try {
      defaults.field(type, field.defaultValue(), level);
    } catch (Misfit e) {
      budget.forgive(e);
      throw new Misfit("the field is missing, and its default does not fit its type");
    }
  }

  private void items(Type type, Json array, int level) throws Misfit {
    int count = startBlock(array);
    Json item = array.first();
    for (int i = 0; i < count; i++, item = item.next()) {
      try {
        value(type, item, level);
      } catch (Misfit e) {
        throw e.within(Integer.toString(i));
      }
    }
    out.writeLong(0);
  }

  private void entries(Type type, Json object, int level) throws Misfit {
    int count = startBlock(object);
    Set<String> keys = new HashSet<>();
    Json key = object.first();
    for (int i = 0; i < count; i++, key = key.next().next()) {
      // The set of keys takes about 100 bytes for each.
      budget.spend(12 + key.textLength() / 8);
      String name = key.text();
      try {
        if (!keys.add(name)) {
          throw new Misfit("the key appears twice");
        }
        out.writeString(name);
        value(type, key.next(), level);
      } catch (Misfit e) {
        throw e.within(name);
      }
    }
    out.writeLong(0);
  }

  private int startBlock(Json container) throws Misfit {
    int count = container.size();
    budget.spend(count / 4);
    if (count > 0) {
      out.writeLong(count);
    }
    return count;
  }

  private void union(Type type, Json value, int level) throws Misfit {
    UnionForms forms = requireNonNull(type.unionForms);
    int bare = forms.bareBranch(value.form());
    int named = namedBranch(type, value);
    if (named >= 0) {
      // The walker writes a bare map or record even if its only key is the name of a branch.
      if (bare < 0 || !canHold(type.children[bare], value) || !tries(type, bare, value, level)) {
        wrapped(type, named, value, level);
      }
    } else if (bare >= 0) {
      branch(type, bare, value, level);
    } else {
      search(type, value, level);
    }
  }

  /** The branch that an object with one key names, or -1. */
  private int namedBranch(Type union, Json value) throws Misfit {
    if (!value.is(Json.Form.OBJECT)
        || value.tokens() == 1
        || value.tokens() != 2 + value.first().next().tokens()) {
      return -1;
    }
    budget.spend(value.first().textLength() / 8);
    return union.positions.getOrDefault(value.first().text(), -1);
  }

  private static boolean canHold(Type type, Json object) {
    return type.kind == Kind.MAP || type.positions.containsKey(object.first().text());
  }

  private void wrapped(Type union, int index, Json wrapper, int level) throws Misfit {
    try {
      branch(union, index, wrapper.first().next(), level);
    } catch (Misfit e) {
      throw e.within(union.children[index].name);
    }
  }

  private void branch(Type union, int index, Json value, int level) throws Misfit {
    out.writeLong(index);
    value(union.children[index], value, level);
  }

  /** Returns whether the value fits the branch, and writes nothing if not. */
  private boolean tries(Type union, int index, Json value, int level) throws Misfit {
    int start = out.size();
    try {
      branch(union, index, value, level);
      return true;
    } catch (Misfit e) {
      budget.forgive(e);
      out.truncate(start);
      return false;
    }
  }

  /** Takes a bare value that the walker would wrap, if exactly one branch fits it. */
  private void search(Type union, Json value, int level) throws Misfit {
    budget.spend(union.children.length);
    List<Integer> candidates = new ArrayList<>();
    for (int i = 0; i < union.children.length; i++) {
      if (canTake(union.children[i], value)) {
        candidates.add(i);
      }
    }
    if (candidates.size() == 1) {
      branch(union, candidates.get(0), value, level);
      return;
    }
    int found = -1;
    for (int index : candidates) {
      if (tries(union, index, value, level)) {
        if (found >= 0) {
          String first = Texts.brief(union.children[found].name);
          String second = Texts.brief(union.children[index].name);
          throw new Misfit(
              "it fits both " + first + " and " + second + "; write {\"" + first + "\": ...}");
        }
        found = index;
      }
    }
    if (found < 0) {
      List<String> labels = Arrays.stream(union.children).map(Type::label).toList();
      String hint = candidates.isEmpty() ? "" : "; write {\"BRANCH\": ...} to see what is wrong";
      throw new Misfit("expected " + Texts.list(labels, "or") + hint);
    }
  }
}
