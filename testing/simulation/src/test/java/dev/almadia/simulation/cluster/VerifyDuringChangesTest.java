// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** VerifyPartition runs again and again while intact replicas remove records. */
class VerifyDuringChangesTest {
  private static final String TOPIC = "orders";
  private static final int ROUNDS = 2;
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
  void aTrimIsNoDifference() {
    for (int round = 1; round <= ROUNDS; round++) {
      write();
      var trim = TrimPartitionRequest.newBuilder().setTopic(TOPIC).setBeforeOffset(round);
      assertEqualDuring(topics.trimPartition(trim.build()));
    }
  }

  @Test
  void aCompactionIsNoDifference() {
    for (int round = 1; round <= ROUNDS; round++) {
      write();
      assertEqualDuring(
          topics.compactPartition(CompactPartitionRequest.newBuilder().setTopic(TOPIC).build()));
    }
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
