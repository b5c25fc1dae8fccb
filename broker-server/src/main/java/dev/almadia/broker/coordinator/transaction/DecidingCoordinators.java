// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.coordinator.CoordinatorCommands;
import dev.almadia.broker.coordinator.CoordinatorMachines;
import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.coordinator.core.TransactionTable;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.CloseTransactions;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DecisionServiceGrpc;
import dev.almadia.internal.v1.DeleteTransactionalProducers;
import dev.almadia.internal.v1.DeliverRequest;
import dev.almadia.internal.v1.DeliverResponse;
import dev.almadia.internal.v1.DeliveredDecisions;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.KafkaTransactionResponse;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.internal.v1.TransactionalProducer;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.ProducerNote;
import dev.almadia.v1.ProducerToDelete;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongFunction;

/** The coordinators that this broker leads as deciding logs, each with its courier. Any thread. */
final class DecidingCoordinators
    implements DecidingLog, CoordinatorMachines.DecisionEvents, ReleaseCourier.Calls {
  private static final long DELIVER_MS = 5_000;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final CoordinatorMachines machines;
  private final LocalParticipants participants;
  private final CoordinatorCommands commands;
  private final Map<Long, ReleaseCourier> couriers;

  /** The principal for whom the commands count. */
  private final String principal;

  DecidingCoordinators(
      Leaders leaders, CoordinatorMachines machines, LocalParticipants participants) {
    this(leaders, machines, participants, new ConcurrentHashMap<>(), Caller.NOBODY);
  }

  private DecidingCoordinators(
      Leaders leaders,
      CoordinatorMachines machines,
      LocalParticipants participants,
      Map<Long, ReleaseCourier> couriers,
      String principal) {
    this.couriers = couriers;
    this.principal = principal;
    this.machines = machines;
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.participants = participants;
    this.commands = new CoordinatorCommands(broker);
  }

  /** The same coordinators for the calls of one principal. */
  DecidingCoordinators actingFor(String caller) {
    return new DecidingCoordinators(leaders, machines, participants, couriers, caller);
  }

  @Override
  public void viewChanged(GroupView view, TransactionTable transactions) {
    long log = view.groupId();
    ReleaseCourier present = couriers.get(log);
    boolean leads = view.leads();
    if (present != null && (!leads || present.term() != view.term())) {
      closed(log);
      present = null;
    }
    if (leads && present == null) {
      ReleaseCourier courier = new ReleaseCourier(broker, this, log, view.term());
      courier.decided(transactions.undelivered());
      couriers.put(log, courier);
    }
  }

  @Override
  public void closed(long coordinator) {
    ReleaseCourier courier = couriers.remove(coordinator);
    if (courier != null) {
      courier.end();
    }
  }

  @Override
  public void decided(long coordinator, List<DecisionPart> parts) {
    ReleaseCourier courier = couriers.get(coordinator);
    if (courier != null) {
      courier.decided(parts);
    }
  }

  /** The number of committed transactions that wait for a partition. */
  int undeliveredCount() {
    return couriers.values().stream().mapToInt(ReleaseCourier::undeliveredCount).sum();
  }

  /** The longest time for which a courier has been retrying one partition. */
  long pendingSeconds() {
    return couriers.values().stream().mapToLong(ReleaseCourier::pendingSeconds).max().orElse(0);
  }

  /** Reads a coordinator's table; linearizable. */
  <R> CompletableFuture<R> readTable(long log, Function<TransactionTable, R> step) {
    return LeaderReads.read(
        broker,
        log,
        view -> {
          CoordinatorMachine machine = machines.machineOf(log);
          if (machine != null) {
            return step.apply(machine.transactions());
          }
          throw new BrokerException(LeaderReads.noLeader(broker, log));
        });
  }

  @Override
  public <R> CompletableFuture<R> read(long log, Function<State, R> step) {
    return readTable(log, table -> step.apply(new State(table.outcomes(), table::statusOf)));
  }

  @Override
  public CompletableFuture<DecideResponse> begin(long log, TransactionHandle like) {
    if (!like.getProducerId().isEmpty() && like.getProducerEpoch() == 0) {
      return append(
              log,
              like.getSerializedSize(),
              nowMs -> GroupCommand.newBuilder().setTakeOver(like.getProducerId()))
          .thenApply(applied ->
              applied.result().hasFailure()
                  ? applied.refusal()
                  : begun(log, like, applied.result().getProducer(), applied.timeMs()));
    }
    return readTable(
        log,
        table -> {
          table.checkEpoch(like).require();
          return begun(
              log,
              like,
              table.producer(like.getProducerId()),
              DecidingLog.nowMs(broker, table.outcomes()));
        });
  }

  private DecideResponse begun(
      long log, TransactionHandle like, TransactionalProducer producer, long nowMs) {
    TransactionHandle withEpoch = like.toBuilder().setProducerEpoch(producer.getEpoch()).build();
    return DecideResponse.newBuilder()
        .setHandle(DecidingLog.newHandle(broker, log, withEpoch, nowMs))
        .setNote(producer.getNote())
        .build();
  }

  @Override
  public CompletableFuture<DecideResponse> commit(long log, TransactionCommit commit, long waitMs) {
    return append(
            log,
            commit.getSerializedSize(),
            nowMs ->
                GroupCommand.newBuilder().setCommitTransaction(commit.toBuilder().setTimeMs(nowMs)))
        .thenCompose(applied ->
            applied.result().hasFailure()
                ? CompletableFuture.completedFuture(applied.refusal())
                : committed(log, commit, applied.timeMs(), waitMs));
  }

  private CompletableFuture<DecideResponse> committed(
      long log, TransactionCommit commit, long timeMs, long waitMs) {
    TransactionHandle next = DecidingLog.newHandle(broker, log, commit.getHandle(), timeMs);
    ReleaseCourier courier = couriers.get(log);
    if (courier == null) {
      List<Long> all = commit.getPartsList().stream().map(DecisionPart::getParticipant).toList();
      return CompletableFuture.completedFuture(
          DecideResponse.newBuilder().setHandle(next).addAllPending(all).build());
    }
    return courier
        .await(commit.getHandle().getId(), waitMs)
        .thenApply(progress -> progress.toBuilder().setHandle(next).build());
  }

  /** Waits for the releases of a committed transaction. A deposed leader might not know it. */
  CompletableFuture<DecideResponse> await(long log, String id, long waitMs) {
    return LeaderReads.read(broker, log, view -> view)
        .thenCompose(view -> awaitApplied(log, id, waitMs));
  }

  /** The notes, and the participants that still lack an earlier decision after the wait. */
  CompletableFuture<DecideResponse> notes(long log, long waitMs) {
    record Seen(List<ProducerNote> notes, List<DecisionPart> undelivered) {}
    return readTable(log, table -> new Seen(table.notes(), table.undelivered()))
        .thenCompose(seen -> {
          var releases =
              seen.undelivered.stream()
                  .filter(part -> !seen.notes.isEmpty() && !part.hasMarker())
                  .map(DecisionPart::getId)
                  .distinct()
                  .map(id -> awaitApplied(log, id, waitMs));
          return Async.all(releases.toList())
              .thenApply(all -> {
                var answer = DecideResponse.newBuilder().addAllNotes(seen.notes);
                all.forEach(one -> answer.addAllPending(one.getPendingList()));
                return answer.build();
              });
        });
  }

  CompletableFuture<DecideResponse> producers(long log) {
    return readTable(log, TransactionTable::producers)
        .thenApply(all -> {
          DecideResponse.Builder answer = DecideResponse.newBuilder();
          for (TransactionalProducer one : all) {
            answer
                .addProducersBuilder()
                .setProducerId(one.getProducerId())
                .setProducerEpoch(one.getEpoch())
                .setUsedMs(one.getUsedMs())
                .setHasNote(!one.getNote().isEmpty());
          }
          return answer.build();
        });
  }

  /** Deletes the producers that meet their conditions, and then reads which of them have gone. */
  CompletableFuture<DecideResponse> deleteProducers(long log, List<ProducerToDelete> asked) {
    record Seen(List<String> known, DeleteTransactionalProducers deletion) {}
    return readTable(log, table -> new Seen(table.known(asked), table.deletionOf(asked)))
        .thenCompose(seen ->
            appendDeletion(log, seen.deletion)
                .thenCompose(applied -> readTable(log, table -> table.known(asked)))
                .thenApply(left -> deletionAnswer(seen.known, Set.copyOf(left))));
  }

  private CompletableFuture<?> appendDeletion(long log, DeleteTransactionalProducers deletion) {
    return deletion.getProducersCount() == 0
        ? CompletableFuture.completedFuture(deletion)
        : append(
            log,
            deletion.getSerializedSize(),
            nowMs -> GroupCommand.newBuilder().setDeleteProducers(deletion));
  }

  private static DecideResponse deletionAnswer(List<String> before, Set<String> after) {
    DecideResponse.Builder answer = DecideResponse.newBuilder();
    answer
        .getDeletionBuilder()
        .addAllDeletedIds(before.stream().filter(name -> !after.contains(name)).toList())
        .addAllKeptIds(before.stream().filter(after::contains).toList());
    return answer.build();
  }

  /** Waits for the deliveries of a decision that this broker has applied as the leader. */
  CompletableFuture<DecideResponse> awaitApplied(long log, String id, long waitMs) {
    ReleaseCourier courier = couriers.get(log);
    return courier == null
        ? Async.refused(LeaderReads.noLeader(broker, log))
        : courier.await(id, waitMs);
  }

  CompletableFuture<KafkaTransactionResponse> append(long log, KafkaTransactionRequest command) {
    return append(
            log,
            command.getSerializedSize(),
            nowMs ->
                GroupCommand.newBuilder().setKafkaTransaction(command.toBuilder().setTimeMs(nowMs)))
        .thenApply(applied -> applied.result().getKafkaTransaction());
  }

  @Override
  public CompletableFuture<?> close(long log, List<String> abortIds) {
    CloseTransactions close = CloseTransactions.newBuilder().addAllAbortIds(abortIds).build();
    return append(
        log,
        close.getSerializedSize(),
        nowMs -> GroupCommand.newBuilder().setClose(close.toBuilder().setTimeMs(nowMs)));
  }

  @Override
  public CompletableFuture<GroupResult> confirm(long coordinator, DeliveredDecisions delivered) {
    return append(
            coordinator,
            delivered.getSerializedSize(),
            nowMs -> GroupCommand.newBuilder().setDelivered(delivered))
        .thenApply(Applied::result);
  }

  /** The result of a command, and the log's time when it was appended. */
  private record Applied(GroupResult result, long timeMs) {
    DecideResponse refusal() {
      return DecideResponse.newBuilder().setFailure(result.getFailure()).build();
    }
  }

  private CompletableFuture<Applied> append(
      long log, int bytes, LongFunction<GroupCommand.Builder> command) {
    AtomicLong timeMs = new AtomicLong();
    return commands
        .propose(
            log,
            bytes,
            (machine, agreedMs) -> {
              timeMs.set(
                  machine.transactions().outcomes().leaderTimeMs(agreedMs, broker.nanoTime()));
              return command.apply(timeMs.get()).setTimeMs(agreedMs).setOwner(principal).build();
            })
        .thenApply(result -> new Applied(result, timeMs.get()));
  }

  @Override
  public int leaderOf(long participant) {
    return leaders.router().leaderOf(participant).brokerId();
  }

  @Override
  public CompletableFuture<DeliverResponse> deliver(int brokerId, DeliverRequest request) {
    if (brokerId == 0) {
      return CompletableFuture.completedFuture(DeliverResponse.getDefaultInstance());
    }
    return brokerId == broker.brokerId()
        ? participants.deliver(request)
        : leaders
            .forwarder()
            .unary(
                Forwarder.Destination.of(brokerId),
                DecisionServiceGrpc.getDeliverMethod(),
                request,
                Forwarder.Effect.WRITE_ONCE,
                broker.deadlineAfter(DELIVER_MS));
  }
}
