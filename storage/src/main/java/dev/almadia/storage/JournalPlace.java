// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;

/**
 * A place in the journal. It stays valid when its file becomes a payload file.
 *
 * @param file the file's number; numbers are never reused
 * @param position the byte in that file
 */
record JournalPlace(long file, int position) {
  static final int BYTES = Long.BYTES + Integer.BYTES;

  static JournalPlace decode(ByteBuffer from) {
    return new JournalPlace(from.getLong(), from.getInt());
  }

  ByteBuffer encode(ByteBuffer into) {
    return into.putLong(file).putInt(position);
  }

  byte[] encode() {
    return encode(ByteBuffer.allocate(BYTES)).array();
  }

  JournalPlace plus(int bytes) {
    return new JournalPlace(file, Math.addExact(position, bytes));
  }

  boolean isBefore(JournalPlace other) {
    return file == other.file ? position < other.position : file < other.file;
  }
}
