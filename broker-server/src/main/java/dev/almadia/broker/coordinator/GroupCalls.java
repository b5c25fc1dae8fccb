// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.internal.v1.WatchMemberRequest;
import dev.almadia.internal.v1.WatchMemberResponse;
import io.grpc.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Calls the coordinators of consumer groups: finds the leader, and retries while there is none. Any
 * thread; nothing blocks. Futures fail only with a {@link dev.almadia.broker.core.BrokerException},
 * and their continuations must not block.
 */
public interface GroupCalls {
  /**
   * Changes a group. The answer is durable on a majority. Fails with OUTCOME_UNKNOWN if nobody
   * knows whether it was done; every command but a reset may then be sent again.
   *
   * @param deadline of the caller, null if it has none: then a few seconds
   */
  CompletableFuture<GroupResult> change(GroupCommand command, @Nullable Deadline deadline);

  /**
   * Renews a member's lease and waits for a change. It is not retried; after a failure the caller
   * backs off and calls again.
   */
  CompletableFuture<WatchMemberResponse> watch(WatchMemberRequest request);

  /**
   * A group with its members and partitions, and what the coordinator has heard of them;
   * linearizable. No group in the answer if there is none of that name.
   */
  CompletableFuture<ReadGroupsResponse> read(String group, @Nullable Deadline deadline);

  /**
   * Summaries of all groups, by name; linearizable for each coordinator. A topic id other than 0
   * selects the groups of that topic.
   */
  default CompletableFuture<List<ReadGroupsResponse>> readAll(
      long topicId, @Nullable Deadline deadline) {
    return readAll(ReadGroupsRequest.newBuilder().setTopicId(topicId).build(), deadline);
  }

  /** Sends this request for a listing to each coordinator. */
  CompletableFuture<List<ReadGroupsResponse>> readAll(
      ReadGroupsRequest listing, @Nullable Deadline deadline);

  /** Broker that coordinates a group, as far as known here; 0 if there is none at the moment. */
  int coordinatorOf(String group);
}
