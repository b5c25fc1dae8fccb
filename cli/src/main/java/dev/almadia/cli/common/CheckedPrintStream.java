// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link PrintStream} that reports why a write failed. A command ends quietly if its reader has
 * gone, as {@code head} does, and with an error if the disk is full.
 *
 * <p>Nothing is written after the first failure. Otherwise the output would have an unnoticed hole
 * once the disk has room again.
 */
public final class CheckedPrintStream extends PrintStream {
  private static final int BUFFER_BYTES = 64 << 10;

  private final Target target;

  /** Tells whether the process at the other end of a pipe has closed it; null if there is none. */
  private final @Nullable BooleanSupplier readerGone;

  private CheckedPrintStream(Target target, @Nullable BooleanSupplier readerGone) {
    super(new BufferedOutputStream(target, BUFFER_BYTES), false, StandardCharsets.UTF_8);
    this.target = target;
    this.readerGone = readerGone;
  }

  /** A buffered stream to a file, a device or a terminal. */
  public static CheckedPrintStream toFile(OutputStream out) {
    return new CheckedPrintStream(new Target(out), null);
  }

  /**
   * A buffered stream to another process.
   *
   * @param readerGone whether that one has closed its end, as far as can be told without writing
   */
  static CheckedPrintStream toPipe(OutputStream out, BooleanSupplier readerGone) {
    return new CheckedPrintStream(new Target(out), readerGone);
  }

  /** Why a write failed. Null if none has, or only because the reader went away. */
  public @Nullable IOException failure() {
    return readerGone == null ? target.failure : null;
  }

  /** False if the process that read this has closed its end. */
  boolean hasReader() {
    return readerGone == null || (target.failure == null && !readerGone.getAsBoolean());
  }

  /** Remembers the first failure, which {@link PrintStream} keeps to itself. */
  private static final class Target extends OutputStream {
    private final OutputStream out;
    private volatile @Nullable IOException failure;

    private Target(OutputStream out) {
      this.out = out;
    }

    @Override
    public void write(int oneByte) throws IOException {
      write(new byte[] {(byte) oneByte}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      IOException earlier = failure;
      if (earlier != null) {
        throw new IOException(earlier);
      }
      try {
        out.write(bytes, offset, length);
      } catch (IOException e) {
        failure = e;
        throw e;
      }
    }

    @Override
    public void flush() throws IOException {
      out.flush();
    }

    @Override
    public void close() throws IOException {
      try {
        out.close();
      } catch (IOException e) {
        failure = failure == null ? e : failure;
        throw e;
      }
    }
  }
}
