// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Enumeration;
import java.util.zip.CRC32C;

/**
 * The bytes of a new object. They can be read several times, so that a large one need not be in
 * memory.
 */
public final class Content {
  private static final int PIECE_BYTES = 128 << 10;

  /** Gives a range of the bytes. */
  public interface Source {
    byte[] read(long position, int length);
  }

  private final Source source;
  private final long bytes;
  private final String md5;
  private final int crc32c;

  /** Reads the source once, for its checksums. */
  public Content(Source source, long bytes) {
    this.source = source;
    this.bytes = bytes;
    MessageDigest digest = newMd5();
    CRC32C crc = new CRC32C();
    for (long position = 0; position < bytes; position += PIECE_BYTES) {
      byte[] piece = pieceAt(position);
      digest.update(piece);
      crc.update(piece);
    }
    this.md5 = Base64.getEncoder().encodeToString(digest.digest());
    this.crc32c = (int) crc.getValue();
  }

  public static Content of(byte[] bytes) {
    return new Content(
        (position, length) -> Arrays.copyOfRange(bytes, (int) position, (int) position + length),
        bytes.length);
  }

  static MessageDigest newMd5() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has MD5", e);
    }
  }

  private byte[] pieceAt(long position) {
    return source.read(position, (int) Math.min(PIECE_BYTES, bytes - position));
  }

  public long bytes() {
    return bytes;
  }

  /** In Base64, as S3 wants it. */
  String md5() {
    return md5;
  }

  public int crc32c() {
    return crc32c;
  }

  @SuppressWarnings("JdkObsolete") // SequenceInputStream takes nothing else
  public InputStream open() {
    return new SequenceInputStream(
        new Enumeration<InputStream>() {
          private long position;

          @Override
          public boolean hasMoreElements() {
            return position < bytes;
          }

          @Override
          public InputStream nextElement() {
            byte[] piece = pieceAt(position);
            position += piece.length;
            return new ByteArrayInputStream(piece);
          }
        });
  }
}
