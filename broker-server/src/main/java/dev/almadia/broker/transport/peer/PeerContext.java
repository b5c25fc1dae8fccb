// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.broker.config.FairShares;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;

/**
 * The dependencies of the links.
 *
 * @param self this broker's id
 * @param rules decides who may be a peer
 * @param addresses the addresses of the other brokers
 * @param timers the single thread that owns all link state
 * @param nanoTime monotonic clock
 * @param queueBytesMax maximum bytes queued per stream
 * @param queues the memory of all streams' queues
 */
public record PeerContext(
    int self,
    HelloRules rules,
    PeerAddresses addresses,
    ScheduledExecutorService timers,
    LongSupplier nanoTime,
    long queueBytesMax,
    FairShares queues) {}
