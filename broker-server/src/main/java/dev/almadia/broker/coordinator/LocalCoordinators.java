// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.coordinator.core.GroupErrors;
import dev.almadia.broker.coordinator.core.GroupExpiry;
import dev.almadia.broker.coordinator.core.GroupReconciler;
import dev.almadia.broker.coordinator.core.TransactionTable;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaCoordinator;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.broker.partition.produce.KafkaConfirmations;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.internal.v1.ChangeGroupRequest;
import dev.almadia.internal.v1.ChangeGroupResponse;
import dev.almadia.internal.v1.CloseTransactions;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaLeave;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.internal.v1.WatchMemberRequest;
import dev.almadia.internal.v1.WatchMemberResponse;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.raft.shard.ReadCallback;
import dev.almadia.raft.shard.StateMachine;
import dev.almadia.v1.ErrorReason;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the coordinators that this broker leads, and runs their reconcilers. Calls may arrive on
 * any thread; a coordinator's state is used only on its shard thread.
 */
final class LocalCoordinators implements CoordinatorMachines.Events {
  private static final Logger LOG = LoggerFactory.getLogger(LocalCoordinators.class);

  /** Interval between reconciliations while nothing changes. */
  private static final long RECONCILE_MS = 200;

  /** Delay after a change, so that a burst of changes is reconciled once. */
  private static final long RECONCILE_SOON_MS = 2;

  /** Longest wait of a watch, in milliseconds. */
  private static final int WATCH_MS_MAX = 10_000;

  /**
   * A log with more applied entries is trimmed. LOG_ENTRIES_KEPT of them stay for lagging
   * followers.
   */
  private static final long LOG_ENTRIES_MAX = 50_000;

  private static final long LOG_ENTRIES_KEPT = 5_000;

  /** When room is short, one entry forgets the outcomes of about this time. */
  private static final long FORGET_MS = 2_000;

  static final int OVERHEAD_BYTES = 64;

  private final BrokerContext broker;
  private final long groupExpiryMs;
  private final CoordinatorMachines machines;
  private final CoordinatorCommands commands;
  private final KafkaConfirmations confirmations;

  /** The coordinators with a confirmed leader on this broker, by Raft group. */
  private final Map<Long, ActiveCoordinator> active = new ConcurrentHashMap<>();

  LocalCoordinators(
      BrokerContext broker,
      CoordinatorMachines machines,
      KafkaConfirmations confirmations,
      long groupExpiryMs) {
    this.groupExpiryMs = groupExpiryMs;
    this.broker = broker;
    this.machines = machines;
    this.confirmations = confirmations;
    this.commands = new CoordinatorCommands(broker);
  }

  /** Starts reconciling, until the broker's timers stop. */
  void start() {
    machines.listen(this);
    Loop.every("the reconciliation of groups", broker.timers(), RECONCILE_MS, this::reconcileAll)
        .start();
  }

  private void reconcileAll() {
    active.values().forEach(this::reconcile);
  }

  @Override
  public void groupChanged(long coordinator, String group) {
    ActiveCoordinator present = active.get(coordinator);
    CoordinatorMachine machine = machines.machineOf(coordinator);
    if (present == null || machine == null) {
      return;
    }
    present.groupChanged(machine, group);
    if (present.requestReconcile()) {
      Async.schedule(broker, () -> reconcile(present), RECONCILE_SOON_MS);
    }
  }

  @Override
  public void viewChanged(GroupView view) {
    ActiveCoordinator present = active.get(view.groupId());
    boolean leads = view.leads();
    if (present != null && (!leads || present.term() != view.term())) {
      active.remove(view.groupId());
      present.end(noLeader(view.groupId()));
      present = null;
    }
    if (leads && present == null) {
      active.put(
          view.groupId(),
          new ActiveCoordinator(view.groupId(), view.term(), broker::image, this::nowMs));
    }
  }

  /** Runs the reconciler on the shard thread, through a proposal that appends nothing. */
  private void reconcile(ActiveCoordinator coordinator) {
    if (!Features.reachesFloor(broker.image())) {
      return;
    }
    broker
        .raft()
        .propose(
            coordinator.raftGroupId(),
            new Proposal() {
              private @Nullable CoordinatorMachine machine;
              private long sinceEpochMs;

              @Override
              public int costBytes() {
                return OVERHEAD_BYTES;
              }

              @Override
              public @Nullable EntryDraft draft(Place place, StateMachine state) {
                machine = (CoordinatorMachine) state;
                sinceEpochMs = place.nowMs();
                return null;
              }

              @Override
              public void onSettled() {
                CoordinatorMachine seen = machine;
                if (seen != null && active.get(coordinator.raftGroupId()) == coordinator) {
                  act(coordinator, seen, new GroupReconciler.Now(nowMs(), sinceEpochMs, expiry()));
                }
              }

              @Override
              public void onCommitted(long index, long term) {
                throw new IllegalStateException("it appends nothing");
              }

              @Override
              public void onFailed(ProposalFailure failure) {
                // The next reconciliation, or the next leader, sees the same state.
                if (failure == ProposalFailure.NO_SUCH_GROUP) {
                  coordinator.dismissKafkaMembers();
                }
              }
            });
  }

  private GroupExpiry expiry() {
    return groupExpiryMs > 0
        ? new GroupExpiry(groupExpiryMs, broker.agingMillis(groupExpiryMs))
        : GroupExpiry.OFF;
  }

  private void logExpiry(GroupCommand command, GroupResult result) {
    if (result.getExpired()) {
      LOG.info(
          "Group '{}' has expired with its offsets. It had no members and no commit since {}, and group-expiry-ms is {}",
          SafeText.of(command.getGroup()),
          Instant.ofEpochMilli(command.getExpire().getIdleSinceMs()),
          groupExpiryMs);
    }
  }

  private void act(
      ActiveCoordinator coordinator, CoordinatorMachine machine, GroupReconciler.Now now) {
    for (GroupCommand command : coordinator.turn(machine, broker.image(), now)) {
      // A refused command lost to another change, which triggers a new reconciliation.
      Async.detach(
          append(coordinator.raftGroupId(), command)
              .thenAccept(result -> logExpiry(command, result)));
    }
    expireKafkaMembers(coordinator, coordinator.kafka(machine));
    expireTransactions(coordinator.raftGroupId(), machine, now);
    GroupView view = broker.raft().view(coordinator.raftGroupId());
    if (view != null && view.appliedIndex() - view.firstIndex() > LOG_ENTRIES_MAX) {
      broker.raft().advanceLogStart(view.groupId(), view.appliedIndex() - LOG_ENTRIES_KEPT);
    }
  }

  /**
   * A refused commit does not move the log's time, so outcomes that take scarce room need an entry
   * to go.
   */
  private void expireTransactions(
      long coordinator, CoordinatorMachine machine, GroupReconciler.Now now) {
    TransactionTable table = machine.transactions();
    boolean isShort = machine.isShortOfOutcomes();
    long deadlineMs = table.kafka().deadlineMs();
    long timeMs =
        deadlineMs == Long.MAX_VALUE && !isShort && !table.hasOverdueOutcomes(Long.MAX_VALUE)
            ? 0
            : table.outcomes().leaderTimeMs(now.sinceEpochMs(), broker.nanoTime());
    if (deadlineMs <= timeMs
        || table.hasOverdueOutcomes(timeMs - FORGET_MS)
        || (isShort && table.hasEvictable(timeMs - FORGET_MS))) {
      Async.detach(
          append(
              coordinator,
              GroupCommand.newBuilder()
                  .setClose(CloseTransactions.newBuilder().setTimeMs(timeMs))
                  .build()));
    }
  }

  /**
   * A timeout before the next regular reconciliation gets one of its own, so that it is on time.
   */
  private void expireKafkaMembers(ActiveCoordinator coordinator, KafkaCoordinator kafka) {
    long nowMs = nowMs();
    for (KafkaGroupRequest timeout : kafka.timeouts()) {
      Async.detach(KafkaProposal.submit(broker, coordinator, timeout));
    }
    long dueMs = kafka.dueMs();
    if (dueMs > nowMs && dueMs < nowMs + RECONCILE_MS && coordinator.requestWakeUp(dueMs)) {
      Async.schedule(broker, () -> reconcile(coordinator), dueMs - nowMs);
    }
    if (broker.isShuttingDown()) {
      coordinator.dismissKafkaMembers();
    }
  }

  /** Proposes a command, and answers with its result once it is applied. */
  CompletableFuture<ChangeGroupResponse> change(ChangeGroupRequest request) {
    return append(raftGroupIdOf(request.getCoordinator()), request.getCommand())
        .thenCompose(result ->
            request.getCommand().hasRemove() && isOfKafkaGroup(result)
                ? removeKafkaMember(request)
                : CompletableFuture.completedFuture(result))
        .thenApply(result -> ChangeGroupResponse.newBuilder().setResult(result).build());
  }

  private static boolean isOfKafkaGroup(GroupResult result) {
    return result.hasFailure()
        && Failures.errorOf(result.getFailure()).reason() == ErrorReason.ERROR_REASON_GROUP_KIND;
  }

  /** A Kafka member is removed by a leave in its name, which starts the rebalance. */
  private CompletableFuture<GroupResult> removeKafkaMember(ChangeGroupRequest request) {
    String group = request.getCommand().getGroup();
    String memberId = request.getCommand().getRemove().getMemberId();
    KafkaGroupRequest leave =
        KafkaGroupRequest.newBuilder()
            .setCoordinator(request.getCoordinator())
            .setGroup(group)
            .setLeave(
                KafkaLeave.newBuilder()
                    .addMembers(KafkaIdentity.newBuilder().setMemberId(memberId)))
            .build();
    return kafka(leave)
        .thenApply(left -> {
          if (left.getError() != 0) {
            throw noLeader(raftGroupIdOf(request.getCoordinator()));
          }
          if (left.getItemErrors(0) != 0) {
            throw new BrokerException(GroupErrors.memberNotFound(group, memberId));
          }
          return GroupResult.getDefaultInstance();
        });
  }

  /** Serves a Kafka client's request. */
  CompletableFuture<KafkaGroupResponse> kafka(KafkaGroupRequest request) {
    long raftGroupId = raftGroupIdOf(request.getCoordinator());
    ActiveCoordinator present = active.get(raftGroupId);
    if (present == null) {
      return CompletableFuture.failedFuture(noLeader(raftGroupId));
    }
    if (request.hasDeleteGroup()) {
      // Members whose sessions have just expired must not keep the group.
      Async.detach(KafkaProposal.submit(broker, present, request.toBuilder().clearApi().build()));
    }
    return request.hasTransaction()
        ? hold(present, request)
        : KafkaProposal.submit(broker, present, request);
  }

  /** A TxnOffsetCommit counts only in a transaction that lists this coordinator. */
  private CompletableFuture<KafkaGroupResponse> hold(
      ActiveCoordinator present, KafkaGroupRequest request) {
    GroupView view = broker.raft().view(present.raftGroupId());
    return Async.decided(
            confirmations.confirm(
                request.getTransaction(),
                present.raftGroupId(),
                view == null ? 0 : view.commitIndex()))
        .thenCompose(answer -> {
          if (!answer.isRefused()) {
            return KafkaProposal.submit(
                broker, present, request.toBuilder().setTransaction(answer.value()).build());
          }
          GroupCode code =
              Retryable.is(answer.error())
                  ? GroupCode.COORDINATOR_LOAD_IN_PROGRESS
                  : GroupCode.valueOf(
                      Objects.requireNonNull(answer.error().metadata().get(KafkaChecks.FAULT)));
          return CompletableFuture.completedFuture(code.response());
        });
  }

  private CompletableFuture<GroupResult> append(long coordinator, GroupCommand command) {
    return commands.propose(
        coordinator,
        command.getSerializedSize(),
        // An idle mark is compared with the time that the brokers agree on, not with this
        // machine's.
        (machine, nowMs) ->
            command.toBuilder()
                .setTimeMs(command.hasExpire() ? broker.wallMillis() : nowMs)
                .build());
  }

  /** Answers as soon as the group's revision differs from the one in the request. */
  CompletableFuture<WatchMemberResponse> watch(WatchMemberRequest request) {
    CompletableFuture<WatchMemberResponse> answer = new CompletableFuture<>();
    read(
        raftGroupIdOf(request.getCoordinator()),
        answer,
        (present, machine) -> {
          WatchMemberResponse now = present.renewLease(machine, request, nowMs());
          int waitMs = Math.min(WATCH_MS_MAX, request.getMaxWaitMs());
          if (now.hasFailure() || now.getRevision() != request.getKnownRevision() || waitMs <= 0) {
            answer.complete(now);
            return;
          }
          WatchMemberResponse unchanged = now.toBuilder().clearPartitions().build();
          present.await(request, answer);
          // Whatever changes the group in between answers first.
          Async.schedule(broker, () -> answer.complete(unchanged), waitMs);
        });
    return answer;
  }

  /** The numbers of the coordinators that this broker leads. */
  List<Integer> led() {
    return active.keySet().stream()
        .map(id -> (int) (id - MetadataImage.FIRST_COORDINATOR_RAFT_GROUP))
        .sorted()
        .toList();
  }

  CompletableFuture<ReadGroupsResponse> read(ReadGroupsRequest request) {
    CompletableFuture<ReadGroupsResponse> answer = new CompletableFuture<>();
    read(
        raftGroupIdOf(request.getCoordinator()),
        answer,
        (present, machine) -> answer.complete(present.describe(machine, request, broker.image())));
    return answer;
  }

  /** Runs a step on the shard's thread, when everything acknowledged before is applied there. */
  private void read(
      long coordinator,
      CompletableFuture<?> answer,
      BiConsumer<ActiveCoordinator, CoordinatorMachine> step) {
    broker
        .raft()
        .read(
            coordinator,
            new ReadCallback() {
              @Override
              public void onReady(GroupView view) {
                ActiveCoordinator present = active.get(coordinator);
                CoordinatorMachine machine = machines.machineOf(coordinator);
                if (present == null || machine == null) {
                  answer.completeExceptionally(noLeader(coordinator));
                } else {
                  step.accept(present, machine);
                }
              }

              @Override
              public void onFailed(ProposalFailure failure) {
                answer.completeExceptionally(noLeader(coordinator));
              }
            });
  }

  /** An invalid number maps to a Raft group that does not exist, and so has no leader. */
  private static long raftGroupIdOf(int coordinator) {
    return MetadataImage.FIRST_COORDINATOR_RAFT_GROUP + coordinator;
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(broker.nanoTime());
  }

  private static BrokerException noLeader(long coordinator) {
    return new BrokerException(
        Errors.noLeader(
            TopicNames.GROUPS, (int) (coordinator - MetadataImage.FIRST_COORDINATOR_RAFT_GROUP)));
  }
}
