// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.HANG_SECONDS;
import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Codec;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GoingAway;
import dev.almadia.v1.ProduceStreamBundle;
import dev.almadia.v1.Record;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProducerTest {
  private static final ProducerOptions EACH_ALONE =
      ProducerOptions.defaults()
          .withoutIdempotence()
          .withBatchBytes(1)
          .withTimeouts(Duration.ofSeconds(3), Duration.ofSeconds(6));

  private static final ProducerOptions NO_LINGER =
      ProducerOptions.defaults().withoutIdempotence().withLinger(Duration.ZERO);

  private final ManualClock clock = new ManualClock();

  private static Record record(String value) {
    return Record.newBuilder().setValue(ByteString.copyFromUtf8(value)).build();
  }

  private static AlmadiaException failureOf(CompletableFuture<?> future) {
    try {
      future.orTimeout(HANG_SECONDS, TimeUnit.SECONDS).join();
      throw new AssertionError("did not fail");
    } catch (CompletionException e) {
      return (AlmadiaException) e.getCause();
    }
  }

  @Test
  void gathersRecordsAndNamesEachOnesPlace() throws Exception {
    var service = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer =
            client.producer(
                "t",
                ProducerOptions.defaults()
                    .withoutIdempotence()
                    .withLinger(Duration.ofMillis(50)))) {
      List<CompletableFuture<Acknowledged>> futures = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        futures.add(producer.send(record("v" + i)));
      }
      assertThat(producer.flush(HANG)).isTrue();
      for (int i = 0; i < 100; i++) {
        assertThat(futures.get(i).join().offset()).isEqualTo(i);
      }
      assertThat(service.logCopy()).hasSize(100).startsWith("v0", "v1");
    }
  }

  @Test
  void batchesThatAreReadyTogetherShareBundlesWithinTheBrokersLimits() throws Exception {
    assertThat(bundlesOfOneFlush(1))
        .isNotEmpty()
        .allMatch(bundle -> bundle.getBatchesCount() <= 256);
    assertThat(bundlesOfOneFlush(2_000))
        .isNotEmpty()
        .allMatch(bundle -> bundle.getSerializedSize() <= 256 << 10);
  }

  /** Writes a record to each of 600 partitions, and checks the acknowledgements. */
  private List<ProduceStreamBundle> bundlesOfOneFlush(int valueBytes) throws Exception {
    var service = new ScriptedProducerService(1_000, 16 << 20, (stream, batch) -> null);
    service.answersBundlesWhole = true;
    service.partitions = 600;
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", NO_LINGER.withLinger(Duration.ofSeconds(20)))) {
      List<CompletableFuture<Acknowledged>> futures =
          IntStream.range(0, 600)
              .mapToObj(partition -> producer.send(record("x".repeat(valueBytes)), partition))
              .toList();
      assertThat(producer.flush(HANG)).isTrue();
      for (int partition = 0; partition < 600; partition++) {
        assertThat(service.named.get((int) futures.get(partition).join().offset()))
            .isEqualTo(partition);
      }
    }
    return service.bundles;
  }

  /** Batches are made outside of the lock, by several threads, and go out in order all the same. */
  @Test
  void eachOfManyThreadsKeepsItsOrderWhileAllCompress() throws Exception {
    var service = new ScriptedProducerService(20, 1 << 20, (stream, batch) -> null);
    ProducerOptions options =
        ProducerOptions.defaults()
            .withoutIdempotence()
            .withBatchBytes(500)
            .withBufferBytes(20_000)
            .withCompression(Codec.CODEC_GZIP);
    int each = 3_000;
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", options)) {
      List<Thread> threads = new ArrayList<>();
      for (int t = 0; t < 4; t++) {
        String name = t + ":";
        Thread thread =
            new Thread(() -> {
              for (int i = 0; i < each; i++) {
                var unused = producer.send(record(name + i), name.hashCode() & 1);
              }
            });
        thread.start();
        threads.add(thread);
      }
      for (Thread thread : threads) {
        thread.join();
      }
      assertThat(producer.flush(HANG)).isTrue();
      assertThat(producer.bufferedBytes()).isZero();
    }
    for (int t = 0; t < 4; t++) {
      String name = t + ":";
      assertThat(service.logCopy().stream().filter(value -> value.startsWith(name)))
          .containsExactlyElementsOf(IntStream.range(0, each).mapToObj(i -> name + i).toList());
    }
  }

  @Test
  void keepsToTheWindowOfTheServer() throws Exception {
    var service = new ScriptedProducerService(3, 1 << 20, (stream, batch) -> null);
    service.holdAcks = true;
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", EACH_ALONE)) {
      List<CompletableFuture<Acknowledged>> futures = new ArrayList<>();
      for (int i = 0; i < 10; i++) {
        futures.add(producer.send(record("v" + i)));
      }
      await().until(() -> service.heldCount() == 3);
      await().during(Duration.ofMillis(200)).until(() -> service.heldCount() == 3);
      service.release();
      assertThat(producer.flush(HANG)).isTrue();
      assertThat(futures).allSatisfy(future -> assertThat(future).isCompleted());
    }
  }

  @Test
  void withoutLingerRecordsThatAreGivenTogetherGoTogether() throws Exception {
    var service = new ScriptedProducerService(20, 1 << 20, (stream, batch) -> null);
    var timer = new ScheduledThreadPoolExecutor(1);
    try (var server = new ScriptedServer(service);
        var brokers = clock.connections(server);
        var producer =
            Producer.open(
                new ProducerContext(brokers, timer, "t", NO_LINGER),
                SafeTracer.NONE,
                new RecordRules(brokers),
                new OpenProducers(Duration.ZERO, new ExitHook(() -> {}), new OutputLedger()),
                null)) {
      CountDownLatch given = new CountDownLatch(1);
      var busy = timer.submit(() -> given.await(HANG_SECONDS, TimeUnit.SECONDS));
      List<CompletableFuture<Acknowledged>> together = new ArrayList<>();
      for (int i = 0; i < 10; i++) {
        together.add(producer.send(record("v" + i)));
      }
      given.countDown();
      assertThat(busy.get()).isTrue();
      assertThat(together).allSatisfy(each -> assertThat(each).succeedsWithin(HANG));
      assertThat(service.named).hasSize(1);
    } finally {
      timer.shutdownNow();
    }
  }

  @Test
  void withoutLingerRecordsThatComeAloneDoNotWaitForTheTimer() throws Exception {
    var service = new ScriptedProducerService(20, 1 << 20, (stream, batch) -> null);
    var timer = new ScheduledThreadPoolExecutor(1);
    try (var server = new ScriptedServer(service);
        var brokers = clock.connections(server);
        var producer =
            Producer.open(
                new ProducerContext(brokers, timer, "t", NO_LINGER),
                SafeTracer.NONE,
                new RecordRules(brokers),
                new OpenProducers(Duration.ZERO, new ExitHook(() -> {}), new OutputLedger()),
                null)) {
      assertThat(producer.send(record("first"))).succeedsWithin(HANG);
      CountDownLatch acknowledged = new CountDownLatch(1);
      var busy = timer.submit(() -> acknowledged.await(HANG_SECONDS, TimeUnit.SECONDS));
      for (int i = 0; i < 100; i++) {
        assertThat(producer.send(record("v" + i))).succeedsWithin(HANG);
      }
      acknowledged.countDown();
      assertThat(busy.get()).isTrue();
    } finally {
      timer.shutdownNow();
    }
  }

  @Test
  void withoutLingerASecondRoundGoesBeforeTheFirstIsAnsweredButNoThird() throws Exception {
    var service = new ScriptedProducerService(20, 1 << 20, (stream, batch) -> null);
    service.holdAcks = true;
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", NO_LINGER)) {
      var first = producer.send(record("a"));
      await().until(() -> service.heldCount() == 1);
      var second = producer.send(record("b"));
      await().until(() -> service.heldCount() == 2);
      List<CompletableFuture<Acknowledged>> gathered = new ArrayList<>();
      for (int i = 0; i < 10; i++) {
        gathered.add(producer.send(record("c" + i)));
      }
      await().during(Duration.ofMillis(200)).until(() -> service.heldCount() == 2);

      service.release();

      assertThat(first).succeedsWithin(HANG);
      assertThat(second).succeedsWithin(HANG);
      assertThat(gathered).allSatisfy(each -> assertThat(each).succeedsWithin(HANG));
      assertThat(service.named).hasSize(3);
    }
  }

  @Test
  void fullBatchesThatAreUnderWayDoNotKeepASmallOneBack() throws Exception {
    var service = new ScriptedProducerService(20, 1 << 20, (stream, batch) -> null);
    service.holdAcks = true;
    Record full = record("x".repeat(1_000));
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", NO_LINGER.withBatchBytes(1_000))) {
      var unused = producer.send(full, 0);
      await().until(() -> service.heldCount() == 1);
      unused = producer.send(record("next round"), 1);
      await().until(() -> service.heldCount() == 2);
      var small = producer.send(record("small"), 1);
      unused = producer.send(full, 0);
      await().until(() -> service.heldCount() == 3);
      assertThat(service.logCopy()).doesNotContain("small");

      service.releaseFirst();

      await().until(() -> service.logCopy().contains("small"));
      assertThat(service.heldCount()).isEqualTo(3);
      service.release();
      assertThat(small).succeedsWithin(HANG);
    }
  }

  @Test
  void aBatchNamedByTheServerIsNotAppliedAndTheOthersAreUnknown() throws Exception {
    var service =
        new ScriptedProducerService(
            10,
            1 << 20,
            (stream, batch) ->
                stream == 1 && batch.getBatchId() == 3
                    ? ScriptedServer.error(
                        ErrorReason.ERROR_REASON_RECORD_TOO_LARGE,
                        "too large",
                        Map.of("batch_id", "3"))
                    : null);
    service.holdAcks = true;
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", EACH_ALONE)) {
      var first = producer.send(record("a"));
      var second = producer.send(record("b"));
      await().until(() -> service.heldCount() == 2);
      var third = producer.send(record("c"));
      assertThat(failureOf(third).outcome()).isEqualTo(Outcome.NOT_APPLIED);
      assertThat(failureOf(third).reason()).isEqualTo("RECORD_TOO_LARGE");
      assertThat(failureOf(first).outcome()).isEqualTo(Outcome.UNKNOWN);
      assertThat(failureOf(second).outcome()).isEqualTo(Outcome.UNKNOWN);
      service.holdAcks = false;
      assertThat(producer.send(record("d")).get(HANG_SECONDS, TimeUnit.SECONDS).offset())
          .isEqualTo(2);
    }
  }

  @Test
  void theOnlyBatchUnderWayIsTheOneThatARefusalMeans() throws Exception {
    var service =
        new ScriptedProducerService(
            10,
            1 << 20,
            (stream, batch) ->
                batch.getBatchId() == 1
                    ? ScriptedServer.error(ErrorReason.ERROR_REASON_NO_LEADER, "none", Map.of())
                    : null);
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", EACH_ALONE)) {
      assertThat(failureOf(producer.send(record("a"))).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }
  }

  @Test
  void aBrokenStreamLeavesWhatWasSentUnknownAndSendsTheRestOnTheNext() throws Exception {
    var service =
        new ScriptedProducerService(
            2,
            1 << 20,
            (stream, batch) ->
                stream == 1 && batch.getBatchId() == 2
                    ? Status.UNAVAILABLE.withDescription("gone").asRuntimeException()
                    : null);
    service.holdAcks = true;
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", EACH_ALONE)) {
      var first = producer.send(record("a"));
      var second = producer.send(record("b"));
      var third = producer.send(record("c"));
      assertThat(failureOf(first).outcome()).isEqualTo(Outcome.UNKNOWN);
      assertThat(failureOf(second).outcome()).isEqualTo(Outcome.UNKNOWN);
      await().until(() -> service.logCopy().contains("c"));
      service.release();
      assertThat(third.get(HANG_SECONDS, TimeUnit.SECONDS).partition()).isZero();
    }
  }

  @Test
  void resendsInOrderUntilAcknowledged() throws Exception {
    var service =
        new ScriptedProducerService(
            4,
            1 << 20,
            (stream, batch) ->
                stream < 4 && batch.getBatchId() % 4 == 0
                    ? Status.UNAVAILABLE.withDescription("gone").asRuntimeException()
                    : null);
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", EACH_ALONE.withResend(true))) {
      List<CompletableFuture<Acknowledged>> futures = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        futures.add(producer.send(record("v" + i)));
      }
      assertThat(producer.flush(HANG)).isTrue();
      long previous = -1;
      for (int i = 0; i < 20; i++) {
        long offset = futures.get(i).join().offset();
        assertThat(offset).isGreaterThan(previous);
        assertThat(service.logCopy().get((int) offset)).isEqualTo("v" + i);
        previous = offset;
      }
    }
  }

  @Test
  void resendingFindsTheBatchThatTheServerRefusesWithoutNamingIt() throws Exception {
    var service =
        new ScriptedProducerService(
            10,
            1 << 20,
            (stream, batch) ->
                batch.getBatch().getRecords().getRecordsCount() > 0
                        && batch.getBatch().getRecords().getRecords(0).getValue().size() > 3
                    ? ScriptedServer.error(
                        ErrorReason.ERROR_REASON_RECORD_TOO_LARGE, "too large", Map.of())
                    : null);
    service.holdAcks = true;
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", EACH_ALONE.withResend(true))) {
      var good = producer.send(record("ok"));
      await().until(() -> service.heldCount() == 1);
      service.holdAcks = false;
      var bad = producer.send(record("much too long"));
      assertThat(good.get(HANG_SECONDS, TimeUnit.SECONDS).offset()).isEqualTo(1);
      assertThat(failureOf(bad).reason()).isEqualTo("RECORD_TOO_LARGE");
    }
  }

  @Test
  void anUnknownTopicFailsAllThatWaits() throws Exception {
    var service =
        new ScriptedProducerService(
            10,
            1 << 20,
            (stream, batch) ->
                ScriptedServer.error(
                    ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND,
                    "no topic",
                    Map.of("topic", "t", "did_you_mean", "tt")));
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", EACH_ALONE)) {
      AlmadiaException failure = failureOf(producer.send(record("a")));
      assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
      assertThat(failure.metadata()).containsEntry("did_you_mean", "tt");
    }
  }

  @Test
  void aServerThatNeverAnswersIsGivenUp() throws Exception {
    var service = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    service.holdAcks = true;
    ProducerOptions hasty = EACH_ALONE.withTimeouts(Duration.ofMillis(300), Duration.ofMillis(900));
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", hasty)) {
      var sent = producer.send(record("a"));
      await().until(() -> service.heldCount() == 1);
      clock.pass(hasty.ackTimeout());
      AlmadiaException failure = failureOf(sent);
      assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
      assertThat(failure.code()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
    }
  }

  @Test
  void nobodyListeningMeansNotApplied() throws Exception {

    ProducerOptions hasty = EACH_ALONE.withTimeouts(Duration.ofMillis(300), Duration.ofMillis(500));
    try (var nobody = ScriptedServer.stopped();
        var client = clock.client(nobody);
        var producer = client.producer("t", hasty)) {
      var sent = producer.send(record("a"));
      clock.pass(hasty.deliveryTimeout());
      assertThat(failureOf(sent).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }
  }

  @Test
  void goesToTheNextBrokerWhenOneIsGone() throws Exception {
    var service = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    try (var dead = ScriptedServer.stopped();
        var server = new ScriptedServer(service);
        var client = clock.client(dead, server);
        var producer = client.producer("t", EACH_ALONE)) {
      assertThat(producer.send(record("a")).get(HANG_SECONDS, TimeUnit.SECONDS).offset()).isZero();
    }
  }

  @Test
  void aFullBufferBlocksAndThenSaysNotApplied() throws Exception {
    var service = new ScriptedProducerService(2, 1 << 20, (stream, batch) -> null);
    service.holdAcks = true;
    ProducerOptions small =
        EACH_ALONE
            .withBatchBytes(20)
            .withBufferBytes(40)
            .withTimeouts(Duration.ofSeconds(5), Duration.ofMillis(300));
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", small)) {
      var first = producer.send(record("0123456789"));
      var second = producer.send(record("0123456789"));
      await().until(() -> service.heldCount() == 2);
      assertThatThrownBy(() -> producer.send(record("0123456789")))
          .isInstanceOfSatisfying(
              AlmadiaException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
      service.release();
      assertThat(first).succeedsWithin(HANG);
      assertThat(second).succeedsWithin(HANG);
    }
  }

  @Test
  void aRecordThatWaitedInVainSaysWhatStoodInTheWay() throws Exception {
    var service =
        new ScriptedProducerService(
            10,
            1 << 20,
            (stream, batch) ->
                ScriptedServer.error(ErrorReason.ERROR_REASON_NO_LEADER, "no leader", Map.of()));
    ProducerOptions hasty =
        EACH_ALONE.withResend(true).withTimeouts(Duration.ofSeconds(5), Duration.ofSeconds(1));
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", hasty)) {
      var sent = producer.send(record("a"));
      await().until(() -> service.streams.get() > 1);
      clock.pass(hasty.deliveryTimeout());
      assertThat(failureOf(sent))
          .hasMessageContaining("not acknowledged within 1000 ms")
          .hasMessageContaining(server.address() + " was: no leader");
    }
  }

  @Test
  void aFullBufferDoesNotCutTheBatchThatGathers() throws Exception {
    List<Integer> counts = new CopyOnWriteArrayList<>();
    var service =
        new ScriptedProducerService(
            20,
            1 << 20,
            (stream, batch) -> {
              counts.add(batch.getBatch().getRecordCount());
              return null;
            });
    service.holdAcks = true;
    long each = record("0123456789").getSerializedSize() + Producer.SET_FRAME_BYTES;
    ProducerOptions options =
        ProducerOptions.defaults()
            .withoutIdempotence()
            .withLinger(Duration.ofMinutes(1))
            .withBatchBytes((int) (4 * each))
            .withBufferBytes(10 * each);
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", options)) {
      var sending =
          CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 40; i++) {
              var unused = producer.send(record("0123456789"));
            }
          });
      await().until(() -> producer.bufferedBytes() == 10 * each);
      await().during(Duration.ofMillis(100)).until(() -> service.heldCount() == 2);
      service.release();
      assertThat(sending).succeedsWithin(HANG);
      assertThat(producer.flush(HANG)).isTrue();
    }
    assertThat(counts.stream().filter(count -> count > 0)).hasSize(10).containsOnly(4);
  }

  @Test
  void aProducerThatIsAskedToGoMovesWhenAllIsAcknowledged() throws Exception {
    var left = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    var next = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    try (var leftServer = new ScriptedServer(left);
        var unused = new ScriptedServer();
        var nextServer = new ScriptedServer(next);
        var client = clock.client(leftServer, unused, nextServer);
        var producer = client.producer("t", EACH_ALONE)) {
      producer.send(record("a")).get(HANG_SECONDS, TimeUnit.SECONDS);
      left.holdAcks = true;
      var second = producer.send(record("b"));
      await().until(() -> left.heldCount() == 1);
      left.goAway(nextServer.address().toString());
      await().until(() -> next.openCount() == 1);
      // One batch is always in flight, so the producer moves only if it holds the next one back. It
      // does that once it has heard that its next stream is open.
      List<String> sent = new ArrayList<>(List.of("a", "b"));
      CompletableFuture<Acknowledged> last;
      do {
        sent.add("v" + sent.size());
        last = producer.send(record(sent.get(sent.size() - 1)));
        await().during(Duration.ofMillis(200)).until(() -> next.logCopy().isEmpty());
        left.releaseFirst();
        await().until(() -> left.heldCount() + next.logCopy().size() == 1);
      } while (next.logCopy().isEmpty());

      assertThat(second.get(HANG_SECONDS, TimeUnit.SECONDS).offset()).isEqualTo(1);
      assertThat(last.get(HANG_SECONDS, TimeUnit.SECONDS).offset()).isZero();
      assertThat(left.logCopy()).isEqualTo(sent.subList(0, sent.size() - 1));
      assertThat(next.logCopy()).containsExactly(sent.get(sent.size() - 1));
      await().until(() -> left.openCount() == 0);
    }
  }

  @Test
  void aProducerReturnsToABrokerThatItHasJustLeftIfThatIsNamed() throws Exception {
    assertReturns(true, first -> GoingAway.newBuilder().addEndpoints(first));
  }

  @Test
  void aProducerLeavesAStoppingBrokerAlsoForOneThatItHasJustLeft() throws Exception {
    var stopping = GoingAway.newBuilder().setGraceMs(1000).addEndpoints("another-name:9400");
    assertReturns(true, first -> stopping);
  }

  @Test
  void aProducerDoesNotGoBackAndForthBetweenDrainedBrokers() throws Exception {
    var drained = GoingAway.newBuilder().addEndpoints("elsewhere:9400");
    assertReturns(false, first -> drained);
  }

  /** Sends a producer from one broker to another, which then asks it to go too. */
  private void assertReturns(boolean returns, Function<String, GoingAway.Builder> asking)
      throws Exception {
    var first = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    var second = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    try (var firstServer = new ScriptedServer(first);
        var secondServer = new ScriptedServer(second);
        var client = clock.client(firstServer, secondServer);
        var producer = client.producer("t", EACH_ALONE)) {
      producer.send(record("a")).get(HANG_SECONDS, TimeUnit.SECONDS);
      first.goAway(secondServer.address().toString());
      await().until(() -> first.openCount() == 0 && second.openCount() == 1);
      second.goAway(asking.apply(firstServer.address().toString()).build());
      await().until(() -> second.openCount() == (returns ? 0 : 1));
      producer.send(record("b")).get(HANG_SECONDS, TimeUnit.SECONDS);
      producer.send(record("c")).get(HANG_SECONDS, TimeUnit.SECONDS);
      assertThat(first.streams.get()).isEqualTo(returns ? 2 : 1);
      assertThat((returns ? first : second).logCopy()).endsWith("b", "c");
    }
  }

  @Test
  void aProducerThatIsAskedToGoStaysIfItKnowsNobodyElse() throws Exception {
    var service = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", EACH_ALONE)) {
      producer.send(record("a")).get(HANG_SECONDS, TimeUnit.SECONDS);
      service.goAway("elsewhere:9400");
      assertThat(producer.send(record("b")).get(HANG_SECONDS, TimeUnit.SECONDS).offset())
          .isEqualTo(1);
      assertThat(service.streams.get()).isEqualTo(1);
    }
  }

  @Test
  void aProducerWithOneAddressOpensANewStreamBeforeItsBrokerStops() throws Exception {
    var service = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    try (var balancer = new ScriptedServer(service);
        var client = clock.client(balancer);
        var producer = client.producer("t", EACH_ALONE)) {
      producer.send(record("a")).get(HANG_SECONDS, TimeUnit.SECONDS);
      service.goAway(
          GoingAway.newBuilder().setGraceMs(1000).addEndpoints("elsewhere:9400").build());
      await().until(() -> service.streams.get() == 2 && service.openCount() == 1);
      assertThat(producer.send(record("b")).get(HANG_SECONDS, TimeUnit.SECONDS).offset())
          .isEqualTo(1);
    }
  }

  @Test
  void aProducerThatCannotMoveGoesOnWhereItIs() throws Exception {
    var service = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    var refused = new AtomicInteger();
    var refusing =
        new ScriptedProducerService(
            10,
            1 << 20,
            (stream, batch) -> {
              refused.incrementAndGet();
              return ScriptedServer.error(
                  ErrorReason.ERROR_REASON_BROKER_STOPPING, "stops", Map.of());
            });
    try (var server = new ScriptedServer(service);
        var other = new ScriptedServer(refusing);
        var client = clock.client(server, other);
        var producer = client.producer("t", EACH_ALONE)) {
      producer.send(record("a")).get(HANG_SECONDS, TimeUnit.SECONDS);
      service.goAway();
      await().until(() -> refused.get() > 0);
      assertThat(producer.send(record("b")).get(HANG_SECONDS, TimeUnit.SECONDS).offset())
          .isEqualTo(1);
    }
  }

  @Test
  void aFlushDoesNotWaitForLaterRecords() throws Exception {
    var service = new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
    service.holdAcks = true;
    ProducerOptions lingering = NO_LINGER.withLinger(Duration.ofMinutes(1));
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", lingering)) {
      var earlier = producer.send(record("earlier"));
      var flushed = CompletableFuture.supplyAsync(() -> producer.flush(HANG));
      // Only the flush sends a record before its linger is over.
      await().until(() -> service.heldCount() == 1);
      var later = producer.send(record("later"));
      assertThat(flushed).isNotDone();

      service.releaseFirst();

      assertThat(flushed.join()).isTrue();
      assertThat(earlier).isDone();
      assertThat(later).isNotDone();
      service.holdAcks = false;
    }
  }
}
