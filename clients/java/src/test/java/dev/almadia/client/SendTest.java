// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.client.NamedCluster.Fate;
import dev.almadia.client.micrometer.ProducerMetrics;
import dev.almadia.v1.Codec;
import dev.almadia.v1.GetRecordRulesResponse;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceStreamAck;
import dev.almadia.v1.Record;
import dev.almadia.v1.WriteOutcome;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Delays, ids, deadlines and the shared producers. */
class SendTest {
  private static final Record JOB = KeyValues.record("key", "job");
  private static final Duration HOUR = Duration.ofHours(1);

  private final ManualClock clock = new ManualClock();
  private final NamedCluster cluster = new NamedCluster(1);
  private final NamedCluster.Broker broker = cluster.broker();
  private ScriptedServer server;
  private AlmadiaClient client;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer(broker);
    client = new AlmadiaClient(ManualClock.options(server).flushTimeout(HANG).build(), clock);
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private void setRules(boolean isScheduled, Duration retention) {
    cluster.rules.set(
        GetRecordRulesResponse.newBuilder()
            .setScheduled(isScheduled)
            .setRetentionTimeMs(retention.toMillis())
            .build());
  }

  private static AlmadiaException failureOf(CompletableFuture<?> sent) {
    await().until(sent::isDone);
    return (AlmadiaException) sent.handle((stored, failure) -> failure).join();
  }

  private static Record withId(String id) {
    return JOB.toBuilder().setRecordId(ByteString.copyFromUtf8(id)).build();
  }

  @Test
  void aDelayThatNothingWouldHonourIsRefusedByAFreshAnswer() {
    setRules(false, HOUR);
    AlmadiaException refusal = failureOf(client.sendAfter("t", JOB, Duration.ofMinutes(1)));
    assertThat(refusal.reason()).isEqualTo("INVALID_ARGUMENT");
    assertThat(refusal.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(refusal).hasMessageContaining("--scheduled");

    setRules(true, HOUR);
    for (int i = 0; i < 3; i++) {
      assertThat(client.sendAfter("t", JOB, Duration.ofMinutes(1))).succeedsWithin(HANG);
    }
    assertThat(cluster.rulesAsked).hasValue(2);
    assertThat(failureOf(client.sendAfter("t", JOB, HOUR.multipliedBy(2))))
        .hasMessageContaining("retention.time");
    assertThat(cluster.log(0)).hasSize(3);
  }

  @Test
  void aDeliveryTimeReplacesAnEarlierOneAndMustBeInRange() {
    setRules(true, Duration.ofMillis(-1));
    Record early = client.withDeliveryTime("t", JOB, Instant.ofEpochMilli(1_900_000_000_000L));
    Record late = client.withDeliveryTime("t", early, Instant.ofEpochMilli(2_000_000_000_000L));

    assertThat(late.getHeadersList())
        .map(one -> one.getKey() + "=" + one.getValue().toStringUtf8())
        .containsExactly("almadia-deliver-at=2000000000000");
    assertThatThrownBy(() -> client.sendAfter("t", JOB, HOUR.negated()))
        .hasMessageContaining("delay: from 0");
    assertThatThrownBy(() -> client.sendAt("t", JOB, Instant.MAX)).hasMessageContaining("9999");
  }

  @Test
  void plainRecordsAskForNoRules() {
    assertThat(client.send("t", JOB)).succeedsWithin(HANG);
    client.close();
    assertThat(cluster.rulesAsked).hasValue(0);
  }

  @Test
  void aLongIdFailsAlone() {
    var before = client.send("t", withId("x".repeat(128)));
    var bad = client.send("t", withId("x".repeat(129)));
    var after = client.send("t", JOB);

    assertThat(failureOf(bad).reason()).isEqualTo("RECORD_ID_TOO_LONG");
    assertThat(CompletableFuture.allOf(before, after)).succeedsWithin(HANG);
  }

  private static List<Acknowledged> acknowledge(
      boolean wasResent, PartitionResult.Builder... results) {
    PendingBatch batch = new PendingBatch(0, 0, Codec.CODEC_UNSPECIFIED);
    List<SendFuture<Acknowledged>> futures = List.of(new SendFuture<>(), new SendFuture<>());
    batch.add(withId("a"), 1, futures.get(0));
    batch.add(JOB, 1, futures.get(1));
    batch.firstSequence = 1;
    batch.maybeApplied = wasResent;
    ProduceStreamAck.Builder ack = ProduceStreamAck.newBuilder();
    List.of(results).forEach(ack::addResults);
    batch.acknowledge(ack.build(), "");
    return futures.stream().map(CompletableFuture::join).toList();
  }

  private static PartitionResult.Builder result(WriteOutcome outcome, long offset) {
    return PartitionResult.newBuilder().setOutcome(outcome).setFirstOffset(offset);
  }

  @Test
  void onlyAKnownIdMakesADuplicateOfAnIdempotentProducer() {
    var known = result(WriteOutcome.WRITE_OUTCOME_DUPLICATE, 3).addRecordIndexes(0);
    var fresh = result(WriteOutcome.WRITE_OUTCOME_APPLIED, 9).addRecordIndexes(1);
    var resend = result(WriteOutcome.WRITE_OUTCOME_DUPLICATE, 9);

    assertThat(acknowledge(true, fresh, known))
        .map(one -> one.offset() + " " + one.duplicate())
        .containsExactly("3 true", "9 false");
    assertThat(acknowledge(true, resend)).noneMatch(Acknowledged::duplicate);
    assertThat(acknowledge(false, resend).get(1).duplicate()).isFalse();
  }

  @Test
  void aRecordInFlightFailsAtItsDeadline() {
    cluster.script.set(batch -> Fate.TAKE_IN_SILENCE);
    ProducerOptions options = ProducerOptions.defaults().withTimeouts(HOUR, Duration.ofSeconds(1));
    var sent = client.producer("t", options).send(JOB);
    await().until(() -> !cluster.log(0).isEmpty());

    clock.pass(options.deliveryTimeout());

    assertThat(failureOf(sent).outcome()).isEqualTo(Outcome.UNKNOWN);
  }

  @Test
  void theWaitForRoomCountsTowardTheDeadline() throws Exception {
    server.stop();
    ProducerOptions options =
        ProducerOptions.defaults().withBatchBytes(1).withBufferBytes(1).withTimeouts(HOUR, HOUR);
    Producer producer = client.producer("t", options);
    var first = producer.send(JOB);
    CompletableFuture<CompletableFuture<Acknowledged>> second = new CompletableFuture<>();
    Thread sender = new Thread(() -> second.complete(producer.send(JOB)));
    sender.start();
    await().until(() -> sender.getState() == Thread.State.TIMED_WAITING);

    clock.pass(HOUR);

    assertThat(failureOf(first).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failureOf(second.join()).outcome()).isEqualTo(Outcome.NOT_APPLIED);
  }

  @Test
  void closingTheClientFlushesItsProducers() {
    var own =
        client
            .producer("t", ProducerOptions.defaults().withLinger(Duration.ofMinutes(1)))
            .send(JOB);
    var shared = client.send("t", "key", "value");

    client.close();

    assertThat(List.of(own, shared)).allSatisfy(sent -> assertThat(sent).isCompleted());
    assertThatThrownBy(() -> client.send("t", JOB)).hasMessage("the client is closed");
  }

  @Test
  void anImportWhoseRecordsAreRefusedFailsAtItsFlushOnce() {
    Producer producer = client.producer("t", ProducerOptions.defaults());
    for (int i = 0; i < 100; i++) {
      var unused = producer.send(JOB, 7);
    }

    assertThatThrownBy(() -> producer.flush(HANG))
        .isInstanceOfSatisfying(
            AlmadiaException.class, e -> assertThat(e.reason()).isEqualTo("PARTITION_NOT_FOUND"))
        .hasMessageStartingWith("100 records have failed, such as a record for topic 't'");
    producer.close();
    assertThat(client.flush(HANG)).isTrue();
  }

  @Test
  void aTimeoutOnAFutureHidesNoFailure() {
    Producer producer = client.producer("t", ProducerOptions.defaults());
    var unused = producer.send(JOB, 7).orTimeout(1, TimeUnit.HOURS);

    assertThatThrownBy(() -> producer.flush(HANG)).hasMessageContaining("has failed");
  }

  @Test
  void theClientFlushesAllProducersAndRaisesTheirUnseenFailures() {
    var lingers =
        client
            .producer("t", ProducerOptions.defaults().withLinger(Duration.ofMinutes(1)))
            .send(JOB);
    var unused = client.send("t", withId("x".repeat(129)));
    assertThatThrownBy(() -> client.flush(HANG)).hasMessageContaining("record_id");
    assertThat(lingers).isCompleted();

    unused = client.send("t", withId("x".repeat(129)));
    assertThatThrownBy(client::close).hasMessageContaining("record_id");
    assertThatThrownBy(() -> client.send("t", JOB)).hasMessage("the client is closed");
  }

  @Test
  void aDroppedProducerDeliversItsRecordsAndIsThenFreed() {
    ProducerOptions options =
        ProducerOptions.defaults().withListener(new ProducerMetrics(new SimpleMeterRegistry()));
    cluster.script.set(batch -> Fate.LOSE);
    Producer producer = client.producer("t", options);
    var sent = producer.send(JOB);
    var handle = new WeakReference<>(producer);
    var core = new WeakReference<>(producer.core());

    producer = null;
    awaitCollection(handle);
    int streams = broker.streams.get();
    await().until(() -> broker.streams.get() > streams + 2);
    cluster.script.set(batch -> Fate.TAKE);

    assertThat(sent).succeedsWithin(HANG);
    assertThat(cluster.log(0)).containsExactly("job");
    awaitCollection(core);
  }

  private static void awaitCollection(WeakReference<?> reference) {
    await()
        .until(() -> {
          System.gc();
          return reference.refersTo(null);
        });
  }

  @Test
  void aSharedProducerLastsWhileItIsUsed() {
    List<Producer> opened = new ArrayList<>();
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    SharedProducers shared =
        new SharedProducers(topic -> client.producer(topic, ProducerOptions.defaults()), timer);
    for (int sweeps : List.of(1, 2, 0)) {
      shared.use("t", opened::add);
      for (int i = 0; i < sweeps; i++) {
        shared.sweep();
      }
    }
    timer.shutdownNow();

    assertThat(opened.get(1)).isSameAs(opened.get(0)).isNotSameAs(opened.get(2));
    assertThatThrownBy(() -> opened.get(0).send(JOB)).hasMessage("the producer is closed");
  }
}
