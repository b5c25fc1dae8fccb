// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client.opentelemetry;

import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientTracer;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.Outcome;
import dev.almadia.v1.Record;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Creates OpenTelemetry spans for sends, transactions, polls and handlers, and carries their
 * context in record headers. Thread-safe; clients may share it.
 *
 * <pre>{@code
 * var options = ClientOptions.to(servers).tracer(new OpenTelemetryTracer(openTelemetry)).build();
 * }</pre>
 *
 * <p>Span names and attributes are a preview, because OpenTelemetry's messaging conventions are
 * still in development.
 */
public final class OpenTelemetryTracer implements ClientTracer {
  /** The SDK's default limit for the links of a span. */
  private static final int LINKS_MAX = 128;

  private static final String SYSTEM = "messaging.system";
  private static final String PARTITION = "messaging.destination.partition.id";
  private static final String GROUP = "messaging.consumer.group.name";
  private static final String RECORDS = "messaging.batch.message_count";
  private static final String OFFSET = "messaging.almadia.offset";
  private static final String OUTCOME = "messaging.almadia.outcome";

  private final Tracer tracer;
  private final TextMapPropagator propagator;
  private final boolean continuesTraces;

  /** Uses the tracer provider and the propagators of this instance. */
  public OpenTelemetryTracer(OpenTelemetry openTelemetry) {
    this(
        openTelemetry.getTracer("dev.almadia.client"),
        openTelemetry.getPropagators().getTextMapPropagator(),
        true);
  }

  private OpenTelemetryTracer(
      Tracer tracer, TextMapPropagator propagator, boolean continuesTraces) {
    this.tracer = tracer;
    this.propagator = propagator;
    this.continuesTraces = continuesTraces;
  }

  /**
   * Returns a tracer whose process spans only link to the producer's trace, instead of joining it.
   */
  public OpenTelemetryTracer withSeparateTraces() {
    return new OpenTelemetryTracer(tracer, propagator, false);
  }

  /** Returns the context in a record's headers; the root context if it has none. */
  public Context extract(Record record) {
    return propagator.extract(Context.root(), record, TraceHeaders.INSTANCE);
  }

  /** Returns the record with this context in its headers, replacing an earlier one. */
  public Record inject(Context context, Record record) {
    Record.Builder traced = record.toBuilder();
    if (originOf(record).isValid()) {
      // The earlier trace's state and baggage must not pass for those of this one.
      traced.clearHeaders();
      record.getHeadersList().stream()
          .filter(header -> !propagator.fields().contains(header.getKey()))
          .forEach(traced::addHeaders);
    }
    propagator.inject(context, traced, TraceHeaders.INSTANCE);
    return traced.build();
  }

  private SpanContext originOf(Record record) {
    return Span.fromContext(extract(record)).getSpanContext();
  }

  @Override
  public Record send(String topic, Record record, CompletionStage<Acknowledged> result) {
    Sending sending = startSend(topic, record);
    var unused = result.whenComplete((ack, failure) -> endSend(sending.span(), ack, failure));
    return sending.record();
  }

  private record Sending(Span span, Record record) {}

  /** A context that the record has already is kept and linked, as the conventions ask. */
  private Sending startSend(String topic, Record record) {
    SpanContext origin = originOf(record);
    SpanBuilder builder = span("send", "send", topic);
    if (origin.isValid()) {
      return new Sending(builder.setSpanKind(SpanKind.CLIENT).addLink(origin).startSpan(), record);
    }
    Span span = builder.setSpanKind(SpanKind.PRODUCER).startSpan();
    return new Sending(span, inject(Context.current().with(span), record));
  }

  private static void endSend(Span span, @Nullable Acknowledged ack, @Nullable Throwable failure) {
    if (ack != null) {
      span.setAttribute(PARTITION, String.valueOf(ack.partition()))
          .setAttribute(OFFSET, ack.offset());
    } else if (failure != null) {
      span.setAttribute(
          OUTCOME,
          (failure instanceof AlmadiaException known ? known.outcome() : Outcome.UNKNOWN).name());
      markFailed(span, failure);
    }
    span.end();
  }

  /**
   * Starts a process span, which is current until it is closed. The client calls this for handlers.
   * A loop around {@code poll} calls it itself.
   */
  @Override
  @SuppressWarnings("MustBeClosedChecker") // Processing.close closes the scope.
  public Processing process(String group, ConsumedRecord record) {
    Span ambient = Span.current();
    Context carried =
        propagator.extract(
            Context.current().with(Span.getInvalid()), record.record(), TraceHeaders.INSTANCE);
    // A span of the application stays the parent.
    boolean joins = continuesTraces && !ambient.getSpanContext().isValid();
    Span span =
        span("process", "process", record.topic())
            .setSpanKind(SpanKind.CONSUMER)
            .setParent(joins ? carried : carried.with(ambient))
            .addLink(Span.fromContext(carried).getSpanContext())
            .setAttribute(GROUP, group)
            .setAttribute(PARTITION, String.valueOf(record.partition()))
            .setAttribute(OFFSET, record.offset())
            .startSpan();
    Scope scope = carried.with(span).makeCurrent();
    return new Processing() {
      @Override
      public void failed(Throwable failure) {
        markFailed(span, failure);
      }

      @Override
      public void close() {
        scope.close();
        span.end();
      }
    };
  }

  @Override
  public void polled(String group, List<ConsumedRecord> records, Instant start) {
    ConsumedRecord first = records.get(0);
    SpanBuilder builder =
        span("poll", "receive", first.topic())
            .setSpanKind(SpanKind.CLIENT)
            .setStartTimestamp(start)
            .setAttribute(GROUP, group)
            .setAttribute(PARTITION, String.valueOf(first.partition()))
            .setAttribute(RECORDS, records.size());
    records.stream().limit(LINKS_MAX).forEach(record -> builder.addLink(originOf(record.record())));
    builder.startSpan().end();
  }

  @Override
  public TransactionTrace transaction() {
    return new TransactionSpan();
  }

  /**
   * Its send spans end at once: a transaction may have millions of records, and only one outcome.
   */
  private final class TransactionSpan implements TransactionTrace {
    private final Span span =
        tracer
            .spanBuilder("transaction")
            .setSpanKind(SpanKind.CLIENT)
            .setAttribute(SYSTEM, "almadia")
            .startSpan();
    private long records;

    @Override
    public Record send(String topic, Record record) {
      Sending sending = startSend(topic, record);
      sending.span().addLink(span.getSpanContext()).end();
      records++;
      return sending.record();
    }

    @Override
    public void ended(Outcome outcome, @Nullable Throwable failure) {
      span.setAttribute(OUTCOME, outcome.name()).setAttribute(RECORDS, records);
      if (failure != null) {
        markFailed(span, failure);
      }
      span.end();
    }
  }

  private SpanBuilder span(String operation, String type, String topic) {
    return tracer
        .spanBuilder(operation + " " + topic)
        .setAttribute(SYSTEM, "almadia")
        .setAttribute("messaging.operation.name", operation)
        .setAttribute("messaging.operation.type", type)
        .setAttribute("messaging.destination.name", topic);
  }

  private static void markFailed(Span span, Throwable failure) {
    String type = failure.getClass().getName();
    if (failure instanceof AlmadiaException known) {
      type = known.reason().isEmpty() ? known.code().name() : known.reason();
    }
    span.setAttribute("error.type", type)
        .setStatus(StatusCode.ERROR, Objects.toString(failure.getMessage(), ""))
        .recordException(failure);
  }
}
