// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.cluster;

import java.nio.ByteBuffer;
import java.util.function.Predicate;

/**
 * Splits a stream of messages with length prefixes, and keeps only their first bytes. One thread.
 */
final class MessageHeads {
  /** Enough for gRPC's flag, length and first tag, and for Kafka's length and API key. */
  private static final int HEAD_BYTES = 6;

  private final ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
  private final int lengthAt;
  private final Predicate<ByteBuffer> isWrite;
  private long readBytes;

  MessageHeads(int lengthAt, Predicate<ByteBuffer> isWrite) {
    this.lengthAt = lengthAt;
    this.isWrite = isWrite;
  }

  boolean completesWrite(ByteBuffer bytes) {
    boolean found = false;
    while (bytes.hasRemaining()) {
      if (head.hasRemaining()) {
        head.put(bytes.get());
        readBytes++;
      } else {
        int skipped = (int) Math.min(bytes.remaining(), messageBytes() - readBytes);
        bytes.position(bytes.position() + skipped);
        readBytes += skipped;
      }
      if (readBytes == messageBytes()) {
        found |= !head.hasRemaining() && isWrite.test(head);
        head.clear();
        readBytes = 0;
      }
    }
    return found;
  }

  /** While the prefix is incomplete, this is wrong, but above the number of read bytes. */
  private long messageBytes() {
    return Integer.toUnsignedLong(head.getInt(lengthAt)) + lengthAt + Integer.BYTES;
  }
}
