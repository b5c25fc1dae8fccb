// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec;

/**
 * Inflates one compressed byte string, piece by piece. Holds a bounded amount of memory beside the
 * input: 32 KiB for gzip, at most 128 KiB for LZ4, the window of the frame (at most 8 MiB) for
 * Zstandard. One thread; must be closed.
 */
public interface Unpacker extends AutoCloseable {
  /**
   * Decompresses the next bytes.
   *
   * @param length room for bytes, at least 1
   * @return the number of bytes written, at least 1; -1 at the end, if all checksums match and no
   *     bytes follow
   * @throws CodecException if the data is invalid, truncated or has trailing bytes
   */
  int read(byte[] out, int offset, int length) throws CodecException;

  @Override
  void close();
}
