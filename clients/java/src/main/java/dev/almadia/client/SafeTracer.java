// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.Record;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls a {@link ClientTracer} and logs its exceptions, so that tracing cannot lose or fail a
 * record. Thread-safe.
 */
final class SafeTracer {
  static final SafeTracer NONE = new SafeTracer(ClientTracer.NONE);

  private static final Logger LOG = LoggerFactory.getLogger(SafeTracer.class);

  /** A call of the application's handler. */
  interface HandlerCall<E extends Exception> {
    void run() throws E;
  }

  private final ClientTracer tracer;

  SafeTracer(ClientTracer tracer) {
    this.tracer = tracer;
  }

  /** Paths that run for each record check this first, to allocate nothing without a tracer. */
  @SuppressWarnings("ReferenceEquality")
  boolean isOn() {
    return tracer != ClientTracer.NONE;
  }

  CompletableFuture<Acknowledged> send(
      String topic, Record record, Function<Record, SendFuture<Acknowledged>> send) {
    CompletableFuture<Acknowledged> result = new CompletableFuture<>();
    try {
      SendFuture<Acknowledged> sent =
          send.apply(getOr(() -> tracer.send(topic, record, result), record));
      sent.observe((ack, failure) -> {
        if (failure == null) {
          result.complete(ack);
        } else {
          result.completeExceptionally(failure);
        }
      });
      return sent;
    } catch (RuntimeException e) {
      result.completeExceptionally(e);
      throw e;
    }
  }

  <E extends Exception> void process(String group, ConsumedRecord record, HandlerCall<E> call)
      throws E {
    if (!isOn()) {
      call.run();
      return;
    }
    ClientTracer.Processing processing = getOr(() -> tracer.process(group, record), () -> {});
    try {
      call.run();
    } catch (Throwable e) {
      run(() -> processing.failed(e));
      throw e;
    } finally {
      run(processing::close);
    }
  }

  RecordHandler around(String group, RecordHandler handler) {
    return isOn() ? record -> process(group, record, () -> handler.handle(record)) : handler;
  }

  void polled(String group, List<ConsumedRecord> records, Instant start) {
    if (!records.isEmpty()) {
      run(() -> tracer.polled(group, records, start));
    }
  }

  Trace transaction() {
    return new Trace(getOr(tracer::transaction, ClientTracer.NONE.transaction()));
  }

  /** The trace of one transaction. One thread at a time. Only its first end counts. */
  final class Trace {
    private final ClientTracer.TransactionTrace trace;
    private boolean hasEnded;

    private Trace(ClientTracer.TransactionTrace trace) {
      this.trace = trace;
    }

    Record send(String topic, Record record) {
      return isOn() ? getOr(() -> trace.send(topic, record), record) : record;
    }

    /** Ends the trace with the result of the commit; null means success. */
    void commitEnded(@Nullable Throwable error) {
      Throwable failure = error instanceof CompletionException ? error.getCause() : error;
      if (failure == null) {
        ended(Outcome.APPLIED, null);
      } else {
        ended(
            failure instanceof AlmadiaException known ? known.outcome() : Outcome.UNKNOWN, failure);
      }
    }

    void ended(Outcome outcome, @Nullable Throwable failure) {
      if (!hasEnded) {
        hasEnded = true;
        run(() -> trace.ended(outcome, failure));
      }
    }
  }

  private static void run(Runnable call) {
    boolean unused =
        getOr(
            () -> {
              call.run();
              return true;
            },
            false);
  }

  private static <T> T getOr(Supplier<T> call, T fallback) {
    try {
      return Objects.requireNonNull(call.get());
    } catch (RuntimeException e) {
      LOG.warn("the client's tracer failed", e);
      return fallback;
    }
  }
}
