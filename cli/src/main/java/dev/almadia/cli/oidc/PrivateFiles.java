// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.oidc;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/** Writes files that only their owner may read. */
public final class PrivateFiles {
  private PrivateFiles() {}

  /** Replaces a file in one step, so that readers never see a part of it. */
  public static void write(Path file, String text) throws IOException {
    Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
    // Temporary files have mode 0600 from the start.
    Path temporary = Files.createTempFile(directory, ".almadia-", ".tmp");
    try {
      Files.writeString(temporary, text, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }
}
