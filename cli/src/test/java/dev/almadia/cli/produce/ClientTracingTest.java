// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientTracer;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.ExactlyOnceConsumer;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.RecordHandler;
import dev.almadia.client.Transaction;
import dev.almadia.client.TransactionOptions;
import dev.almadia.client.opentelemetry.OpenTelemetryTracer;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import io.opentelemetry.api.baggage.Baggage;
import io.opentelemetry.api.baggage.propagation.W3CBaggagePropagator;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.context.propagation.TextMapPropagator;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.LinkData;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Java client's spans, with the OpenTelemetry SDK and real brokers. */
@Tag("integration")
class ClientTracingTest {
  private static final Duration WAIT = Duration.ofMillis(10);
  private static final String OUTCOME = "messaging.almadia.outcome";
  @RegisterExtension private static final RealCluster CLUSTER = new RealCluster();

  private final List<SpanData> spans = new CopyOnWriteArrayList<>();
  private final OpenTelemetrySdk sdk =
      OpenTelemetrySdk.builder()
          .setTracerProvider(
              SdkTracerProvider.builder()
                  .addSpanProcessor(SimpleSpanProcessor.create(new Exporter()))
                  .build())
          .setPropagators(
              ContextPropagators.create(
                  TextMapPropagator.composite(
                      W3CTraceContextPropagator.getInstance(), W3CBaggagePropagator.getInstance())))
          .build();
  private final OpenTelemetryTracer tracer = new OpenTelemetryTracer(sdk);
  private final AlmadiaClient client =
      AlmadiaClient.connect(CLUSTER.options().tracer(tracer).build());
  private final Span request = sdk.getTracer("test").spanBuilder("request").startSpan();

  @AfterEach
  void close() {
    client.close();
    sdk.close();
  }

  @Test
  void aHandlerContinuesTheProducersTraceOnEachAttempt() {
    create("handled");
    Context.root()
        .with(request)
        .with(Baggage.builder().put("tenant", "7").build())
        .wrap(() -> send(client, "handled", Record.getDefaultInstance()))
        .run();
    List<Context> seen = new CopyOnWriteArrayList<>();
    RecordHandler failsOnce =
        record -> {
          seen.add(Context.current());
          if (seen.size() == 1) {
            throw new IOException("not yet");
          }
        };

    GroupConsumer consumer =
        client.consumer(ConsumerOptions.of("h", "handled").withRetry(true), failsOnce);
    List<SpanData> attempts = spans("process handled", 2);
    consumer.close();

    SpanData send = span("send handled");
    assertThat(send.getKind()).isEqualTo(SpanKind.PRODUCER);
    assertThat(send.getParentSpanId()).isEqualTo(request.getSpanContext().getSpanId());
    assertThat(attributes(send))
        .containsEntry("messaging.almadia.offset", 0L)
        .containsEntry("messaging.destination.partition.id", "0");
    assertThat(attempts).extracting(SpanData::getParentSpanId).containsOnly(send.getSpanId());
    assertThat(attempts)
        .extracting(span -> span.getStatus().getStatusCode())
        .containsExactly(StatusCode.ERROR, StatusCode.UNSET);
    assertThat(Span.fromContext(seen.get(1)).getSpanContext())
        .isEqualTo(attempts.get(1).getSpanContext());
    assertThat(Baggage.fromContext(seen.get(1)).getEntryValue("tenant")).isEqualTo("7");
  }

  @Test
  void aPollAndSeparateTracesLinkToTheSend() {
    create("polled");
    Header broken =
        Header.newBuilder().setKey("traceparent").setValue(ByteString.fromHex("ff00")).build();
    send(client, "polled", Record.newBuilder().addHeaders(broken).build());

    ConsumedRecord record = pollOne(client, "polled");
    tracer.withSeparateTraces().process("g", record).close();
    Context.root().with(request).wrap(() -> tracer.process("g", record).close()).run();

    String send = span("send polled").getSpanId();
    assertThat(record.record().getHeadersCount()).isEqualTo(1);
    assertThat(links(span("poll polled"))).containsExactly(send);
    assertThat(spans("process polled", 2))
        .allMatch(span -> links(span).equals(List.of(send)))
        .extracting(SpanData::getParentSpanContext)
        .containsExactly(SpanContext.getInvalid(), request.getSpanContext());
    assertThat(Span.current().getSpanContext().isValid()).isFalse();
  }

  @Test
  void aRecordKeepsTheContextThatItHas() {
    create("forwarded");
    Record record = tracer.inject(Context.root().with(request), Record.getDefaultInstance());

    send(client, "forwarded", record);

    assertThat(pollOne(client, "forwarded").record()).isEqualTo(record);
    assertThat(links(span("send forwarded"))).containsExactly(request.getSpanContext().getSpanId());
  }

  @Test
  void failedSendsEndTheirSpans() {
    Producer producer = client.producer("missing", ProducerOptions.defaults());
    assertThatThrownBy(() -> producer.send("k", "v").join())
        .hasCauseInstanceOf(AlmadiaException.class);
    producer.close();
    assertThatThrownBy(() -> producer.send("k", "v").join()).isInstanceOf(AlmadiaException.class);

    assertThat(spans("send missing", 2))
        .extracting(span -> attributes(span).get("error.type"))
        .containsExactlyInAnyOrder("TOPIC_NOT_FOUND", "CANCELLED");
  }

  @Test
  void aTransactionsSpanHasItsOutcome() {
    create("atomic");
    try (Transaction aborted = client.transaction()) {
      aborted.send("atomic", "k", "aborted");
    }
    try (Transaction committed = client.transaction()) {
      committed.send("atomic", "k", "committed");
      var unused = committed.commit();
    }
    ConsumedRecord record = pollOne(client, "atomic");
    List<SpanData> ended = spans("transaction", 2);
    try (Transaction refused =
        client.transaction(TransactionOptions.defaults().withOnly("atomic", 0))) {
      refused.send("atomic", "k", "refused");
      refused.expectNextOffset(9);
      assertThatThrownBy(refused::commit).isInstanceOf(AlmadiaException.class);
    }

    SpanData send = spans("send atomic", 3).get(1);
    assertThat(ended)
        .extracting(span -> attributes(span).get(OUTCOME))
        .containsExactly("NOT_APPLIED", "APPLIED");
    assertThat(attributes(spans("transaction", 3).get(2)))
        .containsEntry("error.type", "EXPECTED_OFFSET_MISMATCH");
    assertThat(links(send)).containsExactly(ended.get(1).getSpanId());
    assertThat(Span.fromContext(tracer.extract(record.record())).getSpanContext().getSpanId())
        .isEqualTo(send.getSpanId());
  }

  @Test
  void exactlyOnceOutputStaysInTheTraceOfItsInput() {
    create("in");
    create("out");
    send(client, "in", Record.getDefaultInstance());

    try (ExactlyOnceConsumer consumer = client.exactlyOnce(ConsumerOptions.of("e", "in"))) {
      assertThatThrownBy(() ->
              until(() ->
                  consumer.process(
                          WAIT,
                          (record, output) -> {
                            throw new ArithmeticException();
                          })
                      > 0))
          .isInstanceOf(ArithmeticException.class);
      until(() -> consumer.process(WAIT, (record, output) -> output.send("out", "k", "v")) > 0);
    }

    assertThat(span("send out").getTraceId()).isEqualTo(span("send in").getTraceId());
    assertThat(span("send out").getParentSpanId())
        .isEqualTo(spans("process in", 2).get(1).getSpanId());
    assertThat(spans("transaction", 2))
        .extracting(span -> attributes(span).get(OUTCOME))
        .containsExactly("NOT_APPLIED", "APPLIED");
  }

  @Test
  void aTracerThatThrowsLosesNoRecord() {
    create("untraced");
    ClientTracer broken =
        new ClientTracer() {
          @Override
          public Record send(String topic, Record record, CompletionStage<Acknowledged> result) {
            throw new IllegalStateException("send");
          }

          @Override
          public void polled(String group, List<ConsumedRecord> records, Instant start) {
            throw new IllegalStateException("polled");
          }
        };
    try (AlmadiaClient other = AlmadiaClient.connect(CLUSTER.options().tracer(broken).build())) {
      send(other, "untraced", Record.getDefaultInstance());
      assertThat(pollOne(other, "untraced").offset()).isZero();
    }
  }

  private void create(String topic) {
    var unused =
        client
            .admin()
            .createTopic(
                CreateTopicRequest.newBuilder()
                    .setTopic(Topic.newBuilder().setTopic(topic).setPartitions(1))
                    .build());
  }

  private static void send(AlmadiaClient through, String topic, Record record) {
    try (Producer producer = through.producer(topic, ProducerOptions.defaults())) {
      var unused = producer.send(record).join();
    }
  }

  private static ConsumedRecord pollOne(AlmadiaClient through, String topic) {
    List<ConsumedRecord> records = new ArrayList<>();
    try (GroupConsumer consumer = through.consumer(ConsumerOptions.of(topic, topic))) {
      until(() -> records.addAll(consumer.poll(WAIT)));
    }
    return records.get(0);
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInSameThread().pollInterval(WAIT).until(condition);
  }

  private SpanData span(String name) {
    return spans(name, 1).get(0);
  }

  private List<SpanData> spans(String name, int count) {
    Supplier<List<SpanData>> named =
        () -> spans.stream().filter(span -> span.getName().equals(name)).toList();
    until(() -> named.get().size() >= count);
    assertThat(named.get()).hasSize(count);
    return named.get();
  }

  private static List<String> links(SpanData span) {
    return span.getLinks().stream()
        .map(LinkData::getSpanContext)
        .map(SpanContext::getSpanId)
        .toList();
  }

  private static Map<String, Object> attributes(SpanData span) {
    Map<String, Object> byName = new HashMap<>();
    span.getAttributes().forEach((key, value) -> byName.put(key.getKey(), value));
    return byName;
  }

  private final class Exporter implements SpanExporter {
    @Override
    public CompletableResultCode export(Collection<SpanData> ended) {
      spans.addAll(ended);
      return flush();
    }

    @Override
    public CompletableResultCode flush() {
      return CompletableResultCode.ofSuccess();
    }

    @Override
    public CompletableResultCode shutdown() {
      return flush();
    }
  }
}
