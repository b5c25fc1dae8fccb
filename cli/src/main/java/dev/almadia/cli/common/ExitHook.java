// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

/** Runs an action if the process is interrupted (Ctrl-C) before this hook is closed. */
public final class ExitHook implements AutoCloseable {
  private final Thread thread;

  public ExitHook(String name, Runnable task) {
    thread = new Thread(task, name);
    Runtime.getRuntime().addShutdownHook(thread);
  }

  @Override
  public void close() {
    boolean _ = remove();
  }

  /** False if the process is ending, and the task under way. */
  private boolean remove() {
    try {
      return Runtime.getRuntime().removeShutdownHook(thread);
    } catch (IllegalStateException e) {
      return false;
    }
  }
}
