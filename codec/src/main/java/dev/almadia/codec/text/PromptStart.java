// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Fits a pipe to SnakeYAML's {@code UnicodeReader}. That reader expects the whole byte order mark
 * from its first read, and then always waits for a second read. So the first read here waits for
 * all its bytes, but leaves a line end to the second. A short first line is then not delayed.
 */
final class PromptStart extends BufferedInputStream {
  private boolean hasStarted;

  PromptStart(InputStream in) {
    super(in);
  }

  @Override
  public synchronized int read(byte[] to, int offset, int length) throws IOException {
    if (hasStarted) {
      return super.read(to, offset, length);
    }
    hasStarted = true;
    for (int taken = 0; taken < length; taken++) {
      mark(1);
      int next = read();
      if (next < 0 || next == '\n') {
        reset();
        return taken;
      }
      to[offset + taken] = (byte) next;
    }
    return length;
  }
}
