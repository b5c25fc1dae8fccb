// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.internal.v1.KafkaListenerAddress;

/**
 * Finds the address of another broker for the clients of one listener (KIP-103). Listeners match by
 * name, and a listener without a name matches the first one.
 *
 * @param name of this broker's listener
 * @param isFirst whether it is this broker's first listener
 * @param isNamed see {@link KafkaConfig#hasNames}
 */
record ListenerAddresses(String name, boolean isFirst, boolean isNamed) {
  /** The broker's address; empty if it lacks the listener. */
  String of(BrokerImage broker) {
    if (!isNamed || (isFirst && broker.kafkaListeners().isEmpty())) {
      return broker.kafkaEndpoint();
    }
    for (KafkaListenerAddress listener : broker.kafkaListeners()) {
      if (listener.getName().equals(name)) {
        return listener.getEndpoint();
      }
    }
    return "";
  }
}
