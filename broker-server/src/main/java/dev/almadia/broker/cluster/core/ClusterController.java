// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.cluster.core.ClusterActions.HandOver;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataGroupImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.internal.v1.EndOperation;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OperationEnd;
import dev.almadia.internal.v1.RemoveBroker;
import dev.almadia.internal.v1.SetMetadataVoters;
import dev.almadia.internal.v1.SetTargets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Drives long-running operations. The metadata leader calls it a few times a second. Each turn
 * compares the image with the facts and requests what is missing, so a new leader continues where
 * the old one stopped. Its only state is its recent requests, which it does not repeat at once. One
 * thread. The controller:
 *
 * <ul>
 *   <li>moves replicas for operations, decommissions and replication factors, a few at a time per
 *       broker;
 *   <li>keeps enough reachable voters in the metadata group;
 *   <li>removes a decommissioned broker once it is empty;
 *   <li>ends completed operations;
 *   <li>moves leaders off drained brokers and back to preferred ones.
 * </ul>
 *
 * <p>It never removes a broker or replica for being down. Only an admin request or one of the
 * {@link Rebuilds} does that.
 */
public final class ClusterController {
  /** Hand-overs off draining brokers in a turn. */
  private static final int DRAINED_PER_TURN_MAX = 50;

  /**
   * A turn allows one extra hand-over per this many partitions, or a large cluster would need
   * hours.
   */
  private static final int PARTITIONS_PER_HAND_OVER = 500;

  /** Targets in one command, so that it stays small. */
  private static final int TARGETS_PER_TURN_MAX = 500;

  private final ControllerSettings settings;

  /** Monotonic time of each recent request; dropped after {@code againMillis}. */
  private final NavigableMap<String, Long> askedMillis = new TreeMap<>();

  /** Creates a controller without recent requests, as after each election. */
  public ClusterController(ControllerSettings settings) {
    this.settings = settings;
  }

  public ClusterActions turn(MetadataImage image, ClusterFacts facts) {
    askedMillis.values().removeIf(asked -> facts.nowMillis() - asked >= settings.againMillis());
    List<MetadataCommand> commands = new ArrayList<>();
    chooseVoters(image, facts, commands);
    moveReplicas(image, facts, commands);
    removeBrokers(image, facts, commands);
    endOperations(image, facts, commands);
    return new ClusterActions(commands, handOvers(image, facts));
  }

  /** Records a request, and returns false if the same one was made recently. */
  private boolean mayAsk(String what, ClusterFacts facts) {
    return askedMillis.putIfAbsent(what, facts.nowMillis()) == null;
  }

  private static MetadataCommand.Builder command(ClusterFacts facts) {
    return MetadataCommand.newBuilder().setTimeMs(facts.wallMillis());
  }

  private void chooseVoters(
      MetadataImage image, ClusterFacts facts, List<MetadataCommand> commands) {
    MetadataGroupImage raftGroup = image.metadataGroup();
    if (!raftGroup.isManaged()) {
      return;
    }
    List<Integer> wanted = new VoterSelector(image, facts, settings.voterGoneMillis()).wanted();
    if (!wanted.equals(raftGroup.voterBrokers())
        && mayAsk("voters " + raftGroup.targetRevision() + wanted, facts)) {
      commands.add(
          command(facts)
              .setSetMetadataVoters(SetMetadataVoters.newBuilder().addAllBrokerIds(wanted))
              .build());
    }
  }

  private void moveReplicas(
      MetadataImage image, ClusterFacts facts, List<MetadataCommand> commands) {
    TargetPlanner wanted = new TargetPlanner(image, facts);
    NavigableMap<Integer, Integer> coming = coming(image, facts);
    SetTargets.Builder targets = SetTargets.newBuilder();
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      PartitionImage partition = placed.partition();
      if (targets.getTargetsCount() >= TARGETS_PER_TURN_MAX) {
        continue;
      }
      List<Integer> next = wanted.instead(placed, gone(partition, facts));
      if (next == null
          && wanted.isConcerned(placed)
          && (partition.isSettled() || mayTurnBack(placed, wanted))) {
        next = wanted.next(placed);
      }
      if (next == null
          || next.equals(partition.replicas())
          || !hasRoom(partition, next, coming)
          || !mayAsk("target " + partition.raftGroupId() + partition.replicas() + next, facts)) {
        continue;
      }
      for (int broker : next) {
        if (!partition.touches(broker)) {
          coming.merge(broker, 1, Integer::sum);
        }
      }
      targets.addTargets(
          GroupTarget.newBuilder()
              .setGroupId(partition.raftGroupId())
              .addAllBrokerIds(next)
              .addAllExpectedBrokerIds(partition.replicas()));
    }
    if (targets.getTargetsCount() == 0) {
      return;
    }
    // An operator's cancellation may reach the log before this command.
    image.runningOperations().forEach(running -> targets.addRunningOperationIds(running.id()));
    commands.add(command(facts).setSetTargets(targets).build());
  }

  /** Destinations that do not hold the partition yet and have been down for long. */
  private NavigableSet<Integer> gone(PartitionImage partition, ClusterFacts facts) {
    NavigableSet<Integer> gone = new TreeSet<>();
    if (!partition.isSettled() && facts.reportOf(partition.raftGroupId()) != null) {
      for (int broker : ProgressCalculator.newcomers(partition, facts)) {
        if (facts.isGoneFor(broker, settings.newcomerGoneMillis())) {
          gone.add(broker);
        }
      }
    }
    return gone;
  }

  /**
   * A partition under way to a broker that is decommissioned or dead, or with a wrong number of
   * replicas.
   */
  private static boolean mayTurnBack(PartitionOfTopic placed, TargetPlanner wanted) {
    return wanted.mustLeave(placed.partition().replicas())
        || wanted.isRebuilt(placed)
        || placed.partition().target().size() != placed.topic().replicationFactor();
  }

  /** The number of incoming replica moves, by broker. */
  private static NavigableMap<Integer, Integer> coming(MetadataImage image, ClusterFacts facts) {
    NavigableMap<Integer, Integer> coming = new TreeMap<>();
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      if (!placed.partition().isSettled()) {
        ProgressCalculator.newcomers(placed.partition(), facts)
            .forEach(broker -> coming.merge(broker, 1, Integer::sum));
      }
    }
    return coming;
  }

  private boolean hasRoom(
      PartitionImage partition, List<Integer> next, NavigableMap<Integer, Integer> coming) {
    for (int broker : next) {
      if (!partition.touches(broker)
          && coming.getOrDefault(broker, 0) >= settings.movesPerBrokerMax()) {
        return false;
      }
    }
    return true;
  }

  private void removeBrokers(
      MetadataImage image, ClusterFacts facts, List<MetadataCommand> commands) {
    for (BrokerImage broker : image.brokers().values()) {
      int id = broker.brokerId();
      if (broker.isDecommissioning()
          && !image.metadataGroup().votes(id)
          && image.metadataGroup().isSettled()
          && image.partitionsByRaftGroup().values().stream()
              .noneMatch(placed -> placed.partition().touches(id))
          && mayAsk("remove " + id, facts)) {
        commands.add(
            command(facts).setRemoveBroker(RemoveBroker.newBuilder().setBrokerId(id)).build());
      }
    }
  }

  private void endOperations(
      MetadataImage image, ClusterFacts facts, List<MetadataCommand> commands) {
    for (OperationImage operation : image.runningOperations()) {
      OperationProgress progress = ProgressCalculator.operation(image, facts, operation);
      if (progress.isDone() && mayAsk("end " + operation.id(), facts)) {
        commands.add(
            command(facts)
                .setEndOperation(
                    EndOperation.newBuilder()
                        .setOperationId(operation.id())
                        .setEnd(OperationEnd.OPERATION_END_DONE)
                        .setDone(progress.total())
                        .setMessage("done"))
                .build());
      }
    }
  }

  private List<HandOver> handOvers(MetadataImage image, ClusterFacts facts) {
    LeaderBalance balance = new LeaderBalance(image, facts, settings.leadAfterMillis());
    int more = image.partitionsByRaftGroup().size() / PARTITIONS_PER_HAND_OVER;
    List<HandOver> drained = new ArrayList<>();
    List<HandOver> balanced = new ArrayList<>();
    // A broker takes its leaderships one by one, so that each shows whether it can take more.
    Map<Integer, Integer> taken = new TreeMap<>();
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      HandOver off =
          drained.size() < DRAINED_PER_TURN_MAX + more
              ? asked(balance.offBroker(placed), facts)
              : null;
      if (off != null) {
        drained.add(off);
      } else if (image.leaderBalancing()
          && balanced.size() < settings.handOversPerTurnMax() + more
          && taken.getOrDefault(placed.partition().preferredLeader(), 0) <= more) {
        HandOver to = asked(balance.toPreferred(placed), facts);
        if (to != null) {
          balanced.add(to);
          taken.merge(to.toBrokerId(), 1, Integer::sum);
        }
      }
    }
    drained.addAll(balanced);
    return drained;
  }

  private @Nullable HandOver asked(@Nullable HandOver handOver, ClusterFacts facts) {
    return handOver != null
            && mayAsk("lead " + handOver.raftGroupId() + " " + handOver.toBrokerId(), facts)
        ? handOver
        : null;
  }
}
