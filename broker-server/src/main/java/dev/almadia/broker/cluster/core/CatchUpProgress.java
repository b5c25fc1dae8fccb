// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.ReplicaRole;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether one replica of a starting broker has caught up, so that another broker of its
 * Raft group may stop. Pure; one thread.
 *
 * <p>The replica must be {@link InSyncReplicas in sync}.
 */
public final class CatchUpProgress {
  /** A Raft group with fewer voters cannot spare one. */
  private static final int VOTERS_TO_SPARE_ONE = 3;

  /** The state of the local replica. */
  public enum State {
    /** It has caught up, or the majority does not depend on it. This state is final. */
    CAUGHT_UP,
    /** It lacks committed entries or listed segments. */
    BEHIND,
    /** The replica is damaged, needs a newer version, or has not replaced a lost voter yet. */
    NOT_VOTING,
    /** No leader responds. An election may be running, or the leader is not reachable yet. */
    NO_LEADER,
    /** The Raft group has had no leader for long. Waiting would not protect it. */
    NO_MAJORITY;

    /** Whether the broker must wait for this replica. */
    public boolean blocks() {
      return this != CAUGHT_UP && this != NO_MAJORITY;
    }
  }

  private final int self;
  private final int leaderlessRoundsMax;
  private int leaderlessRounds;
  private State state = State.NO_LEADER;

  /**
   * Follows the replica on broker {@code self}.
   *
   * @param leaderlessRoundsMax number of consecutive rounds that an election may take
   */
  public CatchUpProgress(int self, int leaderlessRoundsMax) {
    this.self = self;
    this.leaderlessRoundsMax = leaderlessRoundsMax;
  }

  /**
   * Takes the next round of reports.
   *
   * @param target replica ids that should vote
   * @param reports the Raft group's replicas that responded, by broker, including the local one
   */
  public State update(List<Integer> target, Map<Integer, ReplicaReport> reports) {
    if (state != State.CAUGHT_UP) {
      state = decide(target, reports);
    }
    return state;
  }

  private State decide(List<Integer> target, Map<Integer, ReplicaReport> reports) {
    ReplicaReport leader = leaderOf(reports.values());
    if (leader == null) {
      boolean isLed = reports.values().stream().anyMatch(CatchUpProgress::hearsLeader);
      leaderlessRounds = isLed ? 0 : Math.min(leaderlessRounds, leaderlessRoundsMax) + 1;
      return leaderlessRounds > leaderlessRoundsMax ? State.NO_MAJORITY : State.NO_LEADER;
    }
    leaderlessRounds = 0;

    GroupConfig config = GroupConfigCodec.decode(leader.getConfig().toByteArray());
    List<Integer> localVoters =
        Stream.concat(config.voters().stream(), config.outgoing().stream())
            .filter(replica -> ReplicaId.broker(replica) == self)
            .distinct()
            .toList();
    if (localVoters.isEmpty()) {
      // The destination of a move may copy for hours, while the old replicas keep the majority.
      boolean isNeeded =
          PartitionImage.brokersOf(target).contains(self)
              && config.voters().size() < Math.min(target.size(), VOTERS_TO_SPARE_ONE);
      return isNeeded ? State.NOT_VOTING : State.CAUGHT_UP;
    }
    ReplicaReport own = reports.get(self);
    if (own == null
        || !isRunning(own)
        || !localVoters.equals(List.of(ReplicaId.of(self, own.getLife())))) {
      return State.NOT_VOTING;
    }
    boolean keepsUp = leader.getInSyncReplicaIdsList().contains(localVoters.get(0));
    return keepsUp && InSyncReplicas.hasSegments(own) ? State.CAUGHT_UP : State.BEHIND;
  }

  /** The leader with the highest term; null if no leader has responded. */
  public static @Nullable ReplicaReport leaderOf(Collection<ReplicaReport> reports) {
    return reports.stream()
        .filter(report -> report.getRole() == ReplicaRole.REPLICA_ROLE_LEADER)
        .max(Comparator.comparingLong(ReplicaReport::getTerm))
        .orElse(null);
  }

  /** A learner does not count: it never campaigns, so it may remember a dead leader. */
  private static boolean hearsLeader(ReplicaReport report) {
    return report.getRole() == ReplicaRole.REPLICA_ROLE_FOLLOWER && report.getLeaderBrokerId() != 0;
  }

  private static boolean isRunning(ReplicaReport report) {
    return report.getRole() != ReplicaRole.REPLICA_ROLE_UNSPECIFIED && !report.getNewerVersion();
  }
}
