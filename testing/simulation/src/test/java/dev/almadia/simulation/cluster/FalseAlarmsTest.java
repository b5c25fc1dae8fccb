// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.internal.v1.Segment;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a trim or a compaction removes is not taken for damage. */
@Tag("integration")
class FalseAlarmsTest {
  private static final String TOPIC = "orders";
  private static final int ROUNDS = 2;
  private static final long LOCAL_MILLIS = 60_000;
  private static final int CALLS = 100;
  private static final long PAUSE_MILLIS = 20;

  /** Longer than the pause, so that each change falls into a call. */
  private static final long DELAY_NANOS = 30_000_000;

  private final SimCluster cluster =
      new SimCluster(
          new SimRandom(1),
          new ClusterOptions(3, 1, BrokerLimits.usual(), 200, 20, false, 0, 0),
          null);
  private Channel channel;
  private TopicServiceGrpc.TopicServiceFutureStub topics;

  @BeforeEach
  void createCompactedTopic() {
    cluster.brokers().forEach(SimBroker::start);
    SimClusterTest.rests(cluster);
    channel = cluster.channel(cluster.newClient(), 1);
    topics = TopicServiceGrpc.newFutureStub(channel);
    var create = CreateTopicRequest.newBuilder();
    create
        .getTopicBuilder()
        .setTopic(TOPIC)
        .setPartitions(1)
        .getConfigBuilder()
        .setCompaction(Compaction.COMPACTION_ON);
    await(topics.createTopic(create.build()));
    SimClusterTest.rests(cluster);
    cluster.world().network().delay(1, 3, DELAY_NANOS, 0);
  }

  @Test
  void verifyFindsNoDifferenceDuringATrim() {
    for (int round = 1; round <= ROUNDS; round++) {
      write();
      var trim = TrimPartitionRequest.newBuilder().setTopic(TOPIC).setBeforeOffset(round);
      assertEqualDuring(topics.trimPartition(trim.build()));
    }
  }

  @Test
  void verifyFindsNoDifferenceDuringACompaction() {
    for (int round = 1; round <= ROUNDS; round++) {
      write();
      assertEqualDuring(
          topics.compactPartition(CompactPartitionRequest.newBuilder().setTopic(TOPIC).build()));
    }
  }

  @Test
  void aFollowerThatIsBehindTakesNoSweptObjectForLost() {
    var update = UpdateTopicRequest.newBuilder();
    update
        .getTopicBuilder()
        .setTopic(TOPIC)
        .getConfigBuilder()
        .setCompaction(Compaction.COMPACTION_ON)
        .setTiering(Tiering.TIERING_ON)
        .setTieringLagMs(1_000)
        .setLocalRetentionTimeMs(LOCAL_MILLIS);
    update.getUpdateMaskBuilder().addPaths("config");
    await(topics.updateTopic(update.build()));
    write();
    long groupId = cluster.image().topic(TOPIC).partitions().get(0).raftGroupId();
    var behind = cluster.broker(3).running().partitions().get(groupId).segments();
    assertThat(cluster.runUntil(10_000, () -> behind.list().uploadedCount() == 1)).isTrue();
    Segment segment = behind.list().segments().get(0);
    String key = new ObjectKeys(cluster.image().clusterId()).segment(groupId, segment);

    for (int other : List.of(1, 2)) {
      cluster.world().network().cut(other, 3);
      cluster.world().network().cut(3, other);
    }
    cluster.runFor(5_000);
    await(
        topics.trimPartition(
            TrimPartitionRequest.newBuilder().setTopic(TOPIC).setBeforeOffset(1).build()));
    BooleanSupplier hasObject = () -> cluster.world().bucket().isIntact(key);
    assertThat(cluster.runUntil(LOCAL_MILLIS / 2, () -> !hasObject.getAsBoolean())).isTrue();

    assertThat(
            cluster.runUntil(
                2 * LOCAL_MILLIS,
                () -> behind.lostObjects().count() > 0 || hasObject.getAsBoolean()))
        .as("a loss is noted or repaired")
        .isFalse();
    assertThat(behind.shelf().holds(segment)).isTrue();
  }

  private void write() {
    var request = ProduceRequest.newBuilder().setTopic(TOPIC);
    ByteString text = ByteString.copyFromUtf8("k");
    request.getBatchBuilder().getRecordsBuilder().addRecordsBuilder().setKey(text).setValue(text);
    await(ProducerServiceGrpc.newFutureStub(channel).produce(request.build()));
  }

  private void assertEqualDuring(Future<?> change) {
    List<Future<VerifyPartitionResponse>> calls = new ArrayList<>();
    while (calls.size() < CALLS) {
      calls.add(
          topics.verifyPartition(VerifyPartitionRequest.newBuilder().setTopic(TOPIC).build()));
      cluster.runFor(PAUSE_MILLIS);
    }
    await(change);
    assertThat(calls).map(this::await).filteredOn(answer -> !answer.getEqual()).isEmpty();
  }

  private <T> T await(Future<T> answer) {
    assertThat(cluster.runUntil(60_000, answer::isDone)).isTrue();
    return Futures.getUnchecked(answer);
  }
}
