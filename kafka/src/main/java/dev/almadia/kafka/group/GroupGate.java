// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.v1.Permission.PERMISSION_GROUP_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_MANAGE;

import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.metadata.core.topics.RedriveGroups;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.security.CallRights;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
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
   * Most repeated rows of a request that are answered. Otherwise a small request could repeat a
   * large group or a long note without limit.
   */
  private static final int REPEATS_MAX = 8;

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

  private final ClusterView cluster;
  private final KafkaGroupCalls calls;

  GroupGate(ClusterView cluster, KafkaGroupCalls calls) {
    this.cluster = cluster;
    this.calls = calls;
  }

  /** Sends a request that needs the permission on its group. */
  CompletableFuture<KafkaGroupResponse> send(
      RequestContext context, Permission permission, KafkaGroupRequest request) {
    return context.allows(permission, request.getGroup())
        ? sendAllowed(context, request)
        : CompletableFuture.completedFuture(refusal(Errors.GROUP_AUTHORIZATION_FAILED));
  }

  /** Deletes a group that the caller may manage. */
  CompletableFuture<KafkaGroupResponse> delete(RequestContext context, String group) {
    return context.allows(PERMISSION_GROUP_MANAGE, group)
        ? sendAllowed(
            context,
            KafkaGroupRequest.newBuilder()
                .setGroup(GroupNames.storedName(group))
                .setDeleteGroup(true)
                .build())
        : CompletableFuture.completedFuture(refusal(Errors.GROUP_AUTHORIZATION_FAILED));
  }

  /** Sends a request whose rights are checked. */
  CompletableFuture<KafkaGroupResponse> sendAllowed(
      RequestContext context, KafkaGroupRequest request) {
    return sendAllowed(context, request, CallRights.KEY.get(context.call().context()));
  }

  /** Checks these rights again before each try. */
  CompletableFuture<KafkaGroupResponse> sendAllowed(
      RequestContext context, KafkaGroupRequest request, CallRights rights) {
    Errors error = check(request);
    return error == Errors.NONE
        ? CallRights.within(
                context.call().context().withValue(CallRights.KEY, rights),
                () ->
                    calls.send(
                        request.toBuilder().setPrincipal(context.caller().principal()).build()))
            .exceptionally(
                thrown -> refusal(KafkaErrors.ofCoordinator(thrown, Errors.NOT_COORDINATOR)))
        : CompletableFuture.completedFuture(refusal(error));
  }

  private Errors check(KafkaGroupRequest request) {
    if (!GroupNames.isValid(request.getGroup())) {
      return request.hasDeleteGroup() ? Errors.GROUP_ID_NOT_FOUND : Errors.INVALID_GROUP_ID;
    }
    if ((request.hasDeleteGroup() || request.hasDeleteOffsets() || request.hasCommit())
        && RedriveGroups.ownerOf(request.getGroup(), cluster.image()).isPresent()) {
      // Kafka's tools reset a group with a commit.
      return Errors.INVALID_GROUP_ID;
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
        .describe(GroupNames.storedName(group))
        .thenApply(found ->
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
    return forSome(context, groups, new HashSet<>()::add, answer);
  }

  /** Like {@link #forEach}, but answers a repeated group again, as Kafka does in reads. */
  static <Q, R> CompletableFuture<List<R>> forEachRow(
      RequestContext context,
      Collection<Q> rows,
      Function<Q, String> groupOf,
      Function<Q, CompletableFuture<R>> answer) {
    Predicate<Object> isAnswered = withFewRepeats();
    return forSome(context, rows, row -> isAnswered.test(groupOf.apply(row)), answer);
  }

  /** A filter that passes each new key, and the first repeats. One thread at a time. */
  static Predicate<Object> withFewRepeats() {
    Set<Object> seen = new HashSet<>();
    AtomicInteger repeats = new AtomicInteger();
    return key -> seen.add(key) || repeats.incrementAndGet() <= REPEATS_MAX;
  }

  private static <Q, R> CompletableFuture<List<R>> forSome(
      RequestContext context,
      Collection<Q> rows,
      Predicate<Q> isAnswered,
      Function<Q, CompletableFuture<R>> answer) {
    if (rows.size() > GROUPS_MAX) {
      throw Errors.INVALID_REQUEST.exception(
          "A request may name at most " + GROUPS_MAX + " groups");
    }
    List<Q> names = rows.stream().filter(isAnswered).toList();
    List<R> answers = new ArrayList<>();
    CompletableFuture<?> done = CompletableFuture.completedFuture(null);
    for (int from = 0; from < names.size(); from += GROUPS_AT_ONCE) {
      List<Q> some = names.subList(from, Math.min(names.size(), from + GROUPS_AT_ONCE));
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
