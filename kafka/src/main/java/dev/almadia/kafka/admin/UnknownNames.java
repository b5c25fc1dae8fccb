// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Holds back a request that names a topic, partition or share group that this broker does not know,
 * until the broker has caught up with the metadata leader. The handler's "unknown" is then a fact.
 * If the broker cannot catch up, the connection ends, because that is what all clients retry for
 * every API. Event loop only.
 *
 * <p>The table has the requests that go to any broker or to a coordinator, except Metadata, which
 * has an error for each topic. It lacks the requests that go to a partition's leader: there
 * UNKNOWN_TOPIC_OR_PARTITION is also the answer of a Kafka broker that lags, and it makes clients
 * ask for Metadata.
 */
public final class UnknownNames {
  private static final Map<ApiKeys, BiPredicate<UnknownNames, ApiMessage>> TABLE =
      Map.ofEntries(
          row(
              ApiKeys.CREATE_PARTITIONS,
              CreatePartitionsRequestData.class,
              (lacks, request) -> any(request.topics(), one -> lacks.topic(one.name()))),
          // The metadata leader decides about a name.
          row(
              ApiKeys.DELETE_TOPICS,
              DeleteTopicsRequestData.class,
              (lacks, request) -> any(request.topics(), one -> lacks.id(one.topicId(), 0))),
          row(
              ApiKeys.DESCRIBE_CONFIGS,
              DescribeConfigsRequestData.class,
              (lacks, request) ->
                  any(
                      request.resources(),
                      one -> lacks.resource(one.resourceType(), one.resourceName()))),
          row(
              ApiKeys.ALTER_CONFIGS,
              AlterConfigsRequestData.class,
              (lacks, request) ->
                  any(
                      request.resources(),
                      one -> lacks.resource(one.resourceType(), one.resourceName()))),
          row(
              ApiKeys.INCREMENTAL_ALTER_CONFIGS,
              IncrementalAlterConfigsRequestData.class,
              UnknownNames::edited),
          row(
              ApiKeys.ELECT_LEADERS,
              ElectLeadersRequestData.class,
              (lacks, request) ->
                  any(
                      request.topicPartitions(),
                      one ->
                          lacks.partition(
                              one.topic(), highest(one.partitions(), number -> number)))),
          row(
              ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
              AlterPartitionReassignmentsRequestData.class,
              UnknownNames::reassigned),
          row(ApiKeys.OFFSET_COMMIT, OffsetCommitRequestData.class, UnknownNames::committed),
          row(ApiKeys.TXN_OFFSET_COMMIT, TxnOffsetCommitRequestData.class, UnknownNames::held),
          row(ApiKeys.OFFSET_DELETE, OffsetDeleteRequestData.class, UnknownNames::deleted),
          row(ApiKeys.OFFSET_FETCH, OffsetFetchRequestData.class, UnknownNames::fetched),
          row(
              ApiKeys.SHARE_GROUP_DESCRIBE,
              ShareGroupDescribeRequestData.class,
              (lacks, request) -> any(request.groupIds(), lacks::group)),
          row(
              ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
              DescribeShareGroupOffsetsRequestData.class,
              (lacks, request) -> any(request.groups(), one -> lacks.group(one.groupId()))),
          row(
              ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
              AlterShareGroupOffsetsRequestData.class,
              UnknownNames::reset),
          row(
              ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
              DeleteShareGroupOffsetsRequestData.class,
              (lacks, request) ->
                  any(request.topics(), one -> lacks.queue(request.groupId(), one.topicName()))));

  private final ClusterView cluster;
  private final RequestContext context;

  /** Keeps a connection's commits in order, which may overlap. */
  private static final class Turns {
    /** Completes when the last request that was held back has reached its handler. */
    CompletableFuture<?> last = CompletableFuture.completedFuture(true);
  }

  UnknownNames(ClusterView cluster, RequestContext context) {
    this.cluster = cluster;
    this.context = context;
  }

  /** The API with the wait before its handler, if the table has it. */
  public static Api guard(ClusterView cluster, Api api) {
    BiPredicate<UnknownNames, ApiMessage> namesUnknown = TABLE.get(api.key());
    if (namesUnknown == null) {
      return api;
    }
    return new Api(
        api.key(),
        api.permissions(),
        (context, request) -> {
          var names = new UnknownNames(cluster, context);
          return names.handle(api, request, namesUnknown.test(names, request));
        });
  }

  private CompletableFuture<ApiMessage> handle(Api api, ApiMessage request, boolean isUnknown) {
    Turns turns = context.connectionState(Turns.class, Turns::new);
    if (!isUnknown && turns.last.isDone()) {
      return api.handler().handle(context, request).thenApply(response -> response);
    }
    CompletableFuture<Boolean> barrier =
        isUnknown ? cluster.catchUp(null) : CompletableFuture.completedFuture(true);
    CompletableFuture<?> previous = turns.last;
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    turns.last = started;
    return previous
        .thenCompose(done -> barrier)
        .thenComposeAsync(
            isCurrent -> {
              // The next request starts in a later task of the event loop.
              started.complete(true);
              if (!isCurrent) {
                throw new DisconnectException("the broker has not caught up with the metadata");
              }
              return api.handler().handle(context, request).thenApply(response -> response);
            },
            context.executor());
  }

  private static <Q extends ApiMessage>
      Map.Entry<ApiKeys, BiPredicate<UnknownNames, ApiMessage>> row(
          ApiKeys key, Class<Q> type, BiPredicate<UnknownNames, Q> namesUnknown) {
    return Map.entry(key, (lacks, request) -> namesUnknown.test(lacks, type.cast(request)));
  }

  private boolean edited(IncrementalAlterConfigsRequestData request) {
    return any(
        request.resources(),
        one ->
            resource(one.resourceType(), one.resourceName())
                || any(
                    one.configs(),
                    edit -> edit.name().equals(ShareConfigs.DEAD_LETTERS) && topic(edit.value())));
  }

  private boolean reassigned(AlterPartitionReassignmentsRequestData request) {
    return any(
        request.topics(),
        one -> partition(one.name(), highest(one.partitions(), row -> row.partitionIndex())));
  }

  private boolean committed(OffsetCommitRequestData request) {
    return any(
        request.topics(),
        one ->
            nameOrId(
                one.name(), one.topicId(), highest(one.partitions(), row -> row.partitionIndex())));
  }

  private boolean held(TxnOffsetCommitRequestData request) {
    return any(
        request.topics(),
        one ->
            nameOrId(
                one.name(), one.topicId(), highest(one.partitions(), row -> row.partitionIndex())));
  }

  private boolean fetched(OffsetFetchRequestData request) {
    return any(request.topics(), one -> added(one.name(), one.partitionIndexes()))
        || any(
            request.groups(),
            group ->
                any(
                    group.topics(),
                    one ->
                        added(one.name(), one.partitionIndexes())
                            || id(
                                one.topicId(), highest(one.partitionIndexes(), number -> number))));
  }

  /** A group has no offset in an unknown topic, but it may have one in an added partition. */
  private boolean added(@Nullable String name, List<Integer> partitions) {
    return name != null
        && cluster.topic(name) != null
        && partition(name, highest(partitions, number -> number));
  }

  private boolean deleted(OffsetDeleteRequestData request) {
    return any(
        request.topics(),
        one -> partition(one.name(), highest(one.partitions(), row -> row.partitionIndex())));
  }

  private boolean reset(AlterShareGroupOffsetsRequestData request) {
    return any(
        request.topics(),
        one -> partition(one.topicName(), highest(one.partitions(), row -> row.partitionIndex())));
  }

  private boolean resource(byte type, String name) {
    return type == ConfigResource.Type.TOPIC.id() && topic(name);
  }

  /**
   * Whether a request names a topic in one of the two ways, and this broker lacks the partition.
   */
  boolean nameOrId(@Nullable String name, Uuid id, int partition) {
    return partition(name, partition) || id(id, partition);
  }

  boolean topic(@Nullable String name) {
    return partition(name, 0);
  }

  /** A caller that may not see a name must not learn from a wait that it is unknown. */
  private boolean partition(@Nullable String name, int partition) {
    return name != null
        && lacks(cluster.topic(name), partition)
        && TopicNames.isValid(name)
        && context.shows(Permission.PERMISSION_TOPIC_DESCRIBE, name);
  }

  /** A topic's id is the revision of its creation, so a later image without it has deleted it. */
  private boolean id(Uuid id, int partition) {
    long topicId = cluster.topicIdOf(id);
    if (topicId == 0) {
      return false;
    }
    long revision = cluster.image().revision();
    TopicImage topic = cluster.topic(id);
    return topic == null ? revision < topicId : lacks(topic, partition);
  }

  private static boolean lacks(@Nullable TopicImage topic, int partition) {
    return topic == null || partition >= topic.partitions().size();
  }

  private boolean group(String name) {
    return !cluster.image().queueGroups().containsKey(name)
        && context.shows(Permission.PERMISSION_GROUP_DESCRIBE, name);
  }

  private boolean queue(String group, String topic) {
    return QueueImage.find(cluster.image(), group, topic) == null
        && context.shows(Permission.PERMISSION_GROUP_DESCRIBE, group);
  }

  private static <T> boolean any(@Nullable Collection<T> parts, Predicate<T> isUnknown) {
    return parts != null && parts.stream().anyMatch(isUnknown);
  }

  private static <T> int highest(Collection<T> partitions, ToIntFunction<T> numberOf) {
    return partitions.stream().mapToInt(numberOf).max().orElse(0);
  }
}
