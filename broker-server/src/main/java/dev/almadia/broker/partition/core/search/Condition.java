// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.search;

import java.math.BigDecimal;
import java.util.List;
import java.util.function.Function;

/**
 * One comparison of a field with a value.
 *
 * @param field its place among the fields of all conditions
 * @param test is applied to each value of the field; for != it tests equality
 * @param needs a value that passes has one of these texts; empty if it need not
 */
record Condition(int field, Function<Operand, Truth> test, boolean isNegated, List<String> needs) {
  /** In ascending order, so "and" takes the lower of two and "or" the higher. */
  enum Truth {
    FALSE,
    /** The value is not the number or time that the condition compares. */
    UNKNOWN,
    TRUE;

    static Truth of(boolean holds) {
      return holds ? TRUE : FALSE;
    }

    Truth and(Truth other) {
      return compareTo(other) < 0 ? this : other;
    }

    Truth or(Truth other) {
      return compareTo(other) > 0 ? this : other;
    }
  }

  /** A field has several values if it lies in an array. One that passes the test is enough. */
  Truth holds(List<Operand> values) {
    Truth any = Truth.FALSE;
    for (Operand value : values) {
      any = any.or(test.apply(value));
    }
    return isNegated ? Truth.of(any != Truth.TRUE) : any;
  }

  /** False if the condition cannot hold for a document that has no escapes. */
  boolean mayHold(String json) {
    return needs.isEmpty() || Texts.containsAny(json, needs);
  }

  static Function<Operand, Truth> contains(List<String> spellings) {
    List<String> folded = spellings.stream().map(Texts::fold).toList();
    return value -> Truth.of(Texts.containsAny(value.folded(), folded));
  }

  static Function<Operand, Truth> hasText(List<String> spellings) {
    return value -> Truth.of(spellings.contains(value.text()));
  }

  /** A number or a time is equal in any notation. */
  static Function<Operand, Truth> isEqual(BigDecimal number, boolean isTime) {
    return value -> {
      BigDecimal other = isTime ? value.seconds() : value.number();
      return Truth.of(
          other != null && (isTime || !value.hasLeadingZero()) && other.compareTo(number) == 0);
    };
  }

  /** The operator is one of the four that order. JSON's null is neither above nor below. */
  static Function<Operand, Truth> isOrdered(String operator, BigDecimal bound, boolean isTime) {
    int sign = operator.startsWith("<") ? -1 : 1;
    boolean mayEqual = operator.endsWith("=");
    return value -> {
      BigDecimal other = isTime ? value.seconds() : value.number();
      if (other == null) {
        return value.text().equals("null") ? Truth.FALSE : Truth.UNKNOWN;
      }
      int order = other.compareTo(bound);
      return Truth.of(order == sign || (order == 0 && mayEqual));
    };
  }
}
