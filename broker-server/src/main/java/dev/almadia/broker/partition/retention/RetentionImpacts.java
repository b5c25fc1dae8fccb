// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.MeasureRetentionRequest;
import dev.almadia.internal.v1.MeasureRetentionResponse;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.PartitionImpact;
import dev.almadia.v1.RetentionImpact;
import dev.almadia.v1.TopicConfig;
import java.util.HashMap;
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

  private final BrokerContext context;
  private final Router router;
  private final Forwarder forwarder;
  private final LocalPartitions partitions;

  public RetentionImpacts(
      BrokerContext context, Router router, Forwarder forwarder, LocalPartitions partitions) {
    this.context = context;
    this.router = router;
    this.forwarder = forwarder;
    this.partitions = partitions;
  }

  /**
   * Measures what these settings would remove from a topic. Partitions whose leader does not
   * respond are listed as unknown.
   */
  public CompletableFuture<RetentionImpact> of(TopicImage topic, TopicConfig config) {
    Map<Integer, MeasureRetentionRequest.Builder> asked = new TreeMap<>();
    for (PartitionImage partition : topic.partitions()) {
      int leader = router.leaderOf(partition.raftGroupId()).brokerId();
      if (leader != 0) {
        asked
            .computeIfAbsent(leader, id -> MeasureRetentionRequest.newBuilder().setConfig(config))
            .addGroupIds(partition.raftGroupId());
      }
    }
    Map<Long, PartitionImpact> found = new ConcurrentHashMap<>();
    CompletableFuture<?>[] calls =
        asked.entrySet().stream()
            .map(
                one ->
                    ask(one.getKey(), one.getValue().build())
                        .handle(
                            (answer, thrown) -> {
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
    return context.readPool().supply(() -> measure(request));
  }

  private MeasureRetentionResponse measure(MeasureRetentionRequest request) {
    RetentionLimits limits = RetentionLimits.of(request.getConfig());
    Map<Long, PartitionImpact> impacts = new HashMap<>();
    List<Long> raftGroups = request.getGroupIdsList();
    for (long raftGroupId : raftGroups) {
      GroupView view = context.raft().view(raftGroupId);
      if (view == null || !view.leads()) {
        continue;
      }
      try {
        TrimPoint cut =
            partitions.get(raftGroupId).trims().beyond(view, limits, RetentionHold.NONE);
        impacts.put(
            raftGroupId,
            PartitionImpact.newBuilder()
                .setLogStartOffset(cut.startOffset())
                .setRecords(cut.records())
                .setBytes(cut.bytes())
                .build());
      } catch (BrokerException e) {
        LOG.debug("Raft group {} lacks a segment, and cannot be measured", raftGroupId, e);
      } catch (StoreException e) {
        context.raft().report(raftGroupId, e);
        LOG.debug("Raft group {} cannot be measured", raftGroupId, e);
      }
    }
    return MeasureRetentionResponse.newBuilder().putAllImpacts(impacts).build();
  }
}
