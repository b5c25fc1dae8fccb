// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import dev.almadia.chaos.cluster.ProcessCluster;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.codec.text.ShellWords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The process that {@code chaos exec} runs. Any thread. */
final class UserProgram {
  /** The exit code of shells for a command that they cannot find. */
  static final int CANNOT_START = 127;

  private static final int STOP_SECONDS_MAX = 5;

  private final List<String> command;
  private @Nullable Process process;
  private boolean isStopped;

  /** Fails at once if there is no such program, so that nobody waits for brokers in vain. */
  UserProgram(List<String> command) {
    this.command = command;
    String name = command.get(0);
    Stream<Path> places =
        name.contains("/")
            ? Stream.of(Path.of(name))
            : Stream.of(System.getenv().getOrDefault("PATH", "/bin:/usr/bin").split(":", -1))
                .map(folder -> Path.of(folder, name));
    if (places.noneMatch(file -> Files.isRegularFile(file) && Files.isExecutable(file))) {
      throw cannotStart(advice(name));
    }
  }

  private static String advice(String name) {
    if (!Files.isRegularFile(Path.of(name))) {
      return "no such program; check its name and the PATH, or run a shell's line with: -- sh -c 'LINE'";
    }
    return Files.isExecutable(Path.of(name))
        ? "it is not on the PATH; write " + ShellWords.quote("./" + name)
        : "it is not executable; put its interpreter before it, or use chmod +x";
  }

  private CliException cannotStart(String why) {
    return new CliException(CANNOT_START, "cannot run '" + command.get(0) + "': " + why);
  }

  synchronized Process start(ProcessCluster cluster) {
    if (isStopped) {
      throw cannotStart("the run was interrupted");
    }
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    pointAt(builder.environment(), cluster.servers(), cluster.kafkaServers());
    try {
      process = builder.start();
      return process;
    } catch (IOException e) {
      throw cannotStart(Errors.why(e) + "; if it is a script, check its first line");
    }
  }

  /** The user's profile and credentials belong to another cluster, and would turn on TLS. */
  static void pointAt(Map<String, String> environment, String servers, String kafkaServers) {
    Stream.of("ALMADIA_PROFILE", "ALMADIA_CLIENT_CERTS", "ALMADIA_CLIENT_CA", "ALMADIA_TOKEN_FILE")
        .forEach(environment::remove);
    environment.put("ALMADIA_SERVER", servers);
    environment.put("KAFKA_BOOTSTRAP_SERVERS", kafkaServers);
  }

  /** Sends SIGTERM to a running program and its descendants, and then SIGKILL. */
  synchronized void stop() {
    isStopped = true;
    if (process != null && process.isAlive()) {
      List<ProcessHandle> all =
          Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
      all.forEach(ProcessHandle::destroy);
      process.onExit().completeOnTimeout(process, STOP_SECONDS_MAX, TimeUnit.SECONDS).join();
      all.forEach(ProcessHandle::destroyForcibly);
    }
  }
}
