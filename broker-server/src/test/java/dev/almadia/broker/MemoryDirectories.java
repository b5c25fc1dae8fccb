// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/**
 * Creates temporary directories in memory, where a sync costs nothing. A machine without a roomy
 * tmpfs gets them on its disk. The tests of storage, cli, chaos and acceptance use the disk.
 */
public final class MemoryDirectories implements TempDirFactory {
  private static final Path TMPFS = Path.of("/dev/shm");

  /** Brokers keep a reserve of free space, and a container's tmpfs has only 64 MiB. */
  private static final long FREE_BYTES_MIN = 6L << 30;

  @Override
  public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
      throws IOException {
    return Files.isWritable(TMPFS) && Files.getFileStore(TMPFS).getUsableSpace() >= FREE_BYTES_MIN
        ? Files.createTempDirectory(TMPFS, "almadia-test-")
        : Files.createTempDirectory("almadia-test-");
  }
}
