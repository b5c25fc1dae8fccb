// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Moves a data directory's content into a subfolder, for a broker that must start empty but may not
 * delete anything. It only renames, so it is fast and needs no space. A marker file names the
 * destination first, so that the next start can finish the move after a crash.
 */
final class SetAside {
  static final String FOLDER_PREFIX = "set-aside-";
  static final String TABLES = FOLDER_PREFIX + "tables";
  static final String REPLICAS = FOLDER_PREFIX + "replicas";
  static final String SEGMENTS = FOLDER_PREFIX + "segments";
  private static final String PLAN_FILE = "almadia-set-aside.plan";
  private static final String LOCK_FILE = "almadia.lock";

  private SetAside() {}

  /** Whether a name stays in place when the directory's content is set aside. */
  static boolean stays(String name) {
    return name.startsWith(FOLDER_PREFIX) || name.equals("lost+found");
  }

  static DataDirectory.Usage usage(Path directory) throws IOException {
    long bytes = 0;
    int folders = 0;
    try (Stream<Path> found = Files.list(directory)) {
      for (Path one : found.toList()) {
        String name = one.getFileName().toString();
        // These folders are not counted: they hold single files, and are no sign of a failed start.
        boolean isStanding = List.of(TABLES, REPLICAS, SEGMENTS).contains(name);
        folders += name.startsWith(FOLDER_PREFIX) && !isStanding ? 1 : 0;
        if (!stays(name)) {
          try (Stream<Path> files = Files.walk(one)) {
            bytes += files.mapToLong(file -> file.toFile().length()).sum();
          }
        }
      }
    }
    return new DataDirectory.Usage(bytes, directory.toFile().getUsableSpace(), folders);
  }

  static Path all(Path directory, String name) throws IOException {
    String folder = FOLDER_PREFIX + name;
    SafeFiles.replace(
        directory.resolve(PLAN_FILE), folder.getBytes(StandardCharsets.UTF_8), CrashPoints.NONE);
    finish(directory);
    return directory.resolve(folder);
  }

  /** Finishes setting the data aside; does nothing if that has not begun. */
  static void finish(Path directory) throws IOException {
    Path plan = directory.resolve(PLAN_FILE);
    if (!Files.exists(plan)) {
      return;
    }
    String named = FileContent.of(plan).text();
    // A damaged plan is carried out too, because its existence is the decision. Only the folder's
    // name is lost.
    Path folder =
        directory.resolve(
            named.matches(FOLDER_PREFIX + "[\\w.-]+")
                ? named
                : FOLDER_PREFIX + Files.getLastModifiedTime(plan).toMillis());
    SafeFiles.createPrivateDirectory(folder);
    try (Stream<Path> found = Files.list(directory)) {
      List<Path> all = found.toList();
      for (Path one : all) {
        String name = one.getFileName().toString();
        if (!stays(name) && !name.equals(PLAN_FILE) && !name.equals(LOCK_FILE)) {
          Files.move(one, folder.resolve(name));
        }
      }
    }
    SafeFiles.syncDirectory(folder);
    SafeFiles.syncDirectory(directory);
    Files.delete(plan);
    SafeFiles.syncDirectory(directory);
  }
}
