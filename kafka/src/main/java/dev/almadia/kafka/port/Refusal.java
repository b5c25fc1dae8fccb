// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.core.ExpectedFailure;

/** Ends a connection. Kafka's protocol has no response for these cases. */
public final class Refusal extends RuntimeException implements ExpectedFailure {
  /** Why a connection ends; a label of the port's metrics. */
  public enum Reason {
    MALFORMED,
    TOO_LARGE,
    UNSUPPORTED,
    UNAUTHENTICATED,
    QUOTA,
    NOT_SERVING,
    CONNECTIONS,
    MEMORY,
    STALLED
  }

  private final Reason reason;

  /** Creates a refusal with a message for the broker's log. */
  public Refusal(Reason reason, String message) {
    super(message, null, false, false);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
