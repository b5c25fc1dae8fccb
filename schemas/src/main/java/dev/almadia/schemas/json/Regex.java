// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * A pattern of ECMA-262, run by {@code java.util.regex} on a text that counts its reads. RE2/J
 * lacks the lookaheads that zod writes.
 *
 * <p>Counting characters is not enough, because {@code (|)(|)...(?!)} backtracks without reading
 * any. So each group, alternative and anchor gets an empty lookahead, which asks for the length.
 */
final class Regex {
  private static final String TICK = "(?=)";

  /** Java compiles and matches with recursion, a frame for each part. */
  private static final int CHARACTERS = 10_000;

  private static final Pattern TOKEN =
      Pattern.compile(
          "(?s)\\\\(?:[pPxu]\\{[\\w=]*+\\}|k<\\w*+>|\\d++|c.|.)"
              + "|\\(\\?(?:<?[=!]|[:>]|P?<\\w*+>|[a-zA-Z-]*+[:)])"
              + "|(?:[*+?]|\\{\\d++(?:,\\d*+)?\\})[?+]?|.");

  private final String text;
  private @Nullable Pattern pattern;
  private @Nullable String fault;

  /** Of the longest class. Java tests its members one by one. */
  private int members;

  /** What its property escapes would add to its length if they were written as ranges. */
  private int propertyCharacters;

  private boolean hasDotFlag;

  Regex(String text) {
    this.text = text;
    try {
      pattern = Pattern.compile(translate());
    } catch (PatternSyntaxException e) {
      fault =
          "the pattern " + Words.quoted(text) + " is invalid: " + Words.line(e.getDescription());
    }
  }

  String text() {
    return text;
  }

  /** Its characters, with the ranges of its properties. */
  int size() {
    return text.length() + propertyCharacters;
  }

  /** Why it cannot run. */
  @Nullable String fault() {
    return fault;
  }

  /** Whether the pattern matches anywhere in the input. */
  boolean finds(String input, Steps steps) {
    if (pattern == null) {
      throw new Steps.Undecided(String.valueOf(fault));
    }
    steps.take(20 + text.length() / 4);
    try {
      // Only with transparent bounds does a lookahead ask for the length.
      return pattern
          .matcher(new Counted(input, steps, 1 + members / 8))
          .useTransparentBounds(true)
          .find();
    } catch (StackOverflowError e) {
      // A repeated group takes frames for each round. The matcher holds no lock or shared state.
      throw new Steps.Undecided("the string is too long for the pattern " + Words.quoted(text));
    }
  }

  private String translate() {
    if (text.length() > CHARACTERS) {
      throw refusal("It has more than 10,000 characters");
    }
    StringBuilder java = new StringBuilder(TICK);
    Matcher tokens = TOKEN.matcher(text);
    int classStart = -1;
    boolean followsCount = true;
    int at = 0;
    while (tokens.find(at)) {
      boolean isInClass = classStart >= 0;
      String token = tokens.group();
      if (token.equals("\\Q") || token.matches("\\(\\?[a-zA-Z-]*x[a-zA-Z-]*[:)]")) {
        throw refusal("\\Q and the flag x are not JavaScript's");
      }
      if (isInClass && token.charAt(0) != '\\') {
        token = Character.toString(text.codePointAt(at));
      } else if (text.startsWith("[]", at) || text.startsWith("[^]", at)) {
        token = text.substring(at, text.indexOf(']', at) + 1);
      }
      boolean isCount = !isInClass && "*+?{".indexOf(token.charAt(0)) >= 0 && !token.equals("{");
      if (isCount && followsCount) {
        throw refusal("It has nothing to repeat");
      }
      followsCount = isCount || (!isInClass && (token.charAt(0) == '(' || token.equals("|")));
      java.append(isInClass ? inClass(token) : outside(token));
      int position = at + propertyCharacters;
      members = isInClass ? Math.max(members, position - classStart) : members;
      classStart =
          isInClass ? (token.equals("]") ? -1 : classStart) : token.equals("[") ? position : -1;
      at += token.length();
    }
    return java.toString();
  }

  private String outside(String token) {
    if (token.equals("|") || token.charAt(0) == '(') {
      hasDotFlag |= token.matches("\\(\\?[a-zA-Z]*[sd][a-zA-Z-]*[:)]");
      // Java's names of groups have no underscores.
      return token.replace("?P<", "?<").replace("_", "U") + TICK;
    }
    if (token.equals("^") || token.equals("$") || token.matches("\\\\([bBAzZG]|k<.*|[1-9]\\d*)")) {
      return "(?:" + TICK + (token.equals("$") ? "\\z" : token.replace("_", "U")) + ")";
    }
    return switch (token) {
      case "[]" -> "[^\\s\\S]";
      case "[^]" -> "[\\s\\S]";
      // Java's dot also stops at U+0085.
      case "." -> hasDotFlag ? "." : "[^\\n\\r\\x{2028}\\x{2029}]";
      case "{" -> "\\{";
      default -> escape(token);
    };
  }

  private String inClass(String token) {
    return switch (token) {
      case "[", "&" -> "\\" + token;
      case "\\b" -> "\\x08";
      default -> escape(token);
    };
  }

  private String escape(String token) {
    if (token.startsWith("\\p{") || token.startsWith("\\P{")) {
      return property(token);
    }
    if (token.matches("\\\\c[a-z]")) {
      // Java reads only a capital as a control character.
      return "\\c" + Character.toUpperCase(token.charAt(2));
    }
    return switch (token) {
      case "\\s" -> "[\\s\\p{Z}\\x{feff}]";
      case "\\S" -> "[^\\s\\p{Z}\\x{feff}]";
      case "\\0" -> "\\x00";
      case "\\v" -> "\\x0b";
      default -> token.startsWith("\\u{") ? "\\x" + token.substring(2) : token;
    };
  }

  private String property(String token) {
    String java = UnicodeProperties.translate(token);
    int characters = java.split("\\\\x", -1).length - 1;
    propertyCharacters += characters;
    members = Math.max(members, characters);
    if (size() > CHARACTERS) {
      throw refusal("It has more than 10,000 characters with the ranges of its properties");
    }
    return java;
  }

  private PatternSyntaxException refusal(String reason) {
    return new PatternSyntaxException(reason, text, -1);
  }

  private record Counted(String text, Steps steps, int stepsPerRead) implements CharSequence {
    @Override
    public int length() {
      steps.take(2);
      return text.length();
    }

    @Override
    public char charAt(int index) {
      steps.take(stepsPerRead);
      return text.charAt(index);
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
