// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The shutdown hook of one client. It is registered only while something needs it, because it keeps
 * the client from being collected. Thread-safe.
 */
final class ExitHook {
  private final Runnable atExit;
  private final Set<Object> users = new HashSet<>();
  private @Nullable Thread hook;

  ExitHook(Runnable atExit) {
    this.atExit = atExit;
  }

  /** Says whether a part of the client has work to do at the exit. */
  synchronized void setNeeded(Object user, boolean isNeeded) {
    if (isNeeded) {
      users.add(user);
    } else {
      users.remove(user);
    }
    try {
      if (hook == null && !users.isEmpty()) {
        hook = new Thread(atExit, "almadia-exit");
        Runtime.getRuntime().addShutdownHook(hook);
      } else if (hook != null && users.isEmpty()) {
        boolean unused = Runtime.getRuntime().removeShutdownHook(hook);
        hook = null;
      }
    } catch (IllegalStateException inProgress) {
      // The JVM exits already. A hook of the program must close what it opens now.
    }
  }

  /** Whether the JVM runs its shutdown hooks. */
  static boolean isExiting() {
    try {
      boolean unused = Runtime.getRuntime().removeShutdownHook(new Thread(() -> {}));
      return false;
    } catch (IllegalStateException inProgress) {
      return true;
    }
  }

  /**
   * Whether a handler or a callback has called {@code System.exit}, from which it never returns.
   */
  static boolean isCalledByHandler() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(thread -> thread.getKey().getName().startsWith("almadia-"))
        .flatMap(thread -> Arrays.stream(thread.getValue()))
        .anyMatch(frame ->
            frame.getClassName().equals(Runtime.class.getName())
                && frame.getMethodName().equals("exit"));
  }
}
