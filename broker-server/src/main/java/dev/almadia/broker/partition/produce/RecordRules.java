// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.BuiltInRetention;
import dev.almadia.broker.metadata.core.topics.TopicDedup;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.GetRecordRulesRequest;
import dev.almadia.v1.GetRecordRulesResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Handles GetRecordRules. Any thread; nothing blocks. */
public final class RecordRules {
  private final BrokerContext broker;
  private final TopicLookup topics;

  public RecordRules(BrokerContext broker) {
    this.broker = broker;
    this.topics = new TopicLookup(broker);
  }

  /**
   * The answer has every change that was made before the call, through any broker. Clients refuse
   * records by it, so a stale one would fail a send right after its queue group was created.
   */
  public CompletableFuture<GetRecordRulesResponse> get(
      GetRecordRulesRequest request, CallContext call) {
    return broker
        .metadataBarrier(call.deadline())
        .thenCompose(passed -> topics.find(request.getTopic(), call))
        .thenApply(topic -> of(broker.image(), topic));
  }

  private static GetRecordRulesResponse of(MetadataImage image, TopicImage topic) {
    List<String> scheduled =
        image.queueGroups().values().stream()
            .filter(group ->
                group.getConfig().getScheduled() && QueueImage.queueOf(group, topic.name()) != null)
            .map(StoredQueueGroup::getGroup)
            .toList();
    long retentionMs = RetentionLimits.of(topic.config()).timeMs();
    boolean isKept =
        retentionMs == Long.MAX_VALUE
            || (!scheduled.isEmpty() && BuiltInRetention.isOf(topic))
            || scheduled.contains(topic.config().getRetentionGroup());
    return GetRecordRulesResponse.newBuilder()
        .setDedupWindowMs(TopicDedup.windowMs(topic, image))
        .setScheduled(!scheduled.isEmpty())
        .setRetentionTimeMs(isKept ? -1 : retentionMs)
        .build();
  }
}
