// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import static dev.almadia.v1.SettleAction.SETTLE_ACTION_ACCEPT;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_REJECT;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Header;
import dev.almadia.v1.JobChange;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.Record;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.Settlement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Jobs that wait for a time, while open rows are scarce. */
class ParkingTest extends QueueSteps {
  private static final long TOMORROW_MS = 86_400_000;

  ParkingTest() {
    config.setScheduled(true).setMaxOpen(1).setLeaseMs(3_600_000);
  }

  @Test
  void jobsOfTomorrowHoldUpNoJobOfTodayAndStillCount() {
    config.setMaxOpen(10);
    for (int i = 0; i < 1_000; i++) {
      schedule("a", TOMORROW_MS + i);
    }
    produce("today");

    assertThat(acceptAll()).containsExactly(1_000L);
    QueueStats stats = stats();
    assertThat(List.of(stats.getBacklog(), stats.getWaiting())).containsOnly(1_000L);
    assertThat(stats.getOpenLimitAdvice()).isEmpty();
    assertThat(applied().rowCount()).as("half of max_open is free").isLessThanOrEqualTo(5);
    assertThat(applied().oldestOffset()).isZero();
  }

  @Test
  void aParkedJobRunsAtItsTimeAfterAFailover() {
    schedule("a", 500);
    schedule("b", 300);
    assertThat(acceptAll()).isEmpty();
    failOver();

    nowMs = 299;
    assertThat(acceptAll()).isEmpty();
    assertThat(quietMs()).isEqualTo(1);
    nowMs = 300;
    assertThat(acceptAll()).containsExactly(1L);
    assertThat(applied().oldestOffset()).isZero();
    nowMs = 500;
    assertThat(acceptAll()).containsExactly(0L);
    assertThat(applied().parkedBytes() + leader.parkedBytes()).isZero();
  }

  @Test
  void aBackOffKeepsItsDeliveriesItsAgeAndItsLateAccept() {
    produce("a", "b", "c");
    LeasedRecord late = receive(1).get(0);
    settle(late, SETTLE_ACTION_RELEASE);
    settle(receive(1).get(0), SETTLE_ACTION_RELEASE);
    assertThat(acceptAll()).containsExactly(2L);
    failOver();

    List<Long> due = step(draft -> new JobListing(draft.queue, draft.facts).firstDue(1));
    assertThat(due).containsExactly(0L);
    assertThat(settle(late, SETTLE_ACTION_RELEASE)).isEqualTo("DUPLICATE");
    assertThat(settle(late, SETTLE_ACTION_ACCEPT)).isEqualTo("APPLIED");
    nowMs += 2_000;
    assertThat(receive(9)).extracting(LeasedRecord::getDeliveryCount).containsExactly(2);
    assertThat(stats().getBacklog()).isEqualTo(1);
  }

  @Test
  void aKeyWaitsBehindItsParkedJobWhileOtherKeysGoOn() {
    config.setKeyOrder(true);
    schedule("a", 500);
    produce("a", "a", "b");
    assertThat(acceptAll()).containsExactly(3L);
    failOver();
    produce("a");
    assertThat(acceptAll()).isEmpty();
    assertThat(list(ListJobsRequest.newBuilder()))
        .extracting(job -> job.getState().name().replace("JOB_STATE_", ""))
        .containsExactly("DELAYED", "BEHIND_KEY", "BEHIND_KEY", "BEHIND_KEY");

    nowMs = 500;
    assertThat(acceptAll()).containsExactly(0L, 1L, 2L, 4L);
  }

  @Test
  void anOperatorReleasesOrRejectsAParkedJobAndFreesItsKey() {
    config.setKeyOrder(true);
    List.of("a", "b").forEach(key -> schedule(key, TOMORROW_MS));
    produce("a", "b");
    acceptAll();

    assertThat(change(0, JobChange.JOB_CHANGE_RELEASE)).isEqualTo("JOB_STATE_DELAYED");
    assertThat(acceptAll()).containsExactly(0L, 2L);
    assertThat(change(1, JobChange.JOB_CHANGE_REJECT)).isEqualTo("JOB_STATE_DELAYED");
    assertThat(acceptAll()).containsExactly(3L);
  }

  @Test
  void aParkedJobTakesNoRowBeyondMaxOpen() {
    config.setDeadLetterTopic("dead");
    produce("a", "b");
    LeasedRecord late = receive(1).get(0);
    settle(late, SETTLE_ACTION_RELEASE);
    receive(1);

    assertThat(settle(late, SETTLE_ACTION_REJECT)).isEqualTo("expired");
    assertThat(settle(late, SETTLE_ACTION_ACCEPT, TRANSACTION)).isEqualTo("expired");
    assertThat(change(0, JobChange.JOB_CHANGE_REJECT)).contains("max_open is full");
    RedriveOutcome redriven = step(draft -> draft.redrive(0, 0));
    assertThat(redriven).isEqualTo(RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED);
  }

  @Test
  void trimmedParkedJobsCountAsLostOverSeveralSteps() {
    for (int i = 0; i < 15_001; i++) {
      schedule("a", TOMORROW_MS);
    }
    receive(1);
    assertThat(leader.nextOffset()).as("one call passes no more").isEqualTo(10_000);
    receive(1);
    startOffset = 15_000;

    assertThat(stats().getLost()).isEqualTo(10_000);
    assertThat(quietMs()).isZero();
    assertThat(stats().getLost()).isEqualTo(15_000);
    assertThat(applied().oldestOffset()).isEqualTo(15_000);
  }

  @Test
  void parkedOffsetsThatAnUnsafeRecoveryGivesOutAgainAreForgotten() {
    schedule("a", TOMORROW_MS);
    schedule("b", TOMORROW_MS);
    acceptAll();
    table.reached(index, 1);
    log.remove(1L);
    produce("new");
    leader = null;

    assertThat(acceptAll()).containsExactly(1L);
    assertThat(stats().getBacklog()).isEqualTo(1);
  }

  @Test
  void aFullParkingStopsTheCursorAndSaysWhy() {
    parkedMax = 2;
    List.of("a", "b").forEach(key -> schedule(key, 500));
    produce("c");

    assertThat(acceptAll()).isEmpty();
    assertThat(stats().getOpenLimitAdvice()).contains("2 records that wait for a time", "memory");
    nowMs = 500;
    assertThat(acceptAll()).containsExactly(0L, 1L, 2L);
  }

  @Test
  void nothingIsParkedBeforeTheUpgrade() {
    isUpgraded = false;
    schedule("a", TOMORROW_MS);
    produce("b");
    assertThat(acceptAll()).isEmpty();
    assertThat(stats().getOpenLimitAdvice()).contains("scheduled time delays 1");

    isUpgraded = true;
    assertThat(acceptAll()).containsExactly(1L);
  }

  /** The model knows only when each unfinished job is due. */
  @ParameterizedTest
  @ValueSource(ints = {1, 4, 50})
  void exactlyTheDueJobsRunInTheOrderOfTheirKeys(int openMax) {
    config.setKeyOrder(true).setMaxOpen(openMax);
    Random random = new Random(openMax);
    NavigableMap<Long, Long> dueMs = new TreeMap<>();
    for (int round = 0; round < 300; round++) {
      for (int i = round < 150 ? 6 : 0; i > 0; i--) {
        long atMs = random.nextInt(3) == 0 ? nowMs + random.nextInt(900) : 0;
        dueMs.put((long) log.size(), atMs);
        schedule("key-" + random.nextInt(200), atMs);
      }
      for (List<LeasedRecord> got; !(got = receiveUntilQuiet()).isEmpty(); ) {
        for (LeasedRecord one : got) {
          assertThat(runnable(dueMs)).contains(one.getOffset());
          if (round < 200 && random.nextInt(4) == 0) {
            int delayMs = 1 + random.nextInt(200);
            settleWith(
                one,
                Settlement.newBuilder().setAction(SETTLE_ACTION_RELEASE).setDelayMs(delayMs),
                null);
            dueMs.put(one.getOffset(), nowMs + delayMs + 1);
          } else {
            settle(one, SETTLE_ACTION_ACCEPT);
            dueMs.remove(one.getOffset());
          }
        }
      }
      assertThat(runnable(dueMs)).isEmpty();
      assertThat(stats().getBacklog()).isEqualTo(dueMs.size());
      assertThat(applied().rowCount()).isLessThanOrEqualTo(openMax);
      assertThat(applied().oldestOffset())
          .isEqualTo(dueMs.isEmpty() ? log.size() : dueMs.firstKey());
      if (random.nextInt(20) == 0) {
        failOver();
      }
      nowMs += 10;
    }
    assertThat(dueMs).isEmpty();
  }

  private List<Long> runnable(NavigableMap<Long, Long> dueMs) {
    Map<String, Long> oldest = new TreeMap<>();
    dueMs
        .keySet()
        .forEach(offset ->
            oldest.putIfAbsent(log.get(offset).getRecord().getKey().toStringUtf8(), offset));
    return oldest.values().stream().filter(offset -> dueMs.get(offset) <= nowMs).toList();
  }

  private void schedule(String key, long atMs) {
    append(
        Record.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .addHeaders(
                Header.newBuilder()
                    .setKey("almadia-deliver-at")
                    .setValue(ByteString.copyFromUtf8(Long.toString(atMs)))));
  }

  /** Takes further steps while they are due, as a lane does. */
  private List<LeasedRecord> receiveUntilQuiet() {
    List<LeasedRecord> got = receive(9);
    for (int steps = 0; got.isEmpty() && quietMs() <= 0; steps++) {
      assertThat(steps).as("steps without a pause").isLessThan(9);
      got = receive(9);
    }
    return got;
  }

  private List<Long> acceptAll() {
    List<Long> offsets = new ArrayList<>();
    for (List<LeasedRecord> got; !(got = receiveUntilQuiet()).isEmpty(); ) {
      for (LeasedRecord one : got) {
        settle(one, SETTLE_ACTION_ACCEPT);
        offsets.add(one.getOffset());
      }
    }
    return offsets;
  }

  private long quietMs() {
    return step(draft -> draft.queue.quietMs(draft.facts, applied()));
  }

  private QueueState applied() {
    return table.queues().get(7L);
  }
}
