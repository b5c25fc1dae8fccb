// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.transaction.DecisionCalls;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.partition.read.StreamExecutor;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.DeliveryMode;

/**
 * The objects that the parts of one session share.
 *
 * @param options the client's {@code open} message, with defaults filled in
 */
record SessionContext(
    BrokerContext broker,
    PartitionReads reads,
    DecisionCalls decisions,
    CallContext call,
    ConsumeOpen options,
    Outbox outbox,
    StreamExecutor executor) {
  long nanoTime() {
    return broker.nanoTime();
  }

  /** Whether records are committed before they are sent. */
  boolean isAtMostOnce() {
    return options.getDelivery() == DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE;
  }

  /** Whether each commit is a transaction. */
  boolean isExactlyOnce() {
    return options.getDelivery() == DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE;
  }
}
