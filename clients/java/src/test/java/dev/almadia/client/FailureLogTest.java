// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.v1.GetRecordRulesResponse;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.StreamHandler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.helpers.NOPLogger;
import org.slf4j.helpers.SubstituteLogger;

/** The tests have no SLF4J provider, so the client logs to the JDK's logger. */
class FailureLogTest {
  private static final Logger JDK = Logger.getLogger("dev.almadia.client");

  private final List<LogRecord> records = new CopyOnWriteArrayList<>();
  private final Handler collector =
      new StreamHandler() {
        @Override
        public synchronized void publish(LogRecord record) {
          records.add(record);
        }
      };

  @BeforeEach
  void listen() {
    JDK.addHandler(collector);
  }

  @AfterEach
  void stopListening() {
    JDK.removeHandler(collector);
  }

  private List<LogRecord> about(String name) {
    return records.stream().filter(one -> one.getMessage().contains(name)).toList();
  }

  @Test
  void aFailureThatGoesOnIsLoggedOnce() {
    AtomicLong nowNanos = new AtomicLong();
    FailureLog log = new FailureLog(NOPLogger.NOP_LOGGER, nowNanos::get);
    for (int minute = 0; minute < 60; minute++) {
      log.warn("kind", "goes on", null);
      nowNanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
    }
    assertThat(about("goes on")).hasSize(1);

    nowNanos.addAndGet(TimeUnit.MINUTES.toNanos(10));
    log.warn("kind", "goes on", null);

    assertThat(about("goes on")).hasSize(2);
  }

  @Test
  void aLoggerThatWasMadeWhileSlf4jStartedLosesNoFailure() {
    SubstituteLogger substitute = new SubstituteLogger("early", new ArrayDeque<>(), false);
    FailureLog log = new FailureLog(substitute, () -> 0);

    log.warn("first", "substitute, during the start", null);
    substitute.setDelegate(NOPLogger.NOP_LOGGER);
    log.warn("second", "substitute, after the start", null);

    assertThat(about("substitute, ")).hasSize(2);
  }

  @Test
  void aHandlerThatThrowsIsLoggedWithItsExceptionAndTheRemedy() throws Exception {
    RuntimeException thrown = new IllegalStateException("planned");
    try (var server = new ScriptedServer(new FakeGroup(1, 10, 10));
        var client = new ManualClock().client(server);
        var consumer =
            client.consumer(
                ConsumerOptions.of("throwing", FakeGroup.TOPIC),
                record -> {
                  throw thrown;
                })) {
      await().until(() -> !about("'" + consumer.group() + "'").isEmpty());
    }

    assertThat(about("'throwing'"))
        .singleElement()
        .satisfies(one -> {
          assertThat(one.getMessage()).contains("partition 0 of 'orders' at offset 0", "seek");
          assertThat(one.getThrown()).isSameAs(thrown);
        });
  }

  @Test
  void aConsumerOfAMissingTopicSaysWhatItWaitsFor() throws Exception {
    try (var server = new ScriptedServer(new FakeGroup(0, 0, 10));
        var client = new ManualClock().client(server);
        var consumer = client.consumer(ConsumerOptions.of("waiting", "ordres"), record -> {})) {
      await().until(() -> !about("'" + consumer.group() + "'").isEmpty());
    }

    assertThat(about("'waiting'"))
        .singleElement()
        .extracting(LogRecord::getMessage)
        .asString()
        .contains("topic 'ordres', which does not exist", "Check the name");
  }

  @Test
  void recordsWhoseFuturesNobodyChecksAreLoggedOnce() throws Exception {
    try (var server = new ScriptedServer(new NamedCluster(1).broker());
        var client = new ManualClock().client(server);
        var producer = client.producer("unchecked", ProducerOptions.defaults().withBatchBytes(1))) {
      for (int i = 0; i < 5; i++) {
        var unused = producer.send(KeyValues.record("key", "value"), 7);
      }
      assertThatThrownBy(producer::close).hasMessageStartingWith("5 records have failed");
    }

    assertThat(about("'unchecked'"))
        .singleElement()
        .extracting(LogRecord::getMessage)
        .asString()
        .contains("PARTITION_NOT_FOUND", "future");
  }

  @Test
  void idsWithoutAWindowGetOneWarningAndAreSent() throws Exception {
    NamedCluster cluster = new NamedCluster(1);
    cluster.rules.set(GetRecordRulesResponse.getDefaultInstance());
    ManualClock clock = new ManualClock();
    Record record = Record.newBuilder().setRecordId(ByteString.copyFromUtf8("id")).build();
    try (var server = new ScriptedServer(cluster.broker());
        var client = clock.client(server);
        var producer = client.producer("forgetful", ProducerOptions.defaults())) {
      for (int i = 0; i < 4; i++) {
        clock.pass(Duration.ofSeconds(40));
        assertThat(producer.send(record)).succeedsWithin(Hang.HANG);
        assertThat(producer.flush(Hang.HANG)).isTrue();
      }
    }

    assertThat(cluster.rulesAsked).hasValue(2);
    assertThat(about("'forgetful'"))
        .singleElement()
        .extracting(LogRecord::getMessage)
        .asString()
        .contains("dedup.window");
  }

  @ParameterizedTest
  @CsvSource({"1700000000, runs at once", "1700000000000.5, will be dead", "1700000000000,"})
  void aHandMadeTimeThatIsWrongGetsAWarning(String value, String effect) throws Exception {
    Header header =
        Header.newBuilder()
            .setKey(RecordRules.DELIVER_AT)
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    try (var server = new ScriptedServer(new NamedCluster(1).broker());
        var client = new ManualClock().client(server)) {
      assertThat(client.send("timed", Record.newBuilder().addHeaders(header).build()))
          .succeedsWithin(Hang.HANG);
    }

    assertThat(about("'timed'"))
        .hasSize(effect == null ? 0 : 1)
        .allMatch(one -> one.getMessage().contains(effect));
  }

  @Test
  void aLongWaitForABrokerIsLogged() throws Exception {
    ManualClock clock = new ManualClock();
    try (var server = ScriptedServer.stopped();
        var client =
            new AlmadiaClient(
                ManualClock.options(server).flushTimeout(Duration.ZERO).build(), clock)) {
      var unused =
          client
              .producer(
                  "unreachable",
                  ProducerOptions.defaults()
                      .withTimeouts(Duration.ofHours(1), Duration.ofHours(24)))
              .send("key", "value");
      await()
          .until(() -> {
            clock.pass(SafeListener.WAIT_LOGGED);
            return !about("'unreachable' waits for a broker").isEmpty();
          });
      assertThatThrownBy(client::close).hasMessageContaining("the producer was closed");
    }

    assertThat(about("records for topic 'unreachable' failed"))
        .as("when the client closes")
        .hasSize(1);
  }

  @Test
  void aPeriodicTaskRunsAgainAfterAnException() {
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    AtomicLong runs = new AtomicLong();
    try {
      var unused =
          Timers.repeat(
              timer,
              () -> {
                runs.incrementAndGet();
                throw new IllegalStateException("planned");
              },
              1);

      await().until(() -> runs.get() > 2);
    } finally {
      timer.shutdownNow();
    }
    assertThat(about("periodic task")).hasSize(1);
  }
}
