// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.Main;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs the command as a separate process, for tests of signals, pipes and devices. */
public final class CommandProcess {
  private CommandProcess() {}

  /** With the flags that the launcher gives it. */
  public static ProcessBuilder of(String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("-XX:TieredStopAtLevel=1");
    command.add("-XX:+UseSerialGC");
    command.add("--enable-native-access=ALL-UNNAMED");
    command.add("--add-opens=java.base/sun.nio.ch=ALL-UNNAMED");
    command.add("-cp");
    command.add(
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")));
    command.add(Main.class.getName());
    command.addAll(List.of(Cli.withTimeout(arguments)));
    return new ProcessBuilder(command);
  }

  /**
   * Ends it as Ctrl-C would. It is SIGTERM because SIGINT, which Ctrl-C sends and Java treats
   * alike, is ignored by builds that run in the background.
   */
  public static void interrupt(Process process) {
    // Process.destroy would also close the streams, which the tests still read.
    assertThat(process.toHandle().destroy()).as("the signal was sent").isTrue();
  }
}
