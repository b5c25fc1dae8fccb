// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.BitSet;

/**
 * A file's bytes, as far as the device gives them. A drive reports a bad sector as a failed read.
 * Such a page reads as zeros here, so checksums find it like any other damage.
 *
 * @param unreadable the numbers of those pages
 */
record FileContent(ByteBuffer bytes, BitSet unreadable) {
  private static final int PAGE_BYTES = Journal.PAGE_BYTES;

  /** Reads at a position, like a {@link FileChannel}. */
  interface Source {
    int read(ByteBuffer into, long position) throws IOException;
  }

  /**
   * Reads a file into the heap.
   *
   * @throws IOException if it cannot be opened, which says nothing about its content
   */
  static FileContent of(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      return of(channel::read, ByteBuffer.allocate(Math.toIntExact(channel.size())));
    }
  }

  /** Fills a buffer up to its limit, or up to the end of the file. */
  static FileContent of(Source source, ByteBuffer into) throws IOException {
    BitSet unreadable = new BitSet();
    int end = into.limit();
    boolean hasFailed = false;
    while (into.position() < end) {
      int at = into.position();
      // A long read may fail for any of its pages, so the first one is tried again alone.
      into.limit(hasFailed ? at + Math.min(end - at, PAGE_BYTES - at % PAGE_BYTES) : end);
      try {
        if (source.read(into, at) < 0) {
          break;
        }
        hasFailed = false;
      } catch (ClosedChannelException e) {
        throw e;
      } catch (IOException e) {
        if (hasFailed) {
          unreadable.set(at / PAGE_BYTES);
          into.put(new byte[into.remaining()]);
        }
        hasFailed = !hasFailed;
      }
    }
    return new FileContent(into.flip(), unreadable);
  }

  boolean isWhole() {
    return unreadable.isEmpty();
  }

  /** The start of the first unreadable page among these bytes; -1 if there is none. */
  long firstUnreadable(long from, long count) {
    long start = (long) PAGE_BYTES * unreadable.nextSetBit((int) (from / PAGE_BYTES));
    return start >= 0 && start < from + count ? start : -1;
  }

  byte[] toArray() {
    return RoundRecord.bytes(bytes.duplicate());
  }

  String text() {
    return new String(toArray(), StandardCharsets.US_ASCII);
  }

  static String refusal(Path file, long at) {
    return file + " at byte " + at + ": the device cannot read it";
  }

  /**
   * The error for damage. After a failed read, which may be temporary, its cause is an I/O error.
   */
  static StoreException damage(String what, boolean isUnreadable) {
    return isUnreadable
        ? new StoreException(Reason.CORRUPT, what, new IOException(what))
        : new StoreException(Reason.CORRUPT, what);
  }
}
