// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.KeyHash;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import dev.almadia.client.Transaction;
import dev.almadia.v1.AtomicPart;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.Latest;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceAtomicRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TransactionServiceGrpc;
import dev.almadia.v1.WriteOutcome;
import io.grpc.ManagedChannel;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntBinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Commands and clients on real brokers while their topic grows. */
@Tag("integration")
class TopicGrowthTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static final Duration POLL = Duration.ofMillis(20);
  private static final int KEYS = 40;

  private final AlmadiaClient client = CLUSTER.client();

  private static Cli.Run run(String line) {
    return CLUSTER.run(line, "");
  }

  private static void create(String topic) {
    run("topics create " + topic + " --partitions 2 --config dedup.window=1h").succeeds();
    CLUSTER.awaitHealthy();
  }

  /** Returns when all brokers know. */
  private void grow(String topic, int total) {
    client.admin().growTopic(topic, total);
    CLUSTER.awaitHealthy();
    for (String server : CLUSTER.servers().split(",", -1)) {
      try (AlmadiaClient one = CLUSTER.connect(server)) {
        eventually(() -> one.admin().getTopic(topic).getPartitions() == total);
      }
    }
  }

  private static void eventually(Callable<Boolean> holds) {
    await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(holds);
  }

  private static List<Record> records(String prefix) {
    return IntStream.range(0, KEYS)
        .mapToObj(i -> ByteString.copyFromUtf8(prefix + i))
        .map(key -> Record.newBuilder().setKey(key).setRecordId(key).build())
        .toList();
  }

  private static ProduceRequest.Builder batch(String topic, String prefix) {
    return batch(topic, records(prefix));
  }

  private static ProduceRequest.Builder batch(String topic, List<Record> records) {
    return ProduceRequest.newBuilder()
        .setTopic(topic)
        .setBatch(
            RecordBatch.newBuilder().setRecords(RecordSet.newBuilder().addAllRecords(records)));
  }

  private static List<Acknowledged> send(Producer producer, String prefix) {
    var sent = records(prefix).stream().map(producer::send).toList();
    return sent.stream().map(CompletableFuture::join).toList();
  }

  private List<Long> ends(String topic) {
    return client
        .admin()
        .resolveOffsets(
            topic, List.of(), Position.newBuilder().setLatest(Latest.getDefaultInstance()).build())
        .stream()
        .map(ResolvedOffset::getOffset)
        .toList();
  }

  private long stored(String topic) {
    return ends(topic).stream().mapToLong(Long::longValue).sum();
  }

  @Test
  void aGrowthWarnsOfRecordIds() {
    String grow = "topics alter warned --partitions 2 --dry-run";
    run("topics create warned --partitions 1").succeeds();
    assertThat(run(grow).succeeds().err()).doesNotContain("record id");
    run("topics alter warned --config dedup.window=1h").succeeds();

    assertThat(run(grow).succeeds().err()).contains("record id again");
  }

  @Test
  void thePlanNamesMovingKeysAndWaitsForGroups() {
    create("plan");
    client.produce(batch("plan", "a").setPartition(0).build());
    var offset =
        PartitionOffset.newBuilder().setSource(TopicPartition.newBuilder().setTopic("plan"));
    client.admin().groups().commit("slow", List.of(offset.setOffset(10).build()));
    String alter = "topics alter plan --partitions ";

    assertThat(run(alter + "4 --dry-run").succeeds().err())
        .contains(
            "50% of the keys move", "'slow' has not read up to 30 records", "--wait-for-groups");
    assertThat(run(alter + "4").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run(alter + "4 --yes --wait-for-groups --wait-at-most 1ms").exitCode())
        .isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(run(alter + "1 --yes").err()).contains("cannot shrink");
    assertThat(run(alter + "20000 --yes").err()).contains("PARTITION_LIMIT");
    assertThatThrownBy(() -> client.admin().growTopic(".groups", 17))
        .isInstanceOf(AlmadiaException.class);
    assertThat(ends("plan")).hasSize(2);

    client.admin().groups().commit("slow", List.of(offset.setOffset(KEYS).build()));
    assertThat(run(alter + "4 --yes --wait-for-groups").succeeds().err())
        .contains("added 2 partitions");
    assertThat(run(alter + "4").succeeds().err()).contains("already");
  }

  @Test
  void resendsAreRecognizedAcrossTwoGrowths() {
    create("resent");
    List<ProduceRequest> sent = new ArrayList<>();
    for (int round = 0; round < 3; round++) {
      grow("resent", 2 + round);
      sent.add(batch("resent", "id" + round).build());
      sent.add(
          batch("resent", "seq" + round)
              .setProducerId("p")
              .setFirstSequence(1 + round * KEYS)
              .build());

      sent.forEach(client::produce);

      assertThat(stored("resent")).isEqualTo((long) KEYS * sent.size());
      assertThat(ends("resent")).doesNotContain(0L);
    }
  }

  @Test
  void aProducerThatHashesKeysItselfFindsItsRecordIds() {
    create("direct");
    try (Producer producer =
        client.producer(
            "direct", ProducerOptions.defaults().withoutIdempotence().withDirect(true))) {
      send(producer, "a");
      grow("direct", 3);
      assertThat(send(producer, "b")).extracting(Acknowledged::partition).contains(2);
      assertThat(send(producer, "a")).allMatch(Acknowledged::duplicate);
    }
  }

  @Test
  void aWriterThatNamesTheKeysPartitionFindsItsRecordIds() {
    create("named");
    client.produce(batch("named", "a").build());
    grow("named", 3);
    List<Record> moved =
        Stream.concat(records("a").stream(), records("b").stream())
            .filter(record -> KeyHash.partition(record.getKey(), 3) == 2)
            .toList();
    long fresh = moved.stream().filter(records("b")::contains).count();

    assertThat(client.produce(batch("named", moved).setPartition(2).build()).getResultsList())
        .extracting(PartitionResult::getOutcome)
        .containsExactly(
            WriteOutcome.WRITE_OUTCOME_DUPLICATE,
            WriteOutcome.WRITE_OUTCOME_DUPLICATE,
            WriteOutcome.WRITE_OUTCOME_APPLIED);
    assertThat(stored("named")).isEqualTo(KEYS + fresh);

    client.produce(batch("named", "a").setPartition(2).build());
    assertThat(ends("named").get(2))
        .as("not placed by key, so not looked up")
        .isEqualTo(KEYS + fresh);
  }

  @Test
  void aNumberedResendMayHaveOtherBoundaries() {
    create("cut");
    IntBinaryOperator write =
        (from, to) ->
            client
                .produce(
                    batch("cut", records("a").subList(from, to))
                        .setProducerId("p")
                        .setFirstSequence(from + 1)
                        .build())
                .getResultsList()
                .stream()
                .filter(result -> !result.hasFailure())
                .mapToInt(PartitionResult::getRecordCount)
                .sum();
    assertThat(write.applyAsInt(0, 1)).isEqualTo(1);
    grow("cut", 3);
    assertThat(write.applyAsInt(0, 20)).isEqualTo(20);
    grow("cut", 4);

    for (int from : List.of(0, 1, 20, 30)) {
      assertThat(write.applyAsInt(from, KEYS)).isEqualTo(KEYS - from);
      assertThat(stored("cut")).isEqualTo(KEYS);
    }
  }

  @Test
  void aRepeatedAtomicWriteNamesItsFirstPartitions() {
    create("atomic");
    grow("atomic", 3);
    ManagedChannel channel = AlmadiaClient.openChannel(CLUSTER.options().build());
    try {
      var service = TransactionServiceGrpc.newBlockingStub(channel);
      var request =
          ProduceAtomicRequest.newBuilder()
              .setTransaction(
                  service
                      .beginTransaction(BeginTransactionRequest.getDefaultInstance())
                      .getTransaction())
              .addParts(
                  AtomicPart.newBuilder()
                      .setTopic("atomic")
                      .setBatch(batch("atomic", "a").getBatch()));
      var first = service.produceAtomic(request.build()).getRecordsList();
      grow("atomic", 4);

      assertThat(service.produceAtomic(request.build()).getRecordsList())
          .hasSize(3)
          .zipSatisfy(
              first,
              (again, original) ->
                  assertThat(again)
                      .isIn(original, original.toBuilder().setFirstOffset(-1).build()));
      assertThatThrownBy(() -> service.produceAtomic(request.addParts(request.getParts(0)).build()))
          .hasMessageContaining("already committed");
      assertThat(stored("atomic")).isEqualTo(KEYS);
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void thePlanWarnsOfAGroupAtItsLimit() {
    var groups = List.of(GroupSummary.newBuilder().setGroup("wide").setPartitions(19_999).build());

    assertThat(PartitionGrowth.limitWarnings(groups, 1)).isEmpty();
    assertThat(PartitionGrowth.limitWarnings(groups, 2))
        .singleElement()
        .asString()
        .contains("'wide'", "20000");
  }

  @Test
  void runningProducersAndTransactionsUseTheNewPartitions() {
    create("live");
    try (Producer unnamed = client.producer("live", ProducerOptions.defaults());
        Producer named = client.producer("live", ProducerOptions.defaults().withProducerId("p"))) {
      send(unnamed, "a");
      send(named, "a");
      transact("live");

      grow("live", 3);

      eventually(() -> {
        transact("live");
        return ends("live").get(2) > 0;
      });
      for (Producer producer : List.of(unnamed, named)) {
        eventually(() -> send(producer, "b").stream().anyMatch(ack -> ack.partition() == 2));
      }
    }
  }

  private void transact(String topic) {
    try (Transaction transaction = client.transaction()) {
      records("t").forEach(record -> transaction.send(topic, record));
      transaction.commit();
    }
  }

  @Test
  void aFencedInstanceStaysFencedInNewPartitions() {
    create("fenced");
    try (Producer successor =
        client.producer("fenced", ProducerOptions.defaults().withProducerId("p"))) {
      send(successor, "a");
    }
    grow("fenced", 3);

    assertThatThrownBy(() ->
            client.produce(
                batch("fenced", "z")
                    .setPartition(2)
                    .setProducerId("p")
                    .setFirstSequence(1)
                    .build()))
        .isInstanceOfSatisfying(
            AlmadiaException.class, e -> assertThat(e.reason()).isEqualTo("PRODUCER_FENCED"));
  }

  @Test
  void aResumedImportKeepsItsPartitions() {
    create("import");
    for (int round = 1; round <= 3; round++) {
      String input =
          IntStream.range(0, round * KEYS).mapToObj(i -> i + ":x\n").collect(Collectors.joining());
      CLUSTER.run("produce import --key-separator : --idempotent day --resume", input).succeeds();
      grow("import", 2 + round);
    }

    assertThat(stored("import")).isEqualTo(3 * KEYS);
    assertThat(ends("import")).endsWith(0L, 0L, 0L);
  }

  @Test
  void readersThatStartedAtTheEndReadANewPartitionFromItsBeginning() throws Exception {
    create("read");
    var latest =
        ConsumerOptions.of("late", "read")
            .withInitialPosition(
                Position.newBuilder().setLatest(Latest.getDefaultInstance()).build());
    try (GroupConsumer first = client.consumer(latest)) {
      eventually(() -> first.poll(POLL).isEmpty() && first.assignment().size() == 2);
    }
    try (Subscription all =
        client
            .subscribe(
                "read",
                List.of(new Stretch(0, 0, Stretch.NO_END), new Stretch(1, 0, Stretch.NO_END)))
            .followGrowth()) {
      grow("read", 3);
      client.produce(batch("read", "a").setPartition(2).build());

      eventually(() -> {
        Subscription.Chunk chunk = all.poll(POLL);
        return chunk != null && chunk.records().size() == KEYS;
      });
    }
    try (GroupConsumer second = client.consumer(latest)) {
      eventually(() ->
          second.poll(POLL).stream().anyMatch(one -> one.partition() == 2 && one.offset() == 0));
      grow("read", 4);
      client.produce(batch("read", "b").setPartition(3).build());
      eventually(() ->
          second.poll(POLL).stream().anyMatch(one -> one.partition() == 3 && one.offset() == 0));
    }
  }

  @Test
  void anHttpCursorFromBeforeAGrowthMissesNothing() throws Exception {
    create("web");
    grow("web", 3);
    client.produce(batch("web", "early").setPartition(2).build());
    URI uri =
        URI.create(
            "http://"
                + client.admin().listBrokers().get(0).getHttpEndpoint()
                + "/v1/topics/web/records?from=end&offsets=0:0,1:0&follow");

    try (Stream<String> lines =
        HttpClient.newHttpClient()
            .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofLines())
            .body()) {
      grow("web", 4);
      client.produce(batch("web", "late").setPartition(3).build());

      assertThat(lines.filter(line -> line.contains("early0") || line.contains("late0")).limit(2))
          .hasSize(2);
    }
  }
}
