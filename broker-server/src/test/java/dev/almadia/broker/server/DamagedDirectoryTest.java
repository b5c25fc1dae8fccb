// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.server.BrokerClusterTest.awaitEqual;
import static dev.almadia.broker.server.BrokerClusterTest.awaitHealthy;
import static dev.almadia.broker.server.BrokerClusterTest.fetch;
import static dev.almadia.broker.server.BrokerClusterTest.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.server.RepairPlan.Outcome;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real brokers whose journal or metadata is damaged. */
@Order(1)
@Tag("integration")
class DamagedDirectoryTest {
  @TempDir Path folder;

  private Path data(int broker) {
    return folder.resolve("broker-" + broker);
  }

  /** Wipes the start of the first round with a text. A start would correct a single bit. */
  private void wipeRound(int broker, String text) throws IOException {
    int wiped = 0;
    try (Stream<Path> files = Files.walk(data(broker), 2)) {
      for (Path file : files.filter(one -> one.toString().endsWith(".journal")).toList()) {
        byte[] content = Files.readAllBytes(file);
        String all = new String(content, StandardCharsets.ISO_8859_1);
        int at = all.lastIndexOf("ALMAROUN", all.indexOf(text));
        if (at >= 0) {
          content[at] = 0;
          Files.write(file, content);
          wiped++;
        }
      }
    }
    assertThat(wiped).isPositive();
  }

  private RepairPlan repair(int broker) {
    try (DirectoryRepair repair = DirectoryRepair.open(data(broker), false)) {
      assertThat(repair.commit()).isDirectory();
      return repair.plan();
    }
  }

  private static void create(TestCluster cluster, String topic, Integer... brokers) {
    CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder();
    request.getTopicBuilder().setTopic(topic).setPartitions(1).setReplicationFactor(brokers.length);
    request.addAssignmentsBuilder().addAllBrokerIds(List.of(brokers));
    TopicServiceGrpc.newBlockingStub(cluster.channel(1)).createTopic(request.build());
    cluster.awaitSettled();
  }

  private static void restartWhenAsked(TestCluster cluster, int broker) throws Exception {
    await().alias("it restarts").until(() -> cluster.broker(broker).beginsAnew());
    cluster.stop(broker);
    cluster.start(broker);
    cluster.awaitSettled();
  }

  /** Ends a life of broker 3's metadata replica, as a slow report of damage does. */
  private static void endMetadataLife(TestCluster cluster) {
    int life = metadataLeader(cluster).image().metadataGroup().lifeOf(3);
    MetadataCommand.Builder late = MetadataCommand.newBuilder();
    late.getLoseReplicasBuilder()
        .addReplicasBuilder()
        .setGroupId(MetadataImage.METADATA_GROUP)
        .setReplicaId(ReplicaId.of(3, life));
    await()
        .ignoreExceptions()
        .until(
            () ->
                cluster
                    .runningBroker(
                        cluster
                            .runningBroker(1)
                            .router()
                            .leaderOf(MetadataImage.METADATA_GROUP)
                            .brokerId())
                    .proposeMetadata(late.build())
                    .get()
                    .image(),
            image -> image.metadataGroup().lifeOf(3) > life);
  }

  private static RunningBroker metadataLeader(TestCluster cluster) {
    cluster.awaitSettled();
    return cluster.runningBroker(
        cluster.runningBroker(1).router().leaderOf(MetadataImage.METADATA_GROUP).brokerId());
  }

  @Test
  void aBrokerOfAClusterLosesNothingThatAnotherCopyHas() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      create(cluster, "three", 1, 2, 3);
      create(cluster, "one", 3);
      produce(cluster.channel(1), "three", 0, "a shared record");
      produce(cluster.channel(1), "one", 0, "kept");
      awaitEqual(cluster.channel(1), "three", 0, 1);

      // Broker 3 is needed, so only a repair helps.
      cluster.stop(3);
      wipeRound(3, "a shared record");
      await()
          .untilAsserted(() ->
              assertThatThrownBy(() -> cluster.start(3))
                  .hasMessageContainingAll(
                      "journal damaged", "partition 0 of one", "almadia repair --data"));
      assertThat(repair(3).replicas())
          .extracting(RepairPlan.Replica::topic, RepairPlan.Replica::outcome)
          .containsExactly(
              tuple("", Outcome.REBUILT),
              tuple("one", Outcome.GOES_ON),
              tuple("three", Outcome.REBUILT));
      cluster.start(3);
      restartWhenAsked(cluster, 3);
      awaitHealthy(cluster.channel(3));
      awaitEqual(cluster.channel(3), "three", 0, 1);
      assertThat(produce(cluster.channel(3), "one", 0, "more")).isEqualTo(1);

      // A rebuild of the metadata costs no partition anything.
      endMetadataLife(cluster);
      restartWhenAsked(cluster, 3);
      awaitHealthy(cluster.channel(3));
      assertThat(fetch(cluster.channel(3), "one", 0)).containsExactly("kept", "more");

      // Broker 2 is not needed.
      cluster.stop(2);
      Files.delete(data(2).resolve("synced.mark"));
      await().ignoreExceptions().until(() -> cluster.start(2) != null);
      cluster.awaitSettled();
      awaitHealthy(cluster.channel(2));
      awaitEqual(cluster.channel(2), "three", 0, 1);
      try (Stream<Path> kept = Files.list(data(2))) {
        assertThat(kept).anyMatch(path -> path.getFileName().toString().startsWith("set-aside-"));
      }
    }
  }

  @Test
  void aLifeOfTheMetadataThatEndsBeforeItHasCopiedAnythingIsReplaced() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      endMetadataLife(cluster);
      await().until(() -> cluster.broker(3).beginsAnew());
      cluster.stop(3);

      // An earlier report of the same damage has been slow.
      endMetadataLife(cluster);
      cluster.start(3);

      restartWhenAsked(cluster, 3);
      awaitHealthy(cluster.channel(3));
    }
  }

  @Test
  void aRebuildOfTheMetadataIsAskedOfThePresentLeader() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.stop(3);
      int successor = 3 - metadataLeader(cluster).brokerId();
      cluster.start(3);
      await()
          .until(() -> {
            RunningBroker leader = metadataLeader(cluster);
            leader.raft().transferLeadership(MetadataImage.METADATA_GROUP, successor);
            return leader.brokerId() == successor;
          });

      endMetadataLife(cluster);

      restartWhenAsked(cluster, 3);
    }
  }

  @Test
  void aGroupSkipsNoRecordThatGetsALostOffset() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      create(cluster, "one", 1);
      produce(cluster.channel(1), "one", 0, "kept");
      BrokerClusterTest.commit(cluster.channel(1), "one", 1);
      produce(cluster.channel(1), "one", 0, "a lost record");
      BrokerClusterTest.commit(cluster.channel(1), "one", 2);
      cluster.kill(1);
      wipeRound(1, "a lost record");
      assertThat(repair(1).losesData()).isTrue();

      cluster.start(1);
      cluster.awaitSettled();

      assertThat(produce(cluster.channel(1), "one", 0, "new")).isEqualTo(1);
      assertThat(BrokerClusterTest.committed(cluster.channel(1), "one")).isEqualTo(1);
    }
  }

  @Test
  void ifAllReplicasAreRepairedOneRecoveryGoesOnFromTheBest() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 2).with("stop-ms", "200").startAll()) {
      create(cluster, "two", 1, 2);
      produce(cluster.channel(1), "two", 0, "first record");
      produce(cluster.channel(1), "two", 0, "second record");
      cluster.stop(1);
      cluster.stop(2);
      wipeRound(1, "first record");
      Files.delete(data(2).resolve("synced.mark"));
      for (int broker = 1; broker <= 2; broker++) {
        assertThat(repair(broker).losesData()).isFalse();
        cluster.start(broker);
      }

      await().until(() -> cluster.runningBroker(1).isReachable(2));
      var service = ClusterServiceGrpc.newBlockingStub(cluster.channel(1));
      var request = UnsafeRecoverRequest.newBuilder().addAllLostBrokerIds(List.of(1, 2));
      UnsafeRecoverResponse plan =
          await()
              .ignoreExceptions()
              .until(
                  () -> service.unsafeRecover(request.setValidateOnly(true).build()),
                  one ->
                      one.getPartitionsList().stream()
                              .filter(part -> part.getSurvivorBrokerId() > 0)
                              .count()
                          == 2);
      assertThat(service.getClusterHealth(GetClusterHealthRequest.getDefaultInstance()).toString())
          .contains("its disk was repaired", "unsafe-recover --lost 1");
      service.unsafeRecover(request.setValidateOnly(false).setConfirm(plan.getConfirm()).build());

      restartWhenAsked(cluster, 3 - plan.getPartitions(0).getSurvivorBrokerId());
      awaitHealthy(cluster.channel(1));
      assertThat(fetch(cluster.channel(1), "two", 0))
          .containsExactly("first record", "second record");
    }
  }

  @Test
  void aSingleBrokerThatLosesATopicsCreationGivesItsRecordsToNoOtherTopic() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      create(cluster, "old", 1);
      create(cluster, "forgotten", 1);
      produce(cluster.channel(1), "forgotten", 0, "secret");
      produce(cluster.channel(1), "old", 0, "kept");
      long term =
          cluster.runningBroker(1).raft().view(MetadataImage.FIRST_PARTITION_RAFT_GROUP).term();
      cluster.kill(1);
      wipeRound(1, "forgotten");

      RepairPlan plan = repair(1);

      assertThat(plan.losesData()).isTrue();
      assertThat(plan.replicas())
          .extracting(RepairPlan.Replica::outcome, RepairPlan.Replica::lostRecords)
          .contains(tuple(Outcome.REMOVED, 1L));
      cluster.start(1);
      cluster.awaitSettled();
      create(cluster, "new", 1);
      assertThat(produce(cluster.channel(1), "new", 0, "first")).isZero();
      assertThat(fetch(cluster.channel(1), "old", 0)).containsExactly("kept");
      assertThat(
              cluster.runningBroker(1).raft().view(MetadataImage.FIRST_PARTITION_RAFT_GROUP).term())
          .isGreaterThan(term + 999);
      awaitHealthy(cluster.channel(1));
    }
  }
}
