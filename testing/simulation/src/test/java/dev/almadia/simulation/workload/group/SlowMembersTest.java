// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.MemberState;
import dev.almadia.v1.TopicConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Revocations and stalls of members that take their time. All times are simulated. */
@Tag("integration")
class SlowMembersTest {
  private final StubCluster cluster = new StubCluster(2, TopicConfig.getDefaultInstance());

  private StubMember join(long recordMillis) {
    return new StubMember(cluster, recordMillis, ConsumeOpen.newBuilder());
  }

  private void writeToBoth(int records) {
    cluster.write(0, 0, records, false);
    cluster.write(1, 0, records, false);
  }

  private MemberState state() {
    var request = GetGroupRequest.newBuilder().setGroup(StubCluster.GROUP).build();
    return cluster
        .call(GroupServiceGrpc.getGetGroupMethod(), request)
        .getGroup()
        .getMembers(0)
        .getState();
  }

  private long sessionOf(StubMember member, int place) {
    cluster.await(20_000, () -> member.all(ConsumeResponse::hasAssigned).size() == 2);
    return member
        .all(ConsumeResponse::hasAssigned)
        .get(place)
        .getAssigned()
        .getPartitionSessionId();
  }

  private void writeFor(int seconds) {
    for (int second = 0; second < seconds; second++) {
      writeToBoth(1);
      cluster.brokers.runFor(1_000);
    }
  }

  @Test
  void aJoinDuringABacklogIsQuickAndRepeatsNothing() {
    writeToBoth(3_000);
    StubMember first = join(20);
    cluster.await(20_000, () -> first.processedRecords > 300);
    StubMember second = join(20);

    cluster.await(10_000, () -> second.processedRecords > 0);
    cluster.brokers.runFor(70_000);
    assertThat(first.processedRecords + second.processedRecords).isEqualTo(6_000);
  }

  @Test
  void aSteadyMemberKeepsItsPartitionUntilItReachesTheRevocation() {
    writeToBoth(20);
    // Its first messages alone outlast the timeouts of its session and of the coordinator.
    StubMember first =
        new StubMember(cluster, 1_000, ConsumeOpen.newBuilder().setRevokeTimeoutMs(3_000));
    cluster.await(20_000, () -> first.processedRecords > 0);
    join(0);

    cluster.await(30_000, () -> first.has(ConsumeResponse::hasRevoked));
    assertThat(first.processedRecords).isGreaterThan(12);
    assertThat(first.has(message -> message.getRevoked().getLost())).isFalse();
  }

  @Test
  void aMemberThatHangsLosesItsPartition() {
    writeToBoth(100);
    StubMember first = join(20);
    first.recordsMax = 5;
    cluster.await(20_000, () -> first.processedRecords == 5);
    StubMember second = join(0);

    cluster.await(32_000, () -> second.processedRecords > 0);
  }

  @Test
  void aMemberThatReadsOnAndNeverReleasesLosesItsPartition() {
    StubMember first =
        new StubMember(cluster, 0, ConsumeOpen.newBuilder().setRevokeTimeoutMs(3_000));
    first.releases = false;
    sessionOf(first, 0);
    join(0);

    writeFor(5);
    assertThat(first.has(message -> message.getRevoked().getLost())).isTrue();
  }

  @Test
  void aPartitionThatHangsBesideAWorkingOneIsStalled() {
    StubMember member = join(0);
    long hung = sessionOf(member, 0);
    member.ignores = records -> records.getPartitionSessionId() == hung;

    writeFor(50);
    assertThat(state()).isEqualTo(MemberState.MEMBER_STATE_CONNECTED);
    writeFor(15);
    assertThat(state()).isEqualTo(MemberState.MEMBER_STATE_STALLED);
  }

  @Test
  void aPausedPartitionIsNotStalled() {
    StubMember member = new StubMember(cluster, 0, ConsumeOpen.newBuilder().setStallLimitMs(3_000));
    long held = sessionOf(member, 0);
    member.ignores = records -> records.getPartitionSessionId() == held;
    writeFor(1);
    member.send(request -> request.getPauseBuilder().addPartitionSessionIds(held));
    writeFor(6);
    assertThat(member.failure).isNull();

    member.send(request -> request.getResumeBuilder().addPartitionSessionIds(held));
    writeFor(6);
    assertThat(member.failure).hasMessageContaining("held records for too long");
  }

  @Test
  void aPartitionThatWaitsItsTurnIsNotStalled() {
    StubMember member =
        new StubMember(cluster, 1_000, ConsumeOpen.newBuilder().setStallLimitMs(3_000));
    sessionOf(member, 0);
    cluster.write(0, 0, 12, false);
    cluster.brokers.runFor(200);
    cluster.write(1, 0, 1, false);

    cluster.await(20_000, () -> member.processedRecords == 13);
    assertThat(member.failure).isNull();
  }

  @Test
  void aPartitionThatAnErrorHasStoppedIsStalled() {
    StubMember member = join(0);
    long sessionId = sessionOf(member, 0);
    member.send(request ->
        request
            .getSeekBuilder()
            .setPartitionSessionId(sessionId)
            .getPositionBuilder()
            .setOffset(99));
    cluster.await(20_000, () -> member.has(ConsumeResponse::hasPartitionError));

    cluster.brokers.runFor(65_000);
    assertThat(state()).isEqualTo(MemberState.MEMBER_STATE_STALLED);
  }
}
