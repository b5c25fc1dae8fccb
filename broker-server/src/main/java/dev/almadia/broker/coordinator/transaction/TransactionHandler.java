// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.GroupDescriptions;
import dev.almadia.broker.coordinator.NamedPartitions;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.core.transaction.Outcomes;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.internal.v1.Inquiry;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.AbortTransactionResponse;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.BeginTransactionResponse;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.CommitTransactionResponse;
import dev.almadia.v1.ComparedOffset;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TransactionState;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** BeginTransaction, CommitTransaction and AbortTransaction. Any thread; nothing blocks. */
final class TransactionHandler {
  private static final long END_LOOKUP_MS = 5_000;

  private final BrokerContext broker;
  private final DecisionCalls calls;
  private final PositionLookup lookup;
  private final NamedPartitions partitions;

  TransactionHandler(BrokerContext broker, DecisionCalls calls, PositionLookup lookup) {
    this.broker = broker;
    this.calls = calls;
    this.lookup = lookup;
    this.partitions = new NamedPartitions(lookup);
  }

  CompletableFuture<BeginTransactionResponse> begin(
      BeginTransactionRequest request, CallContext call) {
    CompletableFuture<DecideResponse> begun =
        request.getLike().isEmpty() ? beginNew(request, call) : beginLike(request, call);
    return begun.thenApply(answer ->
        BeginTransactionResponse.newBuilder()
            .setTransaction(Handles.encode(answer.getHandle()))
            .setTransactionId(answer.getHandle().getId())
            .setProducerEpoch(answer.getHandle().getProducerEpoch())
            .setTimeoutMs(answer.getHandle().getTimeoutMs())
            .setNote(answer.getNote())
            .build());
  }

  private CompletableFuture<DecideResponse> beginNew(
      BeginTransactionRequest request, CallContext call) {
    TransactionHandle like =
        TransactionRequests.handleOf(request)
            .value()
            .setTimeoutMs(calls.timeoutMs(request.getTimeoutMs()).value())
            .build();
    return request.hasOnly() ? beginIn(request.getOnly(), like, call) : calls.begin(like, call);
  }

  private CompletableFuture<DecideResponse> beginLike(
      BeginTransactionRequest request, CallContext call) {
    if (request.getAllFields().size() > 1) {
      return Async.refused(Errors.invalid("like", "set", "excludes all other fields"));
    }
    TransactionHandle like = Handles.decode(request.getLike()).value();
    calls.timeoutMs(like.getTimeoutMs()).require();
    // The deadline of the model does not matter: the log sets a new one.
    calls.checkLog(like).require();
    return calls.decide(
        DecideRequest.newBuilder()
            .setLog(TransactionId.of(like.getId()).log())
            .setBegin(like)
            .build(),
        call);
  }

  private CompletableFuture<DecideResponse> beginIn(
      TopicPartition only, TransactionHandle like, CallContext call) {
    return partitions
        .find(List.of(only))
        .thenCompose(found ->
            calls.decide(
                DecideRequest.newBuilder()
                    .setLog(found.get(0).value().partition().raftGroupId())
                    .setBegin(like)
                    .build(),
                call));
  }

  CompletableFuture<CommitTransactionResponse> commit(
      CommitTransactionRequest request, CallContext call) {
    return commit(
        request,
        TransactionRequests.fingerprint(
            request.toBuilder().clearRecordCount().clearAfter().build()),
        call);
  }

  /** Commits; two commits with the same fingerprint count as the same one. */
  CompletableFuture<CommitTransactionResponse> commit(
      CommitTransactionRequest request, long fingerprint, CallContext call) {
    TransactionCommit.Builder commit =
        TransactionRequests.commitOf(request).value().setFingerprint(fingerprint);
    List<TopicPartition> sources =
        request.getOffsetsList().stream().map(ComparedOffset::getSource).toList();
    NamedPartitions.check("offsets", sources);
    return calls
        .checkHandle(commit.getHandle(), call)
        .thenCompose(checked -> partitions.find(sources))
        .thenCompose(found -> addOffsets(commit, request.getOffsetsList(), found, call))
        .thenCompose(whole -> calls.commit(whole, call));
  }

  private CompletableFuture<TransactionCommit> addOffsets(
      TransactionCommit.Builder commit,
      List<ComparedOffset> offsets,
      List<Decision<MetadataImage.PartitionOfTopic>> found,
      CallContext call) {
    List<ComparedOffset> doubtful = new ArrayList<>();
    List<PositionLookup.Query> ends = new ArrayList<>();
    for (int i = 0; i < offsets.size(); i++) {
      if (found.get(i).isRefused()
          && found.get(i).error().reason() == ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND) {
        return CompletableFuture.completedFuture(
            commit.setRefusal(Failures.of(found.get(i).error())).build());
      }
      MetadataImage.PartitionOfTopic partition = found.get(i).value();
      ComparedOffset offset = offsets.get(i);
      commit
          .getOffsetsBuilder()
          .setMetadataRevision(broker.image().revision())
          .addOffsetsBuilder()
          .setSource(GroupDescriptions.sourceOf(partition))
          .setOffset(offset.getOffset())
          .setFromOffset(offset.getFromOffset())
          .setNote(offset.getNote());
      GroupView view = broker.raft().view(partition.partition().raftGroupId());
      if (offset.getOffset() > (view == null ? 0 : view.highWatermark())) {
        doubtful.add(offset);
        ends.add(
            new PositionLookup.Query(
                partition,
                Position.newBuilder().setLatest(Latest.getDefaultInstance()).build(),
                false));
      }
    }
    if (ends.isEmpty()) {
      return CompletableFuture.completedFuture(commit.build());
    }
    return lookup
        .find(ends, call.context(), END_LOOKUP_MS)
        .thenApply(all -> withinEnds(commit, doubtful, all));
  }

  /** An offset beyond the end of its partition would skip records that come later. */
  private static TransactionCommit withinEnds(
      TransactionCommit.Builder commit, List<ComparedOffset> offsets, List<FoundPlace> ends) {
    for (int i = 0; i < offsets.size(); i++) {
      ComparedOffset offset = offsets.get(i);
      FoundPlace end = ends.get(i);
      if (end.hasFailure()) {
        // Not the failure itself: TOPIC_NOT_FOUND would read as the verdict of the deciding log.
        throw new BrokerException(
            Errors.noLeader(offset.getSource().getTopic(), offset.getSource().getPartition()));
      }
      if (offset.getOffset() > PositionLookup.logEndOf(end)) {
        commit.setRefusal(
            Failures.of(
                Errors.offsetOutOfRange(
                    offset.getSource().getTopic(),
                    offset.getSource().getPartition(),
                    offset.getOffset(),
                    end.getLogStartOffset(),
                    PositionLookup.logEndOf(end))));
      }
    }
    return commit.build();
  }

  /** Whether the deciding log has applied the transaction's commit. */
  CompletableFuture<Boolean> isCommitted(ByteString transaction, CallContext call) {
    TransactionHandle handle = Handles.decode(transaction).value();
    DecideRequest inquiry =
        DecideRequest.newBuilder()
            .setLog(TransactionId.of(handle.getId()).log())
            .setInquiry(Inquiry.newBuilder().addIds(handle.getId()))
            .build();
    return calls
        .checkHandle(handle, call)
        .thenCompose(checked -> calls.decide(inquiry, call))
        .thenApply(answer -> answer.getStatuses(0).getState())
        .thenApply(state ->
            state == TransactionState.TRANSACTION_STATE_COMMITTED
                || state == TransactionState.TRANSACTION_STATE_RELEASED);
  }

  CompletableFuture<AbortTransactionResponse> abort(
      AbortTransactionRequest request, CallContext call) {
    TransactionId id =
        TransactionRequests.idOf(request.getTransaction(), request.getTransactionId()).value();
    // An operator aborts by id, whatever the deadline.
    CompletableFuture<?> checked =
        request.getTransaction().isEmpty()
            ? CompletableFuture.completedFuture(null)
            : calls.checkHandle(Handles.decode(request.getTransaction()).value(), call);
    return checked
        .thenCompose(ok ->
            calls.decide(
                DecideRequest.newBuilder().setLog(id.log()).setAbort(id.toString()).build(), call))
        .thenApply(answer ->
            switch (answer.getStatuses(0).getState()) {
              case TRANSACTION_STATE_ABORTED, TRANSACTION_STATE_EXPIRED ->
                  AbortTransactionResponse.getDefaultInstance();
              case TRANSACTION_STATE_COMMITTED, TRANSACTION_STATE_RELEASED ->
                  throw new BrokerException(TransactionErrors.committed(id));
              case TRANSACTION_STATE_OPEN -> throw new BrokerException(Outcomes.full());
              case TRANSACTION_STATE_FORGOTTEN, TRANSACTION_STATE_UNSPECIFIED, UNRECOGNIZED ->
                  throw new BrokerException(TransactionErrors.forgotten(id));
            });
  }
}
