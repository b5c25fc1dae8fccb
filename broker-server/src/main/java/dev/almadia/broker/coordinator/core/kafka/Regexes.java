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
          ? Decision.accept(testOf(pattern))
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
    } catch (StackOverflowError e) {
      return Decision.refuse(
          Errors.invalid("regex", regex, "has too many nested or optional parts"));
    }
  }

  /**
   * RE2/J recurses over the parts that match no character, so {@code (()()){1000}} can exhaust the
   * stack. That would halt the broker on a shard. A first match shows most such patterns; with the
   * others, the name does not match.
   */
  private static Predicate<String> testOf(Pattern pattern) {
    boolean _ = pattern.matches("");
    return name -> {
      try {
        return pattern.matches(name);
      } catch (StackOverflowError e) {
        // RE2/J holds no lock here, and does not use the interrupted matcher again.
        return false;
      }
    };
  }

  /** The test for a regex that was accepted earlier. It matches nothing if it is refused now. */
  public static Predicate<String> ofStored(String regex) {
    Decision<Predicate<String>> compiled = compile(regex);
    return compiled.isRefused() ? name -> false : compiled.value();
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
