// SPDX-License-Identifier: Apache-2.0
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.WorkerOptions;
import dev.almadia.client.micrometer.ConsumerMetrics;
import dev.almadia.client.micrometer.ProducerMetrics;
import dev.almadia.client.opentelemetry.OpenTelemetryTracer;
import dev.almadia.v1.Codec;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.Topic;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Uses each part of the client that depends on a library, over TLS. The topic must exist.
 *
 * <p>usage: Service HOST:PORT CERTS_DIR TOPIC
 */
public final class Service {
  private static final List<Codec> CODECS =
      List.of(Codec.CODEC_UNSPECIFIED, Codec.CODEC_GZIP, Codec.CODEC_LZ4, Codec.CODEC_ZSTD);
  private static final String TRACE_ID = "0af7651916cd43dd8448eb211c80319c";

  /** It fills several of the largest HTTP/2 frames, and every codec makes it smaller. */
  private static final String LARGE_VALUE =
      new Random(1)
          .ints(450_000, 'a', 'e')
          .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
          .toString()
          .repeat(2);

  private Service() {}

  public static void main(String[] args) throws Exception {
    var meters = new SimpleMeterRegistry();
    var propagators = ContextPropagators.create(W3CTraceContextPropagator.getInstance());
    ClientOptions options =
        ClientOptions.to(args[0])
            .certs(Path.of(args[1]))
            .producerListener(new ProducerMetrics(meters))
            .consumerListener(new ConsumerMetrics(meters))
            .tracer(new OpenTelemetryTracer(OpenTelemetry.propagating(propagators)))
            .build();
    try (var client = AlmadiaClient.connect(options)) {
      largeRecordsReachAGroup(client, args[2]);
      aTransactionReachesAWorker(client, create(client, args[2] + "-jobs"));
      anErrorHasItsReason(client, args[2] + "-missing");
    }
    for (String name : List.of("almadia.producer.records", "almadia.consumer.records")) {
      double count = meters.find(name).counters().stream().mapToDouble(each -> each.count()).sum();
      check(count >= CODECS.size(), name + " is " + count);
    }
  }

  private static void largeRecordsReachAGroup(AlmadiaClient client, String topic) throws Exception {
    var span =
        SpanContext.create(
            TRACE_ID, "b7ad6b7169203331", TraceFlags.getSampled(), TraceState.getDefault());
    for (Codec codec : CODECS) {
      try (var scope = Span.wrap(span).makeCurrent();
          var producer =
              client.producer(topic, ProducerOptions.defaults().withCompression(codec))) {
        producer.send(codec.name(), LARGE_VALUE).join();
      }
    }
    var records = new LinkedBlockingQueue<ConsumedRecord>();
    try (var consumer = client.consumer(ConsumerOptions.of(topic, topic), records::add)) {
      for (Codec codec : CODECS) {
        ConsumedRecord read = records.poll(60, SECONDS);
        check(read != null && codec.name().equals(read.keyText()), codec + " did not arrive");
        check(LARGE_VALUE.equals(read.valueText()), codec + " changed the value");
        check(read.record().getHeadersList().toString().contains(TRACE_ID), "the trace is lost");
      }
    }
  }

  private static void aTransactionReachesAWorker(AlmadiaClient client, String topic)
      throws Exception {
    client.admin().queues().create(topic, QueueConfig.getDefaultInstance(), topic);
    try (var transaction = client.transaction()) {
      transaction.send(topic, "customer-7", "mail");
      transaction.commit();
    }
    var value = new CompletableFuture<String>();
    try (var worker =
        client.worker(WorkerOptions.of(topic, topic), job -> value.complete(job.valueText()))) {
      check("mail".equals(value.get(60, SECONDS)), "the worker got another job");
    }
  }

  private static void anErrorHasItsReason(AlmadiaClient client, String topic) {
    try {
      check(false, "found " + client.admin().getTopic(topic));
    } catch (AlmadiaException e) {
      check(e.reason().equals("TOPIC_NOT_FOUND"), "the reason is " + e.reason());
    }
  }

  private static String create(AlmadiaClient client, String name) {
    Topic topic = Topic.newBuilder().setTopic(name).setPartitions(1).build();
    client.admin().createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());
    return name;
  }

  private static void check(boolean holds, String problem) {
    if (!holds) {
      throw new AssertionError(problem);
    }
  }
}
