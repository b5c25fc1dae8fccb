// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.cluster.ReplicaReports.Reports;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Which replicas a group could go on with. */
class InSyncReplicasTest {
  private static final long GROUP = 7;
  private static final long COMMITTED = 5_000;
  private static final GroupConfig THREE = GroupConfig.ofVoters(List.of(1, 2, 3));

  private final Map<Integer, Map<Long, ReplicaReport>> reports = new TreeMap<>();

  /** Broker 1 leads. */
  private int count(GroupConfig config) {
    ReplicaReport leader =
        ReplicaReport.newBuilder()
            .setGroupId(GROUP)
            .setLastIndex(COMMITTED)
            .setCommitIndex(COMMITTED)
            .setConfig(ByteString.copyFrom(GroupConfigCodec.encode(config)))
            .build();
    reports.put(1, Map.of(GROUP, leader));
    return InSyncReplicas.count(leader, new Reports(reports, Collections.emptySortedMap()));
  }

  private void report(int broker, int life, long lastIndex, String problem) {
    reports.put(
        broker,
        Map.of(
            GROUP,
            ReplicaReport.newBuilder()
                .setGroupId(GROUP)
                .setLife(life)
                .setLastIndex(lastIndex)
                .setProblem(problem)
                .build()));
  }

  @Test
  void allThatVoteAndFollowCloselyAreFull() {
    report(2, 0, COMMITTED, "");
    report(3, 0, COMMITTED - 10, "");

    assertThat(count(THREE)).isEqualTo(3);
  }

  @Test
  void theNextLifeOfOneThatLostItsDiskIsNot() {
    report(2, 0, COMMITTED, "");
    report(3, 1, COMMITTED, "");
    int next = ReplicaId.of(3, 1);

    assertThat(count(THREE)).as("the group knows the lost one only").isEqualTo(2);
    assertThat(count(new GroupConfig(List.of(1, 2, 3), List.of(), List.of(next))))
        .as("it is being filled")
        .isEqualTo(2);
    assertThat(count(new GroupConfig(List.of(1, 2, next), List.of(1, 2, 3), List.of())))
        .as("it votes: it was filled before")
        .isEqualTo(3);
  }

  @Test
  void oneThatIsAwayDamagedOrFarBehindIsNot() {
    report(2, 0, COMMITTED, "a checksum does not fit");
    assertThat(count(THREE)).isEqualTo(1);

    report(2, 0, 100, "");
    assertThat(count(THREE)).isEqualTo(1);
  }

  @Test
  void whatMovesIsFullWhereItWas() {
    report(2, 0, COMMITTED, "");
    report(3, 0, COMMITTED, "");
    report(4, 0, 0, "");

    assertThat(count(new GroupConfig(List.of(1, 2, 3), List.of(), List.of(4)))).isEqualTo(3);
  }
}
