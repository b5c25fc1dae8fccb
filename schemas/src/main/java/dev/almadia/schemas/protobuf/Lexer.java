// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.ByteString;
import dev.almadia.schemas.InvalidSchemaException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** Reads the tokens of a .proto text, one at a time. One thread only. */
final class Lexer {
  enum Kind {
    WORD,
    INTEGER,
    FLOAT,
    STRING,
    SYMBOL,
    END
  }

  private static final String ESCAPES = "abfnrtv\\?'\"";
  private static final String ESCAPED = "\007\b\f\n\r\t\013\\?'\"";

  private final Source source;
  private final String text;
  private Kind kind = Kind.END;
  private int start;
  private int end;
  private int previousEnd;

  Lexer(Source source, int offset) throws InvalidSchemaException {
    this.source = source;
    this.text = source.text;
    this.end = offset;
    next();
  }

  Kind kind() {
    return kind;
  }

  int start() {
    return start;
  }

  int previousEnd() {
    return previousEnd;
  }

  String token() {
    return text.substring(start, end);
  }

  boolean is(String token) {
    return end - start == token.length() && text.startsWith(token, start);
  }

  /** A lexer that stands at the next token. */
  Lexer peek() throws InvalidSchemaException {
    return new Lexer(source, end);
  }

  boolean accept(String token) throws InvalidSchemaException {
    if (!is(token)) {
      return false;
    }
    next();
    return true;
  }

  void expect(String token) throws InvalidSchemaException {
    if (!accept(token)) {
      throw expected("'" + token + "'");
    }
  }

  /** Skips empty statements, and says whether a block has another one. It takes the brace. */
  boolean hasStatement() throws InvalidSchemaException {
    while (is(";")) {
      next();
    }
    if (kind == Kind.END) {
      throw expected("'}'");
    }
    return !accept("}");
  }

  /** A word as Confluent's parser reads it. It may span several tokens, as {@code 2024-eu} does. */
  String word(String what) throws InvalidSchemaException {
    if (!isInLooseWord(charAt(start))) {
      throw expected(what);
    }
    end = start;
    skipLooseWord();
    String word = token();
    next();
    return word;
  }

  /** Words with dots between them, and perhaps in front. */
  String name(String what) throws InvalidSchemaException {
    StringBuilder name = new StringBuilder();
    do {
      // The token is longer than the dot if a digit follows.
      while (charAt(start) == '.') {
        name.append('.');
        end = start + 1;
        next();
      }
      name.append(word(what));
    } while (charAt(start) == '.');
    return name.toString();
  }

  /** An integer of 64 bits without a sign. */
  long unsigned() throws InvalidSchemaException {
    if (kind != Kind.INTEGER) {
      throw expected("an integer");
    }
    int radix = text.charAt(start) != '0' ? 10 : isHexPrefix(start) ? 16 : 8;
    long value;
    try {
      value = Long.parseUnsignedLong(text, radix == 16 ? start + 2 : start, end, radix);
    } catch (NumberFormatException e) {
      throw error(Source.quote(token()) + " is no integer of 64 bits");
    }
    next();
    return value;
  }

  /** The bytes of a string, and of the strings that follow it. */
  ByteString bytes() throws InvalidSchemaException {
    if (kind != Kind.STRING) {
      throw expected("a string");
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    while (kind == Kind.STRING) {
      int at = start + 1;
      while (at < end - 1) {
        int plain = at;
        while (at < end - 1 && text.charAt(at) != '\\') {
          at++;
        }
        out.writeBytes(text.substring(plain, at).getBytes(StandardCharsets.UTF_8));
        if (at < end - 1) {
          at = escape(at + 1, out);
        }
      }
      next();
    }
    return ByteString.copyFrom(out.toByteArray());
  }

  String string() throws InvalidSchemaException {
    int offset = start;
    ByteString bytes = bytes();
    if (!bytes.isValidUtf8()) {
      throw source.errorAt(offset, "the string is not UTF-8");
    }
    return bytes.toStringUtf8();
  }

  InvalidSchemaException expected(String what) {
    return error(
        "expected " + what + ", found " + (kind == Kind.END ? "the end" : Source.quote(token())));
  }

  InvalidSchemaException error(String problem) {
    return source.errorAt(start, problem);
  }

  InvalidSchemaException errorAt(int offset, String problem) {
    return source.errorAt(offset, problem);
  }

  void next() throws InvalidSchemaException {
    previousEnd = end;
    skipSpace();
    start = end;
    char first = charAt(end);
    if (end >= text.length()) {
      kind = Kind.END;
    } else if (isLetter(first)) {
      kind = Kind.WORD;
      while (isLetter(charAt(end)) || isDigit(charAt(end))) {
        end++;
      }
    } else if (isDigit(first) || (first == '.' && isDigit(charAt(end + 1)))) {
      scanNumber();
    } else if (first == '"' || first == '\'') {
      scanString(first);
    } else if (first > ' ' && first < 127) {
      kind = Kind.SYMBOL;
      end++;
    } else {
      throw error(
          String.format(
              Locale.ROOT, "the character U+%04X is not allowed here", text.codePointAt(end)));
    }
  }

  static boolean isWord(String text) {
    return isLooseWord(text) && isLetter(text.charAt(0)) && text.indexOf('-') < 0;
  }

  static boolean isLooseWord(String text) {
    return !text.isEmpty() && text.chars().allMatch(c -> isInLooseWord((char) c));
  }

  private void skipLooseWord() {
    while (isInLooseWord(charAt(end))) {
      end++;
    }
  }

  private void skipSpace() throws InvalidSchemaException {
    while (true) {
      char c = charAt(end);
      if (c == ' ' || (c >= '\t' && c <= '\r') || (c == 0xFEFF && end == 0)) {
        end++;
      } else if (c == '/' && charAt(end + 1) == '/') {
        int lineEnd = text.indexOf('\n', end);
        end = lineEnd < 0 ? text.length() : lineEnd;
      } else if (c == '/' && charAt(end + 1) == '*') {
        int close = text.indexOf("*/", end + 2);
        if (close < 0) {
          throw source.errorAt(end, "the comment is not closed");
        }
        end = close + 2;
      } else {
        return;
      }
    }
  }

  /** What only begins as a number is a word, such as the table {@code 2024_orders} in a package. */
  private void scanNumber() {
    kind = Kind.INTEGER;
    if (isHexPrefix(end)) {
      end = digitsEnd(end + 2, 16, Integer.MAX_VALUE);
    } else {
      end = digitsEnd(end, 10, Integer.MAX_VALUE);
      if (charAt(end) == '.') {
        kind = Kind.FLOAT;
        end = digitsEnd(end + 1, 10, Integer.MAX_VALUE);
      }
      if (charAt(end) == 'e' || charAt(end) == 'E') {
        int digits = end + (charAt(end + 1) == '-' || charAt(end + 1) == '+' ? 2 : 1);
        end = digitsEnd(digits, 10, Integer.MAX_VALUE);
        kind = end == digits ? Kind.WORD : Kind.FLOAT;
      }
    }
    if (isLetter(charAt(end)) || charAt(end) == '.') {
      kind = Kind.WORD;
      skipLooseWord();
    }
  }

  private void scanString(char quote) throws InvalidSchemaException {
    kind = Kind.STRING;
    for (end++; charAt(end) != quote; end++) {
      if (charAt(end) == '\\') {
        end++;
      }
      if (charAt(end) == '\n' || charAt(end) == 0) {
        throw error("the string is not closed on its line");
      }
    }
    end++;
  }

  /** Writes what follows a backslash, and returns where that ends. */
  private int escape(int at, ByteArrayOutputStream out) throws InvalidSchemaException {
    char c = charAt(at);
    if (ESCAPES.indexOf(c) >= 0) {
      out.write(ESCAPED.charAt(ESCAPES.indexOf(c)));
      return at + 1;
    }
    if (c == 'u' || c == 'U') {
      int after = at + (c == 'u' ? 5 : 9);
      long point = hex(at + 1, after);
      if (point >= 0xD800 && point < 0xDC00 && text.startsWith("\\u", after)) {
        long low = hex(after + 2, after + 6);
        if (low >= 0xDC00 && low < 0xE000) {
          point = Character.toCodePoint((char) point, (char) low);
          after += 6;
        }
      }
      if (point < 0 || point > Character.MAX_CODE_POINT || (point >= 0xD800 && point < 0xE000)) {
        throw source.errorAt(at - 1, "the escape names no Unicode character");
      }
      out.writeBytes(Character.toString((int) point).getBytes(StandardCharsets.UTF_8));
      return after;
    }
    boolean isHex = c == 'x' || c == 'X';
    int first = isHex ? at + 1 : at;
    int after = digitsEnd(first, isHex ? 16 : 8, isHex ? 2 : 3);
    if (after == first) {
      throw source.errorAt(at - 1, "the string has an unknown escape");
    }
    out.write(Integer.parseInt(text, first, after, isHex ? 16 : 8));
    return after;
  }

  private long hex(int from, int to) {
    return digitsEnd(from, 16, to - from) == to ? Long.parseLong(text, from, to, 16) : -1;
  }

  private int digitsEnd(int from, int radix, int digitsMax) {
    int at = from;
    while (at - from < digitsMax && charAt(at) < 128 && Character.digit(charAt(at), radix) >= 0) {
      at++;
    }
    return at;
  }

  private boolean isHexPrefix(int at) {
    return charAt(at) == '0' && (charAt(at + 1) == 'x' || charAt(at + 1) == 'X');
  }

  private char charAt(int at) {
    return at < text.length() ? text.charAt(at) : 0;
  }

  private static boolean isInLooseWord(char c) {
    return isLetter(c) || isDigit(c) || c == '-';
  }

  private static boolean isLetter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }
}
