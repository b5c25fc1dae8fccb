// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * The dependencies and settings of a producer.
 *
 * @param brokers the client's connections
 * @param timer the client's timer
 * @param topic name of the topic
 * @param options the caller's options
 * @param session id, epoch and sequences; null if the producer is not idempotent
 */
record ProducerContext(
    BrokerConnections brokers,
    ScheduledExecutorService timer,
    String topic,
    ProducerOptions options,
    @Nullable ProducerSession session) {
  private static final int NAME_BYTES = 16;
  private static final SecureRandom RANDOM = new SecureRandom();

  ProducerContext(
      BrokerConnections brokers,
      ScheduledExecutorService timer,
      String topic,
      ProducerOptions options) {
    this(brokers, timer, topic, options, session(topic, options.producerId()));
  }

  private static @Nullable ProducerSession session(String topic, String id) {
    if (id.isEmpty()) {
      return null;
    }
    return id.equals(ProducerSession.TRANSIENT)
        ? ProducerSession.ofTransient(topic, ProducerContext::randomName)
        : ProducerSession.named(topic, id);
  }

  /** Returns a unique random name of 22 characters. */
  static String randomName() {
    byte[] bytes = new byte[NAME_BYTES];
    RANDOM.nextBytes(bytes);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
