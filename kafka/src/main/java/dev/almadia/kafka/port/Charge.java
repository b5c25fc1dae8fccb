// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

/** One request's use of its caller's quotas. Event loop only. */
public interface Charge {
  /** For a caller without quotas. */
  Charge FREE = new Charge() {};

  /** The time until the caller's earlier requests, and what this one has charged, are paid for. */
  default long waitMs() {
    return 0;
  }

  /** The most bytes of records that a fetch may ask for. */
  default int readBytesMax() {
    return Integer.MAX_VALUE;
  }

  default void onRequest(int bytes) {}

  default void onResponse(int bytes) {}

  default void close() {}
}
