// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;

/**
 * What links need from the broker.
 *
 * @param self this broker
 * @param rules who may be a peer
 * @param addresses where the others are
 * @param timers one thread; all of a link's state belongs to it
 * @param nanoTime monotonic clock
 * @param queueBytesMax what may wait on each stream
 */
public record PeerContext(
    int self,
    HelloRules rules,
    PeerAddresses addresses,
    ScheduledExecutorService timers,
    LongSupplier nanoTime,
    long queueBytesMax) {}
