// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import com.google.protobuf.ByteString;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * Reads a user's text, and tracks the line number. SnakeYAML's {@link UnicodeReader} decodes UTF-8,
 * or UTF-16 with a byte order mark. Other bytes and the character NUL are refused. So are records
 * too large for any broker, so that an unclosed quote cannot fill the memory. One thread.
 */
public final class TextReader extends Reader {
  /** A broker takes records of 10 MiB, and base64 or escapes make their text longer. */
  public static final int RECORD_CHARS_MAX = 16 << 20;

  /** The problem of bytes that are not text. A caller may put the file's name for FILE. */
  public static final String NOT_TEXT =
      "it is not text in UTF-8, or in UTF-16 with a byte order mark; unpack or convert it first,"
          + " such as: iconv -f WINDOWS-1252 -t UTF-8 FILE";

  private static final int BUFFER_CHARS = 64 << 10;

  private final Reader decoder;

  /** Holds unread text from position to limit, and only NUL behind it. */
  private final char[] chars;

  private int position;
  private int limit;

  /** The line of the last character that was read; 0 before the first. */
  private long lineNumber;

  private char last = '\n';
  private boolean isInputDone;
  private boolean isDamagedAhead;
  private boolean isAtEnd;
  private long recordChars;
  private long recordLineNumber = 1;

  /** Wraps an unread stream, and reads it lazily. */
  public TextReader(InputStream in) {
    this(in, StandardCharsets.UTF_8);
  }

  /** Reads text in this encoding. With UTF-8, a byte order mark may still choose UTF-16. */
  public TextReader(InputStream in, Charset encoding) {
    this(in, encoding, BUFFER_CHARS);
  }

  /** Reads text that is in memory. A short one gets a short buffer. */
  public TextReader(ByteString text) {
    this(text.newInput(), StandardCharsets.UTF_8, Math.min(BUFFER_CHARS, text.size() + 2));
  }

  private TextReader(InputStream in, Charset encoding, int bufferChars) {
    this.chars = new char[bufferChars];
    this.decoder =
        encoding.equals(StandardCharsets.UTF_8)
            ? new UnicodeReader(new PromptStart(in))
            : new InputStreamReader(in, encoding.newDecoder());
  }

  /** Decodes a whole file, whose size the caller has bounded. */
  public static String all(byte[] bytes) throws IOException {
    StringWriter all = new StringWriter();
    TextReader reader = new TextReader(new ByteArrayInputStream(bytes));
    while (reader.fill()) {
      all.write(reader.takeBuffered());
    }
    return all.toString();
  }

  /** Returns the text as UTF-8 without a byte order mark. The caller bounds its records. */
  public InputStream asUtf8() {
    return new Utf8();
  }

  /** The line of what was read last, from 1. */
  public long lineNumber() {
    return Math.max(1, lineNumber);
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
    return position < limit;
  }

  public void beginRecord() {
    recordChars = 0;
    recordLineNumber = nextLineNumber();
  }

  /** Returns the buffered text that comes next, without consuming it. */
  public String ahead() {
    return new String(chars, position, limit - position);
  }

  /** Whether bytes that are not text follow what {@link #ahead} gives. */
  public boolean isDamagedAhead() {
    return isDamagedAhead;
  }

  /**
   * Asks the stream for more of what {@link #ahead} gives.
   *
   * @return false at the end of the text, or if there is no room for more
   */
  public boolean lookFurther() throws IOException {
    int kept = limit - position;
    System.arraycopy(chars, position, chars, 0, kept);
    Arrays.fill(chars, kept, limit, '\0');
    position = 0;
    limit = kept;
    // A character may need two places.
    if (!isInputDone && !isDamagedAhead && chars.length - limit >= 2) {
      decode();
    }
    if (isDamagedAhead && limit == 0) {
      throw new BadInputException(nextLineNumber(), NOT_TEXT);
    }
    return limit > kept;
  }

  /**
   * Appends text to the buffer. The decoder fills the buffer up to a wrong byte before it throws,
   * but does not say how far. The first NUL shows that, and so the error gets its line.
   */
  private void decode() throws IOException {
    int end;
    try {
      int count = decoder.read(chars, limit, chars.length - limit);
      isInputDone = count < 0;
      end = limit + Math.max(0, count);
    } catch (CharacterCodingException e) {
      isDamagedAhead = true;
      end = chars.length;
    }
    int at = limit;
    while (at < end && chars[at] != '\0') {
      at++;
    }
    limit = at;
    isDamagedAhead |= at < end;
  }

  /** Returns false at the end of the text. */
  private boolean fill() throws IOException {
    isAtEnd = !hasBuffered() && !lookFurther();
    return !isAtEnd;
  }

  /** Reads to the end of a line at most, so that the line of what was read is known. */
  @Override
  public int read(char[] to, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (!fill()) {
      return -1;
    }
    if (endsLine(last, chars[position])) {
      lineNumber++;
    }
    char[] text = chars;
    int endMax = position + Math.min(length, limit - position);
    int end = position + 1;
    while (end < endMax && !endsLine(text[end - 1], text[end])) {
      end++;
    }
    int count = end - position;
    System.arraycopy(text, position, to, offset, count);
    last = text[end - 1];
    position = end;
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

  private static boolean endsLine(char one, char next) {
    return one == '\n' || (one == '\r' && next != '\n');
  }

  /** Consumes the buffer, which must not be empty. Only LF ends a line here. */
  private String takeBuffered() {
    String text = ahead();
    lineNumber = nextLineNumber();
    for (int at = text.indexOf('\n');
        at >= 0 && at < text.length() - 1;
        at = text.indexOf('\n', at + 1)) {
      lineNumber++;
    }
    last = chars[limit - 1];
    position = limit;
    return text;
  }

  private long nextLineNumber() {
    return last == '\n' ? lineNumber + 1 : lineNumber;
  }

  @Override
  public void close() throws IOException {
    decoder.close();
  }

  private final class Utf8 extends InputStream {
    private InputStream part = InputStream.nullInputStream();

    @Override
    public int read() throws IOException {
      return nextPart().read();
    }

    @Override
    public int read(byte[] to, int offset, int length) throws IOException {
      return nextPart().read(to, offset, length);
    }

    private InputStream nextPart() throws IOException {
      if (part.available() == 0 && fill()) {
        part = new ByteArrayInputStream(takeBuffered().getBytes(StandardCharsets.UTF_8));
      }
      return part;
    }
  }
}
