// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static dev.almadia.cli.testing.Hang.HANG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerListener;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.ExactlyOnceHandler;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.TransactionOptions;
import dev.almadia.client.WorkerOptions;
import dev.almadia.client.micrometer.ObservationTracer;
import dev.almadia.client.micrometer.WorkerMetrics;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.Record;
import dev.almadia.v1.TopicPartition;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Java client's exactly-once handlers, meters and observations against real brokers. */
@Tag("integration")
class ClientHandlersTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final AlmadiaClient client = CLUSTER.client();

  @Test
  void aFailingRecordHoldsUpOnlyTheRecordsBehindIt() {
    create("orders", "invoices");
    write("orders", 0, "a1", "bad", "a2");
    AtomicBoolean isBroken = new AtomicBoolean(true);
    ExactlyOnceHandler handler =
        (order, output) -> {
          output.send("invoices", "key", order.valueText());
          if (isBroken.get() && order.valueText().equals("bad")) {
            throw new IOException("the tax service is down");
          }
        };

    try (var consumer = client.exactlyOnce(ConsumerOptions.of("billing", "orders"), handler)) {
      awaitValues("invoices", "a1");
      write("orders", 1, "b1");
      awaitValues("invoices", "a1", "b1");
      await().atMost(HANG).until(consumer::stoppedPartitions, List.of(partition("orders"))::equals);
      isBroken.set(false);

      awaitValues("invoices", "a1", "b1", "bad", "a2");
      assertThat(consumer.stoppedPartitions()).isEmpty();
      assertThatThrownBy(() -> consumer.process(Duration.ZERO, (order, output) -> {}))
          .hasMessageContaining("has a handler");
    }
  }

  @Test
  void refusedOutputHoldsUpOnlyTheRecordsBehindIt() {
    create("photos", "thumbnails");
    write("photos", 0, "p1", "p2", "p3", "p4", "p5", "huge", "p6");
    AtomicBoolean isBroken = new AtomicBoolean(true);
    ExactlyOnceHandler handler =
        (photo, output) -> {
          output.send("thumbnails", "key", photo.valueText());
          if (isBroken.get() && photo.valueText().equals("huge")) {
            output.send("thumbnails", null, new byte[17 << 20]);
          }
        };

    try (var _ = client.exactlyOnce(ConsumerOptions.of("scaling", "photos"), handler)) {
      awaitValues("thumbnails", "p1", "p2", "p3", "p4", "p5");
      write("photos", 1, "other");
      awaitValues("thumbnails", "p1", "p2", "p3", "p4", "p5", "other");
      isBroken.set(false);

      awaitValues("thumbnails", "p1", "p2", "p3", "p4", "p5", "other", "huge", "p6");
    }
  }

  @Test
  void aRecordThatOutlastsItsTransactionIsTheOneThatWaits() {
    create("reports", "pages");
    write("reports", 0, "r1", "r2", "slow", "r3");
    CompletableFuture<ConsumedRecord> blamed = new CompletableFuture<>();
    ConsumerListener listener =
        new ConsumerListener() {
          @Override
          public void retried(ConsumedRecord record, int tries, Throwable failure) {
            if (tries > 1) {
              blamed.complete(record);
            }
          }
        };
    ExactlyOnceHandler handler =
        (report, output) -> {
          output.send("pages", "key", report.valueText());
          if (report.valueText().equals("slow") && !blamed.isDone()) {
            long endMs = System.currentTimeMillis() + TIMEOUT.toMillis() + 500;
            await().atMost(HANG).until(() -> System.currentTimeMillis() > endMs);
          }
        };
    var options = ConsumerOptions.of("printing", "reports").withListener(listener);

    try (var _ =
        client.exactlyOnce(options, TransactionOptions.defaults().withTimeout(TIMEOUT), handler)) {
      awaitValues("pages", "r1", "r2", "slow", "r3");
    }

    assertThat(blamed.getNow(null).valueText()).isEqualTo("slow");
  }

  @Test
  void aClosingClientCommitsTheTransactionInHand() {
    create("slow", "slow-results");
    write("slow", 0, "only");
    CompletableFuture<Thread> closing = new CompletableFuture<>();
    AlmadiaClient own = AlmadiaClient.connect(CLUSTER.servers());
    var consumer =
        own.exactlyOnce(
            ConsumerOptions.of("patient", "slow"),
            (record, output) -> {
              Thread closer = Thread.ofPlatform().start(own::close);
              await().atMost(HANG).until(() -> closer.getState() == Thread.State.TIMED_WAITING);
              output.send("slow-results", "key", record.valueText());
              closing.complete(closer);
            });

    assertThat(consumer.ended()).succeedsWithin(HANG);
    assertThat(closing).isDone();
    assertThat(values("slow-results")).containsExactly("only");
  }

  @Test
  void anExactlyOnceHandlerCannotStopItsPartitions() {
    ConsumerOptions stopping = ConsumerOptions.of("stopping", "none").withRetry(false);

    assertThatThrownBy(() -> client.exactlyOnce(stopping, (record, output) -> {}))
        .hasMessageContaining("withRetry(false)");
  }

  @Test
  void aClientsWorkersCountTheirJobsByAction() {
    create("jobs");
    client.admin().queues().create("mail", QueueConfig.getDefaultInstance(), "jobs");
    write("jobs", 0, "good", "flaky", "hopeless");
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    var options = ClientOptions.to(CLUSTER.servers()).workerListener(new WorkerMetrics(meters));
    List<Double> running = new CopyOnWriteArrayList<>();

    try (var own = AlmadiaClient.connect(options.build())) {
      var worker =
          own.worker(
              WorkerOptions.of("mail", "jobs").withUntilEmpty(true),
              job -> {
                running.add(meters.get("almadia.worker.running.jobs").gauge().value());
                if (job.valueText().equals("hopeless")) {
                  job.reject("no such address");
                } else if (job.valueText().equals("flaky") && job.deliveryCount() == 1) {
                  throw new IOException("the mail server is busy");
                }
              });
      assertThat(worker.ended()).succeedsWithin(HANG);
    }

    await().atMost(HANG).until(() -> jobs(meters, "accept") == 2);
    assertThat(jobs(meters, "release")).isOne();
    assertThat(jobs(meters, "reject")).isOne();
    assertThat(meters.get("almadia.worker.failures").counter().count()).isOne();
    assertThat(meters.get("almadia.worker.processing").timer().count()).isEqualTo(4);
    assertThat(running).containsOnly(1.0);
    assertThat(meters.get("almadia.worker.running.jobs").gauge().value()).isZero();
  }

  private static double jobs(SimpleMeterRegistry meters, String action) {
    return meters
        .counter("almadia.worker.jobs", "group", "mail", "topic", "jobs", "action", action)
        .count();
  }

  @Test
  void observationsCarryTheirContextFromASendThroughATransaction() {
    create("first", "second");
    List<String> processed = new CopyOnWriteArrayList<>();
    ObservationRegistry registry = ObservationRegistry.create();
    registry.observationConfig().observationHandler(new PathHandler(processed));
    var options = ClientOptions.to(CLUSTER.servers()).tracer(new ObservationTracer(registry));

    try (var own = AlmadiaClient.connect(options.build())) {
      own.send("first", "key", "value").join();
      own.exactlyOnce(
          ConsumerOptions.of("one", "first"),
          (record, output) -> output.send("second", "key", "value"));
      own.consumer(ConsumerOptions.of("two", "second"), record -> {});

      await()
          .atMost(HANG)
          .untilAsserted(() ->
              assertThat(processed)
                  .contains("/send first/process first/send second/process second"));
    }
  }

  /** Gives each observation the path of names that led to it, as a tracer would a trace. */
  private record PathHandler(List<String> stopped)
      implements ObservationHandler<Observation.Context> {
    @Override
    public boolean supportsContext(Observation.Context context) {
      return true;
    }

    @Override
    public void onStart(Observation.Context context) {
      var parent = context.getParentObservation();
      String before =
          context instanceof ReceiverContext<?> receiver
              ? extract(receiver)
              : parent == null ? "" : parent.getContextView().get("path");
      context.put("path", before + "/" + context.getContextualName());
      if (context instanceof SenderContext<?> sender) {
        inject(sender);
      }
    }

    private static <C> String extract(ReceiverContext<C> context) {
      return context.getGetter().get(context.getCarrier(), "path");
    }

    private static <C> void inject(SenderContext<C> context) {
      context.getSetter().set(context.getCarrier(), "path", context.get("path"));
    }

    @Override
    public void onStop(Observation.Context context) {
      stopped.add(context.get("path"));
    }
  }

  private static TopicPartition partition(String topic) {
    return TopicPartition.newBuilder().setTopic(topic).build();
  }

  private void write(String topic, int partition, String... values) {
    try (var producer = client.producer(topic, ProducerOptions.defaults())) {
      for (String value : values) {
        producer.send(
            Record.newBuilder().setValue(ByteString.copyFromUtf8(value)).build(), partition);
      }
    }
  }

  private static void awaitValues(String topic, String... expected) {
    await()
        .atMost(HANG)
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(() -> assertThat(values(topic)).containsExactly(expected));
  }

  private static List<String> values(String topic) {
    return CLUSTER
        .run("consume " + topic + " --until-end -f %v\\n", "")
        .succeeds()
        .out()
        .lines()
        .toList();
  }

  private static void create(String... topics) {
    for (String topic : topics) {
      CLUSTER.run("topics create " + topic + " --partitions 2", "").succeeds();
    }
  }
}
