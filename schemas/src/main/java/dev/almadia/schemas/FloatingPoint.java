// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas;

import java.math.BigDecimal;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Reads the floats and doubles of records in JSON. */
public final class FloatingPoint {
  private static final Pattern NOT_ZERO = Pattern.compile("[^1-9eE]*+[1-9]");

  /** A double holds every whole number of fewer digits. */
  private static final Pattern LARGE_WHOLE = Pattern.compile("[-+]?\\d{16,}");

  private FloatingPoint() {}

  /**
   * Rounds to the nearest value. It refuses a number that would become infinite or zero, and a
   * whole number that a double would change, because that may be an id. A float rounds whole
   * numbers too, because JavaScript prints ordinary amounts as such.
   *
   * @param text a number of bounded length, NaN, Infinity or -Infinity
   */
  public static <E extends Exception> double parse(
      String text, boolean isFloat, Function<String, E> refusal) throws E {
    String type = isFloat ? "float" : "double";
    double value = isFloat ? Float.parseFloat(text) : Double.parseDouble(text);
    if ((value == 0 || Double.isInfinite(value)) && NOT_ZERO.matcher(text).lookingAt()) {
      throw refusal.apply("the number is out of the range of " + type);
    }
    if (!isFloat && LARGE_WHOLE.matcher(text).matches()) {
      // Zeros at the end do not count: JavaScript prints 2^64 as 18446744073709552000.
      BigDecimal written = new BigDecimal(text).stripTrailingZeros();
      if (written.subtract(new BigDecimal(value)).abs().compareTo(written.ulp()) >= 0) {
        throw refusal.apply("a double would change this whole number; add .0 to round it");
      }
    }
    return value;
  }
}
