// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Commands;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.MetadataVoters;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.LoseReplicas;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.OperationState;
import dev.almadia.v1.ReplicaMove;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@org.junit.jupiter.api.Order(1)
class ClusterControllerTest {
  private static final int SEEDS_PER_CASE = 40;

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
  @Tag("integration")
  void whateverIsAskedForItSettlesOrSaysWhatItWaitsFor(int part) {
    assertThat(settleRandomEvents(part * SEEDS_PER_CASE, SEEDS_PER_CASE))
        .containsKeys("drain", "decommission", "move", "replication", "rebalance", "reseed");
  }

  @Test
  void whateverIsAskedForItSettlesOrSaysWhatItWaitsForInAFewSeeds() {
    assertThat(settleRandomEvents(0, 3)).isNotEmpty();
  }

  /** Returns how many operations of each kind have ended. */
  private Map<String, Integer> settleRandomEvents(long firstSeed, int seeds) {
    Map<String, Integer> ended = new TreeMap<>();
    for (long seed = firstSeed; seed < firstSeed + seeds; seed++) {
      ToyCluster cluster = new ToyCluster(seed, 3 + (int) (seed % 3));
      for (int i = 0; i < 400; i++) {
        if (cluster.random.nextInt(3) == 0) {
          event(cluster);
        }
        cluster.step();
        assertThat(cluster.image.partitionsByRaftGroup().values())
            .as("seed %d", seed)
            .allMatch(ClusterControllerTest::isSound);
      }
      List.copyOf(cluster.image.brokers().keySet()).forEach(cluster::revive);
      cluster.settle(600);
      assertSettled(cluster, seed);
      cluster.image.operations().values().stream()
          .filter(operation -> operation.state() == OperationState.OPERATION_STATE_DONE)
          .forEach(operation -> ended.merge(operation.kind().apiName(), 1, Integer::sum));
    }
    return ended;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  @Tag("integration")
  void aBrokerThatDiedForGoodIsDecommissionedWhereAMajorityIsLeft(int part) {
    int removed = 0;
    for (long seed = part * SEEDS_PER_CASE; seed < (part + 1) * SEEDS_PER_CASE; seed++) {
      ToyCluster cluster = new ToyCluster(seed, 4);
      for (int i = 0; i < 200; i++) {
        if (cluster.random.nextInt(3) == 0) {
          event(cluster);
        }
        cluster.step();
      }
      int dead = cluster.image.brokers().lastKey();
      List.copyOf(cluster.image.brokers().keySet()).forEach(cluster::revive);
      cluster.kill(dead);
      apply(
          cluster,
          new AdminPlanner(cluster.image, cluster.facts(), new AdminPlanner.Caller("test", 0))
              .decommission(dead));
      cluster.settle(600);
      BrokerImage left = cluster.image.brokers().get(dead);
      if (left == null) {
        removed++;
      } else if (left.isDecommissioning()) {
        assertWaitsForTheDead(cluster, seed);
      }
    }
    assertThat(removed).isGreaterThan(SEEDS_PER_CASE / 8);
  }

  @Test
  @Tag("integration")
  void aDecommissionWhoseDestinationDiesChoosesAnother() {
    int replaced = 0;
    for (long seed = 0; seed < SEEDS_PER_CASE; seed++) {
      ToyCluster cluster = new ToyCluster(seed, 6);
      cluster.image = Images.with(cluster.image, "t", 6, 3);
      cluster.step();
      apply(
          cluster,
          new AdminPlanner(cluster.image, cluster.facts(), new AdminPlanner.Caller("test", 0))
              .decommission(1));
      int chosen = 0;
      for (int i = 0; i < 20 && chosen == 0; i++) {
        cluster.step();
        chosen = newcomer(cluster);
      }
      if (chosen == 0) {
        continue; // all had arrived before it was looked
      }
      cluster.kill(chosen);
      cluster.settle(400);
      replaced++;
      assertThat(cluster.image.brokers()).as("seed %d", seed).doesNotContainKey(1);
    }
    assertThat(replaced).isGreaterThan(SEEDS_PER_CASE / 4);
  }

  @Test
  void coordinatorsGetMoreReplicasOnceTheClusterHasGrown() {
    ToyCluster cluster = new ToyCluster(7, 1);
    cluster.apply(TopicCommands.createCoordinators(cluster.image, id -> true, 1).value());
    cluster.register(2, true);
    steps(cluster, 100);
    assertThat(coordinatorReplicas(cluster)).as("two are no safer than one").containsOnly(1);

    cluster.register(3, true);
    steps(cluster, 400);
    assertThat(coordinatorReplicas(cluster)).containsOnly(3);

    apply(
        cluster,
        new AdminPlanner(cluster.image, cluster.facts(), new AdminPlanner.Caller("test", 0))
            .replication(TopicNames.GROUPS, 1));
    steps(cluster, 400);
    assertThat(coordinatorReplicas(cluster)).as("somebody wants it so").containsOnly(1);
  }

  private static void steps(ToyCluster cluster, int count) {
    for (int i = 0; i < count; i++) {
      cluster.step();
    }
  }

  private static List<Integer> coordinatorReplicas(ToyCluster cluster) {
    return cluster.image.topic(TopicNames.GROUPS).partitions().stream()
        .map(partition -> partition.replicas().size())
        .toList();
  }

  @Test
  void whereSomebodyNamedTheDestinationItIsWaitedFor() {
    ToyCluster cluster = new ToyCluster(7, 5);
    cluster.image = Images.with(cluster.image, "t", 1, 3);
    cluster.step();
    List<Integer> replicas = cluster.image.topic("t").partitions().get(0).replicas();
    List<Integer> outside = new ArrayList<>(cluster.image.brokers().keySet());
    outside.removeAll(replicas);
    int named = outside.get(0);
    apply(
        cluster,
        new AdminPlanner(cluster.image, cluster.facts(), new AdminPlanner.Caller("test", 0))
            .move(
                List.of(
                    ReplicaMove.newBuilder()
                        .setTopic("t")
                        .addAllBrokerIds(List.of(replicas.get(0), replicas.get(1), named))
                        .build())));
    cluster.image =
        Images.apply(
            cluster.image,
            Commands.targets(
                    Commands.target(
                        MetadataImage.FIRST_PARTITION_RAFT_GROUP,
                        List.of(replicas.get(0), replicas.get(1), named)))
                .build());
    cluster.kill(named);
    for (int i = 0; i < 200; i++) {
      cluster.step();
    }

    assertThat(cluster.image.topic("t").partitions().get(0).replicas()).contains(named);
    assertThat(
            Operations.progress(
                    cluster.image, cluster.facts(), cluster.image.runningOperations().get(0))
                .blockers())
        .extracting(blocker -> blocker.getCode())
        .containsExactly("REPLICA_UNREACHABLE");
  }

  /** A broker that is to get a partition and does not hold it yet; 0 if there is none. */
  private static int newcomer(ToyCluster cluster) {
    for (PartitionOfTopic placed : cluster.image.partitionsByRaftGroup().values()) {
      if (!placed.partition().isSettled()) {
        var brokers = ProgressCalculator.newcomers(placed.partition(), cluster.facts());
        if (!brokers.isEmpty()) {
          return brokers.first();
        }
      }
    }
    return 0;
  }

  private static void assertWaitsForTheDead(ToyCluster cluster, long seed) {
    for (OperationImage operation : cluster.image.runningOperations()) {
      assertThat(Operations.progress(cluster.image, cluster.facts(), operation).blockers())
          .as("seed %d: %s of %s", seed, operation.kind(), operation.resource())
          .isNotEmpty()
          .allMatch(blocker ->
              List.of("NO_LEADER", "NOT_ENOUGH_BROKERS", "TARGET_NOT_ACTIVE", "ONLY_REPLICA")
                  .contains(blocker.getCode()));
    }
  }

  private static boolean isSound(PartitionOfTopic placed) {
    List<Integer> replicas = placed.partition().replicas();
    return !replicas.isEmpty() && new TreeSet<>(replicas).size() == replicas.size();
  }

  private static void event(ToyCluster cluster) {
    Random random = cluster.random;
    MetadataImage image = cluster.image;
    int broker = 1 + random.nextInt(8);
    AdminPlanner orders =
        new AdminPlanner(image, cluster.facts(), new AdminPlanner.Caller("test", 0));
    switch (random.nextInt(15)) {
      case 0 -> {
        if (!image.brokers().containsKey(broker)) {
          cluster.register(broker, true);
        }
      }
      case 1 -> apply(cluster, orders.drain(broker));
      case 2 -> apply(cluster, orders.undrain(broker));
      case 3 -> apply(cluster, orders.decommission(broker));
      case 4 -> apply(cluster, orders.recommission(broker));
      case 5 -> {
        if (cluster.alive.size() > 1) {
          cluster.kill(broker);
        }
      }
      case 6, 7 -> cluster.revive(broker);
      case 8 -> {
        if (image.brokers().containsKey(broker) && cluster.canLoseDiskOf(broker)) {
          cluster.register(broker, true);
        }
      }
      case 9 -> apply(cluster, orders.move(randomMove(image, random)));
      case 10 -> apply(cluster, orders.replication(randomTopic(image, random), 1 + broker % 4));
      case 11 -> apply(cluster, orders.rebalance());
      case 12 -> {
        List<OperationImage> running = image.runningOperations();
        if (!running.isEmpty()) {
          String name = running.get(random.nextInt(running.size())).name();
          if (Operations.cancel(image, name, 0) instanceof Decision.Accepted<MetadataCommand> ok) {
            assertThat(cluster.apply(ok.value()).outcome()).isEqualTo(Decision.ok());
          }
        }
      }
      case 13 -> findDamage(cluster);
      default -> changeTopics(cluster);
    }
  }

  /** A replica that votes, of a group that can do without it. */
  private static void findDamage(ToyCluster cluster) {
    for (PartitionOfTopic placed : cluster.image.partitionsByRaftGroup().values()) {
      List<Integer> target = placed.partition().target();
      if (placed.partition().isSettled() && target.size() > 2) {
        var unused =
            cluster.apply(
                MetadataCommand.newBuilder()
                    .setLoseReplicas(
                        LoseReplicas.newBuilder()
                            .addReplicas(
                                LostReplica.newBuilder()
                                    .setGroupId(placed.partition().raftGroupId())
                                    .setReplicaId(target.get(cluster.random.nextInt(3)))
                                    .setIsVoting(true)))
                    .build());
        return;
      }
    }
  }

  private static void apply(ToyCluster cluster, Decision<AdminPlan> decision) {
    if (decision instanceof Decision.Accepted<AdminPlan> order) {
      assertThat(cluster.apply(order.value().command()).outcome()).isEqualTo(Decision.ok());
    } else if (decision instanceof Decision.Refused<AdminPlan> refused) {
      assertThat(refused.error().message()).isNotEmpty().doesNotContain("\n");
    }
  }

  private static void changeTopics(ToyCluster cluster) {
    MetadataImage image = cluster.image;
    String name = "t" + cluster.random.nextInt(5);
    if (image.topic(name) != null) {
      cluster.apply(
          MetadataCommand.newBuilder()
              .setDeleteTopic(DeleteTopic.newBuilder().setTopic(name))
              .build());
    } else {
      long active = image.brokers().values().stream().filter(BrokerImage::isActive).count();
      int factor = (int) Math.min(active, 1 + cluster.random.nextInt(3));
      if (factor > 0) {
        cluster.image = Images.with(image, name, 1 + cluster.random.nextInt(6), factor);
      }
    }
  }

  private static String randomTopic(MetadataImage image, Random random) {
    return image.topics().isEmpty()
        ? "none"
        : List.copyOf(image.topics().keySet()).get(random.nextInt(image.topics().size()));
  }

  private static List<ReplicaMove> randomMove(MetadataImage image, Random random) {
    TopicImage topic = image.topic(randomTopic(image, random));
    List<Integer> ids = new ArrayList<>(image.brokers().keySet());
    Collections.shuffle(ids, random);
    int factor = topic == null ? 1 : Math.min(ids.size(), topic.replicationFactor());
    return List.of(
        ReplicaMove.newBuilder()
            .setTopic(topic == null ? "none" : topic.name())
            .addAllBrokerIds(ids.subList(0, factor))
            .build());
  }

  private static void assertSettled(ToyCluster cluster, long seed) {
    MetadataImage image = cluster.image;
    ClusterFacts facts = cluster.facts();
    NavigableSet<Integer> stuck = new TreeSet<>();
    for (OperationImage operation : image.runningOperations()) {
      OperationProgress progress = Operations.progress(image, facts, operation);
      assertThat(progress.blockers())
          .as("seed %d: %s of %s", seed, operation.kind(), operation.resource())
          .isNotEmpty()
          .allMatch(blocker -> !blocker.getCode().isEmpty() && !blocker.getHint().isEmpty())
          .noneMatch(blocker -> blocker.getCode().equals("WAITS_FOR_TURN"))
          .noneMatch(blocker -> blocker.getCode().equals("CHANGE_UNDER_WAY"));
      stuck.add(operation.brokerId());
    }
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      List<Integer> replicas = placed.partition().replicas();
      String what = "seed " + seed + ": " + placed.resource() + " " + placed.partition();
      assertThat(placed.partition().isSettled()).as(what).isTrue();
      assertThat(placed.partition().leaving()).as(what).isEmpty();
      assertThat(cluster.configs().get(placed.partition().raftGroupId()).voters())
          .as(what)
          .containsExactlyInAnyOrderElementsOf(placed.partition().target());
      boolean isStuck = replicas.stream().anyMatch(stuck::contains);
      long active = image.brokers().values().stream().filter(BrokerImage::isActive).count();
      assertThat(
              isStuck
                  || active < placed.topic().replicationFactor()
                  || replicas.size() == placed.topic().replicationFactor())
          .as(what)
          .isTrue();
      assertThat(
              replicas.stream()
                  .filter(id -> !stuck.contains(id))
                  .map(id -> image.brokers().get(id)))
          .as(what)
          .noneMatch(broker -> broker == null || broker.isDecommissioning());
      if (image.isActive(placed.partition().preferredLeader())) {
        assertThat(cluster.leaders().get(placed.partition().raftGroupId()))
            .as(what)
            .isEqualTo(placed.partition().preferredLeader());
      }
    }
    assertVoters(image, seed);
  }

  private static void assertVoters(MetadataImage image, long seed) {
    long stay =
        image.brokers().values().stream().filter(broker -> !broker.isDecommissioning()).count();
    assertThat(image.metadataGroup().voterBrokers())
        .as("seed %d", seed)
        .hasSize(MetadataVoters.countFor((int) stay))
        .allMatch(id -> image.brokers().containsKey(id))
        .noneMatch(id -> image.brokers().get(id).isDecommissioning());
    assertThat(image.metadataGroup().isSettled()).as("seed %d", seed).isTrue();
  }
}
