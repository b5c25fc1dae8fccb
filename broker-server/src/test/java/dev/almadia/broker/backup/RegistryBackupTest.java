// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.StoreAddress;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.UnsafeRecoverRequest;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real brokers save their schemas, and lose them. */
@Tag("integration")
class RegistryBackupTest {
  @TempDir Path folder;

  /** A broker that runs. */
  private ManagedChannel channel;

  private String clusterId;

  private TestCluster start(String name, int brokers) throws Exception {
    TestCluster cluster =
        new TestCluster(Files.createDirectory(folder.resolve(name)), brokers)
            .with("object-store", "file:" + folder.resolve("store"))
            .with("object-keep-ms", "1000")
            // With a cap, a test can fill the memory for groups and leave room for topics.
            .with("group-memory-bytes", "16MiB")
            .startAll();
    channel = cluster.channel(1);
    return cluster;
  }

  private ObjectStore store() {
    return StoreAddress.of(folder.resolve("store")).open();
  }

  private String call(String rpc, String request) {
    return new TextCall(channel, rpc, request).first();
  }

  private void succeed(String rpc, String request) {
    await().untilAsserted(() -> assertThat(call(rpc, request)).startsWith("OK"));
  }

  /** Registers the primitive type as the subject of that name, and returns its id. */
  private int register(String type) {
    var request =
        RegisterSchemaRequest.newBuilder()
            .setSubject(type)
            .setSchema(
                Schema.newBuilder().setType(SchemaType.SCHEMA_TYPE_AVRO).setText('"' + type + '"'))
            .build();
    return await()
        .ignoreException(StatusRuntimeException.class)
        .until(
            () ->
                SchemaServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(HANG)
                    .registerSchema(request),
            answer -> true)
        .getVersion()
        .getSchema()
        .getId();
  }

  private void awaitSaved(int schemas) {
    await()
        .ignoreExceptions()
        .until(() ->
            RegistryObjects.read(
                        store(), SavedCluster.read(store(), "", clusterId, 1, null), loss -> {})
                    .totals()
                    .schemas()
                == schemas);
  }

  private List<String> objects() {
    return store().list(clusterId + "/schemas/").stream().map(ObjectStore.Item::name).toList();
  }

  @Test
  void aRestoreBringsBackTheIdsAndOverwritesNone() throws Exception {
    try (TestCluster old = start("old", 1)) {
      clusterId = old.runningBroker(1).image().clusterId();
      assertThat(register("int")).isEqualTo(1);
      succeed(
          "CreateTopic",
          "topic { topic: 't' partitions: 1 config { tiering: TIERING_ON tiering_lag_ms: 1000 } }");
      old.awaitSettled();
      BrokerClusterTest.produce(channel, "t", 0, "v");
      awaitSaved(1);
      List<String> first = objects();
      assertThat(register("long")).isEqualTo(2);
      awaitSaved(2);
      await().untilAsserted(() -> assertThat(objects()).doesNotContainAnyElementsOf(first));

      objects().forEach(name -> store().delete(clusterId + "/schemas/" + name));

      awaitSaved(2);
      succeed("CreateTopic", "topic { topic: 'c' } restore_from: 't' validate_only: true");
    }
    try (TestCluster fresh = start("new", 1)) {
      String source = "cluster_id: '" + clusterId + "'";
      assertThat(
              call(
                  "CreateTopic",
                  "topic { topic: 'c' } validate_only: true restore_from: '" + clusterId + "/t'"))
          .contains("schema ids differ between clusters");
      assertThat(register("string")).isEqualTo(1);

      assertThat(call("RestoreCluster", source))
          .startsWith("SCHEMA_CHANGE_REFUSED")
          .contains("the id 1 names another schema here");
      assertThat(BrokerClusterTest.topicNames(fresh.channel(1))).isEmpty();
      assertThat(call("GetSchema", "id: 2")).startsWith("SCHEMA_NOT_FOUND");

      succeed("DeleteSchema", "subject: 'string'");
      succeed("DeleteSchema", "subject: 'string' permanent: true");
      assertThat(call("RestoreCluster", source + " validate_only: true")).contains("schemas: 2");
      assertThat(call("GetSchema", "id: 2")).startsWith("SCHEMA_NOT_FOUND");
      assertThat(call("RestoreCluster", source)).contains("schemas: 2", "named a deleted schema");
      assertThat(call("RestoreCluster", source))
          .startsWith("OK")
          .doesNotContain("schemas:", "problems:");
      assertThat(List.of(register("int"), register("long"), register("string")))
          .containsExactly(1, 2, 3);
    }
  }

  @Test
  void aRestoreFailsWhileOffsetsHaveNoRoom() throws Exception {
    try (TestCluster old = start("old", 1)) {
      clusterId = old.runningBroker(1).image().clusterId();
      succeed(
          "CreateTopic",
          "topic { topic: 't' partitions: 1 config { tiering: TIERING_ON tiering_lag_ms: 1000 } }");
      succeed("CommitOffsets", "group: 'g' offsets { source { topic: 't' } note: 'saved' }");
      BrokerClusterTest.produce(channel, "t", 0, "v");
      await()
          .ignoreExceptions()
          .until(() ->
              SavedCluster.read(store(), "", clusterId, 1, null).catalog(store()).getGroupsCount()
                  == 1);
    }
    try (TestCluster fresh = start("new", 1)) {
      String source = "cluster_id: '" + clusterId + "'";
      FairShares groups = fresh.runningBroker(1).memory().of(Bound.GROUPS);
      groups.add("other", groups.limit());
      assertThat(call("RestoreCluster", source))
          .startsWith("GROUP_LIMIT")
          .contains("group-memory-bytes");

      groups.release("other", groups.limit());

      succeed("RestoreCluster", source);
      assertThat(call("GetCommittedOffsets", "group: 'g'")).contains("saved");
    }
  }

  @Test
  void aFreshStartLoadsTheBackupAndGivesNoIdAgain() throws Exception {
    try (TestCluster cluster = start("old", 3)) {
      clusterId = cluster.runningBroker(1).image().clusterId();
      succeed("MarkObjectStore", "");
      register("int");
      succeed("ChangeReplicationFactor", "topic: '.schemas' replication_factor: 1");
      await().until(() -> holders(cluster).size() == 1);
      awaitSaved(1);
      int holder = holders(cluster).get(0);

      cluster.kill(holder);
      channel = cluster.channel(cluster.running().get(0));
      recover(holder);

      await().until(() -> call("GetSchema", "subject: 'int' version: 1").startsWith("OK"));
      assertThat(register("int")).isEqualTo(1);
      assertThat(register("long")).isGreaterThan(1_000_000);
      awaitSaved(2);
    }
  }

  private static List<Integer> holders(TestCluster cluster) {
    cluster.awaitSettled();
    long raftGroupId =
        cluster
            .runningBroker(1)
            .image()
            .topic(TopicNames.SCHEMAS)
            .partitions()
            .get(0)
            .raftGroupId();
    return cluster.running().stream()
        .filter(id -> cluster.runningBroker(id).partitions().isOpen(raftGroupId))
        .toList();
  }

  private void recover(int lost) {
    var request = UnsafeRecoverRequest.newBuilder().addLostBrokerIds(lost).build();
    var admin = ClusterServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
    await()
        .ignoreException(StatusRuntimeException.class)
        .until(
            () -> {
              var plan = admin.unsafeRecover(request.toBuilder().setValidateOnly(true).build());
              assertThat(plan.getPartitionsList())
                  .anyMatch(one -> one.getLoss().startsWith("the schema registry"));
              return admin.unsafeRecover(request.toBuilder().setConfirm(plan.getConfirm()).build());
            },
            done -> true);
  }
}
