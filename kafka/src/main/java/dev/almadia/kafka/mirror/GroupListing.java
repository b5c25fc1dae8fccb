// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import com.google.common.collect.Lists;
import com.google.common.net.HostAndPort;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.mirror.core.SourceGroups;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.OffsetToCommit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;

/** Reads the groups of a source once. Each broker lists those that it coordinates. Any thread. */
final class GroupListing {
  private static final String OFFSETS_TOPIC = "__consumer_offsets";
  private static final int GROUPS_AT_ONCE = 64;

  /** About 100 MB of heap. */
  private static final int OFFSETS_MAX = 1_000_000;

  private final SourceCalls calls;
  private final Predicate<String> isWanted;
  private final SortedMap<String, List<OffsetToCommit>> offsets = new ConcurrentSkipListMap<>();
  private final Set<String> running = new ConcurrentSkipListSet<>();
  private final Map<String, String> unreadable = new ConcurrentSkipListMap<>();
  private final AtomicInteger count = new AtomicInteger();
  private final AtomicReference<String> problem = new AtomicReference<>("");

  /** Keeps only the offsets of the wanted topics. */
  GroupListing(SourceCalls calls, Predicate<String> isWanted) {
    this.calls = calls;
    this.isWanted = isWanted;
  }

  static boolean isShareGroup(ListedGroup group) {
    return group.protocolType().equals("share");
  }

  static CompletableFuture<List<ListedGroup>> list(SourceCalls calls, String address) {
    return calls
        .call(
            address,
            new ListGroupsRequest.Builder(new ListGroupsRequestData()),
            ListGroupsResponse.class)
        .thenApply(response -> {
          if (response.data().errorCode() != 0) {
            throw MirrorErrors.ofSource(
                MirrorCode.GROUPS_NOT_COPIED.note(
                    "the source does not list its groups: "
                        + Errors.forCode(response.data().errorCode()).name()));
          }
          return response.data().groups();
        });
  }

  CompletableFuture<SourceGroups> run() {
    return calls
        .metadata(List.of(OFFSETS_TOPIC))
        .thenCompose(metadata -> {
          if (metadata.topics().stream()
              .flatMap(topic -> topic.partitions().stream())
              .anyMatch(partition -> partition.leaderId() < 0)) {
            problem.set("some groups have no coordinator on the source");
          }
          return Async.all(
              metadata.brokers().stream()
                  .map(SourceCalls::addressOf)
                  .map(this::readBroker)
                  .toList());
        })
        .thenApply(all -> result());
  }

  /** Reads one group. While it moves to another coordinator, the lists of both can lack it. */
  CompletableFuture<SourceGroups> find(String name) {
    String id = GroupNames.groupIdOf(name);
    return calls
        .callAny(
            new FindCoordinatorRequest.Builder(new FindCoordinatorRequestData().setKey(id)),
            FindCoordinatorResponse.class)
        .thenCompose(response -> {
          var found = response.coordinators().get(0);
          return isAnswer(name, found.errorCode())
              ? readGroup(HostAndPort.fromParts(found.host(), found.port()).toString(), id)
              : CompletableFuture.<Void>completedFuture(null);
        })
        .thenApply(done -> result());
  }

  private SourceGroups result() {
    return new SourceGroups(offsets, running, unreadable, Objects.requireNonNull(problem.get()));
  }

  private CompletableFuture<Void> readBroker(String address) {
    return SourceCalls.guarded(
            list(calls, address)
                .thenCompose(listed -> {
                  CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
                  for (List<ListedGroup> some :
                      Lists.partition(
                          listed.stream().filter(group -> !isShareGroup(group)).toList(),
                          GROUPS_AT_ONCE)) {
                    last =
                        last.thenCompose(done ->
                            CompletableFuture.allOf(
                                some.stream()
                                    .map(group -> readListed(address, group))
                                    .toArray(CompletableFuture<?>[]::new)));
                  }
                  return last;
                }))
        .exceptionally(thrown -> {
          problem.set(Async.errorOf(thrown).message());
          return null;
        });
  }

  /** The state is read first, so the offsets of a group that has stopped are its last ones. */
  private CompletableFuture<Void> readListed(String address, ListedGroup group) {
    return stateOf(address, group)
        .thenCompose(state -> {
          if (!state.equals("Empty") && !state.equals("Dead")) {
            running.add(GroupNames.storedName(group.groupId()));
          }
          return readGroup(address, group.groupId());
        });
  }

  /** Lists have no states before Kafka 2.6. */
  private CompletableFuture<String> stateOf(String address, ListedGroup group) {
    return !group.groupState().isEmpty()
        ? CompletableFuture.completedFuture(group.groupState())
        : calls
            .call(
                address,
                new DescribeGroupsRequest.Builder(
                    new DescribeGroupsRequestData().setGroups(List.of(group.groupId()))),
                DescribeGroupsResponse.class)
            .thenApply(response -> response.data().groups().get(0).groupState());
  }

  private CompletableFuture<Void> readGroup(String address, String group) {
    var data =
        new OffsetFetchRequestData()
            .setGroups(
                List.of(
                    new OffsetFetchRequestData.OffsetFetchRequestGroup()
                        .setGroupId(group)
                        .setTopics(null)));
    return calls
        .call(
            address,
            OffsetFetchRequest.Builder.forTopicNames(data, false),
            OffsetFetchResponse.class)
        .thenAccept(response -> {
          var answer = response.group(group);
          List<OffsetToCommit> found = new ArrayList<>();
          String name = GroupNames.storedName(group);
          boolean isWhole = isAnswer(name, answer.errorCode());
          for (var topic :
              answer.topics().stream().filter(one -> isWanted.test(one.name())).toList()) {
            for (var partition : topic.partitions()) {
              isWhole &= isAnswer(name, partition.errorCode());
              found.add(
                  OffsetToCommit.newBuilder()
                      .setSource(
                          GroupSource.newBuilder()
                              .setTopic(topic.name())
                              .setPartition(partition.partitionIndex()))
                      .setOffset(partition.committedOffset())
                      .setNote(Objects.requireNonNullElse(partition.metadata(), ""))
                      .build());
            }
          }
          if (count.addAndGet(found.size()) > OFFSETS_MAX) {
            throw MirrorErrors.ofSource(
                MirrorCode.GROUPS_NOT_COPIED.note(
                    "the source's groups have more than "
                        + OFFSETS_MAX
                        + " offsets in the mirror's topics"));
          }
          if (isWhole) {
            offsets.put(name, found);
          }
        });
  }

  /** Whether a code allows to use the answer. It notes any other. */
  private boolean isAnswer(String group, short code) {
    Errors error = Errors.forCode(code);
    if (error == Errors.NONE || error == Errors.GROUP_ID_NOT_FOUND) {
      return true;
    }
    if (error == Errors.GROUP_AUTHORIZATION_FAILED || error == Errors.INVALID_GROUP_ID) {
      unreadable.put(group, error.name());
    } else {
      problem.set(
          "the source does not show the offsets of group '"
              + SafeText.of(group)
              + "': "
              + error.name());
    }
    return false;
  }
}
