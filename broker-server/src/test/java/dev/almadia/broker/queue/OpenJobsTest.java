// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.queue.QueueCalls.values;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_ACCEPT;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_RELEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.TransactionCalls;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.ChangeJobRequest;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.JobChange;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.ListJobsResponse;
import dev.almadia.v1.OpenJob;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.UpdateTopicRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Isolated jobs, workers and open jobs on three real brokers. */
@Order(1)
@Tag("integration")
class OpenJobsTest {
  private static TestCluster cluster;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new TestCluster(folder, 3).startAll();
    cluster.awaitSettled();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static QueueCalls queue(String name, int partitions, QueueConfig.Builder config) {
    new TransactionCalls(cluster.channel(1))
        .create(Topic.newBuilder().setTopic(name).setPartitions(partitions));
    cluster.awaitSettled();
    return at(1, name).create(config);
  }

  private static QueueCalls at(int broker, String name) {
    return new QueueCalls(cluster.channel(broker), name, name);
  }

  private static ReceiveResponse ask(QueueCalls queue, String worker, boolean isBusy) {
    return queue.stub().receive(queue.request().setWorker(worker).setBusy(isBusy).build());
  }

  @Test
  void oneBusyWorkerDrainsForAnIsolatedJobWhileOtherPartitionsHaveWork() {
    QueueCalls queue =
        queue("last", 2, QueueConfig.newBuilder().setMaxDeliveries(2).setBackoffMaxMs(0));
    queue.produce(1, "poison");
    queue.crashOnNext();

    // A broker hears of each partition by itself, and meanwhile serves from those that it knows.
    await()
        .until(() -> {
          queue.produce(0, "a", "a");
          ReceiveResponse one = ask(at(2, "last"), "one", true);
          assertThat(values(one.getRecordsList())).doesNotContain("poison");
          return one.getEmptyReason() == QueueEmptyReason.QUEUE_EMPTY_REASON_LAST_DELIVERY;
        });
    assertThat(values(ask(at(3, "last"), "two", true).getRecordsList())).containsExactly("a");

    LeasedRecord last = ask(at(2, "last"), "one", false).getRecords(0);
    assertThat(values(List.of(last))).containsExactly("poison");
    assertThat(last.getIsolated()).isTrue();
  }

  @Test
  void aWaitingBusyWorkerIsToldOfAnIsolatedJob() throws Exception {
    QueueCalls queue =
        queue("told", 1, QueueConfig.newBuilder().setMaxDeliveries(3).setBackoffMaxMs(0));
    queue.produce(0, "poison");
    queue.crashOnNext();
    LeasedRecord second = queue.take(1).get(0);
    var waiting =
        QueueServiceGrpc.newFutureStub(cluster.channel(2))
            .receive(queue.request().setWorker("one").setBusy(true).setMaxWaitMs(30_000).build());
    await()
        .until(() ->
            info(queue).getWorkersList().stream().anyMatch(one -> one.getName().equals("one")));

    queue.settle(second, SETTLE_ACTION_RELEASE);

    assertThat(waiting.get().getEmptyReason())
        .isEqualTo(QueueEmptyReason.QUEUE_EMPTY_REASON_LAST_DELIVERY);
  }

  @Test
  void pagesListTheJobsOfAllPartitionsWithHolderAndError() {
    QueueCalls queue = queue("listed", 3, QueueConfig.newBuilder().setBackoffMinMs(3_600_000));
    queue.produce(0, "a", "b");
    queue.settle(queue.take(2).get(1), SETTLE_ACTION_RELEASE);
    queue.produce(2, "c");
    ask(queue, "host-1", false);

    ListJobsResponse first = at(2, "listed").stub().listJobs(jobs(queue).setPageSize(1).build());
    ListJobsRequest next = jobs(queue).setPageToken(first.getNextPageToken()).build();
    // A page ends early if its partitions answer slowly.
    ListJobsResponse rest =
        await()
            .until(() -> at(3, "listed").stub().listJobs(next), page -> page.getJobsCount() >= 2);

    assertThat(first.getJobsList()).extracting(OpenJob::getOffset).containsExactly(0L);
    assertThat(rest.getJobsList())
        .extracting(job ->
            job.getPartition() + " " + job.getState() + " " + job.getHolder() + job.getLastError())
        .containsExactly("0 JOB_STATE_DELAYED no good", "2 JOB_STATE_LEASED host-1");
    assertThat(rest.getNextPageToken()).isEmpty();
    assertThatThrownBy(() -> queue.stub().listJobs(jobs(queue).setPageToken("3:0").build()))
        .hasMessageContaining("page_token");
  }

  @Test
  void anOperatorTakesAJobFromItsWorker() {
    QueueCalls queue = queue("changed", 1, QueueConfig.newBuilder());
    queue.produce(0, "a");
    LeasedRecord hung = ask(queue, "host-1", false).getRecords(0);
    ChangeJobRequest.Builder release =
        ChangeJobRequest.newBuilder()
            .setGroup("changed")
            .setTopic("changed")
            .setChange(JobChange.JOB_CHANGE_RELEASE);
    assertThatThrownBy(() -> queue.stub().changeJob(release.build()))
        .hasMessageContaining("must both be set");
    release.setPartition(0).setOffset(0);

    assertThat(at(2, "changed").stub().changeJob(release.build()).getJob().getHolder())
        .isEqualTo("host-1");

    assertThat(queue.settle(hung, SETTLE_ACTION_ACCEPT).getFailure().getMessage())
        .contains("operator");
    assertThat(queue.take(1).get(0).getDeliveryCount()).isEqualTo(1);
    assertThatThrownBy(() -> at(3, "changed").stub().changeJob(release.setOffset(1).build()))
        .hasMessageContaining("does not exist");
  }

  @Test
  void aWorkerHearsWhenRetentionRemovesItsJobs() {
    QueueCalls queue = queue("kept", 1, QueueConfig.newBuilder());
    queue.produce(0, "a", "b");
    assertThat(ask(queue, "one", false).getRetentionTimeMs()).isZero();

    UpdateTopicRequest.Builder update = UpdateTopicRequest.newBuilder();
    update.getTopicBuilder().setTopic("kept").getConfigBuilder().setRetentionTimeMs(3_600_000);
    update.getUpdateMaskBuilder().addPaths("config.retention_time_ms");
    queue.topics().updateTopic(update.build());
    cluster.awaitSettled();

    assertThat(ask(queue, "one", false).getRetentionTimeMs()).isEqualTo(3_600_000);
  }

  @Test
  void aQueueShowsItsWorkersAndRatesAndCountsAsTraffic() {
    QueueCalls queue = queue("shown", 2, QueueConfig.newBuilder());
    ask(at(2, "shown"), "idle", false);
    queue.produce(1, "a", "b");
    queue.settle(ask(queue, "holder", false).getRecords(0), SETTLE_ACTION_ACCEPT);
    ask(queue, "holder", false);

    QueueInfo info = await().until(() -> info(queue), told -> told.getWorkerCount() == 2);
    assertThat(info.getWorkersList())
        .extracting(one -> one.getName() + " " + one.getLeased())
        .containsExactly("holder 1", "idle 0");
    assertThat(info.getRates().getAccepted()).isPositive();
    assertThat(info.getRates().getDelivered()).isEqualTo(2 * info.getRates().getAccepted());
    assertThat(
            IntStream.rangeClosed(1, 3)
                .mapToObj(broker ->
                    cluster.runningBroker(broker).measurements().traffic().byTopic().get("shown"))
                .mapToLong(counts -> counts == null ? 0 : counts.recordsOut())
                .sum())
        .isEqualTo(2);
  }

  @Test
  void aRecordThatWaitsForItsScheduleHasNoDueAge() {
    QueueCalls queue = queue("later", 1, QueueConfig.newBuilder().setScheduled(true));
    ProduceRequest.Builder later = ProduceRequest.newBuilder().setTopic("later");
    later
        .getBatchBuilder()
        .getRecordsBuilder()
        .addRecordsBuilder()
        .addHeadersBuilder()
        .setKey("almadia-deliver-at")
        .setValue(ByteString.copyFromUtf8("99999999999999"));
    ProducerServiceGrpc.newBlockingStub(cluster.channel(1)).produce(later.build());

    assertThat(
            await()
                .until(() -> info(queue), told -> told.getStats().getOldestAgeMs() > 0)
                .getOldestDueAgeMs())
        .isZero();
    queue.produce(0, "now");
    await().until(() -> info(queue).getOldestDueAgeMs() > 0);
  }

  private static ListJobsRequest.Builder jobs(QueueCalls queue) {
    return ListJobsRequest.newBuilder().setGroup(queue.group()).setTopic(queue.topic());
  }

  private static QueueInfo info(QueueCalls queue) {
    return queue
        .stub()
        .getQueueGroup(GetQueueGroupRequest.newBuilder().setGroup(queue.group()).build())
        .getGroup()
        .getQueues(0);
  }
}
