// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.core.ExpectedFailure;

/** A message between brokers was corrupted in transit. */
final class DamagedMessageException extends RuntimeException implements ExpectedFailure {
  private static final long serialVersionUID = 1L;

  private final boolean isRequest;

  private DamagedMessageException(boolean isRequest, String message) {
    super(message, null, false, false);
    this.isRequest = isRequest;
  }

  /** A corrupted request, which was not applied. */
  static DamagedMessageException request() {
    return new DamagedMessageException(true, "the request was damaged on its way");
  }

  /** A corrupted response; the outcome of the request is unknown. */
  static DamagedMessageException answer() {
    return new DamagedMessageException(false, "the response was damaged on its way");
  }

  /** Whether it is certain that nothing was done. */
  boolean isRequest() {
    return isRequest;
  }
}
