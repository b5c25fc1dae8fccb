// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.recovery;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Calls;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.RecoverAction;
import dev.almadia.v1.Topic;
import dev.almadia.v1.UnsafeRecoverRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * After the run, some brokers lose their disks, and with them partitions that have one or two
 * replicas. An operator confirms the loss, and repeats that until nothing is left to do. The
 * invariants know one history only, so their checks end.
 */
public final class LostDiskWorkload implements Workload {
  private static final int COORDINATORS = 4;

  /** Each broker asks all others for their ends within this time. */
  private static final long HEARING_MILLIS = 12_000;

  private static final long SPREAD_MILLIS = 1_000;

  private final SimCluster cluster;
  private final Caller caller;
  private final SimRandom random;
  private final Calls calls;
  private final SmallPartitions small;

  private boolean knowsEnds;
  private boolean knowsCommits = true;

  private LostDiskWorkload(SimCluster cluster, Caller caller) {
    this.cluster = cluster;
    this.caller = caller;
    this.random = caller.random();
    this.calls = new Calls(cluster, caller);
    this.small = new SmallPartitions(cluster, caller, calls);
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    return new LostDiskWorkload(Objects.requireNonNull(cluster), world.newCaller());
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    return true;
  }

  @Override
  public void afterVerdict() {
    try {
      run();
    } catch (Calls.Violated e) {
      cluster.world().trace().note(0, "the recovery ends early", "");
    }
  }

  private void run() {
    List<Integer> all = cluster.deployed();
    calls.await(
        "coordinators can be created",
        () -> cluster.createCoordinators(COORDINATORS, SPREAD_MILLIS));
    small.fill();
    knowsEnds = random.chance(0.5);
    cluster.runFor(knowsEnds ? HEARING_MILLIS : SPREAD_MILLIS);
    calls.await(
        "logs become equal at rest", () -> Convergence.atRest(cluster, all).missing() == null);

    List<Integer> survivors = new ArrayList<>(all);
    List<Integer> lost = new ArrayList<>();
    for (int left = random.pick(List.of(1, 1, all.size() / 2 + 1, all.size() / 2 + 1));
        left > 0;
        left--) {
      lost.add(survivors.remove(/* index */ random.below(survivors.size())));
    }
    cluster.world().invariants().end();
    TopicImage forgotten = random.chance(0.5) ? createWithout(survivors, lost) : null;
    MetadataImage before = cluster.image();
    lost.forEach(id -> cluster.broker(id).loseDisk());
    lost.forEach(id -> cluster.broker(id).keepDown());
    survivors.forEach(id -> cluster.broker(id).bringUp());
    lost.stream().filter(id -> random.chance(0.7)).forEach(id -> cluster.broker(id).bringUp());
    cluster.runFor(random.between(0, 8_000));
    calls.check(
        cluster.image().disks().equals(before.disks()),
        "G1",
        "a new disk waits while the last one is needed",
        "lost are " + lost);

    if (random.chance(0.5)) {
      breakOff(lost, survivors);
    }
    calls.await("an unsafe recovery brings back all partitions", () -> recover(lost, survivors));
    lost.forEach(id -> cluster.broker(id).bringUp());
    small.check(lost, knowsEnds, knowsCommits);
    calls.await(
        "new disks are admitted and filled",
        () -> Convergence.whileUsed(cluster, all).missing() == null);
    calls.await(
        "an operation ends, or says why it waits",
        () -> cluster.image().runningOperations().isEmpty());
    // Its entry may have been on its way to a survivor that started again.
    if (forgotten != null && cluster.image().topic(forgotten.name()) == null) {
      checkNewIds(forgotten, survivors);
    }
    caller
        .world()
        .counts()
        .add("lost disks", lost.size() == 1 ? "one recovered" : "a majority recovered");
  }

  /** Creates a topic that no survivor hears of; null if the lost brokers cannot do that alone. */
  private @Nullable TopicImage createWithout(List<Integer> survivors, List<Integer> lost) {
    List<Integer> voters = cluster.image().metadataGroup().voterBrokers();
    if (voters.stream().filter(lost::contains).count() * 2 <= voters.size()) {
      return null;
    }
    knowsEnds = false;
    survivors.forEach(id -> cluster.broker(id).keepDown());
    Topic topic = calls.createTopic("forgotten", List.of(lost.subList(0, 1)));
    return cluster.image().topic(topic.getTopic());
  }

  private void checkNewIds(TopicImage forgotten, List<Integer> survivors) {
    Topic again = calls.createTopic(forgotten.name(), List.of(survivors.subList(0, 1)));
    long raftGroupId = forgotten.partitions().get(0).raftGroupId();
    calls.check(
        again.getTopicId() > forgotten.topicId()
            && cluster.image().partitionOf(raftGroupId) == null,
        "G5",
        "no id of the metadata is given twice",
        "topic " + forgotten.topicId() + " or its Raft group " + raftGroupId + " exists again");
    caller.world().counts().add("lost disks", "metadata taken back");
  }

  /** The survivors crash during a recovery, and forget what they have heard. */
  private void breakOff(List<Integer> lost, List<Integer> survivors) {
    UnsafeRecoverRequest confirmed = calls.until("a recovery can be planned", () -> plan(lost));
    var _ = calls.send(ClusterServiceGrpc.getUnsafeRecoverMethod(), confirmed);
    cluster.runFor(random.between(0, random.pick(List.of(20, 200, 2_000))));
    survivors.forEach(id -> cluster.broker(id).kill(false));
    survivors.forEach(id -> cluster.broker(id).start());
    knowsEnds = false;
  }

  /**
   * One round of the operator, who leaves out a running broker that has nothing more to lose.
   * Returns whether all Raft groups have a leader.
   */
  private boolean recover(List<Integer> lost, List<Integer> survivors) {
    List<Integer> named = new ArrayList<>(lost);
    named.removeIf(id -> cluster.broker(id).isUp() && !isWaiting(id) && random.chance(0.3));
    if (!named.isEmpty()) {
      var _ =
          plan(named)
              .flatMap(request -> calls.once(ClusterServiceGrpc.getUnsafeRecoverMethod(), request));
    }
    Set<Long> led =
        cluster.brokers().stream()
            .filter(SimBroker::isRunning)
            .flatMap(broker -> broker.views().stream())
            .filter(GroupView::leads)
            .map(GroupView::groupId)
            .collect(Collectors.toSet());
    RunningBroker survivor = cluster.broker(survivors.get(0)).running();
    // A survivor that has just started knows no partitions yet.
    return survivor != null
        && survivor.isReady()
        && led.contains(MetadataImage.METADATA_GROUP)
        && led.containsAll(survivor.image().partitionsByRaftGroup().keySet());
  }

  private boolean isWaiting(int id) {
    RunningBroker running = cluster.broker(id).running();
    return running == null || !running.isReady();
  }

  /** The confirmed request, if a plan was made. */
  private Optional<UnsafeRecoverRequest> plan(List<Integer> named) {
    UnsafeRecoverRequest request =
        UnsafeRecoverRequest.newBuilder().addAllLostBrokerIds(named).build();
    return calls
        .once(
            ClusterServiceGrpc.getUnsafeRecoverMethod(),
            request.toBuilder().setValidateOnly(true).build())
        .map(plan -> {
          knowsCommits &=
              plan.getPartitionsList().stream()
                  .noneMatch(one ->
                      one.getTopic().equals(TopicNames.GROUPS)
                          && one.getAction() == RecoverAction.RECOVER_ACTION_START_EMPTY);
          return request.toBuilder().setConfirm(plan.getConfirm()).build();
        });
  }
}
