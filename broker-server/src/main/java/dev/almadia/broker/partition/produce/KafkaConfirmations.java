// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.internal.v1.KafkaTransactionSender;
import java.util.concurrent.CompletableFuture;

/** The way from the participants of Kafka transactions to their coordinators. Any thread. */
public interface KafkaConfirmations {
  /**
   * Asks whether the sender's open transaction lists a participant, or has it listed.
   *
   * @param askedIndex an index that the participant has committed
   * @return the sender with its confirmed transaction. A failure names Kafka's error code
   */
  CompletableFuture<KafkaTransactionSender> confirm(
      KafkaTransactionSender sender, long participant, long askedIndex);
}
