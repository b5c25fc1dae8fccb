// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.coordinator.transaction.DecisionCalls;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.QueueErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.topics.QueueChecks;
import dev.almadia.broker.partition.core.queue.JobNotes;
import dev.almadia.broker.partition.core.queue.LeaseToken;
import dev.almadia.broker.partition.core.queue.StepDraft;
import dev.almadia.broker.partition.core.transaction.DecisionParts;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.CallLaneRequest;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import dev.almadia.v1.WriteOutcome;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Serves Settle, with one call to each partition. Any thread; nothing blocks. */
final class SettleHandler {
  private final Leaders leaders;
  private final LaneCalls calls;
  private final QueueLookup lookup;
  private final DecisionCalls decisions;

  SettleHandler(Leaders leaders, LaneCalls calls, QueueLookup lookup, DecisionCalls decisions) {
    this.leaders = leaders;
    this.calls = calls;
    this.lookup = lookup;
    this.decisions = decisions;
  }

  CompletableFuture<SettleResponse> settle(SettleRequest request, CallContext call) {
    return Async.ifAccepted(
            QueueChecks.check(request),
            ok -> lookup.find(request.getGroup(), request.getTopic(), List.of(), call))
        .thenCompose(queue -> {
          if (request.getTransaction().isEmpty()) {
            return split(queue, request, null, call.context(), false);
          }
          TransactionHandle handle = Handles.decode(request.getTransaction()).value();
          return decisions
              .checkHandle(handle, call)
              .thenCompose(ok ->
                  split(queue, request, TransactionId.of(handle.getId()), call.context(), false));
        });
  }

  /** As {@link KafkaQueueCalls#settleAllOrNone}. */
  CompletableFuture<SettleResponse> settleAllOrNone(SettleRequest request, CallContext call) {
    return lookup
        .find(request.getGroup(), request.getTopic(), List.of(), call)
        .thenCompose(queue -> split(queue, request, null, call.context(), true));
  }

  /** Returns leases that reached no worker. If that fails, they expire. */
  void giveBack(QueueImage queue, ReceiveResponse leased) {
    SettleRequest.Builder request = SettleRequest.newBuilder();
    for (LeasedRecord record : leased.getRecordsList()) {
      request
          .addSettlementsBuilder()
          .setLease(record.getLease())
          .setAction(SettleAction.SETTLE_ACTION_RETURN);
    }
    Async.detach(split(queue, request.build(), null, Context.ROOT, false));
  }

  private CompletableFuture<SettleResponse> split(
      QueueImage queue,
      SettleRequest request,
      @Nullable TransactionId transaction,
      Context client,
      boolean isAllOrNone) {
    int scope = LeaseToken.scopeOf(queue.name(), queue.topic().name());
    SettleResult[] results = new SettleResult[request.getSettlementsCount()];
    Map<Long, List<Integer>> byPartition = new TreeMap<>();
    for (int i = 0; i < results.length; i++) {
      Decision<Long> partition =
          LeaseToken.decode(request.getSettlements(i).getLease(), scope)
              .then(token -> partitionOf(queue, token, transaction));
      if (partition.isRefused()) {
        results[i] = StepDraft.refused(partition.error());
      } else {
        byPartition.computeIfAbsent(partition.value(), _ -> new ArrayList<>()).add(i);
      }
    }
    List<CompletableFuture<Void>> parts = new ArrayList<>();
    byPartition.forEach((raftGroupId, positions) -> {
      CallLaneRequest.Builder part =
          CallLaneRequest.newBuilder()
              .setLane(queue.lane(0).toBuilder().setRaftGroupId(raftGroupId))
              .setAllOrNone(isAllOrNone);
      part.getSettleBuilder()
          .setTopic(queue.topic().name())
          .setTransaction(request.getTransaction());
      positions.forEach(
          i -> part.getSettleBuilder().addSettlements(shortened(request.getSettlements(i))));
      parts.add(
          send(part.build(), client)
              .thenAccept(some -> {
                for (int i = 0; i < positions.size(); i++) {
                  results[positions.get(i)] = some.get(i);
                }
              }));
    });
    return Async.all(parts)
        .thenApply(
            all -> SettleResponse.newBuilder().addAllResults(Arrays.asList(results)).build());
  }

  /**
   * Anybody can make up a token, so its partition must be of the topic that the rights were checked
   * for.
   */
  private Decision<Long> partitionOf(
      QueueImage queue, LeaseToken token, @Nullable TransactionId transaction) {
    MetadataImage image = leaders.broker().image();
    if (token.raftGroupId() >= image.nextRaftGroupId()) {
      return Decision.refuse(
          Errors.noLeader(queue.topic().name(), queue.topic().partitions().size()));
    }
    MetadataImage.PartitionOfTopic placed = image.partitionOf(token.raftGroupId());
    if (placed == null || placed.topic().topicId() != queue.topic().topicId()) {
      return Decision.refuse(QueueErrors.leaseLost(token.offset(), QueueErrors.Cause.RESET));
    }
    return transaction == null || DecisionParts.mayWrite(transaction, token.raftGroupId())
        ? Decision.accept(token.raftGroupId())
        : Decision.refuse(
            Errors.invalid(
                "transaction",
                transaction.toString(),
                "is for another partition; begin it without 'only'"));
  }

  private static Settlement shortened(Settlement settlement) {
    String reason = settlement.getReason();
    return reason.length() <= JobNotes.ERROR_CHARS_MAX
        ? settlement
        : settlement.toBuilder().setReason(JobNotes.cut(reason, JobNotes.ERROR_CHARS_MAX)).build();
  }

  /** If the answer of an earlier try was lost, a refusal does not prove that nothing happened. */
  private CompletableFuture<List<SettleResult>> send(CallLaneRequest part, Context client) {
    AtomicBoolean isInDoubt = new AtomicBoolean();
    Predicate<BrokerError> isRetryable =
        error -> {
          isInDoubt.compareAndSet(false, !Failures.isNotApplied(error));
          return Retryable.isForRepeatable(error);
        };
    return calls
        .call(part, leaders.budget(client.getDeadline()), isRetryable, client)
        .thenApply(answer -> answer.getSettled().getResultsList())
        .exceptionally(thrown -> {
          BrokerError error = Async.errorOf(thrown);
          isInDoubt.compareAndSet(false, !Failures.isNotApplied(error));
          return Collections.nCopies(
              part.getSettle().getSettlementsCount(), StepDraft.refused(error));
        })
        .thenApply(results ->
            isInDoubt.get() ? results.stream().map(SettleHandler::inDoubt).toList() : results);
  }

  private static SettleResult inDoubt(SettleResult result) {
    return !result.hasFailure()
        ? result
        : result.toBuilder()
            .setOutcome(WriteOutcome.WRITE_OUTCOME_UNKNOWN)
            .setFailure(result.getFailure().toBuilder().putMetadata(Failures.OUTCOME, "UNKNOWN"))
            .build();
  }
}
