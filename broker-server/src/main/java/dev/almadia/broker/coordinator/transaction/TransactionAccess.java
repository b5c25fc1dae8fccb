// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.security.AccessRefusals;
import dev.almadia.broker.security.Visibility;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.AbortTransactionResponse;
import dev.almadia.v1.GetTransactionRequest;
import dev.almadia.v1.GetTransactionResponse;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.Permission;
import dev.almadia.v1.TransactionInfo;
import dev.almadia.v1.TransactionServiceGrpc;
import dev.almadia.v1.TransactionState;
import java.util.concurrent.CompletableFuture;

/**
 * Applies the caller's rights to transactions that a request does not name by their handle. An id
 * names no topic, so the access gate cannot do that. Any thread; nothing blocks.
 */
record TransactionAccess(
    BrokerContext broker,
    AccessControl access,
    TransactionQueries queries,
    TransactionHandler handler) {
  CompletableFuture<GetTransactionResponse> get(GetTransactionRequest request, CallContext call) {
    requireSeesLog(
        request.getTransactionId(),
        call.caller(),
        call.origin(TransactionServiceGrpc.getGetTransactionMethod()));
    return queries
        .get(request, call)
        .thenApply(found ->
            found.toBuilder().setTransaction(redact(found.getTransaction(), call)).build());
  }

  /** Lists the transactions of which the caller sees a name. A short page need not be the last. */
  CompletableFuture<ListTransactionsResponse> list(
      ListTransactionsRequest request, CallContext call) {
    boolean seesAll = access.visibleTo(call.caller()).seesAllTopics();
    return queries
        .list(request, call)
        .thenApply(page ->
            page.toBuilder()
                .clearTransactions()
                .addAllTransactions(
                    page.getTransactionsList().stream()
                        .map(info -> redact(info, call))
                        .filter(info -> seesAll || hasNames(info))
                        .toList())
                .build());
  }

  /** A question about an id whose deadline has passed appends to its deciding log. */
  private void requireSeesLog(String id, Caller caller, AccessControl.Origin origin) {
    Decision<TransactionId> parsed = TransactionId.parse("transaction_id", id);
    if (parsed.isRefused() || MetadataImage.isCoordinator(parsed.value().log())) {
      return;
    }
    MetadataImage.PartitionOfTopic log = broker.image().partitionOf(parsed.value().log());
    if (log != null) {
      access
          .check(
              caller,
              Permission.PERMISSION_TOPIC_DESCRIBE,
              log.topic().name(),
              "transactions/" + id,
              origin)
          .require();
    }
  }

  private static boolean hasNames(TransactionInfo info) {
    return info.getStagedCount() + info.getPendingCount() > 0
        || !info.getGroup().isEmpty()
        || !info.getProducerId().isEmpty();
  }

  private TransactionInfo redact(TransactionInfo info, CallContext call) {
    Visibility visible = access.visibleTo(call.caller());
    TransactionInfo.Builder shown = info.toBuilder().clearStaged().clearPending();
    info.getStagedList().stream()
        .filter(staged -> visible.seesTopic(staged.getSource().getTopic()))
        .forEach(shown::addStaged);
    info.getPendingList().stream()
        .filter(pending -> visible.seesTopic(pending.getTopic()))
        .forEach(shown::addPending);
    if (!visible.seesGroup(info.getGroup())) {
      shown.clearGroup();
    }
    if (!visible.seesProducer(info.getProducerId())) {
      shown.clearProducerId().clearProducerEpoch();
    }
    return shown.build();
  }

  /**
   * Without the handle, the caller must manage the transaction's producer, its group, or all of its
   * topics.
   */
  CompletableFuture<AbortTransactionResponse> abort(
      AbortTransactionRequest request, CallContext call) {
    Caller caller = call.caller();
    if (request.getForce()) {
      return force(request, call);
    }
    if (!request.getTransaction().isEmpty()
        || access.isOff()
        || access.holds(caller, Permission.PERMISSION_TOPIC_MANAGE, "")) {
      return handler.abort(request, call);
    }
    String id = request.getTransactionId();
    requireSeesLog(id, caller, originOf(call));
    return queries
        .get(GetTransactionRequest.newBuilder().setTransactionId(id).build(), call)
        .thenCompose(found -> {
          if (!mayAbort(caller, found)) {
            BrokerError denied =
                AccessRefusals.denied(
                    caller, Permission.PERMISSION_PRODUCER_MANAGE, "transactions/" + id);
            access.enforce(Decision.refuse(denied), caller, originOf(call)).require();
          }
          return handler.abort(request, call);
        });
  }

  private static AccessControl.Origin originOf(CallContext call) {
    return call.origin(TransactionServiceGrpc.getAbortTransactionMethod());
  }

  /** The coordinator is asked first, and its answer stands. */
  private CompletableFuture<AbortTransactionResponse> force(
      AbortTransactionRequest request, CallContext call) {
    access
        .check(call.caller(), Permission.PERMISSION_CLUSTER_ADMINISTER, "", originOf(call))
        .require();
    TransactionId id = TransactionId.parse("transaction_id", request.getTransactionId()).value();
    if (!id.isKafka()) {
      return Async.refused(
          Errors.invalid("force", "true", "is only for the transactions of Kafka producers"));
    }
    return handler
        .abort(request, call)
        .exceptionallyCompose(thrown ->
            Retryable.isForRepeatable(Async.errorOf(thrown))
                ? queries.forceAbort(id.toString())
                : CompletableFuture.failedFuture(thrown));
  }

  private boolean mayAbort(Caller caller, GetTransactionResponse found) {
    TransactionInfo info = found.getTransaction();
    if (info.getStagedCount() == 0 && info.getProducerId().isEmpty()) {
      // Its names are unknown. A repeated abort passes, because it changes nothing.
      return info.getState() != TransactionState.TRANSACTION_STATE_OPEN;
    }
    return manages(caller, Permission.PERMISSION_PRODUCER_MANAGE, info.getProducerId())
        || manages(caller, Permission.PERMISSION_GROUP_MANAGE, info.getGroup())
        || (found.getUnreachableBrokerIdsCount() == 0
            && info.getStagedCount() > 0
            && info.getStagedList().stream()
                .allMatch(staged ->
                    manages(
                        caller,
                        Permission.PERMISSION_TOPIC_MANAGE,
                        staged.getSource().getTopic())));
  }

  private boolean manages(Caller caller, Permission permission, String name) {
    return !name.isEmpty() && access.holds(caller, permission, name);
  }
}
