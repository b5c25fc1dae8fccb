// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_ACCEPT;
import static dev.almadia.v1.SettleAction.SETTLE_ACTION_REJECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.broker.Waits;
import dev.almadia.broker.coordinator.TransactionCalls;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.server.TextCall;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.DeleteGroupRequest;
import dev.almadia.v1.DeleteOffsetsRequest;
import dev.almadia.v1.DeleteQueueGroupRequest;
import dev.almadia.v1.Filter;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.ListDeadLettersRequest;
import dev.almadia.v1.ListDeadLettersResponse;
import dev.almadia.v1.ListGroupsRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.Record;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.RedriveDeadLettersResponse;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveRequest;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicCompression;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.UpdateTopicRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("integration")
class LettersTest {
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

  private static void topic(String name, int partitions) {
    new TransactionCalls(cluster.channel(1))
        .create(Topic.newBuilder().setTopic(name).setPartitions(partitions));
  }

  /** The group, its topic and its dead-letter topic NAME.dead. */
  private static QueueCalls queue(String name, int partitions) {
    topic(name, partitions);
    topic(name + ".dead", partitions);
    cluster.awaitSettled();
    return at(1, name).create(QueueConfig.newBuilder().setDeadLetterTopic(name + ".dead"));
  }

  private static QueueCalls at(int broker, String name) {
    return new QueueCalls(cluster.channel(broker), name, name);
  }

  private static void kill(QueueCalls queue, int count) {
    long before = queue.stats().getDeadLettered();
    queue.settle(queue.take(count), SETTLE_ACTION_REJECT, ByteString.EMPTY);
    await().until(() -> queue.stats().getDeadLettered() == before + count);
  }

  /** Reads all pages, and checks that each broker counts as many. */
  private static List<DeadLetter> letters(QueueCalls queue, int pageSize) {
    List<DeadLetter> all = new ArrayList<>();
    var request = ListDeadLettersRequest.newBuilder().setGroup(queue.group()).setPageSize(pageSize);
    do {
      ListDeadLettersResponse page = queue.stub().listDeadLetters(request.build());
      assertThat(page.getDeadLettersCount()).isLessThanOrEqualTo(pageSize);
      all.addAll(page.getDeadLettersList());
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    var get = GetQueueGroupRequest.newBuilder().setGroup(queue.group()).build();
    for (int broker = 1; broker <= 3; broker++) {
      var stub = at(broker, "").stub();
      QueueInfo info =
          await()
              .until(
                  () -> stub.getQueueGroup(get).getGroup().getQueues(0), QueueInfo::hasDeadLetters);
      assertThat(info.getDeadLetters()).isEqualTo(all.size());
    }
    return all;
  }

  private static List<Long> offsets(QueueCalls queue) {
    return letters(queue, 1_000).stream().map(letter -> letter.getId().getOffset()).toList();
  }

  private static RedriveDeadLettersRequest.Builder some(QueueCalls queue, long... offsets) {
    var request = RedriveDeadLettersRequest.newBuilder().setGroup(queue.group());
    LongStream.of(offsets).forEach(offset -> request.addIdsBuilder().setOffset(offset));
    return request;
  }

  private static RedriveDeadLettersResponse redrive(
      QueueCalls queue, RedriveDeadLettersRequest.Builder request) {
    return queue.stub().redriveDeadLetters(request.build());
  }

  private static List<RedriveDeadLettersResponse> redriveAll(QueueCalls queue, boolean skipsGone) {
    List<RedriveDeadLettersResponse> answers = new ArrayList<>();
    var request = some(queue).setAll(true).setSkipGone(skipsGone);
    do {
      answers.add(redrive(queue, request));
      request.setPageToken(answers.get(answers.size() - 1).getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    return answers;
  }

  private static void trim(QueueCalls queue, String topic, long before) {
    queue
        .topics()
        .trimPartition(
            TrimPartitionRequest.newBuilder().setTopic(topic).setBeforeOffset(before).build());
  }

  private static GroupServiceGrpc.GroupServiceBlockingStub groups() {
    return GroupServiceGrpc.newBlockingStub(cluster.channel(2)).withDeadlineAfter(Waits.HANG);
  }

  /** Writes letters as the broker does, whose originals are gone. */
  private static void forge(QueueCalls queue, int count) {
    forge(queue, 7, count);
  }

  private static void forge(QueueCalls queue, int partition, int count) {
    forge(queue, partition, count, 0);
  }

  private static void forge(QueueCalls queue, int partition, int count, int letterPartition) {
    Record.Builder letter = Record.newBuilder();
    Map.of(
            "topic",
            queue.topic(),
            "partition",
            String.valueOf(partition),
            "offset",
            "0",
            "group",
            queue.group())
        .forEach((key, value) ->
            letter
                .addHeadersBuilder()
                .setKey("__dlq.errors." + key)
                .setValue(ByteString.copyFromUtf8(value)));
    var request =
        ProduceRequest.newBuilder().setTopic(queue.topic() + ".dead").setPartition(letterPartition);
    request
        .getBatchBuilder()
        .getRecordsBuilder()
        .addAllRecords(Collections.nCopies(count, letter.build()));
    ProducerServiceGrpc.newBlockingStub(queue.channel())
        .withDeadlineAfter(Waits.HANG)
        .produce(request.build());
  }

  @Test
  void aSearchLooksAtWholeLettersAndListsOnlyPendingMatches() {
    QueueCalls queue = queue("search", 1);
    queue.produce(0, "c".repeat(300) + " Needle", "hay", "needle");
    kill(queue, 3);
    var request =
        ListDeadLettersRequest.newBuilder()
            .setGroup("search")
            .setFilter(Filter.newBuilder().setText("needle"));
    redrive(queue, some(queue, 2));
    for (int broker = 1; broker <= 3; broker++) {
      ListDeadLettersResponse page = at(broker, "search").stub().listDeadLetters(request.build());
      assertThat(page.getDeadLettersList()).extracting(DeadLetter::getOffset).containsExactly(0L);
      assertThat(page.getSearch().getRecords()).isGreaterThanOrEqualTo(2);
    }
    request.getFilterBuilder().setWhere("a b");
    assertThatThrownBy(() -> queue.stub().listDeadLetters(request.build()))
        .hasMessageContaining("filter.where");
  }

  @Test
  void theListShowsTheLettersOfAllPartitionsUntilTheyAreRedriven() {
    QueueCalls queue = queue("list", 2);
    assertThat(letters(queue, 1)).isEmpty();
    queue.produce(0, "a", "b");
    queue.produce(1, "c".repeat(300));
    kill(queue, 3);

    List<DeadLetter> letters = letters(at(2, "list"), 2);
    assertThat(letters)
        .extracting(letter -> letter.getValue().toStringUtf8())
        .containsExactly("a", "b", "c".repeat(200));
    assertThat(letters)
        .allMatch(one -> one.getReason().contains("no good") && one.getDeliveryCount() == 1);

    RedriveDeadLettersResponse one = redrive(at(3, "list"), some(queue, 1));
    assertThat(one.getRedriven()).isEqualTo(1);
    assertThat(one.getReopenedList()).singleElement().asString().startsWith("list/");
    assertThat(letters(queue, 1)).containsExactly(letters.get(0), letters.get(2));
    assertThat(redriveAll(queue, false).get(0).getRedriven()).isEqualTo(2);
    assertThat(letters(queue, 1)).isEmpty();
    assertThat(queue.take(3)).hasSize(3);
  }

  @Test
  void groupsThatShareATopicCountTheirOwnLettersAlsoAfterATrim() {
    QueueCalls one = queue("shared", 1);
    QueueCalls other =
        new QueueCalls(one.channel(), "other", "shared")
            .create(QueueConfig.newBuilder().setDeadLetterTopic("shared.dead"));
    one.produce(0, "a", "b", "c");
    for (int i = 0; i < 3; i++) {
      kill(other, 1);
      kill(one, 1);
    }
    assertThat(offsets(one)).containsExactly(1L, 3L, 5L);

    RedriveDeadLettersResponse answer = redrive(one, some(one, 0, 1, 99));
    assertThat(List.of(answer.getRedriven(), answer.getLeft())).containsExactly(1, 2);
    assertThat(answer.getAdvice()).contains("no dead letter of this group");
    assertThat(offsets(other)).containsExactly(0L, 2L, 4L);

    trim(one, "shared.dead", 4);
    assertThat(offsets(one)).containsExactly(5L);
    assertThat(offsets(other)).containsExactly(4L);
  }

  @Test
  void redrivesAtOnceThroughAllBrokersTakeEachLetterOnce() {
    QueueCalls queue = queue("race", 1);
    queue.produce(0, "a", "b", "c", "d");
    kill(queue, 4);

    var calls =
        IntStream.range(0, 9)
            .mapToObj(i ->
                CompletableFuture.supplyAsync(
                    () -> redrive(at(1 + i % 3, "race"), some(queue, 1 + i / 3)),
                    task -> new Thread(task).start()))
            .toList();

    assertThat(calls.stream().mapToInt(call -> call.join().getRedriven()).sum()).isEqualTo(3);
    assertThat(offsets(queue)).containsExactly(0L);
  }

  @Test
  void aLetterStaysUntilItsOriginalIsReopenedOrSkipped() {
    QueueCalls queue = queue("stay", 1);
    queue.produce(0, "gone");
    queue.produce(0, "b", "c");
    kill(queue, 3);
    trim(queue, "stay", 1);
    queue.update(QueueConfig.newBuilder().setMaxOpen(1));

    RedriveDeadLettersResponse first = redriveAll(queue, false).get(0);
    assertThat(first.getAdvice()).contains("stay/0@0 is gone");
    assertThat(offsets(queue)).containsExactly(0L, 2L);

    // The second death comes after the ends that the token keeps.
    kill(queue, 1);
    var again = some(queue).setAll(true).setSkipGone(true).setPageToken(first.getRetryPageToken());
    assertThat(redrive(queue, again))
        .isEqualTo(RedriveDeadLettersResponse.newBuilder().setRedriven(1).setSkipped(1).build());
    queue.settle(queue.take(1).get(0), SETTLE_ACTION_ACCEPT);
    assertThat(offsets(queue)).containsExactly(3L);
  }

  @Test
  void marksAreThoseOfTheReleasedCommand() {
    QueueCalls queue = queue("marks", 1);
    forge(queue, 6);
    assertThat(offsets(queue)).hasSize(6);
    var commit = CommitOffsetsRequest.newBuilder().setGroup("marks.redrive");
    commit
        .addOffsetsBuilder()
        .setOffset(1)
        .setNote("done from 1: 4")
        .getSourceBuilder()
        .setTopic("marks.dead");
    groups().commitOffsets(commit.build());
    assertThat(offsets(queue)).containsExactly(1L, 2L, 4L, 5L);

    assertThat(redrive(queue, some(queue, 3, 5).setSkipGone(true)).getSkipped()).isEqualTo(2);
    var get = GetCommittedOffsetsRequest.newBuilder().setGroup("marks.redrive").build();
    assertThat(groups().getCommittedOffsets(get).getOffsets(0).getNote())
        .isEqualTo("done from 1: 14");
  }

  @Test
  void theMarksCannotBeDeletedOrResetWhileTheirQueueUsesThem() {
    QueueCalls queue = queue("own", 1);
    forge(queue, 3);
    redriveAll(queue, true);
    var delete = DeleteGroupRequest.newBuilder().setGroup("own.redrive").build();
    var forget = DeleteOffsetsRequest.newBuilder().setGroup("own.redrive").setTopic("own.dead");
    var reset = ResetOffsetsRequest.newBuilder().setGroup("own.redrive");
    reset.getPositionBuilder().getEarliestBuilder();

    assertThatThrownBy(() -> groups().deleteGroup(delete))
        .hasMessageContaining("belongs to a queue");
    assertThatThrownBy(() -> groups().deleteOffsets(forget.build()))
        .hasMessageContaining("belongs to a queue");
    assertThatThrownBy(() -> groups().resetOffsets(reset.build()))
        .hasMessageContaining("belongs to a queue");
    String join = "open {group: 'own.redrive' topics: 'own.dead'}";
    assertThat(new TextCall(cluster.channel(1), "Consume", join).first())
        .contains("belongs to a queue");
    assertThat(offsets(queue)).isEmpty();
    var list = ListGroupsRequest.newBuilder().setFilter("own.redrive").build();
    assertThat(groups().listGroups(list).getGroups(0).getIsOfQueue()).isTrue();

    queue.stub().deleteQueueGroup(DeleteQueueGroupRequest.newBuilder().setGroup("own").build());
    groups().deleteGroup(delete);
  }

  @Test
  void aJobThatIsRedrivenByOffsetLeavesNoPendingLetter() {
    QueueCalls queue = queue("once", 2);
    queue.produce(1, "a", "b", "c");
    kill(queue, 2);
    queue.settle(queue.take(1).get(0), SETTLE_ACTION_ACCEPT);
    assertThat(offsets(queue)).containsExactly(0L, 1L);
    var request =
        RedriveRequest.newBuilder()
            .setGroup("once")
            .setTopic("once")
            .setPartition(1)
            .addAllOffsets(List.of(2L, 1L, 1L, 9L));

    assertThat(at(3, "once").stub().redrive(request.build()).getOutcomesList())
        .containsExactly(
            RedriveOutcome.REDRIVE_OUTCOME_REOPENED,
            RedriveOutcome.REDRIVE_OUTCOME_REOPENED,
            RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED,
            RedriveOutcome.REDRIVE_OUTCOME_GONE);
    queue.settle(queue.take(2), SETTLE_ACTION_ACCEPT, ByteString.EMPTY);

    assertThat(offsets(queue)).containsExactly(0L);
    redriveAll(queue, false);
    assertThat(QueueCalls.values(queue.poll().getRecordsList())).containsExactly("a");
  }

  private static RedriveRequest byOffset(QueueCalls queue, LongStream offsets) {
    return RedriveRequest.newBuilder()
        .setGroup(queue.group())
        .setTopic(queue.topic())
        .addAllOffsets(offsets.boxed().toList())
        .build();
  }

  @Test
  void aRedriveThatRacesWithTheCommitOfItsLetterMarksIt() {
    QueueCalls queue = queue("racing", 1);
    queue.produce(0, Collections.nCopies(40, "job").toArray(String[]::new));

    for (var job : queue.take(40)) {
      queue.settle(job, SETTLE_ACTION_REJECT);
      RedriveRequest request = byOffset(queue, LongStream.of(job.getOffset()));
      while (queue.stub().redrive(request).getOutcomes(0) == RedriveOutcome.REDRIVE_OUTCOME_LATER) {
        Thread.onSpinWait();
      }
    }

    queue.settle(queue.take(40), SETTLE_ACTION_ACCEPT, ByteString.EMPTY);
    assertThat(offsets(queue)).isEmpty();
  }

  @Test
  void aJobThatDiesDuringARedriveByOffsetIsNotReopenedAndKeepsItsLetter() {
    int partitions = 40;
    topic("during", 1);
    topic("during.dead", partitions);
    cluster.awaitSettled();
    QueueCalls queue =
        at(1, "during").create(QueueConfig.newBuilder().setDeadLetterTopic("during.dead"));
    queue.produce(0, "dead", "running");
    kill(queue, 1);
    var running = queue.take(1).getFirst();
    // The call stores the marks of one partition after the other, which leaves time for the death.
    IntStream.range(1, partitions).forEach(one -> forge(queue, 0, 1, one));

    var call =
        CompletableFuture.supplyAsync(
            () -> queue.stub().redrive(byOffset(queue, LongStream.of(0, 1))),
            task -> new Thread(task).start());
    assertThat(QueueCalls.values(queue.take(1))).containsExactly("dead");
    queue.settle(running, SETTLE_ACTION_REJECT);

    assertThat(call.join().getOutcomesList())
        .containsExactly(
            RedriveOutcome.REDRIVE_OUTCOME_REOPENED, RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED);
    await().until(() -> queue.stats().getDeadLettered() == 2);
    assertThat(queue.poll().getRecordsList()).isEmpty();
  }

  @Test
  void aRedriveByOffsetMarksTheEarlierLetterOfAnUnfinishedJob() {
    QueueCalls queue = queue("unread", 1);
    queue.produce(0, "a");
    forge(queue, 0, 1);

    assertThat(queue.stub().redrive(byOffset(queue, LongStream.of(0))).getOutcomesList())
        .containsExactly(RedriveOutcome.REDRIVE_OUTCOME_UNFINISHED);

    assertThat(offsets(queue)).isEmpty();
  }

  @Test
  void copiesThatFillSeveralBatchesAreRepublishedOnceAndInOrder() {
    Topic.Builder small = Topic.newBuilder().setTopic("copies").setPartitions(1);
    small.getConfigBuilder().setMaxBatchBytes(65_536).setMaxRecordBytes(65_536);
    new TransactionCalls(cluster.channel(1)).create(small);
    topic("copies.dead", 1);
    cluster.awaitSettled();
    QueueCalls queue =
        at(2, "copies").create(QueueConfig.newBuilder().setDeadLetterTopic("copies.dead"));
    List<String> values = IntStream.range(0, 20).mapToObj(i -> i + "x".repeat(4_000)).toList();
    values.forEach(value -> queue.produce(0, value));
    kill(queue, 20);
    await().until(() -> offsets(queue).size() == 20);
    trim(queue, "copies", 20);
    var request = some(queue).setAll(true).setRepublish(true);

    assertThat(redrive(queue, request.clone().setValidateOnly(true)).getLeft()).isEqualTo(20);
    assertThat(queue.poll().getRecordsList()).isEmpty();
    assertThat(redrive(queue, request).getRepublished()).isEqualTo(20);
    assertThat(redrive(queue, request).getRepublished()).isZero();

    assertThat(QueueCalls.values(queue.take(20))).isEqualTo(values);
    assertThat(queue.poll().getRecordsList()).isEmpty();
    assertThat(offsets(queue)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"TOPIC_COMPRESSION_GZIP", "TOPIC_COMPRESSION_LZ4", "TOPIC_COMPRESSION_ZSTD"})
  void lettersAndCopiesHaveTheCodecThatTheirTopicDemands(TopicCompression compression) {
    String name = compression.name();
    QueueCalls queue = queue(name, 1);
    queue.produce(0, "a", "b");
    for (String topic : List.of(name, name + ".dead")) {
      var update = UpdateTopicRequest.newBuilder();
      update.getTopicBuilder().setTopic(topic).getConfigBuilder().setCompression(compression);
      update.getUpdateMaskBuilder().addPaths("config.compression");
      queue.topics().updateTopic(update.build());
    }
    cluster.awaitSettled();

    kill(queue, 2);
    await().until(() -> offsets(queue).size() == 2);
    trim(queue, name, 2);

    assertThat(redrive(queue, some(queue).setAll(true).setRepublish(true)).getRepublished())
        .isEqualTo(2);
    assertThat(QueueCalls.values(queue.take(2))).containsExactly("a", "b");
  }

  @Test
  void aNamedConsumerGroupHasItsOwnMarksAndIsNotThatOfAnotherQueueGroup() {
    QueueCalls queue = queue("named", 1);
    queue("neighbor", 1);
    forge(queue, 2);
    var request = some(queue).setAll(true).setSkipGone(true).setConsumerGroup("mine");

    assertThat(redrive(queue, request).getSkipped()).isEqualTo(2);
    assertThat(redrive(queue, request).getSkipped()).isZero();
    assertThat(offsets(queue)).hasSize(2);
    assertThatThrownBy(() -> redrive(queue, request.setConsumerGroup("neighbor.redrive")))
        .hasMessageContaining("belongs to another queue group");
  }

  @Test
  void aRedriveByOffsetMarksAllLettersOfItsJob() {
    QueueCalls queue = queue("twice", 1);
    queue.produce(0, "a");
    kill(queue, 1);
    forge(queue, 6_000);
    forge(queue, 6_000);
    forge(queue, 0, 1);

    assertThat(queue.stub().redrive(byOffset(queue, LongStream.of(0))).getOutcomesList())
        .containsExactly(RedriveOutcome.REDRIVE_OUTCOME_REOPENED);

    assertThat(offsets(queue)).hasSize(12_000).doesNotContain(0L, 12_001L);
  }

  @Test
  void hundredsOfScatteredJobsAreRedrivenByOffsetAndTooManyAreRefusedWhole() {
    QueueCalls queue = queue("tenth", 1);
    queue.produce(0, Collections.nCopies(6_000, "job").toArray(String[]::new));
    for (int i = 0; i < 12; i++) {
      kill(queue, 500);
    }
    RedriveRequest tooMany = byOffset(queue, LongStream.range(0, 1_000).map(i -> 5 + 6 * i));
    RedriveRequest tenths = byOffset(queue, LongStream.range(0, 300).map(i -> 3_000 + 10 * i));

    assertThatThrownBy(() -> queue.stub().redrive(tooMany))
        .hasMessageContaining("oldest letters first");
    assertThat(queue.stub().redrive(tenths).getOutcomesList())
        .containsOnly(RedriveOutcome.REDRIVE_OUTCOME_REOPENED);

    assertThat(offsets(queue)).hasSize(5_700);
  }

  @Test
  void theKeptJobsOfAShareGroupAreItsLettersUntilItHasATopicForThem() {
    QueueCalls queue = queue("kept", 2);
    queue.update(
        QueueConfig.newBuilder()
            .setDeadLetterTopic("")
            .setFollowsSubscriptions(true)
            .setMaxDeliveries(1));
    queue.produce(0, "a", "b");
    queue.produce(1, "c");
    queue.settle(queue.take(3), SettleAction.SETTLE_ACTION_RELEASE, ByteString.EMPTY);
    assertThat(letters(queue, 2))
        .extracting(DeadLetter::getReason)
        .containsExactly("no good", "no good", "no good");

    assertThat(redrive(queue, some(queue, 1, 7).setValidateOnly(true)))
        .isEqualTo(RedriveDeadLettersResponse.newBuilder().setLeft(1).setSkipped(1).build());
    assertThat(redrive(queue, some(queue, 1)).getReopenedList()).containsExactly("kept/0@1");
    queue.settle(queue.take(1).get(0), SETTLE_ACTION_ACCEPT);
    assertThat(redrive(queue, some(queue, 1)).getSkipped()).isEqualTo(1);

    queue.update(QueueConfig.newBuilder().setDeadLetterTopic("kept.dead"));
    await().until(() -> queue.stats().getDeadLettered() == 2);
    assertThat(letters(queue, 2))
        .extracting(one -> one.getValue().toStringUtf8())
        .containsExactly("a", "c");
  }

  @Test
  void aSelectionThatIsTooScatteredIsRefusedInPartAndAllStillWorks() {
    QueueCalls queue = queue("far", 1);
    forge(queue, 6_000);
    forge(queue, 6_000);
    long[] scattered = LongStream.range(0, 500).map(i -> 2_000 + 10 * i).toArray();

    RedriveDeadLettersResponse answer = redrive(queue, some(queue, scattered).setSkipGone(true));

    assertThat(answer.getSkipped()).isBetween(350, 499);
    assertThat(answer.getLeft()).isEqualTo(500 - answer.getSkipped());
    assertThat(answer.getAdvice()).contains("oldest ones first");
    assertThat(offsets(queue)).hasSize(12_000 - answer.getSkipped());
    assertThat(
            redriveAll(queue, true).stream().mapToInt(RedriveDeadLettersResponse::getSkipped).sum())
        .isEqualTo(12_000 - answer.getSkipped());
    assertThat(offsets(queue)).isEmpty();
  }

  @Test
  void aTopicThatIsCreatedFromADescribedOneKeepsTheBuiltInRetention() {
    var topics = queue("model", 1).topics();
    Topic model =
        topics.getTopic(GetTopicRequest.newBuilder().setTopic("model").build()).getTopic();
    var copy = Topic.newBuilder().setTopic("model-copy").setPartitions(1);
    copy.setConfig(model.getConfig()).setSources(model.getSources());

    Topic created =
        topics.createTopic(CreateTopicRequest.newBuilder().setTopic(copy).build()).getTopic();

    assertThat(created.getConfig()).isEqualTo(model.getConfig());
    assertThat(created.getSources().getOwnList()).doesNotContain("retention.time");
  }

  @Test
  void badRequestsAreRefused() {
    QueueCalls queue = queue("bad", 1);
    var inOtherPartition = some(queue).addIds(DeadLetterId.newBuilder().setPartition(1));
    for (var request :
        List.of(
            some(queue),
            some(queue, 0).setAll(true),
            some(queue, -1),
            some(queue, new long[1_001]),
            some(queue).setAll(true).setPageToken("0-0-0-0"))) {
      assertThatThrownBy(() -> redrive(queue, request)).hasMessageStartingWith("INVALID_ARGUMENT");
    }
    assertThatThrownBy(() -> redrive(at(2, "bad"), inOtherPartition))
        .hasMessageContaining("partition");

    queue.update(QueueConfig.newBuilder().setDeadLetterTopic(""));
    assertThat(letters(queue, 1)).isEmpty();
    assertThatThrownBy(() -> redrive(queue, some(queue, 0)))
        .hasMessageContaining("no dead-letter topic");
  }
}
