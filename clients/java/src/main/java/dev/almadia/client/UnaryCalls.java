// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.MessageLite;
import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.RetryClass;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes unary calls with a deadline and safe retries. Thread-safe.
 *
 * <p>A read is retried on the next broker after UNAVAILABLE, overload or a timeout. A write is
 * retried only if it was certainly not applied: it never left this process, or the server's reason
 * says so. The deadline covers all attempts.
 */
final class UnaryCalls {
  private static final long PAUSE_MS_MIN = 20;
  private static final long PAUSE_MS_MAX = 1_000;

  /** A retry with less time would time out, and hide why the earlier attempts failed. */
  static final long RETRY_MS_MIN = 200;

  /** Before a larger request is sent, the broker is asked how much it takes. */
  private static final int ASKED_BYTES = 1 << 20;

  private final BrokerConnections brokers;

  UnaryCalls(BrokerConnections brokers) {
    this.brokers = brokers;
  }

  /**
   * Makes a call that changes nothing.
   *
   * @param deadline for all tries together
   * @param attempt for one try; a broker that says nothing for so long is given up for the next
   * @throws AlmadiaException if it failed
   */
  <Q, R> R read(MethodDescriptor<Q, R> method, Q request, Duration deadline, Duration attempt) {
    return retry(method, request, deadline, attempt, Effect.READ);
  }

  /**
   * Makes a call that changes something.
   *
   * @throws AlmadiaException with the outcome
   */
  <Q, R> R write(MethodDescriptor<Q, R> method, Q request, Duration deadline) {
    return retry(method, request, deadline, deadline, Effect.WRITE);
  }

  /**
   * Makes a write that its request id makes idempotent. Retries even if the outcome is unknown.
   *
   * @throws AlmadiaException with the combined outcome of all attempts
   */
  <Q, R> R writeOnce(
      MethodDescriptor<Q, R> method, Q request, Duration deadline, Duration attempt) {
    return retry(method, request, deadline, attempt, Effect.WRITE_WITH_ID);
  }

  /** Leases records. It may be repeated after any outcome, because lost leases expire. */
  ReceiveResponse receive(ReceiveRequest request, Duration deadline, Duration attempt) {
    return retry(QueueServiceGrpc.getReceiveMethod(), request, deadline, attempt, Effect.LEASE);
  }

  /** One try to lease records. A failure turns to the next broker. */
  ReceiveResponse receiveOnce(ReceiveRequest request, Duration attempt) {
    Duration deadline = brokers.clock().realTime(attempt);
    return retry(
        QueueServiceGrpc.getReceiveMethod(), request, deadline, attempt, Effect.LEASE_ONCE);
  }

  /** The effect of a call decides when it may be repeated. */
  private enum Effect {
    READ,
    WRITE,
    WRITE_WITH_ID,
    LEASE,
    LEASE_ONCE;

    boolean mayRepeat(AlmadiaException failure) {
      return switch (this) {
        case READ -> mayRepeatRead(failure);
        case WRITE -> failure.outcome() == Outcome.NOT_APPLIED && mayRepeatRead(failure);
        case WRITE_WITH_ID, LEASE -> failure.isTransient();
        case LEASE_ONCE -> false;
      };
    }
  }

  private <Q, R> R retry(
      MethodDescriptor<Q, R> method,
      Q request,
      Duration deadline,
      Duration attempt,
      Effect effect) {
    boolean isWrite = effect == Effect.WRITE || effect == Effect.WRITE_WITH_ID;
    boolean isInDoubt = false;
    long endNanos = System.nanoTime() + deadline.toNanos();
    long attemptNanos = brokers.clock().realTime(attempt).toNanos();
    for (int tries = 1; ; tries++) {
      long leftNanos = Math.max(1, endNanos - System.nanoTime());
      BrokerConnections.Target target = brokers.current();
      if (isToAsk(target, request)) {
        var unused = LeaderLocator.fetchServerInfo(target).handle((told, error) -> told).join();
      }
      AlmadiaException tooLarge = tooLarge(target, method, request);
      if (tooLarge != null) {
        throw tooLarge;
      }
      RequestSentTracer sent = new RequestSentTracer();
      AlmadiaException failure;
      boolean isAnswered = false;
      // Reads are given up soon enough, and some may take their time.
      if (isWrite) {
        target.silence().asked();
      }
      try {
        CallOptions options =
            CallOptions.DEFAULT
                .withDeadlineAfter(Math.min(leftNanos, attemptNanos), TimeUnit.NANOSECONDS)
                .withStreamTracerFactory(sent);
        Channel channel = isLongPoll(method) ? target.streams() : target.channel();
        R answer = ClientCalls.blockingUnaryCall(channel, method, options, request);
        isAnswered = true;
        return answer;
      } catch (StatusRuntimeException e) {
        failure = failure(e, isWrite, sent.happened(), method, target);
        isAnswered = !failure.reason().isEmpty();
      } finally {
        if (isWrite) {
          target.silence().ended(isAnswered);
        }
      }
      boolean again = effect.mayRepeat(failure) || mayAskNext(failure, tries);
      isInDoubt |= failure.outcome() == Outcome.UNKNOWN;
      if (isInDoubt && failure.outcome() != Outcome.UNKNOWN) {
        // An earlier try may have been applied, whatever became of this one.
        failure = failure.withOutcome(Outcome.UNKNOWN);
      }
      if (again || mayBeBetterElsewhere(failure)) {
        // Also if this call is over: the next one must not run into the same.
        brokers.failed(target);
      }
      if (!again || Thread.currentThread().isInterrupted()) {
        throw failure;
      }
      long pauseMs = pauseMs(tries, failure);
      long neededMs = pauseMs + Math.min(RETRY_MS_MIN, deadline.toMillis() / 4);
      if (System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(neededMs) >= endNanos) {
        throw failure;
      }
      pause(pauseMs, failure);
    }
  }

  /**
   * One try at the broker in use, without waiting. A failure turns to the next broker; the future
   * fails with an {@link AlmadiaException}. It completes on a gRPC thread.
   */
  <Q, R> CompletableFuture<R> once(MethodDescriptor<Q, R> method, Q request, Duration deadline) {
    BrokerConnections.Target target = brokers.current();
    return isToAsk(target, request)
        ? LeaderLocator.fetchServerInfo(target)
            .handle((told, error) -> told)
            .thenCompose(unused -> once(target, method, request, deadline))
        : once(target, method, request, deadline);
  }

  private <Q, R> CompletableFuture<R> once(
      BrokerConnections.Target target,
      MethodDescriptor<Q, R> method,
      Q request,
      Duration deadline) {
    AlmadiaException tooLarge = tooLarge(target, method, request);
    if (tooLarge != null) {
      return CompletableFuture.failedFuture(tooLarge);
    }
    return begin(
        target,
        method,
        request,
        deadline,
        failure -> {
          if (mayBeBetterElsewhere(failure)) {
            brokers.failed(target);
          }
        });
  }

  /** These calls may wait for records, and must not keep others waiting. */
  private static boolean isLongPoll(MethodDescriptor<?, ?> method) {
    return method == OpaqueMethods.FETCH || method == QueueServiceGrpc.getReceiveMethod();
  }

  /** A broker that is cut off does not know new queues. */
  private static boolean mayBeBetterElsewhere(AlmadiaException failure) {
    return failure.isTransient() || failure.reason().equals("QUEUE_NOT_FOUND");
  }

  private static boolean isToAsk(BrokerConnections.Target target, Object request) {
    return target.info() == null && bytesOf(request) > ASKED_BYTES;
  }

  private static int bytesOf(Object request) {
    return request instanceof MessageLite message ? message.getSerializedSize() : 0;
  }

  /**
   * The error for a request above the broker's message limit, or null. If sent, it would fail
   * without a reason, and so with an unknown outcome.
   */
  private static @Nullable AlmadiaException tooLarge(
      BrokerConnections.Target target, MethodDescriptor<?, ?> method, Object request) {
    GetServerInfoResponse info = target.info();
    long limit = info == null ? 0 : info.getLimits().getMaxMessageBytes();
    int size = limit == 0 ? 0 : bytesOf(request);
    return size > limit
        ? BatchLimits.messageTooLarge(
            size, limit, String.valueOf(method.getBareMethodName()), target.address())
        : null;
  }

  /** One try at a certain broker, without waiting. A failure changes nothing else. */
  static <Q, R> CompletableFuture<R> ask(
      BrokerConnections.Target target,
      MethodDescriptor<Q, R> method,
      Q request,
      Duration deadline) {
    return begin(target, method, request, deadline, failure -> {});
  }

  private static <Q, R> CompletableFuture<R> begin(
      BrokerConnections.Target target,
      MethodDescriptor<Q, R> method,
      Q request,
      Duration deadline,
      Consumer<AlmadiaException> failed) {
    RequestSentTracer sent = new RequestSentTracer();
    CallOptions options =
        CallOptions.DEFAULT
            .withDeadlineAfter(target.clock().realTime(deadline).toNanos(), TimeUnit.NANOSECONDS)
            .withStreamTracerFactory(sent);
    CompletableFuture<R> result = new CompletableFuture<>();
    target.silence().asked();
    ClientCalls.asyncUnaryCall(
        target.channel().newCall(method, options),
        request,
        new StreamObserver<R>() {
          private @Nullable R answer;

          @Override
          public void onNext(R message) {
            answer = message;
          }

          @Override
          public void onError(Throwable error) {
            AlmadiaException failure = failure(error, true, sent.happened(), method, target);
            target.silence().ended(!failure.reason().isEmpty());
            failed.accept(failure);
            result.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {
            if (answer != null) {
              target.silence().ended(true);
              result.complete(answer);
            } else {
              onError(Status.INTERNAL.withDescription("no answer").asRuntimeException());
            }
          }
        });
    return result;
  }

  private static AlmadiaException failure(
      Throwable error,
      boolean isWrite,
      boolean sent,
      MethodDescriptor<?, ?> method,
      BrokerConnections.Target target) {
    String operation = String.valueOf(method.getBareMethodName());
    return isWrite
        ? AlmadiaException.ofWrite(error, sent, operation, target.address())
        : AlmadiaException.ofRead(error, operation, target.address());
  }

  private static boolean mayRepeatRead(AlmadiaException failure) {
    RetryClass retry = failure.retryClass();
    return retry == RetryClass.RETRY_CLASS_UNSPECIFIED
        ? failure.code() == Status.Code.DEADLINE_EXCEEDED
            || failure.code() == Status.Code.UNAVAILABLE
            || (failure.code() == Status.Code.INTERNAL && failure.isTransient())
        : retry == RetryClass.RETRY_CLASS_BACKOFF;
  }

  /** Retrying a server that lacks the method is useless, but another address may work. */
  private boolean mayAskNext(AlmadiaException failure, int tries) {
    return (failure.isStranger() || failure.code() == Status.Code.UNIMPLEMENTED)
        && failure.outcome() == Outcome.NOT_APPLIED
        && tries < brokers.count();
  }

  /** Exponential backoff with jitter, so that clients do not all retry at once. */
  static long pauseMs(int tries, AlmadiaException failure) {
    long pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN << Math.min(tries - 1, 10));
    long askedMs = Math.min(PAUSE_MS_MAX, failure.retryDelay().map(Duration::toMillis).orElse(0L));
    return Math.max(askedMs, pauseMs / 2 + ThreadLocalRandom.current().nextLong(pauseMs / 2 + 1));
  }

  private static void pause(long pauseMs, AlmadiaException failure) {
    try {
      TimeUnit.MILLISECONDS.sleep(pauseMs);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure;
    }
  }
}
