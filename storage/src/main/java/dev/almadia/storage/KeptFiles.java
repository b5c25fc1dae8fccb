// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Keeps the files that were read last open. A reader owns a channel while it reads, so nobody
 * closes it meanwhile. Any thread.
 *
 * @param <K> what names a file
 */
final class KeptFiles<K> implements AutoCloseable {
  private static final int KEPT_MAX = 16;

  /**
   * The JDK reads through a buffer of its own. At this size that stays in the processor's cache.
   */
  private static final int PIECE_BYTES = 128 << 10;

  interface Opener<K> {
    FileChannel open(K name) throws IOException;
  }

  private record Kept<K>(K name, FileChannel channel) {}

  private final Opener<K> opener;

  // All that follows is guarded by this.
  /** The most recently used file is last. */
  private final Deque<Kept<K>> kept = new ArrayDeque<>();

  /** Counts the calls of forget. A file that was in use during one may be stale, and is closed. */
  private long forgets;

  private boolean isClosed;

  KeptFiles(Opener<K> opener) {
    this.opener = opener;
  }

  /** Fills the buffer, whose position stays. Returns false if the file ends earlier. */
  boolean read(K name, long position, ByteBuffer into) throws IOException {
    long forgetsBefore;
    Kept<K> file;
    synchronized (this) {
      forgetsBefore = forgets;
      file = remove(name);
    }
    file = file == null ? new Kept<>(name, opener.open(name)) : file;
    boolean isWhole = false;
    try {
      isWhole = fill(file.channel(), position, into.slice());
      return isWhole;
    } finally {
      if (!isWhole || !maybeKeep(file, forgetsBefore)) {
        close(file);
      }
    }
  }

  /** Fills a buffer from its start. Returns false if the file ends earlier. */
  static boolean fill(FileChannel channel, long position, ByteBuffer bytes) throws IOException {
    while (bytes.position() < bytes.capacity()) {
      bytes.limit(bytes.position() + Math.min(PIECE_BYTES, bytes.capacity() - bytes.position()));
      if (channel.read(bytes, position + bytes.position()) < 0) {
        return false;
      }
    }
    return true;
  }

  private @Nullable Kept<K> remove(K name) {
    for (Iterator<Kept<K>> files = kept.descendingIterator(); files.hasNext(); ) {
      Kept<K> file = files.next();
      if (file.name().equals(name)) {
        files.remove();
        return file;
      }
    }
    return null;
  }

  private synchronized boolean maybeKeep(Kept<K> file, long forgetsBefore) {
    if (isClosed || forgets != forgetsBefore) {
      return false;
    }
    kept.addLast(file);
    if (kept.size() > KEPT_MAX) {
      close(kept.removeFirst());
    }
    return true;
  }

  /** Closes a file after its name was deleted or given to another one. */
  synchronized void forget(K name) {
    forgets++;
    for (Kept<K> file = remove(name); file != null; file = remove(name)) {
      close(file);
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    kept.forEach(KeptFiles::close);
    kept.clear();
  }

  private static void close(Kept<?> file) {
    try {
      file.channel().close();
    } catch (IOException e) {
      LoggerFactory.getLogger(KeptFiles.class)
          .warn("cannot close {}: {}", file.name(), e.toString());
    }
  }
}
