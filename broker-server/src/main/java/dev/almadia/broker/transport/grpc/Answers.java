// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.metrics.Defects;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes gRPC calls. Any thread. It never throws, whatever the state of the connection, because
 * it may run on a shard thread.
 */
public final class Answers {
  private static final Logger LOG = LoggerFactory.getLogger(Answers.class);

  private static final String ANSWER = "the answer to a call";

  private Answers() {}

  /** Ends a call with its answer. */
  public static <R> void send(StreamObserver<R> observer, R answer) {
    quietly(() -> {
      observer.onNext(answer);
      observer.onCompleted();
    });
  }

  /** Ends the call when the future does, with its error as a status. */
  public static <R> void sendWhenDone(StreamObserver<R> observer, CompletableFuture<R> future) {
    sendWhenDone(observer, future, answer -> answer, sent -> {});
  }

  /** As {@link #sendWhenDone}, for an answer that lies in memory which is freed after the send. */
  public static <T, R> void sendWhenDone(
      StreamObserver<R> observer,
      CompletableFuture<T> future,
      Function<T, R> answerOf,
      Consumer<T> free) {
    Defects.whenDone(
        ANSWER,
        future,
        (result, thrown) -> {
          if (thrown == null) {
            send(observer, answerOf.apply(result));
            free.accept(result);
          } else {
            quietly(() -> observer.onError(statusOf(thrown)));
          }
        });
  }

  /** Runs a step on a call whose client may have disconnected. */
  public static void quietly(Runnable step) {
    try {
      step.run();
    } catch (StatusRuntimeException | IllegalStateException e) {
      // gRPC throws these for a call that is cancelled or closed.
      LOG.debug("the caller is gone", e);
    } catch (RuntimeException e) {
      Defects.current().report(ANSWER, e);
    }
  }

  private static Throwable statusOf(Throwable thrown) {
    Throwable cause = Statuses.unwrap(thrown);
    if (cause instanceof StatusRuntimeException) {
      return cause;
    }
    var error = Statuses.errorOf(cause);
    return error == null
        ? Status.UNKNOWN.withCause(cause).asRuntimeException()
        : Statuses.toException(error);
  }

  /** The handler of a unary method that answers with a future. */
  public static <Q, R> ServerCallHandler<Q, R> unary(
      BiFunction<Q, CallContext, CompletableFuture<R>> method) {
    return ServerCalls.asyncUnaryCall((request, observer) ->
        sendWhenDone(observer, method.apply(request, CallContext.current())));
  }
}
