// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

import java.nio.ByteBuffer;

/** Gives a read the memory for its bytes. Whoever passes it owns that memory afterwards. */
public interface ReadBuffers {
  /** A new array for each call. */
  ReadBuffers NEW = ByteBuffer::allocate;

  /** A buffer in an array, with so many bytes remaining. Its content is undefined. */
  ByteBuffer take(int bytes);
}
