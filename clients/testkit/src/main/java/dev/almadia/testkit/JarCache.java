// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.URL;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * Keeps unpacked copies of the broker's jars, each in a folder that has the name of its checksum.
 * Any thread of any process.
 *
 * <p>There are no locks. A folder gets that name by a rename when it is whole, and loses it by a
 * rename before it is deleted.
 */
final class JarCache {
  /** A user may work on projects with different versions of the kit. */
  private static final int COPIES_KEPT = 3;

  /** A younger folder stays, because a process may be writing it or starting from it. */
  private static final Duration IN_USE = Duration.ofHours(1);

  private final Path root;

  JarCache(Path root) {
    this.root = root;
  }

  /** Returns the folder with the files of a zip archive. */
  Path unpack(String checksum, URL zip) throws IOException {
    Path copy = root.resolve(checksum);
    if (Files.isDirectory(copy)) {
      return Files.setLastModifiedTime(copy, FileTime.from(Instant.now()));
    }
    Path part = Files.createTempDirectory(root, "part-");
    try {
      write(zip, part);
      Files.move(part, copy, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      Folders.deleteIfExists(part);
      // Another process may have been faster.
      if (!Files.isDirectory(copy)) {
        throw e;
      }
    }
    deleteOldCopies();
    return copy;
  }

  private static void write(URL zip, Path folder) throws IOException {
    try (ZipInputStream input = new ZipInputStream(new BufferedInputStream(zip.openStream()))) {
      for (ZipEntry entry = input.getNextEntry(); entry != null; entry = input.getNextEntry()) {
        Files.copy(input, folder.resolve(Path.of(entry.getName()).getFileName()));
      }
    }
    // A loss of power could otherwise keep the rename and lose the contents.
    for (Path file : Folders.list(folder)) {
      try (FileChannel channel = FileChannel.open(file)) {
        channel.force(true);
      }
    }
  }

  private void deleteOldCopies() throws IOException {
    record Copy(Path folder, long usedMs) {}
    long inUseSinceMs = Instant.now().minus(IN_USE).toEpochMilli();
    List<Copy> old =
        Folders.list(root).stream()
            .map(folder -> new Copy(folder, folder.toFile().lastModified()))
            .sorted(Comparator.comparingLong(Copy::usedMs).reversed())
            .skip(COPIES_KEPT)
            .filter(copy -> copy.usedMs < inUseSinceMs)
            .toList();
    for (Copy copy : old) {
      Path deleted = root.resolve("deleted-" + UUID.randomUUID());
      try {
        // The new time keeps other processes away from it.
        Files.setLastModifiedTime(copy.folder, FileTime.from(Instant.now()));
        Folders.deleteIfExists(Files.move(copy.folder, deleted, StandardCopyOption.ATOMIC_MOVE));
      } catch (NoSuchFileException e) {
        // Another process deletes this one.
      }
    }
  }
}
