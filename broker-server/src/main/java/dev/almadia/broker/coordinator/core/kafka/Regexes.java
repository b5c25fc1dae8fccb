// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import java.util.function.Predicate;

/** The regular expressions of Kafka's clients. RE2/J matches in linear time. */
public final class Regexes {
  private static final int CHARS_MAX = 1_024;
  private static final int INSTRUCTIONS_MAX = 10_000;

  /**
   * RE2/J unrolls counted repeats without a limit, so nested ones are bounded before it compiles.
   */
  private static final double UNROLLED_MAX = 1_000_000;

  private static final Pattern REPEAT = Pattern.compile("([)}?])?\\{(?:\\d*,)?(\\d{1,9}),?\\}");

  private Regexes() {}

  /** A test of whole names, or why the regex is refused. */
  public static Decision<Predicate<String>> compile(String regex) {
    try {
      Pattern pattern =
          regex.length() <= CHARS_MAX && unrolled(regex) <= UNROLLED_MAX
              ? Pattern.compile(regex)
              : null;
      return pattern != null && pattern.programSize() <= INSTRUCTIONS_MAX
          ? Decision.accept(pattern::matches)
          : Decision.refuse(
              Errors.invalid(
                  "regex",
                  regex,
                  "must have at most "
                      + CHARS_MAX
                      + " characters and "
                      + INSTRUCTIONS_MAX
                      + " instructions"));
    } catch (PatternSyntaxException e) {
      return Decision.refuse(
          Errors.invalid("regex", regex, "must have the syntax of RE2: " + e.getDescription()));
    }
  }

  /** An upper bound of the size with all repeats written out. */
  private static double unrolled(String regex) {
    double nested = 1;
    double single = 1;
    for (Matcher repeat = REPEAT.matcher(regex); repeat.find(); ) {
      int count = Math.max(1, Integer.parseInt(repeat.group(2)));
      if (repeat.group(1) == null
          && (repeat.start() == 0 || regex.charAt(repeat.start() - 1) != '}')) {
        single = Math.max(single, count);
      } else {
        nested *= count;
      }
    }
    return regex.length() * single * nested;
  }
}
