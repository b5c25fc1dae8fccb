// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.collect.Iterables;
import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.partition.read.SharedPolls.Limits;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.simulation.disk.Flaw;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.disk.StoredGroup;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.CandidateState;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GiveUpBatchesRequest;
import dev.almadia.v1.ListOperationsRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.RecoverAction;
import dev.almadia.v1.RecoverCandidate;
import dev.almadia.v1.RecoverPlan;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UnsafeRecoverRequest;
import io.grpc.ManagedChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rebuilds, moves and recoveries keep what exists nowhere else. */
@Tag("integration")
class LastCopiesTest {
  private static final long GROUP = MetadataImage.FIRST_PARTITION_RAFT_GROUP;

  /** A broker would repair a cached entry from its own memory. */
  private static final BrokerLimits WITHOUT_CACHE =
      new BrokerLimits(4, 1 << 16, 1 << 16, 0, 0, 4, 10_000, 100, 1 << 20, 1 << 20, Limits.DEFAULT);

  private final SimCluster cluster =
      new SimCluster(
          new SimRandom(1), new ClusterOptions(3, 1, WITHOUT_CACHE, 200, 20, false, 0, 0), null);

  @Test
  void aBlockedReplicaIsRebuiltOnlyFromAReplicaThatHasReadEverything() {
    start(1, 2, 3);
    blockAtATrimmedEntry(3);
    produce(5);
    long index = raft(1).view(GROUP).lastIndex() - 2;
    List.of(1, 3).forEach(id -> disk(id).damagePayload(GROUP, index, Flaw.WRONG_BYTES));
    disk(2).damagePayload(GROUP, index, Flaw.PASSING_ERROR);

    cluster.runFor(60_000);
    assertThat(partition().target()).containsExactly(1, 2, 3);

    disk(2).endPassingErrors();
    await(() -> isRebuilt(3));
    SimClusterTest.rests(cluster);
  }

  @Test
  void aRepairedReplicaStaysIfTheOthersHaveDamageThatTheyDoNotKnowYet() {
    start(2, 3, 1);
    repair(1);
    List.of(2, 3).forEach(id -> disk(id).damagePayload(GROUP, 25, Flaw.WRONG_BYTES));
    cluster.broker(1).start();

    await(() -> !raft(2).damage(GROUP).isEmpty() && !raft(3).damage(GROUP).isEmpty());
    cluster.runFor(5_000);

    assertThat(cluster.broker(1).diskReplica(GROUP)).isEqualTo(1);
  }

  @Test
  void aDirectoryIsSetAsideOnlyAfterTheOthersHaveReadTheirCopies() {
    start(2, 3, 1);
    String incarnation = disk(1).incarnation();
    cluster.broker(1).keepDown();
    List.of(2, 3).forEach(id -> disk(id).damagePayload(GROUP, 25, Flaw.PASSING_ERROR));

    DamagedStart.ask(cluster, 1);
    await(() -> !disk(1).isLogDamaged());
    assertThat(disk(1).incarnation()).isEqualTo(incarnation);

    disk(3).endPassingErrors();
    await(() -> raft(3).damage(GROUP).isEmpty());
    DamagedStart.ask(cluster, 1);
    await(() -> !disk(1).incarnation().equals(incarnation));
  }

  @Test
  void aReplicaThatNeedsAnEntryWhichTheOthersHaveTrimmedIsRebuilt() {
    start(1, 2, 3);
    blockAtATrimmedEntry(3);

    await(() -> isRebuilt(3));
    SimClusterTest.rests(cluster);
  }

  private void blockAtATrimmedEntry(int broker) {
    StoredGroup log = disk(broker).find(GROUP);
    for (int i = 0; i < 30 && log.checkpoint().index() + 2 > log.commitIndex(); i++) {
      produce(1);
    }
    cluster.broker(broker).kill(false);
    disk(broker).damagePayload(GROUP, log.checkpoint().index() + 1, Flaw.WRONG_BYTES);
    raft(1).advanceLogStart(GROUP, log.lastIndex());
    cluster.runFor(3_000);
    cluster.broker(broker).start();
    await(() -> raft(broker).isBlocked(GROUP));
  }

  @Test
  void aLowerReplicationFactorKeepsTheOnlyIntactCopy() {
    start(1, 2);
    disk(1).damagePayload(GROUP, 5, Flaw.WRONG_BYTES);
    // Broker 1 cannot be repaired until broker 2 can read its copy again.
    disk(2).damagePayload(GROUP, 5, Flaw.PASSING_ERROR);
    MetadataCommand.Builder lower = MetadataCommand.newBuilder();
    lower
        .getStartOperationBuilder()
        .getOperationBuilder()
        .setKind("replication")
        .setTopic("orders")
        .setReplicationFactor(1)
        .addMovesBuilder()
        .setGroupId(GROUP)
        .addBrokerIds(1);
    cluster.propose(lower);

    await(() -> raft(1).view(GROUP).config().isOnly(1));
    cluster.runFor(5_000);
    assertThat(partition().leaving()).containsExactly(2);
    assertThat(
            answer(
                    ClusterServiceGrpc.newFutureStub(channel(1))
                        .listOperations(ListOperationsRequest.getDefaultInstance()))
                .toString())
        .contains("its old replicas are kept");

    disk(2).endPassingErrors();
    await(() -> partition().hasOnly(1));
    assertThat(disk(1).find(GROUP).badIndexes()).isEmpty();
  }

  @Test
  void aRecoveryTakesTheNewestRepairedLogAndItsLoserRepairsIt() {
    start(1, 2, 3);
    cluster.broker(3).kill(false);
    produce(10);
    repair(1);
    repair(2);
    cluster.brokers().forEach(SimBroker::start);
    cluster.runFor(5_000);
    disk(1).damagePayload(GROUP, 35, Flaw.WRONG_BYTES);

    RecoverPlan plan = recover(3, 1, 2);

    assertThat(plan.getSurvivorBrokerId()).as("%s", plan).isEqualTo(1);
    assertThat(plan.getCandidatesList())
        .extracting(RecoverCandidate::getState, RecoverCandidate::getEndOffset)
        .containsExactly(
            tuple(CandidateState.CANDIDATE_STATE_REPAIRED, 40L),
            tuple(CandidateState.CANDIDATE_STATE_REPAIRED, 40L),
            tuple(CandidateState.CANDIDATE_STATE_INTACT, 30L));
    awaitWithRestarts(() -> isRebuilt(2));
    SimClusterTest.rests(cluster);
    assertThat(raft(2).view(GROUP).highWatermark()).isEqualTo(40);
  }

  @Test
  void aDamagedSurvivorKeepsItsRecords() {
    start(1, 2, 3);
    List.of(2, 3).forEach(id -> cluster.broker(id).keepDown());
    disk(1).damagePayload(GROUP, 5, Flaw.WRONG_BYTES);
    await(() -> !raft(1).damage(GROUP).isEmpty());

    assertThat(recover(1, 2, 3).getCandidates(0).getDamageCount()).isEqualTo(1);

    produce(1);
    assertThat(raft(1).view(GROUP).highWatermark()).isEqualTo(31);
  }

  @Test
  void anUnfinishedCopyGoesOnIfNothingElseIsLeft() {
    start(3);
    cluster.broker(3).kill(false);
    disk(3).damagePayload(GROUP, 20, Flaw.WRONG_BYTES);
    cluster.broker(3).start();
    cluster.runFor(5_000);
    MetadataCommand.Builder move = MetadataCommand.newBuilder();
    move.getSetTargetsBuilder().addTargetsBuilder().setGroupId(GROUP).addBrokerIds(1);
    cluster.propose(move);
    await(() -> cluster.broker(1).diskLastIndex(GROUP) == 19);
    cluster.broker(3).keepDown();
    cluster.runFor(5_000);

    assertThat(recover(1, 3).getKeptEndOffset()).isEqualTo(18);

    produce(1);
    await(() -> partition().hasOnly(1));
    assertThat(raft(1).view(GROUP).highWatermark()).isEqualTo(19);
  }

  @Test
  void aLongerLogThatCannotStartIsNamedAndSetAside() {
    start(1, 2, 3);
    cluster.broker(3).kill(false);
    produce(10);
    cluster.broker(2).keepDown();
    cluster.broker(1).kill(false);
    long lastIndex = cluster.broker(1).diskLastIndex(GROUP);
    disk(1).damagePayload(GROUP, lastIndex, Flaw.WRONG_BYTES);
    List.of(1, 3).forEach(id -> cluster.broker(id).start());
    cluster.runFor(5_000);

    assertThat(recover(3, 1, 2).getLoss()).contains("offsets 30 to 39 go");

    await(() -> cluster.broker(1).diskReplica(GROUP) > 1);
    assertThat(disk(1).note(GROUP + "-0-0000000000000000001.jsonl"))
        .asString(StandardCharsets.UTF_8)
        .hasLineCount((int) lastIndex - 1);
  }

  @Test
  void aFollowerBehindAnUnreadableEntryIsNoCopyOfIt() {
    start(1, 2, 3);
    cluster.broker(3).kill(false);
    produce(10);
    cluster.broker(2).keepDown();
    cluster.broker(1).kill(false);
    disk(1).damagePayload(GROUP, 35, Flaw.WRONG_BYTES);
    List.of(1, 3).forEach(id -> cluster.broker(id).start());
    cluster.runFor(5_000);

    confirmRecovery(1, 2);
    assertThat(cluster.image().wasGivenUp(2, disk(2).incarnation())).isTrue();
    var stub = ClusterServiceGrpc.newFutureStub(channel(1));
    var request = GiveUpBatchesRequest.newBuilder().setTopic("orders");
    request.setConfirm(
        answer(stub.giveUpBatches(request.setValidateOnly(true).build())).getConfirm());
    assertThat(answer(stub.giveUpBatches(request.setValidateOnly(false).build())).getRecords())
        .isEqualTo(1);

    await(() -> raft(3).view(GROUP).highWatermark() == 40);
  }

  @Test
  void metadataReplicasThatARecoveryHasEndedDoNotResume() {
    start(1, 2, 3);
    cluster.broker(3).kill(false);
    produce(10);
    cluster.runFor(2_000);
    CreateTopicRequest.Builder unseen = CreateTopicRequest.newBuilder();
    unseen.getTopicBuilder().setTopic("unseen").setPartitions(1).setReplicationFactor(2);
    answer(TopicServiceGrpc.newFutureStub(channel(1)).createTopic(unseen.build()));
    cluster.runFor(1_000);
    List<Long> groups = List.of(MetadataImage.METADATA_GROUP, GROUP);
    for (int id : List.of(1, 2)) {
      cluster.broker(id).kill(false);
      groups.forEach(group ->
          disk(id)
              .damagePayload(group, cluster.broker(id).diskLastIndex(group), Flaw.PASSING_ERROR));
    }
    cluster.brokers().forEach(SimBroker::start);
    cluster.runFor(5_000);

    confirmRecovery(3, 1, 2);
    cluster.runFor(1_500);
    List.of(1, 2).forEach(id -> disk(id).endPassingErrors());

    // They stop for their rebuild.
    await(() -> !cluster.broker(1).isUp() || raft(1).view(MetadataImage.METADATA_GROUP) != null);
    assertThat(cluster.broker(1).isUp()).isFalse();
    await(() -> {
      cluster.brokers().forEach(SimBroker::start);
      return isRebuilt(1) && isRebuilt(2);
    });
  }

  /** The invariants allow neither a second history nor faults on a majority, so they end. */
  private void start(Integer... brokers) {
    cluster.brokers().forEach(SimBroker::start);
    SimClusterTest.rests(cluster);
    CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder();
    request
        .getTopicBuilder()
        .setTopic("orders")
        .setPartitions(1)
        .setReplicationFactor(brokers.length);
    request.addAssignmentsBuilder().addAllBrokerIds(List.of(brokers));
    answer(TopicServiceGrpc.newFutureStub(channel(1)).createTopic(request.build()));
    SimClusterTest.rests(cluster);
    produce(30);
    SimClusterTest.rests(cluster);
    cluster.world().invariants().end();
  }

  private void produce(int count) {
    ProduceRequest.Builder request = ProduceRequest.newBuilder().setTopic("orders").setPartition(0);
    request
        .getBatchBuilder()
        .getRecordsBuilder()
        .addRecordsBuilder()
        .setValue(ByteString.copyFromUtf8("v"));
    var stub = ProducerServiceGrpc.newFutureStub(channel(1));
    for (int i = 0; i < count; i++) {
      answer(stub.produce(request.build()));
    }
    cluster.runFor(1_000);
  }

  private void repair(int broker) {
    cluster.broker(broker).kill(false);
    DamagedStart.repair(cluster, broker, disk(broker).backup());
  }

  /** Plans and confirms, and returns the outcome for the partition. */
  private RecoverPlan recover(int asked, Integer... lost) {
    RecoverPlan done = Iterables.getLast(confirmRecovery(asked, lost));
    assertThat(done.getAction()).as(done.getLoss()).isEqualTo(RecoverAction.RECOVER_ACTION_FORCE);
    return done;
  }

  private List<RecoverPlan> confirmRecovery(int asked, Integer... lost) {
    var stub = ClusterServiceGrpc.newFutureStub(channel(asked));
    var request = UnsafeRecoverRequest.newBuilder().addAllLostBrokerIds(List.of(lost));
    request.setConfirm(
        answer(stub.unsafeRecover(request.setValidateOnly(true).build())).getConfirm());
    return answer(stub.unsafeRecover(request.setValidateOnly(false).build())).getPartitionsList();
  }

  private boolean isRebuilt(int broker) {
    return partition().isSettled() && ReplicaId.life(partition().replicaOn(broker)) > 0;
  }

  private PartitionImage partition() {
    return cluster.image().partitionOf(GROUP).partition();
  }

  private SimDisk disk(int broker) {
    return cluster.broker(broker).disk();
  }

  private RaftGroups raft(int broker) {
    return cluster.broker(broker).running().raft();
  }

  private ManagedChannel channel(int broker) {
    return cluster.channel(cluster.newClient(), broker);
  }

  private <T> T answer(Future<T> call) {
    await(call::isDone);
    return Futures.getUnchecked(call);
  }

  /** A broker ends before it rebuilds its replica of the metadata. */
  private void awaitWithRestarts(BooleanSupplier holds) {
    await(() -> {
      cluster.brokers().stream().filter(broker -> !broker.isUp()).forEach(SimBroker::start);
      return holds.getAsBoolean() && cluster.image().metadataGroup().isSettled();
    });
  }

  private void await(BooleanSupplier holds) {
    boolean held = cluster.runUntil(120_000, holds);
    assertThat(cluster.world().violations().first()).isNull();
    assertThat(held)
        .as(() -> cluster.brokers().stream().map(SimBroker::views).toList() + " " + partition())
        .isTrue();
  }
}
