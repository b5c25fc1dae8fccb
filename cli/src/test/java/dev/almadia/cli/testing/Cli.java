// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.testing;

import static dev.almadia.cli.testing.Hang.HANG;
import static dev.almadia.cli.testing.Hang.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.Main;
import dev.almadia.cli.common.Console;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Runs the command in this process against a fake cluster. */
public final class Cli {
  private final FakeCluster cluster;

  /** What is typed. */
  public String input = "";

  /** Whether a person types it. */
  public boolean inIsTerminal;

  /** The environment variables. */
  public final Map<String, String> environment = new HashMap<>();

  /**
   * What came of it.
   *
   * @param exitCode its exit code
   * @param out standard output
   * @param err standard error
   */
  public record Run(int exitCode, String out, String err) {
    public Run succeeds() {
      assertThat(exitCode).as(err).isZero();
      return this;
    }

    /** One line on standard error, nothing on standard output. */
    public void refuses(int code, String... parts) {
      assertThat(exitCode).as(err).isEqualTo(code);
      assertThat(err.lines()).as(err).hasSize(1);
      assertThat(err).startsWith("almadia: ").contains(parts).doesNotContain("Exception");
      assertThat(out).isEmpty();
    }
  }

  /** Without a cluster, only {@link #plain} works. */
  public Cli() {
    this(null);
  }

  public Cli(FakeCluster cluster) {
    this.cluster = cluster;
  }

  public Run run(String line) {
    List<String> all = new ArrayList<>(List.of(line.split(" +")));
    all.addAll(List.of("--server", cluster.address()));
    return plain(all.toArray(String[]::new));
  }

  public Run plain(String... args) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Console console =
        new Console(
            new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
            new PrintStream(out, false, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            environment,
            inIsTerminal,
            false,
            false);
    int exitCode = call(console, args);
    return new Run(
        exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  /**
   * Runs a command that is meant to reach its timeout. The timeout starts short, and doubles while
   * the machine is too slow for a single call within it.
   */
  public Run runUntilTimeout(String line) {
    for (long millis = 300; ; millis *= 2) {
      Run run = run(line + " --timeout " + millis + "ms");
      if (!(run.out() + run.err()).contains("no answer in time") || millis > HANG.toMillis()) {
        return run;
      }
    }
  }

  /** Calls the command. If it names brokers and no timeout, only a hang reaches its timeout. */
  public static int call(Console console, String... args) {
    return Main.run(console, withTimeout(args));
  }

  static String[] withTimeout(String... args) {
    List<String> all = new ArrayList<>(List.of(args));
    // A profile stores its --server, and calls nobody.
    if (all.contains("--server") && !all.contains("--timeout") && !args[0].equals("profile")) {
      all.addAll(all.indexOf("--server"), List.of("--timeout", HANG_SECONDS + "s"));
    }
    return all.toArray(String[]::new);
  }
}
