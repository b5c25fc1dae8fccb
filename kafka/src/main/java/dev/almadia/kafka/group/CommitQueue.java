// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import dev.almadia.broker.coordinator.core.PartitionKey;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.security.CallRights;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends the overlapping OffsetCommits of one connection in order. Its event loop only.
 *
 * <p>One request is in flight, because a forwarded or retried call could be overtaken. The commits
 * that arrive meanwhile are merged into the next request, so they share one synced write. The
 * connection bounds their number and size.
 *
 * <p>The queue knows nothing about a group beyond those commits, so a member may commit on any
 * connection. Kafka orders commits only within a connection too.
 */
final class CommitQueue {
  /** Sends a request for as long as the rights hold. Its futures must not fail. */
  interface Coordinator {
    CompletableFuture<KafkaGroupResponse> send(KafkaGroupRequest request, CallRights rights);
  }

  private record Commit(
      KafkaGroupRequest request,
      CallRights rights,
      Coordinator coordinator,
      CompletableFuture<Errors> result) {}

  private final Executor eventLoop;
  private final BooleanSupplier isDisconnected;

  /** Unanswered commits, oldest first. The first ones are in flight. */
  private final Deque<Commit> commits = new ArrayDeque<>();

  CommitQueue(Executor eventLoop, BooleanSupplier isDisconnected) {

    this.eventLoop = eventLoop;
    this.isDisconnected = isDisconnected;
  }

  /** Queues a commit. The result applies to all its offsets. */
  CompletableFuture<Errors> add(
      KafkaGroupRequest request, CallRights rights, Coordinator coordinator) {
    var commit = new Commit(request, rights, coordinator, new CompletableFuture<>());
    commits.add(commit);
    if (commits.size() == 1) {
      send(1);
    }
    return commit.result();
  }

  private void send(int countMax) {
    KafkaGroupRequest first = commits.element().request();
    List<Commit> merged =
        commits.stream()
            .limit(countMax)
            .takeWhile(commit -> haveSameSender(first, commit.request()))
            .toList();
    Async.detach(
        commits
            .element()
            .coordinator()
            .send(merge(merged.stream().map(Commit::request).toList()), () -> checkRights(merged))
            .thenAcceptAsync(
                response -> onResponse(merged.size(), Errors.forCode((short) response.getError())),
                eventLoop));
  }

  /** The commits may name different topics, so a request needs the rights of each. Any thread. */
  private static Decision<Decision.Ok> checkRights(List<Commit> merged) {
    return merged.stream()
        .map(commit -> commit.rights().check())
        .filter(Decision::isRefused)
        .findFirst()
        .orElse(Decision.ok());
  }

  private static boolean haveSameSender(KafkaGroupRequest one, KafkaGroupRequest other) {
    return one.getGroup().equals(other.getGroup())
        && one.getSender().equals(other.getSender())
        && one.getGeneration() == other.getGeneration();
  }

  /** Keeps the last offset of each partition. */
  private static KafkaGroupRequest merge(List<KafkaGroupRequest> requests) {
    Map<PartitionKey, KafkaOffset> offsets = new TreeMap<>();
    for (KafkaGroupRequest request : requests) {
      for (KafkaOffset offset : request.getCommit().getOffsetsList()) {
        offsets.put(new PartitionKey(offset.getTopicId(), offset.getPartition()), offset);
      }
    }
    return requests.get(0).toBuilder()
        .setCommit(KafkaOffsets.newBuilder().addAllOffsets(offsets.values()))
        .build();
  }

  private void onResponse(int count, Errors error) {
    if (isDisconnected.getAsBoolean()) {
      // The client continues on a new connection. The waiting commits could overwrite newer ones.
      answer(commits.size(), Errors.NOT_COORDINATOR);
      return;
    }
    if (count > 1
        && (error == Errors.INVALID_COMMIT_OFFSET_SIZE || error == Errors.STALE_MEMBER_EPOCH)) {
      // These depend on the offsets, and a commit must not fail because of its neighbours.
      send(count / 2);
      return;
    }
    if (error == Errors.NOT_COORDINATOR) {
      // The client continues elsewhere with this group, and perhaps here with others.
      refuseGroup(commits.element().request().getGroup());
    } else {
      answer(count, error);
    }
    if (!commits.isEmpty()) {
      send(commits.size());
    }
  }

  private void refuseGroup(String group) {
    Predicate<Commit> isOfGroup = commit -> commit.request().getGroup().equals(group);
    List<Commit> refused = commits.stream().filter(isOfGroup).toList();
    commits.removeIf(isOfGroup);
    refused.forEach(commit -> commit.result().complete(Errors.NOT_COORDINATOR));
  }

  private void answer(int count, Errors error) {
    for (int i = 0; i < count; i++) {
      commits.remove().result().complete(error);
    }
  }
}
