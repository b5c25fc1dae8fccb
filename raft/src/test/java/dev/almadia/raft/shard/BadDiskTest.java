// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.DiskState;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.testing.MemoryCluster;
import dev.almadia.raft.testing.TestProposal;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Three brokers, of which the first leads and has a bad disk. */
class BadDiskTest {
  private static final long GROUP = 7;

  /** Less than an election timeout. */
  private static final long MOVE_MILLIS = 1_000;

  private final MemoryCluster cluster = MemoryCluster.ofThree(42);

  private void create(Integer... voters) {
    cluster.create(GROUP, GroupConfig.ofVoters(List.of(voters)), true, false);
    cluster.awaitLeaders();
    cluster.run(500);
  }

  private void tell(Map<Integer, DiskState> disks) {
    cluster.brokers().stream().filter(one -> one.isUp()).forEach(one -> one.node().setDisks(disks));
  }

  private void stall() {
    cluster.broker(1).diskHangs();
    tell(Map.of(1, DiskState.STALLED));
  }

  private boolean hasMoved(long group) {
    return cluster.leads(2, group) || cluster.leads(3, group);
  }

  private long term() {
    return cluster.leader(GROUP).node().view(GROUP).term();
  }

  @Test
  void sleepingGroupsLeaveAStalledDiskSpreadOutAndSleepAgain() {
    List<Long> groups = LongStream.rangeClosed(1, 20).boxed().toList();
    cluster.brokers().forEach(broker -> broker.node().allowSleep());
    groups.forEach(cluster::create);
    cluster.runUntil(
        "sleep",
        10_000,
        () ->
            cluster.broker(1).node().view(1) != null && cluster.broker(1).node().awake().isEmpty());

    stall();

    cluster.runUntil("new leaders", MOVE_MILLIS, () -> groups.stream().allMatch(this::hasMoved));
    assertThat(groups.stream().map(group -> cluster.leader(group).id())).contains(2, 3);
    cluster.run(10_000);
    assertThat(cluster.broker(2).node().awake()).isEmpty();

    cluster.broker(1).diskPause(0);
    tell(Map.of(1, DiskState.RECOVERING));
    cluster.runUntil("equal logs", 10_000, () -> groups.stream().allMatch(cluster::isEven));
    assertThat(groups).allMatch(this::hasMoved);
  }

  @Test
  void requestsBehindAFullRoundFailOnceTheDiskCountsAsStalled() {
    create(1, 2, 3);
    cluster.broker(1).diskHangs();
    TestProposal last;
    do {
      last = cluster.propose(GROUP, "x".repeat(900_000));
      cluster.run(100);
    } while (last.isCommitted());
    assertThat(last.isDone()).isFalse();

    stall();

    cluster.runUntil("a new leader", MOVE_MILLIS, () -> hasMoved(GROUP));
    assertThat(last.isDone()).isTrue();
    assertThat(cluster.proposeAll(GROUP, 1)).allMatch(TestProposal::isCommitted);
  }

  @Test
  void aStalledLeaderStepsDownIfItsTransferCannotComplete() {
    create(1, 2, 3);
    cluster.broker(1).diskHangs();
    cluster.broker(2).diskHangs();
    cluster.broker(3).diskHangs();
    var unused = cluster.propose(GROUP, "never committed");
    cluster.run(10);

    stall();

    cluster.runUntil("step-down", MOVE_MILLIS, () -> !cluster.leads(1, GROUP));
  }

  @Test
  void theOnlyReplicaKeepsLeadingAndRefusesWritesAtOnce() {
    create(1);
    stall();
    TestProposal proposal = cluster.propose(GROUP, "refused");
    cluster.run(5_000);

    assertThat(cluster.leads(1, GROUP)).isTrue();
    assertThat(proposal.isDone()).isTrue();
    assertThat(proposal.isCommitted()).isFalse();
  }

  @Test
  void aStalledLeaderStaysIfTheOthersAreNoQuorum() {
    create(1, 2, 3);
    cluster.kill(3);
    stall();
    cluster.run(5_000);

    assertThat(cluster.leads(1, GROUP)).isTrue();
  }

  @Test
  void aSlowLeaderHandsOverAndIsNotGivenTheGroupBack() {
    create(1, 2);
    tell(Map.of(1, DiskState.SLOW));
    cluster.runUntil("a new leader", MOVE_MILLIS, () -> hasMoved(GROUP));
    long term = term();

    cluster.broker(2).node().transferLeadership(GROUP, 1);

    assertThat(cluster.proposeAll(GROUP, 1)).allMatch(TestProposal::isCommitted);
    cluster.run(5_000);
    assertThat(term()).isEqualTo(term);
  }

  @Test
  void aSlowLeaderStaysIfNobodyIsBetter() {
    create(1, 2);
    long term = term();
    tell(Map.of(1, DiskState.SLOW, 2, DiskState.SLOW));
    cluster.run(10_000);

    assertThat(term()).isEqualTo(term);
  }

  @Test
  void aSlowFollowerLeavesTheElectionToTheOther() {
    List<Long> groups = LongStream.rangeClosed(1, 20).boxed().toList();
    groups.forEach(cluster::create);
    cluster.awaitLeaders();
    cluster.run(500);
    tell(Map.of(2, DiskState.RECOVERING));

    cluster.kill(1);
    cluster.awaitLeaders();

    assertThat(groups).allMatch(group -> cluster.leads(3, group));
  }

  @Test
  void aSlowFollowerWinsIfOnlyItsLogCan() {
    create(1, 2, 3);
    cluster.kill(3);
    var unused = cluster.proposeAll(GROUP, 1);
    cluster.kill(1);
    cluster.restart(3);
    tell(Map.of(2, DiskState.RECOVERING));

    cluster.runUntil("a leader", 10_000, () -> cluster.leads(2, GROUP));
  }
}
