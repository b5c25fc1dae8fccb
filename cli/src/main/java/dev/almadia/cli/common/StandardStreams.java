// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import java.io.FileDescriptor;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Asks the operating system whether a standard stream is a terminal or a pipe. Java has no API for
 * that.
 */
public final class StandardStreams {
  /**
   * Selects the file type from the mode that {@code stat} gives. Linux and macOS use the same
   * numbers.
   */
  private static final int TYPE_MASK = 0xF000;

  private static final int TYPE_PIPE = 0x1000;
  private static final int TYPE_SOCKET = 0xC000;

  /**
   * {@code poll} is asked for an event that a pipe never has. It reports errors anyway, but on
   * macOS only if some event was asked for.
   */
  private static final int POLLRDBAND = 0x80;

  /** POLLERR (Linux), POLLHUP (macOS) and POLLNVAL. */
  private static final int POLL_BROKEN = 0x08 | 0x10 | 0x20;

  private StandardStreams() {}

  /** Java can only say whether in and out both are terminals, so Linux is asked itself. */
  public static boolean isTerminal(int descriptor) {
    Path link = Path.of("/proc/self/fd/" + descriptor);
    try {
      String target = Files.readSymbolicLink(link).toString();
      return target.startsWith("/dev/pts/") || target.matches("/dev/(tty.*|console)");
    } catch (IOException | RuntimeException e) {
      // No /proc: without bars and colours everything still works.
      return false;
    }
  }

  /** Whether another process is at the other end, which may close it at any time. */
  static boolean isPipe(int descriptor) {
    try {
      Object mode = Files.getAttribute(Path.of("/dev/fd/" + descriptor), "unix:mode");
      int type = mode instanceof Integer bits ? bits & TYPE_MASK : 0;
      return type == TYPE_PIPE || type == TYPE_SOCKET;
    } catch (IOException | RuntimeException e) {
      return false;
    }
  }

  /**
   * Whether the reader of a pipe has closed it. Only a write would tell otherwise, and a command
   * that waits for records has nothing to write.
   *
   * <p>Java has no call for this. The JDK's own {@code poll} can be used where the launcher has
   * opened its package; elsewhere the answer is false, and the next write tells.
   */
  static boolean isReaderGone(FileDescriptor descriptor) {
    Method poll = Poll.METHOD;
    if (poll == null) {
      return false;
    }
    try {
      Object events = poll.invoke(null, descriptor, POLLRDBAND, 0L);
      return events instanceof Integer bits && (bits & POLL_BROKEN) != 0 && bits > 0;
    } catch (ReflectiveOperationException e) {
      return false;
    }
  }

  /** Looked up only when it is needed. */
  private static final class Poll {
    private static final @Nullable Method METHOD = find();

    private static @Nullable Method find() {
      try {
        Method poll =
            Class.forName("sun.nio.ch.Net")
                .getDeclaredMethod("poll", FileDescriptor.class, int.class, long.class);
        poll.setAccessible(true);
        return poll;
      } catch (ReflectiveOperationException | RuntimeException e) {
        return null;
      }
    }
  }
}
