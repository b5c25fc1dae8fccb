// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A consumer commits only work whose output is stored. A poll has five records. */
class ConsumerOutputTest {
  private static final ConsumerOptions AUTOMATIC =
      ConsumerOptions.of("billing", FakeGroup.TOPIC).withCommitInterval(Duration.ofMillis(100));
  private static final ConsumerOptions RARELY = AUTOMATIC.withCommitInterval(Duration.ofHours(1));
  private static final ConsumerOptions MANUAL = AUTOMATIC.withManualCommits();
  private static final String REFUSAL = "has no partition 7";

  private final FakeGroup group = new FakeGroup(1, 20, 10);
  private final ScriptedProducerService output =
      new ScriptedProducerService(
          100,
          1 << 20,
          (stream, batch) ->
              batch.getPartition() == 7
                  ? Status.INVALID_ARGUMENT.withDescription(REFUSAL).asRuntimeException()
                  : null);
  private final List<Long> handled = new CopyOnWriteArrayList<>();
  private ScriptedServer server;
  private AlmadiaClient client;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer(group, output);
    client = new ManualClock().client(server);
  }

  @AfterEach
  void stop() {
    output.release();
    client.close();
    server.close();
    assertThat(group.offences()).isEmpty();
  }

  private Producer producer() {
    return client.producer("invoices", ProducerOptions.defaults().withoutIdempotence());
  }

  private void sendUnacknowledged() {
    output.holdAcks = true;
    var unused = producer().send("key", "value");
    await().until(() -> output.heldCount() > 0);
  }

  /** Returns once the record has failed. Its callback excuses nothing, but keeps close quiet. */
  private CompletableFuture<Acknowledged> sendRefused() {
    CompletableFuture<Acknowledged> sent = producer().send(KeyValues.record("key", "value"), 7);
    var unused = sent.exceptionally(failure -> null);
    await().until(sent::isDone);
    assertThat(sent.isCompletedExceptionally()).isTrue();
    return sent;
  }

  private static long firstOf(GroupConsumer consumer) {
    return consumer.poll(HANG).get(0).offset();
  }

  @Test
  void anAutomaticCommitWaitsForTheOutputWhileThePollsGoOn() {
    try (GroupConsumer consumer = client.consumer(AUTOMATIC)) {
      firstOf(consumer);
      firstOf(consumer);
      sendUnacknowledged();
      await().until(() -> group.committed(0) == 5);
      assertThat(firstOf(consumer)).isEqualTo(10);
      assertThat(firstOf(consumer)).isEqualTo(15);
      // Credit comes once a second, so several commits were due meanwhile.
      int credits = group.credits();
      await().until(() -> group.credits() > credits);
      assertThat(group.committed(0)).isEqualTo(5);
      output.release();
      await().until(() -> group.committed(0) == 15);
    }
  }

  @Test
  void aRevokedPartitionStaysUntilItsOutputIsStored() {
    try (GroupConsumer consumer = client.consumer(RARELY)) {
      firstOf(consumer);
      sendUnacknowledged();
      consumer.pause(List.of(FakeGroup.at(0)));
      consumer.poll(Duration.ZERO);
      group.revoke(0);
      group.add(1, 5);
      firstOf(consumer);
      assertThat(group.released()).isEmpty();
      output.release();
      await().until(() -> group.released().contains(0));
      assertThat(group.committed(0)).isEqualTo(5);
    }
  }

  @Test
  void aSeekBackLowersACommitThatWaitsForItsOutput() throws Exception {
    try (GroupConsumer consumer = client.consumer(MANUAL)) {
      firstOf(consumer);
      sendUnacknowledged();
      Thread committing = new Thread(consumer::commit);
      committing.start();
      await().until(() -> committing.getState() == Thread.State.TIMED_WAITING);
      consumer.seek(FakeGroup.at(0), Position.newBuilder().setOffset(2).build());
      output.release();
      committing.join();
    }
    assertThat(group.committed(0)).isEqualTo(2);
  }

  @Test
  void aPollThrowsAFailedOutputOnceAndItsInputComesAgain() {
    try (GroupConsumer consumer = client.consumer(AUTOMATIC)) {
      firstOf(consumer);
      firstOf(consumer);
      await().until(() -> group.committed(0) == 5);
      var unused = sendRefused();
      assertThatThrownBy(
              () -> {
                while (true) {
                  consumer.poll(HANG);
                }
              })
          .hasMessageContaining(REFUSAL);
      assertThat(firstOf(consumer)).isEqualTo(5);
      assertThat(group.committed(0)).isEqualTo(5);
      consumer.commit();
      assertThat(group.committed(0)).isEqualTo(10);
    }
  }

  @Test
  void aSeekToTheRecordInHandDoesNotCancelTheReturn() {
    try (GroupConsumer consumer = client.consumer(MANUAL)) {
      firstOf(consumer);
      var unused = sendRefused();
      firstOf(consumer);
      assertThatThrownBy(consumer::commit).hasMessageContaining(REFUSAL);
      consumer.seek(FakeGroup.at(0), Position.newBuilder().setOffset(7).build());
      consumer.commit();
      assertThat(group.committed(0)).isZero();
      assertThat(firstOf(consumer)).isZero();

      consumer.seek(FakeGroup.at(0), Position.newBuilder().setOffset(7).build());
      assertThat(firstOf(consumer)).as("a later seek counts").isEqualTo(7);
    }
  }

  @Test
  void recordsThatWereTakenBackCommitNothing() {
    try (GroupConsumer consumer = client.consumer(MANUAL)) {
      List<ConsumedRecord> old = consumer.poll(HANG);
      var unused = sendRefused();
      assertThatThrownBy(() -> consumer.commit(old)).hasMessageContaining(REFUSAL);
      List<ConsumedRecord> again = consumer.poll(HANG);
      consumer.commit(old);
      assertThat(group.committed(0)).isZero();
      consumer.commit(again.get(2));
      assertThat(group.committed(0)).isEqualTo(3);
    }
  }

  @Test
  void aCloseThrowsAFailedOutputAndLeavesWithoutACommit() {
    GroupConsumer consumer = client.consumer(RARELY);
    firstOf(consumer);
    var unused = sendRefused();
    firstOf(consumer);
    assertThatThrownBy(consumer::close).hasMessageContaining(REFUSAL);
    assertThat(group.committed(0)).isZero();
    assertThat(group.leaves()).isOne();
  }

  @Test
  void aFailureFromBeforeTheConsumerDoesNotConcernIt() {
    var unused = sendRefused();
    try (GroupConsumer consumer = client.consumer(MANUAL)) {
      firstOf(consumer);
      consumer.commit();
    }
    assertThat(group.committed(0)).isEqualTo(5);
  }

  @Test
  void aHandlerGetsTheInputOfAFailedOutputAgain() {
    AtomicBoolean fails = new AtomicBoolean(true);
    RecordHandler handler =
        record -> {
          handled.add(record.offset());
          if (record.offset() == 7 && fails.get()) {
            var unused = sendRefused();
          }
        };
    try (GroupConsumer consumer = client.consumer(AUTOMATIC, handler)) {
      await().until(() -> handled.stream().filter(offset -> offset == 7).count() >= 2);
      assertThat(consumer.stoppedPartitions()).containsExactly(FakeGroup.at(0));
      assertThat(group.committed(0)).isLessThanOrEqualTo(7);
      fails.set(false);
      await().until(() -> group.committed(0) == 20);
      assertThat(consumer.stoppedPartitions()).isEmpty();
    }
  }

  @Test
  void aHandlerThatWaitsForAFailedOutputHasDecided() {
    RecordHandler handler =
        record -> {
          handled.add(record.offset());
          if (record.offset() == 5) {
            CompletableFuture<Acknowledged> sent = sendRefused();
            await().until(() -> group.committed(0) == 5);
            assertThatThrownBy(sent::join).hasMessageContaining(REFUSAL);
          }
        };
    try (GroupConsumer consumer = client.consumer(AUTOMATIC, handler)) {
      await().until(() -> group.committed(0) == 20);
      assertThat(consumer.stoppedPartitions()).isEmpty();
    }
    assertThat(handled).hasSize(20);
  }

  @Test
  void aFailedOutputUndoesNoSeekThatPrecedesAllWork() {
    try (GroupConsumer consumer = client.consumer(MANUAL)) {
      await().until(() -> !consumer.assignment().isEmpty());
      consumer.seek(FakeGroup.at(0), Position.newBuilder().setOffset(15).build());
      assertThat(firstOf(consumer)).isEqualTo(15);
      var unused = sendRefused();
      assertThatThrownBy(consumer::commit).hasMessageContaining(REFUSAL);
      assertThat(firstOf(consumer)).isEqualTo(15);
    }
  }

  @Test
  void aFailedOutputHoldsUpOnlyThePartitionThatSentIt() {
    List<Integer> failing = new CopyOnWriteArrayList<>();
    ConsumerListener listener =
        new ConsumerListener() {
          @Override
          public void stopped(TopicPartition partition, long offset, Throwable failure) {
            failing.add(partition.getPartition());
          }
        };
    RecordHandler handler =
        record -> {
          if (record.partition() == 0 && record.offset() == 0) {
            var unused = sendRefused();
          }
          handled.add(record.offset());
        };
    GroupConsumer consumer =
        client.consumer(RARELY.withRetry(false).withListener(listener), handler);
    await().until(() -> !consumer.assignment().isEmpty());
    group.add(1, 20);
    await().until(() -> handled.size() == 40);
    assertThatThrownBy(consumer::commit).hasMessageContaining(REFUSAL);
    await().until(() -> handled.size() == 60 && !failing.isEmpty());
    consumer.close();
    assertThat(List.of(group.committed(0), group.committed(1))).containsExactly(0L, 20L);
    assertThat(failing).containsOnly(0);
  }

  @Test
  void theCloseDoesNotThrowAFailureWhoseInputWasRepeated() {
    Producer producer = producer();
    RecordHandler handler =
        record -> {
          if (handled.isEmpty()) {
            var unused = producer.send(KeyValues.record("key", "value"), 7);
          }
          handled.add(record.offset());
        };
    GroupConsumer consumer = client.consumer(AUTOMATIC, handler);
    await().until(() -> group.committed(0) == 20);
    consumer.close();
    assertThat(handled).filteredOn(offset -> offset == 0).hasSize(2);
    assertThat(client.flush(HANG)).isTrue();
  }

  @Test
  void aConsumerThatThrowsTheFailureOfAnotherThreadLeavesItToThatFlush() {
    Producer producer = producer();
    try (GroupConsumer consumer = client.consumer(MANUAL)) {
      firstOf(consumer);
      Runnable send =
          () -> {
            var unused = producer.send(KeyValues.record("key", "value"), 7);
          };
      CompletableFuture.runAsync(send).join();
      assertThatThrownBy(consumer::commit).hasMessageContaining(REFUSAL);
    }
    assertThatThrownBy(() -> producer.flush(HANG)).hasMessageContaining(REFUSAL);
  }
}
