// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.transaction.DecisionCalls;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.partition.read.StreamExecutor;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.DeliveryMode;
import dev.almadia.v1.Permission;
import java.util.List;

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

  /** Whether the client may read from leaders. Only the session can filter, or commit first. */
  boolean mayReadDirectly() {
    return options.getReadsDirectly() && !options.hasFilter() && !isAtMostOnce();
  }

  /** Whether each commit is a transaction. */
  boolean isExactlyOnce() {
    return options.getDelivery() == DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE;
  }

  /**
   * Whether the member may read an assigned topic. The access gate checks named topics. Others stay
   * assigned for a moment after a revocation, or when the member takes over another one's id.
   */
  boolean mayRead(String topic) {
    return broker.access().allows(call.caller(), Permission.PERMISSION_TOPIC_READ, topic)
        || options.getTopicsList().contains(topic);
  }

  /**
   * The principals whose rights limit the member's pattern at the coordinator; empty for no limit.
   */
  List<String> patternPrincipals() {
    Caller caller = call.caller();
    if (options.getTopicGlob().isEmpty()
        || caller.principal().isEmpty()
        || broker.access().isListedAdmin(caller)) {
      return List.of();
    }
    return Principals.listOf(caller);
  }
}
