// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.store;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Gives a read the memory for its bytes. Whoever passes it owns that memory afterwards. */
public interface ReadBuffers {
  /** A new array for each call. */
  ReadBuffers NEW = ByteBuffer::allocate;

  /** A buffer in an array, with so many bytes remaining. Its content is undefined. */
  ByteBuffer take(int bytes);

  /** A file that was read. */
  interface Origin {
    /**
     * Promises that the file will not change, though it may be deleted. Null if it is gone or may
     * change.
     */
    @Nullable Path lend();
  }

  /** Notes where the bytes of a taken buffer lie on the disk. */
  default void onFilled(ByteBuffer buffer, Origin file, long position) {}
}
