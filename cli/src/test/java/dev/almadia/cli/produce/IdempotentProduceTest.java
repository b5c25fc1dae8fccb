// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static dev.almadia.cli.testing.Hang.HANG;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.Record;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Producers with a name, as users meet them: the command and the client against real brokers. */
@Tag("integration")
class IdempotentProduceTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();
  @TempDir private static Path folder;

  @Test
  void theSameInputAgainAddsOnlyWhatIsNotThere() {
    create("days", 3);
    String[] produce = {"produce", "days", "--key-separator", ":", "--idempotent", "import"};
    Cli.Run first = run(lines(0, 2_000), produce);
    Cli.Run again = run(lines(0, 2_500), with(produce, "--resume"));
    Cli.Run nothing = run(lines(0, 2_500), with(produce, "--resume"));
    Cli.Run more = run("k1:more", produce);

    assertThat(first.succeeds().err()).contains("2,000 records acknowledged,");
    assertThat(again.succeeds().err()).contains("500 records acknowledged, 2,000 skipped");
    assertThat(nothing.succeeds().err()).contains("0 records acknowledged, 2,500 skipped");
    assertThat(more.succeeds().err()).contains("has 2,500 records here from before");
    assertThat(values("days")).hasSize(2_501).doesNotHaveDuplicates().contains("v0", "more");
  }

  @Test
  void aHalfWrittenLineOfAFileWaitsForItsEnd() throws Exception {
    create("log", 3);
    Path log = folder.resolve("app.log");
    String[] produce = {"produce", "log", "--file", log.toString()};
    Files.writeString(log, "a\nhalf");
    Cli.Run early = run("", with(produce, "--idempotent", "app", "--resume"));
    Cli.Run atomic =
        run("", with(produce, "-p", "0", "--atomic", "--idempotent=whole", "--resume"));
    Files.writeString(log, "a\nhalf of a line\n");
    Cli.Run late = run("", with(produce, "--idempotent", "app", "--resume"));
    Files.writeString(log, "open");
    Cli.Run open = run("", with(produce, "--idempotent", "app"));

    assertThat(early.exitCode()).isEqualTo(ExitCode.PARTLY_DONE);
    assertThat(early.err()).contains("1 record acknowledged", "line 2 has no line end yet");
    assertThat(late.succeeds().err()).contains("1 record acknowledged, 1 skipped");
    assertThat(atomic.exitCode()).isEqualTo(ExitCode.PARTLY_DONE);
    assertThat(atomic.err()).contains("0 records acknowledged", "the input was not sent");
    assertThat(open.succeeds().err()).contains("line 1 has no line end and is sent as it is");
    assertThat(values("log")).containsExactlyInAnyOrder("a", "half of a line", "open");
  }

  @Test
  void anObjectOfJsonIsWholeWithItsLastBracket() throws Exception {
    create("objects", 1);
    Path log = folder.resolve("app.jsonl");
    String[] produce = {
      "produce", "objects", "--from-json", "--file", log.toString(), "--idempotent", "a", "--resume"
    };
    Files.writeString(log, "{\"value\":\"a\"}\n{\"value\":\"b");
    Cli.Run half = run("", produce);
    Files.writeString(log, "{\"value\":\"a\"}\n{\"value\":\"b\"}");
    Cli.Run whole = run("", produce);

    assertThat(half.exitCode()).isEqualTo(ExitCode.PARTLY_DONE);
    assertThat(half.err()).contains("line 2 has no line end yet");
    assertThat(whole.succeeds().err()).contains("1 record acknowledged, 1 skipped");
    assertThat(values("objects")).containsExactly("a", "b");
  }

  @Test
  void atomicInputIsOneBatchOrNothing() {
    create("whole", 3);
    String[] produce = {"produce", "whole", "--atomic"};
    Cli.Run first = run("a\nb\nc", with(produce, "--idempotent", "x", "--resume"));
    Cli.Run again = run("a\nb\nc", with(produce, "--idempotent", "x", "--resume"));
    Cli.Run other = run("a\nb\nc\nd", with(produce, "--idempotent", "x", "--resume"));
    Cli.Run apart = run("a:1\nb:1\nc:1\nd:1", with(produce, "--key-separator", ":"));
    Cli.Run big = run("x".repeat(1 << 20).concat("\n").repeat(11), produce);
    Cli.Run plain = run("e\nf", with(produce, "-p", "1"));

    assertThat(first.succeeds().err()).contains("3 records acknowledged");
    assertThat(again.succeeds().err()).contains("0 records acknowledged, 3 skipped");
    other.refuses(ExitCode.FAILED, "3 records of producer 'x'", "does not match this input");
    apart.refuses(ExitCode.FAILED, "belongs to partition", "nothing was sent");
    big.refuses(ExitCode.FAILED, "--atomic", "above 10.0 MiB");
    assertThat(plain.succeeds().err()).contains("2 records acknowledged");
    assertThat(values("whole")).containsExactlyInAnyOrder("a", "b", "c", "e", "f");
  }

  @Test
  void aBatchIsStoredOnlyWhereItIsExpected() {
    create("account", 1);
    String[] produce = {"produce", "account", "--expect-offset"};
    Cli.Run first = run("a\nb", with(produce, "0"));
    Cli.Run late = run("x", with(produce, "0"));
    Cli.Run next = run("c", with(produce, "2", "--compression", "zstd"));

    assertThat(first.succeeds().err()).contains("2 records acknowledged");
    assertThat(late.exitCode()).as(late.err()).isEqualTo(ExitCode.PRECONDITION);
    assertThat(late.err()).contains("next offset is 2, not 0", "EXPECTED_OFFSET_MISMATCH");
    assertThat(next.succeeds().err()).contains("1 record acknowledged");
    assertThat(values("account")).containsExactly("a", "b", "c");
    create("accounts", 2);
    run("x", "produce", "accounts", "--expect-offset", "0").refuses(ExitCode.USAGE, "-p N");
    run("x", "produce", "account", "--expect-offset=-1")
        .refuses(ExitCode.USAGE, "must not be negative");
  }

  @Test
  void whatIsThereByItsIdIsCounted() {
    String[] create = {"topics", "create", "ids", "--partitions", "3"};
    run("", with(create, "--config", "dedup.window=1h")).succeeds();
    String[] produce = {"produce", "ids", "--record-id", "day-{line}"};
    run("a\nb", produce).succeeds();
    Cli.Run more = run("a\nb\nc", produce);
    Cli.Run atomic = run("a\nd", with(produce, "--atomic", "-p", "0"));

    assertThat(more.succeeds().err())
        .contains("3 records acknowledged, 2 of them were already stored");
    assertThat(atomic.succeeds().err()).contains("2 records acknowledged");
    assertThat(values("ids")).contains("a", "b", "c");
  }

  @Test
  void producersAreListedDescribedAndFenced() {
    create("known", 2);
    String[] produce = {"produce", "known", "-p", "1", "--idempotent", "writer"};
    run("a\nb", produce).succeeds();
    run("c", "produce", "known", "-p", "0").succeeds();

    Cli.Run list = run("", "producers", "list", "known");
    Cli.Run writer = run("", "producers", "describe", "known", "writer");
    Cli.Run json = run("", "producers", "describe", "known", "writer", "-o", "json");
    Cli.Run fence = run("", "producers", "fence", "known", "writer", "--yes");

    assertThat(list.succeeds().out())
        .contains("PRODUCER", "writer")
        .containsPattern("\\n~\\S{10,}");
    assertThat(writer.succeeds().out()).contains("LAST SEQUENCE").containsPattern("1 +1 +2 +1 +20");
    assertThat(json.succeeds().out()).contains("\"lastSequence\": \"2\"");
    assertThat(fence.succeeds().err()).contains("fenced; epoch 2 belongs to no instance");
    assertThat(run("d", produce).succeeds().err()).contains("1 record acknowledged");
    run("", "producers", "fence", "known", "writer").refuses(ExitCode.USAGE, "needs --yes");
    run("", "producers", "describe", "known", "nobody")
        .refuses(ExitCode.FAILED, "no partition of topic 'known' knows", "producers list known");
    run("", "producers", "list", "unknown").refuses(ExitCode.NOT_FOUND, "unknown");
  }

  @Test
  void wrongOptionsAreOneLine() {
    run("x", "produce", "t", "--resume").refuses(ExitCode.USAGE, "--resume needs --idempotent");
    run("x", "produce", "t", "--idempotent", "a b").refuses(ExitCode.USAGE, "--idempotent", "128");
    run("x", "produce", "t", "--idempotent", "a", "--resend").refuses(ExitCode.USAGE, "--resend");
  }

  /** Also while a broker is killed, and comes back. */
  @Test
  void eachRecordIsThereOnceAndInOrder() throws Exception {
    create("once", 6);
    CLUSTER.awaitHealthy();
    ProducerOptions options =
        ProducerOptions.defaults()
            .withBatchBytes(500)
            .withDirect(true)
            .withProducerId("orders-writer");
    int count = 20_000;
    List<CompletableFuture<Acknowledged>> futures = new ArrayList<>();
    try (AlmadiaClient client = CLUSTER.connect(CLUSTER.servers());
        var producer = client.producer("once", options)) {
      for (int i = 0; i < count; i++) {
        if (i == count / 3) {
          CLUSTER.kill(3);
        }
        Record record = Record.newBuilder().setValue(ByteString.copyFromUtf8("v" + i)).build();
        futures.add(producer.send(record, i % 6));
      }
      assertThat(producer.flush(HANG)).isTrue();
    } finally {
      CLUSTER.restart(3);
    }

    for (int partition = 0; partition < 6; partition++) {
      int first = partition;
      assertThat(values("once", "-p", String.valueOf(partition)))
          .containsExactlyElementsOf(
              IntStream.range(0, count)
                  .filter(i -> i % 6 == first)
                  .mapToObj(i -> "v" + i)
                  .toList());
    }
    for (int i = 0; i < count; i++) {
      assertThat(futures.get(i).join().offset()).isEqualTo(i / 6);
    }
  }

  private static void create(String topic, int partitions) {
    run("", "topics", "create", topic, "--partitions", String.valueOf(partitions)).succeeds();
  }

  private static String lines(int from, int to) {
    return String.join(
        "\n", IntStream.range(from, to).mapToObj(i -> "k" + i % 50 + ":v" + i).toList());
  }

  private static List<String> values(String topic, String... options) {
    String[] consume = {"consume", topic, "-O", "start", "--until-end", "-f", "%v\\n"};
    return run("", with(consume, options)).succeeds().out().lines().toList();
  }

  private static String[] with(String[] command, String... more) {
    List<String> all = new ArrayList<>(List.of(command));
    all.addAll(List.of(more));
    return all.toArray(String[]::new);
  }

  private static Cli.Run run(String input, String... args) {
    return CLUSTER.run(input, args);
  }
}
