// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.MetadataGrowth;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.MetadataListener;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.ErrorReason;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;

/**
 * Divides {@link Bound#METADATA} and {@code max-partitions} among principals. It counts each image,
 * and tries each command that can grow the metadata before that is proposed. Any thread.
 */
public final class MetadataShares implements MetadataListener {
  private static final MetadataGrowth NONE = new MetadataGrowth(Map.of(), Map.of());

  private final MemoryBounds memory;
  private final FairShares partitions;
  private final Function<MetadataCommand, CompletableFuture<MetadataResult>> log;

  public MetadataShares(
      MemoryBounds memory,
      int partitionsMax,
      Function<MetadataCommand, CompletableFuture<MetadataResult>> log) {
    this.memory = memory;
    this.partitions = new FairShares(partitionsMax);
    this.log = log;
    memory.watch(
        "partitions of the cluster",
        "delete unused topics, or raise max-partitions",
        partitions::usage);
  }

  @Override
  public void imageChanged(ImageDiff diff) {
    count(MetadataGrowth.of(diff), LongUnaryOperator.identity());
  }

  private void count(MetadataGrowth growth, LongUnaryOperator amount) {
    growth
        .bytes()
        .forEach((owner, bytes) -> memory.of(Bound.METADATA).add(owner, amount.applyAsLong(bytes)));
    growth.partitions().forEach((owner, added) -> partitions.add(owner, amount.applyAsLong(added)));
  }

  /**
   * Proposes a command that fits, and reserves its growth while it is in flight.
   *
   * @param mayFill whether the caller may take all of {@code max-partitions}, whatever the heap
   */
  public CompletableFuture<MetadataResult> propose(
      MetadataImage image, MetadataCommand command, boolean mayFill) {
    MetadataGrowth growth = growthOf(image, command);
    if (growth.allBytes() <= 0) {
      return log.apply(command);
    }
    synchronized (this) {
      Decision<Ok> room = check(image, growth, command, mayFill);
      if (room.isRefused()) {
        return Async.refused(memory.refusals().note(room.error()));
      }
      count(growth, amount -> Math.max(0, amount));
    }
    return log.apply(command)
        .whenComplete(
            Cleanup.of((result, thrown) -> count(growth, amount -> -Math.max(0, amount))));
  }

  /** Says what {@link #propose} would. */
  Decision<Ok> validate(MetadataImage image, MetadataCommand command, boolean mayFill) {
    MetadataGrowth growth = growthOf(image, command);
    return growth.allBytes() <= 0 ? Decision.ok() : check(image, growth, command, mayFill);
  }

  /** All other commands need an operator, and their state has fixed limits. */
  private static MetadataGrowth growthOf(MetadataImage image, MetadataCommand command) {
    boolean mayGrow =
        command.hasCreateTopic()
            || command.hasUpdateTopic()
            || command.hasAddPartitions()
            || command.hasPutQueueGroup()
            || (command.hasPutMirror()
                && !image.mirrors().containsKey(command.getPutMirror().getMirror().getMirror()));
    return mayGrow
        ? MetadataGrowth.of(
            ImageDiff.between(
                image, MetadataImages.apply(image, image.revision() + 1, command).image()))
        : NONE;
  }

  private Decision<Ok> check(
      MetadataImage image, MetadataGrowth growth, MetadataCommand command, boolean mayFill) {
    return LaneLimit.check(memory, image, command.getAddPartitions())
        .then(ok -> checkShares(growth, command, mayFill));
  }

  private Decision<Ok> checkShares(
      MetadataGrowth growth, MetadataCommand command, boolean mayFill) {
    // Only one principal gains by a command.
    var gain = Collections.max(growth.bytes().entrySet(), Map.Entry.comparingByValue());
    String owner = gain.getKey();
    long added = growth.allPartitions();
    if (mayFill && gain.getValue() <= added * MetadataGrowth.PLAIN_TOPIC_BYTES) {
      return Decision.ok();
    }
    // A principal's first topic gets no exception, or it could take all partitions.
    if (!mayFill
        && !FairShares.admits(
            partitions.limit(), partitions.used(), Math.max(1, partitions.heldBy(owner)), added)) {
      return Decision.refuse(aboveShare(owner, added));
    }
    return memory.checkGrowth(
        Bound.METADATA,
        owner,
        gain.getValue(),
        command.hasPutQueueGroup()
            ? ErrorReason.ERROR_REASON_GROUP_LIMIT
            : ErrorReason.ERROR_REASON_QUOTA_EXCEEDED);
  }

  private BrokerError aboveShare(String owner, long added) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_PARTITION_LIMIT,
        "The topic's creator has "
            + partitions.heldBy(owner)
            + " partitions, and "
            + added
            + " more would leave too few of the cluster's "
            + partitions.limit()
            + " for others; delete unused topics, or raise max-partitions",
        "requested",
        added,
        "current",
        partitions.used(),
        "limit",
        partitions.limit());
  }
}
