// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.server.BrokerClusterTest.awaitHealthy;
import static dev.almadia.broker.server.BrokerClusterTest.fetch;
import static dev.almadia.broker.server.BrokerClusterTest.partition;
import static dev.almadia.broker.server.BrokerClusterTest.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.almadia.broker.cluster.core.LostPartitions;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.tier.Backups;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.OperationState;
import dev.almadia.v1.Partition;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.RecoverAction;
import dev.almadia.v1.RestoreClusterRequest;
import dev.almadia.v1.RestorePartitionRequest;
import dev.almadia.v1.RestorePartitionResponse;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.Settlement;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real brokers lose the only replica of a tiered partition, twice. Then they lose all disks. */
@Tag("integration")
class PartitionRestoreTest {
  private static final String TOPIC = "orders";
  private static final TopicPartition FIRST = TopicPartition.newBuilder().setTopic(TOPIC).build();

  @TempDir Path folder;
  private TestCluster cluster;

  /** A broker that runs. */
  private ManagedChannel channel;

  private TestCluster start(String name, int brokers) throws Exception {
    return new TestCluster(Files.createDirectory(folder.resolve(name)), brokers)
        .with("object-store", "file:" + folder.resolve("store"))
        .with("object-keep-ms", "1000")
        .startAll();
  }

  @Test
  void recordsAndGroupsGoOn() throws Exception {
    String clusterId;
    long newestGroupId;
    try (TestCluster started = start("old", 3)) {
      cluster = started;
      channel = cluster.channel(1);
      fill();
      clusterId = cluster.runningBroker(1).image().clusterId();
      Partition before = partition(channel, TOPIC, 0);
      assertEveryBrokerNamesAnUnknownTopic();

      restoreAfterAnUnsafeRecovery();

      assertThat(await().ignoreExceptions().until(() -> fetch(channel, TOPIC, 0), values -> true))
          .containsExactly("a", "b");
      assertThat(partition(channel, TOPIC, 0).getTerm()).isGreaterThan(before.getTerm());
      assertThat(fetch(channel, TOPIC, 1)).containsExactly("other");
      assertThat(committed()).isEqualTo(2);
      assertThat(receive().getOffset()).isEqualTo(1);
      setLag(1_000);
      assertThat(produce(channel, TOPIC, 0, "new")).isEqualTo(2);
      awaitSaved(3, 1);

      restoreAfterTheReturnOfAnEmptyDisk();

      awaitHealthy(channel);
      assertThat(fetch(channel, TOPIC, 0)).containsExactly("a", "b", "new");
      awaitSaved(3, 1);
      newestGroupId = partition(channel, TOPIC, 0).getGroupId();
    }
    forgetRaftGroup(clusterId, newestGroupId);
    try (TestCluster started = start("new", 1)) {
      channel = started.channel(1);
      var request = RestoreClusterRequest.newBuilder().setClusterId(clusterId).build();

      assertThat(topics().restoreCluster(request).getQueueGroups()).isEqualTo(1);
      assertThat(topics().restoreCluster(request).getQueueGroups()).isEqualTo(1);

      assertThat(fetch(channel, TOPIC, 0)).containsExactly("a", "b", "new");
      assertThat(receive().getOffset()).isEqualTo(1);
    }
  }

  /**
   * Two records are uploaded, and a third is not. A queue has finished one, and a consumer group
   * all.
   */
  private void fill() {
    Topic.Builder topic =
        Topic.newBuilder().setTopic(TOPIC).setPartitions(2).setReplicationFactor(1);
    topic.getConfigBuilder().setTiering(Tiering.TIERING_ON).setTieringLagMs(1_000);
    var create = CreateTopicRequest.newBuilder().setTopic(topic);
    create.addAssignmentsBuilder().addBrokerIds(3);
    create.addAssignmentsBuilder().addBrokerIds(1);
    var created = topics().createTopic(create.build());
    cluster.awaitSettled();
    assertThat(
            List.of(
                produce(channel, TOPIC, 0, "a"),
                produce(channel, TOPIC, 0, "b"),
                produce(channel, TOPIC, 1, "other")))
        .containsExactly(0L, 1L, 0L);
    var queue =
        queues()
            .createQueueGroup(
                CreateQueueGroupRequest.newBuilder().setGroup("jobs").addTopics(TOPIC).build());
    var settled =
        queues()
            .settle(
                SettleRequest.newBuilder()
                    .setGroup("jobs")
                    .setTopic(TOPIC)
                    .addSettlements(
                        Settlement.newBuilder()
                            .setLease(receive().getLease())
                            .setAction(SettleAction.SETTLE_ACTION_ACCEPT))
                    .build());
    awaitSaved(2, 1);
    setLag(3_600_000);
    assertThat(produce(channel, TOPIC, 0, "lost")).isEqualTo(2);
    var committed =
        groups()
            .commitOffsets(
                CommitOffsetsRequest.newBuilder()
                    .setGroup("billing")
                    .addOffsets(PartitionOffset.newBuilder().setSource(FIRST).setOffset(3))
                    .build());
    assertThat(committed()).isEqualTo(3);
  }

  private void restoreAfterAnUnsafeRecovery() throws Exception {
    assertThatThrownBy(() -> restore(true)).hasMessageContaining("broker 3 still has one");
    cluster.kill(3);
    cluster.wipe(3);
    await()
        .untilAsserted(() ->
            assertThatThrownBy(() -> restore(false))
                .hasMessageContaining("unsafe-recover --lost 3"));
    var recover = UnsafeRecoverRequest.newBuilder().addLostBrokerIds(3);
    UnsafeRecoverResponse plan =
        await()
            .ignoreExceptions()
            .until(
                () -> admin().unsafeRecover(recover.clone().setValidateOnly(true).build()),
                any -> true);
    assertThat(plan.getPartitions(0).getAction()).isEqualTo(RecoverAction.RECOVER_ACTION_RESTORE);
    assertThat(committed()).isEqualTo(3);

    UnsafeRecoverResponse done =
        admin().unsafeRecover(recover.setConfirm(plan.getConfirm()).build());

    assertThat(BrokerClusterTest.awaitEnd(channel, done.getOperation()).getState())
        .isEqualTo(OperationState.OPERATION_STATE_DONE);
    await()
        .until(() ->
            cluster.running().stream()
                .allMatch(id ->
                    cluster
                        .runningBroker(id)
                        .image()
                        .topics()
                        .get(TOPIC)
                        .config()
                        .hasRestoredFrom()));
    assertThatThrownBy(() -> restore(false))
        .hasMessageContaining("may have more than the object store");
  }

  private void assertEveryBrokerNamesAnUnknownTopic() {
    var request = RestorePartitionRequest.newBuilder().setTopic("absent").build();
    for (int id : cluster.running()) {
      var stub = ClusterServiceGrpc.newBlockingStub(cluster.channel(id)).withDeadlineAfter(HANG);
      assertThat(
              Statuses.errorOf(
                      catchThrowableOfType(
                          StatusRuntimeException.class, () -> stub.restorePartition(request)))
                  .reason())
          .isEqualTo(ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND);
    }
  }

  private void restoreAfterTheReturnOfAnEmptyDisk() throws Exception {
    cluster.start(3);
    awaitHealthy(channel);
    assertThat(partition(channel, TOPIC, 0).getTargetBrokerIdsList()).containsExactly(2);
    var create = CreateTopicRequest.newBuilder();
    create
        .getTopicBuilder()
        .setTopic("unwritten")
        .setPartitions(1)
        .setReplicationFactor(1)
        .getConfigBuilder()
        .setTiering(Tiering.TIERING_ON);
    create.addAssignmentsBuilder().addBrokerIds(2);
    var created = topics().createTopic(create.build());
    cluster.awaitSettled();
    cluster.kill(2);
    cluster.wipe(2);
    cluster.start(2);
    // As a recovery that breaks off leaves it: the disk is given up, and nothing is restored yet.
    MetadataCommand giveUp = LostPartitions.giveUp(2);
    await()
        .ignoreExceptions()
        .until(() ->
            cluster.running().stream()
                .map(cluster::runningBroker)
                .filter(broker -> broker.raft().view(0) != null && broker.raft().view(0).leads())
                .anyMatch(broker -> !broker.proposeMetadata(giveUp).join().outcome().isRefused()));
    cluster.awaitReady();

    RestorePartitionResponse planned =
        await().ignoreExceptions().until(() -> restore(true), any -> true);
    assertThat(restore(false).getEndOffset()).isEqualTo(planned.getEndOffset());
    assertThat(planned)
        .extracting("endOffset", "rewoundGroups", "queueGroups")
        .containsExactly(3L, 0, 1);
    assertThat(planned.getRestored().getRecords()).isEqualTo(3);
    assertThat(planned.getWarningsList()).anyMatch(warning -> warning.contains("stored again"));

    // A partition that has uploaded nothing goes on empty, and the answer says so.
    var empty = RestorePartitionRequest.newBuilder().setTopic("unwritten").build();
    RestorePartitionResponse response =
        await()
            .ignoreExceptions()
            .until(
                () ->
                    ClusterServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(HANG)
                        .restorePartition(empty),
                any -> true);
    assertThat(response.getRestored().getProblemsList())
        .singleElement()
        .asString()
        .contains("goes on empty");
    assertThat(produce(channel, "unwritten", 0, "first")).isZero();
  }

  /** As if the cluster was lost before that Raft group had written anything. */
  private void forgetRaftGroup(String clusterId, long raftGroupId) throws IOException {
    Path written = folder.resolve("store").resolve(clusterId).resolve(String.valueOf(raftGroupId));
    Files.move(written, folder.resolve("unwritten"));
  }

  /**
   * Waits until the store has the first partition's present Raft group, with this end and this
   * offset of the queue.
   */
  private void awaitSaved(long endOffset, long queueOffset) {
    MetadataImage image = cluster.runningBroker(1).image();
    ObjectKeys keys = new ObjectKeys(image.clusterId());
    long raftGroupId = image.topics().get(TOPIC).partitions().get(0).raftGroupId();
    Bucket bucket = cluster.runningBroker(1).partitions().segments().bucket();
    await()
        .ignoreExceptions()
        .until(() ->
            bucket
                .call(
                    Lane.UPKEEP,
                    store -> {
                      Catalog catalog =
                          SavedCluster.read(store, "topic", keys.clusterId(), 1, null)
                              .catalog(store);
                      return catalog.getTopics(0).getGroupIds(0) == raftGroupId
                          && catalog.getQueueGroupsCount() == 1
                          && catalog.getQueueGroups(0).getQueues(0).getStarts(0).getOffset()
                              == queueOffset
                          && TieringRules.restoredEnd(
                                  Backups.manifest(store, keys, raftGroupId, "").list())
                              == endOffset;
                    })
                .get());
  }

  private void setLag(long lagMs) {
    var update = UpdateTopicRequest.newBuilder();
    update.getTopicBuilder().setTopic(TOPIC).getConfigBuilder().setTieringLagMs(lagMs);
    update.getUpdateMaskBuilder().addPaths("config.tiering_lag_ms");
    long lagNow = topics().updateTopic(update.build()).getTopic().getConfig().getTieringLagMs();
    await()
        .until(() ->
            cluster.running().stream()
                .allMatch(id ->
                    cluster.runningBroker(id).image().topics().get(TOPIC).config().getTieringLagMs()
                        == lagNow));
  }

  private RestorePartitionResponse restore(boolean validateOnly) {
    return admin()
        .restorePartition(
            RestorePartitionRequest.newBuilder()
                .setTopic(TOPIC)
                .setValidateOnly(validateOnly)
                .build());
  }

  private LeasedRecord receive() {
    var request =
        ReceiveRequest.newBuilder()
            .setGroup("jobs")
            .setTopic(TOPIC)
            .addPartitions(0)
            .setMaxRecords(1)
            .setMaxWaitMs(1_000)
            .build();
    return await()
        .until(() -> queues().receive(request), response -> response.getRecordsCount() > 0)
        .getRecords(0);
  }

  private long committed() {
    return groups()
        .getCommittedOffsets(
            GetCommittedOffsetsRequest.newBuilder().setGroup("billing").addSources(FIRST).build())
        .getOffsets(0)
        .getOffset();
  }

  private TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }

  private ClusterServiceGrpc.ClusterServiceBlockingStub admin() {
    return ClusterServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }

  private QueueServiceGrpc.QueueServiceBlockingStub queues() {
    return QueueServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }

  private GroupServiceGrpc.GroupServiceBlockingStub groups() {
    return GroupServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }
}
