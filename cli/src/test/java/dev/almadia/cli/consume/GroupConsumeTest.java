// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static dev.almadia.cli.testing.Hang.HANG;
import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.demo.DemoCluster;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.ResetOffsetsRequest;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Consumer groups as users meet them: the command and the client against real brokers. */
@Order(1)
@Tag("integration")
class GroupConsumeTest {

  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();
  private static AlmadiaClient client;

  /** One for each broker, which it uses as long as that one is there. */
  private static final List<AlmadiaClient> CLIENTS = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {

    List<String> servers = new ArrayList<>(List.of(CLUSTER.servers().split(",")));
    for (int i = 0; i < DemoCluster.BROKERS; i++) {
      CLIENTS.add(CLUSTER.connect(String.join(",", servers)));
      Collections.rotate(servers, 1);
    }
    client = CLIENTS.get(0);
  }

  @AfterAll
  static void stop() {
    CLIENTS.forEach(AlmadiaClient::close);
    CLIENTS.clear();
  }

  private static void create(String topic, int partitions) {
    run("", "topics", "create", topic, "--partitions", String.valueOf(partitions)).succeeds();
  }

  /** So many records, with their number as value, round the partitions. */
  private static void produce(String topic, int partitions, int from, int to) {
    try (var producer = client.producer(topic, ProducerOptions.defaults())) {
      for (int i = from; i < to; i++) {
        var unused =
            producer.send(
                Record.newBuilder().setValue(ByteString.copyFromUtf8("v" + i)).build(),
                i % partitions);
      }
      assertThat(producer.flush(HANG)).isTrue();
    }
  }

  private static List<String> values(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> "v" + i).toList();
  }

  @Test
  void theCommandGoesOnWhereItsGroupWas() {
    create("days", 3);
    produce("days", 3, 0, 300);
    String[] consume = {"consume", "-g", "reader", "days", "-f", "%v\\n"};

    List<String> first = lines(run("", with(consume, "-n", "120")));
    List<String> rest = lines(run("", with(consume, "--until-end")));
    produce("days", 3, 300, 400);
    List<String> next = lines(run("", with(consume, "--until-end", "--at-most-once")));

    assertThat(first).hasSize(120);
    List<String> all = new ArrayList<>(first);
    all.addAll(rest);
    assertThat(all).containsExactlyInAnyOrderElementsOf(values(0, 300));
    assertThat(next).containsExactlyInAnyOrderElementsOf(values(300, 400));
    assertThat(run("", "groups", "lag", "reader", "--fail-above", "0").exitCode()).isZero();
    assertThat(run("", "groups", "list").succeeds().out()).contains("reader  empty");
    // With a filter, the end is reached without a last record.
    produce("days", 3, 400, 410);
    assertThat(
            lines(run("", with(consume, "--until-end", "--at-most-once", "--key-prefix", "none"))))
        .isEmpty();
  }

  @Test
  void aGroupIsSentBackAndItsMembersGoOnFromThere() {
    create("again", 2);
    produce("again", 2, 0, 100);
    Queue<String> handled = new ConcurrentLinkedQueue<>();
    try (GroupConsumer consumer =
        client.consumer(
            ConsumerOptions.of("repeater", "again"), record -> handled.add(valueOf(record)))) {
      await().until(() -> handled.size() == 100);
      await().until(() -> lag("repeater") == 0);
      assertThat(
              client
                  .admin()
                  .groups()
                  .resetOffsets(
                      ResetOffsetsRequest.newBuilder()
                          .setGroup("repeater")
                          .setPosition(
                              Position.newBuilder().setEarliest(Earliest.getDefaultInstance()))
                          .build()))
          .hasSize(2);
      await().until(() -> handled.size() == 200);
      assertThat(consumer.assignment()).hasSize(2);
    }
    assertThat(handled).containsAll(values(0, 100));
  }

  private static long lag(String group) {
    return client.admin().groups().get(group, true).getPartitionsList().stream()
        .mapToLong(partition -> partition.getLag().getRecords())
        .sum();
  }

  private static String valueOf(ConsumedRecord record) {
    return record.record().getValue().toStringUtf8();
  }

  /** Members come and go in order: each record once, and each partition in its order. */
  @Test
  void partitionsMoveToNewMembersWithoutAnyRecordTwice() {
    create("shared", 8);
    Queue<ConsumedRecord> handled = new ConcurrentLinkedQueue<>();
    ConsumerOptions options = ConsumerOptions.of("team", "shared");
    int count = 0;
    List<GroupConsumer> members = new ArrayList<>();
    for (int round = 0; round < 4; round++) {
      members.add(CLIENTS.get(round % CLIENTS.size()).consumer(options, handled::add));
      produce("shared", 8, count, count + 2_000);
      count += 2_000;
    }
    await().until(() -> members.stream().allMatch(m -> m.assignment().size() == 2));
    while (!members.isEmpty()) {
      produce("shared", 8, count, count + 500);
      count += 500;
      if (members.size() == 1) {
        int wanted = count;
        await().until(() -> handled.size() >= wanted);
      }
      members.remove(0).close();
    }
    assertThat(handled.stream().map(GroupConsumeTest::valueOf))
        .containsExactlyInAnyOrderElementsOf(values(0, count));
    assertInOrder(handled, 8);
  }

  private static void assertInOrder(Queue<ConsumedRecord> handled, int partitions) {
    for (int partition = 0; partition < partitions; partition++) {
      int wanted = partition;
      assertThat(handled.stream().filter(record -> record.partition() == wanted))
          .extracting(ConsumedRecord::offset)
          .isSorted();
    }
  }

  /** Also while brokers are killed: nothing is lost, and no partition goes back beyond a commit. */
  @Test
  void aMemberSurvivesItsBroker() throws Exception {
    create("hard", 4);
    Queue<String> handled = new ConcurrentLinkedQueue<>();
    ConsumerOptions options = ConsumerOptions.of("survivors", "hard");
    try (GroupConsumer one = client.consumer(options, record -> handled.add(valueOf(record)));
        GroupConsumer two =
            CLIENTS.get(1).consumer(options, record -> handled.add(valueOf(record)))) {
      produce("hard", 4, 0, 4_000);
      CLUSTER.awaitHealthy();
      CLUSTER.kill(1);
      try {
        produce("hard", 4, 4_000, 8_000);
        await().until(() -> handled.stream().distinct().count() == 8_000);
      } finally {
        CLUSTER.restart(1);
      }
      await().until(() -> one.assignment().size() + two.assignment().size() == 4);
    }
    assertThat(handled).containsAll(values(0, 8_000));
  }

  @Test
  void whoIsTakenOutHearsOfIt() {
    create("kicked", 1);
    ConsumerOptions options = ConsumerOptions.of("closed", "kicked").withMemberId("somebody");
    try (GroupConsumer consumer = client.consumer(options, record -> {})) {
      await().until(() -> consumer.assignment().size() == 1);
      assertThat(run("", "groups", "members", "closed").succeeds().out()).contains("somebody");
      run("", "groups", "delete", "closed", "--yes")
          .refuses(ExitCode.PRECONDITION, "GROUP_NOT_EMPTY");
      run("", "groups", "kick", "closed", "somebody").succeeds();
      CompletionException ended =
          Assertions.catchThrowableOfType(CompletionException.class, () -> consumer.ended().join());
      assertThat(((AlmadiaException) ended.getCause()).reason()).isEqualTo("MEMBER_FENCED");
    }
    run("", "groups", "delete", "closed", "--yes").succeeds();
  }

  @Test
  void aPausedGroupGetsNothingUntilItIsResumed() {
    create("calm", 1);
    Queue<String> handled = new ConcurrentLinkedQueue<>();
    try (GroupConsumer consumer =
        client.consumer(
            ConsumerOptions.of("sleepers", "calm"), record -> handled.add(valueOf(record)))) {
      await().until(() -> consumer.assignment().size() == 1);
      run("", "groups", "pause", "sleepers").succeeds();
      await().until(() -> waits("sleepers").equals("WAIT_REASON_PAUSED"));
      produce("calm", 1, 0, 10);
      assertThat(handled).isEmpty();
      run("", "groups", "resume", "sleepers").succeeds();
      await().until(() -> handled.size() == 10);
    }
  }

  private static String waits(String group) {
    Group found = client.admin().groups().get(group, false);
    return found.getPartitionsList().stream()
        .map(GroupPartition::getReason)
        .findFirst()
        .map(Enum::name)
        .orElse("");
  }

  private static List<String> lines(Cli.Run run) {
    return run.succeeds().out().lines().toList();
  }

  private static String[] with(String[] command, String... more) {
    List<String> all = new ArrayList<>(List.of(command));
    all.addAll(List.of(more));
    return all.toArray(String[]::new);
  }

  private static Cli.Run run(String input, String... args) {
    return CLUSTER.run(input, args);
  }

  @Test
  void untilEndNeitherPrintsNorCommitsLaterRecords() {
    create("busy", 2);
    produce("busy", 2, 0, 10);
    int end = 10;
    for (String mode : List.of("--from=start", "--at-most-once")) {
      int from = end;
      ByteArrayOutputStream printed =
          new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int offset, int length) {
              if (size() == 0) {
                produce("busy", 2, from, from + 10);
              }
              super.write(bytes, offset, length);
            }
          };
      PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
      Console console =
          new Console(InputStream.nullInputStream(), out, out, Map.of(), false, false, false);
      String line = "consume busy -g export --until-end -f %v\\n --server " + CLUSTER.servers();

      assertThat(Cli.call(console, with(line.split(" "), mode))).isZero();

      assertThat(printed.toString(StandardCharsets.UTF_8).lines())
          .containsExactlyInAnyOrderElementsOf(values(end - 10, end));
      assertThat(lag("export")).isEqualTo(10);
      end += 10;
    }
  }

  @Test
  void untilEndReportsALossThatItsMemberNeverMet() {
    create("gone", 1);
    produce("gone", 1, 0, 10);
    for (String line :
        List.of(
            "groups seek late gone --to start",
            "groups pause late",
            "topics trim gone --all --yes")) {
      CLUSTER.run(line, "").succeeds();
    }

    assertThat(
            CLUSTER
                .run("consume gone -g late --until-end --on-data-loss skip", "")
                .succeeds()
                .err())
        .containsOnlyOnce("up to 10 records removed before they were read");
  }

  @Test
  void everyFormThatCountsRecordsPassesOverGaps() {
    CLUSTER
        .run("topics create gaps --config compaction=on --config compaction.min.age=0", "")
        .succeeds();
    CLUSTER
        .run("produce gaps --key-separator :", "a:\n".repeat(5) + "b:\nc:\n" + "d:\n".repeat(99))
        .succeeds();
    CLUSTER.run("partitions compact gaps", "").succeeds();

    Map.of(
            "gaps -O -3 -n 3",
            "bcd",
            "gaps -O -3",
            "bcd",
            "gaps -O -3:-2",
            "b",
            "gaps -O +1:+3",
            "bc",
            "gaps -g tail --from -2",
            "cd")
        .forEach((options, keys) ->
            assertThat(CLUSTER.run("consume -f %k --until-end " + options, "").succeeds().out())
                .as(options)
                .isEqualTo(keys));
    assertThat(CLUSTER.run("consume gap? -g tails --from -3 -n 1 -f %k", "").succeeds().out())
        .isEqualTo("b");
  }

  @Test
  void aGroupReadsWhatWasEncodedFromATableAndAnArray() {
    create("typed", 1);
    String row = "{'type':'object','properties':{'id':{'$ref':'id.json'},'zip':{'type':'string'}}}";
    CLUSTER.run("schemas register id --type json", "{\"type\":\"integer\"}").succeeds();
    CLUSTER
        .run(
            "schemas register typed-value --type json --reference id.json=id:1",
            row.replace('\'', '"'))
        .succeeds();
    String table = "produce typed --encode --from-csv --key-column id";

    CLUSTER.run(table, "id,zip\n1,007\n").succeeds();
    CLUSTER.run("produce typed --encode", "[\n{\n\"id\": 2\n}, {}]").succeeds();
    Cli.Run refused = CLUSTER.run(table, "id,zip\nx,007\n");

    assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(refused.err()).contains("line 2", "'x' in column 'id' is not a whole number");
    assertThat(lines(CLUSTER.run("consume typed -g typed --until-end --decode -f %k=%v\\n", "")))
        .containsExactly("1={\"id\":1,\"zip\":\"007\"}", "={\"id\":2}", "={}");
  }
}
