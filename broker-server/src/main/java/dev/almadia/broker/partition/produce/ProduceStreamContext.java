// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.routing.TopicLookup;

/**
 * The services that all ProduceStreams of a broker share.
 *
 * @param opener opens streams
 * @param appender appends their batches
 * @param budget bounds the memory of streams and unary calls together
 * @param router divides their batches
 * @param topics waits for added partitions
 */
public record ProduceStreamContext(
    ProduceStreamOpener opener,
    PartitionAppender appender,
    ByteBudget budget,
    BatchRouter router,
    TopicLookup topics) {}
