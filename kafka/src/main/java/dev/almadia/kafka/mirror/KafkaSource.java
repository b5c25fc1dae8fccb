// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import com.google.common.collect.Lists;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.broker.mirror.core.SourceGroups;
import dev.almadia.broker.mirror.core.SourcePartition;
import dev.almadia.broker.mirror.core.SourceQueues;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.kafka.admin.CopiedConfigs;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.Topic;
import io.grpc.MethodDescriptor;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.jspecify.annotations.Nullable;

/**
 * A mirror's source that speaks Kafka's protocol. Kafka's public clients give no raw batches, and
 * do not bound what they receive, so it sends the requests itself. Any thread.
 */
public final class KafkaSource implements MirrorSource {
  /** The configs of a topic take about 2 KiB. */
  private static final int CONFIGS_AT_ONCE = 500;

  private final SourceCalls calls;
  private final AlmadiaCalls almadia;
  private final SourceReads records;
  private final boolean isWhole;
  private final BrokerConfig config;

  public KafkaSource(Mirror mirror, BrokerConfig config) {
    this.config = config;
    calls =
        new SourceCalls(
            new SourceClient(
                mirror,
                "almadia-" + config.brokerId() + "-mirror-" + mirror.getMirror(),
                () -> ClientSettings.of(mirror, config.mirrorSources())));
    almadia = new AlmadiaCalls(calls);
    records = new SourceReads(calls);
    isWhole = mirror.getWhole();
  }

  @Override
  public CompletableFuture<Kind> kind() {
    return almadia.kind();
  }

  @Override
  public <Q, R> CompletableFuture<Decision<R>> call(MethodDescriptor<Q, R> method, Q request) {
    return almadia.call(method, request);
  }

  @Override
  public CompletableFuture<Description> describe(@Nullable Collection<String> names) {
    return SourceCalls.guarded(
        calls
            .metadata(names)
            .thenApply(metadata -> {
              Map<Integer, String> addresses = new HashMap<>();
              metadata
                  .brokers()
                  .forEach(broker -> addresses.put(broker.nodeId(), SourceCalls.addressOf(broker)));
              SortedMap<String, SourceTopic> topics = new TreeMap<>();
              for (var topic : metadata.topics()) {
                Errors error = Errors.forCode(topic.errorCode());
                if (!topic.isInternal()
                    && error != Errors.UNKNOWN_TOPIC_OR_PARTITION
                    && error != Errors.TOPIC_AUTHORIZATION_FAILED) {
                  topics.put(topic.name(), topicOf(topic, addresses));
                }
              }
              return new Description(metadata.clusterId(), topics);
            }));
  }

  private static SourceTopic topicOf(
      MetadataResponseData.MetadataResponseTopic topic, Map<Integer, String> addresses) {
    String id = topic.topicId().equals(Uuid.ZERO_UUID) ? "" : topic.topicId().toString();
    SourcePartition[] partitions = new SourcePartition[topic.partitions().size()];
    for (var one : topic.partitions()) {
      partitions[one.partitionIndex()] =
          new SourcePartition(
              topic.name(),
              id,
              one.partitionIndex(),
              addresses.getOrDefault(one.leaderId(), ""),
              one.leaderEpoch());
    }
    return new SourceTopic(topic.name(), id, List.of(partitions));
  }

  @Override
  public CompletableFuture<List<Fetched>> fetch(List<Read> reads, int bytesMax, int waitMs) {
    return SourceCalls.guarded(records.fetch(reads, bytesMax, waitMs));
  }

  @Override
  public CompletableFuture<Map<SourcePartition, SourceRange>> ranges(
      List<SourcePartition> partitions) {
    return records.ranges(partitions);
  }

  @Override
  public CompletableFuture<Map<String, Configs>> configs(List<String> topics) {
    return kind().thenCompose(kind -> configs(topics, kind));
  }

  private CompletableFuture<Map<String, Configs>> configs(List<String> topics, Kind kind) {
    CompletableFuture<Map<String, Configs>> last =
        CompletableFuture.completedFuture(new HashMap<>());
    for (List<String> some : Lists.partition(topics, CONFIGS_AT_ONCE)) {
      var data = new DescribeConfigsRequestData();
      some.forEach(name ->
          data.resources()
              .add(
                  new DescribeConfigsResource()
                      .setResourceType(ConfigResource.Type.TOPIC.id())
                      .setResourceName(name)
                      .setConfigurationKeys(null)));
      last =
          last.thenCompose(all ->
              calls
                  .callAny(new DescribeConfigsRequest.Builder(data), DescribeConfigsResponse.class)
                  .thenApply(response -> {
                    response.data().results().stream()
                        .filter(result -> result.errorCode() == 0)
                        .forEach(result ->
                            all.put(
                                result.resourceName(),
                                CopiedConfigs.of(
                                    result.configs(), config.limits().maxBatchBytes(), kind)));
                    return all;
                  }));
    }
    return SourceCalls.guarded(last);
  }

  @Override
  public Topic withConfigs(Topic topic, Configs configs, long batchBytesMax) {
    return CopiedConfigs.apply(topic, configs.values(), batchBytesMax);
  }

  @Override
  public CompletableFuture<SourceGroups> groups(Set<String> topics) {
    return SourceCalls.guarded(new GroupListing(calls, topics::contains).run());
  }

  @Override
  public CompletableFuture<SourceGroups> group(String name, Set<String> topics) {
    return SourceCalls.guarded(new GroupListing(calls, topics::contains).find(name));
  }

  @Override
  public CompletableFuture<List<MirrorNote>> differences() {
    return SourceCalls.guarded(
        kind().thenCompose(kind -> new SourceSurvey(calls, config, kind, isWhole).run()));
  }

  @Override
  public CompletableFuture<List<String>> shareGroups() {
    return SourceCalls.guarded(new ShareListing(calls).names());
  }

  @Override
  public CompletableFuture<SourceQueues> shareGroup(String name) {
    return SourceCalls.guarded(new ShareListing(calls).read(name));
  }

  @Override
  public void close() {
    calls.close();
  }
}
