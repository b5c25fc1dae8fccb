// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import com.google.protobuf.Message;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.schema.TopicTurns.Kind;
import dev.almadia.broker.schema.TopicTurns.Line;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.schemas.SchemaLimits;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs the parsing, comparing and coding of requests on the read pool, in turns. Any thread. */
final class SchemaWork {
  /** Bytes of the requests that wait. Each counts at least {@link #REQUEST_BYTES}. */
  private static final long WAITING_BYTES_MAX = 32 << 20;

  private static final int REQUEST_BYTES = 8 << 10;

  /** Names can make the JSON of a small record reach its limit, and its buffer grows by copying. */
  private static final long CODING_BYTES = 3L * SchemaLimits.RESULT_SIZE;

  /** With this, a record of 4 MiB counts the 150 MiB that it can take. */
  private static final long CODING_BYTES_PER_BYTE = 26;

  private final ReadPool pool;
  private final TopicTurns turns;
  private final FairShares waiting = new FairShares(WAITING_BYTES_MAX);

  SchemaWork(ReadPool pool, TopicTurns turns) {
    this.pool = pool;
    this.turns = turns;
  }

  /** Runs work on the registry itself, which counts as one topic. */
  <T> CompletableFuture<T> run(Message request, CallContext call, Supplier<Decision<T>> work) {
    Line line = new Line(call.caller().principal(), TopicNames.SCHEMAS);
    return admit(request, call, () -> inTurn(line, 0, call, work));
  }

  /**
   * Encodes or decodes. It has a line of its own, so that readers do not hold up a topic's checks.
   */
  <T> CompletableFuture<T> run(
      String topic, Message request, CallContext call, Supplier<Decision<T>> work) {
    Line line = new Line(call.caller().principal(), "coding of " + topic);
    long heapBytes = CODING_BYTES + CODING_BYTES_PER_BYTE * request.getSerializedSize();
    return admit(request, call, () -> inTurn(line, heapBytes, call, work));
  }

  /** Decides an admitted change. All other changes wait for it, so it passes its caller's reads. */
  <T> CompletableFuture<T> decide(CallContext call, Supplier<Decision<T>> work) {
    return inTurn(new Line(Caller.SYSTEM.principal(), TopicNames.SCHEMAS), 0, call, work);
  }

  /** Counts a request for its principal until it is answered. */
  <T> CompletableFuture<T> admit(
      Message request, CallContext call, Supplier<CompletableFuture<T>> serve) {
    String principal = call.caller().principal();
    long bytes = (long) REQUEST_BYTES + request.getSerializedSize();
    return waiting.tryTake(principal, bytes)
        ? serve.get().whenComplete((answer, thrown) -> waiting.release(principal, bytes))
        : Async.refused(busy());
  }

  /** Skips the work if its caller has gone by then. */
  private <T> CompletableFuture<T> inTurn(
      Line line, long heapBytes, CallContext call, Supplier<Decision<T>> work) {
    return turns.run(
        line,
        Kind.SERIAL,
        heapBytes,
        () ->
            pool.supply(() ->
                (call.context().isCancelled() ? Decision.<T>refuse(busy()) : work.get()).value()));
  }

  private static BrokerError busy() {
    return Errors.throttled("schema requests", WAITING_BYTES_MAX);
  }
}
