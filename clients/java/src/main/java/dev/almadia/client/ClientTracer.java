// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.Record;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Follows single records through a client, for distributed tracing. {@code
 * dev.almadia.client.opentelemetry.OpenTelemetryTracer} implements it. Methods run concurrently,
 * outside all locks, and must not block. Their exceptions are logged and ignored.
 */
public interface ClientTracer {
  /** This tracer records nothing. */
  ClientTracer NONE = new ClientTracer() {};

  /**
   * A producer is about to buffer a record. Runs on the sending thread, once however often the
   * record is resent.
   *
   * @param result completes as the record's future does
   * @return the record to send, usually with more headers
   */
  default Record send(String topic, Record record, CompletionStage<Acknowledged> result) {
    return record;
  }

  /** A handler is about to get a record. Runs on the handler's thread. */
  default Processing process(String group, ConsumedRecord record) {
    return () -> {};
  }

  /**
   * A poll that began at {@code start} returns records of one partition. Not called for empty
   * polls.
   */
  default void polled(String group, List<ConsumedRecord> records, Instant start) {}

  /** A transaction has begun. */
  default TransactionTrace transaction() {
    return new TransactionTrace() {};
  }

  /** The processing of one record. The thread that began it closes it. */
  interface Processing extends AutoCloseable {
    /** Reports the handler's exception, before {@link #close}. */
    default void failed(Throwable failure) {}

    @Override
    void close();
  }

  /** Follows one transaction. One thread at a time. */
  interface TransactionTrace {
    /** Returns the record to add to the transaction. Runs on the sending thread. */
    default Record send(String topic, Record record) {
      return record;
    }

    /**
     * Reports the transaction's end, once.
     *
     * @param outcome APPLIED if it is committed
     * @param failure null if it is committed, was aborted by the application, or a consumer's
     *     commit got no answer
     */
    default void ended(Outcome outcome, @Nullable Throwable failure) {}
  }
}
