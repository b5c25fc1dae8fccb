// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.simulation.disk.Flaw;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.run.RunSpec;
import dev.almadia.simulation.run.Simulator;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class SimClusterTest {
  private static final long FIRST = MetadataImage.FIRST_PARTITION_RAFT_GROUP;

  static SimCluster started(long seed, int brokers) {
    SimRandom random = new SimRandom(seed);
    ClusterOptions drawn = ClusterOptions.draw(random.split("options"));
    ClusterOptions options =
        new ClusterOptions(
            brokers,
            drawn.shards(),
            drawn.limits(),
            drawn.syncMicrosMax(),
            drawn.turnMicrosMax(),
            drawn.datagrams(),
            drawn.linkMillisMean(),
            drawn.clockDriftPpmMax());
    SimCluster cluster = new SimCluster(random, options, null);
    cluster.brokers().forEach(SimBroker::start);
    return cluster;
  }

  private static List<Integer> all(SimCluster cluster) {
    return cluster.brokers().stream().map(SimBroker::id).toList();
  }

  static void rests(SimCluster cluster) {
    Convergence convergence = Convergence.atRest(cluster, all(cluster));
    boolean rested = cluster.runUntil(30_000, () -> convergence.missing() == null);
    assertThat(cluster.world().violations().first()).isNull();
    assertThat(rested).as(() -> String.valueOf(convergence.missing())).isTrue();
  }

  static void createTopic(SimCluster cluster, String name, int partitions) {
    CreateTopicRequest request =
        CreateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(name).setPartitions(partitions))
            .build();
    CreateTopicResponse unused = answer(cluster, (stub, out) -> stub.createTopic(request, out));
  }

  /** What broker 1 answers. */
  private static <T> T answer(
      SimCluster cluster, BiConsumer<TopicServiceGrpc.TopicServiceStub, StreamObserver<T>> call) {
    List<T> answers = new ArrayList<>();
    List<Throwable> failures = new ArrayList<>();
    call.accept(
        TopicServiceGrpc.newStub(cluster.channel(cluster.newClient(), 1)),
        new StreamObserver<>() {
          @Override
          public void onNext(T answer) {
            answers.add(answer);
          }

          @Override
          public void onError(Throwable thrown) {
            failures.add(thrown);
          }

          @Override
          public void onCompleted() {}
        });
    boolean answered = cluster.runUntil(10_000, () -> !answers.isEmpty() || !failures.isEmpty());
    assertThat(answered).isTrue();
    assertThat(failures).isEmpty();
    return answers.get(0);
  }

  @Test
  void clustersOfOneToSevenBrokersForm() {
    for (int brokers = 1; brokers <= 7; brokers++) {
      rests(started(brokers, brokers));
    }
  }

  @Test
  void aTopicGetsLeadersAndEqualReplicas() {
    SimCluster cluster = started(1, 3);
    rests(cluster);
    createTopic(cluster, "orders", 4);
    rests(cluster);
    assertThat(cluster.image().topics()).containsKey("orders");
  }

  @Test
  void aClusterComesBackAfterAPowerLossOfAll() {
    SimCluster cluster = started(2, 3);
    rests(cluster);
    createTopic(cluster, "orders", 4);
    cluster.brokers().forEach(broker -> broker.kill(true));
    cluster.runFor(100);
    cluster.brokers().forEach(SimBroker::start);
    rests(cluster);
    assertThat(cluster.image().topics()).containsKey("orders");
  }

  @Test
  void theTimeThatAFollowerWasDownIsNoWaitForItsLeader() {
    RunSpec killedTwice = RunSpec.of(429_373_282_430L).withScenario("successors");

    assertThat(new Simulator().run(killedTwice, null).violation()).isNull();
  }

  @Test
  void aReplicaWithAnUnreadableStateIsGivenUpAndFilledAgain() {
    SimCluster cluster = started(3, 3);
    rests(cluster);
    createTopic(cluster, "orders", 4);
    rests(cluster);
    SimBroker harmed = cluster.brokers().get(2);
    harmed.kill(false);
    harmed.disk().damageState(FIRST);
    harmed.start();
    assertThat(cluster.runUntil(10_000, () -> hasProblem(cluster, harmed))).isTrue();

    assertHeals(cluster, harmed);
  }

  /** Nobody but a reader finds it, maybe years later. */
  @Test
  void aReplicaThatIsFoundDamagedWhileItRunsIsRepairedInPlace() {
    SimCluster cluster = started(3, 3);
    rests(cluster);
    createTopic(cluster, "orders", 1);
    rests(cluster);
    SimBroker harmed = cluster.brokers().get(2);
    harmed.disk().damagePayload(FIRST, 1, Flaw.WRONG_BYTES);
    VerifyPartitionRequest request = VerifyPartitionRequest.newBuilder().setTopic("orders").build();
    VerifyPartitionResponse compared =
        answer(cluster, (stub, out) -> stub.verifyPartition(request, out));
    assertThat(compared.getEqual()).isFalse();

    assertThat(cluster.runUntil(5_000, () -> !harmed.disk().find(FIRST).isBad(1))).isTrue();
    assertThat(harmed.diskReplica(FIRST)).isEqualTo(ReplicaId.of(3, 0));
    rests(cluster);
  }

  private static void assertHeals(SimCluster cluster, SimBroker harmed) {
    boolean healed =
        cluster.runUntil(
            60_000,
            () ->
                !hasProblem(cluster, harmed)
                    && cluster.image().partitionsByRaftGroup().values().stream()
                        .map(PartitionOfTopic::partition)
                        .allMatch(one -> one.isSettled() && one.target().size() == 3));

    assertThat(cluster.world().violations().first()).isNull();
    assertThat(healed).as(() -> harmed.views().toString()).isTrue();
    assertThat(cluster.image().partitionsByRaftGroup().values())
        .anyMatch(placed -> placed.partition().target().contains(ReplicaId.of(3, 1)));
    rests(cluster);
  }

  private static boolean hasProblem(SimCluster cluster, SimBroker broker) {
    var running = broker.running();
    return running != null
        && cluster.image().partitionsByRaftGroup().keySet().stream()
            .anyMatch(group -> running.raft().problem(group) != null);
  }

  @Test
  void aSeedGivesTheSameTraceTwice() {
    assertThat(Stream.of(5L, 5L).map(SimClusterTest::hashOf).distinct()).hasSize(1);
    assertThat(Stream.of(5L, 6L).map(SimClusterTest::hashOf).distinct()).hasSize(2);
  }

  private static long hashOf(long seed) {
    SimCluster cluster = started(seed, 3);
    rests(cluster);
    createTopic(cluster, "orders", 3);
    cluster.runFor(5_000);
    return cluster.world().trace().hash();
  }
}
