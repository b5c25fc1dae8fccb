// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import dev.almadia.cli.Main;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Builds the command line that starts a broker process with this process's Java and class path. */
final class BrokerCommandLine {
  /** Several share a machine, so each has little, and one thread that clears up. */
  private static final List<String> MEMORY =
      List.of("-Xms128m", "-Xmx512m", "-XX:+UseSerialGC", "-XX:NewRatio=1");

  /** Up to here the thorough compiler takes more than it gives; see bin/almadia. */
  private static final int PROCESSORS_FEW = 2;

  private BrokerCommandLine() {}

  /** The command; flags of {@code almadia server} may follow. */
  static List<String> get() {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-Dfile.encoding=UTF-8",
            "--enable-native-access=ALL-UNNAMED",
            "-XX:+ExitOnOutOfMemoryError"));
    command.addAll(MEMORY);
    if (Runtime.getRuntime().availableProcessors() <= PROCESSORS_FEW) {
      command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=240m"));
    }
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), Main.class.getName(), "server"));
    return command;
  }
}
