// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.CoordinatorTopic;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderCall;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.codec.Murmur2;
import dev.almadia.internal.v1.ChangeGroupRequest;
import dev.almadia.internal.v1.ChangeGroupResponse;
import dev.almadia.internal.v1.CoordinatorServiceGrpc;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.internal.v1.WatchMemberRequest;
import dev.almadia.internal.v1.WatchMemberResponse;
import dev.almadia.v1.ErrorReason;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** {@link GroupCalls} of this broker: each call goes to the leader, here or on another broker. */
final class Coordinators implements GroupCalls, KafkaGroupCalls {
  /** How long a call looks for a leader if its caller set no deadline. */
  private static final long BUDGET_MS = 5_000;

  /** Time that a watch may take beyond its wait. */
  private static final long WATCH_MARGIN_MS = 1_000;

  /** Longest wait of a forwarded join or sync of a Kafka client, which then sends it again. */
  private static final long REBALANCE_MS_MAX = 1_800_000;

  private final BrokerContext broker;
  private final Hop hop;
  private final Router router;
  private final Forwarder forwarder;
  private final LocalCoordinators local;
  private final LagWatch lagWatch;
  private final CoordinatorTopic coordinatorTopic;

  /**
   * Calls of this broker.
   *
   * @param topic whose partitions the coordinators are
   * @param hop PROXY forwards calls; DIRECT fails those that another broker must serve
   */
  Coordinators(
      ControlParts parts,
      LocalCoordinators local,
      LagWatch lagWatch,
      CoordinatorTopic topic,
      Hop hop) {
    this.hop = hop;
    this.broker = parts.context();
    this.router = parts.router();
    this.forwarder = parts.forwarder();
    this.lagWatch = lagWatch;
    this.local = local;
    this.coordinatorTopic = topic;
  }

  @Override
  public CompletableFuture<GroupResult> change(GroupCommand command, @Nullable Deadline deadline) {
    return Async.inCall(ensureTopic(), there -> sendChange(command, deadline))
        .thenApply(ChangeGroupResponse::getResult);
  }

  private CompletableFuture<ChangeGroupResponse> sendChange(
      GroupCommand command, @Nullable Deadline deadline) {
    if (!hasTopic()) {
      // The group's coordinator is not known here yet, and a wrong one would accept the call.
      return Async.refused(noCoordinator(0));
    }
    int number = numberOf(command.getGroup());
    ChangeGroupRequest request =
        ChangeGroupRequest.newBuilder().setCoordinator(number).setCommand(command).build();
    return call(
        number,
        CoordinatorServiceGrpc.getChangeGroupMethod(),
        request,
        Forwarder.Effect.WRITE,
        local::change,
        deadline);
  }

  @Override
  public CompletableFuture<WatchMemberResponse> watch(WatchMemberRequest request) {
    if (!hasTopic()) {
      return Async.refused(noCoordinator(0));
    }
    int number = numberOf(request.getGroup());
    WatchMemberRequest complete = request.toBuilder().setCoordinator(number).build();
    Route route = router.route(TopicNames.GROUPS, number, Hop.PROXY);
    if (route instanceof Route.Local) {
      return local.watch(complete);
    }
    if (route instanceof Route.Forward forward) {
      return forwarder.unary(
          Forwarder.Destination.of(forward.brokerId()),
          CoordinatorServiceGrpc.getWatchMemberMethod(),
          complete,
          Forwarder.Effect.READ,
          broker.deadlineAfter(request.getMaxWaitMs() + WATCH_MARGIN_MS));
    }
    return Async.refused(noCoordinator(number));
  }

  @Override
  public CompletableFuture<ReadGroupsResponse> read(String group, @Nullable Deadline deadline) {
    return topicExists()
        .thenCompose(there ->
            there
                ? sendRead(group, deadline)
                : CompletableFuture.completedFuture(ReadGroupsResponse.getDefaultInstance()));
  }

  private CompletableFuture<ReadGroupsResponse> sendRead(
      String group, @Nullable Deadline deadline) {
    return hasTopic()
        ? read(
            ReadGroupsRequest.newBuilder().setCoordinator(numberOf(group)).addGroups(group).build(),
            deadline)
        : Async.refused(noCoordinator(0));
  }

  @Override
  public CompletableFuture<List<ReadGroupsResponse>> readAll(
      ReadGroupsRequest listing, @Nullable Deadline deadline) {
    return topicExists()
        .thenCompose(there ->
            there ? sendReadAll(listing, deadline) : CompletableFuture.completedFuture(List.of()));
  }

  private CompletableFuture<List<ReadGroupsResponse>> sendReadAll(
      ReadGroupsRequest listing, @Nullable Deadline deadline) {
    TopicImage known = broker.image().topic(TopicNames.GROUPS);
    if (known == null) {
      return Async.refused(noCoordinator(0));
    }
    int count = known.partitions().size();
    List<CompletableFuture<ReadGroupsResponse>> calls = new ArrayList<>(count);
    for (int number = 0; number < count; number++) {
      calls.add(
          read(listing.toBuilder().setCoordinator(number).build(), deadline)
              .exceptionallyCompose(this::skipIfLedElsewhere));
    }
    return Async.all(calls);
  }

  private CompletableFuture<ReadGroupsResponse> read(
      ReadGroupsRequest request, @Nullable Deadline deadline) {
    return call(
        request.getCoordinator(),
        CoordinatorServiceGrpc.getReadGroupsMethod(),
        request,
        Forwarder.Effect.READ,
        lagWatch::read,
        deadline);
  }

  private CompletableFuture<ReadGroupsResponse> skipIfLedElsewhere(Throwable thrown) {
    return hop == Hop.DIRECT && isLedElsewhere(Async.errorOf(thrown))
        ? CompletableFuture.completedFuture(ReadGroupsResponse.getDefaultInstance())
        : CompletableFuture.failedFuture(thrown);
  }

  private static boolean isLedElsewhere(BrokerError error) {
    return error.reason() == ErrorReason.ERROR_REASON_NOT_LEADER;
  }

  @Override
  public CompletableFuture<Integer> findCoordinator(String group) {
    return ensureTopic()
        .thenCompose(there -> awaitCoordinator(group, RetryBudget.of(broker, null, BUDGET_MS)));
  }

  private CompletableFuture<Integer> awaitCoordinator(String group, RetryBudget budget) {
    int brokerId = coordinatorOf(group);
    if (brokerId != 0 && broker.isReachable(brokerId)) {
      return CompletableFuture.completedFuture(brokerId);
    }
    long pauseMs = budget.nextPauseMs();
    return pauseMs < 0
        ? Async.refused(noCoordinator(numberOf(group)))
        : Async.pause(broker, pauseMs).thenCompose(over -> awaitCoordinator(group, budget));
  }

  @Override
  public CompletableFuture<KafkaGroupResponse> send(KafkaGroupRequest request) {
    return Async.inCall(ensureTopic(), there -> sendKafka(request));
  }

  private CompletableFuture<KafkaGroupResponse> sendKafka(KafkaGroupRequest request) {
    if (!hasTopic()) {
      return Async.refused(noCoordinator(0));
    }
    int number = numberOf(request.getGroup());
    // A coordinator of 0.6.0 applies a fixed limit of bytes unless the principal is present.
    KafkaGroupRequest.Builder sent =
        request.toBuilder().setCoordinator(number).setPrincipal(request.getPrincipal());
    return call(
        number,
        CoordinatorServiceGrpc.getKafkaGroupMethod(),
        sent.build(),
        Forwarder.Effect.WRITE,
        local::kafka,
        request.hasJoin() || request.hasSync() ? broker.deadlineAfter(REBALANCE_MS_MAX) : null);
  }

  @Override
  public CompletableFuture<Optional<GroupRecord>> describe(String group) {
    return read(group, null)
        .thenApply(read -> read.getGroupsList().stream().findAny().map(this::withoutDeletedTopics));
  }

  private GroupRecord withoutDeletedTopics(GroupRecord group) {
    return group.toBuilder()
        .clearPartitions()
        .addAllPartitions(GroupDescriptions.recordsOf(group, broker.image()))
        .build();
  }

  @Override
  public CompletableFuture<List<GroupRecord>> list() {
    return readAll(0, null)
        .thenApply(all -> all.stream().flatMap(one -> one.getGroupsList().stream()).toList());
  }

  private <Q, R> CompletableFuture<R> call(
      int number,
      MethodDescriptor<Q, R> method,
      Q request,
      Forwarder.Effect effect,
      Function<Q, CompletableFuture<R>> local,
      @Nullable Deadline deadline) {
    return LeaderCall.start(
        broker,
        Hop.PROXY,
        // A change is tried for the same caller, whether it still waits or not.
        effect == Forwarder.Effect.READ ? Context.ROOT : Context.current().fork(),
        RetryBudget.of(broker, deadline, BUDGET_MS),
        new Call<>(
            number,
            method,
            request,
            effect,
            local,
            deadline == null ? broker.deadlineAfter(BUDGET_MS) : deadline));
  }

  @Override
  public int coordinatorOf(String group) {
    TopicImage topic = broker.image().topic(TopicNames.GROUPS);
    return topic == null
        ? 0
        : router.leaderOf(topic.partitions().get(numberOf(group)).raftGroupId()).brokerId();
  }

  /** Partition of the internal topic that keeps a group. */
  private int numberOf(String group) {
    TopicImage topic = broker.image().topic(TopicNames.GROUPS);
    byte[] name = group.getBytes(StandardCharsets.UTF_8);
    return topic == null ? 0 : Murmur2.partition(name, 0, name.length, topic.partitions().size());
  }

  private boolean hasTopic() {
    return broker.image().topic(TopicNames.GROUPS) != null;
  }

  /** Asks the cluster if the topic is unknown here, because the local metadata may lag. */
  private CompletableFuture<Boolean> topicExists() {
    return hasTopic() ? CompletableFuture.completedFuture(true) : coordinatorTopic.exists();
  }

  /** Completes when the coordinators' topic exists. Creates it on first use. */
  private CompletableFuture<?> ensureTopic() {
    return hasTopic() ? CompletableFuture.completedFuture(null) : coordinatorTopic.ensure();
  }

  private static BrokerError noCoordinator(int number) {
    return Errors.noLeader(TopicNames.GROUPS, number);
  }

  private final class Call<Q, R> implements LeaderCall.Steps<R> {
    private final int number;
    private final MethodDescriptor<Q, R> method;
    private final Q request;
    private final Forwarder.Effect effect;
    private final Function<Q, CompletableFuture<R>> local;
    private final Deadline deadline;

    private Call(
        int number,
        MethodDescriptor<Q, R> method,
        Q request,
        Forwarder.Effect effect,
        Function<Q, CompletableFuture<R>> local,
        Deadline deadline) {
      this.number = number;
      this.method = method;
      this.request = request;
      this.effect = effect;
      this.local = local;
      this.deadline = deadline;
    }

    @Override
    public Route route() {
      Route route = router.route(TopicNames.GROUPS, number, hop);
      // The local metadata may catch up in a moment.
      return route instanceof Route.Refused refused && !isLedElsewhere(refused.error())
          ? new Route.NoLeader(noCoordinator(number))
          : route;
    }

    @Override
    public CompletableFuture<R> runLocally(Route.Local leader) {
      return local.apply(request);
    }

    @Override
    public CompletableFuture<R> forward(int brokerId) {
      return forwarder.unary(Forwarder.Destination.of(brokerId), method, request, effect, deadline);
    }
  }
}
