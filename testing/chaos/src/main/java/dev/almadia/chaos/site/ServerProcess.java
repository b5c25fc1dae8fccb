// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One broker or object store: at most one process at a time. Any thread. */
public final class ServerProcess {
  /** A killed process is gone at once, unless its disk hangs. */
  private static final Duration KILL_MAX = Duration.ofSeconds(60);

  private final String name;
  private final Path log;
  private @Nullable Process process;

  public ServerProcess(String name, Path log) {
    this.name = name;
    this.log = log;
  }

  public Path log() {
    return log;
  }

  synchronized boolean isRunning() {
    return process != null && process.isAlive();
  }

  Process start(List<String> command, Map<String, String> environment) {
    return start(command, environment, variable -> false);
  }

  /** Starts it without those variables of this process that are withheld. */
  public synchronized Process start(
      List<String> command, Map<String, String> environment, Predicate<String> isWithheld) {
    if (isRunning()) {
      throw new IllegalStateException(name + " runs already");
    }
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().keySet().removeIf(isWithheld);
    builder.environment().putAll(environment);
    try {
      Process begun = builder.start();
      process = begun;
      return begun;
    } catch (IOException e) {
      throw new SiteException("cannot start " + name, e);
    }
  }

  /** Sends SIGKILL and does not wait. */
  synchronized void beginKill() {
    if (process != null) {
      process.destroyForcibly();
    }
  }

  public void kill() {
    beginKill();
    if (!awaitEnd(KILL_MAX)) {
      throw new SiteException(
          name + " is killed, but has not gone after " + KILL_MAX.toSeconds() + " s");
    }
  }

  /** False if it had to be killed. */
  boolean stop(Duration atMost) {
    Process running = current();
    if (running == null) {
      return true;
    }
    running.destroy();
    if (awaitEnd(atMost)) {
      return true;
    }
    kill();
    return false;
  }

  /** STOP or CONT; nothing if it does not run. */
  public synchronized void signal(String signal) {
    if (process != null && process.isAlive()) {
      // It may have ended since.
      boolean _ = Shell.succeeds("sh", "-c", "kill -" + signal + " " + process.pid());
    }
  }

  private synchronized @Nullable Process current() {
    return process;
  }

  private boolean awaitEnd(Duration atMost) {
    Process running = current();
    try {
      return running == null || running.waitFor(atMost.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return !running.isAlive();
    }
  }
}
