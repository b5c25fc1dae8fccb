// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

/**
 * Receives producer events, for metrics and logs. Methods run concurrently on caller, gRPC and
 * timer threads, outside all locks. They must not block. Their exceptions are logged and ignored.
 *
 * <p>Producers may share a listener.
 */
public interface ProducerListener {
  /** Ignores all events. */
  ProducerListener NONE = new ProducerListener() {};

  /** A producer was created. While the listener keeps it, it does not count as dropped. */
  default void opened(Producer producer) {}

  /** A producer was closed. If the program has dropped it, the argument is a substitute. */
  default void closed(Producer producer) {}

  /** A batch was acknowledged or has failed. Called before its records' futures complete. */
  default void batchEnded(BatchReport report) {}

  /**
   * A stream to a broker failed. The producer opens another if a retry can help.
   *
   * @param topic the producer's topic
   * @param failure the error, with the broker's address
   */
  default void streamFailed(String topic, AlmadiaException failure) {}
}
