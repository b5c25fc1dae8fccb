// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/**
 * Loads RocksDB's native library from a temporary file and deletes the file at once. RocksDB itself
 * deletes it only at a normal exit, so each kill would leave 19 MB behind.
 */
final class RocksLibrary {
  /** Names a directory for the library's file. Each start overwrites the file, so none pile up. */
  private static final String PLACE_VARIABLE = "ROCKSDB_SHAREDLIB_DIR";

  private static boolean isLoaded;

  private RocksLibrary() {}

  /**
   * Loads it, if that was not done yet. Any thread.
   *
   * @throws StoreException IO, if the directory takes no file, or none that may be executed
   */
  static synchronized void load() {
    if (isLoaded) {
      return;
    }
    String place = System.getenv(PLACE_VARIABLE);
    try {
      if (place == null) {
        place = System.getProperty("java.io.tmpdir");
        loadFrom(Files.createTempDirectory(Path.of(place), directoryPrefix()));
      }
      RocksDB.loadLibrary();
      isLoaded = true;
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      throw new StoreException(
          Reason.IO, "cannot load RocksDB's native library" + why(place, e), e);
    }
  }

  private static String why(String place, Throwable thrown) {
    String file = Environment.getJniLibraryFileName("rocksdb");
    if (RocksLibrary.class.getResource("/" + file) == null) {
      return Environment.isMuslLibc()
          ? ": this distribution leaves out the build for musl, which this system has; use Debian or the like"
          : ": there is no " + file + " for this system";
    }
    return ", which is unpacked to "
        + place
        + " ("
        + thrown
        + "); the directory needs 19 MB and must allow programs; "
        + PLACE_VARIABLE
        + " names another one";
  }

  /** Returns the prefix of this process's directories. */
  static String directoryPrefix() {
    return "almadia-rocksdb-" + ProcessHandle.current().pid() + "-";
  }

  private static void loadFrom(Path directory) throws IOException {
    try {
      NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
    } finally {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
        for (Path file : files) {
          Files.delete(file);
        }
      }
      Files.delete(directory);
    }
  }
}
