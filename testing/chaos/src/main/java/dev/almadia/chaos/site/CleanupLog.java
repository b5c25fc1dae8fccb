// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * A file that lists every resource that a site creates on this machine. Each resource is listed
 * before it is created, and the file is locked while the process lives. After a crash, the next run
 * finds the unlocked file and removes the resources. Any thread.
 */
final class CleanupLog implements AutoCloseable {
  private static final String ENDING = ".ledger";

  /** Longer than a command that makes a namespace, a link or a mount takes. */
  private static final int MAKING_MILLIS_MAX = 300;

  /**
   * The logs of this process. They must not be reopened, because closing any descriptor releases
   * the lock.
   */
  private static final Set<Path> OPEN = new HashSet<>();

  /** The garbage collector would close a file that nothing refers to. */
  private static final List<FileChannel> OPEN_UNTIL_EXIT = new CopyOnWriteArrayList<>();

  private final Path file;
  private final FileChannel channel;
  private final List<HostResource> traces = new ArrayList<>();
  private final Thread hook = new Thread(this::end, "chaos-clean");
  private boolean closed;

  private CleanupLog(Path file, FileChannel channel) {
    this.file = file;
    this.channel = channel;
  }

  /**
   * This user's directory of logs. Others must not be able to write there, since the logs determine
   * what is deleted.
   */
  static Path home() {
    Path account = Path.of(System.getProperty("user.home"));
    // HOME comes second, because sudo may leave root with that of another user.
    String variable = System.getenv("HOME");
    Path home = Files.isDirectory(account) || variable == null ? account : Path.of(variable);
    return home.resolve(".almadia").resolve("chaos");
  }

  /** Removes the resources of dead runs, then starts a new log. */
  static CleanupLog open(Path home) {
    synchronized (OPEN) {
      try {
        Files.createDirectories(home);
        sweep(home);
        Path file = home.resolve(UUID.randomUUID() + ENDING);
        FileChannel channel =
            FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        var _ = channel.lock();
        OPEN.add(file);
        CleanupLog cleanupLog = new CleanupLog(file, channel);
        Runtime.getRuntime().addShutdownHook(cleanupLog.hook);
        return cleanupLog;
      } catch (IOException e) {
        throw new SiteException(
            "needs a writable home directory, to list its processes in " + home, e);
      }
    }
  }

  private static void sweep(Path home) throws IOException {
    List<Path> files;
    try (Stream<Path> list = Files.list(home)) {
      files =
          list.filter(file -> file.toString().endsWith(ENDING) && !OPEN.contains(file)).toList();
    }
    for (Path file : files) {
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        FileLock lock = channel.tryLock();
        // An empty one may belong to a process that has not come to lock it yet.
        if (lock != null && Files.size(file) > 0 && removeAll(read(file))) {
          Files.deleteIfExists(file);
        }
      }
    }
  }

  private static List<HostResource> read(Path file) throws IOException {
    String text = Files.readString(file, StandardCharsets.UTF_8);
    List<HostResource> traces = new ArrayList<>();
    // What is behind the last end of a line was cut off, so that thing was never made.
    for (String line : text.substring(0, text.lastIndexOf('\n') + 1).lines().toList()) {
      int space = line.indexOf(' ');
      traces.add(
          new HostResource(
              HostResource.Kind.valueOf(line.substring(0, space)), line.substring(space + 1)));
    }
    return traces;
  }

  /** A random name that makes resource names unique. */
  String name() {
    String name = String.valueOf(file.getFileName());
    return name.substring(0, name.length() - ENDING.length());
  }

  /**
   * Lists a resource before it is created, or a process just after its start.
   *
   * @throws IllegalStateException if the log is closed; the resource is then removed too
   */
  synchronized void note(HostResource trace) {
    if (closed) {
      boolean _ = trace.remove();
      throw new IllegalStateException("the site is closed");
    }
    byte[] line = (trace.kind() + " " + trace.what() + "\n").getBytes(StandardCharsets.UTF_8);
    try {
      ByteBuffer bytes = ByteBuffer.wrap(line);
      while (bytes.hasRemaining()) {
        var _ = channel.write(bytes);
      }
    } catch (IOException e) {
      throw new SiteException("cannot write to " + file, e);
    }
    traces.add(trace);
  }

  /** Cleans up at JVM shutdown, possibly while a resource is being created. */
  private void end() {
    synchronized (this) {
      closed = true;
    }
    keepNetworkUntilExit();
    boolean _ = removeAll(traces);
    // What was about to be made at that moment is there only now.
    Pause.millis(MAKING_MILLIS_MAX);
    takeAway();
  }

  /**
   * The clients still run during the shutdown. Without the link, their requests would leave this
   * machine by its default route. An open file keeps a deleted namespace and its links alive, and
   * the kernel removes them when this process ends.
   */
  private void keepNetworkUntilExit() {
    traces.removeIf(trace -> trace.kind() == HostResource.Kind.LINK);
    for (HostResource trace : traces) {
      if (trace.kind() == HostResource.Kind.NAMESPACE) {
        try {
          OPEN_UNTIL_EXIT.add(FileChannel.open(HostResource.NAMESPACES.resolve(trace.what())));
        } catch (IOException e) {
          // It is not made yet, so no client uses it.
        }
      }
    }
  }

  /**
   * Removes all resources, newest first. Those that cannot be removed stay listed for the next run.
   */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    try {
      boolean _ = Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // This process ends, and its hook finds nothing that is left.
    }
    takeAway();
  }

  /** Only once it is closed: nobody adds to the list any more. */
  private void takeAway() {
    boolean gone = removeAll(traces);
    synchronized (OPEN) {
      try (channel) {
        if (gone) {
          Files.deleteIfExists(file);
        }
      } catch (IOException e) {
        // The next who comes finds it, with nothing left to take away.
      }
      OPEN.remove(file);
    }
  }

  private static boolean removeAll(List<HostResource> traces) {
    boolean gone = true;
    for (int i = traces.size() - 1; i >= 0; i--) {
      gone &= traces.get(i).remove();
    }
    return gone;
  }
}
