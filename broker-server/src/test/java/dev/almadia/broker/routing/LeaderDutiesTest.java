// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static dev.almadia.broker.routing.ReplicaSweep.ROTATED_PER_TURN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metrics.Defects;
import dev.almadia.raft.core.InvariantViolation;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.shard.GroupView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The contract of {@link LeaderDuties}, in virtual time. */
class LeaderDutiesTest {
  private static final long TURN_MS = 1_000;

  /** A rotation over the replicas of {@link #leadManyAsleep} takes so many turns. */
  private static final int ROTATION_TURNS = 5;

  private final Table replicas = new Table();
  private final VirtualTimers timers = new VirtualTimers();
  private final Recorder owner = new Recorder();
  private boolean isStopping;
  private boolean reachesFloor = true;
  private final LeaderDuties<Recorder.Duty> duties =
      new LeaderDuties<>(replicas, () -> isStopping, () -> reachesFloor, timers, owner);

  @BeforeEach
  void start() {
    duties.start();
  }

  @Test
  void opensOneDutyForEachConfirmedLeaderAndTerm() {
    lead(1, 7);
    replicas.put(2, Role.FOLLOWER, 7, false);
    replicas.put(3, Role.LEADER, 7, false);

    assertThat(turn()).containsExactly("open 1@7", "turn 1@7");
    assertThat(turn()).containsExactly("turn 1@7");

    lead(3, 7);
    assertThat(turn()).containsExactly("turn 1@7", "open 3@7", "turn 3@7");
  }

  @Test
  void asksAgainForADutyThatTheOwnerDidNotOpen() {
    lead(1, 7);
    owner.opens = false;
    assertThat(turn()).isEmpty();

    owner.opens = true;
    assertThat(turn()).containsExactly("open 1@7", "turn 1@7");
  }

  @Test
  void opensNoDutyBelowTheFloor() {
    lead(1, 7);
    reachesFloor = false;
    assertThat(turn()).isEmpty();
    assertThat(duties.find(1)).isNull();

    reachesFloor = true;
    assertThat(turn()).containsExactly("open 1@7", "turn 1@7");
  }

  @Test
  void eachOwnerHasItsOwnExecutorAndInterval() {
    lead(1, 7);
    VirtualTimers otherTimers = new VirtualTimers();
    Recorder other = new Recorder();
    other.intervalMs = 200;
    new LeaderDuties<>(replicas, () -> false, () -> true, otherTimers, other).start();

    timers.advance(TURN_MS - 1);
    otherTimers.advance(400);

    assertThat(owner.events).isEmpty();
    assertThat(other.events).containsExactly("open 1@7", "turn 1@7", "turn 1@7");
  }

  @Test
  void aTurnSetsThePauseBeforeTheNextOne() {
    lead(1, 7);
    owner.atEnd = () -> owner.intervalMs = TURN_MS / 2;
    turn();

    assertThat(turn()).containsExactly("turn 1@7", "turn 1@7");
  }

  @Test
  void closesADutyOnceWhenItsReplicaStepsDown() {
    lead(1, 7);
    turn();

    replicas.put(1, Role.FOLLOWER, 7, false);

    assertThat(turn()).containsExactly("close 1@7");
    assertThat(turn()).isEmpty();
  }

  @Test
  void closesTheDutyOfTheLastTermBeforeItOpensTheNext() {
    lead(1, 7);
    turn();

    lead(1, 9);

    assertThat(turn()).containsExactly("close 1@7", "open 1@9", "turn 1@9");
  }

  @Test
  void closesADutyOnceWhenItsReplicaGoes() {
    lead(1, 7);
    turn();

    replicas.remove(1);

    assertThat(turn()).containsExactly("close 1@7");
    assertThat(turn()).isEmpty();
  }

  @Test
  void closesTheDutyOfASleepingReplicaThatGoesWithinARotation() {
    leadManyAsleep(ROTATION_TURNS);
    turns(ROTATION_TURNS);

    replicas.remove(1);

    assertThat(turns(ROTATION_TURNS)).containsOnlyOnce("close 1@7");
    assertThat(turns(2 * ROTATION_TURNS)).doesNotContain("close 1@7");
  }

  @Test
  void closesAllDutiesOnceWhenTheBrokerStops() {
    lead(1, 7);
    lead(2, 7);
    turn();

    isStopping = true;

    assertThat(turn()).containsExactly("close 1@7", "close 2@7");
    assertThat(timers.isIdle()).isTrue();
    duties.close();
    assertThat(duties.find(1)).isNull();
    assertThat(turn()).isEmpty();
  }

  @Test
  void closesAllDutiesAfterTheExecutorHasEnded() {
    lead(1, 7);
    lead(2, 7);
    turn();
    owner.failing.add("close 1@7");

    timers.shutdown();
    duties.close();

    assertThat(turn()).containsExactly("close 1@7", "close 2@7");
  }

  @Test
  void takesNoTurnAfterItIsClosed() {
    lead(1, 7);

    duties.close();

    assertThat(turn()).isEmpty();
    assertThat(timers.isIdle()).isTrue();
  }

  @Test
  void visitsASleepingDutyInEachTurnWhileItHasWork() {
    leadManyAsleep(ROTATION_TURNS);
    owner.working.add(1L);
    turn();

    assertThat(turn()).contains("turn 1@7");
    owner.working.clear();
    assertThat(turn()).contains("turn 1@7");
    assertThat(turn()).doesNotContain("turn 1@7");
  }

  @Test
  void visitsAReplicaInEachTurnWhileItIsAwake() {
    leadManyAsleep(ROTATION_TURNS);
    lead(1, 7);

    for (int i = 0; i < ROTATION_TURNS; i++) {
      assertThat(turn()).containsOnlyOnce("turn 1@7");
    }
  }

  @Test
  void aTurnVisitsNoMoreAmong50000SleepingReplicasThanAmong1000() {
    int turns = 50;
    leadManyAsleep(turns);
    Set<Long> visited = new HashSet<>();

    for (int i = 0; i < turns; i++) {
      replicas.viewsRead = 0;
      turn();
      assertThat(owner.visited).hasSize(ROTATED_PER_TURN);
      // Only the first turn of a rotation lists the replicas.
      assertThat(replicas.viewsRead).isEqualTo((i == 0 ? turns + 1 : 1) * ROTATED_PER_TURN);
      visited.addAll(owner.visited);
    }

    assertThat(visited).hasSize(turns * ROTATED_PER_TURN);
  }

  @Test
  void showsTheOwnerFollowersToo() {
    lead(1, 7);
    replicas.put(2, Role.FOLLOWER, 7, false);

    turn();

    assertThat(owner.visited).containsExactly(1L, 2L);
  }

  @Test
  void visitsASleepingFollowerOnceWhenTheOwnerAsks() {
    leadManyAsleep(ROTATION_TURNS);
    replicas.put(1, Role.FOLLOWER, 7, false);
    replicas.awake.clear();
    turn();

    duties.visitNext(List.of(1L));

    turn();
    assertThat(owner.visited).contains(1L);
    turn();
    assertThat(owner.visited).doesNotContain(1L);
  }

  @Test
  void aSkippedTurnForgetsNoWork() {
    leadManyAsleep(ROTATION_TURNS);
    owner.working.add(1L);
    turn();

    owner.begins = false;
    assertThat(turn()).isEmpty();

    owner.begins = true;
    assertThat(turn()).contains("turn 1@7");
  }

  @Test
  void findsTheDutyThatTheNextTurnVisits() {
    leadManyAsleep(ROTATION_TURNS);
    long last = ROTATION_TURNS * ROTATED_PER_TURN;

    Recorder.Duty found = duties.find(last);

    assertThat(duties.find(last)).isNotNull().isSameAs(found);
    assertThat(turn()).containsOnlyOnce("open " + last + "@7", "turn " + last + "@7");
  }

  @Test
  void findsNoDutyOfATermThatIsOver() {
    lead(1, 7);
    turn();

    replicas.put(1, Role.FOLLOWER, 8, false);

    assertThat(duties.find(1)).isNull();
    assertThat(turn()).containsExactly("close 1@7");
  }

  @Test
  void reportsEachExceptionOfADutyAndGivesTheOthersTheirTurn() {
    lead(3, 6);
    turn();
    List.of(1, 2, 3, 4).forEach(id -> lead(id, 7));
    owner.failing.addAll(List.of("open 1@7", "turn 2@7", "close 3@6"));

    assertThat(turn()).containsOnlyOnce("close 3@6", "turn 3@7", "turn 4@7");

    assertThat(timers.incidents)
        .extracting(Defects.Incident::cause)
        .extracting(thrown -> thrown.getMessage() + ": " + thrown.getCause().getMessage())
        .containsExactly(
            "A duty of Raft group 1 failed: open 1@7",
            "A duty of Raft group 2 failed: turn 2@7",
            "A duty of Raft group 3 failed: close 3@6");
  }

  @Test
  void visitsAFailedDutyAgainEvenIfItSleeps() {
    leadManyAsleep(ROTATION_TURNS);
    owner.failing.add("turn 1@7");
    turn();

    assertThat(turn()).contains("turn 1@7").doesNotContain("open 1@7");
  }

  @Test
  void turnsGoOnAfterAnExceptionOfTheOwner() {
    lead(1, 7);
    owner.atEnd =
        () -> {
          throw new IllegalStateException("a defect");
        };
    turn();

    assertThat(timers.incidents).hasSize(1);
    assertThat(turn()).containsExactly("turn 1@7");
  }

  @Test
  void aViolationIsFatal() {
    var violation = new InvariantViolation("a broken invariant");
    owner.atEnd =
        () -> {
          throw violation;
        };

    turn();

    assertThat(timers.fatal).containsExactly(violation);
  }

  private void lead(long raftGroupId, long term) {
    replicas.put(raftGroupId, Role.LEADER, term, true);
  }

  /** The first turn of each rotation visits Raft group 1. */
  private void leadManyAsleep(int rotationTurns) {
    for (int id = 1; id <= rotationTurns * ROTATED_PER_TURN; id++) {
      lead(id, 7);
    }
    replicas.awake.clear();
  }

  private List<String> turn() {
    return turns(1);
  }

  /** Lets the time of some turns pass, and returns the events since the last call. */
  private List<String> turns(int count) {
    timers.advance(count * TURN_MS);
    List<String> events = List.copyOf(owner.events);
    owner.events.clear();
    return events;
  }

  /** Replicas whose states the test sets. A change wakes the replica. */
  private static final class Table implements Replicas {
    final Map<Long, GroupView> views = new TreeMap<>();
    final Set<Long> awake = new TreeSet<>();
    int viewsRead;

    void put(long id, Role role, long term, boolean confirmed) {
      views.put(
          id,
          new GroupView(
              id,
              1,
              role,
              term,
              1,
              confirmed,
              GroupConfig.UNKNOWN,
              0,
              1,
              0,
              0,
              0,
              0,
              0,
              0,
              0,
              List.of()));
      awake.add(id);
    }

    void remove(long id) {
      views.remove(id);
      awake.remove(id);
    }

    @Override
    public List<GroupView> views() {
      viewsRead += views.size();
      return List.copyOf(views.values());
    }

    @Override
    public List<Long> awake() {
      return List.copyOf(awake);
    }

    @Override
    public GroupView view(long raftGroupId) {
      viewsRead++;
      return views.get(raftGroupId);
    }
  }

  /** Records each call of its duties, such as "turn 1@7" for Raft group 1 in term 7. */
  private static final class Recorder implements LeaderDuties.Owner<Recorder.Duty> {
    final List<String> events = new ArrayList<>();
    final Set<String> failing = new HashSet<>();
    final Set<Long> working = new HashSet<>();
    List<Long> visited = List.of();
    long intervalMs = TURN_MS;
    boolean opens = true;
    boolean begins = true;
    Runnable atEnd = () -> {};

    @Override
    public long intervalMs() {
      return intervalMs;
    }

    @Override
    public Duty open(GroupView view) {
      return opens ? new Duty(view) : null;
    }

    @Override
    public boolean beginTurn() {
      return begins;
    }

    @Override
    public void endTurn(List<GroupView> views) {
      visited = views.stream().map(GroupView::groupId).toList();
      atEnd.run();
    }

    private final class Duty implements LeaderDuties.Duty {
      private final GroupView first;

      Duty(GroupView first) {
        this.first = first;
        record("open", first);
      }

      @Override
      public void turn(GroupView view) {
        record("turn", view);
      }

      @Override
      public boolean hasWork() {
        return working.contains(first.groupId());
      }

      @Override
      public void close() {
        record("close", first);
      }

      private void record(String call, GroupView view) {
        String event = call + " " + view.groupId() + "@" + view.term();
        events.add(event);
        if (failing.contains(event)) {
          throw new IllegalStateException(event);
        }
      }
    }
  }
}
