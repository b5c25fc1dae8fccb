// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.cluster.ReplicaReports.Reports;
import dev.almadia.broker.cluster.core.InSyncReplicas.State;
import dev.almadia.broker.cluster.core.health.ShortfallHints;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.ReplicaRole;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which replicas a Raft group could go on with. Broker 1 leads, and brokers 1 to 3 are wanted. */
class InSyncReplicasTest {
  private static final long GROUP = 7;
  private static final long COMMITTED = 5_000;
  private static final List<Integer> WANTED = List.of(1, 2, 3);

  private final Map<Integer, Map<Long, ReplicaReport>> reports = new TreeMap<>();

  private Set<State> shortfall(Integer... inSync) {
    ReplicaReport leader =
        replica(COMMITTED)
            .setRole(ReplicaRole.REPLICA_ROLE_LEADER)
            .setCommitIndex(COMMITTED)
            .setConfig(ByteString.copyFrom(GroupConfigCodec.encode(GroupConfig.ofVoters(WANTED))))
            .addAllInSyncReplicaIds(List.of(inSync))
            .build();
    reports.put(1, Map.of(GROUP, leader));
    return new Reports(reports, Collections.emptySortedMap()).shortfall(GROUP, WANTED, leader);
  }

  private static ReplicaReport.Builder replica(long lastIndex) {
    return ReplicaReport.newBuilder().setGroupId(GROUP).setLastIndex(lastIndex);
  }

  private void report(int broker, ReplicaReport.Builder report) {
    reports.put(broker, Map.of(GROUP, report.build()));
  }

  @BeforeEach
  void reportSecondBroker() {
    report(2, replica(COMMITTED));
  }

  @Test
  void theLeaderDecidesWhateverTheCountOfEntries() {
    report(3, replica(0));
    assertThat(shortfall(1, 2, 3)).isEmpty();

    report(3, replica(COMMITTED - 1));
    assertThat(shortfall(1, 2)).containsExactly(State.CATCHING_UP);
  }

  @Test
  void theNextLifeOfOneThatLostItsDiskCountsOnceItVotes() {
    report(3, replica(COMMITTED).setLife(1));

    assertThat(shortfall(1, 2, 3)).containsExactly(State.CATCHING_UP);
    assertThat(shortfall(1, 2, ReplicaId.of(3, 1))).isEmpty();
  }

  @Test
  void onlyABrokerThatDoesNotAnswerIsToBeStarted() {
    assertThat(ShortfallHints.of(shortfall(1, 2, 3))).startsWith("start the brokers");

    report(3, replica(COMMITTED).setProblem("a checksum does not fit"));
    assertThat(ShortfallHints.of(shortfall(1, 2, 3))).contains("out of service");

    report(3, replica(100));
    assertThat(ShortfallHints.of(shortfall(1, 2))).contains("catching up");
  }

  @Test
  void aDamagedReplicaThatServesIsInSync() {
    report(3, replica(COMMITTED).addDamage(DamagedRange.newBuilder().setFirstIndex(9)));

    assertThat(shortfall(1, 2, 3)).isEmpty();
  }

  @Test
  void aReplicaWaitsOnlyForSegmentsThatItCanGet() {
    SegmentReport.Builder segments = SegmentReport.newBuilder().setMissing(1);
    report(3, replica(COMMITTED).setSegments(segments));
    assertThat(shortfall(1, 2, 3)).containsExactly(State.CATCHING_UP);

    report(3, replica(COMMITTED).setSegments(segments.setLost(1)));
    assertThat(shortfall(1, 2, 3)).isEmpty();
  }

  @Test
  void aLeavingReplicaStandsInForTheDestinationOfItsMove() {
    report(3, replica(0));
    report(4, replica(COMMITTED));

    assertThat(shortfall(1, 2, 4)).isEmpty();
  }
}
