// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.history.FinalRead;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.Recorder;
import dev.almadia.history.Seen;
import dev.almadia.history.Value;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** {@code almadia verify} against real brokers, and with histories made by hand. */
@Tag("integration")
class VerifyCommandTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static final PartitionId PARTITION = new PartitionId("check", 5, 0);

  @TempDir private Path folder;

  private static Cli.Run run(String... args) {
    return new Cli().plain(args);
  }

  /** Twenty records, of which so many are there in the end. */
  private Path history(int there) throws IOException {
    AtomicLong clock = new AtomicLong();
    Recorder recorder = new Recorder(() -> clock.addAndGet(10));
    List<Seen> seen = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      int offset = i;
      Value value = new Value(1, i, PARTITION.topicId());
      seen.add(new Seen(offset, value));
      recorder
          .<Produce>begin(
              1, 1, call -> Produce.begun(call, PARTITION, List.of(value), Produce.Sending.ONCE))
          .complete(produce -> produce.applied(offset));
    }
    recorder
        .<FinalRead>begin(2, 2, call -> FinalRead.begun(call, PARTITION))
        .complete(read -> read.answered(0, there, seen.subList(0, there)));
    Path file = folder.resolve("history-" + there + ".jsonl");
    recorder.history().write(file);
    return file;
  }

  @Test
  void aLostRecordIsABrokenPromise() throws IOException {
    Cli.Run run = run("verify", "check", history(19).toString());
    assertThat(run.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(run.out()).contains("broken: lost write (G1)").doesNotContain("all checks passed");
  }

  @Test
  void aHistoryWithoutReadsProvesTooLittle() throws IOException {
    Cli.Run run = run("verify", "check", history(20).toString());
    assertThat(run.exitCode()).isEqualTo(ExitCode.PROVES_NOTHING);
    assertThat(run.out()).contains("proves too little: Read: 0 succeeded");
  }

  @Test
  void whatIsNoHistoryIsOneLine() {
    run("verify", "check", folder.resolve("none").toString())
        .refuses(ExitCode.FAILED, "cannot read history");
    run("verify", "run", "--topic", "t", "--rate", "0").refuses(ExitCode.USAGE, "--rate");
    run("verify", "run", "--topic", "t", "--duration", "7d").refuses(ExitCode.USAGE, "400,000");
  }

  @Test
  void aClusterIsVerifiedWithATopicOfItsOwn() throws Exception {

    String servers = CLUSTER.servers();

    Path file = folder.resolve("seen.jsonl");
    String[] verify = {
      "verify", "run", "--topic", "check", "--duration", "3s", "--server", servers
    };

    Cli.Run first = run(with(verify, "--history", file.toString()));
    Cli.Run judged = run("verify", "check", file.toString());
    Cli.Run kept = run(with(verify, "--keep"));
    Cli.Run taken = run(verify);

    assertThat(first.succeeds().out())
        .contains("all checks passed")
        .containsPattern("Produce +300 ");
    assertThat(judged.succeeds().out()).isEqualTo(first.out());
    kept.succeeds();
    assertThat(taken.exitCode()).isEqualTo(ExitCode.PRECONDITION);
    assertThat(run("topics", "list", "--server", servers).out()).contains("check");
  }

  private static String[] with(String[] command, String... more) {
    List<String> all = new ArrayList<>(List.of(command));
    all.addAll(List.of(more));
    return all.toArray(String[]::new);
  }

  @Test
  void aReportThatCannotBeWrittenDoesNotHideWhatWasFound(@TempDir Path directory) throws Exception {
    Path file = Files.createDirectory(directory.resolve("taken"));
    try (FakeCluster cluster = new FakeCluster()) {
      Cli.Run early = new Cli(cluster).run("verify run --topic new --history " + file);
      assertThat(early.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(early.err()).contains("cannot write '" + file + "'").hasLineCount(1);
      assertThat(cluster.topics).as("told before anything is done").doesNotContainKey("new");
    }
  }
}
