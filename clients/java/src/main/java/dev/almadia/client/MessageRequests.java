// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import io.grpc.ClientCall;

/**
 * Requests the messages of a stream in steps. A request for each message would wake gRPC's event
 * loop, and the next message would wait for that. A window or credit must bound what the server
 * sends. One thread at a time.
 */
final class MessageRequests {
  private static final int STEP = 32;

  private final ClientCall<?, ?> call;
  private long receivedCount;

  MessageRequests(ClientCall<?, ?> call) {
    this.call = call;
  }

  /** Requests the first messages of the started call. */
  void begin() {
    call.request(2 * STEP);
  }

  void received() {
    if (++receivedCount % STEP == 0) {
      call.request(STEP);
    }
  }
}
