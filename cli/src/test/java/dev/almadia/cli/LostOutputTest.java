// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import static dev.almadia.cli.testing.Hang.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.CheckedPrintStream;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.CommandProcess;
import dev.almadia.cli.testing.FakeCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Commands whose output cannot be written, or is not read any more. */
@Order(1)
@Tag("integration")
class LostOutputTest {
  private static final String NO_SPACE = "No space left on device";

  private FakeCluster cluster;

  /** A disk that takes some bytes, and later has room again. */
  private static final class FullDisk extends OutputStream {
    private final ByteArrayOutputStream taken = new ByteArrayOutputStream();
    private int room;

    FullDisk(int room) {
      this.room = room;
    }

    @Override
    public void write(int oneByte) throws IOException {
      if (room-- == 0) {
        throw new IOException(NO_SPACE);
      }
      taken.write(oneByte);
    }
  }

  /**
   * What came of a command.
   *
   * @param exitCode its exit code
   * @param err standard error
   */
  private record Run(int exitCode, String err) {}

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster();
    Cli cli = new Cli(cluster);
    cli.run("topics create orders --partitions 1").succeeds();
    cli.input = "x\n".repeat(10_000);
    cli.run("produce orders").succeeds();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private Run run(OutputStream out, String line) {
    List<String> words = new ArrayList<>(List.of(line.split(" ")));
    if (!line.contains("help") && !line.contains("ersion") && !line.contains("completion")) {
      words.addAll(List.of("--server", cluster.address()));
    }
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Console console =
        new Console(
            new ByteArrayInputStream(new byte[0]),
            CheckedPrintStream.toFile(out),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            Map.of(),
            false,
            false,
            false);
    int exitCode = Cli.call(console, words.toArray(String[]::new));
    return new Run(exitCode, err.toString(StandardCharsets.UTF_8));
  }

  @Test
  void aFullDiskIsAFailureOfEveryCommandThatPrints() {
    for (String line :
        List.of(
            "consume orders -O start --until-end",
            "consume orders -O start --until-end -f %v",
            "topics list",
            "topics describe orders -o json",
            "partitions list orders",
            "partitions verify orders -o jsonl",
            "cluster info",
            "cluster health",
            "brokers list",
            "top --once --interval 100ms",
            "explain",
            "explain NO_LEADER",
            "version",
            "--version",
            "--help",
            "topics create --help",
            "completion bash",
            "completion fish")) {
      Run run = run(new FullDisk(5), line);
      assertThat(run.exitCode()).as(line).isEqualTo(ExitCode.FAILED);
      assertThat(run.err())
          .as(line)
          .startsWith("almadia: cannot write all of the output")
          .endsWith(NO_SPACE + "\n");
      assertThat(run.err().lines()).as(line).hasSize(1);
    }
  }

  @Test
  void outputEndsWhereTheDiskWasFullThoughThereIsRoomAgain() {
    FullDisk disk = new FullDisk(10);
    assertThat(run(disk, "consume orders -O start --until-end -f %v\\n").exitCode())
        .isEqualTo(ExitCode.FAILED);
    assertThat(disk.taken.size()).isEqualTo(10);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void theDeviceThatIsAlwaysFullIsOneToo() throws Exception {
    Process process =
        CommandProcess.of(
                "consume", "orders", "-O", "start", "--until-end", "--server", cluster.address())
            .redirectOutput(new File("/dev/full"))
            .start();
    String err = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(err).isEqualTo(ExitCode.FAILED);
    assertThat(err).startsWith("almadia: cannot write all of the output").hasLineCount(1);
  }

  @Test
  @EnabledOnOs({OS.LINUX, OS.MAC})
  void aReaderThatGoesAwayEndsACommandThatHasNothingToWrite() throws Exception {
    for (String quiet : List.of("consume orders -O -1", "consume orders", "cluster watch")) {
      List<String> words = new ArrayList<>(List.of(quiet.split(" ")));
      words.addAll(List.of("--server", cluster.address()));
      Process process =
          CommandProcess.of(words.toArray(String[]::new))
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      try (InputStream out = process.getInputStream()) {
        if (quiet.contains("-O")) {
          assertThat(out.read()).isEqualTo('{');
        }
      }
      assertThat(process.waitFor(HANG_SECONDS, TimeUnit.SECONDS)).as(quiet).isTrue();
      assertThat(process.exitValue()).as(quiet).isZero();
    }
  }
}
