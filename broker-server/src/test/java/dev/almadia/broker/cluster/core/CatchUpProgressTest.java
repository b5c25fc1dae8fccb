// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.cluster.core.CatchUpProgress.State;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.ReplicaRole;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Broker 3 has just started. */
class CatchUpProgressTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);
  private static final GroupConfig THREE = GroupConfig.ofVoters(ALL);
  private static final int SUCCESSOR = ReplicaId.of(3, 1);

  private final CatchUpProgress progress = new CatchUpProgress(3, 2);

  @Test
  void followsTheLeadersVerdictAndThenStaysCaughtUp() {
    assertThat(round(leader(THREE, 100).addAllInSyncReplicaIds(List.of(1, 2)), follower(100)))
        .isEqualTo(State.BEHIND);
    assertThat(round(leader(THREE, 200).addAllInSyncReplicaIds(ALL), follower(90)))
        .isEqualTo(State.CAUGHT_UP);
    assertThat(round(leader(THREE, 900), follower(90))).isEqualTo(State.CAUGHT_UP);
  }

  @Test
  void stopsWaitingForALostMajorityUntilALeaderAppears() {
    ReplicaReport.Builder learner = follower(10).setRole(ReplicaRole.REPLICA_ROLE_LEARNER);
    ReplicaReport.Builder own = follower(10).setLeaderBrokerId(0);

    assertThat(round(learner, own).blocks()).isTrue();
    assertThat(round(learner, own).blocks()).isTrue();
    assertThat(round(learner, own).blocks()).isFalse();
    assertThat(round(leader(THREE, 100), own)).isEqualTo(State.BEHIND);
    assertThat(round(learner, own)).isEqualTo(State.NO_LEADER);
  }

  @Test
  void keepsWaitingForALeaderThatOnlyOthersReach() {
    for (int i = 0; i < 10; i++) {
      assertThat(progress.update(ALL, Map.of(2, follower(100).build()))).isEqualTo(State.NO_LEADER);
    }
  }

  @Test
  void waitsUntilADamagedVoterHasBeenReplaced() {
    List<Integer> repaired = List.of(1, 2, SUCCESSOR);
    ReplicaReport.Builder successor = follower(100).setLife(1);
    assertThat(round(leader(THREE, 0), ReplicaReport.newBuilder().setProblem("damaged")))
        .isEqualTo(State.NOT_VOTING);

    for (GroupConfig step :
        List.of(
            new GroupConfig(ALL, List.of(), List.of(SUCCESSOR)),
            new GroupConfig(List.of(1, 2), List.of(), List.of(SUCCESSOR)),
            new GroupConfig(repaired, ALL, List.of()))) {
      assertThat(round(leader(step, 100), successor)).isEqualTo(State.NOT_VOTING);
    }

    assertThat(
            round(
                leader(GroupConfig.ofVoters(repaired), 100).addAllInSyncReplicaIds(repaired),
                successor))
        .isEqualTo(State.CAUGHT_UP);
  }

  @Test
  void waitsForAReplicaThatIsMissingOrNeedsANewerVersion() {
    assertThat(progress.update(ALL, Map.of(1, leader(THREE, 1).build())))
        .isEqualTo(State.NOT_VOTING);
    assertThat(round(leader(THREE, 1), follower(1).setNewerVersion(true)))
        .isEqualTo(State.NOT_VOTING);
  }

  @Test
  void doesNotWaitForTheDestinationOfAMove() {
    GroupConfig moving = new GroupConfig(List.of(1, 2, 4), List.of(), List.of(3));

    assertThat(round(leader(moving, 100), follower(0))).isEqualTo(State.CAUGHT_UP);
  }

  private State round(ReplicaReport.Builder first, ReplicaReport.Builder own) {
    return progress.update(ALL, Map.of(1, first.build(), 3, own.build()));
  }

  private static ReplicaReport.Builder leader(GroupConfig config, long commitIndex) {
    return follower(commitIndex)
        .setRole(ReplicaRole.REPLICA_ROLE_LEADER)
        .setConfig(ByteString.copyFrom(GroupConfigCodec.encode(config)));
  }

  private static ReplicaReport.Builder follower(long commitIndex) {
    return ReplicaReport.newBuilder()
        .setRole(ReplicaRole.REPLICA_ROLE_FOLLOWER)
        .setLeaderBrokerId(1)
        .setCommitIndex(commitIndex);
  }
}
