// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member of a group, with a handler or by polling, against a group that counts and checks. */
class GroupConsumerTest {
  private static final int RECORD_BYTES = 1_000;

  private final Map<Integer, List<Long>> handled = new ConcurrentHashMap<>();
  private final List<String> events = new CopyOnWriteArrayList<>();
  private FakeGroup group;
  private ScriptedServer server;
  private AlmadiaClient client;

  private void start(int partitions, long records) throws IOException {
    group = new FakeGroup(partitions, records, RECORD_BYTES);
    server = new ScriptedServer(group);
    client = new ManualClock().client(server);
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
    assertThat(group.offences()).isEmpty();
  }

  private ConsumerOptions options() {
    return ConsumerOptions.of("billing", FakeGroup.TOPIC)
        .withCommitInterval(Duration.ofMillis(100))
        .withListener(new Events());
  }

  /** What the consumer tells, in short. */
  private final class Events implements ConsumerListener {
    @Override
    public void revoked(TopicPartition partition) {
      events.add("revoked " + partition.getPartition());
    }

    @Override
    public void lost(TopicPartition partition) {
      events.add("lost " + partition.getPartition());
    }

    @Override
    public void dataLost(TopicPartition partition, long fromOffset, long toOffset) {
      events.add("skipped to " + toOffset);
    }

    @Override
    public void deletesMissed(TopicPartition partition) {
      events.add("deletes missed");
    }

    @Override
    public void stopped(TopicPartition partition, long offset, Throwable failure) {
      events.add("stopped " + partition.getPartition() + " at " + offset);
    }

    @Override
    public void retried(ConsumedRecord record, int tries, Throwable failure) {
      events.add("retried " + record.offset() + " after " + tries);
    }
  }

  private void note(ConsumedRecord record) {
    handled
        .computeIfAbsent(record.partition(), unused -> new CopyOnWriteArrayList<>())
        .add(record.offset());
  }

  private List<Long> handledOf(int partition) {
    return handled.getOrDefault(partition, List.of());
  }

  private static List<Long> upTo(long end) {
    return LongStream.range(0, end).boxed().toList();
  }

  @Test
  void aHandlerGetsEachPartitionInOrderAndWhatItDidIsCommitted() throws Exception {
    start(6, 200);
    try (GroupConsumer consumer = client.consumer(options(), this::note)) {
      await().until(() -> LongStream.range(0, 6).allMatch(p -> group.committed((int) p) == 200));
      assertThat(consumer.assignment()).hasSize(6);
      assertThat(consumer.lagRecords()).isZero();
    }
    for (int partition = 0; partition < 6; partition++) {
      assertThat(handledOf(partition)).isEqualTo(upTo(200));
    }
    assertThat(group.isOpen()).isFalse();
  }

  @Test
  void whatAPollGaveIsCommittedWhenTheNextOneBeginsAndNotByClosing() throws Exception {
    start(1, 12);
    try (GroupConsumer consumer = client.consumer(options().withPollRecords(5))) {
      assertThat(poll(consumer)).hasSize(5);
      assertThat(group.committed(0)).isZero();
      assertThat(poll(consumer)).extracting(ConsumedRecord::offset).startsWith(5L);
      await().until(() -> group.committed(0) == 5);
    }
    assertThat(group.committed(0)).isEqualTo(5);
  }

  private static List<ConsumedRecord> poll(GroupConsumer consumer) {
    return consumer.poll(HANG);
  }

  @Test
  void commitIsDurableWhenItReturns() throws Exception {
    start(1, 20);
    try (GroupConsumer consumer =
        client.consumer(options().withManualCommits().withPollRecords(5))) {
      List<ConsumedRecord> first = poll(consumer);
      consumer.commit(first.subList(0, 3));
      assertThat(group.committed(0)).isEqualTo(3);
      consumer.commit();
      assertThat(group.committed(0)).isEqualTo(first.size());
      poll(consumer);
      poll(consumer);
    }
    assertThat(group.committed(0)).as("nobody else commits").isEqualTo(5);
  }

  @Test
  void aRevokedPartitionIsFinishedAndCommittedBeforeItGoes() throws Exception {
    start(2, 100);
    CountDownLatch atWork = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    try (GroupConsumer consumer =
        client.consumer(
            options().withCommitInterval(Duration.ofHours(1)),
            record -> {
              if (record.partition() == 0 && record.offset() == 7) {
                atWork.countDown();
                goOn.await();
              }
              note(record);
            })) {
      atWork.await();
      group.revoke(0);
      // This record follows the revocation on the stream.
      group.append(1, 1);
      await().until(() -> handledOf(1).size() == 101);
      assertThat(group.released()).as("it is still at work").isEmpty();
      goOn.countDown();
      await().until(() -> events.contains("revoked 0"));
      assertThat(handledOf(0)).isEqualTo(upTo(8));
      assertThat(group.committed(0)).isEqualTo(8);
      assertThat(consumer.assignment()).containsExactly(FakeGroup.at(1));
    }
  }

  /** The application commits one more than the last record, and knows of nothing behind it. */
  @Test
  void whatAFilterLeftOutDoesNotKeepARevokedPartition() throws Exception {
    start(1, 5);
    group.leaveOutBehindTheLast(10);
    try (GroupConsumer consumer = client.consumer(options().withManualCommits())) {
      consumer.commit(poll(consumer));
      assertThat(consumer.poll(Duration.ofMillis(1))).isEmpty();
      group.revoke(0);

      await().until(() -> events.contains("revoked 0"));
      assertThat(group.committed(0)).isEqualTo(5);
    }
  }

  @Test
  @Tag("integration")
  void aBrokenStreamIsResumedWithoutGapAndWithoutRepeat() throws Exception {
    start(3, 2_000);
    try (GroupConsumer consumer = client.consumer(options(), this::note)) {
      int handledAtBreak = 0;
      for (int i = 1; i <= 5; i++) {
        int before = handledAtBreak;
        await().until(() -> handledOf(0).size() > before);
        await().until(group::isOpen);
        group.breakStream(Status.UNAVAILABLE.asRuntimeException(), null);
        handledAtBreak = handledOf(0).size();
        group.append(0, 500);
      }
      await().until(() -> group.committed(0) == 4_500);
      await().until(() -> group.committed(2) == 2_000);
      assertThat(handledOf(0)).isEqualTo(upTo(4_500));
      assertThat(handledOf(2)).isEqualTo(upTo(2_000));
      assertThat(events).noneMatch(event -> event.startsWith("lost"));
      assertThat(consumer.assignment()).hasSize(3);
    }
  }

  @Test
  void whoIsFencedEndsWithTheReason() throws Exception {
    start(1, 1);
    try (GroupConsumer consumer = client.consumer(options())) {
      poll(consumer);
      group.breakStream(
          ScriptedServer.error(
              ErrorReason.ERROR_REASON_MEMBER_FENCED, "taken out", Map.of("cause", "removed")),
          null);
      AlmadiaException failure = catchThrowableOfType(AlmadiaException.class, () -> poll(consumer));
      assertThat(failure.reason()).isEqualTo("MEMBER_FENCED");
      CompletionException ended =
          catchThrowableOfType(CompletionException.class, () -> consumer.ended().join());
      assertThat(ended).hasCauseInstanceOf(AlmadiaException.class);
      assertThat(group.streams()).isEqualTo(1);
      await().until(() -> events.contains("lost 0"));
    }
  }

  @Test
  void aRandomIdThatItsOwnLateStreamTookIsOpenedAgain() throws Exception {
    start(1, 10);
    try (GroupConsumer consumer = client.consumer(options(), this::note)) {
      await().until(() -> group.committed(0) == 10);
      replaceMember();
      group.append(0, 10);
      await().until(() -> group.committed(0) == 20 || consumer.ended().isDone());
      assertThat(handledOf(0)).isEqualTo(upTo(20));
    }
  }

  @Test
  void aChosenIdThatAnotherStreamTookEndsTheConsumer() throws Exception {
    start(1, 1);
    try (GroupConsumer consumer = client.consumer(options().withMemberId("pod-0"))) {
      poll(consumer);
      replaceMember();
      AlmadiaException failure = catchThrowableOfType(AlmadiaException.class, () -> poll(consumer));
      assertThat(failure.reason()).isEqualTo("MEMBER_FENCED");
    }
  }

  private void replaceMember() {
    group.breakStream(
        ScriptedServer.error(
            ErrorReason.ERROR_REASON_MEMBER_FENCED, "same id", Map.of("cause", "replaced")),
        null);
  }

  @Test
  void aMembershipThatExpiredIsBegunAnew() throws Exception {
    start(1, 10);
    try (GroupConsumer consumer = client.consumer(options(), this::note)) {
      await().until(() -> group.committed(0) == 10);
      group.forgetMember();
      expireStream();
      assertThat(events).contains("lost 0");
      assertThat(consumer.assignment()).hasSize(1);
    }
  }

  @Test
  void aSessionTimeoutCostsNoPartitionWithinTheResumeWindow() throws Exception {
    start(1, 10);
    try (GroupConsumer consumer = client.consumer(options(), this::note)) {
      await().until(() -> group.committed(0) == 10);
      expireStream();
      assertThat(events).isEmpty();
      assertThat(consumer.assignment()).hasSize(1);
    }
  }

  /** Returns when the next stream has committed ten further records. */
  private void expireStream() {
    group.breakStream(
        ScriptedServer.error(
            ErrorReason.ERROR_REASON_MEMBER_FENCED, "away", Map.of("cause", "expired")),
        null);
    group.append(0, 10);
    await().until(() -> group.committed(0) == 20);
  }

  @Test
  void aPartitionThatComesBackWaitsForItsOnRevoke() throws Exception {
    start(2, 0);
    CompletableFuture<Void> mayReturn = new CompletableFuture<>();
    ConsumerOptions sink =
        options()
            .withThreads(2)
            .withOnRevoke(partition -> {
              events.add("callback");
              mayReturn.join();
            });
    try (GroupConsumer consumer = client.consumer(sink, this::note)) {
      await().until(() -> consumer.assignment().size() == 2);
      group.take(0);
      await().until(() -> events.contains("callback"));
      group.give(0);
      group.append(0, 5);
      group.append(1, 5);
      await().until(() -> group.committed(1) == 5);
      List<Long> duringCallback = List.copyOf(handledOf(0));
      mayReturn.complete(null);
      await().until(() -> group.committed(0) == 5);
      assertThat(duringCallback).isEmpty();
    }
  }

  @Test
  void aPartitionThatComesBackWaitsForItsRunningHandler() throws Exception {
    start(2, 0);
    CompletableFuture<Void> mayReturn = new CompletableFuture<>();
    RecordHandler handler =
        record -> {
          note(record);
          if (record.partition() == 0) {
            mayReturn.join();
          }
        };
    try (GroupConsumer consumer = client.consumer(options().withThreads(3), handler)) {
      await().until(() -> consumer.assignment().size() == 2);
      group.append(0, 1);
      await().until(() -> handledOf(0).size() == 1);
      group.take(0);
      group.give(0);
      group.append(1, 5);
      await().until(() -> group.committed(1) == 5);
      List<Long> duringHandler = List.copyOf(handledOf(0));
      mayReturn.complete(null);
      await().until(() -> group.committed(0) == 1);
      assertThat(duringHandler).containsExactly(0L);
    }
  }

  @Test
  void aCommitAfterASeekToTheEndCommitsTheEnd() throws Exception {
    start(1, 20);
    try (GroupConsumer consumer = client.consumer(options().withManualCommits())) {
      poll(consumer);
      consumer.seek(
          FakeGroup.at(0), Position.newBuilder().setLatest(Latest.getDefaultInstance()).build());
      consumer.commit();
      assertThat(group.committed(0)).isEqualTo(20);
    }
  }

  @Test
  void withoutRetriesAPartitionStopsWhereTheHandlerFailsAndOthersGoOn() throws Exception {
    start(2, 50);
    Set<Long> poison = new HashSet<>(Set.of(20L));
    try (GroupConsumer consumer =
        client.consumer(
            options().withRetry(false),
            record -> {
              if (record.partition() == 0 && poison.contains(record.offset())) {
                throw new IOException("cannot process " + record.offset());
              }
              note(record);
            })) {
      await().until(() -> events.contains("stopped 0 at 20"));
      await().until(() -> group.committed(1) == 50);
      await().until(() -> group.committed(0) == 20);
      consumer.seek(FakeGroup.at(0), Position.newBuilder().setOffset(21).build());
      await().until(() -> group.committed(0) == 50);
      assertThat(handledOf(0)).hasSize(49).doesNotContain(20L);
    }
  }

  @Test
  void aRecordIsTriedAgainUntilItIsProcessed() throws Exception {
    start(1, 30);
    List<Long> tried = new CopyOnWriteArrayList<>();
    try (GroupConsumer consumer =
        client.consumer(
            options(),
            record -> {
              tried.add(record.offset());
              if (record.offset() == 3 && tried.size() < 6) {
                throw new IllegalStateException("not yet");
              }
              note(record);
            })) {
      await().until(() -> group.committed(0) == 30);
      assertThat(handledOf(0)).isEqualTo(upTo(30));
      assertThat(events).contains("retried 3 after 1", "retried 3 after 2");
      assertThat(consumer.assignment()).hasSize(1);
    }
  }

  @Test
  void partitionsThatTakeLongDoNotHoldUpOthers() throws Exception {
    start(4, 1_000);
    CountDownLatch goOn = new CountDownLatch(1);
    ConsumerOptions small = options().withBufferBytes(128 << 10).withThreads(3);
    try (GroupConsumer consumer =
        client.consumer(
            small,
            record -> {
              if (record.partition() < 2) {
                goOn.await();
              }
              note(record);
            })) {
      await().until(() -> group.committed(3) == 1_000);
      assertThat(handledOf(2)).isNotEmpty();
      goOn.countDown();
      await().until(() -> group.committed(0) == 1_000);
      assertThat(consumer.assignment()).hasSize(4);
    }
  }

  @Test
  void aPausedPartitionGivesNothingAndGoesOnWhereItWas() throws Exception {
    start(2, 40);
    try (GroupConsumer consumer = client.consumer(options())) {
      List<ConsumedRecord> first = poll(consumer);
      TopicPartition paused = FakeGroup.at(first.get(0).partition());
      consumer.pause(List.of(paused));
      List<Long> others = new ArrayList<>();
      while (others.size() < 40) {
        for (ConsumedRecord record : poll(consumer)) {
          assertThat(record.partition()).isNotEqualTo(paused.getPartition());
          others.add(record.offset());
        }
      }
      assertThat(consumer.poll(Duration.ofMillis(50))).isEmpty();
      consumer.resume(List.of(paused));
      assertThat(poll(consumer).get(0).offset()).isEqualTo(first.size());
    }
  }

  @Test
  void aPollHearsOnceOfAPartitionThatCannotBeReadOn() throws Exception {
    start(1, 5);
    try (GroupConsumer consumer = client.consumer(options())) {
      assertThat(poll(consumer)).hasSize(5);
      group.fail(0, "OFFSET_OUT_OF_RANGE");
      AlmadiaException failure = catchThrowableOfType(AlmadiaException.class, () -> poll(consumer));
      assertThat(failure.reason()).isEqualTo("OFFSET_OUT_OF_RANGE");
      group.append(0, 5);
      consumer.seek(FakeGroup.at(0), Position.newBuilder().setOffset(6).build());
      assertThat(poll(consumer)).extracting(ConsumedRecord::offset).startsWith(6L);
    }
  }

  @Test
  void missedTombstonesAreNoLostRecordsToAMemberThatSkipsLosses() throws Exception {
    start(1, 5);
    try (GroupConsumer consumer = client.consumer(options().withSkippedDataLoss())) {
      poll(consumer);
      group.tellLoss(0, 0);
      group.tellLoss(0, 3);
      await().until(() -> events.size() == 2);
      assertThat(events).containsExactly("deletes missed", "skipped to 3");
    }
  }

  @Test
  void aCommitOfRecordsDoesNotPassTheTargetOfASeek() throws Exception {
    start(1, 100);
    try (GroupConsumer consumer = client.consumer(options().withManualCommits())) {
      List<ConsumedRecord> records = poll(consumer);
      consumer.seek(FakeGroup.at(0), at(2));
      consumer.commit(records);
      assertThat(group.committed(0)).isEqualTo(2);
    }
  }

  @Test
  void whoCommitsWhatWasTakenFromItIsTold() throws Exception {
    start(1, 5);
    try (GroupConsumer consumer = client.consumer(options().withManualCommits())) {
      List<ConsumedRecord> records = poll(consumer);
      group.take(0);
      await().until(() -> events.contains("lost 0"));
      AlmadiaException failure =
          catchThrowableOfType(AlmadiaException.class, () -> consumer.commit(records));
      assertThat(failure.reason()).isEqualTo("COMMIT_STALE");
    }
  }

  @Test
  void aGroupThatRefusesAtOnceIsNotAskedAgain() throws Exception {
    start(1, 1);
    try (GroupConsumer consumer = client.consumer(options())) {
      poll(consumer);
      group.breakStream(
          Status.UNAVAILABLE.asRuntimeException(),
          ScriptedServer.error(ErrorReason.ERROR_REASON_GROUP_LIMIT, "full", Map.of()));
      AlmadiaException failure = catchThrowableOfType(AlmadiaException.class, () -> poll(consumer));
      assertThat(failure.reason()).isEqualTo("GROUP_LIMIT");
    }
  }

  @Test
  void recordsOfALostPartitionGiveTheirCreditBack() throws Exception {
    start(1, 10_000);
    try (GroupConsumer consumer =
        client.consumer(options().withPollRecords(1).withBufferBytes(1 << 16))) {
      for (int round = 1; round <= 30; round++) {
        assertThat(consumer.poll(HANG)).as("round %d", round).isNotEmpty();
        assertThat(group.streams()).as("a stream that stands still is opened anew").isEqualTo(1);
        int losses = round;
        group.take(0);
        await().until(() -> events.size() == losses);
        group.give(0);
      }
    }
  }

  @Test
  void thePositionCountsOnlyWhatTheApplicationGot() throws Exception {
    start(1, 12);
    try (GroupConsumer consumer = client.consumer(options().withPollRecords(3))) {
      assertThat(consumer.poll(HANG)).hasSize(3);
      assertThat(consumer.positions()).isEqualTo(Map.of(FakeGroup.at(0), 3L));
    }
  }

  private static Position at(long offset) {
    return Position.newBuilder().setOffset(offset).build();
  }

  @Test
  void anAutomaticCommitDoesNotPassTheTargetOfASeek() throws Exception {
    start(1, 100);
    try (GroupConsumer consumer = client.consumer(options())) {
      for (int tries = 0; tries < 3; tries++) {
        assertThat(poll(consumer)).extracting(ConsumedRecord::offset).contains(2L);
        consumer.seek(FakeGroup.at(0), at(2));
      }
    }
    assertThat(group.committed(0)).isEqualTo(2);
  }

  @Test
  void aManualCommitDoesNotPassTheTargetOfASeek() throws Exception {
    start(1, 100);
    try (GroupConsumer consumer = client.consumer(options().withManualCommits())) {
      assertThat(poll(consumer)).hasSize(5);
      consumer.seek(FakeGroup.at(0), at(2));
      consumer.commit();
      assertThat(group.committed(0)).isEqualTo(2);
    }
  }

  @Test
  void aHandlerThatSeeksToItsRecordHasNotProcessedIt() throws Exception {
    start(1, 100);
    CompletableFuture<GroupConsumer> made = new CompletableFuture<>();
    RecordHandler handler =
        record -> {
          note(record);
          if (record.offset() == 3) {
            made.join().seek(FakeGroup.at(0), at(3));
          }
        };
    try (GroupConsumer consumer = client.consumer(options(), handler)) {
      made.complete(consumer);
      await().until(() -> handledOf(0).size() > 6);
    }
    assertThat(group.committed(0)).isEqualTo(3);
  }

  @Test
  void aStreamThatAProxyResetsIsOpenedAgain() throws Exception {
    start(1, 10);
    try (GroupConsumer consumer = client.consumer(options(), this::note)) {
      await().until(() -> group.committed(0) == 10);
      group.breakStream(Status.INTERNAL.withDescription("RST_STREAM").asRuntimeException(), null);
      group.append(0, 10);
      await().until(() -> group.committed(0) == 20 || consumer.ended().isDone());
      assertThat(handledOf(0)).isEqualTo(upTo(20));
    }
  }

  @Test
  void onRevokeRunsInsideThePollBeforeThePartitionMoves() throws Exception {
    start(1, 5);
    CompletableFuture<GroupConsumer> made = new CompletableFuture<>();
    Thread polling = Thread.currentThread();
    ConsumerOptions sink =
        options()
            .withManualCommits()
            .withOnRevoke(partition -> {
              assertThat(Thread.currentThread()).isSameAs(polling);
              assertThat(group.released()).isEmpty();
              made.join().commit();
            });
    try (GroupConsumer consumer = client.consumer(sink)) {
      made.complete(consumer);
      assertThat(poll(consumer)).hasSize(5);
      group.revoke(0);
      await()
          .pollInSameThread()
          .until(() -> consumer.poll(Duration.ZERO).isEmpty() && events.contains("revoked 0"));
      assertThat(group.committed(0)).isEqualTo(5);
    }
  }

  @Test
  void aCommitInOnRevokeAtCloseLeavesOutTheLastPoll() throws Exception {
    start(1, 10);
    CompletableFuture<GroupConsumer> made = new CompletableFuture<>();
    ConsumerOptions sink =
        options().withManualCommits().withOnRevoke(partition -> made.join().commit());
    try (GroupConsumer consumer = client.consumer(sink)) {
      made.complete(consumer);
      poll(consumer);
      poll(consumer);
    }
    assertThat(group.committed(0)).isEqualTo(5);
  }

  @Test
  void atMostOnceTheBufferIsGivenBackAtARevocationAndAtClose() throws Exception {
    start(2, 100);
    try (GroupConsumer consumer = client.consumer(options().withAtMostOnce())) {
      int first = poll(consumer).get(0).partition();
      consumer.pause(List.of(FakeGroup.at(first)));
      group.revoke(first);
      poll(consumer);
      await().until(() -> events.contains("revoked " + first));
      assertThat(group.givenBack()).isEqualTo(Map.of(first, 5L));
    }
    assertThat(group.givenBack()).isEqualTo(Map.of(0, 5L, 1, 5L));
  }

  @Test
  void onlyAMemberWithARandomIdLeavesAtClose() throws Exception {
    start(1, 1);
    try (GroupConsumer consumer = client.consumer(options().withMemberId("pod-0"))) {
      poll(consumer);
    }
    await().until(() -> !group.isOpen());
    assertThat(group.leaves()).isZero();
    try (GroupConsumer consumer = client.consumer(options())) {
      poll(consumer);
    }
    assertThat(group.leaves()).isOne();
  }

  @Test
  void aPartitionCountsAsStoppedUntilItIsResumed() throws Exception {
    start(1, 1);
    RecordHandler failsOnce =
        record -> {
          note(record);
          if (handledOf(0).size() == 1) {
            throw new IOException("the database is away");
          }
        };
    try (GroupConsumer consumer = client.consumer(options().withRetry(false), failsOnce)) {
      await().until(() -> events.contains("stopped 0 at 0"));
      assertThat(consumer.stoppedPartitions()).containsExactly(FakeGroup.at(0));
      consumer.resume(consumer.stoppedPartitions());
      assertThat(consumer.stoppedPartitions()).isEmpty();
    }
  }
}
