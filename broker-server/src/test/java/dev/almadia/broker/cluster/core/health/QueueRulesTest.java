// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.gate.Protos;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.QueueGroup;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class QueueRulesTest {
  private static final long NOW_MS = 1_000_000;

  private static QueueGroup group(String queue) {
    return Protos.parse(
            QueueGroup.newBuilder(), "group: 'my mail' queues {topic: 'jobs' " + queue + "}")
        .build();
  }

  private static List<Finding> advisories(String stats, int groups) {
    return QueueRules.apply(
            Collections.nCopies(groups, group("stats {" + stats + "}")), groups, _ -> true, NOW_MS)
        .getAdvisoriesList();
  }

  @Test
  void aBlockedQueueHasItsAdviceAsTheHint() {
    assertThat(advisories("open_limit_advice: 'raise' dead_letter_advice: 'mend'", 1))
        .extracting(one -> one.getCode() + " " + one.getResource() + ": " + one.getHint())
        .containsExactly(
            "QUEUE_OPEN_LIMIT topics/jobs/queues/my mail: raise",
            "QUEUE_DEAD_LETTERS_STUCK topics/jobs/queues/my mail: mend");
  }

  @Test
  void aLossIsReportedForTenMinutes() {
    assertThat(advisories("lost: 3 last_loss_time_ms: 400000", 1))
        .extracting(Finding::getCode)
        .containsExactly("QUEUE_RECORDS_LOST");
    assertThat(advisories("lost: 3 last_loss_time_ms: 399999", 1)).isEmpty();
  }

  private static List<String> codes(String queue) {
    GetClusterHealthResponse health = QueueRules.apply(List.of(group(queue)), 1, _ -> true, NOW_MS);
    assertThat(health.getFindingsList()).isEmpty();
    assertThat(health.getWarningsList()).isEmpty();
    return health.getAdvisoriesList().stream().map(Finding::getCode).toList();
  }

  @Test
  void aJobIsOldByItsDueTimeAndNotByItsAppend() {
    assertThat(codes("oldest_due_age_ms: 900001")).containsExactly("QUEUE_JOB_OLD");
    assertThat(codes("oldest_due_age_ms: 900000 stats {oldest_age_ms: 86400000}")).isEmpty();
  }

  @Test
  void readyJobsNeedAWorkerWithinAMinute() {
    String waiting = "ready: 2 oldest_due_age_ms: 60001 ";
    assertThat(codes(waiting)).containsExactly("QUEUE_NO_WORKERS");
    assertThat(codes(waiting + "worker_count: 1")).isEmpty();
    assertThat(codes(waiting + "stats {leased: 1}")).isEmpty();
    assertThat(codes(waiting + "unavailable_partitions: 1")).isEmpty();
    assertThat(codes("ready: 2 oldest_due_age_ms: 60000")).isEmpty();
    assertThat(codes("oldest_due_age_ms: 60001 stats {backlog: 2}")).isEmpty();
  }

  @Test
  void onlyRecentDeadLettersAreGrowth() {
    assertThat(codes("recent_dead_letters: 1")).containsExactly("QUEUE_DEAD_LETTERS_GROWING");
    assertThat(codes("stats {dead_lettered: 15}")).isEmpty();
  }

  @Test
  void aGroupIsNamedWhileItKeepsATopicBeyondTheBuiltInRetention() {
    long eightDaysMs = TimeUnit.DAYS.toMillis(8);
    QueueGroup.Builder group = group("stats {oldest_age_ms: " + eightDaysMs + "}").toBuilder();
    group.setOldestDeadLetterAgeMs(eightDaysMs).getConfigBuilder().setDeadLetterTopic("dead");
    List<QueueGroup> listed = List.of(group.build());

    assertThat(QueueRules.apply(listed, 1, _ -> true, NOW_MS).getAdvisoriesList())
        .extracting(Finding::getMessage)
        .containsExactly(
            "queue group 'my mail' keeps topic 'jobs' from shrinking, because it has an unfinished job that is 8 days old",
            "queue group 'my mail' keeps topic 'dead' from shrinking, because it has a pending dead letter that is 8 days old");
    assertThat(QueueRules.apply(listed, 1, _ -> false, NOW_MS).getAdvisoriesList()).isEmpty();
  }

  @Test
  void keptJobsAreReportedUntilTheyAreGone() {
    assertThat(codes("stats {kept: 1}")).containsExactly("QUEUE_DEAD_JOBS_KEPT");
  }

  @Test
  void twentyQueuesAreNamedAndTheRestCounted() {
    assertThat(advisories("open_limit_advice: 'raise'", 50))
        .extracting(Finding::getMessage)
        .hasSize(21)
        .endsWith("30 more like this");
  }

  @Test
  void theSummaryCountsGroupsWithMissingFigures() {
    List<QueueGroup> listed = List.of(group(""), group("unavailable_partitions: 1"));

    assertThat(QueueRules.apply(listed, 3, _ -> true, NOW_MS).getChecks(0).getSummary())
        .isEqualTo("3 queue groups; 2 not fully examined");
  }
}
