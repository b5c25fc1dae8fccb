// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import static dev.almadia.cli.testing.Hang.HANG;
import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.CommandProcess;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.JobHandler;
import dev.almadia.client.Outcome;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.QueueClient;
import dev.almadia.client.Transaction;
import dev.almadia.client.Worker;
import dev.almadia.client.WorkerOptions;
import dev.almadia.v1.Header;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ListDeadLettersRequest;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.Record;
import dev.almadia.v1.UpdateQueueGroupRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * The commands and the Java client on real brokers. Each test has a group and a topic of one name,
 * and all share a dead-letter topic.
 */
@Order(1)
@Tag("integration")
class QueuesTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static final String DEAD = "--dead-letter dead";

  @TempDir Path folder;

  private final AlmadiaClient client = CLUSTER.client();
  private String name;
  private QueueClient queue;

  @BeforeAll
  static void createSharedTopics() {
    CLUSTER.run("topics create dead --partitions 1", "").succeeds();
    CLUSTER.run("topics create sent --partitions 1", "").succeeds();
  }

  @BeforeEach
  void name(TestInfo test) {
    name = test.getTestMethod().orElseThrow().getName();
    queue = client.queue(name, name);
  }

  /** A # stands for the test's name. */
  private Cli.Run run(String line) {
    return CLUSTER.run(line.replace("#", name), "");
  }

  private void create(String options, String... values) {
    createOn("--partitions 1", options, values);
  }

  private void createOn(String topicOptions, String options, String... values) {
    run("topics create # " + topicOptions).succeeds();
    produce(Stream.of(values).map(value -> record(value, value).build()).toArray(Record[]::new));
    run("queues create # --topic # --lease 1h --backoff-max 0s " + options).succeeds();
  }

  private static Record.Builder record(String key, String value) {
    return Record.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value));
  }

  private void produce(Record... records) {
    try (Producer producer = client.producer(name, ProducerOptions.defaults())) {
      Stream.of(records).map(producer::send).toList().forEach(CompletableFuture::join);
    }
  }

  private QueueStats stats() {
    return client.admin().queues().get(name).getQueues(0).getStats();
  }

  private LeasedRecord lease() {
    return await()
        .until(
            () -> queue.receive(1, Duration.ofSeconds(1)), answer -> answer.getRecordsCount() > 0)
        .getRecords(0);
  }

  private void rejectAll(int count) {
    IntStream.range(0, count).forEach(i -> queue.reject(lease().getLease(), "bad"));
    await().until(() -> stats().getBacklog() == 0);
  }

  private void drain(JobHandler handler) {
    try (Worker worker =
        client.worker(WorkerOptions.of(name, name).withThreads(8).withUntilEmpty(true), handler)) {
      assertThat(worker.ended()).succeedsWithin(HANG);
    }
  }

  private List<String> sent() {
    return run("consume sent --offset start --until-end -f %k:%v\\n")
        .succeeds()
        .out()
        .lines()
        .filter(line -> line.startsWith(name + ":"))
        .map(line -> line.substring(name.length() + 1))
        .toList();
  }

  private String[] work(String options, String... command) {
    String line = "queues work # # --server " + CLUSTER.servers() + " " + options + " --";
    return Stream.concat(Stream.of(line.replace("#", name).split(" +")), Stream.of(command))
        .toArray(String[]::new);
  }

  private String[] script(String text) {
    return new String[] {"sh", "-c", "cd \"$0\"; " + text, folder.toString()};
  }

  @Test
  void alterChangesOnlyWhatItNames() {
    create(DEAD + " --key-order --scheduled", "a", "b");
    assertThat(
            run("queues alter # --max-open 7 --add-topic sent --from end -o jsonl")
                .succeeds()
                .out())
        .contains(
            "\"maxOpen\":7",
            "\"leaseMs\":3600000",
            "\"scheduled\":true",
            "\"keyOrder\":true",
            "\"sent\"");
    run("queues alter # --no-scheduled --dead-letter= --remove-topic sent --yes").succeeds();
    assertThat(run("queues describe # --all").succeeds().out())
        .containsPattern("scheduled +no")
        .containsPattern("lease +1h")
        .containsPattern("/0 +0 +2 +2 ")
        .contains("are discarded")
        .doesNotContain("sent");
  }

  @Test
  void aPausedGroupLeasesNothing() {
    create("", "a");
    run("queues pause #").succeeds();
    assertThat(run("queues list --topic #").succeeds().out())
        .containsPattern("paused +" + name + " +1 ");
    assertThat(queue.receive(1, Duration.ZERO).getEmptyReason())
        .isEqualTo(QueueEmptyReason.QUEUE_EMPTY_REASON_PAUSED);
    assertThat(run("queues resume # -o jsonl").succeeds().out()).contains("\"paused\":false");
    assertThat(lease().getOffset()).isZero();
  }

  @Test
  void wrongCommandsGetOneLineWithARemedy() {
    create("");
    run("queues create # --topic #").refuses(ExitCode.PRECONDITION, "QUEUE_EXISTS");
    run("queues create other --topic nowhere").refuses(ExitCode.NOT_FOUND, "nowhere");
    run("queues create other --topic # --dead-letter #").refuses(ExitCode.USAGE, "dead");
    run("queues alter # --lease 5ms").refuses(ExitCode.USAGE, "lease");
    run("queues alter # --lease 50d").refuses(ExitCode.USAGE, "too long");
    run("queues alter #").refuses(ExitCode.USAGE, "nothing to change");
    run("queues alter # --from end").refuses(ExitCode.USAGE, "queues seek");
    run("queues alter # --remove-topic #").refuses(ExitCode.USAGE, "--yes");
    run("queues seek # # --to 1:2").refuses(ExitCode.USAGE, "one position");
    run("queues seek # # --to end").refuses(ExitCode.USAGE, "--yes");
    run("queues seek # sent --to end").refuses(ExitCode.NOT_FOUND, "QUEUE_NOT_FOUND");
    run("queues redrive #").refuses(ExitCode.PRECONDITION, "--dead-letter");
    run("queues work # # grep -v x").refuses(ExitCode.USAGE, "put --");
    new Cli().plain(work("--parallel 0", "true")).refuses(ExitCode.USAGE, "--parallel");
    run("queues delete #").refuses(ExitCode.USAGE, "--yes");
    run("queues delete # --yes").succeeds();
    new Cli().plain(work("", "true")).refuses(ExitCode.NOT_FOUND, "QUEUE_NOT_FOUND");
  }

  @Test
  void onlyTheNewestLeaseSettles() {
    create("", "a");
    String old = lease().getLease();
    queue.renew(old);
    queue.release(old);
    queue.giveBack(lease().getLease());
    LeasedRecord newest = lease();
    assertThat(newest.getDeliveryCount()).isEqualTo(2);
    assertThatThrownBy(() -> queue.accept(old)).hasFieldOrPropertyWithValue("reason", "LEASE_LOST");
    assertThatThrownBy(() -> queue.accept("junk"))
        .hasFieldOrPropertyWithValue("reason", "INVALID_ARGUMENT");
    queue.accept(newest.getLease());
    queue.accept(newest.getLease());
    assertThat(stats().getAccepted()).isEqualTo(1);
  }

  @Test
  void describeShowsBothAdvices() {
    run("topics create #.dead --partitions 1").succeeds();
    create("--max-open 1 --dead-letter #.dead", "a", "b");
    run("topics delete #.dead --yes").succeeds();
    queue.reject(lease().getLease(), "bad");
    QueueStats stats =
        await()
            .until(
                this::stats,
                now -> !now.getOpenLimitAdvice().isEmpty() && !now.getDeadLetterAdvice().isEmpty());
    assertThat(run("queues describe #").succeeds().err())
        .contains(stats.getOpenLimitAdvice(), stats.getDeadLetterAdvice());
    run("queues redrive #").refuses(ExitCode.NOT_FOUND, ".dead");
    run("queues delete # --yes").succeeds();
  }

  @Test
  void seekMovesAQueueUnlessItIsADryRun() {
    create("--from end", "a", "b", "c");
    assertThat(run("queues seek # # --to start --dry-run").succeeds().out())
        .containsPattern("0 +3 +0 +0 +3");
    assertThat(stats().getBacklog()).isZero();
    assertThat(run("queues seek # # --to -2 -p 0 --yes -o jsonl").succeeds().out())
        .contains("{\"0\":\"1\"}");
    assertThat(lease().getOffset()).isEqualTo(1);
  }

  @Test
  void aGrowthWaitsForLeasedRecords() {
    create("", "a");
    String lease = lease().getLease();
    String grow = "topics alter # --partitions 2 --yes --wait-for-groups --wait-at-most 1ms";
    assertThat(run(grow).err())
        .contains("has unfinished records", "still behind: " + name + " (queue group)");
    queue.accept(lease);
    assertThat(run(grow).succeeds().err()).contains("added 1 partition");
  }

  @Test
  void aJobIsAcceptedOnlyWithItsTransaction() {
    create("", "a");
    drain(job -> {
      try (Transaction transaction = client.transaction()) {
        transaction.send("sent", name, "delivery " + job.deliveryCount());
        transaction.accept(job);
        if (job.deliveryCount() == 2) {
          throw new IOException("before the commit");
        } else if (job.deliveryCount() > 2) {
          var unused = transaction.commitAsync();
        }
      }
    });
    assertThat(sent()).containsExactly("delivery 3");
    assertThat(stats().getAccepted()).isEqualTo(1);
  }

  @Test
  void aLostLeaseFailsTheWholeTransaction() {
    create("", "a");
    String lease = lease().getLease();
    try (Transaction winner = client.transaction();
        Transaction loser = client.transaction()) {
      loser.send("sent", name, "twice");
      loser.accept(queue, lease);
      winner.accept(queue, lease);
      winner.commit();
      assertThatThrownBy(loser::commit)
          .hasFieldOrPropertyWithValue("reason", "LEASE_LOST")
          .hasFieldOrPropertyWithValue("outcome", Outcome.NOT_APPLIED);
    }
    assertThat(sent()).isEmpty();
  }

  @Test
  void jobsRunOnceThroughTheDeathOfTheirBroker() {
    createOn("--partitions 3", "", "a", "b", "c", "d", "e", "f", "g", "h");
    List<String> ran = new CopyOnWriteArrayList<>();
    CyclicBarrier allLeased = new CyclicBarrier(8, () -> CLUSTER.kill(1));
    drain(job -> {
      ran.add(job.valueText());
      allLeased.await();
    });
    CLUSTER.restart(1);
    assertThat(ran).hasSize(8).doesNotHaveDuplicates();
    assertThat(stats().getAccepted()).isEqualTo(8);
  }

  @Test
  void theExitCodeSettlesTheRecord() {
    create(DEAD + " --max-deliveries 2", "0", "65", "3");
    Cli.Run run =
        new Cli()
            .plain(work("--until-empty --parallel 2 -o jsonl", script("exit $(cat)")))
            .succeeds();
    assertThat(run.out()).contains("\"accepted\":1,\"released\":2,\"rejected\":1,\"returned\":0");
    await()
        .untilAsserted(() ->
            assertThat(run("consume dead --offset start --until-end").out())
                .contains("exit code 65", "exit code 3"));
  }

  @Test
  void exitCode75PostponesOnlyWhenAskedTo() {
    create(DEAD + " --max-deliveries 1", "a");
    String[] thrice = script("echo >>runs; [ $(wc -l <runs) = 3 ] || exit 75");
    assertThat(new Cli().plain(work("--until-empty --postpone 1ms", thrice)).succeeds().err())
        .contains("1 accepted, 2 postponed");
    produce(record("b", "b").build());
    assertThat(new Cli().plain(work("--until-empty", thrice)).succeeds().err())
        .contains("1 released");
  }

  @Test
  void workReleasesWhatRetentionWouldRemoveWhilePostponed() {
    createOn("--partitions 1 --config retention.time=2h", DEAD + " --max-deliveries 1", "a");
    assertThat(
            new Cli()
                .plain(work("--until-empty --postpone 3h", script("exit 75")))
                .succeeds()
                .err())
        .contains("retention.group", "1 released");
    await()
        .untilAsserted(() ->
            assertThat(run("consume dead --offset start --until-end").out())
                .contains("cannot be postponed", "retention.group"));
  }

  @Test
  void workWarnsOnceOfJobsThatComeBeforeTheirTime() {
    create("");
    CLUSTER.run("produce " + name + " -H almadia-deliver-at=99999999999999", "a\nb\n").succeeds();
    assertThat(new Cli().plain(work("--until-empty", "true")).succeeds().err())
        .containsOnlyOnce("almadia queues alter " + name + " --scheduled");
  }

  @Test
  void deadLettersNameTheTimeLimitOrTheEndOfTheErrors() {
    create(DEAD + " --max-deliveries 1", "slow");
    new Cli().plain(work("--until-empty --job-timeout 100ms", "sleep", "600")).succeeds();
    produce(record("loud", "loud").build());
    new Cli()
        .plain(work("--until-empty", script("printf '%05000d no mailbox\\n' 0 >&2; exit 4")))
        .succeeds();
    await()
        .untilAsserted(() ->
            assertThat(run("consume dead --offset start --until-end").out())
                .contains(
                    "The job exceeded its time limit of 0.1 s",
                    "exit code 4: 000",
                    "0 no mailbox"));
  }

  @Test
  void produceDelaysOnlyWhatAGroupWouldDeliverInTime() {
    createOn("--partitions 1 --config retention.time=2h", "");
    CLUSTER.run("produce " + name + " --delay 1h", "a\n").refuses(ExitCode.USAGE, "--scheduled");
    run("queues alter # --scheduled").succeeds();
    CLUSTER.run("produce " + name + " --delay 3h", "a\n").refuses(ExitCode.USAGE, "retention.time");
    run("produce # --deliver-at soon").refuses(ExitCode.USAGE, "--deliver-at");
    run("produce # --delay 1h --deliver-at 2020-01-01T00:00Z").refuses(ExitCode.USAGE, "exclude");
    CLUSTER.run("produce " + name + " --delay 1h", "later\n").succeeds();
    CLUSTER.run("produce " + name + " --deliver-at 2020-01-01T00:00Z --atomic", "due\n").succeeds();
    LeasedRecord due = lease();
    assertThat(due.getOffset()).isEqualTo(1);
    assertThat(due.getRecord().getHeaders(0).getValue().toStringUtf8()).isEqualTo("1577836800000");
  }

  @Test
  void produceObeysIdsAndWarnsOfTimesWithoutEffect() {
    create("");
    String line = "produce " + name + " --from-json -H almadia-deliver-at=1700000000";
    String twice = "{\"recordId\":\"a\"}\n".repeat(2);
    assertThat(CLUSTER.run(line, twice).succeeds().err())
        .contains("1 of them were already stored")
        .containsOnlyOnce("not milliseconds");
  }

  @Test
  void idsRemoveDuplicatesOfIdempotentCommands() {
    createOn("--partitions 1 --config dedup.window=1h", "");
    String line = "produce " + name + " --idempotent me --record-id day-{line}";
    CLUSTER.run(line, "a\n").succeeds();
    assertThat(CLUSTER.run(line, "a\nb\n").succeeds().err())
        .contains("2 records acknowledged, 1 of them were already stored");
    assertThat(CLUSTER.run(line + " --atomic", "a\nb\nc\n").succeeds().err())
        .contains("3 records acknowledged, 2 of them were already stored");
  }

  @Test
  void theCommandGetsAnyRecordAsData() throws IOException {
    create("");
    byte[] value = new byte[200_000];
    new Random(1).nextBytes(value);
    Header header =
        Header.newBuilder().setKey("to").setValue(ByteString.copyFromUtf8("a\0b")).build();
    produce(
        record("$HOME; *", "").setValue(ByteString.copyFrom(value)).addHeaders(header).build(),
        record("\0", "").clearValue().build(),
        record("k".repeat(200_000), "").build());
    new Cli()
        .plain(
            work(
                "--until-empty",
                script("n=$ALMADIA_JOB_OFFSET; cat >in$n; env | sed -n s/^ALMADIA_JOB_//p >env$n")))
        .succeeds();
    assertThat(folder.resolve("in0")).hasBinaryContent(value);
    assertThat(Files.readAllLines(folder.resolve("env0")))
        .contains(
            "KEY=$HOME; *",
            "GROUP=" + name,
            "TOPIC=" + name,
            "PARTITION=0",
            "DELIVERY=1",
            "HEADERS=[{\"key\":\"to\",\"value\":\"a\\u0000b\"}]");
    assertThat(Files.readAllLines(folder.resolve("env1")))
        .contains("KEY_BASE64=AA==", "NO_VALUE=1");
    assertThat(Files.readAllLines(folder.resolve("env2"))).contains("OMITTED=KEY");
  }

  @Test
  void aCommandThatCannotStartCostsNoDelivery() {
    create("", "a");
    // A shell would run this.
    new Cli()
        .plain(work("--parallel 2", "true; true"))
        .refuses(ExitCode.FAILED, "cannot start 'true; true'", "back in the queue");
    assertThat(lease().getDeliveryCount()).isEqualTo(1);
  }

  /** Interrupts a worker whose two commands wait for the file "go", and then creates that. */
  private String interruptWork(String grace, String thenScript) throws Exception {
    Path log = folder.resolve("log");
    String[] command =
        script("touch $ALMADIA_JOB_KEY; until [ -e go ]; do sleep 0.05; done; " + thenScript);
    Process process =
        CommandProcess.of(work("--parallel 2 --grace " + grace, command))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      await().until(() -> Files.exists(folder.resolve("a")) && Files.exists(folder.resolve("b")));
      List<ProcessHandle> commands = process.children().toList();
      CommandProcess.interrupt(process);
      await().until(() -> Files.readString(log).contains("stopping"));
      Files.createFile(folder.resolve("go"));
      assertThat(process.onExit()).succeedsWithin(HANG);
      assertThat(commands).hasSize(2).noneMatch(ProcessHandle::isAlive);
      return Files.readString(log);
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  @Test
  void anInterruptLetsCommandsFinishAndStartsNoMore() throws Exception {
    create("", "a", "b", "c");
    assertThat(interruptWork("1h", "[ $(cat) = a ] || kill $$")).contains("1 accepted, 1 returned");
    assertThat(stats().getDeliveries()).isEqualTo(1);
  }

  @Test
  void commandsThatOutlastTheGraceAreEnded() throws Exception {
    create("", "a", "b");
    assertThat(interruptWork("0s", "exec sleep 600")).contains("2 returned");
  }

  @Test
  void redriveReopensEachOwnLetterOnce() {
    create(DEAD, "a", "b");
    CLUSTER.run("produce dead", "no dead letter\n").succeeds();
    run("queues create #2 --topic # " + DEAD).succeeds();
    client
        .worker(WorkerOptions.of(name + 2, name).withUntilEmpty(true), job -> job.reject(""))
        .ended()
        .join();
    rejectAll(2);
    awaitLetters(2);
    assertThat(run("queues redrive #").succeeds().out()).startsWith("2 reopened");
    drain(job -> {});
    assertThat(stats().getAccepted()).isEqualTo(2);
    assertThat(run("queues redrive #").succeeds().out()).isEqualTo("no records\n");
  }

  private void awaitLetters(int count) {
    await()
        .until(() ->
            run("queues redrive # --dry-run -o jsonl")
                .succeeds()
                .out()
                .contains("\"left\":" + count + "}"));
  }

  @Test
  void aRedriveThatStoppedAtATrimmedRecordRepeatsNothing() {
    create(DEAD);
    Record first =
        record("k", "a")
            .setTimestampMs(5)
            .addHeaders(Header.newBuilder().setKey("__dlq.errors.group"))
            .build();
    produce(first);
    rejectAll(1);
    run("topics trim # --all --yes").succeeds();
    produce(record("k", "b").build());
    rejectAll(1);
    awaitLetters(2);

    Cli.Run stopped = run("queues redrive #");
    assertThat(stopped.exitCode()).isEqualTo(ExitCode.PARTLY_DONE);
    assertThat(stopped.out() + stopped.err()).contains("1 reopened", "1 left", "add --republish");
    queue.accept(lease().getLease());

    assertThat(run("queues redrive # --republish").succeeds().out()).isEqualTo("1 republished\n");
    assertThat(lease().getRecord()).isEqualTo(first);
  }

  @Test
  void republishesAtOnceEraseNoMark() {
    create(DEAD, "a", "b", "c", "d", "e", "f");
    rejectAll(6);
    run("topics trim # --all --yes").succeeds();
    awaitLetters(6);
    var list = ListDeadLettersRequest.newBuilder().setGroup(name).build();

    var runs =
        client.admin().queues().deadLetters(list).getDeadLettersList().stream()
            .map(letter -> letter.getId().getPartition() + "@" + letter.getId().getOffset())
            .map(letter ->
                CompletableFuture.supplyAsync(
                    () -> run("queues redrive # --republish " + letter),
                    task -> new Thread(task).start()))
            .toList();

    assertThat(runs).hasSize(6).allMatch(one -> one.join().out().equals("1 republished\n"));
    assertThat(client.admin().queues().deadLetters(list).getDeadLettersList()).isEmpty();
    assertThat(stats().getBacklog()).isEqualTo(6);
  }

  @Test
  void redriveWaitsForRoom() {
    create(DEAD + " --max-open 1", "a", "b");
    rejectAll(2);
    awaitLetters(2);
    var redrive =
        CompletableFuture.supplyAsync(
            () -> run("queues redrive #"), task -> new Thread(task).start());
    queue.accept(lease().getLease());
    assertThat(redrive.join().succeeds().out()).startsWith("2 reopened");
    assertThat(lease().getOffset()).isEqualTo(1);
  }

  @Test
  void oldLettersReopenNothingInARecreatedTopic() {
    create(DEAD, "old");
    rejectAll(1);
    awaitLetters(1);
    run("topics delete # --yes").succeeds();
    assertThat(run("queues redrive # --republish").err()).contains("no longer has");
    run("topics create # --partitions 1 --config compaction=on").succeeds();
    produce(record("old", "new").build());
    run("queues alter # --add-topic # --from end").succeeds();
    assertThat(run("queues redrive # --republish").err()).contains("newer value");
    assertThat(run("queues redrive # --skip-gone").succeeds().out()).isEqualTo("1 skipped\n");
    assertThat(stats().getBacklog()).isZero();
  }

  @Test
  void theKeptJobsOfAShareGroupAreListedAndRedriven() {
    create("--max-deliveries 1 --max-open 1", "a", "b", "c");
    var share = UpdateQueueGroupRequest.newBuilder().setGroup(name);
    share.getConfigBuilder().setFollowsSubscriptions(true);
    client.admin().queues().update(share.build());
    IntStream.range(0, 3).forEach(_ -> queue.release(lease().getLease()));
    assertThat(run("queues dead-letters #").succeeds().out()).contains(name + "/0@2");
    awaitLetters(3);

    assertThat(run("queues redrive # #/0@2").succeeds().out()).isEqualTo("1 reopened\n");
    queue.accept(lease().getLease());
    var redrive =
        CompletableFuture.supplyAsync(
            () -> run("queues redrive #"), task -> new Thread(task).start());
    // The job dies again while the redrive waits for room, and is not taken twice.
    queue.release(lease().getLease());
    assertThat(redrive.join().succeeds().out()).isEqualTo("2 reopened\n");
    assertThat(lease().getOffset()).isEqualTo(1);
  }
}
