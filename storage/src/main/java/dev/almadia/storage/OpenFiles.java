// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * Tells a lack of file descriptors from a failing device. Java and RocksDB report both as an I/O
 * error, with a text in the system's language.
 */
final class OpenFiles {
  private OpenFiles() {}

  /** Whether this process can open another file. It tries a folder that the store has just used. */
  static boolean areLeft(Path folder) {
    try {
      FileChannel.open(folder).close();
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
