// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Converts user input to UTF-8. It accepts a byte order mark, which Windows writes, and UTF-16 with
 * such a mark, which PowerShell writes. Binary formats are rejected by their first bytes. The
 * caller validates the rest, because plain lines may contain any bytes.
 */
public final class InputEncoding extends InputStream {
  /** Lists the first bytes of binary formats, in hexadecimal digits, each with advice. */
  private static final List<String[]> STRANGERS =
      List.of(
          new String[] {
            "1f8b", "it is compressed with gzip; unpack it first: zcat FILE | almadia …"
          },
          new String[] {"28b52ffd", "it is compressed; unpack it first: zstdcat FILE | almadia …"},
          new String[] {"fd377a58", "it is compressed; unpack it first: xzcat FILE | almadia …"},
          new String[] {
            "504b0304",
            "it is a workbook or an archive (ZIP), not text; save a workbook as CSV UTF-8"
          },
          new String[] {
            "d0cf11e0", "it is an old workbook or document, not text; save it as CSV UTF-8"
          },
          new String[] {"fffe0000", "it is UTF-32; convert it: iconv -f UTF-32 -t UTF-8 FILE"},
          new String[] {"0000feff", "it is UTF-32; convert it: iconv -f UTF-32 -t UTF-8 FILE"});

  private static final byte[] UTF_8_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};
  private static final byte[] UTF_16LE_MARK = {(byte) 0xff, (byte) 0xfe};
  private static final byte[] UTF_16BE_MARK = {(byte) 0xfe, (byte) 0xff};
  private static final int MARK_BYTES_MAX = 4;
  private static final int START_BYTES = 4 << 10;

  private final InputStream in;

  /** The converted stream is null until the first bytes were examined. */
  private @Nullable InputStream text;

  /**
   * Wraps a stream as UTF-8 without a byte order mark. Reading throws {@link BadInputException} if
   * it is not text.
   *
   * @param in an unread stream; it is read lazily
   */
  public InputEncoding(InputStream in) {
    this.in = in;
  }

  private InputStream begin() throws IOException {
    byte[] start = new byte[START_BYTES];
    int length = Math.max(0, in.read(start));
    // Marks may come in pieces. Others are not waited for: a line may be all that there is for now.
    while (length > 0 && length < MARK_BYTES_MAX && mayBeMark(start, length)) {
      int more = in.read(start, length, MARK_BYTES_MAX - length);
      if (more <= 0) {
        break;
      }
      length += more;
    }
    byte[] first = Arrays.copyOf(start, length);
    refuseStrangers(first);
    if (begins(first, UTF_16LE_MARK)) {
      return new Utf16(new Rest(first, UTF_16LE_MARK.length, in), StandardCharsets.UTF_16LE);
    }
    if (begins(first, UTF_16BE_MARK)) {
      return new Utf16(new Rest(first, UTF_16BE_MARK.length, in), StandardCharsets.UTF_16BE);
    }
    if (isUtf16WithoutMark(first)) {
      String order = first[0] == 0 ? "BE" : "LE";
      throw new BadInputException(
          0,
          "it is UTF-16 without a byte order mark; convert it: iconv -f UTF-16"
              + order
              + " -t UTF-8 FILE");
    }
    return new Rest(first, begins(first, UTF_8_MARK) ? UTF_8_MARK.length : 0, in);
  }

  private InputStream text() throws IOException {
    InputStream known = text;
    if (known == null) {
      known = begin();
      text = known;
    }
    return known;
  }

  @Override
  public int read() throws IOException {
    return text().read();
  }

  @Override
  public int read(byte[] to, int offset, int length) throws IOException {
    return text().read(to, offset, length);
  }

  @Override
  public void close() throws IOException {
    in.close();
  }

  private static boolean mayBeMark(byte[] start, int length) {
    String hex = HexFormat.of().formatHex(start, 0, length);
    return "efbbbf".startsWith(hex)
        || "feff".startsWith(hex)
        || STRANGERS.stream().anyMatch(stranger -> stranger[0].startsWith(hex));
  }

  private static void refuseStrangers(byte[] first) throws BadInputException {
    String hex = HexFormat.of().formatHex(first, 0, Math.min(first.length, MARK_BYTES_MAX));
    for (String[] stranger : STRANGERS) {
      if (hex.startsWith(stranger[0])) {
        throw new BadInputException(0, stranger[1]);
      }
    }
  }

  /**
   * Most second bytes are 0 and no others, also around a line end: where a binary file has one by
   * chance, the bytes behind it are not in step.
   */
  private static boolean isUtf16WithoutMark(byte[] first) {
    int zeroAt = first.length > 0 && first[0] == 0 ? 0 : 1;
    int zeros = 0;
    boolean hasLineEnd = false;
    for (int i = 0; i + 1 < first.length; i += 2) {
      byte low = first[i + 1 - zeroAt];
      byte high = first[i + zeroAt];
      if (low == 0) {
        return false;
      }
      zeros += high == 0 ? 1 : 0;
      hasLineEnd |= low == '\n' && high == 0;
    }
    return hasLineEnd && zeros > first.length * 0.35;
  }

  private static boolean begins(byte[] bytes, byte[] with) {
    return bytes.length >= with.length
        && Arrays.equals(bytes, 0, with.length, with, 0, with.length);
  }

  /** Explains a byte that is not UTF-8, and names the command that converts the file. */
  public static String notUtf8(int wrongByte, long column) {
    return String.format(
        Locale.ROOT,
        "it is not UTF-8 (byte 0x%02x in column %d); convert it first, such as: iconv -f"
            + " WINDOWS-1252 -t UTF-8 FILE",
        wrongByte & 0xff,
        column);
  }

  /**
   * The bytes of a text.
   *
   * @throws IllegalArgumentException if it has half a surrogate pair, which no bytes stand for
   */
  public static ByteString bytes(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        if (!Character.isSurrogatePair(
            text.charAt(i), i + 1 < text.length() ? text.charAt(i + 1) : 0)) {
          throw new IllegalArgumentException(
              String.format(
                  Locale.ROOT,
                  "\\u%04x is half a surrogate pair, not a character",
                  (int) text.charAt(i)));
        }
        i++;
      }
    }
    return ByteString.copyFromUtf8(text);
  }

  /** First what was read already, then the rest. */
  private static final class Rest extends InputStream {
    private final byte[] first;
    private final InputStream in;
    private int position;

    Rest(byte[] first, int position, InputStream in) {
      this.first = first;
      this.position = position;
      this.in = in;
    }

    @Override
    public int read() throws IOException {
      return position < first.length ? first[position++] & 0xff : in.read();
    }

    @Override
    public int read(byte[] to, int offset, int length) throws IOException {
      if (position == first.length) {
        return in.read(to, offset, length);
      }
      int count = Math.min(length, first.length - position);
      System.arraycopy(first, position, to, offset, count);
      position += count;
      return count;
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }

  /** UTF-16 as UTF-8. */
  private static final class Utf16 extends InputStream {
    private final Reader reader;
    private final char[] chars = new char[8 << 10];
    private byte[] bytes = {};
    private int position;

    Utf16(InputStream in, Charset charset) {
      this.reader = new InputStreamReader(in, charset.newDecoder());
    }

    @Override
    public int read() throws IOException {
      return fill() ? bytes[position++] & 0xff : -1;
    }

    @Override
    public int read(byte[] to, int offset, int length) throws IOException {
      if (!fill()) {
        return -1;
      }
      int count = Math.min(length, bytes.length - position);
      System.arraycopy(bytes, position, to, offset, count);
      position += count;
      return count;
    }

    private boolean fill() throws IOException {
      if (position < bytes.length) {
        return true;
      }
      try {
        int count = reader.read(chars);
        if (count <= 0) {
          return false;
        }
        // A decoder gives both halves of a pair or none.
        bytes = new String(chars, 0, count).getBytes(StandardCharsets.UTF_8);
        position = 0;
        return true;
      } catch (CharacterCodingException e) {
        throw new BadInputException(
            0, "it begins as UTF-16, but is not: half a character or half a pair");
      }
    }

    @Override
    public void close() throws IOException {
      reader.close();
    }
  }
}
