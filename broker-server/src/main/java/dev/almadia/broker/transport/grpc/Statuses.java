// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import com.google.protobuf.Any;
import com.google.protobuf.Duration;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Failures;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Failure;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Converts broker errors to and from their wire forms: a gRPC status with {@link ErrorInfo}, or a
 * {@link Failure} in a response. errors.proto defines each reason's code and retry class. Any
 * thread.
 */
public final class Statuses {
  /** Domain of all reasons. */
  public static final String DOMAIN = "almadia.dev";

  private static final long MILLIS_PER_SECOND = 1000;
  private static final int NANOS_PER_MILLI = 1_000_000;

  private Statuses() {}

  /** The error as it leaves the broker. */
  public static StatusRuntimeException toException(BrokerError error) {
    com.google.rpc.Status.Builder status =
        com.google.rpc.Status.newBuilder()
            .setCode(Failures.codeOf(error))
            .setMessage(Failures.oneLine(error.message()))
            .addDetails(
                Any.pack(
                    ErrorInfo.newBuilder()
                        .setReason(Failures.nameOf(error))
                        .setDomain(DOMAIN)
                        .putAllMetadata(Failures.metadataOf(error))
                        .build()));
    if (error.retryAfterMs() > 0) {
      status.addDetails(
          Any.pack(RetryInfo.newBuilder().setRetryDelay(duration(error.retryAfterMs())).build()));
    }
    return StatusProto.toStatusRuntimeException(status.build());
  }

  /** The error of one part of a call. */
  public static Failure toFailure(BrokerError error) {
    return Failures.of(error);
  }

  /** The error that a broker's status or exception carries; null if it carries none of ours. */
  public static @Nullable BrokerError errorOf(Throwable thrown) {
    Throwable cause = unwrap(thrown);
    if (cause instanceof BrokerException known) {
      return known.error();
    }
    com.google.rpc.Status status = StatusProto.fromThrowable(cause);
    return status == null ? null : errorOf(status);
  }

  /** The error that a part of an answer failed with. */
  public static BrokerError errorOf(Failure failure) {
    return Failures.errorOf(failure);
  }

  /** The cause inside a future's exception. */
  public static Throwable unwrap(Throwable thrown) {
    Throwable cause = thrown;
    while (cause.getCause() != null
        && (cause instanceof CompletionException || cause instanceof ExecutionException)) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** Whether a write that failed with this error certainly was not applied. */
  public static boolean isNotApplied(BrokerError error) {
    return Failures.isNotApplied(error);
  }

  /** Name of an error's reason as it travels. */
  public static String nameOf(BrokerError error) {
    return Failures.nameOf(error);
  }

  /** Name of a reason as it travels. */
  public static String nameOf(ErrorReason reason) {
    return Failures.nameOf(reason);
  }

  private static @Nullable BrokerError errorOf(com.google.rpc.Status status) {
    ErrorInfo info = null;
    long retryAfterMs = 0;
    try {
      for (Any detail : status.getDetailsList()) {
        if (detail.is(ErrorInfo.class)) {
          info = detail.unpack(ErrorInfo.class);
        } else if (detail.is(RetryInfo.class)) {
          retryAfterMs = millis(detail.unpack(RetryInfo.class).getRetryDelay());
        }
      }
    } catch (InvalidProtocolBufferException e) {
      return null; // somebody else's details: not ours
    }
    if (info == null || !info.getDomain().equals(DOMAIN) || info.getReason().isEmpty()) {
      return null;
    }
    return Failures.received(
        info.getReason(),
        status.getCode(),
        status.getMessage(),
        info.getMetadataMap(),
        retryAfterMs);
  }

  private static Duration duration(long millis) {
    return Duration.newBuilder()
        .setSeconds(millis / MILLIS_PER_SECOND)
        .setNanos((int) (millis % MILLIS_PER_SECOND) * NANOS_PER_MILLI)
        .build();
  }

  private static long millis(Duration duration) {
    return duration.getSeconds() * MILLIS_PER_SECOND + duration.getNanos() / NANOS_PER_MILLI;
  }
}
