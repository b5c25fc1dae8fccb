// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.search;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.partition.core.search.Condition.Truth;
import java.math.BigDecimal;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The conditions of a filter's {@code where}. Whatever could mean something else is refused,
 * because people would believe "no matches".
 */
final class Where {
  private static final int CONDITIONS_MAX = 200;

  private static final String QUOTED = "\"(?:[^\"\\\\]++|\\\\.)*+\"|'[^']*+'";
  private static final String WORD = "[\\p{L}\\p{M}\\p{N}_@$#:/-]++";
  private static final String NAME = "(?:" + QUOTED + "|" + WORD + "(?: " + WORD + ")*+)";
  private static final String PATH = "(?!\\$[.\\[])" + NAME + "(?:\\." + NAME + "|\\[[0-9]++\\])*+";
  private static final Pattern CONDITION =
      Pattern.compile(
          ("(" + PATH + ")\\s*+([=!<>~]++)\\s*+(" + QUOTED + "|\\S.*?(?<!\\s))")
              + "(?:\\s++(and|or)\\s++|\\z)",
          Pattern.CASE_INSENSITIVE | Pattern.UNICODE_CHARACTER_CLASS);
  private static final Pattern NAMES = Pattern.compile(NAME);
  private static final Pattern QUOTES = Pattern.compile(QUOTED);
  private static final Pattern NEEDS_QUOTES =
      Pattern.compile(
          "(?i)[=<>~|*,;\"\\[\\]{}]|&&|\\S\\(|^['!(“„‘]|^-?\\.\\d+$|^(and|or|not)\\s|\\s(and|or)$");
  private static final Pattern URL_OR_BASE64 = Pattern.compile("\\w+://[^\\s*]+|[\\w+/-]+==?");
  private static final Pattern KEYWORD = Pattern.compile("(?i)^(and|or|not) | (and|or|not)( |$)");
  private static final Set<String> LITERALS = Set.of("true", "false", "null");

  private final String text;
  private final ZoneId zone;
  private final List<List<String>> fields = new ArrayList<>();

  /** A value matches if all conditions of one list hold. */
  private final List<List<Condition>> alternatives = new ArrayList<>();

  /** Throws a {@link BrokerException} that says what is wrong with the text. */
  Where(String text, ZoneId zone) {
    this.text = text.strip();
    this.zone = zone;
    Matcher next = CONDITION.matcher(this.text);
    alternatives.add(new ArrayList<>());
    int count = 0;
    do {
      if (!next.lookingAt()
          || KEYWORD.matcher(QUOTES.matcher(next.group(1)).replaceAll("")).find()) {
        throw refusal(
            shown(this.text.substring(next.regionStart()))
                + " is not understood. Text with signs, 'and' or 'or' needs quotes.");
      }
      if (++count > CONDITIONS_MAX) {
        throw refusal("It has more than " + CONDITIONS_MAX + " conditions.");
      }
      alternatives.getLast().add(conditionOf(fieldOf(next.group(1)), next.group(2), next.group(3)));
      if ("or".equalsIgnoreCase(next.group(4))) {
        alternatives.add(new ArrayList<>());
      }
      next.region(next.end(), this.text.length());
    } while (next.regionStart() < this.text.length());
  }

  /** The different paths that the conditions name. */
  List<List<String>> fields() {
    return fields;
  }

  /** Takes the values of each of the {@link #fields}. */
  Truth holds(List<List<Operand>> values) {
    Truth any = Truth.FALSE;
    for (List<Condition> conditions : alternatives) {
      Truth all = Truth.TRUE;
      for (Condition condition : conditions) {
        all = all.and(condition.holds(values.get(condition.field())));
      }
      any = any.or(all);
    }
    return any;
  }

  /** False if a document lacks a text that each alternative needs. That spares parsing it. */
  boolean mayHold(String json) {
    for (List<Condition> conditions : alternatives) {
      if (conditions.stream().allMatch(condition -> condition.mayHold(json))) {
        return true;
      }
    }
    return json.indexOf('\\') >= 0;
  }

  private int fieldOf(String path) {
    List<String> names =
        NAMES
            .matcher(path)
            .results()
            .flatMap(name -> Stream.of(unquote(name.group()).split("\\.", -1)))
            .toList();
    if (!fields.contains(names)) {
      fields.add(names);
    }
    return fields.indexOf(names);
  }

  private Condition conditionOf(int field, String operator, String written) {
    boolean isQuoted = QUOTES.matcher(written).matches();
    if (!isQuoted
        && !URL_OR_BASE64.matcher(written).matches()
        && NEEDS_QUOTES.matcher(written).find()) {
      throw refusal(
          shown(written) + " is not understood. If it is the exact text, put it in quotes.");
    }
    Operand wanted = new Operand(unquote(written), zone);
    String lowerCase = written.toLowerCase(Locale.ROOT);
    // The backslash in "C:\temp" need not be an escape.
    String other =
        isQuoted
            ? written.substring(1, written.length() - 1)
            : (LITERALS.contains(lowerCase) ? lowerCase : written);
    List<String> spellings =
        Stream.of(wanted.text(), other)
            .flatMap(each -> Texts.spellings(each).stream())
            .distinct()
            .toList();
    boolean isTime = wanted.number() == null;
    BigDecimal amount = isTime ? wanted.seconds() : wanted.number();
    boolean isText = isQuoted || (!isTime && wanted.hasLeadingZero());
    boolean isNegated = operator.equals("!=");
    return switch (operator) {
      case "~" -> new Condition(field, Condition.contains(spellings), false, List.of());
      case "=", "==", "!=" ->
          isText || amount == null
              ? new Condition(
                  field, Condition.hasText(spellings), isNegated, isNegated ? List.of() : spellings)
              : new Condition(field, Condition.isEqual(amount, isTime), isNegated, List.of());
      case "<", "<=", ">", ">=" -> {
        if (amount == null) {
          throw refusal(operator + " needs a number, or a time such as 2026-01-31T12:30:00Z.");
        }
        yield new Condition(field, Condition.isOrdered(operator, amount, isTime), false, List.of());
      }
      default -> throw refusal("There is no operator " + shown(operator) + ".");
    };
  }

  private static String unquote(String written) {
    if (!QUOTES.matcher(written).matches()) {
      return written;
    }
    String content = written.substring(1, written.length() - 1);
    return written.startsWith("'") ? content : Texts.unescape(content);
  }

  private static String shown(String part) {
    return "'" + SafeText.of(part) + "'";
  }

  private BrokerException refusal(String problem) {
    return new BrokerException(
        Errors.invalid(
            "filter.where",
            text,
            problem
                + " Write a field and its value, such as status = paid or customer.country != ES."
                + " The operators are =, !=, <, <=, >, >= and ~ (contains)."
                + " Join conditions with 'and' or 'or'"));
  }
}
