// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.client.NamedCluster.Fate;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.GetServerInfoRequest;
import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.ServerLimits;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** What is too large for a topic or a broker is sent in smaller pieces, or refused by name. */
class BatchLimitsTest {
  private static final ProducerOptions GATHERING =
      ProducerOptions.defaults().withLinger(Duration.ofMillis(20));

  private final ManualClock clock = new ManualClock();
  private final NamedCluster cluster = new NamedCluster(2);
  private final List<String> sent = new ArrayList<>();
  private final List<CompletableFuture<Acknowledged>> futures = new ArrayList<>();

  private static Record record(String value) {
    return Record.newBuilder().setValue(ByteString.copyFromUtf8(value)).build();
  }

  private void send(Producer producer, int count) {
    for (int i = 0; i < count; i++) {
      sent.add("v" + sent.size());
      futures.add(producer.send(record(sent.get(sent.size() - 1)), 1));
    }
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
  void smallRecordsArriveWhateverTheTopicsLimitIsAndBecomes() throws Exception {
    cluster.batchBytesMax.set(500);
    try (var server = new ScriptedServer(cluster.broker());
        var client = clock.client(server);
        var producer = client.producer("t", GATHERING)) {
      send(producer, 200);
      assertThat(producer.flush(HANG)).isTrue();
      cluster.batchBytesMax.set(100);
      send(producer, 200);
      assertThat(producer.flush(HANG)).isTrue();
    }
    assertThat(cluster.log(1)).isEqualTo(sent);
    for (int i = 0; i < sent.size(); i++) {
      assertThat(futures.get(i).join().offset()).isEqualTo(i);
    }
  }

  /** The log has the batch, and a broker that does not take it any more cannot say so. */
  @Test
  void aBatchInDoubtIsThereOnceThoughItIsTooLargeByNow() throws Exception {
    var batches = new AtomicInteger();
    cluster.script.set(batch -> {
      if (batches.getAndIncrement() > 0) {
        return Fate.TAKE;
      }
      cluster.batchBytesMax.set(100);
      return Fate.TAKE_AND_BREAK;
    });
    try (var server = new ScriptedServer(cluster.broker());
        var client = clock.client(server);
        var producer = client.producer("t", GATHERING)) {
      send(producer, 100);
      assertThat(producer.flush(HANG)).isTrue();
    }
    assertThat(cluster.log(1)).isEqualTo(sent);
    assertThat(futures.get(99).join().offset()).isEqualTo(99);
    assertThat(cluster.duplicates).hasPositiveValue();
  }

  @Test
  void aRecordThatIsAloneTooLargeFailsAloneAndIsNamed() throws Exception {
    cluster.batchBytesMax.set(500);
    try (var server = new ScriptedServer(cluster.broker());
        var client = clock.client(server);
        var producer = client.producer("t", GATHERING)) {
      send(producer, 5);
      var large = producer.send(record("x".repeat(600)), 1);
      send(producer, 5);

      AlmadiaException failure = failureOf(large);
      assertThat(failure.reason()).isEqualTo("RECORD_TOO_LARGE");
      assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
      assertThat(failure.metadata())
          .containsEntry("size", "606")
          .containsEntry("limit", "500")
          .containsEntry("setting", "max.batch.bytes");
      assertThat(failure).hasMessageContaining("606 bytes");
      assertThat(producer.flush(HANG)).isTrue();
      // By now the limit is known.
      var refused = producer.send(record("x".repeat(600)), 1);
      assertThat(refused).isCompletedExceptionally();
      assertThat(failureOf(refused).reason()).isEqualTo("RECORD_TOO_LARGE");
    }
    assertThat(cluster.log(1)).isEqualTo(sent);
  }

  @Test
  void whatNoBrokerWouldReadIsRefusedAtOnceWithSizeAndLimit() throws Exception {
    var limits =
        ServerLimits.newBuilder()
            .setMaxBatchBytes(3 << 20)
            .setMaxRecordBytes(1 << 20)
            .setMaxMessageBytes(4 << 20)
            .build();
    var identity =
        new ClusterServiceGrpc.ClusterServiceImplBase() {
          @Override
          public void getServerInfo(
              GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> out) {
            out.onNext(GetServerInfoResponse.newBuilder().setLimits(limits).build());
            out.onCompleted();
          }
        };
    var broker = cluster.broker();
    Record large = record("x".repeat(5 << 20));
    ProduceRequest request =
        ProduceRequest.newBuilder().setTopic("t").setBatch(Batches.of(List.of(large))).build();
    try (var server = new ScriptedServer(broker, identity);
        var client = clock.client(server);
        var producer = client.producer("t", GATHERING)) {
      AlmadiaException failure = failureOf(producer.send(large, 1));
      assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
      assertThat(failure.metadata())
          .containsEntry("limit", "1048576")
          .containsEntry("setting", "max.record.bytes");

      AlmadiaException batch = failureOf(producer.sendBatch(PreparedBatch.of(List.of(large)), 1));
      assertThat(batch.metadata()).containsEntry("limit", "4194304");
      assertThatThrownBy(() -> client.produce(request))
          .isInstanceOfSatisfying(
              AlmadiaException.class,
              e -> {
                assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
                assertThat(e.reason()).isEqualTo("BATCH_TOO_LARGE");
              });
      assertThat(failureOf(client.produceOnce(request, Duration.ofSeconds(10))).outcome())
          .isEqualTo(Outcome.NOT_APPLIED);
    }
    assertThat(broker.batches).hasValue(0);
  }
}
