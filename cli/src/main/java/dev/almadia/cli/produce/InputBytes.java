// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.Console;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The bytes of a file or of standard input. It counts them, and can read a regular file twice. */
final class InputBytes extends InputStream {
  private static final Path STANDARD_INPUT = Path.of("/proc/self/fd/0");

  private final InputStream in;
  private final @Nullable FileChannel regular;
  private final @Nullable Path path;
  private final long start;
  private final CRC32C crc = new CRC32C();
  private boolean isRewound;
  private int firstChecksum;
  private long count;
  private long limit = Long.MAX_VALUE;

  private InputBytes(InputStream in, @Nullable FileChannel regular, @Nullable Path path)
      throws IOException {
    this.in = in;
    this.path = path;
    this.regular = regular;
    this.start = regular == null ? 0 : regular.position();
  }

  /** Opens the file, or standard input for null. */
  static InputBytes open(@Nullable Path file, Console console) throws IOException {
    if (file == null) {
      return console.in() instanceof FileInputStream in && Files.isRegularFile(STANDARD_INPUT)
          ? new InputBytes(in, in.getChannel(), STANDARD_INPUT)
          : new InputBytes(console.in(), null, null);
    }
    // The files of /proc have no size, and change with each read.
    if (!Files.isRegularFile(file) || Files.size(file) == 0) {
      return new InputBytes(Files.newInputStream(file), null, file);
    }
    FileChannel channel = FileChannel.open(file);
    return new InputBytes(Channels.newInputStream(channel), channel, file);
  }

  /** Whether it is a regular file, to which more may be written later; a pipe ends only once. */
  boolean isFile() {
    return regular != null;
  }

  /** Whether the input is this regular file, under any of its names. */
  boolean isAt(Path other) throws IOException {
    return path != null && Files.isRegularFile(other) && Files.isSameFile(path, other);
  }

  /** Whether the file has more than a pass reads. */
  boolean hasGrown() throws IOException {
    return regular != null && regular.size() - start > limit;
  }

  /** Ends the input after so many bytes. */
  void limitTo(long bytes) {
    limit = bytes;
  }

  long count() {
    return count;
  }

  /** The checksum of the bytes that this pass has read. */
  int checksum() {
    return (int) crc.getValue();
  }

  /** Starts again, and ends where the first pass ended: what the file has gained is unchecked. */
  void rewind() throws IOException {
    if (regular == null) {
      throw new IllegalStateException("a pipe is read only once");
    }
    regular.position(start);
    isRewound = true;
    firstChecksum = checksum();
    crc.reset();
    limit = count;
    count = 0;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] to, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (count == limit) {
      return -1;
    }
    int read = in.read(to, offset, (int) Math.min(length, limit - count));
    if (read < 0 && isRewound) {
      throw new IOException("it has become shorter since it was checked");
    }
    count += Math.max(0, read);
    crc.update(to, offset, Math.max(0, read));
    if (isRewound && count == limit && checksum() != firstChecksum) {
      throw new IOException("it has changed since it was checked, and a part of it may be stored");
    }
    return read;
  }

  @Override
  public int available() throws IOException {
    return (int) Math.min(in.available(), limit - count);
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
