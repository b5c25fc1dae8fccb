// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds a Java that can run brokers. The tests themselves may run on an older one. Any thread. */
final class BrokerJava {
  private static final int VERSION_MIN = 25;
  private static final long PROBE_SECONDS_MAX = 60;
  private static final Pattern VERSION = Pattern.compile("version \"(\\d+)");

  /** They would give the brokers the agents and the debug port of the tests. */
  private static final List<String> OPTION_VARIABLES =
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", "OPENJ9_JAVA_OPTIONS");

  private BrokerJava() {}

  static Path find(int ownVersion, Map<String, String> environment)
      throws IOException, InterruptedException {
    if (ownVersion >= VERSION_MIN) {
      return Path.of(System.getProperty("java.home"), "bin", "java");
    }
    List<Path> candidates = new ArrayList<>();
    for (String variable : List.of("ALMADIA_JAVA_HOME", "JAVA_HOME")) {
      String home = environment.getOrDefault(variable, "");
      if (!home.isEmpty()) {
        candidates.add(Path.of(home, "bin", "java"));
      }
    }
    for (String folder : environment.getOrDefault("PATH", "").split(File.pathSeparator, -1)) {
      if (!folder.isEmpty()) {
        candidates.add(Path.of(folder, "java"));
      }
    }
    for (Path java : candidates) {
      if (Files.isExecutable(java) && versionOf(java) >= VERSION_MIN) {
        return java;
      }
    }
    throw new IllegalStateException(
        ("the brokers need Java %s or newer, but the tests run on Java %s, and ALMADIA_JAVA_HOME,"
                + " JAVA_HOME and the PATH lead to no such Java; set ALMADIA_JAVA_HOME to one")
            .formatted(VERSION_MIN, ownVersion));
  }

  /** Asks the program itself, because it may be a version manager's script. */
  private static int versionOf(Path java) throws IOException, InterruptedException {
    Process probe = builder(List.of(java.toString(), "-version")).redirectErrorStream(true).start();
    try {
      if (!probe.waitFor(PROBE_SECONDS_MAX, TimeUnit.SECONDS)) {
        throw new IOException(java + " -version does not end");
      }
      Matcher version = VERSION.matcher(new String(probe.getInputStream().readAllBytes(), UTF_8));
      return version.find() ? Integer.parseInt(version.group(1)) : 0;
    } finally {
      probe.destroyForcibly();
    }
  }

  static ProcessBuilder builder(List<String> command) {
    ProcessBuilder builder = new ProcessBuilder(command);
    OPTION_VARIABLES.forEach(builder.environment()::remove);
    return builder;
  }
}
