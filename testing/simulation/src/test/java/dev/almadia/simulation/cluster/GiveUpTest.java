// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.simulation.disk.Flaw;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.ChangeReplicationFactorRequest;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.GiveUpBatchesRequest;
import dev.almadia.v1.GiveUpBatchesResponse;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.VerifyPartitionRequest;
import io.grpc.Channel;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Gives up batches of a partition whose entry N + 2 has the record at offset N. */
@Tag("integration")
class GiveUpTest {
  private static final String TOPIC = "orders";
  private static final int RECORDS = 8;
  private static final long WAIT_MILLIS = 60_000;

  private SimCluster cluster;
  private long groupId;
  private List<SimBroker> holders;

  private void start(int brokers, int replicas) {
    cluster =
        new SimCluster(
            new SimRandom(1),
            new ClusterOptions(brokers, 1, BrokerLimits.usual(), 200, 20, false, 0, 0),
            null);
    cluster.brokers().forEach(SimBroker::start);
    SimClusterTest.rests(cluster);
    var create = CreateTopicRequest.newBuilder();
    create.getTopicBuilder().setTopic(TOPIC).setPartitions(1).setReplicationFactor(replicas);
    await(TopicServiceGrpc.newFutureStub(channel()).createTopic(create.build()));
    SimClusterTest.rests(cluster);
    var partition = cluster.image().topic(TOPIC).partitions().get(0);
    groupId = partition.raftGroupId();
    holders = partition.replicas().stream().map(cluster::broker).toList();
    IntStream.range(0, RECORDS).forEach(offset -> write());
    SimClusterTest.rests(cluster);
  }

  @AfterEach
  void noInvariantIsBroken() {
    assertThat(cluster.world().violations().first()).isNull();
  }

  @Test
  void aNewReplicaReachesTheStateOfThoseThatAppliedTheOriginals() {
    start(3, 2);
    restart(SimBroker::stop);
    damage(4, 5, 7);

    GiveUpBatchesResponse done = giveUp(plan());

    assertThat(done.getRangesList()).map(DamagedRange::getFromOffset).containsExactly(2L, 5L);
    assertThat(done.getRecords()).isEqualTo(3);
    assertThat(done.getNotesList()).isEmpty();
    addReplica();
    assertAllAgree();
  }

  @Test
  void aBlockedReplicaGoesOnAndSaysWhatElseMayBeLost() {
    start(3, 1);
    restart(broker -> broker.kill(false), 4);
    assertThat(raft().isBlocked(groupId)).isTrue();
    GiveUpBatchesResponse plan = plan();

    assertThat(giveUp(plan).getNotesList()).anyMatch(note -> note.contains("producers"));

    assertThat(giveUp(plan).getRangesList()).as("a repeated call").isEmpty();
    addReplica();
    assertAllAgree();
  }

  @Test
  void aDamagedCarrierIsGivenUpInTurn() {
    start(3, 1);
    restart(SimBroker::stop);
    damage(4, 7);
    giveUp(plan());
    restart(SimBroker::stop);
    damage(7);

    assertThat(giveUp(plan()).getRecords()).isEqualTo(1);

    addReplica();
    assertAllAgree();
  }

  @Test
  void aReplicaWhoseLastEntryIsDamagedStartsAndGivesOutNoOffsetTwice() {
    start(1, 1);
    restart(broker -> broker.kill(false), RECORDS + 1);
    assertThat(raft().view(groupId)).isNull();

    assertThat(giveUp(plan()).getRecords()).isEqualTo(1);

    assertAllAgree();
    assertThat(raft().view(groupId).highWatermark()).isEqualTo(RECORDS + 1);
  }

  @Test
  void lostHeadersCostNoOtherRecordAndTheStoredStateIsKept() {
    start(3, 1);
    restart(SimBroker::stop);
    for (long index = 1; index <= 5; index++) {
      holders.get(0).disk().damageHeader(groupId, index, Flaw.BAD_SECTOR);
    }
    restart(broker -> broker.kill(false), 1, 2, 3, 4, 5);

    assertThat(giveUp(plan()).getRecords()).isEqualTo(4);

    addReplica();
    assertAllAgree();
  }

  @Test
  void nothingIsGivenUpWhileAMemberIsSilentOrAfterThePlanHasChanged() {
    start(3, 3);
    restart(SimBroker::stop);
    damage(4);
    GiveUpBatchesResponse plan = plan();
    cluster
        .broker(3)
        .keepDownDuring(() -> {
          cluster.broker(3).kill(false);
          cluster.runFor(5_000);
          assertThatThrownBy(() -> giveUp(plan)).hasMessageContaining("Broker 3 does not answer");
        });
    restart(broker -> {}, 6);
    assertThatThrownBy(() -> giveUp(plan)).hasMessageContaining("review the plan again");

    cluster.broker(2).disk().endPassingErrors();

    assertThat(plan().getRangesList()).isEmpty();
    assertAllAgree();
    assertThat(holders)
        .allMatch(broker -> broker.disk().find(groupId).entry(4).kind() == EntryKind.DATA);
  }

  @Test
  void knownDamageDoesNotBlockTheNextStart() {
    start(1, 1);
    restart(broker -> broker.kill(false));
    damage(4);
    assertThat(isEqual()).isFalse();
    cluster.runFor(5_000);

    restart(broker -> broker.kill(false));

    assertThat(raft().view(groupId).leads()).isTrue();
  }

  private void damage(long... indexes) {
    for (long index : indexes) {
      holders.forEach(broker -> broker.disk().damagePayload(groupId, index, Flaw.PASSING_ERROR));
    }
  }

  /** A restart also empties the cache, which would count as an intact copy. */
  private void restart(Consumer<SimBroker> end, long... damaged) {
    holders.forEach(end);
    damage(damaged);
    cluster.runFor(15_000);
    holders.stream().filter(broker -> !broker.isUp()).forEach(SimBroker::start);
    cluster.runFor(15_000);
  }

  private void addReplica() {
    assertThat(
            cluster.runUntil(
                WAIT_MILLIS,
                () ->
                    holders.stream()
                        .flatMap(broker -> broker.views().stream())
                        .anyMatch(view -> view.groupId() == groupId && view.leads())))
        .isTrue();
    await(
        ClusterServiceGrpc.newFutureStub(channel())
            .changeReplicationFactor(
                ChangeReplicationFactorRequest.newBuilder()
                    .setTopic(TOPIC)
                    .setReplicationFactor(3)
                    .build()));
    holders = cluster.brokers();
    assertThat(
            cluster.runUntil(
                WAIT_MILLIS,
                () ->
                    holders.stream()
                        .map(broker -> broker.running().raft().view(groupId))
                        .allMatch(view -> view != null && view.config().voters().size() == 3)))
        .isTrue();
  }

  private void assertAllAgree() {
    assertThat(
            cluster.runUntil(
                WAIT_MILLIS,
                () ->
                    holders.stream()
                        .allMatch(broker -> broker.running().raft().damage(groupId).isEmpty())))
        .isTrue();
    SimClusterTest.rests(cluster);
    write();
    SimClusterTest.rests(cluster);
    assertThat(isEqual()).isTrue();
    assertThat(
            holders.stream()
                .map(broker ->
                    await(broker.running().raft().memory(groupId, List.of())).orElseThrow().state())
                .distinct())
        .hasSize(1);
  }

  private boolean isEqual() {
    return await(
            TopicServiceGrpc.newFutureStub(channel())
                .verifyPartition(VerifyPartitionRequest.newBuilder().setTopic(TOPIC).build()))
        .getEqual();
  }

  private GiveUpBatchesResponse plan() {
    return call(GiveUpBatchesRequest.newBuilder().setValidateOnly(true));
  }

  private GiveUpBatchesResponse giveUp(GiveUpBatchesResponse plan) {
    return call(GiveUpBatchesRequest.newBuilder().setConfirm(plan.getConfirm()));
  }

  private GiveUpBatchesResponse call(GiveUpBatchesRequest.Builder request) {
    return await(
        ClusterServiceGrpc.newFutureStub(channel()).giveUpBatches(request.setTopic(TOPIC).build()));
  }

  private void write() {
    var request = ProduceRequest.newBuilder().setTopic(TOPIC);
    request
        .getBatchBuilder()
        .getRecordsBuilder()
        .addRecordsBuilder()
        .setValue(ByteString.copyFromUtf8("v"));
    await(ProducerServiceGrpc.newFutureStub(channel()).produce(request.build()));
  }

  private RaftGroups raft() {
    return holders.get(0).running().raft();
  }

  private Channel channel() {
    return cluster.channel(cluster.newClient(), 1);
  }

  private <T> T await(Future<T> answer) {
    assertThat(cluster.runUntil(WAIT_MILLIS, answer::isDone)).isTrue();
    return Futures.getUnchecked(answer);
  }
}
