// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;

/**
 * Decodes UTF-8 for a parser and tracks the line number. It rejects invalid bytes. It also rejects
 * records too large for any broker, so that an unclosed quote cannot fill the memory. One thread.
 */
public final class TextReader extends Reader {
  /** A broker takes records of 10 MiB, and base64 or escapes make their text longer. */
  public static final int RECORD_CHARS_MAX = 16 << 20;

  private static final int BUFFER_CHARS = 64 << 10;

  private final InputStream in;
  private final CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
  private final ByteBuffer bytes = ByteBuffer.allocate(BUFFER_CHARS).limit(0);
  private final CharBuffer chars = CharBuffer.allocate(BUFFER_CHARS).limit(0);

  /** Number of the line of the last character that was read, and how many of it were. */
  private long lineNumber = 1;

  private long column;
  private char last = '\n';
  private boolean isInputDone;
  private boolean isAtEnd;
  private long recordChars;
  private long recordLineNumber = 1;

  /** A byte that is no UTF-8, behind what is in the buffer; -1 if there is none. */
  private int wrongByte = -1;

  public TextReader(InputStream in) {
    this.in = in;
  }

  /** A whole text that is not large; with or without a mark, in UTF-8 or UTF-16. */
  public static String all(InputStream in) throws IOException {
    StringBuilder all = new StringBuilder();
    TextReader reader = new TextReader(new InputEncoding(in));
    char[] part = new char[BUFFER_CHARS];
    for (int count = reader.read(part); count >= 0; count = reader.read(part)) {
      all.append(part, 0, count);
      reader.beginRecord();
    }
    return all.toString();
  }

  /** The line of what was read last, from 1. */
  public long lineNumber() {
    return lineNumber;
  }

  /** Whether a reader has met the end of the text. */
  public boolean isAtEnd() {
    return isAtEnd;
  }

  /** Whether the text ended without a line end: whoever writes it may not be done with it. */
  public boolean isOpen() {
    return isAtEnd && last != '\n' && last != '\r';
  }

  /** Whether more can be read without asking the stream again. */
  public boolean hasBuffered() {
    return chars.hasRemaining() || bytes.hasRemaining();
  }

  public void beginRecord() {
    recordChars = 0;
    recordLineNumber = nextLineNumber();
  }

  /** Returns the buffered text that comes next, without consuming it. */
  public String ahead() {
    return chars.toString();
  }

  /** Whether what comes next ends at a byte that is no UTF-8. */
  public boolean isDamagedAhead() {
    return wrongByte >= 0;
  }

  /**
   * Asks the stream for more of what {@link #ahead} gives.
   *
   * @return false at the end of the text, or if there is no room for more
   */
  public boolean lookFurther() throws IOException {
    chars.compact();
    int before = chars.position();
    try {
      return decode() && chars.position() > before;
    } finally {
      chars.flip();
    }
  }

  /** Reads to the end of a line at most, so that the line of what was read is known. */
  @Override
  public int read(char[] to, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (!chars.hasRemaining()) {
      chars.clear();
      boolean isAny = decode();
      chars.flip();
      if (!isAny) {
        isAtEnd = true;
        return -1;
      }
    }
    int count = 0;
    while (count < length && chars.hasRemaining()) {
      char c = chars.get();
      boolean isNewLine = last == '\n' || (last == '\r' && c != '\n');
      if (isNewLine && count > 0) {
        chars.position(chars.position() - 1);
        break;
      }
      if (isNewLine && column > 0) {
        lineNumber++;
        column = 0;
      }
      column++;
      last = c;
      to[offset + count++] = c;
    }
    recordChars += count;
    if (recordChars > RECORD_CHARS_MAX) {
      throw new BadInputException(
          recordLineNumber,
          "it is longer than "
              + (RECORD_CHARS_MAX >> 20)
              + ".0 MiB, more than any broker takes; perhaps a quote is not closed");
    }
    return count;
  }

  private long nextLineNumber() {
    return last == '\n' && column > 0 ? lineNumber + 1 : lineNumber;
  }

  /** Puts more characters behind those in the buffer; false at the end of the text. */
  private boolean decode() throws IOException {
    while (true) {
      if (wrongByte >= 0) {
        if (chars.position() > 0) {
          return true;
        }
        throw new BadInputException(
            nextLineNumber(), InputEncoding.notUtf8(wrongByte, last == '\n' ? 1 : column + 1));
      }
      int before = chars.position();
      CoderResult result = decoder.decode(bytes, chars, isInputDone);
      if (result.isMalformed()) {
        wrongByte = bytes.get(bytes.position()) & 0xff;
        continue;
      }
      if (chars.position() > before || result.isOverflow()) {
        return true;
      }
      if (isInputDone) {
        return false;
      }
      bytes.compact();
      int count = in.read(bytes.array(), bytes.position(), bytes.remaining());
      bytes.position(bytes.position() + Math.max(0, count)).flip();
      isInputDone = count < 0;
    }
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
