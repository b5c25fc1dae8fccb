// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.site.Site;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Manages the files that a run keeps for diagnosis. */
public final class Evidence {
  private Evidence() {}

  /**
   * Ends all brokers and copies their data, before their site is closed and takes it away.
   *
   * @param directory gets a directory for each broker
   */
  public static void keep(Site site, Path directory) throws IOException {
    site.brokers().stream().filter(site::isRunning).forEach(site::kill);
    for (int broker : site.brokers()) {
      copy(site.disk(broker).directory(), directory.resolve("data-of-broker-" + broker));
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Path target = to.resolve(from.relativize(file).toString());
        if (Files.isDirectory(file)) {
          Files.createDirectories(target);
        } else if (Files.isRegularFile(file)) {
          Files.copy(file, target);
        }
      }
    } catch (UncheckedIOException e) {
      throw new IOException(e);
    }
  }

  /** Removes a directory with all that is in it, as far as that goes. */
  public static void remove(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      files.sorted(Comparator.reverseOrder()).forEach(path -> path.toFile().delete());
    } catch (IOException | UncheckedIOException e) {
      // What cannot be removed stays; it is in a directory for temporary files.
      return;
    }
  }
}
