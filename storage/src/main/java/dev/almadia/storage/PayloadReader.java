// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.ReadBuffers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads payloads from the journal's files. Any thread. */
final class PayloadReader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PayloadReader.class);

  /** The read of a smaller payload costs a cloud volume a request, and leaves bandwidth unused. */
  private static final int SCATTERED_BYTES_MAX = 32 << 10;

  /** So many requests take as long as a whole file of 32 MiB, at 3,000 a second and 125 MB/s. */
  private static final int READS_BEFORE_LOAD = 768;

  private static final int READS_BETWEEN_LOADS = 16 * READS_BEFORE_LOAD;
  private static final int LOAD_BYTES = 128 << 10;
  private static final int COUNTED_FILES_MAX = 4096;

  private final Path folder;
  private final KeptFiles<JournalFile> open = new KeptFiles<>(JournalFile::openToRead);

  /** The payload files, and whether each one's path was lent to a sender that reads it itself. */
  private final Map<Long, Boolean> lent = new ConcurrentHashMap<>();

  /** How many small payloads were read from each file. */
  private final Map<Long, Integer> scatteredReads = new ConcurrentHashMap<>();

  PayloadReader(Path folder) {
    this.folder = folder;
  }

  /** Reads a payload. The caller checks the bytes against the entry's checksum. */
  ByteBuffer read(long groupId, long index, JournalPlace place, int bytes, ReadBuffers buffers) {
    JournalFile file = new JournalFile(folder, place.file());
    if (bytes < SCATTERED_BYTES_MAX && isWorthLoading(place.file())) {
      load(file);
    }
    ByteBuffer payload = buffers.take(bytes).slice();
    read(groupId, index, place, () -> open.read(file, place.position(), payload));
    buffers.onFilled(payload, () -> lend(file), place.position());
    return payload;
  }

  private boolean isWorthLoading(long file) {
    if (scatteredReads.size() > COUNTED_FILES_MAX) {
      scatteredReads.clear();
    }
    return scatteredReads.merge(file, 1, Integer::sum) % READS_BETWEEN_LOADS == READS_BEFORE_LOAD;
  }

  /**
   * Brings a file into the page cache with large requests. After a restart, a follower or the open
   * segments read all logs, and so nearly all of the file.
   */
  private void load(JournalFile file) {
    ByteBuffer piece = ByteBuffer.allocate(LOAD_BYTES);
    try {
      long position = 0;
      while (open.read(file, position, piece)) {
        position += LOAD_BYTES;
      }
    } catch (IOException e) {
      // The read of a payload reports the failure, if it is affected.
      LOG.debug("{} is not loaded", file, e);
    }
  }

  /** Reads a payload from the device, and not from the page cache. */
  ByteBuffer readUncached(long groupId, long index, JournalPlace place, int bytes) {
    JournalFile file = new JournalFile(folder, place.file());
    ByteBuffer payload = ByteBuffer.allocate(bytes);
    read(groupId, index, place, () -> file.readUncached(place.position(), payload));
    return payload;
  }

  private interface Read {
    /** Returns false if the file ends too early. */
    boolean run() throws IOException;
  }

  private void read(long groupId, long index, JournalPlace place, Read read) {
    try {
      if (!read.run()) {
        throw StoreErrors.corrupt(groupId, index, nameOf(place) + " is too short");
      }
    } catch (NoSuchFileException e) {
      throw StoreErrors.corrupt(groupId, index, nameOf(place) + " is missing");
    } catch (IOException e) {
      throw StoreErrors.of(e, "cannot read", Path.of(nameOf(place))).at(index);
    }
  }

  String nameOf(JournalPlace place) {
    JournalFile file = new JournalFile(folder, place.file());
    return (Files.exists(file.path()) ? file.path() : file.payloadPath()).toString();
  }

  @Nullable Path lend(JournalFile file) {
    return lent.replace(file.number(), true) == null ? null : file.payloadPath();
  }

  /** A file of the journal has become a payload file, which nobody writes. */
  void onKept(long file) {
    lent.put(file, false);
  }

  /**
   * Ends the lending of a file. Returns whether it was lent, and so must never be written again.
   */
  boolean recall(long file) {
    return Boolean.TRUE.equals(lent.remove(file));
  }

  /** Ends the lending of a file that was never lent. Returns false if it was. */
  boolean maybeStopLending(long file) {
    return lent.computeIfPresent(file, (_, wasLent) -> wasLent ? wasLent : null) == null;
  }

  /** A file was deleted, or recycled under another number. */
  void onFreed(long file) {
    open.forget(new JournalFile(folder, file));
  }

  @Override
  public void close() {
    open.close();
  }
}
