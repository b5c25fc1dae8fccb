// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;

/**
 * Tells a write that found no space from all other failures. Such a write can be repeated. A failed
 * sync never can, whatever its reason, because the kernel may have dropped the pages.
 */
public final class FullDisk {
  /** The system's text for ENOSPC in its locale, because Java gives no error number. */
  private static final String TEXT = systemText();

  /** Matches RocksDB's message for a failed sync. */
  private static final Pattern ROCKSDB_SYNC = Pattern.compile("While (fsync|fdatasync|sync_file)");

  private FullDisk() {}

  /** Learns the text by a write to /dev/full, which always fails with ENOSPC. */
  private static String systemText() {
    try (FileChannel full = FileChannel.open(Path.of("/dev/full"), StandardOpenOption.WRITE)) {
      try {
        int _ = full.write(ByteBuffer.allocate(1));
      } catch (IOException e) {
        if (e.getClass() == IOException.class) {
          return String.valueOf(e.getMessage());
        }
      }
    } catch (IOException e) {
      // The system has no such device.
    }
    return "No space left on device";
  }

  /** The failure of a write that has to wait for space. */
  static IOException failure(String what) {
    return new IOException(what + ": " + TEXT);
  }

  /** Whether this failure, or one of its causes, is a write that found no space. */
  public static boolean isCause(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof IOException || cause instanceof RocksDBException) {
        String said = String.valueOf(cause.getMessage());
        if (cause instanceof SyncFailedException || ROCKSDB_SYNC.matcher(said).find()) {
          return false;
        }
        if (said.contains(TEXT)) {
          return true;
        }
      }
    }
    return false;
  }
}
