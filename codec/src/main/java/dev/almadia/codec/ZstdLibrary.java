// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec;

import com.github.luben.zstd.util.Native;
import org.jspecify.annotations.Nullable;

/**
 * Loads zstd's native library, which is unpacked into Java's temporary directory. If that directory
 * forbids execution, the library throws an unexpected Error on first use, which would leave a
 * producer waiting forever.
 */
final class ZstdLibrary {
  private static final @Nullable String PROBLEM = load();

  private ZstdLibrary() {}

  /**
   * To be called before the library is used.
   *
   * @throws IllegalStateException with one line that says what to do, if it cannot be loaded
   */
  static void demand() {
    if (PROBLEM != null) {
      throw new IllegalStateException(PROBLEM);
    }
  }

  private static @Nullable String load() {
    try {
      Native.load();
      return null;
    } catch (LinkageError | RuntimeException e) {
      return "zstd is not available: its native library cannot be loaded from "
          + System.getProperty("java.io.tmpdir")
          + ", which must be writable and allow programs; -Djava.io.tmpdir=DIR names another"
          + " directory";
    }
  }
}
