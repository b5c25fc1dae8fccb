// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The first 16 bytes of a key's SHA-256. Nobody can find two keys with the same digest, so it
 * stands for the key. Digests are ordered as two signed numbers.
 */
public record KeyDigest(long high, long low) {
  public static KeyDigest of(ByteBuffer key) {
    return of(key, newSha256());
  }

  static KeyDigest of(ByteBuffer key, MessageDigest sha256) {
    sha256.update(key);
    ByteBuffer digest = ByteBuffer.wrap(sha256.digest());
    return new KeyDigest(digest.getLong(), digest.getLong());
  }

  static MessageDigest newSha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }

  static int compare(long high, long low, long otherHigh, long otherLow) {
    return high != otherHigh ? Long.compare(high, otherHigh) : Long.compare(low, otherLow);
  }

  /** Compares with the digest at a position. */
  int compareTo(ByteBuffer bytes, int at) {
    return compare(high, low, bytes.getLong(at), bytes.getLong(at + Long.BYTES));
  }
}
