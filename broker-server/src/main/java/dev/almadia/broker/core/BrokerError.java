// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import dev.almadia.v1.ErrorReason;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An expected failure of a call. The server turns it into a gRPC status with ErrorInfo.
 * errors.proto declares the code and the retry class of each reason.
 *
 * @param reason stable reason; UNRECOGNIZED if another broker sent one that this version lacks
 * @param message one line for people: what, where, why, what to do
 * @param metadata every dynamic value of the message, by name
 * @param retryAfterMs delay before a retry, 0 if a retry is pointless
 * @param newer the reason that this version lacks; null for a known one
 */
public record BrokerError(
    ErrorReason reason,
    String message,
    Map<String, String> metadata,
    long retryAfterMs,
    @Nullable NewerReason newer) {
  /**
   * A reason of a newer broker. It is passed on as it came; the metadata say what to do about it.
   *
   * @param name as it travels
   * @param grpcCode its gRPC code, 1 to 16
   */
  public record NewerReason(String name, int grpcCode) {}

  public BrokerError {
    metadata = Map.copyOf(metadata);
  }

  /**
   * An error with name-value pairs as metadata.
   *
   * @throws IllegalArgumentException if a name has no value
   */
  public static BrokerError of(ErrorReason reason, String message, Object... namesAndValues) {
    return new BrokerError(reason, message, pairs(namesAndValues), 0, null);
  }

  /** Returns a copy with a retry delay. */
  public BrokerError retryAfter(long millis) {
    return new BrokerError(reason, message, metadata, millis, newer);
  }

  /** Returns a copy with one more metadata value. An existing value is kept. */
  public BrokerError with(String name, Object value) {
    Map<String, String> more = new LinkedHashMap<>(metadata);
    var _ = more.putIfAbsent(name, String.valueOf(value));
    return new BrokerError(reason, message, more, retryAfterMs, newer);
  }

  /** Returns a copy without a metadata value. */
  public BrokerError without(String name) {
    Map<String, String> fewer = new LinkedHashMap<>(metadata);
    fewer.keySet().removeIf(name::equals);
    return new BrokerError(reason, message, fewer, retryAfterMs, newer);
  }

  private static Map<String, String> pairs(Object... namesAndValues) {
    if (namesAndValues.length % 2 != 0) {
      throw new IllegalArgumentException("a name without a value");
    }
    Map<String, String> map = new LinkedHashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      map.put(String.valueOf(namesAndValues[i]), String.valueOf(namesAndValues[i + 1]));
    }
    return map;
  }

  /** The same error, with what to do at the end of its message. */
  public BrokerError withAdvice(String advice) {
    return new BrokerError(reason, message + "; " + advice, metadata, retryAfterMs, newer);
  }
}
