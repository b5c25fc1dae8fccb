// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import static dev.almadia.v1.SettleAction.SETTLE_ACTION_ACCEPT;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_REJECT;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.JobChange;
import dev.almadia.v1.JobState;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.OpenJob;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.RedriveOutcome;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The dead jobs of a share group without a dead-letter topic. */
class KeptRowsTest extends QueueSteps {
  @BeforeEach
  void beAShareGroup() {
    config.setFollowsSubscriptions(true).setMaxDeliveries(1).setMaxOpen(2);
  }

  private void fail(int jobs) {
    for (int i = 0; i < jobs; i++) {
      settle(receive(1).getFirst(), SETTLE_ACTION_RELEASE);
    }
  }

  private List<Long> kept() {
    return list(ListJobsRequest.newBuilder().setState(JobState.JOB_STATE_DEAD)).stream()
        .map(OpenJob::getOffset)
        .toList();
  }

  private RedriveOutcome redriveKept(long offset) {
    return step(draft -> draft.redriveKept(offset));
  }

  @Test
  void aJobThatHasUsedItsAttemptsIsKeptAndHoldsUpNoOther() {
    config.setKeyOrder(true);
    produce("a", "a", "a", "a");
    fail(3);
    failOver();

    assertThat(kept()).containsExactly(0L, 1L, 2L);
    assertThat(offsetsAfter(0)).containsExactly(3L);
    QueuePartition report = step(StepDraft::report);
    assertThat(report.getStats().getDiscarded()).isZero();
    assertThat(report.getStats().getKept()).isEqualTo(3);
    assertThat(report.getStats().getBacklog()).isEqualTo(1);
    assertThat(QueueSums.backlogOffset(report)).isEqualTo(3);
    assertThat(report.getOldestOffset()).isZero();
    assertThat(table.queues().get(7L).oldestOffset()).isZero();
  }

  @Test
  void anExpiredLastLeaseKeepsItsJobAndSettlesNothingLater() {
    produce("a");
    LeasedRecord job = receive(1).getFirst();

    assertThat(offsetsAfter(5_000)).isEmpty();
    assertThat(settle(job, SETTLE_ACTION_ACCEPT)).isEqualTo("finished");
    assertThat(kept()).containsExactly(0L);
  }

  @Test
  void aRejectedJobIsDiscarded() {
    produce("a", "b");
    fail(1);
    settle(receive(1).getFirst(), SETTLE_ACTION_REJECT);
    assertThat(kept()).containsExactly(0L);

    change(0, JobChange.JOB_CHANGE_REJECT);
    failOver();
    assertThat(kept()).isEmpty();
    assertThat(stats().getDiscarded()).isEqualTo(2);
  }

  @Test
  void aKeptJobIsRedrivenOnceAndOnlyIfThereIsRoom() {
    produce("a", "b", "c");
    fail(3);

    assertThat(redriveKept(0)).isEqualTo(RedriveOutcome.REDRIVE_OUTCOME_REOPENED);
    change(1, JobChange.JOB_CHANGE_RELEASE);
    assertThat(redriveKept(2)).isEqualTo(RedriveOutcome.REDRIVE_OUTCOME_LATER);
    receive(9).forEach(job -> settle(job, SETTLE_ACTION_ACCEPT));
    failOver();

    assertThat(redriveKept(0)).isEqualTo(RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED);
    assertThat(offsetsAfter(0)).isEmpty();
    assertThat(kept()).containsExactly(2L);
  }

  @Test
  void keptJobsMoveToADeadLetterTopicAsRoomAllows() {
    produce("a", "b");
    fail(2);
    config.setDeadLetterTopic("dead");

    assertThat(List.of(stats().getDead(), stats().getKept())).containsExactly(1L, 1L);
  }

  @Test
  void aTrimmedKeptJobCountsAsLost() {
    produce("a", "b");
    fail(2);
    startOffset = 1;

    assertThat(stats().getLost()).isEqualTo(1);
    assertThat(kept()).containsExactly(1L);
  }

  @Test
  void theQueueStopsWhenItCanKeepNoMore() {
    parkedMax = 2;
    produce("a", "b", "c");
    fail(2);

    assertThat(offsetsAfter(0)).isEmpty();
    assertThat(stats().getOpenLimitAdvice()).contains("keeps 2 dead records");
  }

  @Test
  void noRowIsKeptUntilTheUpgradeIsFinished() {
    isUpgraded = false;
    produce("a");
    fail(1);

    assertThat(table.state().getSteps(0).getKeptList()).isEmpty();
  }
}
