// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.ArrayBlockingQueue;
import org.rocksdb.RocksIterator;

/**
 * A small pool of direct buffers for reading rows. They use a fifth less CPU per byte than arrays,
 * but allocating one per read would cost more than that. Any thread.
 */
final class RowBuffers {
  /** The pool's size: the threads of a small machine's read pool. Further readers allocate. */
  private static final int KEPT = 8;

  private static final int FIRST_BYTES = 64 << 10;

  /** An entry of a mebibyte with its header fits; larger ones are not kept. */
  private static final int KEPT_BYTES_MAX = 2 << 20;

  private final ArrayBlockingQueue<ByteBuffer> free = new ArrayBlockingQueue<>(KEPT);

  /** A buffer for one reader; give it, or the one that it grew to, back. */
  ByteBuffer take() {
    ByteBuffer buffer = free.poll();
    return buffer == null ? ByteBuffer.allocateDirect(FIRST_BYTES) : buffer;
  }

  void giveBack(ByteBuffer buffer) {
    if (buffer.capacity() <= KEPT_BYTES_MAX) {
      // A full pool drops the buffer.
      boolean _ = free.offer(buffer);
    }
  }

  /** Reads the iterator's value into the buffer, or into a larger one, which is returned then. */
  static ByteBuffer value(RocksIterator rows, ByteBuffer buffer) {
    ByteBuffer into = buffer;
    into.clear();
    int bytes = rows.value(into);
    if (bytes > into.capacity()) {
      into = ByteBuffer.allocateDirect(Math.max(bytes, 2 * into.capacity()));
      bytes = rows.value(into);
    }
    return into.position(0).limit(bytes);
  }

  /** The iterator's key in log or headers. JNI fills an array much faster than it makes one. */
  static byte[] entryKey(RocksIterator rows) {
    byte[] key = new byte[Keys.ENTRY_KEY_BYTES];
    return rows.key(key) == key.length ? key : rows.key();
  }

  /** The iterator's value in headers. */
  static byte[] header(RocksIterator rows) {
    byte[] row = new byte[HeaderCodec.ROW_BYTES + JournalPlace.BYTES];
    int bytes = rows.value(row);
    return bytes <= row.length ? Arrays.copyOf(row, bytes) : rows.value();
  }
}
