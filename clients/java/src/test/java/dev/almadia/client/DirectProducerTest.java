// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.HANG_SECONDS;
import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.v1.PartitionLeader;
import dev.almadia.v1.Record;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A producer that goes straight to the leaders; the home is the broker that it was told of. */
class DirectProducerTest {

  private static final ProducerOptions DIRECT =
      ProducerOptions.defaults().withoutIdempotence().withLinger(Duration.ZERO).withDirect(true);

  private final ManualClock clock = new ManualClock();
  private final ScriptedProducerService home = service((stream, batch) -> null);
  private final List<String> sent = new ArrayList<>();

  @Test
  void aPartitionMovesToItsLeaderAndKeepsItsOrder() throws Exception {
    var leader = service((stream, batch) -> null);
    try (var homeServer = new ScriptedServer(home);
        var leaderServer = new ScriptedServer(leader);
        var client = clock.client(homeServer);
        var producer = client.producer("t", DIRECT)) {
      home.leader = leaderServer.address().toString();
      sendUntil(producer, () -> leader.logCopy().size() > 20);
      assertThat(producer.flush(HANG)).isTrue();

      List<String> stored = new ArrayList<>(home.logCopy());
      stored.addAll(leader.logCopy());
      assertThat(stored).isEqualTo(sent);
      assertThat(home.logCopy()).isNotEmpty();
    }
  }

  @Test
  void aPartitionStartsAtTheLeaderThatTheStreamNamed() throws Exception {
    var leader = service((stream, batch) -> null);
    home.partitions = 3;
    leader.partitions = 3;
    try (var homeServer = new ScriptedServer(home);
        var leaderServer = new ScriptedServer(leader);
        var client = clock.client(homeServer);
        var producer = client.producer("t", DIRECT)) {
      home.leader = leaderServer.address().toString();
      home.leaders =
          List.of(PartitionLeader.newBuilder().setEndpoint(home.leader).addPartitions(1).build());
      sendUntil(producer, () -> !leader.logCopy().isEmpty());
      producer.send(record("named"), 1);
      producer.send(record("not named"), 2);
      assertThat(producer.flush(HANG)).isTrue();

      assertThat(leader.logCopy()).contains("named");
      assertThat(home.logCopy()).contains("not named");
    }
  }

  @Test
  void nothingGoesToAnotherClusterAtTheAddressOfALeader() throws Exception {
    var stranger = service((stream, batch) -> null);
    try (var homeServer = new ScriptedServer(home);
        var strangeServer = new ScriptedServer(stranger, ScriptedServer.identity("another"));
        var client = clock.client(homeServer);
        var producer = client.producer("t", DIRECT)) {
      home.leader = strangeServer.address().toString();
      sendUntil(producer, () -> strangeServer.connectionCount() > 0);
      for (int i = 0; i < 100; i++) {
        assertThat(producer.send(record("v"), 0)).succeedsWithin(HANG);
      }
    }
    assertThat(stranger.streams).hasValue(0);
  }

  @Test
  void aPartitionMovesOnlyWhenNothingOfItIsUnderWay() throws Exception {
    var mayOpen = new CountDownLatch(1);
    var leader =
        service((stream, batch) -> {
          awaitOpen(mayOpen);
          return null;
        });
    try (var homeServer = new ScriptedServer(home);
        var leaderServer = new ScriptedServer(leader);
        var client = clock.client(homeServer);
        var producer = client.producer("t", DIRECT)) {
      home.leader = leaderServer.address().toString();
      producer.send(record("a"), 0).get(HANG_SECONDS, TimeUnit.SECONDS);
      home.holdAcks = true;
      var second = producer.send(record("b"), 0);
      await().until(() -> home.heldCount() == 1);
      mayOpen.countDown();
      await().until(() -> leader.openCount() == 1);
      List<CompletableFuture<Acknowledged>> more = new ArrayList<>();
      sendUntil(producer, () -> leader.openCount() == 1);
      more.add(producer.send(record("z"), 0));
      await().during(Duration.ofMillis(200)).until(() -> leader.logCopy().isEmpty());
      home.release();

      assertThat(second).succeedsWithin(HANG);
      assertThat(producer.flush(HANG)).isTrue();
      List<String> stored = new ArrayList<>(home.logCopy());
      stored.addAll(leader.logCopy());
      assertThat(stored).startsWith("a", "b").endsWith("z");
      assertThat(more).allSatisfy(future -> assertThat(future).isCompleted());
    }
  }

  @Test
  void aLeaderThatCannotBeReachedHoldsNothingUp() throws Exception {
    try (var nobody = ScriptedServer.stopped()) {
      for (String endpoint : List.of(nobody.address().toString(), "no address", "x:0")) {
        try (var homeServer = new ScriptedServer(home);
            var client = clock.client(homeServer);
            var producer = client.producer("t", DIRECT)) {
          home.leader = endpoint;
          for (int i = 0; i < 200; i++) {
            assertThat(producer.send(record("v"), i % 3)).succeedsWithin(HANG);
          }
        }
      }
    }
    assertThat(home.logCopy()).hasSize(600);
  }

  /** A firewall that drops packets looks the same, and so does a process that is no broker. */
  @Test
  void aLeaderWhoseAddressIsSilentHoldsNothingUp() throws Exception {
    try (var silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
        var homeServer = new ScriptedServer(home);
        var client = clock.client(homeServer);
        var producer = client.producer("t", DIRECT)) {
      home.leader = "127.0.0.1:" + silent.getLocalPort();
      assertThat(producer.send(record("v"), 0)).succeedsWithin(HANG);
      silent.setSoTimeout((int) HANG.toMillis());

      try (Socket attempt = silent.accept()) {
        for (int i = 0; i < 100; i++) {
          assertThat(producer.send(record("v"), i % 3)).succeedsWithin(HANG);
        }
        assertThat(attempt.getInputStream().read()).isNotNegative();
      }
    }
    assertThat(home.logCopy()).hasSize(101);
  }

  @Test
  void whatALostLeaderDidNotAnswerGoesThroughTheHomeAgainInOrder() throws Exception {
    var leader = service((stream, batch) -> null);
    try (var homeServer = new ScriptedServer(home);
        var leaderServer = new ScriptedServer(leader);
        var client = clock.client(homeServer);
        var producer = client.producer("t", DIRECT.withResend(true))) {
      home.leader = leaderServer.address().toString();
      sendUntil(producer, () -> leader.logCopy().size() > 20);
      assertThat(producer.flush(HANG)).isTrue();
      int before = home.logCopy().size();
      leader.holdAcks = true;
      List<CompletableFuture<Acknowledged>> open = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        open.add(producer.send(record("late" + i), 0));
      }
      await().until(() -> leader.heldCount() > 0);
      leaderServer.stop();

      assertThat(producer.flush(HANG)).isTrue();
      assertThat(open).allSatisfy(future -> assertThat(future).isCompleted());
      List<String> late = home.logCopy().subList(before, home.logCopy().size());
      assertThat(late).hasSize(30).startsWith("late0", "late1").endsWith("late28", "late29");
    }
  }

  @Test
  void withoutResendWhatALostLeaderDidNotAnswerIsUnknown() throws Exception {
    var leader = service((stream, batch) -> null);
    try (var homeServer = new ScriptedServer(home);
        var leaderServer = new ScriptedServer(leader);
        var client = clock.client(homeServer);
        var producer = client.producer("t", DIRECT)) {
      home.leader = leaderServer.address().toString();
      sendUntil(producer, () -> leader.logCopy().size() > 20);
      assertThat(producer.flush(HANG)).isTrue();
      leader.holdAcks = true;
      var open = producer.send(record("open"), 0);
      await().until(() -> leader.heldCount() > 0);
      leaderServer.stop();

      assertThatThrownBy(() -> open.get(HANG_SECONDS, TimeUnit.SECONDS))
          .cause()
          .isInstanceOfSatisfying(
              AlmadiaException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
      assertThat(producer.send(record("next"), 0)).succeedsWithin(HANG);
      assertThat(home.logCopy()).endsWith("next").doesNotContain("open");
    }
  }

  @Test
  void aLeaderThatAsksToBeLeftIsLeftInOrder() throws Exception {
    var leader = service((stream, batch) -> null);
    try (var homeServer = new ScriptedServer(home);
        var leaderServer = new ScriptedServer(leader);
        var client = clock.client(homeServer);
        var producer = client.producer("t", DIRECT)) {
      home.leader = leaderServer.address().toString();
      sendUntil(producer, () -> leader.logCopy().size() > 20);
      int before = home.logCopy().size();
      leader.goAway();
      sendUntil(producer, () -> home.logCopy().size() > before + 20);
      assertThat(producer.flush(HANG)).isTrue();

      List<String> stored = new ArrayList<>(home.logCopy().subList(0, before));
      stored.addAll(leader.logCopy());
      stored.addAll(home.logCopy().subList(before, home.logCopy().size()));
      assertThat(stored).isEqualTo(sent);
    }
  }

  @Test
  void keysAreHashedHereAsSoonAsThePartitionsAreKnown() throws Exception {
    home.partitions = 5;
    try (var homeServer = new ScriptedServer(home);
        var client = clock.client(homeServer);
        var producer = client.producer("t", DIRECT)) {
      for (String key : List.of("first", "a", "b", "customer-0042", "")) {
        Record keyed = record(key).toBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        assertThat(producer.send(keyed)).succeedsWithin(HANG);
      }
      assertThat(producer.send(record("no key"))).succeedsWithin(HANG);
    }
    assertThat(home.named.subList(0, 5))
        .containsExactly(
            -1, partition("a"), partition("b"), partition("customer-0042"), partition(""));
    assertThat(home.named.get(5)).isBetween(0, 4);
  }

  @Test
  void aBatchThatIsFullLeavesNoRecordWithoutAKeyBehind() throws Exception {
    home.partitions = 1_000;
    int room = 2 * (record("v0").getSerializedSize() + Producer.SET_FRAME_BYTES) + 1;
    ProducerOptions twoByTwo = DIRECT.withBatchBytes(room).withLinger(Duration.ofMinutes(1));
    try (var homeServer = new ScriptedServer(home);
        var client = clock.client(homeServer);
        var producer = client.producer("t", twoByTwo)) {
      producer.send(record("v0"));
      assertThat(producer.flush(HANG)).isTrue();
      List<CompletableFuture<Acknowledged>> given = new ArrayList<>();
      for (int i = 1; i <= 9; i++) {
        given.add(producer.send(record("v" + i)));
      }

      assertThat(given.subList(0, 8)).allSatisfy(future -> assertThat(future).succeedsWithin(HANG));
      assertThat(given.get(8)).isNotDone();
    }
    assertThat(home.named).hasSize(6);
  }

  @Test
  void theBatchesOfAllPartitionsShareOneLingerTimer() throws Exception {
    var timer = new ScheduledThreadPoolExecutor(1);
    try (var server = new ScriptedServer(home);
        var brokers = clock.connections(server)) {
      var context =
          new ProducerContext(brokers, timer, "t", DIRECT.withLinger(Duration.ofMinutes(1)));
      var accumulator =
          new RecordAccumulator(context, new BatchLimits("t", 100, clock), null, Runnable::run);
      for (int partition = 0; partition < 100; partition++) {
        accumulator.append(
            new EarlyRecords.Early(record("v"), partition, 10, 0, new SendFuture<>()));
      }

      assertThat(timer.getQueue()).hasSize(1);
    } finally {
      timer.shutdownNow();
    }
  }

  @Test
  void aBatchLeavesAlthoughTheOneThatSetTheTimerHasFilledUp() throws Exception {
    home.partitions = 2;
    int room = 2 * (record("v0").getSerializedSize() + Producer.SET_FRAME_BYTES);
    try (var server = new ScriptedServer(home);
        var client = clock.client(server);
        var producer =
            client.producer("t", DIRECT.withBatchBytes(room).withLinger(Duration.ofMillis(200)))) {
      producer.send(record("v0"), 0);
      assertThat(producer.send(record("v1"), 0)).succeedsWithin(HANG);

      assertThat(producer.send(record("v2"), 1)).succeedsWithin(HANG);
    }
  }

  private static int partition(String key) {
    return KeyHash.partition(ByteString.copyFromUtf8(key), 5);
  }

  @Test
  void whatWasHashedForAnotherNumberOfPartitionsIsNotSent() throws Exception {
    var breaks = new AtomicBoolean();
    var firstCame = new CountDownLatch(1);
    var bothSent = new CountDownLatch(1);
    var service =
        new ScriptedProducerService(
            1,
            1 << 20,
            (stream, batch) -> {
              if (!breaks.compareAndSet(true, false)) {
                return null;
              }
              firstCame.countDown();
              awaitOpen(bothSent);
              return Status.UNAVAILABLE.asRuntimeException();
            });
    service.partitions = 5;
    try (var server = new ScriptedServer(service);
        var client = clock.client(server);
        var producer = client.producer("t", DIRECT)) {
      assertThat(producer.send(record("a"))).succeedsWithin(HANG);
      service.partitions = 7;
      breaks.set(true);
      var unanswered = producer.send(record("b"));
      awaitOpen(firstCame);
      var waiting = producer.send(record("c"));
      bothSent.countDown();

      assertThat(unanswered).failsWithin(HANG);
      assertThatThrownBy(() -> waiting.get(HANG_SECONDS, TimeUnit.SECONDS))
          .cause()
          .hasMessageContaining("it had 5 partitions and has 7")
          .isInstanceOfSatisfying(
              AlmadiaException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
      assertThat(producer.send(record("d"))).succeedsWithin(HANG);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "21, -973932308",
    "foobar, -790332482",
    "a-little-bit-long-string, -985981536",
    "a-little-bit-longer-string, -1486304829",
    "lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8, -58897971",
    "abc, 479470107"
  })
  void hashesAreThoseOfTheBroker(String key, int hash) {
    assertThat(KeyHash.partition(ByteString.copyFromUtf8(key), 1_000))
        .isEqualTo((hash & Integer.MAX_VALUE) % 1_000);
  }

  /** Sends to one partition, each record alone, until something is true. */
  private void sendUntil(Producer producer, BooleanSupplier isDone) {
    do {
      String value = "v" + sent.size();
      sent.add(value);
      CompletableFuture<Acknowledged> future = producer.send(record(value), 0);
      if (sent.size() % 50 == 0) {
        assertThat(future).succeedsWithin(HANG);
      }
    } while (!isDone.getAsBoolean());
  }

  private static void awaitOpen(CountDownLatch latch) {
    try {
      boolean unused = latch.await(HANG_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static ScriptedProducerService service(ScriptedProducerService.Script script) {
    return new ScriptedProducerService(100, 1 << 20, script);
  }

  private static Record record(String value) {
    return Record.newBuilder().setValue(ByteString.copyFromUtf8(value)).build();
  }

  @Test
  void aKeyKeepsItsOrderWhileTheProducerLearnsThePartitions() throws Exception {
    CompletableFuture<Throwable> mayOpen = new CompletableFuture<>();
    var slow = service((stream, batch) -> mayOpen.join());
    List<String> values = List.of("a".repeat(100), "waits in an open batch", "c".repeat(100));
    try (var server = new ScriptedServer(slow);
        var client = clock.client(server);
        var producer =
            client.producer("t", DIRECT.withBatchBytes(100).withLinger(Duration.ofMinutes(1)))) {
      var first = producer.send("key", values.get(0));
      producer.send("key", values.get(1));
      mayOpen.complete(null);
      first.join();
      producer.send("key", values.get(2));

      assertThat(producer.flush(HANG)).isTrue();
      assertThat(slow.logCopy()).isEqualTo(values);
    }
  }
}
