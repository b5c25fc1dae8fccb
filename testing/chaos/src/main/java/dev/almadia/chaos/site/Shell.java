// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs short system commands. Any thread. */
final class Shell {
  /** Far longer than any of them takes; a disk that hangs must not hang the tool. */
  private static final int SECONDS_MAX = 30;

  private Shell() {}

  /** Runs it and gives what it says. Throws with its last line if it fails. */
  static String run(String... command) {
    Answer answer = call(command);
    if (answer.code() != 0) {
      throw new SiteException(String.join(" ", command) + ": " + answer.lastLine());
    }
    return answer.text();
  }

  /** Runs it; whether it succeeded. */
  static boolean succeeds(String... command) {
    return call(command).code() == 0;
  }

  /** Whether there is such a program on the path. */
  static boolean has(String program) {
    for (String place : System.getenv().getOrDefault("PATH", "").split(":", -1)) {
      if (!place.isEmpty() && Files.isExecutable(Path.of(place, program))) {
        return true;
      }
    }
    return false;
  }

  private static Answer call(String... command) {
    try {
      Path output = Files.createTempFile("almadia-chaos-", ".out");
      try {
        Process process =
            new ProcessBuilder(List.of(command))
                .redirectErrorStream(true)
                .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
                .redirectOutput(output.toFile())
                .start();
        boolean ended = process.waitFor(SECONDS_MAX, TimeUnit.SECONDS);
        if (!ended) {
          process.destroyForcibly();
          return new Answer(-1, "no end after " + SECONDS_MAX + " s");
        }
        return new Answer(process.exitValue(), Files.readString(output, StandardCharsets.UTF_8));
      } finally {
        Files.deleteIfExists(output);
      }
    } catch (IOException e) {
      return new Answer(-1, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Answer(-1, "interrupted");
    }
  }

  private record Answer(int code, String text) {
    String lastLine() {
      List<String> lines = text.strip().lines().toList();
      return lines.isEmpty() ? "exit code " + code : lines.get(lines.size() - 1);
    }
  }
}
