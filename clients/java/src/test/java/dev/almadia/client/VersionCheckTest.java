// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.GetServerInfoRequest;
import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A client refuses brokers that are older than it is. */
class VersionCheckTest {
  private static final ProduceRequest WRITE = ProduceRequest.newBuilder().setTopic("t").build();

  private final ManualClock clock = new ManualClock();
  private final ScriptedProducerService producers =
      new ScriptedProducerService(10, 1 << 20, (stream, batch) -> null);
  private final AtomicInteger lookups = new AtomicInteger();
  private final BlockingQueue<StreamObserver<GetServerInfoResponse>> held =
      new LinkedBlockingQueue<>();
  private volatile Consumer<StreamObserver<GetServerInfoResponse>> answer = held::add;
  private ScriptedServer server;
  private AlmadiaClient client;

  @BeforeEach
  void start() throws IOException {
    server =
        new ScriptedServer(
            producers,
            new ClusterServiceGrpc.ClusterServiceImplBase() {
              @Override
              public void getServerInfo(
                  GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> out) {
                lookups.incrementAndGet();
                answer.accept(out);
              }
            });
    client = clock.client(server);
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private static Consumer<StreamObserver<GetServerInfoResponse>> version(String version) {
    return out -> {
      out.onNext(GetServerInfoResponse.newBuilder().setVersion(version).build());
      out.onCompleted();
    };
  }

  private static AlmadiaException failureOf(CompletableFuture<?> call) {
    return (AlmadiaException)
        catchThrowable(() -> call.get(HANG_SECONDS, TimeUnit.SECONDS)).getCause();
  }

  private void assertRefused(ThrowingCallable call) {
    assertRefusal(catchThrowable(call));
  }

  private void assertRefusal(Throwable thrown) {
    assertThat(thrown)
        .hasMessageContaining(
            "Broker "
                + server.address()
                + " runs version 0.6.0, and this client needs 0.7.0 or later; upgrade the brokers"
                + " first")
        .isInstanceOfSatisfying(
            AlmadiaException.class,
            e -> {
              assertThat(e.reason()).isEqualTo("VERSION_TOO_OLD");
              assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            });
  }

  @Test
  void aCallIsRefusedWithoutARetryUntilTheBrokerIsUpgraded() {
    answer = version("0.6.0");
    assertRefused(() -> client.produce(WRITE));
    assertThat(lookups).hasValue(1);

    answer = version("0.7.0");
    assertThat(client.produce(WRITE).getResultsList()).hasSize(1);
  }

  @Test
  void theCallsOfTheClusterAreExempt() {
    answer = version("0.6.0");
    assertThat(client.admin().serverInfo().getVersion()).isEqualTo("0.6.0");
    assertThat(lookups).hasValue(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aProducerFailsItsRecordsAndOpensNoStream(boolean isIdempotent) {
    answer = version("0.6.0");
    ProducerOptions defaults = ProducerOptions.defaults();
    Producer producer =
        client.producer("t", isIdempotent ? defaults : defaults.withoutIdempotence());
    assertRefusal(failureOf(producer.send(KeyValues.record("key", "value"))));
    assertThat(producers.streams).hasValue(0);
  }

  @Test
  void aConsumerEnds() {
    answer = version("0.6.0");
    assertRefused(() -> {
      try (var consumer = client.consumer(ConsumerOptions.of("g", "t"))) {
        var unused = consumer.poll(HANG);
      }
    });
  }

  @Test
  void aSubscriptionEnds() {
    answer = version("0.6.0");
    try (var subscription = client.subscribe("t", List.of(new Stretch(0, 0, Stretch.NO_END)))) {
      assertRefused(() -> subscription.poll(HANG));
    }
  }

  @Test
  void aWorkerEnds() {
    answer = version("0.6.0");
    assertRefusal(failureOf(client.worker(WorkerOptions.of("g", "t"), job -> {}).ended()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.7.0-SNAPSHOT", "0.7.3", "0.10.0", "1.0", "", "unknown"})
  void anyOtherVersionPassesAndIsAskedForOnce(String version) {
    answer = version(version);
    assertWritesAfterOneLookup();
  }

  @ParameterizedTest
  @EnumSource(names = {"PERMISSION_DENIED", "UNIMPLEMENTED"})
  void aBrokerThatDoesNotTellItsVersionPasses(Status.Code code) {
    answer = out -> out.onError(code.toStatus().asException());
    assertWritesAfterOneLookup();
  }

  private void assertWritesAfterOneLookup() {
    assertThat(client.produce(WRITE).getResultsList()).hasSize(1);
    assertThat(client.produce(WRITE).getResultsList()).hasSize(1);
    assertThat(lookups).hasValue(1);
  }

  @Test
  void aBrokerThatIsNotUpYetIsAskedAgain() {
    answer =
        out -> {
          answer = version("0.6.0");
          out.onError(Status.UNAVAILABLE.asException());
        };
    assertRefused(() -> client.produce(WRITE));
  }

  @Test
  void asynchronousCallsReturnBeforeTheAnswerAndShareIt() throws Exception {
    CompletableFuture<ProduceResponse> first = client.produceOnce(WRITE, HANG);
    var lookup = held.poll(HANG_SECONDS, TimeUnit.SECONDS);
    CompletableFuture<ProduceResponse> second = client.produceOnce(WRITE, HANG);
    assertThat(first).isNotDone();

    version("0.7.0").accept(lookup);
    assertThat(CompletableFuture.allOf(first, second)).succeedsWithin(HANG);
    assertThat(lookups).hasValue(1);
  }

  @Test
  void aCloseEndsAWaitingCallUnsent() throws Exception {
    CompletableFuture<ProduceResponse> waiting = client.produceOnce(WRITE, HANG);
    assertThat(held.poll(HANG_SECONDS, TimeUnit.SECONDS)).isNotNull();
    client.close();
    assertThat(failureOf(waiting).outcome()).isEqualTo(Outcome.NOT_APPLIED);
  }
}
