// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import com.google.common.collect.Maps;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.broker.mirror.core.SourceGroups;
import dev.almadia.broker.mirror.core.SourcePartition;
import dev.almadia.broker.mirror.core.SourceQueues;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.v1.ExportSchemasRequest;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.GetQueueGroupResponse;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GetTopicResponse;
import dev.almadia.v1.ListQueueGroupsRequest;
import dev.almadia.v1.ListQueueGroupsResponse;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.Topic;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One broker's connection to the {@link SourceModel}. An answer is made at one time, and arrives
 * later.
 */
record ModelSource(SourceModel model, SimProcess broker) implements MirrorSource {
  private static final int SOURCE_BROKERS = 2;

  private <T> CompletableFuture<T> answer(int waitMs, Supplier<T> make) {
    CompletableFuture<T> done = new CompletableFuture<>();
    SimRandom random = broker.random();
    broker.afterMillis(
        random.between(0, waitMs / 2),
        () -> {
          if (model.isDown()) {
            done.completeExceptionally(
                MirrorErrors.ofSource(MirrorCode.SOURCE_UNREACHABLE.note("the source is down")));
          } else {
            T answer = make.get();
            broker.afterMillis(
                random.between(1, random.chance(0.01) ? 1_000 : 5), () -> done.complete(answer));
          }
        });
    return done;
  }

  @Override
  public CompletableFuture<Description> describe(@Nullable Collection<String> names) {
    return answer(
        0,
        () -> {
          SortedMap<String, SourceTopic> topics = new TreeMap<>();
          model.topics.forEach((name, topic) -> {
            List<SourcePartition> partitions = new ArrayList<>();
            topic.logs.forEach(log ->
                partitions.add(
                    new SourcePartition(
                        name,
                        topic.id,
                        partitions.size(),
                        "source-" + log.epoch % SOURCE_BROKERS,
                        log.epoch)));
            if (names == null || names.contains(name)) {
              topics.put(name, new SourceTopic(name, topic.id, partitions));
            }
          });
          return new Description("source", topics);
        });
  }

  /** Empty if the topic was replaced, or the partition has another leader now. */
  private Optional<SourceLog> led(SourcePartition partition) {
    ModelTopic topic = model.topicOfId(partition.topicId());
    return topic.logs.stream()
        .skip(partition.number())
        .findFirst()
        .filter(log -> log.epoch == partition.leaderEpoch() && model.topics.containsValue(topic));
  }

  @Override
  public CompletableFuture<List<Fetched>> fetch(List<Read> reads, int bytesMax, int waitMs) {
    Fetched moved =
        new Fetched.Failed(MirrorCode.SOURCE_UNREACHABLE.note("the leader has changed"));
    return answer(
        waitMs,
        () ->
            reads.stream()
                .map(read ->
                    led(read.partition())
                        .map(log -> log.fetch(read.offset(), model.outages + "/" + log.epoch))
                        .orElse(moved))
                .toList());
  }

  @Override
  public CompletableFuture<Map<SourcePartition, SourceRange>> ranges(
      List<SourcePartition> partitions) {
    return answer(
        0,
        () -> {
          Map<SourcePartition, SourceRange> ranges = new HashMap<>();
          partitions.forEach(
              partition -> led(partition).ifPresent(log -> ranges.put(partition, log.range())));
          return ranges;
        });
  }

  @Override
  public CompletableFuture<Map<String, Configs>> configs(List<String> topics) {
    return answer(
        0,
        () ->
            Maps.toMap(
                topics,
                name ->
                    new Configs(
                        SourceSettings.shown(model.topic(name).config, Kind.KAFKA), List.of())));
  }

  @Override
  public Topic withConfigs(Topic topic, Configs configs, long batchBytesMax) {
    Topic.Builder changed = topic.toBuilder();
    SourceSettings.apply(configs.values(), changed.getConfigBuilder());
    return changed.build();
  }

  @Override
  public CompletableFuture<SourceGroups> groups(Set<String> topics) {
    return answer(
        0,
        () -> {
          SortedMap<String, List<OffsetToCommit>> listed = offsetsOf(SourceModel.GROUPS, topics);

          listed.values().removeIf(List::isEmpty);
          return new SourceGroups(listed, "");
        });
  }

  @Override
  public CompletableFuture<SourceGroups> group(String name, Set<String> topics) {
    return answer(0, () -> new SourceGroups(offsetsOf(List.of(name), topics), ""));
  }

  private SortedMap<String, List<OffsetToCommit>> offsetsOf(
      List<String> groups, Set<String> topics) {
    SortedMap<String, List<OffsetToCommit>> all = new TreeMap<>();
    for (String group : groups) {
      List<OffsetToCommit> offsets = new ArrayList<>();
      for (String topic : model.names()) {
        Long offset = model.topic(topic).offsetOf(group);
        if (offset != null && topics.contains(topic)) {
          offsets.add(
              OffsetToCommit.newBuilder()
                  .setSource(GroupSource.newBuilder().setTopic(topic))
                  .setOffset(offset)
                  .build());
        }
      }
      all.put(group, offsets);
    }
    return all;
  }

  @Override
  public CompletableFuture<Kind> kind() {
    return answer(0, () -> model.kind);
  }

  @Override
  public <Q, R> CompletableFuture<Decision<R>> call(MethodDescriptor<Q, R> method, Q request) {
    return model.kind == Kind.ALMADIA
        ? answer(
            0,
            () -> Decision.accept(method.parseResponse(respond(request).toByteString().newInput())))
        : MirrorSource.super.call(method, request);
  }

  @Override
  public CompletableFuture<List<String>> shareGroups() {
    return answer(0, () -> jobs().getQueuesCount() > 0 ? List.of(SourceModel.JOBS) : List.of());
  }

  @Override
  public CompletableFuture<SourceQueues> shareGroup(String name) {
    return answer(
        0,
        () ->
            name.equals(SourceModel.JOBS)
                ? new SourceQueues(jobs(), false, "")
                : SourceQueues.ABSENT);
  }

  private QueueGroup jobs() {
    QueueGroup.Builder group = QueueGroup.newBuilder().setGroup(SourceModel.JOBS);
    for (String name : model.names()) {
      Long offset = model.topic(name).offsetOf(SourceModel.JOBS);
      if (offset != null) {
        group.addQueuesBuilder().setTopic(name).addPartitionsBuilder().setOldestOffset(offset);
      }
    }
    return group.build();
  }

  /** Any other call gets an empty answer. */
  private Message respond(Object request) {
    if (request instanceof ExportSchemasRequest) {
      return model.registry.export();
    }
    if (request instanceof ListQueueGroupsRequest) {
      return ListQueueGroupsResponse.newBuilder().addGroups(jobs()).build();
    }
    if (request instanceof GetQueueGroupRequest) {
      return GetQueueGroupResponse.newBuilder().setGroup(jobs()).build();
    }
    if (request instanceof GetTopicRequest get) {
      return GetTopicResponse.newBuilder().setTopic(whole(get.getTopic())).build();
    }
    if (request instanceof ListTopicsRequest) {
      return ListTopicsResponse.newBuilder()
          .addAllTopics(model.names().stream().map(this::whole).toList())
          .build();
    }
    if (request instanceof ListTransactionsRequest) {
      var open = ListTransactionsResponse.newBuilder();
      model.names().stream()
          .filter(name -> model.topic(name).hasStaged)
          .forEach(name ->
              open.addTransactionsBuilder()
                  .setTransactionId(name)
                  .addStagedBuilder()
                  .getSourceBuilder()
                  .setTopic(name));
      return open.build();
    }
    return Empty.getDefaultInstance();
  }

  private Topic whole(String name) {
    ModelTopic topic = model.topic(name);
    return Topic.newBuilder()
        .setTopic(name)
        .setPartitions(topic.logs.size())
        .setConfig(topic.config)
        .build();
  }

  @Override
  public CompletableFuture<List<MirrorNote>> differences() {
    return answer(0, List::of);
  }

  @Override
  public void close() {
    // Its calls end by themselves.
  }
}
