// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.search;

import com.google.common.base.CharMatcher;
import com.google.protobuf.ByteString;
import java.util.List;
import java.util.regex.Pattern;

/** Looks for a text, in any case and through JSON's escapes. Immutable. */
public final class TextSearch {
  /** JSON in a string of JSON is escaped twice. */
  private static final int ESCAPE_LEVELS = 2;

  private static final String NAME_END = "\":";
  private static final Pattern SPACED_NAME_END = Pattern.compile("\"\\s*+:\\s*+");

  private final List<String> wanted;

  /** People copy a name and its value from JSON that was printed with other spaces. */
  private final boolean ignoresSpaces;

  private final boolean isAscii;

  public TextSearch(String text) {
    isAscii = CharMatcher.ascii().matchesAllOf(text);
    ignoresSpaces = text.contains(NAME_END);
    wanted = Texts.spellings(text).stream().map(this::prepare).toList();
  }

  /** ASCII can be found in UTF-8 without decoding it, which would take half of the time. */
  boolean isIn(ByteString utf8) {
    if (!isAscii) {
      return isIn(utf8.toStringUtf8());
    }
    String folded = Texts.foldAscii(utf8);
    return (ignoresSpaces || folded.indexOf('\\') >= 0)
        ? isIn(utf8.toStringUtf8())
        : Texts.containsAny(folded, wanted);
  }

  public boolean isIn(String content) {
    String text = content;
    for (int level = 0; !Texts.containsAny(prepare(text), wanted); level++) {
      if (level == ESCAPE_LEVELS || text.indexOf('\\') < 0) {
        return false;
      }
      text = Texts.unescape(text);
    }
    return true;
  }

  private String prepare(String text) {
    return Texts.fold(ignoresSpaces ? SPACED_NAME_END.matcher(text).replaceAll(NAME_END) : text);
  }
}
