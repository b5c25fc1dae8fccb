// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.cluster;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.stream.Collectors;

/**
 * A shell that kills the brokers and removes their directory if this process is killed. The brokers
 * cannot do that themselves, because they may be paused. One thread at a time.
 */
final class Watchdog implements AutoCloseable {
  /** Each input line lists all processes. The input ends when this process does. */
  private static final String SCRIPT =
      """
      trap '' HUP INT TERM
      pids=
      while read -r line; do pids=$line; done
      kill -9 $pids
      sleep 1
      rm -rf -- "$1"
      """;

  private final Process shell;
  private final PrintStream input;

  Watchdog(Path directory) throws IOException {
    shell =
        new ProcessBuilder("/bin/sh", "-c", SCRIPT, "almadia-watchdog", directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    input = new PrintStream(shell.getOutputStream(), true, StandardCharsets.UTF_8);
  }

  /** Replaces the list of processes. Call it when one ends, because its id may be reused. */
  void watch(Collection<Process> processes) {
    input.println(
        processes.stream().map(process -> "" + process.pid()).collect(Collectors.joining(" ")));
  }

  @Override
  public void close() {
    shell.destroyForcibly().onExit().join();
  }
}
