// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.testing.MemoryCluster;
import dev.almadia.raft.testing.TestProposal;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Idle groups on three brokers. */
class SleepTest {
  private static final long GROUP = 7;

  /** Longer than an election timeout, and shorter than the time without announcements. */
  private static final long FAILOVER_MILLIS = 5_000;

  private final MemoryCluster cluster = MemoryCluster.ofThree(42);

  private void fallAsleep() {
    cluster.brokers().forEach(broker -> broker.node().allowSleep());
    cluster.create(GROUP);
    cluster.awaitLeaders();
    awaitSleep();
  }

  private void awaitSleep() {
    cluster.runUntil(
        "sleep",
        10_000,
        () ->
            cluster.brokers().stream()
                .allMatch(broker -> !broker.isUp() || broker.node().awake().isEmpty()));
  }

  private boolean sendsMessages(long millis) {
    cluster.run(500);
    var unused = cluster.network().takeFrames();
    cluster.run(millis);
    return cluster.network().takeFrames().stream()
        .anyMatch(frame -> !frame.batch().messages().isEmpty());
  }

  @Test
  void aSleepingGroupSendsNothingAndKeepsItsLeader() {
    fallAsleep();
    long term = cluster.leader(GROUP).node().view(GROUP).term();

    assertThat(sendsMessages(40_000)).isFalse();

    assertThat(cluster.proposeAll(GROUP, 1)).allMatch(TestProposal::isCommitted);
    assertThat(cluster.leader(GROUP).node().view(GROUP).term()).isEqualTo(term);
    awaitSleep();
    assertThat(cluster.broker(2).node().view(GROUP).highWatermark()).isEqualTo(1);
  }

  @Test
  @Tag("integration")
  void manyRestoredGroupsCampaignAFewAtATimeAndAllGetLeaders() {
    int groups = WakeQueue.AWAKE_MAX / 3 + 600;
    LongStream.rangeClosed(1, groups).forEach(cluster::create);
    cluster.awaitLeaders();
    List.of(1, 2, 3).forEach(cluster::kill);

    List.of(1, 2, 3).forEach(cluster::restart);
    cluster.run(1);

    assertThat(cluster.broker(1).node().awake()).hasSizeLessThan(groups);
    cluster.awaitLeaders();
  }

  @Test
  void noGroupSleepsUntilThatIsAllowed() {
    cluster.create(GROUP);
    cluster.run(5_000);

    assertThat(sendsMessages(1_000)).isTrue();
  }

  @Test
  void aVitalGroupNeverSleeps() {
    cluster.brokers().forEach(broker -> broker.node().allowSleep());
    cluster.create(GROUP, true, true);
    cluster.run(5_000);

    assertThat(sendsMessages(1_000)).isTrue();
  }

  @Test
  void followersReplaceADeadLeaderAndSleepWithoutIt() {
    fallAsleep();

    cluster.kill(1);

    cluster.runUntil("a new leader", 1_000, () -> cluster.leader(GROUP) != null);
    awaitSleep();
    cluster.restart(1);
    cluster.runUntil("equal logs", FAILOVER_MILLIS, () -> cluster.isEven(GROUP));
  }

  @Test
  void aReportedSilenceEndsTheLeadershipOnBothSides() {
    fallAsleep();

    for (int other : List.of(2, 3)) {
      cluster.network().cutSilently(1, other);
      cluster.broker(1).node().setSilent(other, true);
      cluster.broker(other).node().setSilent(1, true);
    }

    cluster.runUntil(
        "a new leader",
        FAILOVER_MILLIS,
        () -> !cluster.leads(1, GROUP) && cluster.leader(GROUP) != null);
  }

  @Test
  void followersWakeWhenTheLeadersReplicaCloses() {
    fallAsleep();

    cluster.broker(1).node().close(GROUP, false);

    cluster.runUntil(
        "a new leader", FAILOVER_MILLIS, () -> cluster.leads(2, GROUP) || cluster.leads(3, GROUP));
  }

  @Test
  void followersWakeEvenIfThatNewsIsLost() {
    fallAsleep();
    cluster.network().loss(1);
    cluster.broker(1).node().close(GROUP, false);
    cluster.run(100);

    cluster.network().loss(0);

    cluster.runUntil(
        "a new leader", 30_000, () -> cluster.leads(2, GROUP) || cluster.leads(3, GROUP));
  }

  @Test
  void aLeaderThatWasReplacedInItsSleepLearnsTheTermWithItsNextAnnouncement() {
    fallAsleep();
    cluster.network().cutSilently(1, 2);
    cluster.network().cutSilently(1, 3);
    cluster.broker(1).stall(true);
    cluster.broker(2).node().setSilent(1, true);
    cluster.broker(3).node().setSilent(1, true);
    cluster.runUntil(
        "a new leader", FAILOVER_MILLIS, () -> cluster.leads(2, GROUP) || cluster.leads(3, GROUP));
    cluster.run(1_000);
    int follower = cluster.leads(2, GROUP) ? 3 : 2;
    long term = cluster.leader(GROUP).node().view(GROUP).term();
    cluster.network().healSilently(1, follower);
    cluster.broker(1).stall(false);
    cluster.run(1);
    assertThat(cluster.broker(1).node().view(GROUP).leads()).isTrue();

    cluster.run(RaftShard.NEWS_TICKS * RaftTimings.defaults().tickMillis() + 100);

    assertThat(cluster.broker(1).node().view(GROUP).leads()).isFalse();
    assertThat(cluster.broker(1).node().view(GROUP).term()).isEqualTo(term);
  }

  @Test
  void aSleepingLeaderReportsOnlyItsLostFollowerAsInactive() {
    fallAsleep();
    cluster.kill(3);
    cluster.run(10_000);
    List<PeerStatus> peers = new ArrayList<>();

    cluster.broker(1).node().peers(GROUP, peers::addAll);
    cluster.run(1);

    assertThat(peers).extracting(PeerStatus::active).containsExactly(true, false);
  }
}
