// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.coordinator.TransactionCalls.assertRefused;
import static dev.almadia.broker.queue.QueueCalls.values;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_ACCEPT;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_REJECT;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_RETURN;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.TransactionCalls;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.DeleteQueueGroupRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveRequest;
import dev.almadia.v1.ResetQueueRequest;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.UpdateQueueGroupRequest;
import dev.almadia.v1.UpdateQueueGroupResponse;
import dev.almadia.v1.WriteOutcome;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queue groups on three real brokers. */
@Order(1)
@Tag("integration")
class QueueTest {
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

  private static QueueConfig.Builder config() {
    return QueueConfig.newBuilder();
  }

  private static QueueCalls queue(String name, int partitions, QueueConfig.Builder config) {
    return queue(Topic.newBuilder().setTopic(name).setPartitions(partitions), config);
  }

  private static QueueCalls queue(Topic.Builder topic, QueueConfig.Builder config) {
    new TransactionCalls(cluster.channel(1)).create(topic);
    cluster.awaitSettled();
    return at(1, topic.getTopic()).create(config);
  }

  private static QueueCalls at(int broker, String name) {
    return new QueueCalls(cluster.channel(broker), name, name);
  }

  private static Partition replica(String topic) {
    RunningBroker broker = cluster.runningBroker(1);
    return broker.partitions().get(broker.image().topic(topic).partitions().get(0).raftGroupId());
  }

  @Test
  void anyBrokerLeasesAndSettlesTheRecordsOfAllPartitions() {
    QueueCalls queue = queue("all", 3, config());
    IntStream.range(0, 3)
        .forEach(partition -> queue.produce(partition, "a" + partition, "b" + partition));

    List<LeasedRecord> leased = at(2, "all").take(6);
    assertThat(values(leased)).containsExactlyInAnyOrder("a0", "a1", "a2", "b0", "b1", "b2");
    assertThat(queue.poll().getEmptyReason())
        .isEqualTo(QueueEmptyReason.QUEUE_EMPTY_REASON_WAITING);
    at(3, "all").settle(leased, SETTLE_ACTION_ACCEPT, ByteString.EMPTY);

    assertThat(queue.stats())
        .isEqualTo(QueueStats.newBuilder().setDeliveries(6).setAccepted(6).build());
    await()
        .until(
            () -> queue.poll().getEmptyReason() == QueueEmptyReason.QUEUE_EMPTY_REASON_CAUGHT_UP);
  }

  @Test
  void leasesSurviveTheRestartOfAllBrokers() throws Exception {
    QueueCalls before = queue("restart", 1, config());
    before.produce(0, "done", "leased", "new");
    List<LeasedRecord> leased = before.take(2);
    before.settle(leased.get(0), SETTLE_ACTION_ACCEPT);
    // One comes back from checkpoints, the others from their logs.
    cluster.stop(1);
    cluster.running().forEach(cluster::kill);
    cluster.startAll().awaitSettled();

    QueueCalls after = at(1, "restart");
    assertThat(values(after.take(1))).containsExactly("new");
    assertThat(after.settle(leased.get(1), SETTLE_ACTION_ACCEPT).getOutcome())
        .isEqualTo(WriteOutcome.WRITE_OUTCOME_APPLIED);
  }

  @Test
  void aTransactionAcceptsWithItsWrites() {
    QueueCalls out = queue("out", 1, config());
    QueueCalls in = queue("in", 1, config());
    in.produce(0, "named", "left out");
    TransactionCalls transactions = new TransactionCalls(cluster.channel(2));
    ByteString transaction = transactions.begin(TransactionCalls.options().setTimeoutMs(600_000));
    List<SettleResult> held = in.settle(in.take(2), SETTLE_ACTION_ACCEPT, transaction);
    assertThat(in.stats().getAccepted()).isZero();

    transactions.commit(
        CommitTransactionRequest.newBuilder()
            .setTransaction(transaction)
            .addReceipts(transactions.stage(transaction, "out", 0, "result"))
            .addQueueReceipts(held.get(0).getReceipt()));

    assertThat(values(out.take(1))).containsExactly("result");
    assertThat(values(in.take(1))).containsExactly("left out");
    assertThat(in.stats().getAccepted()).isEqualTo(1);
  }

  @Test
  void aRejectedRecordBecomesADeadLetterAndCanBeRedriven() {
    QueueCalls dead =
        queue(
            Topic.newBuilder()
                .setTopic("dead")
                .setPartitions(1)
                .setConfig(TopicConfig.newBuilder().setMaxBatchBytes(2_000)),
            config());
    QueueCalls queue = queue("poison", 2, config().setDeadLetterTopic("dead"));
    queue.produce(1, "small", "x".repeat(2_000));
    queue.settle(queue.take(2), SETTLE_ACTION_REJECT, ByteString.EMPTY);

    List<LeasedRecord> letters = dead.take(2);
    assertThat(values(letters)).containsExactly("small", "");
    assertThat(letters.get(1).getRecord().getHeadersList())
        .extracting(header -> header.getValue().toStringUtf8())
        .startsWith("too large", "poison", "1", "1", "poison", "1");
    await().until(() -> queue.stats().getDeadLettered() == 2);
    assertThat(
            queue
                .stub()
                .redrive(
                    RedriveRequest.newBuilder()
                        .setGroup("poison")
                        .setTopic("poison")
                        .setPartition(1)
                        .addAllOffsets(List.of(0L, 0L, 5L))
                        .build())
                .getOutcomesList())
        .containsExactly(
            RedriveOutcome.REDRIVE_OUTCOME_REOPENED,
            RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED,
            RedriveOutcome.REDRIVE_OUTCOME_GONE);
    assertThat(queue.take(1).get(0).getDeliveryCount()).isEqualTo(1);
  }

  @Test
  void deadRecordsWaitUntilADeletedDeadLetterTopicIsSetAgain() {
    cluster.createTopic("gone", 1);
    QueueCalls queue = queue("orphan", 1, config().setDeadLetterTopic("gone"));
    queue.topics().deleteTopic(DeleteTopicRequest.newBuilder().setTopic("gone").build());
    QueueCalls successor = queue("gone", 1, config());
    queue.produce(0, "a");
    queue.settle(queue.take(1).get(0), SETTLE_ACTION_REJECT);

    assertThat(queue.stats().getDeadLetterAdvice()).contains("'gone' was deleted", "queues alter");
    queue.update(config().setDeadLetterTopic("gone"));
    assertThat(values(successor.take(1))).containsExactly("a");
  }

  @Test
  void aStormOfRetriesLosesNoRecordAndLeavesTheLog() {
    QueueCalls queue =
        queue(
            Topic.newBuilder()
                .setTopic("storm")
                .setPartitions(1)
                .setConfig(TopicConfig.newBuilder().setRetentionBytes(1 << 20)),
            config().setKeyOrder(true));
    producePairs(queue);

    retryUntilTheLogIsCut(queue, "storm");

    assertThat(queue.stats().getBacklog()).isEqualTo(2_000);
  }

  @Test
  void aStormOfRetriesLeavesTheLogBehindMoreRecordsThanOneSegmentHolds() {
    QueueCalls queue = queue("long", 1, config().setKeyOrder(true).setMaxOpen(2_000));
    producePairs(queue);
    String[] batch =
        Collections.nCopies(SegmentLimits.DEFAULT.records() / 10, "").toArray(String[]::new);
    IntStream.range(0, 11).forEach(unused -> queue.produce(0, batch));

    retryUntilTheLogIsCut(queue, "long");

    assertThat(replica("long").segments().list().segments()).hasSize(2);
  }

  /** Each second record waits behind its key, so that each leased row is a run of its own. */
  private static void producePairs(QueueCalls queue) {
    queue.produce(0, IntStream.range(0, 2_000).mapToObj(i -> "k" + i / 2).toArray(String[]::new));
  }

  private static void retryUntilTheLogIsCut(QueueCalls queue, String topic) {
    while (replica(topic).view().appliedIndex() < 900) {
      queue.settle(queue.take(1_000), SETTLE_ACTION_RETURN, ByteString.EMPTY);
    }
    await().until(() -> replica(topic).view().firstIndex() > 500);
  }

  @Test
  void metricsCountEachAcceptAndEndWithTheirQueue() {
    QueueCalls queue = queue("metered", 1, config());
    queue.produce(0, "a", "b");
    queue.settle(queue.take(1).get(0), SETTLE_ACTION_ACCEPT);

    await()
        .until(() ->
            served("how", "accepted").equals(List.of(1.0))
                && served("state", "backlog").equals(List.of(1.0)));
    queue.topics().deleteTopic(DeleteTopicRequest.newBuilder().setTopic("metered").build());
    await().until(() -> served("state", "backlog").isEmpty());
  }

  private static List<Double> served(String label, String value) {
    return cluster.running().stream()
        .flatMap(id -> cluster.runningBroker(id).meters().getMeters().stream())
        .filter(meter ->
            "metered".equals(meter.getId().getTag("group"))
                && value.equals(meter.getId().getTag(label)))
        .map(meter -> meter.measure().iterator().next().getValue())
        .toList();
  }

  @Test
  void retentionWaitsForTheQueueThatItNamesAndOthersHearOfTheirLoss() {
    QueueCalls held =
        queue(
            Topic.newBuilder()
                .setTopic("held")
                .setPartitions(1)
                .setConfig(
                    TopicConfig.newBuilder()
                        .setRetentionRecords(1)
                        .setRetentionGroup("held")
                        .setRetentionGroupMaxBytes(-1)),
            config());
    QueueCalls other = new QueueCalls(cluster.channel(1), "other", "held").create(config());
    Stream.of("a", "b", "c").forEach(value -> held.produce(0, value));
    held.settle(held.take(1).get(0), SETTLE_ACTION_ACCEPT);

    assertThat(await().until(() -> other.stats().getLost(), lost -> lost > 0)).isEqualTo(1);
    assertThat(values(held.take(2))).containsExactly("b", "c");
  }

  @Test
  void recordsThatCompactionHasRemovedAreNoWorkAndNoLoss() {
    QueueCalls queue =
        queue(
            Topic.newBuilder()
                .setTopic("compacted")
                .setPartitions(1)
                .setConfig(
                    TopicConfig.newBuilder()
                        .setCompaction(Compaction.COMPACTION_ON)
                        .setCompactionMinAgeMs(0)),
            config());
    queue.produce(0, "a", "b", "a", "c", "a");
    queue
        .topics()
        .compactPartition(CompactPartitionRequest.newBuilder().setTopic("compacted").build());

    List<LeasedRecord> leased = queue.take(3);
    queue.settle(leased, SETTLE_ACTION_ACCEPT, ByteString.EMPTY);

    assertThat(leased).extracting(LeasedRecord::getOffset).containsExactly(1L, 3L, 4L);
    assertThat(queue.stats())
        .isEqualTo(QueueStats.newBuilder().setDeliveries(3).setAccepted(3).build());
  }

  @Test
  void aResetEndsOnlyTheLeasesOfItsPartitions() {
    QueueCalls queue = queue("reset", 2, config());
    queue.produce(0, "a");
    LeasedRecord reset = queue.take(1).get(0);
    queue.produce(1, "b");
    LeasedRecord kept = queue.take(1).get(0);
    queue
        .stub()
        .resetQueue(
            ResetQueueRequest.newBuilder()
                .setGroup("reset")
                .setTopic("reset")
                .putOffsets(0, 0)
                .build());

    assertThat(values(queue.take(1))).containsExactly("a");
    assertThat(queue.settle(reset, SETTLE_ACTION_ACCEPT).getFailure().getMetadataMap())
        .containsEntry("cause", "reset");
    assertThat(queue.settle(kept, SETTLE_ACTION_ACCEPT).hasFailure()).isFalse();
  }

  @Test
  void concurrentUpdatesWithoutAnEtagSucceedThroughAnyBroker() throws Exception {
    queue("raced", 1, config());
    List<Future<UpdateQueueGroupResponse>> updates = new ArrayList<>();
    for (int i = 0; i < 9; i++) {
      updates.add(
          QueueServiceGrpc.newFutureStub(cluster.channel(1 + i % 3))
              .updateQueueGroup(
                  UpdateQueueGroupRequest.newBuilder()
                      .setGroup("raced")
                      .setConfig(config().setMaxOpen(100 + i))
                      .build()));
    }

    for (int i = 0; i < updates.size(); i++) {
      assertThat(updates.get(i).get().getGroup().getConfig().getMaxOpen()).isEqualTo(100 + i);
    }
  }

  @Test
  void newRecordsOfAnySizeAreLeasedInOrder() {
    QueueCalls queue = queue("tail", 1, config());
    String large = "x".repeat(100_000);
    for (List<String> batches :
        List.of(List.of("a"), List.of("b"), List.of("c", large, "d"), List.of(large))) {
      batches.forEach(value -> queue.produce(0, value));
      assertThat(values(queue.take(batches.size()))).isEqualTo(batches);
    }
  }

  @Test
  void aDeletedGroupLeavesNoRows() {
    QueueCalls queue = queue("deleted", 1, config());
    await().until(() -> !replica("deleted").queues().applied().isEmpty());
    queue.stub().deleteQueueGroup(DeleteQueueGroupRequest.newBuilder().setGroup("deleted").build());

    await().until(() -> replica("deleted").queues().applied().isEmpty());
    assertRefused("QUEUE_NOT_FOUND", "does not exist", queue::poll);
  }

  @Test
  void anEmptyAnswerSaysWhatHoldsTheRecordsBack() {
    QueueCalls queue =
        queue("blocked", 1, config().setPaused(true).setKeyOrder(true).setMaxOpen(3));
    queue.produce(0, "k", "k", "k", "other");
    assertThat(queue.poll().getEmptyReason()).isEqualTo(QueueEmptyReason.QUEUE_EMPTY_REASON_PAUSED);
    queue.update(config().setPaused(false));
    queue.take(1);

    assertThat(queue.poll().getAdvice()).contains("the key at offset 0 has 3", "raise max_open");
    queue.update(config().setMaxOpen(4));
    assertThat(values(queue.take(1))).containsExactly("other");
  }

  @Test
  void wrongUseGetsAReasonAndARemedy() {
    QueueCalls queue = queue("wrong", 1, config());
    QueueCalls other = new QueueCalls(cluster.channel(1), "stranger", "wrong").create(config());
    queue.produce(0, "a");

    assertThat(other.settle(queue.take(1).get(0), SETTLE_ACTION_ACCEPT).getFailure().getMessage())
        .contains("of this queue group and topic");
    assertRefused(
        "INVALID_ARGUMENT",
        "create a topic for them",
        () -> queue.update(config().setDeadLetterTopic("wrong")));
    assertRefused(
        "INVALID_ARGUMENT", "fixed at creation", () -> queue.update(config().setKeyOrder(true)));
    assertRefused("GROUP_LIMIT", "lower max_open", () -> queue.update(config().setMaxOpen(90_001)));
    assertRefused("QUEUE_EXISTS", "exists already", () -> queue.create(config()));
    assertRefused(
        "PARTITION_NOT_FOUND",
        "wrong",
        () -> queue.stub().receive(queue.request().addPartitions(1).build()));
  }
}
