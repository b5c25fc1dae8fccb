// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.server.BrokerClusterTest.awaitEqual;
import static dev.almadia.broker.server.BrokerClusterTest.awaitHealthy;
import static dev.almadia.broker.server.BrokerClusterTest.fetch;
import static dev.almadia.broker.server.BrokerClusterTest.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.Broker;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.DecommissionBrokerRequest;
import dev.almadia.v1.DrainBrokerRequest;
import dev.almadia.v1.ListBrokersRequest;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.MoveReplicasRequest;
import dev.almadia.v1.Operation;
import dev.almadia.v1.OperationResponse;
import dev.almadia.v1.OperationState;
import dev.almadia.v1.Partition;
import dev.almadia.v1.ReplicaMove;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransferLeadershipRequest;
import dev.almadia.v1.UndrainBrokerRequest;
import io.grpc.Channel;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers that come, lose their disks and come back, seen through generated stubs only. */
@Order(1)
@Tag("integration")
class MembershipTest {
  @TempDir Path folder;

  @Test
  void aBrokerJoinsARunningCluster() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 2);
      assertThat(produce(cluster.channel(2), "orders", 0, "a")).isZero();

      cluster.join(4, Map.of("zone", "cellar"));
      cluster.awaitReady();

      assertThat(fetch(cluster.channel(4), "orders", 0)).containsExactly("a");
      List<Broker> brokers = brokers(cluster.channel(4));
      assertThat(brokers).extracting(Broker::getBrokerId).containsExactly(1, 2, 3, 4);
      assertThat(brokers.get(3).getZone()).isEqualTo("cellar");
      awaitHealthy(cluster.channel(4));

      cluster.stop(4);
      cluster.join(4, Map.of("zone", "attic"));
      cluster.awaitReady();
      await().until(() -> brokers(cluster.channel(1)).get(3).getZone().equals("attic"));
    }
  }

  @Test
  void aBrokerThatLostItsDiskIsFilledAgain() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 4);
      for (int i = 0; i < 40; i++) {
        assertThat(produce(cluster.channel(1), "orders", i % 4, "v" + i)).isEqualTo(i / 4);
      }

      cluster.kill(3);
      cluster.wipe(3);
      cluster.awaitSettled();
      assertThat(produce(cluster.channel(1), "orders", 0, "meanwhile")).isEqualTo(10);
      cluster.start(3);
      cluster.awaitReady();

      awaitHealthy(cluster.channel(3));
      awaitEqual(cluster.channel(3), "orders", 0, 11);
      for (int partition = 1; partition < 4; partition++) {
        awaitEqual(cluster.channel(1), "orders", partition, 10);
      }
      cluster.kill(2);
      cluster.kill(1);
      cluster.start(1);
      cluster.awaitSettled();
      assertThat(fetch(cluster.channel(3), "orders", 3))
          .containsExactly("v3", "v7", "v11", "v15", "v19", "v23", "v27", "v31", "v35", "v39");
      assertThat(produce(cluster.channel(3), "orders", 3, "after")).isEqualTo(10);
    }
  }

  @Test
  void anotherBrokerMayStopOnceAReplacedDiskHasCaughtUp() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 1);
      assertThat(produce(cluster.channel(1), "orders", 0, "before")).isZero();
      cluster.kill(3);
      cluster.wipe(3);

      awaitCaughtUp(cluster.start(3).httpPort());
      cluster.stop(2);
      cluster.awaitSettled();

      assertThat(produce(cluster.channel(3), "orders", 0, "after")).isEqualTo(1);
    }
  }

  private static void awaitCaughtUp(int httpPort) {
    HttpClient client = HttpClient.newHttpClient();
    HttpRequest probe =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort + "/health/caught-up"))
            .build();
    await()
        .until(
            () -> client.send(probe, HttpResponse.BodyHandlers.discarding()).statusCode() == 200);
  }

  @Test
  void replicasMoveAndABrokerIsDecommissioned() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 6);
      for (int i = 0; i < 60; i++) {
        assertThat(produce(cluster.channel(1), "orders", i % 6, "v" + i)).isEqualTo(i / 6);
      }
      cluster.join(4, Map.of());
      cluster.awaitSettled();

      Operation moved =
          done(
              cluster.channel(4),
              stub(cluster.channel(4))
                  .moveReplicas(
                      MoveReplicasRequest.newBuilder()
                          .addMoves(
                              ReplicaMove.newBuilder()
                                  .setTopic("orders")
                                  .setPartition(2)
                                  .addAllBrokerIds(List.of(4, 2, 1)))
                          .build()));
      assertThat(moved.getState()).isEqualTo(OperationState.OPERATION_STATE_DONE);

      Operation gone =
          done(
              cluster.channel(1),
              stub(cluster.channel(1))
                  .decommissionBroker(
                      DecommissionBrokerRequest.newBuilder().setBrokerId(3).build()));
      assertThat(gone.getState()).isEqualTo(OperationState.OPERATION_STATE_DONE);
      assertThat(brokers(cluster.channel(1)))
          .extracting(Broker::getBrokerId)
          .containsExactly(1, 2, 4);
      cluster.stop(3);
      cluster.awaitSettled();
      for (int partition = 0; partition < 6; partition++) {
        awaitEqual(cluster.channel(4), "orders", partition, 10);
        assertThat(produce(cluster.channel(4), "orders", partition, "x")).isEqualTo(10);
      }
      awaitHealthy(cluster.channel(2));
    }
  }

  @Test
  void aDrainedBrokerLeadsNothingAndWrongOrdersAreRefused() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 6);
      Operation drained =
          done(
              cluster.channel(1),
              stub(cluster.channel(1))
                  .drainBroker(DrainBrokerRequest.newBuilder().setBrokerId(2).build()));
      assertThat(drained.getState()).isEqualTo(OperationState.OPERATION_STATE_DONE);
      cluster.awaitSettled();
      assertThat(brokers(cluster.channel(1)).get(1).getLeaders()).isZero();

      assertThatThrownBy(() ->
              stub(cluster.channel(3))
                  .drainBroker(DrainBrokerRequest.newBuilder().setBrokerId(3).build()))
          .hasMessageContaining("FAILED_PRECONDITION");
      assertThatThrownBy(() ->
              stub(cluster.channel(3))
                  .decommissionBroker(
                      DecommissionBrokerRequest.newBuilder().setBrokerId(3).build()))
          .hasMessageContaining("FAILED_PRECONDITION");
      assertThatThrownBy(() ->
              stub(cluster.channel(3))
                  .drainBroker(DrainBrokerRequest.newBuilder().setBrokerId(9).build()))
          .hasMessageContaining("NOT_FOUND");

      var unused =
          stub(cluster.channel(3))
              .undrainBroker(UndrainBrokerRequest.newBuilder().setBrokerId(2).build());
      cluster.awaitSettled();
      assertThat(transfer(cluster.channel(3), 0, 2)).isEqualTo(2);
    }
  }

  @Test
  void leadersOfADrainedBrokerAreSpreadOverTheOthers() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 60);
      // The first elections may have chosen other leaders than the preferred ones.
      for (Partition partition : partitions(cluster.channel(1))) {
        if (partition.getTargetBrokerIds(0) == 2 && partition.getLeaderBrokerId() != 2) {
          transfer(cluster.channel(1), partition.getPartition(), 2);
        }
      }
      cluster.awaitSettled();
      awaitHealthy(cluster.channel(1));
      // More than one round of hand-overs.
      List<Integer> led =
          partitions(cluster.channel(1)).stream()
              .filter(one -> one.getLeaderBrokerId() == 2 && one.getTargetBrokerIds(0) == 2)
              .map(Partition::getPartition)
              .toList();
      assertThat(led).hasSize(20);

      Operation drained =
          done(
              cluster.channel(1),
              stub(cluster.channel(1))
                  .drainBroker(DrainBrokerRequest.newBuilder().setBrokerId(2).build()));

      assertThat(drained.getState()).isEqualTo(OperationState.OPERATION_STATE_DONE);
      // A drain may end while the last elections still run.
      cluster.awaitSettled();
      Map<Integer, Integer> leaders = new TreeMap<>();
      for (Partition partition : partitions(cluster.channel(3))) {
        leaders.put(partition.getPartition(), partition.getLeaderBrokerId());
      }
      assertThat(leaders).doesNotContainValue(2);
      assertThat(led.stream().collect(Collectors.groupingBy(leaders::get, Collectors.counting())))
          .isEqualTo(Map.of(1, 10L, 3, 10L));
    }
  }

  /** Returns the new leader. */
  private static int transfer(Channel channel, int partition, int to) {
    return stub(channel)
        .transferLeadership(
            TransferLeadershipRequest.newBuilder()
                .setTopic("orders")
                .setPartition(partition)
                .setToBrokerId(to)
                .build())
        .getLeaderBrokerId();
  }

  private static List<Partition> partitions(Channel channel) {
    return TopicServiceGrpc.newBlockingStub(channel)
        .listPartitions(
            ListPartitionsRequest.newBuilder().setTopic("orders").setPageSize(100).build())
        .getPartitionsList();
  }

  private static ClusterServiceGrpc.ClusterServiceBlockingStub stub(Channel channel) {
    return ClusterServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }

  private static Operation done(Channel channel, OperationResponse begun) {
    return BrokerClusterTest.awaitEnd(channel, begun.getOperation());
  }

  private static List<Broker> brokers(Channel channel) {
    return ClusterServiceGrpc.newBlockingStub(channel)
        .listBrokers(ListBrokersRequest.getDefaultInstance())
        .getBrokersList();
  }
}
