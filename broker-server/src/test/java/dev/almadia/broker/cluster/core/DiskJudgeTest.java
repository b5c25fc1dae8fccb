// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.cluster.core.DiskJudge.Own;
import dev.almadia.broker.cluster.core.DiskJudge.Peer;
import dev.almadia.broker.cluster.core.DiskJudge.Verdict;
import dev.almadia.raft.core.DiskState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/** Brokers with model disks, whose judges hear each other's reports. */
class DiskJudgeTest {
  private static final long LIMIT_MS = 60_000;

  private final List<Model> brokers = new ArrayList<>();
  private long nowMs;

  /** A broker that begins a sync every second. */
  private final class Model {
    final DiskJudge judge;
    final List<DiskState> states = new ArrayList<>(List.of(DiskState.OK));
    LongSupplier syncMs = () -> 1;
    boolean hangs;
    boolean isFull;
    boolean isSilent;
    boolean hasExited;
    long turnMs;
    long beganMs = -new Random(brokers.size()).nextInt(1_000);
    long needsMs = -1;
    long lastSyncMs;
    long syncs;
    Verdict verdict;

    Model(long limitMs) {
      judge = new DiskJudge(limitMs);
    }

    void turn() {
      if (needsMs < 0 && nowMs - beganMs >= 1_000) {
        beganMs = nowMs;
        needsMs = syncMs.getAsLong();
      } else if (needsMs >= 0 && !hangs && nowMs - beganMs >= needsMs) {
        lastSyncMs = Math.max(needsMs, nowMs - beganMs - DiskJudge.TURN_MS);
        needsMs = -1;
        syncs++;
      }
      Map<Integer, Peer> heard = new TreeMap<>();
      for (Model other : brokers) {
        if (!other.equals(this) && !other.isSilent && other.verdict != null) {
          heard.put(brokers.indexOf(other), new Peer(other.verdict.report()));
        }
      }
      Own own = new Own(needsMs < 0 ? 0 : nowMs - beganMs, lastSyncMs, syncs, isFull);
      verdict = judge.turn(nowMs - turnMs, own, heard, brokers.size() - 1);
      turnMs = nowMs;
      hasExited |= verdict.mustExit();
      if (state() != states.get(states.size() - 1)) {
        states.add(state());
      }
    }

    DiskState state() {
      return verdict.report().state();
    }
  }

  private Model start(int count, long limitMs) {
    brokers.clear();
    for (int i = 0; i < count; i++) {
      brokers.add(new Model(limitMs));
    }
    run(5_000);
    return brokers.get(0);
  }

  private void run(long millis) {
    for (long endMs = nowMs + millis; nowMs < endMs; ) {
      nowMs += DiskJudge.TURN_MS;
      brokers.forEach(Model::turn);
    }
  }

  private void assertNobodyMinded() {
    assertThat(brokers).allMatch(one -> one.states.size() == 1 && !one.hasExited);
  }

  @Test
  void aDiskThatHangsAloneIsStalledWithinFourSecondsAndEndsItsBrokerAtTheLimit() {
    Model first = start(3, LIMIT_MS);
    first.hangs = true;
    run(4_000);
    assertThat(first.state()).isEqualTo(DiskState.STALLED);
    assertThat(brokers.get(1).verdict.disks()).containsEntry(0, DiskState.STALLED);
    run(LIMIT_MS - 5_000);
    assertThat(first.hasExited).isFalse();
    run(3_000);
    assertThat(first.hasExited).isTrue();
  }

  @Test
  void aWaitForSpaceMovesLeadershipsButNeverEndsTheBroker() {
    Model first = start(3, LIMIT_MS);
    first.hangs = true;
    first.isFull = true;

    run(2 * LIMIT_MS);

    assertThat(first.state()).isEqualTo(DiskState.STALLED);
    assertThat(first.hasExited).isFalse();
  }

  @Test
  void withoutALimitTheBrokerStays() {
    Model first = start(3, 0);
    first.hangs = true;
    run(3 * LIMIT_MS);
    assertThat(first.hasExited).isFalse();
  }

  @Test
  void nothingHappensIfAllDisksHangTogether() {
    start(3, LIMIT_MS);
    brokers.forEach(one -> one.hangs = true);
    run(3 * LIMIT_MS);
    assertNobodyMinded();
  }

  @Test
  void theLastDiskToReturnFromACommonStallGetsTime() {
    Model first = start(3, LIMIT_MS);
    brokers.forEach(one -> one.hangs = true);
    run(2 * LIMIT_MS);
    brokers.forEach(one -> one.hangs = one.equals(first));
    run(LIMIT_MS / 2 - 1_000);
    assertThat(first.hasExited).isFalse();
  }

  @Test
  void nobodyExitsIfTheOtherDisksFollowIntoTheStall() {
    Model first = start(3, LIMIT_MS);
    first.hangs = true;
    run(LIMIT_MS - 10_000);
    brokers.forEach(one -> one.hangs = true);
    run(2 * LIMIT_MS);
    assertThat(brokers).noneMatch(one -> one.hasExited);
  }

  @Test
  void aStalledBrokerDoesNotRelyOnAPeerThatWaitsToo() {
    Model first = start(3, LIMIT_MS);
    first.hangs = true;
    brokers.get(1).hangs = true;
    run(2 * LIMIT_MS);
    assertThat(first.verdict.disks()).isEqualTo(Map.of(1, DiskState.STALLED, 2, DiskState.OK));
    assertThat(first.hasExited).isFalse();
  }

  @Test
  void aBrokerThatIsAloneOrHearsNobodyWaits() {
    for (int count : List.of(1, 3)) {
      start(count, LIMIT_MS).hangs = true;
      brokers.forEach(one -> one.isSilent = true);
      run(2 * LIMIT_MS);
      assertNobodyMinded();
    }
  }

  @Test
  void aPauseOfTheProcessIsNoStall() {
    Model first = start(3, LIMIT_MS);
    first.hangs = true;
    run(1_200);
    brokers.remove(first);
    run(2 * LIMIT_MS);
    brokers.add(0, first);
    run(400);
    first.hangs = false;
    run(LIMIT_MS);
    assertNobodyMinded();
  }

  @Test
  void disksThatAreAllSlowAreNotMinded() {
    Random random = new Random(1);
    for (int meanMs : List.of(300, 1_000, 3_000, 8_000)) {
      start(3, LIMIT_MS);
      brokers.forEach(one -> one.syncMs = () -> meanMs / 2 + random.nextInt(meanMs));
      run(600_000);
      assertNobodyMinded();
    }
  }

  @Test
  void aSlowDiskChangesItsStateOnceEachWayHoweverItVaries() {
    Random random = new Random(1);
    Model first = start(3, LIMIT_MS);
    first.syncMs = () -> random.nextInt(1_200);
    run(600_000);
    first.syncMs = () -> 1;
    run(30_000);
    assertThat(first.states)
        .containsExactly(DiskState.OK, DiskState.SLOW, DiskState.RECOVERING, DiskState.OK);
  }

  @Test
  void aDiskThatNeedsSecondsForEachSyncStaysStalled() {
    Model first = start(3, LIMIT_MS);
    first.syncMs = () -> 4_000;
    run(2 * LIMIT_MS);
    assertThat(first.states).containsExactly(DiskState.OK, DiskState.STALLED);
    assertThat(first.hasExited).isFalse();
  }

  @Test
  void eachRelapseDoublesTheTimeWithoutLeaderships() {
    Model first = start(3, LIMIT_MS);
    for (long holdMs : List.of(15_000L, 30_000L, 60_000L)) {
      first.hangs = true;
      run(5_000);
      first.hangs = false;
      run(holdMs);
      assertThat(first.state()).isEqualTo(DiskState.RECOVERING);
      run(2_000);
      assertThat(first.state()).isEqualTo(DiskState.OK);
    }
  }
}
