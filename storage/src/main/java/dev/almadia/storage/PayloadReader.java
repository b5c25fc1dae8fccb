// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads payloads from the journal's files, and keeps the last file open. One thread only. */
final class PayloadReader implements AutoCloseable {
  private final Path folder;
  private final ReadBuffers buffers;
  private @Nullable FileChannel channel;
  private long openFile;

  PayloadReader(Path folder, ReadBuffers buffers) {
    this.folder = folder;
    this.buffers = buffers;
  }

  ReadBuffers buffers() {
    return buffers;
  }

  /** The caller checks the bytes against the entry's checksum. */
  ByteBuffer read(long groupId, long index, JournalPlace place, int bytes) {
    try {
      FileChannel file = channelOf(place.file());
      ByteBuffer payload = buffers.take(bytes).slice();
      while (payload.hasRemaining()) {
        if (file.read(payload, (long) place.position() + payload.position()) < 0) {
          throw StoreErrors.corrupt(groupId, index, nameOf(place) + " is too short");
        }
      }
      return payload.flip();
    } catch (NoSuchFileException e) {
      throw StoreErrors.corrupt(groupId, index, nameOf(place) + " is missing");
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot read " + nameOf(place) + ": " + e, e);
    }
  }

  private String nameOf(JournalPlace place) {
    return "file " + place.file() + " in " + folder;
  }

  private FileChannel channelOf(long file) throws IOException {
    if (channel == null || openFile != file) {
      close();
      channel = new JournalFile(folder, file).openToRead();
      openFile = file;
    }
    return channel;
  }

  @Override
  public void close() {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot close a file in " + folder + ": " + e, e);
    } finally {
      channel = null;
    }
  }
}
