// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import dev.almadia.cli.Main;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Builds the command line that starts a broker process with this process's Java and class path. */
final class BrokerCommandLine {
  /** Several share a machine, so each has little. See bin/almadia for the other options. */
  private static final List<String> MEMORY =
      List.of(
          "-Xms128m",
          "-Xmx512m",
          "-XX:NewRatio=1",
          "-XX:SurvivorRatio=3",
          "-XX:MaxTenuringThreshold=2",
          "-XX:MetaspaceSize=128m");

  /** What the launcher has chosen for this process, and would choose for a broker too. */
  private static final Pattern INHERITED =
      Pattern.compile(
          "(-XX:SharedArchiveFile=|-Xlog:cds|-XX:\\+UseTransparentHugePages|-Dio\\.netty\\.).*");

  /** Up to here the C2 compiler and the parallel collector do not pay; see bin/almadia. */
  private static final int PROCESSORS_FEW = 2;

  private BrokerCommandLine() {}

  /**
   * The command; flags of {@code almadia server} may follow.
   *
   * @param processors the broker gets the threads and the collector of so many; with 0, the threads
   *     of this machine and the serial collector
   */
  static List<String> get(int processors) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-Dfile.encoding=UTF-8",
            "--enable-native-access=ALL-UNNAMED",
            "-XX:+ExitOnOutOfMemoryError"));
    command.addAll(MEMORY);
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(INHERITED.asMatchPredicate())
        .forEach(command::add);
    command.add(processors > PROCESSORS_FEW ? "-XX:+UseParallelGC" : "-XX:+UseSerialGC");
    if (processors > 0) {
      command.add("-XX:ActiveProcessorCount=" + processors);
    }
    // The compiler needs real processors, whatever the broker is told.
    if (Runtime.getRuntime().availableProcessors() <= PROCESSORS_FEW) {
      command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=240m"));
    }
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), Main.class.getName(), "server"));
    return command;
  }

  /**
   * The command of a broker that must start quickly, and leave no file behind when it is killed.
   *
   * @param scratch gets the native libraries that it unpacks
   */
  static List<String> forTests(Path scratch) {
    List<String> command = get(0);
    command.addAll(
        1,
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:ReservedCodeCacheSize=240m",
            "-XX:-UsePerfData",
            "-Djava.io.tmpdir=" + scratch));
    return command;
  }
}
