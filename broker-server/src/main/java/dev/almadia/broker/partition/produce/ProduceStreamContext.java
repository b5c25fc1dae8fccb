// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

/**
 * What the ProduceStreams of a broker share.
 *
 * @param opener opens them
 * @param appender brings their batches into the logs
 * @param budget bounds what they hold, together with unary calls
 */
public record ProduceStreamContext(
    ProduceStreamOpener opener, PartitionAppender appender, ByteBudget budget) {}
