// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.http.RawHttp.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Queues over HTTP. The API of broker 2 is read-only. */
@Tag("integration")
class QueueRoutesTest {
  @TempDir static Path folder;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = new TestCluster(folder, 3).with(2, "http-api", "read").startAll();
    cluster.awaitSettled();
    queue("idle", "");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static Response call(int broker, String line, String body, String... headers)
      throws IOException {
    return RawHttp.call(
        cluster.broker(broker).httpPort(), line, ByteString.copyFromUtf8(body), headers);
  }

  private static Response post(String target) throws IOException {
    return call(1, "POST " + target, "");
  }

  /** The request is JSON that needs no quotes. */
  private static JsonObject rpc(String method, String request) throws IOException {
    Response response =
        call(
            1,
            "POST /almadia.v1." + method,
            JsonParser.parseString(request).toString(),
            RawHttp.JSON);
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response.json();
  }

  /**
   * Creates a topic with these values and a group of the same name, and returns the queue's path.
   */
  private static String queue(String name, String config, String... values) throws IOException {
    cluster.createTopic(name, 1);
    for (String value : values) {
      assertThat(call(1, "POST /v1/topics/" + name + "/records?key=%FF", value).status())
          .isEqualTo(200);
    }
    rpc(
        "QueueService/CreateQueueGroup",
        "{group:%s,topics:[%s],config:{leaseMs:3600000%s}}".formatted(name, name, config));
    return "/v1/topics/" + name + "/queues/" + name;
  }

  /** Leases one record, and returns the path of its lease. */
  private static String lease(String queue) throws IOException {
    String line = post(queue + "/receive?wait=30s").lines().get(0);
    assertThat(line).contains("\"lease\"");
    return queue
        + "/leases/"
        + JsonParser.parseString(line).getAsJsonObject().get("lease").getAsString();
  }

  @Test
  void leasedRecordsLookLikeReadOnes() throws Exception {
    List<String> leased =
        post(queue("same", "", "a", "é\n", "c") + "/receive?count=2&wait=30s").lines();

    List<String> read = call(1, "GET /v1/topics/same/records", "").lines();
    assertThat(leased)
        .map(line -> line.replaceFirst(",\"lease\":\"[^\"]+\",\"deliveryCount\":1", ""))
        .containsExactly(read.get(0), read.get(1), "{\"end\":{\"leaseMs\":3600000}}");
  }

  @Test
  void anAcceptOnAnyBrokerEndsTheLease() throws Exception {
    String queue = queue("accepted", "", "a");
    String lease = lease(queue);

    assertThat(post(lease + "/renew").status()).isEqualTo(200);
    assertThat(call(3, "POST " + lease + "/accept", "").lines())
        .containsExactly("{\"outcome\":\"APPLIED\"}");

    assertThat(post(lease + "/accept").text()).contains("DUPLICATE");
    Response late = post(lease + "/renew");
    assertThat(late.status() + late.text()).startsWith("409").contains("LEASE_LOST");
    assertThat(post(queue + "/receive").lines())
        .containsExactly("{\"end\":{\"emptyReason\":\"CAUGHT_UP\"}}");
  }

  @Test
  void delayAndReasonReachTheQueue() throws Exception {
    cluster.createTopic("dead", 1);
    String queue = queue("failing", ",backoffMinMs:3600000,deadLetterTopic:dead", "a");

    post(lease(queue) + "/return");
    post(lease(queue) + "/release?delay=1ms");
    post(lease(queue) + "/reject?reason=no+address");

    assertThat(call(1, "GET /v1/topics/dead/records?follow&count=1", "").text())
        .contains("no address")
        .containsPattern("delivery.count[^0-9]+2\"");
  }

  @Test
  void aWorkerPostponesAndGetsAnIsolatedJobOnlyWhenIdle() throws Exception {
    String queue = queue("last", ",maxDeliveries:3", "a");
    rpc("QueueService/UpdateQueueGroup", "{group:last,config:{leaseMs:1000}}");
    lease(queue);
    rpc("QueueService/UpdateQueueGroup", "{group:last,config:{leaseMs:3600000}}");
    post(lease(queue) + "/postpone?delay=1ms");
    post(lease(queue) + "/release?delay=0&reason=" + "x".repeat(1_001));

    assertThat(post(queue + "/receive?worker=ann&busy").text()).contains("LAST_DELIVERY");
    assertThat(post(queue + "/receive?worker=ann").text())
        .contains("\"lastDelivery\":true,\"isolated\":true");
    assertThat(rpc("QueueService/ListJobs", "{group:last,topic:last}").toString())
        .contains("\"holder\":\"ann\"", "\"" + "x".repeat(1_000) + "\"");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClosedLongPollTakesNoJob(boolean isRpc) throws Exception {
    String name = "left-" + isRpc;
    String queue = queue(name, ",maxDeliveries:1");
    try (RawHttp worker = new RawHttp(cluster.broker(1).httpPort())) {
      if (isRpc) {
        String request = "{group:%s,topic:%s,worker:ann,maxWaitMs:30000}".formatted(name, name);
        worker.request(
            "POST /almadia.v1.QueueService/Receive",
            ByteString.copyFromUtf8(JsonParser.parseString(request).toString()),
            RawHttp.JSON);
      } else {
        worker.request("POST " + queue + "/receive?wait=30s&worker=ann", ByteString.EMPTY);
      }
      await()
          .until(() ->
              rpc("QueueService/GetQueueGroup", "{group:" + name + "}")
                  .toString()
                  .contains("\"ann\""));

      // The broker cannot tell this from a close, and the test sees when it has ended the request.
      assertThat(worker.endOutput().rest()).isEmpty();
    }
    call(1, "POST /v1/topics/" + name + "/records", "a");

    assertThat(post(lease(queue) + "/accept").text()).contains("APPLIED");
  }

  @Test
  void aLongReasonLeavesRoomForTheRecordInItsDeadLetter() throws Exception {
    rpc(
        "TopicService/CreateTopic",
        "{topic:{topic:small,partitions:1,config:{maxBatchBytes:1024}}}");
    String queue = queue("wordy", ",deadLetterTopic:small", "kept");

    post(lease(queue) + "/reject?reason=" + "x".repeat(1_000));

    assertThat(call(1, "GET /v1/topics/small/records?follow&count=1", "").text())
        .contains("kept", "x".repeat(200));
  }

  @Test
  void compactionOfJobsOrDeadLettersIsAnAdvisory() throws Exception {
    cluster.createTopic("letters", 1);
    queue("keyed", ",deadLetterTopic:letters");
    assertThat(advisories()).doesNotContain("QUEUE_COMPACTED");

    assertThat(setCompaction("keyed", "ON").get("warnings").toString()).contains("unfinished jobs");
    setCompaction("letters", "ON");

    await()
        .untilAsserted(() ->
            assertThat(advisories())
                .contains(
                    "topics/keyed/queues/keyed",
                    "'keyed' removes an unfinished job",
                    "'letters' removes a dead letter"));

    // The group does not write to a later topic of that name.
    rpc("TopicService/DeleteTopic", "{topic:letters}");
    cluster.createTopic("letters", 1);
    setCompaction("letters", "ON");
    assertThat(setCompaction("keyed", "OFF").has("warnings")).isFalse();

    await().untilAsserted(() -> assertThat(advisories()).doesNotContain("QUEUE_COMPACTED"));
  }

  private static JsonObject setCompaction(String topic, String value) throws IOException {
    return rpc(
        "TopicService/UpdateTopic",
        "{topic:{topic:%s,config:{compaction:COMPACTION_%s}},updateMask:config.compaction}"
            .formatted(topic, value));
  }

  private static String advisories() throws IOException {
    return String.valueOf(
        rpc("ClusterService/GetClusterHealth", "{allChecks:true}").get("advisories"));
  }

  @Test
  void theOpenLimitIsExplainedAndLeavesTheClusterHealthy() throws Exception {
    String queue = queue("full", ",maxOpen:1", "a", "b");

    lease(queue);

    assertThat(post(queue + "/receive").text())
        .contains("\"emptyReason\":\"OPEN_LIMIT\",\"advice\":\"");
    await()
        .untilAsserted(() -> {
          JsonObject health = rpc("ClusterService/GetClusterHealth", "{allChecks:true}");
          assertThat(String.valueOf(health.remove("advisories")))
              .contains("QUEUE_OPEN_LIMIT", "topics/full/queues/full");
          assertThat(health.toString()).contains("\"healthy\":true").doesNotContain("QUEUE_");
        });
  }

  @Test
  void aLossHasItsOwnLine() throws Exception {
    String queue = queue("trimmed", "", "a", "b");

    rpc("TopicService/TrimPartition", "{topic:trimmed,beforeOffset:1}");

    assertThat(post(queue + "/receive?wait=30s").lines())
        .startsWith(
            "{\"dataLoss\":{\"partition\":0,\"fromOffset\":0,\"nextOffset\":1,\"lostRecords\":1}}");
  }

  @Test
  void theNameOfAGroupTakesEscapes() throws Exception {
    rpc("QueueService/CreateQueueGroup", "{group:'a/b+ é',topics:[idle],config:{paused:true}}");

    assertThat(post("/v1/topics/idle/queues/a%2Fb+%20%C3%A9/receive").text()).contains("PAUSED");
  }

  @ParameterizedTest
  @CsvSource({
    "idle/receive?count=1001, 400, from 1 to 1000",
    "idle/receive?wait=20, 400, such as 500ms",
    "idle/receive?wait=1m, 400, at most 30s",
    "idle/receive?follow, 400, one of count",
    "idle/receive?partition=1, 404, PARTITION_NOT_FOUND",
    "idle/leases/x/accept, 400, INVALID_ARGUMENT",
    "idle/leases/x/accept?delay=1s, 400, takes none",
    "idle/leases/x/release?delay=8d, 400, at most 7d",
    "idle/leases/x/postpone, 400, delay=5m",
    "idle/leases/x/ack, 404, return or postpone",
    "100%/receive, 400, %25",
    "%FF/receive, 400, UTF-8",
    "nobody/receive, 404, QUEUE_NOT_FOUND"
  })
  void aWrongRequestIsExplained(String target, String status, String advice) throws Exception {
    Response response = post("/v1/topics/idle/queues/" + target);

    assertThat(response.status() + response.text()).startsWith(status).contains(advice);
  }

  @ParameterizedTest
  @ValueSource(strings = {"receive", "leases/x/reject"})
  void onlyAnEmptyPostWithTheRightToChangePasses(String route) throws Exception {
    String path = " /v1/topics/idle/queues/idle/" + route;

    assertThat(call(1, "GET" + path, "").status()).isEqualTo(405);
    assertThat(call(1, "POST" + path, "reason=x").text()).contains("must be empty");
    assertThat(call(2, "POST" + path, "").text()).contains("HTTP_ACCESS_DENIED", "http-api");
    assertThat(call(1, "POST" + path, "", "origin: https://other.example").text())
        .contains("HTTP_ACCESS_DENIED", "http-origins");
  }
}
