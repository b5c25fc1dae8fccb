// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static dev.almadia.simulation.cluster.SimClusterTest.createTopic;
import static dev.almadia.simulation.cluster.SimClusterTest.rests;
import static dev.almadia.simulation.cluster.SimClusterTest.started;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.cluster.core.ControllerSettings;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.raft.core.Role;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.MoveReplicasRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.ReplicaMove;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Planned changes of the leader fail no write. */
@Tag("integration")
class PlannedHandoverTest {
  private static final long GROUP = MetadataImage.FIRST_PARTITION_RAFT_GROUP;
  private static final ProduceRequest WRITE =
      ProduceRequest.newBuilder()
          .setTopic("orders")
          .setPartition(0)
          .setBatch(
              RecordBatch.newBuilder()
                  .setRecords(
                      RecordSet.newBuilder()
                          .addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8("a")))))
          .build();

  private final SimCluster cluster = started(1, 4);
  private final List<String> failures = new ArrayList<>();
  private int openCalls;

  @Test
  void aStoppingBrokerDoesNotGetItsLeadershipsBack() {
    createPartition();
    cluster.runFor(ControllerSettings.DEFAULT.leadAfterMillis() + 1_000);
    int leader = partition().preferredLeader();
    RunningBroker stopping = requireNonNull(cluster.broker(leader).running());

    stopping.beginShutdown();
    assertThat(cluster.runUntil(5_000, stopping.newHandOver()::turn)).isTrue();

    assertThat(cluster.runUntil(10_000, () -> leads(leader))).isFalse();
  }

  @Test
  void aBrokerGetsItsLeadershipBackOnlyWhenItKeepsUp() {
    createPartition();
    int preferred = partition().preferredLeader();
    int other = partition().replicas().get(1);
    cluster.broker(preferred).stop();
    assertThat(cluster.runUntil(10_000, () -> !cluster.broker(preferred).isUp())).isTrue();
    cluster.broker(preferred).start();
    cluster.runFor(ControllerSettings.DEFAULT.leadAfterMillis() - 5_000);
    for (SimBroker broker : cluster.brokers()) {
      if (leads(broker.id())) {
        cluster.world().network().delay(broker.id(), preferred, 300_000_000, 0);
      }
    }

    ManagedChannel channel = cluster.channel(cluster.newClient(), other);
    for (int millis = 0; millis < 20_000; millis += 20) {
      ProducerServiceGrpc.newStub(channel).produce(WRITE, observer());
      cluster.runFor(20);
      assertThat(openCalls).as("writes that wait").isLessThan(10);
    }

    assertThat(leads(preferred)).isFalse();
    cluster.world().network().heal();
    assertThat(cluster.runUntil(10_000, () -> leads(preferred))).isTrue();
    assertThat(failures).isEmpty();
  }

  @Test
  void aLeaderThatIsMovedAwayAcknowledgesItsLastWrites() {
    createPartition();
    ManagedChannel channel = cluster.channel(cluster.newClient(), 1);

    for (int move = 0; move < 12; move++) {
      List<Integer> others =
          cluster.brokers().stream().map(SimBroker::id).filter(id -> !leads(id)).toList();
      ClusterServiceGrpc.newStub(channel)
          .moveReplicas(
              MoveReplicasRequest.newBuilder()
                  .addMoves(ReplicaMove.newBuilder().setTopic("orders").addAllBrokerIds(others))
                  .build(),
              observer());
      assertThat(cluster.runUntil(10_000, () -> partition().replicas().equals(others))).isTrue();
      for (int millis = 0; millis < 10_000 && !partition().isSettled(); millis++) {
        if (openCalls < 4) {
          ProducerServiceGrpc.newStub(channel).produce(WRITE, observer());
        }
        cluster.runFor(1);
      }
      assertThat(
              cluster.runUntil(
                  10_000, () -> openCalls == 0 && cluster.image().runningOperations().isEmpty()))
          .isTrue();
      rests(cluster);
    }

    assertThat(failures).isEmpty();
  }

  private void createPartition() {
    rests(cluster);
    createTopic(cluster, "orders", 1);
    rests(cluster);
  }

  private PartitionImage partition() {
    return requireNonNull(cluster.image().partitionOf(GROUP)).partition();
  }

  private boolean leads(int broker) {
    return cluster.broker(broker).views().stream()
        .anyMatch(view -> view.groupId() == GROUP && view.role() == Role.LEADER);
  }

  private <T> StreamObserver<T> observer() {
    openCalls++;
    return new StreamObserver<>() {
      @Override
      public void onNext(T response) {}

      @Override
      public void onError(Throwable thrown) {
        failures.add(thrown.toString());
        openCalls--;
      }

      @Override
      public void onCompleted() {
        openCalls--;
      }
    };
  }
}
