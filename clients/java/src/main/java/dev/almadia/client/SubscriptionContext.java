// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.concurrent.ScheduledExecutorService;

/**
 * The dependencies and settings of a subscription.
 *
 * @param brokers the client's connections
 * @param leaders the client's direct routes to leaders
 * @param timer the client's timer
 * @param topic name of the topic
 * @param options the caller's options
 */
record SubscriptionContext(
    BrokerConnections brokers,
    LeaderLocator leaders,
    ScheduledExecutorService timer,
    String topic,
    ReadOptions options) {}
