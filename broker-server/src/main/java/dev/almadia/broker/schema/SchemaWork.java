// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import com.google.protobuf.Message;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.schema.TopicTurns.Kind;
import dev.almadia.broker.transport.grpc.CallContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Runs the parsing, comparing and coding of requests on the read pool, in turns. Any thread. */
final class SchemaWork {
  /** Bytes of the requests that wait. Each counts at least {@link #REQUEST_BYTES}. */
  private static final long WAITING_BYTES_MAX = 32 << 20;

  private static final int REQUEST_BYTES = 8 << 10;

  private final ReadPool pool;
  private final TopicTurns turns;
  private final AtomicLong waitingBytes = new AtomicLong();

  SchemaWork(ReadPool pool, TopicTurns turns) {
    this.pool = pool;
    this.turns = turns;
  }

  /** Runs work on the registry itself, which counts as one topic. */
  <T> CompletableFuture<T> run(Message request, CallContext call, Supplier<Decision<T>> work) {
    return run(TopicNames.SCHEMAS, Kind.SERIAL, request, call, work);
  }

  /**
   * Encodes or decodes. It has a line of its own, so that readers do not hold up a topic's checks.
   */
  <T> CompletableFuture<T> run(
      String topic, Message request, CallContext call, Supplier<Decision<T>> work) {
    return run("coding of " + topic, Kind.CODING, request, call, work);
  }

  /** Runs the work of a request after that of its topic, unless its caller has gone by then. */
  private <T> CompletableFuture<T> run(
      String topic, Kind kind, Message request, CallContext call, Supplier<Decision<T>> work) {
    long bytes = (long) REQUEST_BYTES + request.getSerializedSize();
    BrokerError busy = Errors.throttled("schema requests", WAITING_BYTES_MAX);
    CompletableFuture<T> result =
        waitingBytes.addAndGet(bytes) > WAITING_BYTES_MAX
            ? Async.refused(busy)
            : turns.run(
                topic,
                kind,
                () ->
                    pool.supply(
                        () ->
                            (call.context().isCancelled() ? Decision.<T>refuse(busy) : work.get())
                                .value()));
    return result.whenComplete((answer, thrown) -> waitingBytes.addAndGet(-bytes));
  }
}
