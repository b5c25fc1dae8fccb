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
 */
record Condition(int field, Function<Operand, Truth> test, boolean isNegated) {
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

  static Function<Operand, Truth> contains(List<String> spellings) {
    List<String> folded = spellings.stream().map(Texts::fold).toList();
    return value -> Truth.of(Texts.containsAny(value.folded(), folded));
  }

  static Function<Operand, Truth> hasText(List<String> spellings) {
    return value -> Truth.of(spellings.contains(value.text()));
  }

  /** A number or a time is equal in any notation. */
  static Function<Operand, Truth> isEqual(Operand wanted, List<String> spellings) {
    BigDecimal number = wanted.hasLeadingZero() ? null : wanted.number();
    BigDecimal seconds = wanted.number() == null ? wanted.seconds() : null;
    if (number != null) {
      return value -> {
        BigDecimal other = value.hasLeadingZero() ? null : value.number();
        return Truth.of(other != null && other.compareTo(number) == 0);
      };
    }
    if (seconds != null) {
      return value -> {
        BigDecimal other = value.seconds();
        return Truth.of(other != null && other.compareTo(seconds) == 0);
      };
    }
    return hasText(spellings);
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
