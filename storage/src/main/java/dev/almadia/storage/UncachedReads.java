// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Reads from the device and leaves the page cache as it is, where the file system allows that. */
final class UncachedReads {
  /** Opens a file with O_DIRECT. */
  static final OpenOption DIRECT = findDirectOption();

  private static final int PIECE_BYTES = 512 << 10;

  /** The text of EIO; Java gives no number. In other locales the read falls back to the cache. */
  private static final String DEVICE_ERROR = "Input/output error";

  /** Direct I/O needs aligned memory. Each thread that reads has one piece of it. */
  private static final ThreadLocal<ByteBuffer> PIECE =
      ThreadLocal.withInitial(() ->
          ByteBuffer.allocateDirect(PIECE_BYTES + 2 * Journal.PAGE_BYTES)
              .alignedSlice(Journal.PAGE_BYTES));

  private UncachedReads() {}

  /** If the code named the JDK's class, javac would give a warning that nothing suppresses. */
  private static OpenOption findDirectOption() {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this Java lacks the module jdk.unsupported", e);
    }
  }

  /** Fills the buffer, whose position stays. Returns false if the file ends earlier. */
  static boolean fill(Path file, long position, ByteBuffer into) throws IOException {
    FileChannel direct;
    try {
      direct = FileChannel.open(file, StandardOpenOption.READ, DIRECT);
    } catch (IOException | UnsupportedOperationException e) {
      return fillCached(file, position, into);
    }
    try (direct) {
      return fillInPages(direct::read, direct.size(), position, into.slice());
    } catch (IOException e) {
      // A device error is thrown, because the page cache would hide a bad sector. Any other error
      // may mean that the file system refuses direct reads.
      if (String.valueOf(e.getMessage()).contains(DEVICE_ERROR)) {
        throw e;
      }
      return fillCached(file, position, into);
    }
  }

  /** The same through the page cache, which may still have what the device has lost. */
  static boolean fillCached(Path file, long position, ByteBuffer into) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      return KeptFiles.fill(channel, position, into.slice());
    }
  }

  /** Fills the buffer by reads of whole, aligned pages, which direct I/O demands. */
  static boolean fillInPages(
      FileContent.Source file, long fileBytes, long position, ByteBuffer into) throws IOException {
    int page = Journal.PAGE_BYTES;
    int skipped = (int) (position % page);
    int pagesBytes = (skipped + into.remaining() + page - 1) / page * page;
    ByteBuffer piece = PIECE.get().slice(0, Math.min(PIECE_BYTES, pagesBytes));
    for (long at = position - skipped; into.hasRemaining(); at += piece.capacity()) {
      int wanted = Math.min(piece.capacity() - skipped, into.remaining());
      if (file.read(piece.clear(), at) < skipped + wanted) {
        // A short read inside the file means that a bad sector follows.
        if (at + skipped + wanted <= fileBytes) {
          throw new IOException("a short read at byte " + at);
        }
        return false;
      }
      into.put(piece.slice(skipped, wanted));
      skipped = 0;
    }
    return true;
  }
}
