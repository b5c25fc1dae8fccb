// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.Repair;
import dev.almadia.raft.testing.MemoryCluster;
import dev.almadia.raft.testing.MemoryLogStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** One replica with an unreadable entry, on a real shard. */
class DamagedLogTest {
  private static final long GROUP = 7;

  private final MemoryCluster cluster =
      new MemoryCluster(1, 1, id -> RaftNodeConfig.defaults(id, 1));
  private final MemoryLogStore store = cluster.broker(1).store();

  private RaftNode node() {
    return cluster.broker(1).node();
  }

  private void fill() {
    cluster.create(GROUP);
    cluster.awaitLeaders();
    cluster.proposeAll(GROUP, 10);
    cluster.proposeAll(GROUP, 1);
  }

  private void restart() {
    cluster.kill(1);
    cluster.restart(1);
    cluster.run(3_000);
  }

  @Test
  void aBlockedReplicaRestsUntilItsEntryIsRepaired() {
    fill();
    store.damagePayload(GROUP, 5);
    restart();
    assertThat(node().isBlocked(GROUP)).isTrue();
    assertThat(node().problem(GROUP)).isNull();
    assertThat(store.reads()).isLessThan(5);

    CompletableFuture<Void> synced =
        node().repair(new Repair(GROUP, 1, store.entries(GROUP).subList(4, 5)));
    cluster.runUntil("the repair", 1_000, synced::isDone);
    node().setDamage(GROUP, 5, 5, List.of());

    cluster.runUntil("a leader that serves", 500, () -> node().view(GROUP).leads());
    assertThat(node().withDamage()).isEmpty();
  }

  @Test
  void aTrimAtADamagedEntryEndsItsRange() {
    fill();
    restart();
    store.damagePayload(GROUP, 5);
    node().setDamage(GROUP, 4, 6, List.of(new Damage(GROUP, 4, 6, "bad")));

    node().advanceLogStart(GROUP, 5);
    cluster.runUntil("the trim", 1_000, () -> store.startIndex(GROUP) == 5);

    assertThat(node().damage(GROUP)).containsExactly(new Damage(GROUP, 6, 6, "bad"));
  }

  @Test
  void leadershipGoesOnlyToAFollowerThatHasTheDamagedEntries() {
    MemoryCluster three = MemoryCluster.ofThree(1);
    three.create(GROUP);
    three.awaitLeaders();
    three.proposeAll(GROUP, 1);
    three.broker(3).diskHangs();
    three.proposeAll(GROUP, 10);
    RaftNode leader = three.broker(1).node();
    leader.setDamage(GROUP, 8, 8, List.of(new Damage(GROUP, 8, 8, "bad")));
    long commitIndex = leader.view(GROUP).commitIndex();

    leader.transferLeadership(GROUP, 3);
    three.run(10);
    three.propose(GROUP, "not blocked");
    three.runUntil("a write", 200, () -> leader.view(GROUP).commitIndex() > commitIndex);

    leader.transferLeadership(GROUP, 2);
    three.runUntil("the transfer", 500, () -> three.leads(2, GROUP));
  }

  @Test
  void damageEndsWithItsReplica() {
    fill();
    node().setDamage(GROUP, 4, 6, List.of(new Damage(GROUP, 4, 6, "bad")));

    node().close(GROUP, true);
    cluster.run(100);

    assertThat(node().withDamage()).isEmpty();
  }
}
