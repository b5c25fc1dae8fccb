// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.ReplacedLog;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.QuorumMath;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.RecoverAction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What an unsafe recovery does with a Raft group that has no quorum. The replica with the greatest
 * last entry leads, and all other survivors stay members. Every committed entry is on some member
 * of each quorum; entries that this replica lacks are lost. Pure.
 *
 * <p>A repaired replica that is not chosen keeps its life and its data. It never votes again, gives
 * the winner its entries, and is rebuilt under the usual proof. Any other replica with a problem
 * could vote again beside the forced members, so it is set aside and destroyed at once.
 *
 * @param survivor the replica that is to lead; null unless the Raft group is forced
 * @param voters replica ids that go on; empty unless it is forced
 * @param lostOn the brokers of its lost and damaged replicas
 * @param unusable replica ids on running brokers that are destroyed
 * @param candidates all replicas on running brokers
 * @param loss what may be lost, or why nothing is done; one line for people
 */
public record RaftGroupRecovery(
    long raftGroupId,
    RecoverAction action,
    @Nullable RecoveryCandidate survivor,
    List<Integer> voters,
    List<Integer> lostOn,
    List<Integer> unusable,
    List<RecoveryCandidate> candidates,
    String loss) {
  public RaftGroupRecovery {
    voters = List.copyOf(voters);
    lostOn = List.copyOf(lostOn);
    unusable = List.copyOf(unusable);
    candidates = List.copyOf(candidates);
  }

  /** Null if the Raft group has a quorum, or lacks it for a reason that nobody has confirmed. */
  static @Nullable RaftGroupRecovery of(LostDisks disks, long raftGroupId) {
    return new Planner(disks, raftGroupId).plan();
  }

  /** The entries that are copied into a set-aside folder before anything changes. */
  public List<ReplacedLog> replaced() {
    List<ReplacedLog> logs = new ArrayList<>();
    for (RecoveryCandidate one : candidates) {
      long from =
          survivor != null && one.report().getHeld()
              ? one.firstIndexNotIn(survivor)
              : unusable.contains(one.replicaId()) ? 1 : Long.MAX_VALUE;
      from = Math.max(from, one.report().getFirstIndex());
      if (from <= one.report().getLastIndex()) {
        logs.add(
            ReplacedLog.newBuilder()
                .setReplica(
                    LostReplica.newBuilder().setGroupId(raftGroupId).setReplicaId(one.replicaId()))
                .setFromIndex(from)
                .setToIndex(one.report().getLastIndex())
                .build());
      }
    }
    return logs;
  }

  static List<Integer> membersOf(GroupConfig config) {
    return Stream.of(config.voters(), config.outgoing(), config.learners())
        .flatMap(List::stream)
        .distinct()
        .toList();
  }

  /** Plans one Raft group. Single use. */
  private static final class Planner {
    private final LostDisks disks;
    private final long raftGroupId;
    private final @Nullable PartitionOfTopic placed;
    private final List<RecoveryCandidate> candidates;

    /** The replicas that can go on, by id. */
    private final NavigableMap<Integer, RecoveryCandidate> usable = new TreeMap<>();

    private final NavigableSet<Integer> lostOn = new TreeSet<>();
    private final NavigableSet<Integer> unusable = new TreeSet<>();
    private final List<String> doubts = new ArrayList<>();

    Planner(LostDisks disks, long raftGroupId) {
      this.disks = disks;
      this.raftGroupId = raftGroupId;
      this.placed = disks.image().partitionOf(raftGroupId);
      this.candidates = RecoveryCandidate.of(disks, raftGroupId);
      candidates.stream()
          .filter(RecoveryCandidate::isUsable)
          .forEach(one -> usable.put(one.replicaId(), one));
    }

    @Nullable RaftGroupRecovery plan() {
      if (hasQuorum(RecoveryCandidate::isUsable)) {
        return null;
      }
      RecoveryCandidate best = bestOf(this::mayLead);
      if (best == null) {
        return placed == null ? null : withoutSurvivor(placed);
      }
      if (!best.isUsable() && hasQuorum(one -> OtherCopies.votes(one.report()))) {
        // Damaged replicas of earlier versions have a problem, but elect a leader by themselves.
        return null;
      }
      return withSurvivor(best);
    }

    private @Nullable RecoveryCandidate bestOf(Predicate<RecoveryCandidate> counts) {
      return candidates.stream().filter(counts).max(RecoveryCandidate.BEST_LAST).orElse(null);
    }

    private boolean hasQuorum(Predicate<RecoveryCandidate> counts) {
      RecoveryCandidate best = bestOf(counts.and(RecoveryCandidate::isMember));
      List<Integer> there =
          candidates.stream().filter(counts).map(RecoveryCandidate::replicaId).toList();
      return best != null && new QuorumMath(best.config()).isQuorum(there::contains);
    }

    /**
     * A replica whose life has ended is about to be destroyed. An unfinished copy counts, unless
     * the object store may have more.
     */
    private boolean mayLead(RecoveryCandidate one) {
      int expected = disks.replicaOn(raftGroupId, one.brokerId());
      if (one.isMember()) {
        return one.isUsable() || ReplicaId.life(one.replicaId()) >= ReplicaId.life(expected);
      }
      return one.hasStarted()
          && one.replicaId() == expected
          && one.report().getLastIndex() > 0
          && placed != null
          && !TopicTiering.wasEverOn(placed.topic().config());
    }

    private @Nullable RaftGroupRecovery withSurvivor(RecoveryCandidate best) {
      if (usable.put(best.replicaId(), best) == null) {
        lostOn.add(best.brokerId());
      }
      if (best.report().getHeld() && !disks.named().contains(best.brokerId())) {
        doubts.add(
            "broker "
                + best.brokerId()
                + " has a repaired replica; "
                + disks.nameHint(raftGroupId));
      }
      // A copy may not have reached the entries that name the present members.
      judge(
          best.isMember() || placed == null
              ? membersOf(best.config())
              : placed.partition().present());
      if (placed != null) {
        candidates.stream()
            .filter(one -> one.report().getHeld())
            .forEach(one -> unusable.remove(one.replicaId()));
      }
      if (!best.isMember() && !isNamed()) {
        return null;
      }
      if (!doubts.isEmpty()) {
        return isNamed() ? none(doubts.get(0)) : null;
      }
      if (best.report().getHeld() && best.report().getSegments().getRemade()) {
        // The winner's next entries would not fit the state of another replica.
        usable.keySet().stream().filter(id -> id != best.replicaId()).forEach(unusable::add);
        usable.keySet().removeAll(unusable);
      }
      List<Integer> voters =
          usable.keySet().stream()
              .filter(id -> id == best.replicaId() || best.config().has(id))
              .toList();
      return planned(RecoverAction.RECOVER_ACTION_FORCE, best, voters, lossOf(best, voters));
    }

    private @Nullable RaftGroupRecovery withoutSurvivor(PartitionOfTopic placed) {
      judge(placed.partition().present());
      if (!isNamed()) {
        return null;
      }
      boolean isTiered = TopicTiering.wasEverOn(placed.topic().config());
      RecoveryCandidate stopped =
          bestOf(one -> !one.hasStarted() && one.report().getEndOffset() > 0);
      if (stopped != null && !isTiered && !MetadataImage.isCoordinator(raftGroupId)) {
        return none(
            "broker "
                + stopped.brokerId()
                + " has records before offset "
                + stopped.endOffset()
                + " in a replica that did not start; "
                + disks.startHint(raftGroupId)
                + ", which keeps what it can read");
      }
      if (!doubts.isEmpty()) {
        return none(doubts.get(0));
      }
      List<Integer> unfinished =
          usable.values().stream()
              .filter(one -> one.report().getLastIndex() > 0 || !one.config().voters().isEmpty())
              .map(RecoveryCandidate::replicaId)
              .toList();
      unusable.addAll(unfinished);
      String what =
          isTiered
              ? "the records that were not uploaded"
              : MetadataImage.isCoordinator(raftGroupId)
                  ? "the consumer groups, committed offsets and transactions of this coordinator"
                  : placed.topic().name().equals(TopicNames.SCHEMAS)
                      ? "the schema registry, except what the object store has of it"
                      : "all its records";
      return planned(
          isTiered
              ? RecoverAction.RECOVER_ACTION_RESTORE
              : RecoverAction.RECOVER_ACTION_START_EMPTY,
          null,
          List.of(),
          what
              + ": no replica is left of those on brokers "
              + lostOn
              + (unfinished.isEmpty()
                  ? ""
                  : ", and the unfinished copies on brokers "
                      + PartitionImage.brokersOf(unfinished)
                      + " cannot be used"));
    }

    private void judge(List<Integer> members) {
      for (int member : members) {
        int broker = ReplicaId.broker(member);
        if (usable.containsKey(member)) {
          ReplicaReport report = usable.get(member).report();
          if (report.getDurableIndex() < report.getLastIndex()) {
            doubts.add(
                "broker "
                    + broker
                    + " is still writing its log; recover again when it has finished");
          }
          continue;
        }
        String doubt = disks.doubt(raftGroupId, member);
        boolean isDamaged = disks.isDamaged(raftGroupId, broker);
        if (doubt.isEmpty() || isDamaged) {
          lostOn.add(broker);
        }
        if (!doubt.isEmpty()) {
          doubts.add(doubt);
        } else if (isDamaged && disks.replicaOn(raftGroupId, broker) != 0) {
          unusable.add(disks.replicaOn(raftGroupId, broker));
        }
      }
    }

    private boolean isNamed() {
      return lostOn.stream().anyMatch(disks.named()::contains);
    }

    private RaftGroupRecovery none(String why) {
      unusable.clear();
      return planned(
          RecoverAction.RECOVER_ACTION_NONE, null, List.of(), "it stays without a leader: " + why);
    }

    private RaftGroupRecovery planned(
        RecoverAction action,
        @Nullable RecoveryCandidate survivor,
        List<Integer> voters,
        String loss) {
      return new RaftGroupRecovery(
          raftGroupId,
          action,
          survivor,
          voters,
          List.copyOf(lostOn),
          List.copyOf(unusable),
          candidates,
          loss);
    }

    private String lossOf(RecoveryCandidate best, List<Integer> voters) {
      NavigableSet<Integer> gone = new TreeSet<>();
      Stream.concat(best.config().voters().stream(), best.config().outgoing().stream())
          .filter(member -> !voters.contains(member))
          .forEach(member -> gone.add(ReplicaId.broker(member)));
      if (!best.isMember()) {
        gone.addAll(lostOn);
      }
      if (best.report().getHeld()) {
        gone.add(best.brokerId());
      }
      return "what brokers "
          + gone
          + " have acknowledged and broker "
          + best.brokerId()
          + " has not got: anything after index "
          + best.report().getLastIndex()
          + " of term "
          + best.report().getLastTerm()
          + lostOffsets(best)
          + lostSegments()
          + (placed == null && best.report().getCommitIndex() < best.report().getLastIndex()
              ? "; this plan may lack the newest partitions, so recover again if one stays without a leader"
              : "")
          + (raftGroupId == MetadataImage.METADATA_GROUP
                  && disks.image().featureLevel() < FrozenLevels.SKIPPED_IDS
              ? "; below feature level 3, its etags and ids are given again"
              : "");
    }

    private String lostOffsets(RecoveryCandidate best) {
      RecoveryCandidate longest =
          Collections.max(candidates, Comparator.comparingLong(RecoveryCandidate::endOffset));
      String lost = "";
      if (longest.endOffset() > best.endOffset()) {
        lost =
            "; offsets "
                + best.endOffset()
                + " to "
                + (longest.endOffset() - 1)
                + " go, which broker "
                + longest.brokerId()
                + " has"
                + (longest.hasStarted()
                    ? ""
                    : " in a replica that did not start (to keep them, "
                        + disks.startHint(raftGroupId)
                        + ")");
      }
      return best.report().getDamageCount() == 0
          ? lost
          : lost + "; its damaged ranges stay unreadable until they are repaired or given up";
    }

    /** Survivors copy from each other, so only what they all lack is lost. */
    private String lostSegments() {
      List<SegmentReport> all =
          usable.values().stream().map(one -> one.report().getSegments()).toList();
      long from = all.stream().mapToLong(SegmentReport::getMissingFromOffset).max().orElseThrow();
      long to = all.stream().mapToLong(SegmentReport::getMissingToOffset).min().orElseThrow();
      return from < to
          ? "; and segments from offset " + from + " to " + (to - 1) + ", which no survivor has"
          : "";
    }
  }
}
