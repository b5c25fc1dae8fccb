// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.server.BrokerClusterTest.awaitEqual;
import static dev.almadia.broker.server.BrokerClusterTest.awaitHealthy;
import static dev.almadia.broker.server.BrokerClusterTest.fetch;
import static dev.almadia.broker.server.BrokerClusterTest.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ForcedLine;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetClusterRequest;
import dev.almadia.v1.OperationState;
import dev.almadia.v1.RecoverPlan;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Majorities that are lost for good, and what is left going on alone. */
@Tag("integration")
class UnsafeRecoveryTest {
  @TempDir Path folder;

  @Test
  void theLastBrokerOfThreeGoesOnAndTheOthersJoinAnewWithEmptyDisks() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 2);
      for (int i = 0; i < 20; i++) {
        assertThat(produce(cluster.channel(1), "orders", i % 2, "v" + i)).isEqualTo(i / 2);
      }
      awaitEqual(cluster.channel(1), "orders", 0, 10);
      awaitEqual(cluster.channel(1), "orders", 1, 10);
      cluster.kill(1);
      cluster.kill(2);
      ManagedChannel left = cluster.channel(3);

      UnsafeRecoverResponse plan = awaitPlan(left, 1, 2);
      assertThat(plan.getPartitionsList())
          .extracting(RecoverPlan::getTopic)
          .containsExactly("", "orders", "orders");
      assertThat(plan.getPartitionsList())
          .allSatisfy(one -> {
            assertThat(one.getSurvivorBrokerId()).isEqualTo(3);
            assertThat(one.getLoss()).contains("[1, 2]").doesNotContain("\n");
          });
      assertThat(plan.getPartitions(1).getKeptEndOffset()).isEqualTo(10);
      assertRefused(
          ErrorReason.ERROR_REASON_CONFIRMATION_NEEDED, () -> recover(left, "lose-1-2-else", 1, 2));

      UnsafeRecoverResponse done = recover(left, plan.getConfirm(), 1, 2);

      assertThat(done.getPartitionsList()).noneMatch(one -> one.getLoss().startsWith("not forced"));
      assertThat(BrokerClusterTest.awaitEnd(left, done.getOperation()).getState())
          .isEqualTo(OperationState.OPERATION_STATE_DONE);
      assertThat(done.getOperation().getKind()).isEqualTo("recover");
      assertThat(produce(left, "orders", 0, "alone")).isEqualTo(10);
      assertThat(fetch(left, "orders", 1)).hasSize(10).contains("v1", "v19");
      await()
          .untilAsserted(() ->
              assertThat(
                      stub(left).getCluster(GetClusterRequest.getDefaultInstance()).getForcedList())
                  .extracting(ForcedLine::getMessage)
                  .anyMatch(text -> text.contains("brokers [1, 2] are given up"))
                  .anyMatch(text -> text.contains("2 of 2 partitions were forced")));
      // For a few seconds, health still reports what the lost brokers said during their start.
      await()
          .untilAsserted(() ->
              assertThat(
                      stub(left)
                          .getClusterHealth(GetClusterHealthRequest.getDefaultInstance())
                          .getFindingsList())
                  .filteredOn(finding -> finding.getCode().equals("BROKER_UNREACHABLE"))
                  .hasSize(2)
                  .allMatch(finding -> finding.getHint().contains("an empty data directory")));

      cluster.start(1);
      await()
          .untilAsserted(() ->
              assertRefused(
                  ErrorReason.ERROR_REASON_BROKER_DECOMMISSIONED,
                  () -> BrokerClusterTest.topicNames(cluster.channel(1))));
      cluster.kill(1);
      cluster.wipe(1);
      cluster.wipe(2);
      cluster.start(1);
      cluster.start(2);
      cluster.awaitReady();
      awaitEqual(left, "orders", 0, 11);
      awaitEqual(left, "orders", 1, 10);
      awaitHealthy(left);
    }
  }

  @Test
  void whereTheMetadataHaveAQuorumOnlyThePartitionsWithoutOneAreForced() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 5).startAll()) {
      cluster.createTopic("orders", 10);
      for (int partition = 0; partition < 10; partition++) {
        assertThat(produce(cluster.channel(1), "orders", partition, "v")).isZero();
        awaitEqual(cluster.channel(1), "orders", partition, 1);
      }
      List<List<Integer>> holders =
          BrokerClusterTest.partitions(cluster.channel(1), "orders").stream()
              .map(one -> one.getTargetBrokerIdsList())
              .toList();
      long lost = holders.stream().filter(ids -> ids.containsAll(List.of(4, 5))).count();
      assertThat(lost).isBetween(1L, 9L);
      cluster.kill(4);
      cluster.kill(5);
      cluster.awaitSettled();

      UnsafeRecoverResponse plan = awaitPlan(cluster.channel(2), 4, 5);
      assertThat(plan.getPartitionsList())
          .hasSize((int) lost)
          .noneMatch(one -> one.getTopic().isEmpty());
      UnsafeRecoverResponse done = recover(cluster.channel(2), plan.getConfirm(), 4, 5);

      assertThat(done.getPartitionsList()).noneMatch(one -> one.getLoss().startsWith("not forced"));
      for (int partition = 0; partition < 10; partition++) {
        assertThat(produce(cluster.channel(1), "orders", partition, "w")).isEqualTo(1);
      }
      assertThat(awaitPlan(cluster.channel(3), 4, 5).getPartitionsList()).isEmpty();
    }
  }

  @Test
  void aGroupThatHasReadBeyondTheSurvivorIsSetBack() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 5).startAll()) {
      CreateTopicRequest.Builder create = CreateTopicRequest.newBuilder();
      create.getTopicBuilder().setTopic("orders").setPartitions(1).setReplicationFactor(3);
      create.addAssignmentsBuilder().addAllBrokerIds(List.of(4, 5, 3));
      TopicServiceGrpc.newBlockingStub(cluster.channel(1)).createTopic(create.build());
      produce(cluster.channel(1), "orders", 0, "kept");
      awaitEqual(cluster.channel(1), "orders", 0, 1);
      cluster.stop(3);
      produce(cluster.channel(1), "orders", 0, "lost");
      BrokerClusterTest.commit(cluster.channel(1), "orders", 2);
      cluster.kill(4);
      cluster.kill(5);
      cluster.start(3);
      cluster.awaitReady();

      recover(cluster.channel(1), awaitPlan(cluster.channel(1), 4, 5).getConfirm(), 4, 5);

      assertThat(produce(cluster.channel(1), "orders", 0, "new")).isEqualTo(1);
      await()
          .ignoreException(StatusRuntimeException.class)
          .until(() -> BrokerClusterTest.committed(cluster.channel(1), "orders") <= 1);
    }
  }

  @Test
  void brokersThatAreAliveOrUnknownAreNotGivenUp() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      assertRefused(ErrorReason.ERROR_REASON_QUORUM_AT_RISK, () -> plan(cluster.channel(1), 2, 3));
      assertRefused(ErrorReason.ERROR_REASON_BROKER_NOT_FOUND, () -> plan(cluster.channel(1), 9));
      assertRefused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, () -> plan(cluster.channel(1)));
      cluster.kill(2);
      cluster.kill(3);
      await()
          .untilAsserted(() -> {
            BrokerError error = errorOf(() -> plan(cluster.channel(1), 2));
            assertThat(error.message()).contains("Broker 3 does not answer", "name it as lost");
          });
    }
  }

  /** When the broker that is asked has noticed that the others are gone. */
  private static UnsafeRecoverResponse awaitPlan(ManagedChannel channel, int... lost) {
    return await()
        .ignoreException(StatusRuntimeException.class)
        .until(() -> plan(channel, lost), plan -> true);
  }

  private static UnsafeRecoverResponse plan(ManagedChannel channel, int... lost) {
    UnsafeRecoverRequest.Builder request = UnsafeRecoverRequest.newBuilder().setValidateOnly(true);
    for (int broker : lost) {
      request.addLostBrokerIds(broker);
    }
    return stub(channel).unsafeRecover(request.build());
  }

  private static UnsafeRecoverResponse recover(
      ManagedChannel channel, String confirm, int... lost) {
    UnsafeRecoverRequest.Builder request = UnsafeRecoverRequest.newBuilder().setConfirm(confirm);
    for (int broker : lost) {
      request.addLostBrokerIds(broker);
    }
    return stub(channel).unsafeRecover(request.build());
  }

  private static void assertRefused(ErrorReason reason, ThrowingCallable order) {
    BrokerError error = errorOf(order);
    assertThat(error.reason()).as(error.message()).isEqualTo(reason);
    assertThat(error.message()).doesNotContain("\n");
  }

  private static BrokerError errorOf(ThrowingCallable order) {
    Throwable thrown = catchThrowable(order);
    assertThat(thrown).isNotNull();
    BrokerError error = Statuses.errorOf(thrown);
    assertThat(error).as("%s", thrown).isNotNull();
    return error;
  }

  private static ClusterServiceGrpc.ClusterServiceBlockingStub stub(ManagedChannel channel) {
    return ClusterServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }
}
