// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.BrokerStates;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TargetRules;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.placement.CatchUpThrottles;
import dev.almadia.broker.metadata.core.placement.RebalancePlan;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.broker.metadata.core.placement.Zones;
import dev.almadia.broker.metadata.core.topics.RestoreAdvice;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicQueries;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.SetBrokerState;
import dev.almadia.internal.v1.StartOperation;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ReplicaMove;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Validates and plans admin requests about brokers and replicas, and creates their commands. Call
 * it on the metadata leader with the newest image. Pure.
 */
public final class AdminPlanner {
  /** Maximum number of replica moves in one rebalance; a further rebalance continues. */
  public static final int MOVES_MAX = 10_000;

  private final MetadataImage image;
  private final ClusterFacts facts;
  private final Caller caller;
  private final Map<Long, Long> sizes;

  public AdminPlanner(MetadataImage image, ClusterFacts facts, Caller caller) {
    this(image, facts, caller, Map.of());
  }

  /** A planner that also spreads bytes; {@code sizes} has them by Raft group. */
  public AdminPlanner(
      MetadataImage image, ClusterFacts facts, Caller caller, Map<Long, Long> sizes) {
    this.sizes = sizes;
    this.image = image;
    this.facts = facts;
    this.caller = caller;
  }

  /**
   * The origin of a request.
   *
   * @param requestedBy the caller, for display
   * @param throttleBytesPerSecond 0 for the broker's setting
   */
  public record Caller(String requestedBy, long throttleBytesPerSecond) {}

  public Decision<AdminPlan> drain(int brokerId) {
    return state(brokerId, BrokerState.BROKER_STATE_DRAINING, OperationKind.DRAIN);
  }

  /** Decommissions a broker; the plan says where its replicas go if nothing changes. */
  public Decision<AdminPlan> decommission(int brokerId) {
    return state(brokerId, BrokerState.BROKER_STATE_DECOMMISSIONING, OperationKind.DECOMMISSION);
  }

  /** Lets a drained broker lead again. */
  public Decision<AdminPlan> undrain(int brokerId) {
    return activate(brokerId, BrokerState.BROKER_STATE_DECOMMISSIONING, "recommission it");
  }

  /** Keeps a broker that was to be decommissioned. */
  public Decision<AdminPlan> recommission(int brokerId) {
    return activate(brokerId, BrokerState.BROKER_STATE_DRAINING, "undrain it");
  }

  private Decision<AdminPlan> activate(int brokerId, BrokerState other, String instead) {
    var broker = image.brokers().get(brokerId);
    if (broker == null) {
      return Decision.refuse(ClusterErrors.brokerNotFound(brokerId, image.brokers().keySet()));
    }
    if (broker.state() == other) {
      return Decision.refuse(
          BrokerError.of(
              ErrorReason.ERROR_REASON_BROKER_DRAINING,
              "Broker " + brokerId + " is " + broker.stateName() + "; " + instead,
              "broker_id",
              brokerId,
              "state",
              broker.stateName()));
    }
    return accept(
        command()
            .setSetBrokerState(
                SetBrokerState.newBuilder()
                    .setBrokerId(brokerId)
                    .setState(BrokerState.BROKER_STATE_ACTIVE)),
        List.of());
  }

  private Decision<AdminPlan> state(int brokerId, BrokerState state, OperationKind kind) {
    NavigableSet<Integer> unreachable = facts.unreachable(image.brokers().keySet());
    return BrokerStates.check(image, brokerId, state, unreachable)
        .then(ok -> {
          List<Move> plan = kind == OperationKind.DECOMMISSION ? placesFor(brokerId) : List.of();
          OperationRecord.Builder record =
              withMoves(
                  record(kind).setBrokerId(brokerId),
                  plan.subList(0, Math.min(plan.size(), MOVES_MAX)));
          return accept(
              command()
                  .setSetBrokerState(
                      SetBrokerState.newBuilder()
                          .setBrokerId(brokerId)
                          .setState(state)
                          .setOperation(record)),
              plan);
        });
  }

  private List<Move> placesFor(int brokerId) {
    NavigableSet<Integer> usable = usable();
    usable.remove(brokerId);
    ReplicaPlacement placement = new ReplicaPlacement(image, usable, sizes);
    List<Move> plan = new ArrayList<>();
    // Small partitions come last, and fill the gaps that the large ones leave.
    List<PartitionOfTopic> largestFirst =
        image.partitionsByRaftGroup().values().stream()
            .sorted(
                Comparator.comparingLong(
                    one -> -sizes.getOrDefault(one.partition().raftGroupId(), 0L)))
            .toList();
    for (PartitionOfTopic placed : largestFirst) {
      PartitionImage partition = placed.partition();
      if (partition.wants(brokerId)) {
        List<Integer> after =
            placement.refit(placed, placed.topic().replicationFactor(), Set.of(brokerId));
        if (after != null && Zones.awaited(image, partition, after, Set.of(brokerId)).isEmpty()) {
          plan.add(new Move(partition.raftGroupId(), partition.replicas(), after));
        }
      }
    }
    plan.sort(Comparator.comparingLong(Move::raftGroupId));
    return plan;
  }

  /** Moves replicas to where the caller says. */
  public Decision<AdminPlan> move(List<ReplicaMove> moves) {
    return move(moves, false);
  }

  /**
   * Moves replicas to where the caller says.
   *
   * @param allowsFactorChange whether the moves may give all partitions of one topic another number
   *     of replicas
   */
  public Decision<AdminPlan> move(List<ReplicaMove> moves, boolean allowsFactorChange) {
    if (moves.isEmpty() || moves.size() > MOVES_MAX) {
      return Decision.refuse(
          Errors.invalid("moves", String.valueOf(moves.size()), "must be from 1 to " + MOVES_MAX));
    }
    TopicImage first = image.topic(moves.get(0).getTopic());
    int count = moves.get(0).getBrokerIdsCount();
    if (!allowsFactorChange || first == null || count == first.replicationFactor()) {
      return planMoves(moves, 0).then(plan -> start(record(OperationKind.MOVE), plan));
    }
    if (moves.size() != first.partitions().size()
        || !moves.stream().allMatch(move -> move.getTopic().equals(first.name()))) {
      return Decision.refuse(
          Errors.invalid(
              "moves",
              String.valueOf(moves.size()),
              "must name all partitions of topic "
                  + first.name()
                  + " and no others, to change its replication factor"));
    }
    OperationRecord.Builder record =
        record(OperationKind.REPLICATION).setTopic(first.name()).setReplicationFactor(count);
    return planMoves(moves, count).then(plan -> start(record, plan));
  }

  /** Checks the moves against a new replication factor, or against their topics' if that is 0. */
  private Decision<List<Move>> planMoves(List<ReplicaMove> moves, int newFactor) {
    List<Move> plan = new ArrayList<>();
    for (ReplicaMove move : moves) {
      Decision<PartitionOfTopic> found =
          TopicQueries.partition(image, move.getTopic(), move.getPartition());
      if (found.isRefused()) {
        return Decision.refuse(found.error());
      }
      PartitionOfTopic placed = found.value();
      List<Integer> after = move.getBrokerIdsList();
      int factor = newFactor == 0 ? placed.topic().replicationFactor() : newFactor;
      Decision<Ok> checked =
          checkPlacement(placed, move).then(ok -> TargetRules.check(image, placed, after, factor));
      if (!checked.isRefused() && newFactor == 0 && after.equals(placed.partition().replicas())) {
        checked =
            Decision.refuse(Errors.invalid("broker_ids", after.toString(), "it is there already"));
      }
      if (checked.isRefused()) {
        return Decision.refuse(checked.error().with("resource", placed.resource()));
      }
      plan.add(new Move(placed.partition().raftGroupId(), placed.partition().replicas(), after));
    }
    return Decision.accept(plan);
  }

  /** Refuses a move that was planned for other replicas. Their order does not matter. */
  private static Decision<Ok> checkPlacement(PartitionOfTopic placed, ReplicaMove move) {
    List<Integer> from = move.getFromBrokerIdsList();
    List<Integer> present = placed.partition().replicas();
    return from.isEmpty() || (from.size() == present.size() && from.containsAll(present))
        ? Decision.ok()
        : Decision.refuse(ClusterErrors.placementChanged(placed.resource()));
  }

  /** Changes how many replicas each partition of a topic has. */
  public Decision<AdminPlan> replication(String name, int replicationFactor) {
    Decision<TopicImage> found = TopicQueries.topic(image, name);
    if (found.isRefused()) {
      return Decision.refuse(found.error());
    }
    TopicImage topic = found.value();
    if (replicationFactor < 1) {
      return Decision.refuse(
          ClusterErrors.quorumAtRisk(
              "The last replica cannot be removed: replication_factor must be at least 1; "
                  + RestoreAdvice.of(topic, "N", "to remove the data, delete the topic"),
              "topics/" + name,
              topic.partitions().size()));
    }
    if (replicationFactor == topic.replicationFactor() && isOnlyChoice(topic)) {
      return accept(command().setUpdateTopic(TopicCommands.keepFactor(topic)), List.of());
    }
    ReplicaPlacement placement = new ReplicaPlacement(image, usable(), sizes);
    List<Move> plan = new ArrayList<>();
    for (PartitionImage partition : topic.partitions()) {
      List<Integer> after =
          placement.refit(
              new PartitionOfTopic(topic, partition), replicationFactor, decommissioning());
      if (after == null) {
        return Decision.refuse(tooFew(topic, replicationFactor));
      }
      plan.add(new Move(partition.raftGroupId(), partition.replicas(), after));
    }
    return start(
        record(OperationKind.REPLICATION).setTopic(name).setReplicationFactor(replicationFactor),
        plan);
  }

  /**
   * Whether the choice of the present factor is recorded without an operation. The cluster's own
   * raise may already be running. And until an upgrade is finished, an operation that changes
   * nothing records no choice, so the topic would get a goal.
   */
  private boolean isOnlyChoice(TopicImage topic) {
    return topic.sources() != null
        && topic.replicationGoal() == 0
        && (Features.isUsed(Feature.REPLICATION_GOALS, image)
            ? ReplicationRaises.runningFor(image, topic.name()) != null
            : !topic.sources().getOwnList().contains(TopicImage.REPLICATION_FACTOR));
  }

  private BrokerError tooFew(TopicImage topic, int replicationFactor) {
    int active = usable().size();
    return BrokerError.of(
        ErrorReason.ERROR_REASON_NOT_ENOUGH_BROKERS,
        "Topic '"
            + topic.name()
            + "' cannot have "
            + replicationFactor
            + " replicas: "
            + (active == 1 ? "1 broker is" : active + " brokers are")
            + " active and connected; add brokers with --join, or ask for "
            + active
            + " at most",
        "topic",
        topic.name(),
        "requested",
        replicationFactor,
        "brokers",
        active);
  }

  /** Evens out replicas and preferred leaders. */
  public Decision<AdminPlan> rebalance() {
    return start(
        record(OperationKind.REBALANCE), RebalancePlan.of(image, usable(), sizes, MOVES_MAX));
  }

  private static OperationRecord.Builder withMoves(
      OperationRecord.Builder record, List<Move> plan) {
    for (Move move : plan) {
      record.addMoves(
          GroupTarget.newBuilder()
              .setGroupId(move.raftGroupId())
              .addAllBrokerIds(move.after())
              .addAllExpectedBrokerIds(move.before()));
    }
    return record;
  }

  private Decision<AdminPlan> start(OperationRecord.Builder record, List<Move> plan) {
    return accept(
        command()
            .setStartOperation(StartOperation.newBuilder().setOperation(withMoves(record, plan))),
        plan.stream().filter(move -> !move.before().equals(move.after())).toList());
  }

  private NavigableSet<Integer> usable() {
    NavigableSet<Integer> usable = new TreeSet<>(ReplicaPlacement.activeBrokers(image));
    usable.removeAll(facts.unreachable(image.brokers().keySet()));
    return usable;
  }

  private NavigableSet<Integer> decommissioning() {
    NavigableSet<Integer> ids = new TreeSet<>();
    image.brokers().values().stream()
        .filter(broker -> broker.isDecommissioning())
        .forEach(broker -> ids.add(broker.brokerId()));
    return ids;
  }

  private OperationRecord.Builder record(OperationKind kind) {
    return OperationRecord.newBuilder()
        .setKind(kind.apiName())
        .setRequestedBy(caller.requestedBy())
        .setThrottleBytesPerSecond(caller.throttleBytesPerSecond());
  }

  private MetadataCommand.Builder command() {
    return MetadataCommand.newBuilder().setTimeMs(facts.wallMillis());
  }

  /** Applies the command on trial, so that a refusal shows at once, even with validate_only. */
  private Decision<AdminPlan> accept(MetadataCommand.Builder command, List<Move> plan) {
    MetadataCommand built = command.build();
    return CatchUpThrottles.check(caller.throttleBytesPerSecond())
        .then(ok -> MetadataImages.apply(image, image.revision() + 1, built).outcome())
        .map(ok -> new AdminPlan(built, plan));
  }
}
