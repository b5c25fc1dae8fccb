// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.internal.v1.AppendSchemaLogRequest;
import dev.almadia.internal.v1.ReadSchemaLogRequest;
import dev.almadia.internal.v1.SchemaLogPosition;
import dev.almadia.internal.v1.SchemaLogServiceGrpc;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.SchemaType;
import io.grpc.InsecureChannelCredentials;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The topic .schemas on real brokers. The simulator's scenario schemas adds the faults. */
@Tag("integration")
class SchemaLogTest {
  @TempDir Path folder;

  private static String call(TestCluster cluster, int broker, String rpc, String request) {
    return new TextCall(cluster.channel(broker), rpc, request).first();
  }

  private static TextCall startChange(TestCluster cluster, int broker, String subject) {
    return new TextCall(
        cluster.channel(broker),
        "UpdateSubjectConfig",
        "config { subject: '" + subject + "' compatibility: COMPATIBILITY_FULL }");
  }

  /** Repeats the change while a leader is missing. */
  private static void change(TestCluster cluster, int broker, String subject) {
    await().until(() -> startChange(cluster, broker, subject).first().startsWith("OK"));
  }

  private static String read(TestCluster cluster, int broker, String subject) {
    return call(cluster, broker, "GetSubjectConfig", "subject: '" + subject + "'");
  }

  private static TopicImage topic(TestCluster cluster, int broker) {
    return cluster.runningBroker(broker).image().topic(TopicNames.SCHEMAS);
  }

  private static long raftGroup(TestCluster cluster) {
    return topic(cluster, cluster.running().get(0)).partitions().get(0).raftGroupId();
  }

  private static int leader(TestCluster cluster) {
    cluster.awaitSettled();
    return cluster
        .runningBroker(cluster.running().get(0))
        .router()
        .leaderOf(raftGroup(cluster))
        .brokerId();
  }

  private static double gauge(TestCluster cluster, int broker, String name) {
    return cluster.runningBroker(broker).meters().get(name).gauge().value();
  }

  /** Appends rows as another broker would. */
  private static void append(TestCluster cluster, List<Record> rows) {
    int leader = leader(cluster);
    var log =
        SchemaLogServiceGrpc.newBlockingStub(
                cluster.channelToPort(
                    cluster.broker(leader).internalPort(), InsecureChannelCredentials.create()))
            .withDeadlineAfter(HANG);
    var start = SchemaLogPosition.newBuilder().setGroupId(raftGroup(cluster));
    var page = log.readSchemaLog(ReadSchemaLogRequest.newBuilder().setFrom(start).build());
    log.appendSchemaLog(
        AppendSchemaLogRequest.newBuilder()
            .setExpected(start.setTerm(page.getTerm()).setOffset(page.getHighWatermark()))
            .setRecords(RecordSet.newBuilder().addAllRecords(rows).build().toByteString())
            .build());
  }

  private static Record schemaRow(int id, int textBytes) {
    StoredSchema schema =
        StoredSchema.newBuilder()
            .setId(id)
            .setType(SchemaType.SCHEMA_TYPE_JSON)
            .setIdentity(ByteString.copyFromUtf8("%032d".formatted(id)))
            .setGuid(ByteString.copyFromUtf8("%016d".formatted(id)))
            .setText(ByteString.copyFromUtf8(" ".repeat(textBytes) + "{}"))
            .build();
    return Record.newBuilder()
        .setKey(ByteString.copyFromUtf8("schema/" + id))
        .setValue(schema.toByteString())
        .build();
  }

  @Test
  void everyBrokerHasEveryAcknowledgedChangeOrRefusesToAnswer() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      assertThat(read(cluster, 2, "s")).startsWith("OK").doesNotContain("FULL");
      assertThat(topic(cluster, 2)).as("a read creates nothing").isNull();

      // The first changes race for the topic, and all for its end.
      List<TextCall> changes = new ArrayList<>();
      for (int number = 0; number < 30; number++) {
        changes.add(startChange(cluster, 1 + number % 3, "s" + number));
      }
      for (int number = 0; number < changes.size(); number++) {
        if (!changes.get(number).first().startsWith("OK")) {
          change(cluster, 1, "s" + number);
        }
        assertThat(read(cluster, 1 + (number + 1) % 3, "s" + number)).contains("FULL");
      }
      assertThat(topic(cluster, 1).replicationFactor()).isEqualTo(3);

      // Brokers follow a large batch without being asked.
      List<Record> rows = new ArrayList<>();
      for (int id = 1; id <= 9; id++) {
        rows.add(schemaRow(id, 1_100_000));
      }
      append(cluster, rows);
      change(cluster, 1, "after");
      for (int broker : cluster.running()) {
        await().until(() -> gauge(cluster, broker, "almadia.schemas") == 9);
      }

      int first = leader(cluster);
      cluster.kill(first);
      int survivor = cluster.running().get(0);
      change(cluster, survivor, "late");
      cluster.start(first);
      await().until(() -> gauge(cluster, first, "almadia.schemas") == 9);
      cluster.awaitReady();
      assertThat(read(cluster, first, "late")).contains("FULL");

      cluster.running().stream().filter(id -> id != survivor).forEach(cluster::kill);
      await().until(() -> cluster.runningBroker(survivor).isCutOff());
      assertThat(read(cluster, survivor, "late")).startsWith("NO_LEADER");
      assertThat(startChange(cluster, survivor, "lost").first()).startsWith("NO_LEADER");
      assertThat(call(cluster, survivor, "GetSchema", "id: 99")).startsWith("NO_LEADER");
      assertThat(call(cluster, survivor, "GetSchema", "id: 9")).startsWith("OK");
    }
  }

  @Test
  void noClientChangesOrReadsTheTopicAndAnUnknownRowStopsOnlyTheRegistry() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      change(cluster, 1, "s");
      String name = "topic: '.schemas' ";
      String batch = "batch { records { records { key: 'max-id' value: '' } } }";
      Map<String, String> refused =
          Map.ofEntries(
              Map.entry("Produce", name + "partition: 0 " + batch),
              Map.entry("ProduceStream", "open { " + name + "}"),
              Map.entry("ProduceAtomic", "parts { " + name + "partition: 0 " + batch + "}"),
              Map.entry("BeginTransaction", "only { " + name + "}"),
              Map.entry("OpenProducer", name + "producer_id: 'p'"),
              Map.entry("Fetch", name + "position { offset: 0 }"),
              Map.entry("GetLatest", name + "key: 'max-id'"),
              Map.entry("TrimPartition", name + "before_offset: 1"),
              Map.entry("CompactPartition", name),
              Map.entry("CreateTopic", "topic { " + name + "partitions: 1 }"),
              Map.entry("UpdateTopic", "topic { " + name + "} update_mask { paths: 'config' }"),
              Map.entry("DeleteTopic", name));
      GroupView before = cluster.runningBroker(1).raft().view(raftGroup(cluster));
      refused.forEach((rpc, request) ->
          assertThat(call(cluster, 1, rpc, request)).as(rpc).startsWith("INVALID_ARGUMENT"));
      assertThat(cluster.runningBroker(1).raft().view(raftGroup(cluster)).lastIndex())
          .isEqualTo(before.lastIndex());
      assertThat(BrokerClusterTest.topicNames(cluster.channel(1))).isEmpty();
      assertThat(call(cluster, 1, "ListPartitions", "")).contains(".schemas");

      append(cluster, List.of(Record.newBuilder().setKey(ByteString.copyFromUtf8("x/1")).build()));

      assertThat(read(cluster, 1, "s"))
          .startsWith("DATA_CORRUPTION")
          .contains("unknown row 'x/1'", "newer version");
      assertThat(startChange(cluster, 1, "t").first()).startsWith("DATA_CORRUPTION");
      cluster.createTopic("orders", 1);
      assertThat(BrokerClusterTest.produce(cluster.channel(1), "orders", 0, "v")).isZero();
    }
  }

  @Test
  void theTopicGetsThreeReplicasAndThenSleeps() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      change(cluster, 1, "s");

      cluster.join(2, Map.of());
      cluster.join(3, Map.of());

      await().until(() -> topic(cluster, 1).partitions().get(0).replicas().size() == 3);
      await().until(() -> read(cluster, 3, "s").contains("FULL"));
      await()
          .until(() ->
              cluster
                  .runningBroker(1)
                  .meters()
                  .get("almadia.shard.sleeping.groups")
                  .gauges()
                  .stream()
                  .anyMatch(gauge -> gauge.value() > 0));
    }
  }
}
