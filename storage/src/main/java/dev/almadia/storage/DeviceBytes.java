// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Reads a damaged file from the device. Bytes that are missing or unreadable come as zeros. One
 * thread only.
 */
final class DeviceBytes {
  private static final int WINDOW_BYTES = 1 << 20;

  private final Path path;
  private final long size;
  private final NavigableSet<Long> unreadPages = new TreeSet<>();
  private byte[] window = {};
  private long windowAt;

  DeviceBytes(Path path) {
    this.path = path;
    this.size = path.toFile().length();
  }

  long size() {
    return size;
  }

  /** The positions of the pages that the device has refused so far. */
  NavigableSet<Long> unreadPages() {
    return unreadPages;
  }

  /**
   * Reads from a position within the file.
   *
   * @throws IOException if the file cannot be opened, which is no damage
   */
  byte[] read(long position, int bytes) throws IOException {
    if (position < windowAt || Math.min(size, position + bytes) > windowAt + window.length) {
      windowAt = position - position % Journal.PAGE_BYTES;
      window =
          new byte[(int) (Math.min(size, position + Math.max(bytes, WINDOW_BYTES)) - windowAt)];
      try {
        FileContent.of(this::fill, ByteBuffer.wrap(window)).unreadable().stream()
            .forEach(page -> unreadPages.add(windowAt + (long) page * Journal.PAGE_BYTES));
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }

    int from = (int) (position - windowAt);
    return Arrays.copyOfRange(window, from, from + bytes);
  }

  /** Whether the device delivers the page with this byte now. */
  static boolean isReadable(Path path, long position) {
    try {
      return UncachedReads.fill(path, position, ByteBuffer.allocate(1));
    } catch (IOException e) {
      return false;
    }
  }

  private boolean fillFromAnywhere(long position, ByteBuffer into) throws IOException {
    try {
      return UncachedReads.fill(path, position, into);
    } catch (IOException e) {
      return UncachedReads.fillCached(path, position, into);
    }
  }

  private int fill(ByteBuffer into, long at) throws IOException {
    int bytes = into.remaining();
    try {
      boolean isWhole = fillFromAnywhere(windowAt + at, into);
      into.position(into.limit());
      return isWhole ? bytes : -1;
    } catch (FileSystemException e) {
      // A file that cannot be opened is thrown unchecked, so it is not taken for a bad page.
      throw new UncheckedIOException(e);
    }
  }
}
