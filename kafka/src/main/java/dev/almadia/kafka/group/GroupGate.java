// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_DESCRIBE;

import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/**
 * Passes requests to coordinators after checking the caller's right to the group. Failures become
 * Kafka's error codes. Any thread.
 */
public final class GroupGate {
  /** Most groups that one request may name: all that a cluster can hold. */
  static final int GROUPS_MAX = 160_000;

  /** Groups of one request that are in progress at once. */
  private static final int GROUPS_AT_ONCE = 64;

  /**
   * The result of reading a group.
   *
   * @param group the default instance if there is an error
   */
  record Found(Errors error, GroupRecord group) {
    Found(Errors error) {
      this(error, GroupRecord.getDefaultInstance());
    }
  }

  private final KafkaGroupCalls calls;

  GroupGate(KafkaGroupCalls calls) {
    this.calls = calls;
  }

  /** Sends a request that needs the permission on its group. */
  CompletableFuture<KafkaGroupResponse> send(
      RequestContext context, Permission permission, KafkaGroupRequest request) {
    return context.allows(permission, request.getGroup())
        ? sendAllowed(request)
        : CompletableFuture.completedFuture(refusal(Errors.GROUP_AUTHORIZATION_FAILED));
  }

  /** Sends a request whose rights are checked. */
  CompletableFuture<KafkaGroupResponse> sendAllowed(KafkaGroupRequest request) {
    Errors error = check(request);
    return error == Errors.NONE
        ? calls
            .send(request)
            .exceptionally(
                thrown -> refusal(KafkaErrors.ofCoordinator(thrown, Errors.NOT_COORDINATOR)))
        : CompletableFuture.completedFuture(refusal(error));
  }

  private static Errors check(KafkaGroupRequest request) {
    if (!GroupNames.isValid(request.getGroup())) {
      return request.hasDeleteGroup() ? Errors.GROUP_ID_NOT_FOUND : Errors.INVALID_GROUP_ID;
    }
    int offsets =
        request.getCommit().getOffsetsCount() + request.getDeleteOffsets().getOffsetsCount();
    if (offsets <= FrozenLimits.PARTITIONS_OF_GROUP_MAX
        && request.getSerializedSize() <= KafkaGroup.BYTES_MAX) {
      return Errors.NONE;
    }
    return offsets > 0 ? Errors.INVALID_COMMIT_OFFSET_SIZE : Errors.GROUP_MAX_SIZE_REACHED;
  }

  private static KafkaGroupResponse refusal(Errors error) {
    return KafkaGroupResponse.newBuilder().setError(error.code()).build();
  }

  /** Reads a group that the caller may describe. */
  CompletableFuture<Found> read(RequestContext context, String group) {
    if (!context.allows(PERMISSION_GROUP_DESCRIBE, group)) {
      return CompletableFuture.completedFuture(new Found(Errors.GROUP_AUTHORIZATION_FAILED));
    }
    return calls
        .describe(group)
        .thenApply(
            found ->
                found
                    .map(record -> new Found(Errors.NONE, record))
                    .orElseGet(() -> new Found(Errors.GROUP_ID_NOT_FOUND)))
        .exceptionally(
            thrown -> new Found(KafkaErrors.ofCoordinator(thrown, Errors.NOT_COORDINATOR)));
  }

  /** Answers for each distinct group of a request, in order. Stops when the connection closes. */
  public static <R> CompletableFuture<List<R>> forEach(
      RequestContext context,
      Collection<String> groups,
      Function<String, CompletableFuture<R>> answer) {
    if (groups.size() > GROUPS_MAX) {
      throw Errors.INVALID_REQUEST.exception(
          "A request may name at most " + GROUPS_MAX + " groups");
    }
    List<String> names = groups.stream().distinct().toList();
    List<R> answers = new ArrayList<>();
    CompletableFuture<?> done = CompletableFuture.completedFuture(null);
    for (int from = 0; from < names.size(); from += GROUPS_AT_ONCE) {
      List<String> some = names.subList(from, Math.min(names.size(), from + GROUPS_AT_ONCE));
      done =
          done.thenComposeAsync(
                  before ->
                      Async.all(
                          some.stream()
                              .filter(name -> !context.call().context().isCancelled())
                              .map(answer)
                              .toList()),
                  context.executor())
              .thenAccept(answers::addAll);
    }
    return done.thenApply(last -> answers);
  }
}
