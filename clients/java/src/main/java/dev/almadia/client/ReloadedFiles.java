// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A value that is loaded from files, and again after they change. While they are unusable, for
 * example half copied, the previous value stays. Thread-safe.
 */
final class ReloadedFiles<T> {
  private static final Logger LOG = LoggerFactory.getLogger(ReloadedFiles.class);

  /** Reads the files. It may also throw IllegalArgumentException. */
  interface Loader<T> {
    T load() throws IOException;
  }

  private final List<Path> files;
  private final long intervalNanos;
  private final Loader<T> loader;
  private List<String> versions;
  private long checkedNanos = System.nanoTime();
  private String lastProblem = "";
  private T value;

  /**
   * Loads the value.
   *
   * @param interval least time between two checks for a change
   * @throws IllegalArgumentException if the files are unusable
   */
  ReloadedFiles(List<Path> files, Duration interval, Loader<T> loader) {
    // A pipe can be read only once.
    this.files = files.stream().allMatch(Files::isRegularFile) ? List.copyOf(files) : List.of();
    this.intervalNanos = interval.toNanos();
    this.loader = loader;
    this.versions = versionsOf(this.files);
    try {
      this.value = loader.load();
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  synchronized T get() {
    long nowNanos = System.nanoTime();
    if (nowNanos - checkedNanos >= intervalNanos) {
      checkedNanos = nowNanos;
      reloadIfChanged();
    }
    return value;
  }

  private void reloadIfChanged() {
    List<String> found = versionsOf(files);
    if (found.equals(versions)) {
      return;
    }
    try {
      value = loader.load();
      versions = found;
      lastProblem = "";
    } catch (IOException | IllegalArgumentException e) {
      String problem = String.valueOf(e.getMessage());
      if (!problem.equals(lastProblem)) {
        LOG.warn("The previous credentials stay in use: {}", problem);
      }
      lastProblem = problem;
    }
  }

  private static List<String> versionsOf(List<Path> files) {
    List<String> versions = new ArrayList<>();
    for (Path file : files) {
      try {
        BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
        versions.add(
            found.fileKey()
                + " "
                + found.size()
                + " "
                + found.lastModifiedTime().to(TimeUnit.NANOSECONDS));
      } catch (IOException e) {
        versions.add("missing");
      }
    }
    return versions;
  }
}
