// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.ProducerOpening;

/**
 * The control entry with which a producer instance takes an epoch, also called an opening.
 *
 * @param producerId the producer
 * @param epoch the epoch, at least 1
 * @param session random number that distinguishes two instances that try the same epoch
 */
public record ProducerEpochEntry(String producerId, long epoch, long session) {
  public ProducerEpochEntry {
    if (producerId.isEmpty() || epoch < 1) {
      throw new IllegalArgumentException("producer '" + producerId + "' with epoch " + epoch);
    }
  }

  public ProducerOpening toMessage() {
    return ProducerOpening.newBuilder()
        .setProducerId(producerId)
        .setEpoch(epoch)
        .setSession(session)
        .build();
  }

  /**
   * Decodes a message.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  public static ProducerEpochEntry of(ProducerOpening message) {
    return new ProducerEpochEntry(
        message.getProducerId(), message.getEpoch(), message.getSession());
  }

  public byte[] encode() {
    return PartitionControl.newBuilder().setProducerOpening(toMessage()).build().toByteArray();
  }
}
