// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A resource that a site created on this machine. A later process can remove it after a crash.
 * Removing a missing resource does nothing. Any thread.
 *
 * @param what its name, or its path
 */
record HostResource(Kind kind, String what) {
  /** The kinds, each with how it ends. */
  enum Kind {
    /** A process: its id and when it began, because ids are given again. */
    PROCESS,
    /** A network namespace, by name. */
    NAMESPACE,
    /** A network link of the machine's own namespace, by name. */
    LINK,
    /** A mounted file system, by its directory. */
    MOUNT,
    /** A control group, by its directory. */
    CGROUP,
    /** A file or directory with all that is in it. */
    FILES
  }

  static final Path NAMESPACES = Path.of("/run/netns");

  private static final int END_SECONDS_MAX = 20;

  static HostResource of(Process process) {
    return new HostResource(Kind.PROCESS, process.pid() + " " + beginOf(process.toHandle()));
  }

  /** Takes it away. Whether it is gone. */
  boolean remove() {
    try {
      return switch (kind) {
        case PROCESS -> endProcess();
        case NAMESPACE ->
            !Files.exists(NAMESPACES.resolve(what))
                || Shell.succeeds("ip", "netns", "delete", what);
        case LINK ->
            !Files.exists(Path.of("/sys/class/net", what))
                || Shell.succeeds("ip", "link", "delete", what);
        case MOUNT -> unmount();
        case CGROUP -> Files.deleteIfExists(Path.of(what)) || !Files.exists(Path.of(what));
        case FILES -> deleteAll(Path.of(what));
      };
    } catch (IOException e) {
      return false;
    }
  }

  private boolean endProcess() {
    int space = what.indexOf(' ');
    Optional<ProcessHandle> process = ProcessHandle.of(Long.parseLong(what.substring(0, space)));
    if (process.isEmpty() || !beginOf(process.get()).equals(what.substring(space + 1))) {
      return true;
    }
    CompletableFuture<ProcessHandle> end = process.get().onExit();
    process.get().destroyForcibly();
    return end.completeOnTimeout(null, END_SECONDS_MAX, TimeUnit.SECONDS).join() != null;
  }

  /**
   * Clock ticks since the machine started, where the system tells them: unlike a time, no change of
   * the clock moves them.
   */
  private static String beginOf(ProcessHandle process) {
    Path stat = Path.of("/proc", "" + process.pid(), "stat");
    try {
      String text = Files.readString(stat, StandardCharsets.ISO_8859_1);
      // The name in brackets may hold spaces; the start is the 20th field behind it.
      return text.substring(text.lastIndexOf(')') + 2).split(" ", -1)[19];
    } catch (IOException e) {
      return process.info().startInstant().map(Object::toString).orElse("unknown");
    }
  }

  private boolean unmount() throws IOException {
    // A broker that was just killed may hold its files for a moment.
    for (int attempt = 0; attempt < 20; attempt++) {
      if (!isMounted() || Shell.succeeds("umount", what)) {
        return true;
      }
      // A run that was killed may have left it frozen.
      boolean _ = Shell.succeeds("fsfreeze", "--unfreeze", what);
      Pause.millis(100);
    }
    return Shell.succeeds("umount", "--lazy", what);
  }

  private boolean isMounted() throws IOException {
    return Files.readString(Path.of("/proc/self/mounts")).contains(" " + what + " ");
  }

  private static boolean deleteAll(Path path) throws IOException {
    if (!Files.exists(path)) {
      return true;
    }
    Files.walkFileTree(
        path,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.deleteIfExists(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException failure)
              throws IOException {
            Files.deleteIfExists(directory);
            return FileVisitResult.CONTINUE;
          }
        });
    return true;
  }
}
