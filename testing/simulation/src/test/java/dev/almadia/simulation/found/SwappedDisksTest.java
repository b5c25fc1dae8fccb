// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.found;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.BrokerLimits;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.run.RunSpec;
import dev.almadia.simulation.run.Simulator;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripts of brokers that start on other disks. */
@Tag("integration")
class SwappedDisksTest {
  private static final List<Integer> FOUNDERS = List.of(1, 2, 3);
  private static final long GROUP = MetadataImage.FIRST_PARTITION_RAFT_GROUP;

  private final SimRandom random = new SimRandom(1);
  private final SimCluster cluster =
      new SimCluster(
          random,
          new ClusterOptions(3, 1, BrokerLimits.usual(), 200, 20, false, 0, 0).withSpares(1),
          null);

  @Test
  void aDiskThatIsReplacedUnderThreeReplicasHealsUnasked() {
    startWithTopic();

    startOn(3, emptyDisk());

    rests();
    assertThat(partition().target()).doesNotContain(3).hasSize(3);
  }

  @Test
  void aReturnedReplicaCountsForAMajorityWhileAnotherBrokerIsGone() {
    startWithTopic();
    SimDisk real = replaceWithoutCopying(3);
    cluster.broker(2).kill(true);

    startOn(3, real);

    await(() -> isRegistered(3, real) && running(3).isReady() && isLedAtTarget());
    assertThat(partition().target()).contains(3);
  }

  @Test
  void aSecondEmptyDiskWaitsWhileTheFirstOneHasCopiedNothing() {
    startWithTopic();
    SimDisk third = replaceWithoutCopying(3);
    SimDisk second = cluster.broker(2).disk();
    SimDisk empty = emptyDisk();

    startOn(2, empty);
    cluster.broker(3).start();
    cluster.runFor(10_000);
    assertThat(isRegistered(2, second)).isTrue();

    startOn(3, third);
    rests();
    assertThat(isRegistered(2, empty)).isTrue();
  }

  @Test
  void anOldCopyOfAFormerDiskIsSetAside() {
    startWithTopic();
    SimDisk real = cluster.broker(3).disk();
    SimDisk.Backup copy = real.backup();
    create("later");
    startOn(3, emptyDisk());
    rests();

    real.putBack(copy);
    startOn(3, real);

    await(() -> {
      assertThat(cluster.image().brokers().get(3).incarnation()).isNotEqualTo(copy.incarnation());
      return isRegistered(3, real);
    });
    rests();
  }

  /** The last founder to start is the only one that broker 4 reaches. */
  @Test
  void emptyFoundersFormNoSecondClusterIfAnotherBrokerReachesOneOfThem() {
    startWithTopic();
    cluster.deploy(4);
    cluster.broker(4).start();
    rests();
    List<SimDisk> real = FOUNDERS.stream().map(id -> cluster.broker(id).disk()).toList();
    FOUNDERS.forEach(id -> cluster.broker(id).kill(false));
    for (int unreached : List.of(1, 2)) {
      cluster.world().network().cut(4, unreached);
      cluster.world().network().cut(unreached, 4);
      startOn(unreached, emptyDisk());
    }
    cluster.runFor(5_000);

    startOn(3, emptyDisk());
    cluster.runFor(10_000);

    assertThat(FOUNDERS).allMatch(id -> cluster.broker(id).disk().formedWith().isEmpty());
    cluster.world().network().heal();
    FOUNDERS.forEach(id -> startOn(id, real.get(id - 1)));
    rests();
  }

  /** In this run, two partitions want different disks of broker 4, and broker 3's disk is empty. */
  @Test
  void theOperatorReturnsADiskThatHelpsOneRaftGroupAndStopsNoOther() {
    RunSpec spec = RunSpec.of(1003379532208L).withScenario("swapped-disks");

    assertThat(new Simulator().run(spec, null).violation()).isNull();
  }

  private void startWithTopic() {
    cluster.brokers().forEach(SimBroker::start);
    rests();
    create("orders");
  }

  private void create(String name) {
    CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder();
    request.getTopicBuilder().setTopic(name).setPartitions(1).setReplicationFactor(3);
    var unused =
        TopicServiceGrpc.newFutureStub(cluster.channel(cluster.newClient(), 1))
            .createTopic(request.build());
    await(() -> cluster.image().topic(name) != null);
    rests();
  }

  /** Registers an empty disk, and kills its broker at once. Returns the replaced disk. */
  private SimDisk replaceWithoutCopying(int broker) {
    SimDisk real = cluster.broker(broker).disk();
    SimDisk empty = emptyDisk();
    startOn(broker, empty);
    await(() -> isRegistered(broker, empty));
    cluster.broker(broker).kill(false);
    cluster.runFor(1_000);
    return real;
  }

  private SimDisk emptyDisk() {
    return SimCluster.newDisk(new SimRandom(random.nextLong()));
  }

  private void startOn(int id, SimDisk disk) {
    SimBroker broker = cluster.broker(id);
    broker.kill(false);
    broker.mount(disk);
    broker.start();
  }

  private boolean isRegistered(int broker, SimDisk disk) {
    return cluster.image().brokers().get(broker).incarnation().equals(disk.incarnation());
  }

  private boolean isLedAtTarget() {
    return cluster.brokers().stream()
        .flatMap(broker -> broker.views().stream())
        .filter(GroupView::leads)
        .anyMatch(view -> view.groupId() == GROUP && view.config().isAt(target()));
  }

  private MemberTarget target() {
    return new MemberTarget(partition().targetRevision(), partition().target(), List.of());
  }

  private PartitionImage partition() {
    return cluster.image().partitionOf(GROUP).partition();
  }

  private RunningBroker running(int broker) {
    return Objects.requireNonNull(cluster.broker(broker).running());
  }

  private void await(BooleanSupplier holds) {
    boolean held = cluster.runUntil(30_000, holds);
    assertThat(cluster.world().violations().first()).isNull();
    assertThat(held).isTrue();
  }

  private void rests() {
    Convergence convergence = Convergence.atRest(cluster, cluster.deployed());
    cluster.runUntil(30_000, () -> convergence.missing() == null);
    assertThat(cluster.world().violations().first()).isNull();
    assertThat(convergence.missing()).isNull();
  }
}
