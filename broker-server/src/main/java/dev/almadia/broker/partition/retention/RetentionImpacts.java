// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import com.google.common.collect.Lists;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.BuiltInRetention;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.TrimSearch;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.MeasureRetentionRequest;
import dev.almadia.internal.v1.MeasureRetentionResponse;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.PartitionImpact;
import dev.almadia.v1.RetentionImpact;
import dev.almadia.v1.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes what new retention limits would remove, before they are set. Each leader measures its
 * own partitions. Any thread; logs are read on the read pool.
 */
public final class RetentionImpacts {
  private static final Logger LOG = LoggerFactory.getLogger(RetentionImpacts.class);

  /** A leader that does not answer in this time counts as unknown. */
  private static final long CALL_MS = 5000;

  /** A partition that waits longer for the object store counts as unknown. */
  private static final long MEASURE_MS = 4000;

  /** A topic's {@code retention.group} that is not read in this time counts as holding all. */
  private static final long GROUP_MS = 2000;

  /**
   * A topic may have more partitions than the read pool can queue, so each lane takes this many.
   */
  private static final int LANE_PARTITIONS = 50;

  /** What planned settings mean for one partition. */
  private record Rules(RetentionLimits limits, RetentionHold hold) {}

  private final BrokerContext context;
  private final Router router;
  private final Forwarder forwarder;
  private final LocalPartitions partitions;
  private final GroupHolds holds;
  private final QueueHolds queues;

  public RetentionImpacts(
      BrokerContext context,
      Router router,
      Forwarder forwarder,
      LocalPartitions partitions,
      GroupHolds holds,
      QueueHolds queues) {
    this.context = context;
    this.router = router;
    this.forwarder = forwarder;
    this.partitions = partitions;
    this.holds = holds;
    this.queues = queues;
  }

  /**
   * Measures what these settings would remove from a topic. Partitions whose leader does not
   * respond are listed as unknown.
   */
  public CompletableFuture<RetentionImpact> of(TopicImage topic, Topic planned) {
    MeasureRetentionRequest limits =
        MeasureRetentionRequest.newBuilder()
            .setConfig(planned.getConfig())
            .setIsBuiltIn(BuiltInRetention.isOf(planned.getConfig(), planned.getSources()))
            .build();
    Map<Integer, MeasureRetentionRequest.Builder> asked = new TreeMap<>();
    for (PartitionImage partition : topic.partitions()) {
      int leader = router.leaderOf(partition.raftGroupId()).brokerId();
      if (leader != 0) {
        asked.computeIfAbsent(leader, _ -> limits.toBuilder()).addGroupIds(partition.raftGroupId());
      }
    }
    Map<Long, PartitionImpact> found = new ConcurrentHashMap<>();
    CompletableFuture<?>[] calls =
        asked.entrySet().stream()
            .map(one ->
                Async.watched(ask(one.getKey(), one.getValue().build()))
                    .handle((answer, thrown) -> {
                      if (thrown == null) {
                        found.putAll(answer.getImpactsMap());
                      }
                      return null;
                    }))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(calls).thenApply(done -> sum(topic, found));
  }

  private static RetentionImpact sum(TopicImage topic, Map<Long, PartitionImpact> found) {
    RetentionImpact.Builder sum = RetentionImpact.newBuilder();
    for (PartitionImage partition : topic.partitions()) {
      PartitionImpact impact = found.get(partition.raftGroupId());
      if (impact == null) {
        sum.addUnknownPartitions(partition.partition());
      } else if (impact.getRecords() > 0) {
        sum.addPartitions(impact.toBuilder().setPartition(partition.partition()))
            .setRecords(sum.getRecords() + impact.getRecords())
            .setBytes(sum.getBytes() + impact.getBytes());
      }
    }
    if (sum.getPartitionsList().stream().allMatch(PartitionImpact::hasFreedBytes)) {
      sum.setFreedBytes(
          sum.getPartitionsList().stream().mapToLong(PartitionImpact::getFreedBytes).sum());
    }
    return sum.build();
  }

  private CompletableFuture<MeasureRetentionResponse> ask(
      int brokerId, MeasureRetentionRequest request) {
    return brokerId == context.brokerId()
        ? measureLocally(request)
        : forwarder.unary(
            Forwarder.Destination.of(brokerId),
            BrokerServiceGrpc.getMeasureRetentionMethod(),
            request,
            Forwarder.Effect.READ,
            context.deadlineAfter(CALL_MS));
  }

  /** Measures the requested partitions that this broker leads. */
  public CompletableFuture<MeasureRetentionResponse> measureLocally(
      MeasureRetentionRequest request) {
    Map<Long, PartitionImpact> impacts = new ConcurrentHashMap<>();
    List<CompletableFuture<?>> reads = new ArrayList<>();
    var planned = holds.planned(request.getConfig(), () -> Async.pause(context, GROUP_MS));
    for (List<Long> some : Lists.partition(request.getGroupIdsList(), LANE_PARTITIONS)) {
      ReadPool lane = context.readPool().newLane();
      for (long raftGroupId : some) {
        GroupView view = context.raft().view(raftGroupId);
        PartitionOfTopic placed = context.image().partitionOf(raftGroupId);
        if (view != null && view.leads() && placed != null) {
          Partition partition = partitions.get(raftGroupId);
          reads.add(
              Async.watched(
                      limitsOf(request, placed)
                          .thenCombine(
                              planned, (limits, holdOf) -> new Rules(limits, holdOf.apply(placed)))
                          .thenCompose(rules -> measure(partition, view, rules, lane))
                          .thenAccept(impact -> impacts.put(raftGroupId, impact)))
                  .exceptionally(thrown -> {
                    LOG.debug("Raft group {} cannot be measured", raftGroupId, thrown);
                    return null;
                  }));
        }
      }
    }
    return CompletableFuture.anyOf(
            CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new)),
            Async.pause(context, MEASURE_MS))
        .thenApply(any ->
            MeasureRetentionResponse.newBuilder().putAllImpacts(new TreeMap<>(impacts)).build());
  }

  private CompletableFuture<RetentionLimits> limitsOf(
      MeasureRetentionRequest request, PartitionOfTopic placed) {
    RetentionLimits limits = RetentionLimits.of(request.getConfig());
    if (!request.getIsBuiltIn()) {
      return CompletableFuture.completedFuture(limits);
    }
    String group = request.getConfig().getRetentionGroup();
    return queues
        .confirmFirstPending(placed)
        .thenApply(pending -> Math.min(pending, queues.firstUnfinished(placed, group)))
        .thenApply(limits::sparing);
  }

  private CompletableFuture<PartitionImpact> measure(
      Partition partition, GroupView view, Rules rules, ReadPool lane) {
    return partition
        .space()
        .isDiskLow()
        .thenCompose(isLow -> partition.read(lane, () -> measure(partition, view, rules, isLow)));
  }

  /**
   * Held records count as removed, because they go once their group has passed them. They free no
   * space yet.
   */
  private PartitionImpact measure(
      Partition partition, GroupView view, Rules rules, boolean isDiskLow) {
    try {
      TrimSearch search = partition.trimSearch();
      TrimPoint cut = search.preview(view, rules.limits(), RetentionHold.NONE);
      TrimPoint now =
          rules.hold().equals(RetentionHold.NONE)
              ? cut
              : search.preview(view, rules.limits(), search.effective(view, rules.hold()));
      return PartitionImpact.newBuilder()
          .setLogStartOffset(cut.startOffset())
          .setRecords(cut.records())
          .setBytes(cut.bytes())
          .setFreedBytes(partition.space().freedBy(now, isDiskLow))
          .build();
    } catch (StoreException e) {
      context.raft().report(view.groupId(), e);
      throw e;
    }
  }
}
