// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import static dev.almadia.v1.SettleAction.SETTLE_ACTION_ACCEPT;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_REJECT;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_RELEASE;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_RENEW;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_RETURN;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.HeldRow;
import dev.almadia.internal.v1.Release;
import dev.almadia.v1.Header;
import dev.almadia.v1.JobChange;
import dev.almadia.v1.JobState;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.OpenJob;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.Settlement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules of one queue in one partition, in virtual time. */
class StepDraftTest extends QueueSteps {
  @Test
  void aLeaseLastsItsWholePeriodFromEachRenewal() {
    produce("a");
    LeasedRecord first = receive(1).get(0);
    nowMs += 900;
    assertThat(settle(first, SETTLE_ACTION_RENEW)).isEqualTo("APPLIED");

    assertThat(offsetsAfter(1_000)).isEmpty();
    assertThat(offsetsAfter(1)).containsExactly(0L);
    assertThat(settle(first, SETTLE_ACTION_ACCEPT)).isEqualTo("expired");
  }

  @Test
  void aNewLeaderGivesALeaseItsOwnPeriodAgain() {
    config.setLeaseMs(5_000);
    produce("a");
    receive(1);
    config.setLeaseMs(1_000);
    table.restore(table.state());
    leader = null;

    assertThat(offsetsAfter(4_000)).isEmpty();
    assertThat(offsetsAfter(5_000)).isEmpty();
    assertThat(offsetsAfter(1)).containsExactly(0L);
  }

  @Test
  void aLateAcceptCountsOnceUntilTheNextLease() {
    produce("a");
    LeasedRecord late = receive(1).get(0);
    nowMs += 2_000;
    assertThat(stats().getWaiting()).isEqualTo(1);

    assertThat(settle(late, SETTLE_ACTION_RENEW)).isEqualTo("expired");
    assertThat(settle(late, SETTLE_ACTION_ACCEPT)).isEqualTo("APPLIED");
    assertThat(settle(late, SETTLE_ACTION_ACCEPT)).isEqualTo("DUPLICATE");
    assertThat(settle(late, SETTLE_ACTION_RELEASE)).isEqualTo("finished");
    assertThat(stats()).isEqualTo(QueueStats.newBuilder().setDeliveries(1).setAccepted(1).build());
  }

  @Test
  void theBackOffDoublesUpToItsLimit() {
    config.setBackoffMinMs(100).setBackoffMaxMs(500);
    produce("a");
    for (int leastMs : new int[] {100, 200, 400, 500, 500}) {
      settle(receive(1).get(0), SETTLE_ACTION_RELEASE);
      assertThat(offsetsAfter(leastMs)).isEmpty();
      nowMs += Math.min(500 - leastMs, leastMs / 4) + 1;
    }
    assertThat(receive(1).get(0).getDeliveryCount()).isEqualTo(6);
  }

  @Test
  void aReturnedDeliveryDoesNotCountEvenIfItIsReturnedTwice() {
    produce("a");
    LeasedRecord first = receive(1).get(0);
    settle(first, SETTLE_ACTION_RETURN);
    settle(first, SETTLE_ACTION_RETURN);

    assertThat(receive(1).get(0).getDeliveryCount()).isEqualTo(1);
  }

  @Test
  void theLastDeliveryAfterAnExpiryComesAloneAndIsThenDiscarded() {
    config.setMaxDeliveries(2);
    produce("a", "b");
    receive(2);
    produce("c");

    assertThat(offsetsAfter(1_001)).containsExactly(0L);
    assertThat(offsetsAfter(1_001)).containsExactly(1L);
    assertThat(stats().getDiscarded()).isEqualTo(1);
  }

  @Test
  void aKeyWaitsDuringTheBackOffOfItsOldestRecord() {
    config.setKeyOrder(true);
    produce("a", "a", "b");
    settle(receive(1).get(0), SETTLE_ACTION_RELEASE);

    assertThat(offsetsAfter(0)).containsExactly(2L);
  }

  @Test
  void aBusyKeyThatFillsMaxOpenIsNamed() {
    config.setKeyOrder(true).setMaxOpen(4);
    produce("b", "a", "a", "a", "a", "c");
    settle(receive(9).get(0), SETTLE_ACTION_ACCEPT);

    assertThat(offsetsAfter(0)).isEmpty();
    assertThat(stats().getOpenLimitAdvice())
        .contains("4 of 4", "the key at offset 1 has 4", "more keys");
  }

  @Test
  void scheduledRecordsWaitAndAnUnreadableTimeIsNotGuessed() {
    config.setScheduled(true);
    for (String time : List.of("tomorrow", "501")) {
      append(
          Record.newBuilder()
              .addHeaders(
                  Header.newBuilder()
                      .setKey("almadia-deliver-at")
                      .setValue(ByteString.copyFromUtf8(time))));
    }

    assertThat(offsetsAfter(499)).isEmpty();
    assertThat(stats().getDiscarded()).isEqualTo(1);
    assertThat(offsetsAfter(1)).containsExactly(1L);
  }

  @Test
  void recordsThatWereGivenUpCountAsLostWhetherOpenOrNot() {
    produce("a", "b", "c", "d");
    assertThat(receive(1)).hasSize(1);
    List.of(0L, 1L, 2L).forEach(offset -> log.put(offset, Leasing.lostBefore(3)));

    assertThat(offsetsAfter(1_001)).containsExactly(3L);
    assertThat(stats().getLost()).isEqualTo(3);
  }

  @Test
  void aCopiedQueueCountsLossesOnlyFromItsPromotion() {
    produce("a", "b", "c", "d");
    topicConfig.getMirroredFromBuilder().setRevision(1);
    startOffset = 2;
    assertThat(stats().getLost()).isZero();

    topicConfig.getMirroredFromBuilder().setPromoted(true);
    startOffset = 3;
    assertThat(stats().getLost()).isEqualTo(1);
  }

  @Test
  void aTrimLosesOnlyWhatNoWorkerAccepts() {
    produce("a", "b", "c", "d");
    LeasedRecord kept = receive(2).get(0);
    startOffset = 3;
    assertThat(stats().getLost()).isEqualTo(1);
    settle(kept, SETTLE_ACTION_ACCEPT);

    assertThat(offsetsAfter(1_001)).containsExactly(3L);
    assertThat(stats().getLost()).isEqualTo(2);
  }

  @Test
  void emptyOffsetsAreFinished() {
    produce("a", "b", "c", "d");
    receive(1);
    log.headMap(3L).clear();

    assertThat(offsetsAfter(1_001)).containsExactly(3L);
    assertThat(stats().getBacklog()).isEqualTo(1);
  }

  @Test
  void aCommitFinishesOnlyTheHeldRecordsThatItNames() {
    produce("a", "b");
    List<LeasedRecord> both = receive(2);
    both.forEach(one -> settle(one, SETTLE_ACTION_ACCEPT, TRANSACTION));
    assertThat(offsetsAfter(9_000)).isEmpty();
    assertThat(settle(both.get(0), SETTLE_ACTION_RELEASE)).isEqualTo("held");
    table.restore(table.state());

    table.reached(++index, 2);
    table.release(
        Release.newBuilder()
            .addParts(
                DecisionPart.newBuilder()
                    .setId(TRANSACTION.getId())
                    .addHeld(HeldRow.newBuilder().setQueueId(7)))
            .build());

    assertThat(offsetsAfter(0)).containsExactly(1L);
    assertThat(settle(both.get(0), SETTLE_ACTION_ACCEPT, TRANSACTION)).isEqualTo("finished");
  }

  @Test
  void offsetsThatAnUnsafeRecoveryGivesOutAgainAreDelivered() {
    produce("a", "b");
    receive(2).forEach(one -> settle(one, SETTLE_ACTION_ACCEPT));
    table.reached(index, 1);
    leader = null;

    assertThat(offsetsAfter(0)).containsExactly(1L);
  }

  @Test
  void aPostponedDeliveryDoesNotCountEvenIfItIsTheLast() {
    config.setMaxDeliveries(1);
    produce("a");
    LeasedRecord first = receive(1).get(0);
    Settlement.Builder later =
        Settlement.newBuilder().setAction(SettleAction.SETTLE_ACTION_POSTPONE).setDelayMs(500);
    assertThat(settleWith(first, later, null)).isEqualTo("APPLIED");
    assertThat(settleWith(first, later, null)).isEqualTo("DUPLICATE");
    assertThat(offsetsAfter(500)).isEmpty();
    nowMs++;
    assertThat(receive(1).get(0).getDeliveryCount()).isEqualTo(1);
    assertThat(stats().getDeliveries()).isEqualTo(1);
  }

  @Test
  void aFirstDeliveryIsNeverALastOne() {
    config.setMaxDeliveries(1);
    produce("a", "b");
    assertThat(List.of(ask("one", true), ask("one", true))).containsExactly("0", "1");
  }

  @Test
  void withOneAttemptACallGetsManyRecords() {
    config.setMaxDeliveries(1);
    produce("a", "b", "c");
    assertThat(offsetsAfter(0)).containsExactly(0L, 1L, 2L);
  }

  @Test
  void theLastDeliveriesOfReleasedRecordsGoTogetherToABusyWorker() {
    config.setMaxDeliveries(2).setBackoffMaxMs(0);
    produce("a", "b");
    receive(2).forEach(one -> settle(one, SETTLE_ACTION_RELEASE));

    assertThat(receive(ReceiveRequest.newBuilder().setMaxRecords(9).setBusy(true)).getRecordsList())
        .hasSize(2)
        .allMatch(one -> one.getLastDelivery() && !one.getIsolated());
  }

  @Test
  void anExpiryIsRememberedThroughReleasesAndFailovers() {
    config.setMaxDeliveries(3).setBackoffMaxMs(0);
    produce("a");
    receive(1);
    nowMs += 1_001;
    LeasedRecord second = receive(1).get(0);
    assertThat(second.getIsolated()).isFalse();
    settle(second, SETTLE_ACTION_RELEASE);
    failOver();

    assertThat(ask("one", false)).isEqualTo("0 isolated");
  }

  @Test
  void onlyARepeatedExpiryWaitsForTheRestOfItsBackOff() {
    config.setBackoffMinMs(2_000);
    produce("a");
    receive(1);

    assertThat(offsetsAfter(1_001)).containsExactly(0L);
    assertThat(offsetsAfter(1_001)).isEmpty();
    assertThat(offsetsAfter(3_000)).isEmpty();
    assertThat(offsetsAfter(1)).containsExactly(0L);
  }

  @Test
  void beforeTheUpgradeOnlyTheLeaderKnowsOfAnExpiry() {
    isUpgraded = false;
    crashOnce();

    assertThat(ask("one", false)).isEqualTo("0 isolated");
    assertThat(table.state().getSteps(0).getRuns(0).getHasExpired()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theDefaultRetriesOutlastAnOutageOf15Minutes(boolean workersCrash) {
    config.clearLeaseMs().setDeadLetterTopic("dead").setMaxOpen(4);
    produce("a", "b", "c", "d", "e", "f", "g", "h");
    for (; nowMs < 15 * 60_000; nowMs += 500) {
      for (LeasedRecord one : receive(9)) {
        if (!workersCrash) {
          settle(one, SETTLE_ACTION_RELEASE);
        }
      }
    }
    assertThat(stats().getDead()).isZero();
  }

  @Test
  void oneBusyWorkerDrainsAndTheOthersPassTheIsolatedRecord() {
    crashOnce();
    produce("b");
    assertThat(ask("one", true)).isEqualTo("drain");
    assertThat(ask("two", true)).isEqualTo("1");
    assertThat(ask("two", true)).isEmpty();
    assertThat(ask("one", true)).isEqualTo("drain");
    assertThat(ask("three", false)).isEqualTo("0 isolated");
    assertThat(ask("one", true)).isEmpty();
  }

  @Test
  void aDrainedWorkerGetsTheIsolatedRecordBeforeEarlierRecords() {
    config.setMaxDeliveries(2).setBackoffMaxMs(0);
    produce("a", "b");
    settle(receive(2).get(0), SETTLE_ACTION_RETURN);
    nowMs += 1_001;
    assertThat(ask("one", true)).isEqualTo("drain");
    assertThat(ask("one", false)).isEqualTo("1 isolated");
  }

  @Test
  void aSilentDrainingWorkerIsReplaced() {
    crashOnce();
    config.setLeaseMs(60_000);
    ask("one", true);
    nowMs += 3_000;
    assertThat(ask("two", true)).isEmpty();
    nowMs++;
    assertThat(ask("two", true)).isEqualTo("drain");
    assertThat(ask("one", true)).isEmpty();
  }

  @Test
  void aSlowDrainingWorkerIsReplacedByOneThatHasTwiceAsLong() {
    crashOnce();
    ask("one", true);
    nowMs += 1_000;
    assertThat(ask("one", true)).isEqualTo("drain");
    assertThat(ask("two", true)).isEqualTo("drain");
    nowMs += 1_999;
    assertThat(ask("one", true)).isEmpty();
    nowMs++;
    assertThat(ask("one", true)).isEqualTo("drain");
  }

  @Test
  void isolationFollowsTheSettingsOfTheGroup() {
    crashOnce();
    config.setPaused(true);
    assertThat(ask("one", true)).isEmpty();
    config.setPaused(false).setMaxDeliveries(3);
    assertThat(ask("one", true)).isEqualTo("0");
  }

  @Test
  void anExpiryNamesTheWorkerAndKeepsTheEarlierError() {
    config.setDeadLetterTopic("dead");
    failOnce();
    config.setMaxDeliveries(3);
    for (String worker : List.of("one", "two")) {
      ask(worker, false);
      nowMs += 1_001;
      stats();
    }
    assertThat(leader.dead(1).get(0).reason())
        .isEqualTo(
            "The lease of the last delivery expired: worker 'two' crashed, hung or lost its connection. Earlier error: boom");
  }

  @Test
  void aListTellsWhatEachJobWaitsFor() {
    config.setKeyOrder(true).setDeadLetterTopic("dead");
    produce("a", "a", "b", "c", "d", "e");
    List<LeasedRecord> leased = receive(9);
    settle(leased.get(1), SETTLE_ACTION_RELEASE);
    settle(leased.get(2), SETTLE_ACTION_REJECT);
    settle(leased.get(3), SETTLE_ACTION_ACCEPT, TRANSACTION);
    settle(leased.get(4), SETTLE_ACTION_RETURN);
    assertThat(list(ListJobsRequest.newBuilder()))
        .extracting(job -> job.getState().name().replace("JOB_STATE_", ""))
        .containsExactly("LEASED", "BEHIND_KEY", "DELAYED", "DEAD", "IN_TRANSACTION", "READY");
    assertThat(list(ListJobsRequest.newBuilder().setOnlyFailed(true)))
        .extracting(OpenJob::getOffset)
        .containsExactly(2L, 3L);
    assertThat(list(ListJobsRequest.newBuilder().setState(JobState.JOB_STATE_LEASED)))
        .extracting(job -> job.getNextAttemptMs() - job.getLeaseTimeMs())
        .containsExactly(1_001L);
    assertThat(change(1, JobChange.JOB_CHANGE_RELEASE)).contains("another record of its key");
    assertThat(change(3, JobChange.JOB_CHANGE_RELEASE)).contains("is dead");
    assertThat(change(4, JobChange.JOB_CHANGE_REJECT)).contains("held by transaction");
  }

  @Test
  void anOperatorsReleaseEndsALeaseWithoutCountingItOrEndsAWait() {
    produce("a");
    LeasedRecord hung = receive(1).get(0);
    assertThat(change(0, JobChange.JOB_CHANGE_RELEASE)).isEqualTo("JOB_STATE_LEASED");
    assertThat(settle(hung, SETTLE_ACTION_ACCEPT)).isEqualTo("expired");
    settle(receive(1).get(0), SETTLE_ACTION_RELEASE);
    assertThat(change(0, JobChange.JOB_CHANGE_RELEASE)).isEqualTo("JOB_STATE_DELAYED");
    assertThat(receive(1).get(0).getDeliveryCount()).isEqualTo(2);
  }

  @Test
  void anOperatorsRejectSaysWhoItWasAndKeepsTheLastError() {
    config.setDeadLetterTopic("dead");
    failOnce();
    change(0, JobChange.JOB_CHANGE_REJECT);
    change(0, JobChange.JOB_CHANGE_REJECT);
    assertThat(leader.dead(9))
        .extracting(QueueLeader.Dead::reason)
        .containsExactly("Rejected by key:ann. Last error: boom");
  }

  @Test
  void aRecordIsNotDueWhileItIsPostponedOrBehindItsKey() {
    config.setKeyOrder(true);
    produce("a", "a", "b");
    settleWith(
        receive(9).get(0),
        Settlement.newBuilder().setAction(SettleAction.SETTLE_ACTION_POSTPONE).setDelayMs(500),
        null);
    List<Long> due = step(draft -> new JobListing(draft.queue, draft.facts).firstDue(9));
    assertThat(due).containsExactly(2L);
  }

  @Test
  void theOldestNotesGoFirstAndFinishedRecordsLeaveNone() {
    produce("a", "b");
    List<LeasedRecord> both = receive(2);
    both.forEach(one -> settle(one, SETTLE_ACTION_RELEASE));
    leader.notes().trim(leader.notes().bytes() - 1);
    assertThat(list(ListJobsRequest.newBuilder()))
        .extracting(OpenJob::getLastError)
        .containsExactly("", "A worker released the record");
    both.forEach(one -> settle(one, SETTLE_ACTION_ACCEPT));
    assertThat(leader.notes().bytes()).isZero();
  }

  /** Offset 0 is then isolated. */
  private void crashOnce() {
    config.setMaxDeliveries(2);
    produce("a");
    receive(1);
    nowMs += 1_001;
  }

  /** Offset 0 then waits for its last delivery. */
  private void failOnce() {
    config.setMaxDeliveries(2).setBackoffMaxMs(0);
    produce("a");
    settleWith(
        receive(1).get(0),
        Settlement.newBuilder().setAction(SETTLE_ACTION_RELEASE).setReason("boom"),
        null);
  }

  /** Returns the offset and whether it is isolated, "drain", or nothing. */
  private String ask(String worker, boolean isBusy) {
    ReceiveResponse answer =
        receive(ReceiveRequest.newBuilder().setMaxRecords(1).setWorker(worker).setBusy(isBusy));
    if (answer.getRecordsCount() == 0) {
      return answer.getEmptyReason() == QueueEmptyReason.QUEUE_EMPTY_REASON_LAST_DELIVERY
          ? "drain"
          : "";
    }
    return answer.getRecords(0).getOffset()
        + (answer.getRecords(0).getIsolated() ? " isolated" : "");
  }
}
