// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.read.SharedPolls.Limits;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.simulation.disk.Flaw;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetPartitionRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whole brokers heal damaged entries, and keep their replicas. */
@Tag("integration")
class EntryRepairsTest {
  private static final String TOPIC = "orders";

  private SimCluster cluster;
  private SimProcess client;
  private long group;

  /** The index of the entry with offset 0. Each of the 12 records has its own entry. */
  private long first;

  @AfterEach
  void noRuleWasBroken() {
    assertThat(cluster.world().violations().first()).isNull();
  }

  @Test
  void threeReplicasHealEachOtherAndCopyOnlyWhatIsDamaged() {
    start(3, 0);
    for (int id = 1; id <= 3; id++) {
      damage(id, id, Flaw.WRONG_BYTES);
      damage(id, id % 3 + 1, Flaw.BAD_SECTOR);
    }
    cluster.broker(1).disk().damageHeader(group, first + 1, Flaw.WRONG_BYTES);

    assertThat(verify().getEqual()).isFalse();

    awaitHealed(group);
    assertThat(verify().getEqual()).isTrue();
    assertThat(cluster.brokers())
        .allMatch(
            one -> one.running().meters().get("almadia.repaired.entries").counter().count() == 2);
  }

  @Test
  void aLeaderIsRepairedForAFollowerThatCatchesUp() {
    start(3, 0);
    int leader = raft(1).view(group).leaderId();
    cluster
        .broker(leader == 3 ? 2 : 3)
        .keepDownDuring(() -> {
          cluster.broker(leader == 3 ? 2 : 3).kill(false);
          write(6);
          damage(leader, 14, Flaw.WRONG_BYTES);
        });
    cluster.brokers().stream().filter(one -> !one.isUp()).forEach(SimBroker::start);

    awaitHealed(group);
  }

  @Test
  void replicasThatDoNotStartHealEachOther() {
    start(3, 0);
    cluster.brokers().forEach(one -> one.kill(false));
    for (long id : List.of(group, MetadataImage.METADATA_GROUP)) {
      for (SimBroker one : cluster.brokers().subList(0, 2)) {
        one.disk().damagePayload(id, one.diskLastIndex(id), Flaw.WRONG_BYTES);
      }
    }
    cluster.broker(1).disk().damageHeader(group, first + 11, Flaw.BAD_SECTOR);

    cluster.brokers().forEach(SimBroker::start);

    awaitHealed(MetadataImage.METADATA_GROUP);
    awaitHealed(group);
    write(1);
  }

  @Test
  void aFindingNamesAllRangesOutlivesARestartAndEndsWithAGoodRead() {
    start(1, 0);
    damage(1, 2, Flaw.PASSING_ERROR);
    damage(1, 6, Flaw.PASSING_ERROR);
    damage(1, 7, Flaw.PASSING_ERROR);
    String offsets = "cannot read offset 2, offsets 6 to 7";

    assertThat(verify().getReplicas(0).getFailure().getMessage()).contains(offsets);
    cluster.runFor(3_000);
    cluster.broker(1).kill(false);
    cluster.broker(1).start();
    cluster.runFor(5_000);

    Finding finding = findings().get(0);
    assertThat(finding.getCode()).isEqualTo("REPLICA_DAMAGED");
    assertThat(finding.getMessage()).contains("serves its other records", offsets);
    assertThat(finding.getHint())
        .startsWith("wait")
        .contains("give-up orders 0")
        .doesNotContain("unsafe");
    var replica =
        call(
                TopicServiceGrpc.getGetPartitionMethod(),
                GetPartitionRequest.newBuilder().setTopic(TOPIC).build())
            .getPartition()
            .getReplicas(0);
    assertThat(replica.getProblem()).contains(offsets);
    assertThat(replica.getDamageCount()).isEqualTo(2);

    cluster.broker(1).disk().endPassingErrors();
    awaitHealed(group);
    assertThat(findings()).isEmpty();
  }

  @Test
  void theOwnCacheGivesACopy() {
    start(1, 1 << 20);
    damage(1, 4, Flaw.WRONG_BYTES);

    assertThat(verify().getEqual()).isFalse();

    awaitHealed(group);
  }

  @Test
  void aReplicaThatDidNotStartIsDeletedWithItsTopic() {
    start(1, 0);
    cluster.broker(1).kill(false);
    damage(1, 11, Flaw.WRONG_BYTES);
    cluster.broker(1).disk().damageHeader(group, first + 11, Flaw.WRONG_BYTES);
    cluster.broker(1).start();
    cluster.runFor(3_000);
    assertThat(raft(1).view(group)).isNull();

    call(
        TopicServiceGrpc.getDeleteTopicMethod(),
        DeleteTopicRequest.newBuilder().setTopic(TOPIC).build());

    awaitRest();
    assertThat(cluster.broker(1).disk().find(group).isDestroyed()).isTrue();
  }

  @Test
  void theStoredCommitIndexProvesCopiesForReplicasWithoutAnyHeader() {
    start(3, 0);
    cluster.brokers().forEach(one -> one.kill(false));
    for (SimBroker one : cluster.brokers().subList(0, 2)) {
      for (long index = 1; index <= one.diskLastIndex(group); index++) {
        one.disk().damagePayload(group, index, Flaw.WRONG_BYTES);
        one.disk().damageHeader(group, index, Flaw.WRONG_BYTES);
      }
    }

    cluster.brokers().forEach(SimBroker::start);

    awaitHealed(group);
  }

  @Test
  void aBrokerThatCannotApplyItsMetadataRegistersOnce() {
    start(3, 0);
    cluster.broker(3).kill(false);
    // No replica can read the entry, so the metadata is neither repaired nor rebuilt.
    long index = cluster.broker(3).diskLastIndex(MetadataImage.METADATA_GROUP);
    for (SimBroker broker : cluster.brokers()) {
      broker.disk().damagePayload(MetadataImage.METADATA_GROUP, index, Flaw.PASSING_ERROR);
    }

    cluster.broker(3).start();
    cluster.runFor(4_000);
    long revision = cluster.image().revision();

    cluster.runFor(3_000);

    assertThat(raft(3).view(MetadataImage.METADATA_GROUP)).isNull();
    assertThat(cluster.image().revision()).isEqualTo(revision);
  }

  @Test
  void repairsUseOnlyAPartOfTheReserveOfAFullDisk() {
    start(3, 0);
    cluster.broker(2).disk().fill(300_000);
    cluster.broker(3).disk().fill(900_000);
    cluster.runFor(1_000);
    List.of(2, 3).forEach(id -> damage(id, 4, Flaw.WRONG_BYTES));

    assertThat(verify().getEqual()).isFalse();
    cluster.runFor(2_000);

    assertThat(raft(2).damage(group)).hasSize(1);
    assertThat(raft(3).damage(group)).isEmpty();
  }

  @Test
  void aBrokerWithoutUsableMetadataStillGivesItsEntries() {
    start(2, 0);
    cluster.broker(2).kill(false);
    for (long id : List.of(group, MetadataImage.METADATA_GROUP)) {
      for (SimBroker one : cluster.brokers()) {
        one.disk().damagePayload(id, cluster.broker(2).diskLastIndex(id), Flaw.PASSING_ERROR);
      }
    }
    cluster.broker(2).start();
    cluster.runFor(3_000);

    damage(1, 4, Flaw.WRONG_BYTES);

    assertThat(
            cluster.runUntil(60_000, () -> !cluster.broker(1).disk().find(group).isBad(first + 4)))
        .isTrue();
    assertThat(raft(2).view(MetadataImage.METADATA_GROUP)).isNull();
  }

  private void start(int brokers, long cacheBytes) {
    var limits =
        new BrokerLimits(
            4, 1 << 16, 1 << 16, 0, cacheBytes, 4, 10_000, 100, 1 << 20, 1 << 20, Limits.DEFAULT);
    cluster =
        new SimCluster(
            new SimRandom(1), new ClusterOptions(brokers, 1, limits, 200, 20, false, 0, 0), null);
    cluster.brokers().forEach(SimBroker::start);
    awaitRest();
    client = cluster.newClient();
    call(
        TopicServiceGrpc.getCreateTopicMethod(),
        CreateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(TOPIC).setPartitions(1))
            .build());
    awaitRest();
    group = cluster.image().topics().get(TOPIC).partitions().get(0).raftGroupId();
    first = raft(1).view(group).lastIndex() + 1;
    write(12);
    awaitRest();
  }

  private void write(int records) {
    var record = Record.newBuilder().setValue(ByteString.copyFrom(new byte[2000]));
    var batch =
        RecordBatch.newBuilder()
            .setRecords(RecordSet.newBuilder().addRecords(record))
            .setRecordCount(1);
    for (int i = 0; i < records; i++) {
      call(
          ProducerServiceGrpc.getProduceMethod(),
          ProduceRequest.newBuilder().setTopic(TOPIC).setBatch(batch).build());
    }
  }

  private void damage(int broker, long offset, Flaw flaw) {
    cluster.broker(broker).disk().damagePayload(group, first + offset, flaw);
  }

  private RaftGroups raft(int broker) {
    return cluster.broker(broker).running().raft();
  }

  private void awaitHealed(long id) {
    for (SimBroker one : cluster.brokers()) {
      assertThat(
              cluster.runUntil(
                  15_000,
                  () ->
                      one.running() != null
                          && one.disk().find(id).badIndexes().isEmpty()
                          && raft(one.id()).damage(id).isEmpty()))
          .as("broker %d heals", one.id())
          .isTrue();
    }
    awaitRest();
    assertThat(cluster.brokers())
        .allMatch(one -> one.diskReplica(id) == one.id(), "in its first life");
  }

  private void awaitRest() {
    Convergence rest = Convergence.atRest(cluster, cluster.deployed());
    cluster.runUntil(15_000, () -> rest.missing() == null);
    assertThat(rest.missing()).isNull();
  }

  private VerifyPartitionResponse verify() {
    return call(
        TopicServiceGrpc.getVerifyPartitionMethod(),
        VerifyPartitionRequest.newBuilder().setTopic(TOPIC).build());
  }

  private List<Finding> findings() {
    return call(
            ClusterServiceGrpc.getGetClusterHealthMethod(),
            GetClusterHealthRequest.getDefaultInstance())
        .getFindingsList();
  }

  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    var answer =
        ClientCalls.futureUnaryCall(
            cluster.channel(client, 1).newCall(method, CallOptions.DEFAULT), request);
    assertThat(cluster.runUntil(10_000, answer::isDone)).isTrue();
    return Futures.getUnchecked(answer);
  }
}
