// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.PartitionSegments;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.internal.v1.Segment;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.MoveReplicasRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.UpdateTopicResponse;
import io.grpc.Channel;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which files of uploaded segments a replica has, and how retention trims those that it lacks. */
@Tag("integration")
class UploadedSegmentsTest {
  private static final String TOPIC = "orders";
  private static final long FOREVER = -1;

  private final SimCluster cluster =
      new SimCluster(
          new SimRandom(1),
          new ClusterOptions(3, 1, BrokerLimits.usual(), 200, 20, false, 0, 0),
          null);
  private final TopicConfig.Builder config =
      TopicConfig.newBuilder()
          .setTiering(Tiering.TIERING_ON)
          .setTieringLagMs(1_000)
          .setRetentionTimeMs(FOREVER)
          .setLocalRetentionTimeMs(FOREVER);
  private Channel channel;
  private long groupId;
  private int objectReads;

  /** Creates the topic with its replicas on the first brokers. */
  private void create(int replicas) {
    cluster.brokers().forEach(SimBroker::start);
    SimClusterTest.rests(cluster);
    cluster.pauseBalancing();
    channel = cluster.channel(cluster.newClient(), 1);
    var create = CreateTopicRequest.newBuilder();
    create
        .getTopicBuilder()
        .setTopic(TOPIC)
        .setPartitions(1)
        .setReplicationFactor(replicas)
        .setConfig(config);
    await(TopicServiceGrpc.newFutureStub(channel).createTopic(create.build()));
    SimClusterTest.rests(cluster);
    groupId = cluster.image().topic(TOPIC).partitions().get(0).raftGroupId();
    if (replicas == 1 && !cluster.image().partitionOf(groupId).partition().touches(1)) {
      moveTo(1);
    }
    cluster
        .world()
        .bucket()
        .watch(
            new SimBucket.Watcher() {
              @Override
              public void answered(SimBucket.Request request) {
                objectReads += request.lane() == Lane.READS ? 1 : 0;
              }

              @Override
              public void written(String key) {}

              @Override
              public void deleted(SimBucket.Request request, String key, boolean wasIntact) {}
            });
  }

  @Test
  void aMoveEndsWhenTheNewReplicaHasCopiedTheFilesFromTheOldOne() {
    create(1);
    writeAndUpload(3);
    moveTo(2);
    assertThat(absentOn(2)).isEmpty();
    assertThat(objectReads).isZero();
  }

  @Test
  void aRaisedLocalRetentionDownloadsEachFileOnce() {
    config.setLocalRetentionTimeMs(1);
    create(1);
    writeAndUpload(3);
    runUntil(() -> !segmentsOn(1).shelf().holds(segmentsOn(1).list().segments().get(0)));
    cluster.runFor(5_000);
    int absent = absentOn(1).size();
    config.setLocalRetentionTimeMs(FOREVER);
    update(false);
    cluster.runFor(60_000);
    assertThat(absentOn(1)).isEmpty();
    assertThat(objectReads).isPositive().isEqualTo(absent);
  }

  @Test
  void aFileThatCannotBeHadStopsNoMoveAndComesLater() {
    config.setLocalRetentionTimeMs(1);
    create(1);
    writeAndUpload(1);
    runUntil(() -> absentOn(1).size() == 1);
    String key = new ObjectKeys(cluster.image().clusterId()).segment(groupId, absentOn(1).get(0));
    cluster.world().bucket().harm(key);
    config.setLocalRetentionTimeMs(FOREVER);
    update(false);
    moveTo(2);
    assertThat(absentOn(2)).hasSize(1);
    assertThat(segmentsOn(2).report().getMissing()).isZero();
    cluster.world().bucket().putBack(key);
    runUntil(() -> absentOn(2).isEmpty());
  }

  @Test
  void allReplicasGetTheFileOfARewrite() {
    config.setCompaction(Compaction.COMPACTION_ON).setCompactionMinAgeMs(0);
    create(3);
    writeAndUpload(3);
    var request = CompactPartitionRequest.newBuilder().setTopic(TOPIC).build();
    assertThat(
            await(TopicServiceGrpc.newFutureStub(channel).compactPartition(request))
                .getRemovedRecords())
        .isPositive();
    assertThat(List.of(1, 2, 3)).allMatch(id -> absentOn(id).isEmpty());
    assertThat(objectReads).isZero();
  }

  @Test
  void aMergeGetsTheTurnOfAPassWhoseCompactionIsSwitchedOff() {
    // With this retention, ten segments span too much time for a merge.
    config.setRetentionTimeMs(40_000).setLocalRetentionTimeMs(1);
    create(1);
    writeAndUpload(10);
    cluster.world().bucket().behave(0, 200, 0);
    config
        .setCompaction(Compaction.COMPACTION_ON)
        .setCompactionMinAgeMs(0)
        .setCompactionMaxAgeMs(1_000);
    update(false);
    runUntil(() -> segmentsOn(1).list().segments().stream().allMatch(Segment::hasKeys));
    int segments = segmentsOn(1).list().segments().size();

    // The pass is still reading key indexes from the slow store when the settings change.
    config.setCompaction(Compaction.COMPACTION_OFF).setRetentionTimeMs(FOREVER);
    update(false);

    runUntil(() -> segmentsOn(1).list().segments().size() < segments);
    assertThat(startOffset()).isZero();
  }

  /** Leaves one object with a record of each of 40 seconds. */
  private void uploadWideSegment() {
    config.setTieringLagMs(80_000).setLocalRetentionTimeMs(1);
    create(1);
    writeAndUpload(40);
    runUntil(() -> absentOn(1).size() == 1);
    assertThat(absentOn(1).get(0).getRecords()).isEqualTo(40);
  }

  @Test
  void aLoweredLimitTrimsAnObjectAsItsPreviewSaysAndThenReadsItNoMore() {
    uploadWideSegment();
    config.setRetentionRecords(10);
    assertThat(update(true).getRetentionImpact().getRecords()).isEqualTo(30);
    update(false);
    runUntil(() -> startOffset() == 30);
    assertThat(isOverdue()).isFalse();
  }

  private boolean isOverdue() {
    cluster.runFor(5_000);
    return partitionOn(1)
        .trimSearch()
        .isOverdueInObject(
            partitionOn(1).view(), RetentionLimits.of(config.build()), RetentionHold.NONE);
  }

  @Test
  void aLoweredTimeTrimsAnObjectWhoseLastRecordItKeeps() {
    uploadWideSegment();
    config.setRetentionTimeMs(40_000);
    update(false);
    runUntil(() -> startOffset() > 0);
    assertThat(startOffset()).isBetween(5L, 35L);
  }

  @Test
  void whileTheStoreIsDownRetentionRemovesWholeSegments() {
    uploadWideSegment();
    cluster.world().bucket().behave(1, 0, 0);
    config.setRetentionTimeMs(40_000);
    update(false);
    runUntil(() -> startOffset() > 0);
    assertThat(startOffset()).isEqualTo(40);
  }

  private long startOffset() {
    return partitionOn(1).view().logStartOffset();
  }

  private Partition partitionOn(int brokerId) {
    return cluster.broker(brokerId).running().partitions().get(groupId);
  }

  private PartitionSegments segmentsOn(int brokerId) {
    return partitionOn(brokerId).segments();
  }

  private List<Segment> absentOn(int brokerId) {
    return segmentsOn(brokerId).shelf().absent(segmentsOn(brokerId).list());
  }

  private UpdateTopicResponse update(boolean isPreview) {
    var update = UpdateTopicRequest.newBuilder().setValidateOnly(isPreview);
    update.getTopicBuilder().setTopic(TOPIC).setConfig(config);
    update.getUpdateMaskBuilder().addPaths("config");
    return await(TopicServiceGrpc.newFutureStub(channel).updateTopic(update.build()));
  }

  private void moveTo(int brokerId) {
    var move = MoveReplicasRequest.newBuilder();
    move.addMovesBuilder().setTopic(TOPIC).addBrokerIds(brokerId);
    await(ClusterServiceGrpc.newFutureStub(channel).moveReplicas(move.build()));
    runUntil(() -> {
      var placed = cluster.image().partitionOf(groupId).partition();
      return placed.isSettled() && placed.touches(brokerId);
    });
  }

  /** Writes one record a second, all with the same key. */
  private void writeAndUpload(int records) {
    var request = ProduceRequest.newBuilder().setTopic(TOPIC);
    ByteString text = ByteString.copyFromUtf8("k");
    request.getBatchBuilder().getRecordsBuilder().addRecordsBuilder().setKey(text).setValue(text);
    for (int written = 0; written < records; written++) {
      await(ProducerServiceGrpc.newFutureStub(channel).produce(request.build()));
      cluster.runFor(1_000);
    }
    runUntil(() -> segmentsOn(1).list().isUploaded(records - 1));
  }

  private void runUntil(BooleanSupplier holds) {
    assertThat(cluster.runUntil(120_000, holds)).isTrue();
  }

  private <T> T await(Future<T> answer) {
    runUntil(answer::isDone);
    return Futures.getUnchecked(answer);
  }
}
