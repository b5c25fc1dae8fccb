// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.topics.RestoreAdvice;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.Blocker;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/** Collects a bounded list of what blocks an operation, each with a hint. Single use. */
final class Blockers {
  /** Maximum number of blockers reported. */
  static final int MAX = 100;

  /** Codes of blockers that clear without an operator. */
  static final Set<String> TRANSIENT =
      Set.of(
          "LEARNER_BEHIND",
          "WAITS_FOR_TURN",
          "CHANGE_UNDER_WAY",
          "LEADER_STAYS",
          "METADATA_CHANGING");

  private final MetadataImage image;
  private final ClusterFacts facts;
  private final TargetPlanner planner;
  private final List<Blocker> all = new ArrayList<>();

  Blockers(MetadataImage image, ClusterFacts facts) {
    this.image = image;
    this.facts = facts;
    planner = new TargetPlanner(image, facts);
  }

  List<Blocker> all() {
    return all;
  }

  /** One line about the first blocker that is not transient; empty if there is none. */
  static String lineOf(List<Blocker> blockers) {
    List<Blocker> stuck =
        blockers.stream().filter(one -> !TRANSIENT.contains(one.getCode())).toList();
    if (stuck.isEmpty()) {
      return "";
    }
    Blocker first = stuck.get(0);
    return "waits: "
        + first.getResource()
        + (stuck.size() == 1 ? "" : " and " + (stuck.size() - 1) + " more")
        + ": "
        + first.getMessage()
        + "; "
        + first.getHint();
  }

  private void add(String resource, String code, String message, String hint) {
    if (all.size() < MAX) {
      all.add(
          Blocker.newBuilder()
              .setResource(resource)
              .setCode(code)
              .setMessage(message)
              .setHint(hint)
              .build());
    }
  }

  /** Adds a partition that has no leader after an unsafe recovery. */
  void notRecovered(PartitionOfTopic placed) {
    add(
        placed.resource(),
        "NO_LEADER",
        "it has no leader after the unsafe recovery",
        "restores run one at a time; if nothing goes on, run 'almadia partitions unsafe-recover' again");
  }

  void leaderStays(PartitionOfTopic placed, int brokerId) {
    if (placed.partition().target().size() == 1) {
      add(
          placed.resource(),
          "ONLY_REPLICA",
          "broker " + brokerId + " holds the only replica, so nobody else can lead",
          "raise the replication factor, or stop the broker and do without this partition");
      return;
    }
    add(
        placed.resource(),
        "LEADER_STAYS",
        "broker " + brokerId + " still leads; " + others(placed.partition(), brokerId),
        "leadership moves as soon as an active replica is connected and caught up");
  }

  private String others(PartitionImage partition, int brokerId) {
    List<String> states = new ArrayList<>();
    for (int id : partition.replicas()) {
      BrokerImage broker = image.brokers().get(id);
      if (id != brokerId && broker != null) {
        states.add(
            "broker " + id + " is " + (facts.isConnected(id) ? broker.stateName() : "unreachable"));
      }
    }
    return String.join(", ", states);
  }

  void metadata(int brokerId) {
    boolean votes = image.metadataGroup().votes(brokerId);
    add(
        "metadata",
        votes ? "METADATA_VOTER" : "METADATA_CHANGING",
        votes
            ? "broker " + brokerId + " still votes on metadata"
            : "the metadata group has not got its new members yet",
        votes
            ? "it needs another broker that is connected to vote instead"
            : "it continues when a majority of the voters is connected");
  }

  /** A move that was not begun. */
  void pending(PartitionOfTopic placed, Move move) {
    for (int id : move.after()) {
      BrokerImage broker = image.brokers().get(id);
      if (!placed.partition().wants(id) && (broker == null || !broker.isActive())) {
        add(
            placed.resource(),
            "TARGET_NOT_ACTIVE",
            "broker "
                + id
                + " was to get a replica and is "
                + (broker == null ? "gone" : broker.stateName()),
            "make it active again, or cancel the operation");
        return;
      }
    }
    settled(placed);
  }

  /** Adds a partition that has reached its target and must move again. */
  private void settled(PartitionOfTopic placed) {
    if (planner.next(placed) != null) {
      waits(placed);
    } else if (planner.awaitedBy(placed).isEmpty()) {
      tooFewBrokers(placed);
    } else {
      add(
          placed.resource(),
          "NOT_ENOUGH_BROKERS",
          "it would lose its spread over zones: brokers "
              + planner.awaitedBy(placed)
              + " are drained or unreachable",
          "bring one of them back, or add a broker in their zone; if they are gone for good, decommission them too");
    }
  }

  private void waits(PartitionOfTopic placed) {
    add(
        placed.resource(),
        "WAITS_FOR_TURN",
        "other partitions are being copied to the same brokers",
        "it continues automatically");
  }

  /** A partition that is under way, or should be. */
  void partition(PartitionOfTopic placed) {
    if (all.size() >= MAX) {
      return;
    }
    PartitionImage partition = placed.partition();
    if (!partition.isSettled()) {
      underWay(placed);
    } else {
      settled(placed);
    }
  }

  /** Uses the same words as the refusal of a request that would lead to this state. */
  private void tooFewBrokers(PartitionOfTopic placed) {
    NavigableSet<Integer> room = new TreeSet<>();
    NavigableSet<Integer> back = new TreeSet<>();
    for (BrokerImage broker : image.brokers().values()) {
      int id = broker.brokerId();
      boolean isThere = facts.isConnected(id);
      if (!broker.isDecommissioning()
          && (placed.partition().wants(id) || (broker.isActive() && isThere))) {
        room.add(id);
      } else if (broker.isActive() && !isThere) {
        back.add(id);
      }
    }
    int factor = placed.topic().replicationFactor();
    int missing = Math.max(1, factor - room.size());
    add(
        placed.resource(),
        "NOT_ENOUGH_BROKERS",
        "it needs "
            + factor
            + " replicas, and only brokers "
            + room
            + " can hold them: the others are decommissioned, drained or unreachable",
        (back.isEmpty() ? "" : "bring back one of " + back + ", or ")
            + "add "
            + missing
            + (missing == 1 ? " broker" : " brokers")
            + " with --join, or run 'almadia topics alter "
            + placed.topic().name()
            + " --replication-factor "
            + Math.max(1, room.size())
            + "'");
  }

  private void noLeader(PartitionOfTopic placed) {
    PartitionImage partition = placed.partition();
    NavigableSet<Integer> gone = facts.unreachable(brokersOf(partition));
    NavigableSet<Integer> lost = new TreeSet<>(gone);
    for (int replica : partition.leaving()) {
      if (partition.replicaOn(ReplicaId.broker(replica)) != replica) {
        lost.add(ReplicaId.broker(replica));
      }
    }
    String restore = RestoreAdvice.of(placed.topic(), String.valueOf(partition.partition()), "");
    add(
        placed.resource(),
        "NO_LEADER",
        "it has no leader" + (gone.isEmpty() ? "" : "; unreachable brokers: " + gone),
        (lost.isEmpty() ? "wait for its election; if that fails, " : "")
            + "bring back enough brokers for a majority of its replicas"
            + (lost.isEmpty()
                ? ""
                : ", each on the disk that has its replica; if those are lost for good: "
                    + Obstacles.recover(List.copyOf(lost)))
            + (restore.isEmpty() ? "" : "; " + restore));
  }

  private void underWay(PartitionOfTopic placed) {
    PartitionImage partition = placed.partition();
    NavigableSet<Integer> gone = facts.unreachable(brokersOf(partition));
    RaftGroupReport report = facts.reportOf(partition.raftGroupId());
    if (!facts.hasLeader(partition.raftGroupId())) {
      noLeader(placed);
      return;
    }
    for (int replica : partition.target()) {
      int broker = ReplicaId.broker(replica);
      if (report == null || report.config().voters().contains(replica)) {
        continue;
      }
      if (!facts.isConnected(broker)) {
        add(
            placed.resource(),
            "REPLICA_UNREACHABLE",
            "broker " + broker + " should get a replica but is not connected",
            "bring the broker back, decommission it, or cancel the operation; if the"
                + " cluster chose this broker, it soon chooses another one that keeps the zones, if there is one");
      } else {
        long lacks = report.lastIndex() - report.matchOf(replica);
        add(
            placed.resource(),
            "LEARNER_BEHIND",
            "the replica on broker " + broker + " lacks " + lacks + " entries",
            "it continues automatically; raise catch-up-rate if the lag does not shrink");
      }
      return;
    }
    if (report != null
        && !partition.leaving().isEmpty()
        && partition.leaving().stream().noneMatch(report.config()::has)) {
      add(
          placed.resource(),
          "CHANGE_UNDER_WAY",
          "its old replicas are kept until the others are known to have all records",
          "it continues when a majority of those is connected, and one has read its copy; 'almadia cluster health' names damage that prevents this");
      return;
    }
    add(
        placed.resource(),
        "CHANGE_UNDER_WAY",
        "its members are being changed" + (gone.isEmpty() ? "" : "; unreachable brokers: " + gone),
        "it continues when a majority of the old and of the new members is connected");
  }

  /** The brokers of all the partition's present replicas. */
  private static NavigableSet<Integer> brokersOf(PartitionImage partition) {
    NavigableSet<Integer> brokers = new TreeSet<>();
    partition.present().forEach(replica -> brokers.add(ReplicaId.broker(replica)));
    return brokers;
  }
}
