// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import java.io.IOException;
import java.io.Reader;

/**
 * Marks where a comment begins in JSON text. JSON has none, and the parser passes over them in
 * silence as soon as it is told that several values may follow each other. Outside of strings
 * neither {@code #} nor {@code /} means anything else. One thread.
 */
final class CommentMarker extends Reader {
  /** Takes the place of the comment's first character. No JSON text has it. */
  static final char MARK = '\u0001';

  private final Reader text;
  private boolean isInString;
  private boolean isEscaped;

  CommentMarker(Reader text) {
    this.text = text;
  }

  @Override
  public int read(char[] to, int offset, int length) throws IOException {
    int count = text.read(to, offset, length);
    for (int i = offset; i < offset + count; i++) {
      char c = to[i];
      if (isInString) {
        isInString = c != '"' || isEscaped;
        isEscaped = c == '\\' && !isEscaped;
      } else if (c == '#' || c == '/') {
        to[i] = MARK;
      } else {
        isInString = c == '"';
      }
    }
    return count;
  }

  @Override
  public void close() throws IOException {
    text.close();
  }
}
