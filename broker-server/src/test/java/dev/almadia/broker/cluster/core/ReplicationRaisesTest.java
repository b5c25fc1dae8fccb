// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.cluster.core.health.ReplicationRules;
import dev.almadia.broker.core.Commands;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.Checkpoints;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.topics.ReplicationGoals;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicInheritance;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Finding;
import dev.almadia.v1.ReplicationRaise;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicDefaults;
import java.util.List;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

/** A replication factor that the user did not choose is a goal. */
class ReplicationRaisesTest {
  private static final int LEVEL = Feature.REPLICATION_GOALS.level();
  private static final int STEPS_MAX = 2_000;

  private ToyCluster cluster = formed(1, LEVEL);

  @Test
  void aTopicGetsItsDefaultOnceTheClusterHasTheBrokers() {
    create("t", 0);
    grow(2);
    assertThat(replicas("t")).as("two are no safer than one").containsOnly(1);
    assertThat(advisories()).isEmpty();
    Checkpoints.assertRestored(cluster.image);

    cluster.register(3, true);
    assertThat(advisories()).containsExactly("topic 't' has 1 replica, and waits for 3");
    cluster.settle(STEPS_MAX);

    assertThat(replicas("t")).containsOnly(3);
    assertThat(topic("t").replicationGoal()).isZero();
    assertThat(topic("t").sources().getOwnList()).doesNotContain(TopicImage.REPLICATION_FACTOR);
    assertThat(advisories()).isEmpty();
  }

  @Test
  void aChosenFactorStays() {
    create("at-creation", 1);
    create("later", 0);
    choose("later", 1);

    grow(3);

    assertThat(replicas("at-creation")).containsOnly(1);
    assertThat(replicas("later")).containsOnly(1);
  }

  @Test
  void aTopicThatIsCreatedDuringADrainHasFollowersOnTheDrainedBroker() {
    cluster = formed(3, LEVEL);
    drain(2);

    create("default", 0);
    create("chosen", 3);

    for (String name : List.of("default", "chosen")) {
      assertThat(topic(name).partitions())
          .allSatisfy(one -> {
            assertThat(one.replicas()).containsExactlyInAnyOrder(1, 2, 3);
            assertThat(one.preferredLeader()).isNotEqualTo(2);
          });
    }
  }

  @Test
  void aDrainedBrokerGetsNoReplicaIfThereAreEnoughOthers() {
    cluster = formed(4, LEVEL);
    drain(2);

    create("t", 0);

    assertThat(topic("t").partitions()).noneMatch(one -> one.touches(2));
  }

  @Test
  void aDrainedBrokerGetsFollowersIfItIsAloneInItsZone() {
    cluster = formed(4, LEVEL);
    List.of(1, 2, 3, 4).forEach(id -> cluster.register(id, false));
    drain(2);

    create("t", 0);

    assertThat(topic("t").partitions())
        .allSatisfy(one -> assertThat(one.replicas()).hasSize(3).contains(2, 3));
  }

  @Test
  void aDrainedBrokerCountsForTheMajorityOnlyIfItIsUp() {
    cluster = formed(3, LEVEL);
    drain(2);

    assertThat(creation("t", 0, 0, id -> id != 3).isRefused()).isFalse();
    assertThat(creation("t", 0, 0, id -> id == 1).error().reason())
        .isEqualTo(ErrorReason.ERROR_REASON_NOT_ENOUGH_BROKERS);
  }

  @Test
  void aRaiseWaitsForADrainedOrStoppedBrokerAndIsReportedMeanwhile() {
    create("t", 0);
    cluster.register(2, true);
    cluster.register(3, true);
    drain(3);
    cluster.settle(STEPS_MAX);
    assertThat(advisories()).hasSize(1);

    cluster.apply(Commands.state(3, BrokerState.BROKER_STATE_ACTIVE).build());
    cluster.kill(3);
    cluster.settle(STEPS_MAX);
    assertThat(replicas("t")).containsOnly(1);

    cluster.revive(3);
    cluster.settle(STEPS_MAX);
    assertThat(replicas("t")).containsOnly(3);
  }

  @Test
  void aHigherGoalIsReachedInOddStepsAndOutlastsItsDefault() {
    setDefault(5);
    create("t", 0);
    setDefault(1);

    grow(4);
    assertThat(replicas("t")).containsOnly(3);
    grow(6);
    assertThat(replicas("t")).containsOnly(5);
  }

  @Test
  void aHigherDefaultDoesNotReachExistingTopics() {
    grow(5);
    create("t", 0);

    setDefault(5);
    cluster.settle(STEPS_MAX);

    assertThat(replicas("t")).containsOnly(3);
  }

  @Test
  void theBrokersSettingIsAGoalToo() {
    cluster.apply(creation("t", 0, 2, _ -> true).value());

    grow(3);

    assertThat(replicas("t")).containsOnly(2);
  }

  @Test
  void aRaiseTakesAtMostHalfOfADisksRoom() {
    create("t", 0);
    cluster.freeBytes = 3_999;
    grow(3);
    assertThat(replicas("t")).containsOnly(1);
    assertThat(advisories()).hasSize(1);

    cluster.freeBytes = 4_002;
    cluster.settle(STEPS_MAX);
    assertThat(replicas("t")).containsOnly(3);
  }

  @Test
  void onlyAFewRaisesRunAtATimeAndAllEnd() {
    for (int i = 0; i < 20; i++) {
      create("t" + i, 0);
    }
    planRaises().forEach(cluster::apply);
    assertThat(cluster.image.runningOperations()).hasSize(ReplicationRaises.RUNNING_MAX);
    assertThat(cluster.raises()).isEmpty();
    assertThat(advisories()).hasSize(20);

    cluster.settle(STEPS_MAX);
    assertThat(cluster.image.topics().keySet())
        .allSatisfy(name -> assertThat(replicas(name)).containsOnly(3));
  }

  @Test
  void aRaiseThatWasPlannedBeforeAChoiceIsRefused() {
    create("t", 0);
    MetadataCommand raise = planRaises().getFirst();
    choose("t", 1);
    cluster.settle(STEPS_MAX);

    assertThat(cluster.apply(raise).outcome().isRefused()).isTrue();
  }

  @Test
  void aCancelledRaiseDoesNotBeginAgain() {
    create("t", 0);
    planRaises().forEach(cluster::apply);

    String name = cluster.image.runningOperations().getFirst().name();
    cluster.apply(Operations.cancel(cluster.image, name, 1).value());
    cluster.settle(STEPS_MAX);

    assertThat(replicas("t")).containsOnly(1);
    assertThat(advisories()).isEmpty();
  }

  @Test
  void anOperatorMayAskForTheFactorThatIsBeingReached() {
    create("t", 0);
    planRaises().forEach(cluster::apply);

    choose("t", 3);

    assertThat(cluster.image.runningOperations()).hasSize(1);
    assertThat(topic("t").sources().getOwnList()).contains(TopicImage.REPLICATION_FACTOR);
  }

  @Test
  void olderTopicsAreListedAndRaisedWhenTheUpgradeIsFinished() {
    cluster = formed(3, LEVEL - 1);
    drain(2);
    create("default", 0);
    create("chosen", 2);
    create("kept", 0);
    choose("kept", 2);
    cluster.image = Images.with(cluster.image, "unrecorded", 1, 0);
    cluster.apply(Commands.state(2, BrokerState.BROKER_STATE_ACTIVE).build());
    cluster.settle(STEPS_MAX);
    assertThat(topic("default").replicationGoal()).as("0.6.0 would drop it").isZero();
    assertThat(advisories()).containsExactly("topic 'default' has 2 replicas, and waits for 3");
    assertThat(Upgrades.describeFinish(cluster.image, 0).getRaisesList())
        .extracting(ReplicationRaise::getTopic)
        .containsExactly("default");

    finishUpgrade(0);

    assertThat(replicas("default")).containsOnly(3);
    for (String name : List.of("chosen", "kept", "unrecorded")) {
      assertThat(replicas(name)).as(name).containsOnly(2);
    }
  }

  @Test
  void anOlderTopicThatHasTheBrokersDefaultStays() {
    cluster = formed(3, LEVEL - 1);
    cluster.apply(creation("t", 0, 1, _ -> true).value());

    finishUpgrade(1);

    assertThat(replicas("t")).containsOnly(1);
  }

  @Test
  void aRestoredTopicGetsWhatItHadOrWaitedFor() {
    create("waiting", 0);
    create("chosen", 1);
    Topic chosen = Topics.toProto(topic("chosen"));

    assertThat(ReplicationGoals.ofRestored(Topics.toProto(topic("waiting")), 1)).isEqualTo(3);
    assertThat(ReplicationGoals.ofRestored(chosen, 0)).isEqualTo(1);
    assertThat(ReplicationGoals.ofRestored(chosen.toBuilder().setReplicationFactor(5).build(), 0))
        .isEqualTo(5);
  }

  private static ToyCluster formed(int brokers, int level) {
    ToyCluster cluster = new ToyCluster(7, brokers);
    cluster.image = Images.upgraded(cluster.image, level);
    return cluster;
  }

  private void grow(int brokers) {
    for (int id = cluster.image.brokers().size() + 1; id <= brokers; id++) {
      cluster.register(id, true);
    }
    cluster.settle(STEPS_MAX);
  }

  /** Adds brokers 2 and 3, and returns the raises without beginning them. */
  private List<MetadataCommand> planRaises() {
    cluster.settle(STEPS_MAX);
    cluster.register(2, true);
    cluster.register(3, true);
    return cluster.raises();
  }

  private void finishUpgrade(int setting) {
    for (int id : cluster.image.brokers().keySet()) {
      var broker = BrokerRegistration.newBuilder().setBrokerId(id).setIncarnation("i" + id);
      cluster.apply(
          MetadataCommand.newBuilder().setRegisterBroker(broker.setFeatureLevel(LEVEL)).build());
    }
    cluster.image = Images.apply(cluster.image, Upgrades.finish(cluster.image, setting, 1).value());
    cluster.settle(STEPS_MAX);
  }

  private void drain(int broker) {
    MetadataCommand command = Commands.state(broker, BrokerState.BROKER_STATE_DRAINING).build();
    cluster.image = Images.apply(cluster.image, command);
  }

  private void setDefault(int factor) {
    TopicDefaults.Builder defaults =
        cluster.image.topicDefaults().toBuilder().setReplicationFactor(factor);
    MetadataCommand command = MetadataCommand.newBuilder().setSetTopicDefaults(defaults).build();
    cluster.image = Images.apply(cluster.image, command);
  }

  private void create(String name, int factor) {
    cluster.image = Images.apply(cluster.image, creation(name, factor, 0, _ -> true).value());
  }

  private Decision<MetadataCommand> creation(
      String name, int factor, int setting, IntPredicate isReachable) {
    CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder();
    request.getTopicBuilder().setTopic(name).setPartitions(2).setReplicationFactor(factor);
    return TopicCommands.create(
        cluster.image,
        ReplicationGoals.withDefault(
            TopicInheritance.ofNew(request.build(), cluster.image), cluster.image, setting),
        new TopicCommands.CreateLimits(1_000, isReachable),
        1);
  }

  private void choose(String name, int factor) {
    var planner = new AdminPlanner(cluster.image, cluster.facts(), new AdminPlanner.Caller("a", 0));
    cluster.image =
        Images.apply(cluster.image, planner.replication(name, factor).value().command());
  }

  private TopicImage topic(String name) {
    return cluster.image.topic(name);
  }

  private List<Integer> replicas(String name) {
    return topic(name).partitions().stream().map(PartitionImage::replicas).map(List::size).toList();
  }

  private List<String> advisories() {
    return ReplicationRules.apply(cluster.image, 0).stream().map(Finding::getMessage).toList();
  }
}
