// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.partition.log.Conversions;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.TopicLookup;

/** The services that all readers of a broker share. Any thread. */
public record PartitionReads(
    Leaders leaders,
    TopicLookup topics,
    LocalPartitions partitions,
    Conversions conversions,
    OffsetLookup lookup,
    ResolveOffsetsHandler offsets,
    LeaderEndOffsets leaderEnds,
    SharedPolls.Limits sharedPollLimits,
    SearchDecoders decoders) {}
