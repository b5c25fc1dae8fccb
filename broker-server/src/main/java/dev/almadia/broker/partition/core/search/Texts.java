// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.search;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import java.text.Normalizer.Form;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/** Prepares texts for comparisons, in time that grows with their length only. */
final class Texts {
  private static final String ESCAPES = "\"\\/bfnrt";
  private static final String ESCAPED = "\"\\/\b\f\n\r\t";
  private static final int HEX_DIGITS = 4;
  private static final byte[] ASCII_FOLDS = asciiFolds();

  private Texts() {}

  /** As typed, and with accents composed and decomposed. Records then need no normalization. */
  static List<String> spellings(String text) {
    return Stream.of(
            text, Normalizer.normalize(text, Form.NFC), Normalizer.normalize(text, Form.NFD))
        .distinct()
        .toList();
  }

  /** Removes differences of case. String.toLowerCase takes quadratic time for some letters. */
  static String fold(String text) {
    char[] chars = text.toCharArray();
    for (int i = 0; i < chars.length; i++) {
      char c = chars[i];
      if (c >= 0x80) {
        chars[i] = Character.toLowerCase(Character.toUpperCase(c));
      } else if (c >= 'A' && c <= 'Z') {
        chars[i] = (char) (c + ('a' - 'A'));
      }
    }
    return new String(chars);
  }

  /** As {@link #fold} for ASCII. Every other byte becomes a character outside ASCII. */
  static String foldAscii(ByteString utf8) {
    byte[] bytes = utf8.toByteArray();
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = ASCII_FOLDS[Byte.toUnsignedInt(bytes[i])];
    }
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  private static byte[] asciiFolds() {
    byte[] folds = new byte[1 << Byte.SIZE];
    for (int c = 0; c < folds.length; c++) {
      folds[c] = (byte) (c < 0x80 ? Character.toLowerCase(c) : c);
    }
    return folds;
  }

  static boolean containsAny(String text, List<String> parts) {
    for (String part : parts) {
      if (text.contains(part)) {
        return true;
      }
    }
    return false;
  }

  /** Replaces JSON's escapes by their characters, wherever they stand. */
  static String unescape(String text) {
    StringBuilder plain = new StringBuilder(text.length());
    int done = 0;
    for (int at = text.indexOf('\\'); at >= 0 && at + 1 < text.length(); ) {
      int kind = ESCAPES.indexOf(text.charAt(at + 1));
      if (kind >= 0) {
        plain.append(text, done, at).append(ESCAPED.charAt(kind));
        done = at + 2;
      } else if (text.charAt(at + 1) == 'u' && hasHexDigits(text, at + 2)) {
        plain.append(text, done, at);
        done = at + 2 + HEX_DIGITS;
        plain.append((char) HexFormat.fromHexDigits(text, at + 2, done));
      }
      at = text.indexOf('\\', Math.max(done, at + 1));
    }
    return plain.append(text, done, text.length()).toString();
  }

  private static boolean hasHexDigits(String text, int from) {
    for (int at = from; at < from + HEX_DIGITS; at++) {
      if (at == text.length() || !HexFormat.isHexDigit(text.charAt(at))) {
        return false;
      }
    }
    return true;
  }
}
