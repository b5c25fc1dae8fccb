// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.GroupErrors;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.metadata.core.topics.NearNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.security.Visibility;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.LagSummary;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Wraps {@link GroupCalls} for one client request, and leaves out what its caller may not see.
 * Refusals become exceptions, and the error for an unknown group suggests a similar name. Any
 * thread; nothing blocks.
 */
final class CheckedGroupCalls {
  private final GroupCalls calls;
  private final Visibility visible;
  private final String principal;
  private final Context call = Context.current();
  private Set<String> named = Set.of();

  /** Call it on the thread of the call's handler. */
  CheckedGroupCalls(GroupCalls calls, Visibility visible, String principal) {
    this.principal = principal;
    this.calls = calls;
    this.visible = visible;
  }

  /**
   * Shows the topics that the gate has allowed for this request, as Kafka does, even if Describe is
   * denied. Call it first.
   */
  void show(List<String> topics) {
    named = Set.copyOf(topics);
  }

  boolean seesTopic(String topic) {
    return named.contains(topic) || visible.seesTopic(topic);
  }

  ReadGroupsResponse withVisibleTopics(ReadGroupsResponse read) {
    if (visible.seesAllTopics()) {
      return read;
    }
    ReadGroupsResponse.Builder filtered = read.toBuilder();
    for (GroupRecord.Builder group : filtered.getGroupsBuilderList()) {
      List<PartitionRecord> partitions =
          group.getPartitionsList().stream()
              .filter(one -> seesTopic(one.getSource().getTopic()))
              .toList();
      group.clearPartitions().addAllPartitions(partitions);
      for (MemberRecord.Builder member : group.getMembersBuilderList()) {
        List<String> topics =
            member.getJoin().getTopicsList().stream().filter(this::seesTopic).toList();
        member.getJoinBuilder().clearTopics().addAllTopics(topics);
      }
    }
    return filtered.build();
  }

  /** Refuses what cannot be a group's name. */
  static void checkName(String field, String group) {
    GroupNames.check(field, group).require();
  }

  /** A group; fails with GROUP_NOT_FOUND if there is none. */
  CompletableFuture<ReadGroupsResponse> read(String group, @Nullable Deadline deadline) {
    return calls
        .read(group, deadline)
        .thenApply(this::withVisibleTopics)
        .thenCompose(read ->
            read.getGroupsCount() > 0
                ? CompletableFuture.completedFuture(read)
                : notFound(group, deadline));
  }

  /** Reads a group; returns an empty one if it does not exist. */
  CompletableFuture<GroupRecord> readOrNew(String group, @Nullable Deadline deadline) {
    return calls
        .read(group, deadline)
        .thenApply(this::withVisibleTopics)
        .thenApply(read -> {
          if (read.getGroupsCount() == 0 && read.getFull()) {
            throw new BrokerException(
                GroupErrors.limit(
                    group, "groups of a coordinator", FrozenLimits.GROUPS_OF_COORDINATOR_MAX));
          }
          return read.getGroupsCount() > 0
              ? read.getGroups(0)
              : GroupRecord.newBuilder().setGroup(group).build();
        });
  }

  /** The summaries of all groups and their last measured lags, by name. */
  record Listing(NavigableMap<String, GroupRecord> groups, Map<String, LagSummary> lags) {}

  CompletableFuture<Listing> readAll(ReadGroupsRequest request, @Nullable Deadline deadline) {
    return calls.readAll(request, deadline).thenApply(this::byName);
  }

  /**
   * Lists more than so many of the first groups that match, or all of them. Names are spread evenly
   * over the coordinators, so a part of each one's is nearly always enough.
   */
  CompletableFuture<Listing> readFirst(
      ReadGroupsRequest request, int count, @Nullable Deadline deadline) {
    return calls
        .readAll(request.toBuilder().setLimit(count / 8 + 16).build(), deadline)
        .thenCompose(all -> {
          Listing listing = byName(all);
          Optional<String> completeUntil =
              all.stream()
                  .filter(ReadGroupsResponse::getTruncated)
                  .map(one -> one.getGroups(one.getGroupsCount() - 1).getGroup())
                  .min(Comparator.naturalOrder());
          completeUntil.ifPresent(last -> listing.groups().tailMap(last, false).clear());
          return completeUntil.isEmpty() || listing.groups().size() > count
              ? CompletableFuture.completedFuture(listing)
              : readAll(request, deadline);
        });
  }

  private Listing byName(List<ReadGroupsResponse> all) {
    Listing listing = new Listing(new TreeMap<>(), new HashMap<>());
    for (ReadGroupsResponse one : all) {
      one.getGroupsList().stream()
          .filter(group -> visible.seesGroup(group.getGroup()))
          .forEach(group -> listing.groups().put(group.getGroup(), group));
      listing.lags().putAll(ListedLags.of(one));
    }
    return listing;
  }

  /** Changes a group; fails with what the coordinator refused it for. */
  CompletableFuture<GroupResult> change(GroupCommand command, @Nullable Deadline deadline) {
    return CallRights.within(
            call, () -> calls.change(command.toBuilder().setOwner(principal).build(), deadline))
        .thenCompose(result -> {
          if (!result.hasFailure()) {
            return CompletableFuture.completedFuture(result);
          }
          BrokerError error = Statuses.errorOf(result.getFailure());
          return error.reason() == ErrorReason.ERROR_REASON_GROUP_NOT_FOUND
              ? notFound(command.getGroup(), deadline)
              : CompletableFuture.failedFuture(new BrokerException(error));
        });
  }

  private <T> CompletableFuture<T> notFound(String group, @Nullable Deadline deadline) {
    // Years of idle groups would make each miss slow. A name that is meant is most likely in use.
    var recent = ReadGroupsRequest.newBuilder().setRecentAtMs(Long.MAX_VALUE);
    return Async.watched(readAll(recent.build(), deadline))
        .handle((all, thrown) -> {
          String near =
              all == null
                  ? null
                  : NearNames.nearest(group, all.groups().keySet(), visible::seesGroup);
          throw new BrokerException(notFound(group, near));
        });
  }

  private static BrokerError notFound(String group, @Nullable String near) {
    BrokerError error = GroupErrors.groupNotFound(group);
    return near == null
        ? error
        : BrokerError.of(
                error.reason(), error.message() + "; did you mean '" + SafeText.of(near) + "'?")
            .with("group", group)
            .with("did_you_mean", near);
  }
}
