// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import com.google.common.net.HostAndPort;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.mirror.core.SourceQueues;
import dev.almadia.broker.routing.Async;
import dev.almadia.kafka.admin.ShareConfigs;
import dev.almadia.v1.Failure;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.ShareGroupDescribeRequest;
import org.apache.kafka.common.requests.ShareGroupDescribeResponse;

/** Reads a source's share groups, and shows them as queue groups. Any thread. */
record ShareListing(SourceCalls calls) {
  CompletableFuture<List<String>> names() {
    return calls
        .metadata(List.of())
        .thenCompose(metadata ->
            Async.all(
                metadata.brokers().stream()
                    .map(broker ->
                        SourceCalls.guarded(
                            GroupListing.list(calls, SourceCalls.addressOf(broker))))
                    .toList()))
        .thenApply(all ->
            all.stream()
                .flatMap(List::stream)
                .filter(GroupListing::isShareGroup)
                .map(ListedGroup::groupId)
                .toList());
  }

  /** Asks the group's coordinator, because only that can tell that it is gone. */
  CompletableFuture<SourceQueues> read(String name) {
    var find = new FindCoordinatorRequestData().setCoordinatorKeys(List.of(name));
    return calls
        .callAny(new FindCoordinatorRequest.Builder(find), FindCoordinatorResponse.class)
        .thenCompose(response -> {
          var found = response.coordinators().get(0);
          check(found.errorCode());
          return readAt(HostAndPort.fromParts(found.host(), found.port()).toString(), name);
        });
  }

  private CompletableFuture<SourceQueues> readAt(String address, String name) {
    var describe = new ShareGroupDescribeRequestData().setGroupIds(List.of(name));
    var offsets =
        new DescribeShareGroupOffsetsRequestData()
            .setGroups(
                List.of(
                    new DescribeShareGroupOffsetsRequestGroup().setGroupId(name).setTopics(null)));
    var configs =
        new DescribeConfigsRequestData()
            .setResources(
                List.of(
                    new DescribeConfigsResource()
                        .setResourceType(ConfigResource.Type.GROUP.id())
                        .setResourceName(name)
                        .setConfigurationKeys(null)));
    // The members come first, so the offsets of a group without any are final.
    return calls
        .call(
            address,
            new ShareGroupDescribeRequest.Builder(describe),
            ShareGroupDescribeResponse.class)
        .thenCompose(response -> {
          var group = response.data().groups().get(0);
          if (group.errorCode() == Errors.GROUP_ID_NOT_FOUND.code()) {
            return CompletableFuture.completedFuture(SourceQueues.ABSENT);
          }
          // Kafka hides all members if one reads a topic that the caller may not describe.
          boolean hidesMembers = group.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code();
          check(hidesMembers ? Errors.NONE.code() : group.errorCode());
          int members = hidesMembers ? 1 : group.members().size();
          return calls
              .call(
                  address,
                  new DescribeShareGroupOffsetsRequest.Builder(offsets),
                  DescribeShareGroupOffsetsResponse.class)
              .thenCombine(
                  calls.call(
                      address,
                      new DescribeConfigsRequest.Builder(configs),
                      DescribeConfigsResponse.class),
                  (starts, settings) -> queuesOf(starts, settings, members));
        });
  }

  static SourceQueues queuesOf(
      DescribeShareGroupOffsetsResponse offsets, DescribeConfigsResponse configs, int members) {
    var starts = offsets.data().groups().get(0);
    var settings = configs.data().results().get(0);
    boolean isHidden = settings.errorCode() == Errors.GROUP_AUTHORIZATION_FAILED.code();
    check(starts.errorCode());
    check(isHidden ? Errors.NONE.code() : settings.errorCode());
    Map<String, String> values = new HashMap<>();
    settings.configs().stream()
        .filter(one -> one.value() != null)
        .forEach(one -> values.put(one.name(), one.value()));
    List<String> refused = new ArrayList<>();
    QueueConfig config = ShareConfigs.copyOf(values, refused);
    long unset = !isHidden && ShareConfigs.start(config).hasLatest() ? SourceQueues.LATEST : 0;
    QueueGroup.Builder group = QueueGroup.newBuilder().setConfig(config);
    for (var topic : starts.topics()) {
      var queue = group.addQueuesBuilder().setTopic(topic.topicName()).setWorkerCount(members);
      for (var one : topic.partitions()) {
        var partition = queue.addPartitionsBuilder().setPartition(one.partitionIndex());
        if (one.errorCode() != 0) {
          partition.setFailure(Failure.getDefaultInstance());
        } else {
          partition.setOldestOffset(one.startOffset() < 0 ? unset : one.startOffset());
          if (one.startOffset() >= 0 && one.lag() >= 0) {
            partition.getStatsBuilder().setBacklog(one.lag());
          }
        }
      }
    }
    String lacking =
        refused.isEmpty()
            ? ""
            : "defaults replace configs that are not allowed here: " + String.join(", ", refused);
    return new SourceQueues(
        group.build(),
        isHidden,
        isHidden
            ? "its configs are not mirrored; give the mirror DescribeConfigs on the group"
            : lacking);
  }

  private static void check(short code) {
    Errors error = Errors.forCode(code);
    if (error != Errors.NONE) {
      MirrorCode kind =
          error.exception() instanceof RetriableException
              ? MirrorCode.SOURCE_UNREACHABLE
              : MirrorCode.QUEUES_NOT_COPIED;
      throw MirrorErrors.ofSource(kind.note("the source answers " + error.name()));
    }
  }
}
