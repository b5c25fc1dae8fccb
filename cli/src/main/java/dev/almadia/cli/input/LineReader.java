// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import dev.almadia.cli.text.Units;
import dev.almadia.codec.text.BadInputException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Splits UTF-8 into lines, as the bytes that records hold. One thread. */
public final class LineReader {
  /** Above any record that a broker takes. */
  static final int LINE_BYTES_MAX = 16 << 20;

  private final InputStream in;
  private final byte[] buffer = new byte[64 << 10];
  private int position;
  private int limit;
  private long number;
  private boolean isOpen;

  public LineReader(InputStream in) {
    this.in = in;
  }

  /** Whether a line, or part of one, is there without asking the stream again. */
  boolean hasBuffered() {
    return position < limit;
  }

  /** Whether the last line has no end: whoever writes it may not be done with it. */
  public boolean isOpen() {
    return isOpen;
  }

  /** The next line without its end (LF or CR LF); null at the end of the stream. */
  public byte @Nullable [] next() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream(256);
    boolean isAny = false;
    number++;
    while (true) {
      if (position == limit) {
        position = 0;
        limit = Math.max(0, in.read(buffer));
        if (limit == 0) {
          isOpen |= isAny;
          return isAny ? withoutCarriageReturn(line) : null;
        }
      }
      isAny = true;
      int end = position;
      while (end < limit && buffer[end] != '\n') {
        end++;
      }
      line.write(buffer, position, end - position);
      boolean isComplete = end < limit;
      position = isComplete ? end + 1 : end;
      checkLength(number, line.size());
      if (isComplete) {
        return withoutCarriageReturn(line);
      }
    }
  }

  static void checkLength(long lineNumber, int bytes) throws BadInputException {
    if (bytes > LINE_BYTES_MAX) {
      throw new BadInputException(
          lineNumber,
          "it is longer than " + Units.bytes(LINE_BYTES_MAX) + ", more than any broker takes");
    }
  }

  private static byte[] withoutCarriageReturn(ByteArrayOutputStream line) {
    byte[] bytes = line.toByteArray();
    boolean hasOne = bytes.length > 0 && bytes[bytes.length - 1] == '\r';
    return hasOne ? java.util.Arrays.copyOf(bytes, bytes.length - 1) : bytes;
  }
}
