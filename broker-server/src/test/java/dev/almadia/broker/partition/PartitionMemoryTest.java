// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.partition.core.transaction.Outcomes;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two teams on three brokers with small bounds. One administrator creates all topics. */
@Tag("integration")
class PartitionMemoryTest {
  private static final String RECORD = " batch {records {records {value: 'v'}}}";
  private static final int PARTITIONS = 8;
  private static TestCluster cluster;
  private static Channel large;
  private static Channel small;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster =
        new TestCluster(folder, 3)
            .with("producer-memory-bytes", "1048576")
            .with("transaction-memory-bytes", "1048576")
            .secured()
            .startAll();
    large = team("large");
    small = team("small");
    create("other", 1, "");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aTeamWithTooManyNamesIsRefusedAloneAlsoAfterARestart() throws Exception {
    create("names", PARTITIONS, "");
    String known = "topic: 'names' partition: 0 producer_id: 'known' first_sequence: ";
    ok(large, "Produce", known + 1 + RECORD);

    String refusal =
        untilRefused("OpenProducer", i -> "topic: 'names' producer_id: '%0100d'".formatted(i));

    assertThat(refusal).startsWith("PRODUCER_LIMIT").contains("key:large", "producer-memory-bytes");
    await()
        .until(
            () -> ok(cluster.channel(1), "GetClusterHealth", ""),
            health ->
                health.contains("requests were refused") && health.contains("producers prune"));
    ok(large, "OpenProducer", "topic: 'names' producer_id: '~unnamed'");
    assertThat(ok(large, "Produce", known + 1 + RECORD)).contains("DUPLICATE");
    ok(large, "Produce", known + 2 + RECORD);
    ok(large, "Produce", "topic: 'names'" + RECORD);
    ok(small, "OpenProducer", "topic: 'other' producer_id: 'new'");
    cluster.stop(3);
    cluster.start(3);
    cluster.awaitSettled();
    awaitHeld(Bound.PRODUCERS, bytes -> bytes > 800_000);
    ok(small, "OpenProducer", "topic: 'other' producer_id: 'newer'");
    ok(cluster.channel(1), "DeleteTopic", "topic: 'names'");
    awaitHeld(Bound.PRODUCERS, bytes -> bytes == 0);
  }

  @Test
  void shortLivedProducersAreNeverRefusedAndDisplaceOnlyTheirTeamsIdleOnes() {
    create("runs", PARTITIONS, "");
    ok(small, "OpenProducer", "topic: 'other' producer_id: '~idle'");

    // The bound holds 500 of them, and a full table 1,000.
    for (int i = 0; i < 900; i++) {
      ok(large, "OpenProducer", "topic: 'runs' producer_id: '~%0100d'".formatted(i));
    }

    for (int id : cluster.running()) {
      MemoryBounds memory = cluster.runningBroker(id).memory();
      await().until(() -> !memory.isAlmostExhausted(Bound.PRODUCERS));
    }
    assertThat(ok(large, "GetProducer", "topic: 'runs' producer_id: '~%0100d'".formatted(0)))
        .doesNotContain("positions");
    assertThat(ok(small, "GetProducer", "topic: 'other' producer_id: '~idle'"))
        .contains("positions");
    ok(cluster.channel(1), "DeleteTopic", "topic: 'runs'");
    awaitHeld(Bound.PRODUCERS, bytes -> bytes == 0);
  }

  @Test
  void aShorterWindowFreesIdsWithoutAWrite() {
    create("ids", 1, "dedup_window_ms: 3600000");

    assertThat(untilRefused("Produce", PartitionMemoryTest::withIds))
        .startsWith("RECORD_ID_LIMIT")
        .contains("producer-memory-bytes");

    assertThat(ok(large, "Produce", withIds(0))).contains("DUPLICATE");
    awaitHeld(Bound.PRODUCERS, bytes -> bytes > 0);
    ok(
        cluster.channel(1),
        "UpdateTopic",
        "topic {topic: 'ids' config {dedup_window_ms: 1000}} update_mask {paths: 'config.dedup_window_ms'}");
    awaitHeld(Bound.PRODUCERS, bytes -> bytes == 0);
  }

  @Test
  void aTeamThatStagesTooMuchIsRefusedAloneAndCanAbort() {
    create("staged", 1, "");
    String open = begin(large, "staged");
    String empty = begin(large, "staged");
    ok(large, "Produce", "topic: 'staged' " + open + RECORD);
    try (var elsewhere =
            cluster.runningBroker(1).memory().of(Bound.TRANSACTIONS).open("key:large");
        var second = cluster.runningBroker(2).memory().of(Bound.TRANSACTIONS).open("key:large");
        var third = cluster.runningBroker(3).memory().of(Bound.TRANSACTIONS).open("key:large")) {
      List.of(elsewhere, second, third).forEach(holding -> holding.set(910_000));

      assertThat(untilRefused("Produce", i -> "topic: 'staged' " + open + RECORD))
          .startsWith("TRANSACTION_LIMIT")
          .contains("transaction-memory-bytes");

      ok(small, "Produce", "topic: 'other' " + begin(small, "other") + RECORD);
      ok(large, "AbortTransaction", empty);
      ok(large, "AbortTransaction", open);
    }
    awaitHeld(Bound.TRANSACTIONS, bytes -> bytes == 2 * Outcomes.OUTCOME_BYTES);
  }

  private static String begin(Channel team, String topic) {
    var request = BeginTransactionRequest.newBuilder().setTimeoutMs(900_000);
    request.getOnlyBuilder().setTopic(topic);
    return "transaction: '"
        + TextFormat.escapeBytes(
            TransactionServiceGrpc.newBlockingStub(team)
                .beginTransaction(request.build())
                .getTransaction())
        + "'";
  }

  private static String withIds(int batch) {
    return IntStream.range(0, 2000)
        .mapToObj(i -> "records {record_id: '" + batch + "-" + i + "'}")
        .collect(Collectors.joining(" ", "topic: 'ids' partition: 0 batch {records {", "}}"));
  }

  private static String untilRefused(String rpc, IntFunction<String> request) {
    return IntStream.range(0, 1_200)
        .mapToObj(i -> new TextCall(large, rpc, request.apply(i)).first())
        .filter(answer -> !answer.startsWith("OK"))
        .findFirst()
        .orElseThrow();
  }

  /** Also waits until no broker goes by an older report of another. */
  private static void awaitHeld(Bound bound, LongPredicate expected) {
    for (int id : cluster.running()) {
      MemoryBounds memory = cluster.runningBroker(id).memory();
      await().until(() -> memory.of(bound).heldBy("key:large"), expected::test);
      if (expected.test(0)) {
        await()
            .until(() ->
                !memory
                    .checkGrowth(bound, "key:large", 800_000, ErrorReason.ERROR_REASON_THROTTLED)
                    .isRefused());
      }
    }
  }

  private static void create(String topic, int partitions, String config) {
    ok(
        cluster.channel(1),
        "CreateTopic",
        "topic {topic: '%s' partitions: %d replication_factor: 3 config {%s}}"
            .formatted(topic, partitions, config));
    cluster.awaitSettled();
  }

  private static Channel team(String name) {
    String token =
        cluster
            .confirmed(
                AccessServiceGrpc.newBlockingStub(cluster.channel(1))
                    .createApiKey(CreateApiKeyRequest.newBuilder().setName(name).build()))
            .getToken();
    ok(
        cluster.channel(1),
        "GrantRole",
        "binding {principal: 'key:%s' role: ACCESS_ROLE_OWNER topic_patterns: '*' group_patterns: '*' producer_patterns: '*'}"
            .formatted(name));
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
    return ClientInterceptors.intercept(
        cluster.channel(2, cluster.certificates().anonymous()),
        MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static String ok(Channel channel, String rpc, String request) {
    String answer = new TextCall(channel, rpc, request).first();
    assertThat(answer).startsWith("OK");
    return answer;
  }
}
