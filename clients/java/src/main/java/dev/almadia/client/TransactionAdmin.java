// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.DeleteTransactionalProducersRequest;
import dev.almadia.v1.DeleteTransactionalProducersResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetTransactionRequest;
import dev.almadia.v1.GetTransactionResponse;
import dev.almadia.v1.ListTransactionalProducersRequest;
import dev.almadia.v1.ListTransactionalProducersResponse;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.ProducerToDelete;
import dev.almadia.v1.TransactionServiceGrpc;
import dev.almadia.v1.TransactionalProducerInfo;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Inspects and aborts the transactions of any client; see {@link AlmadiaClient#transactions}.
 * Thread-safe. Each request blocks for at most the client's timeout, and throws {@link
 * AlmadiaException} on failure.
 */
public final class TransactionAdmin {
  /** A broker waits 3 s for the other brokers, and then 5 s for the leader of a deciding log. */
  private static final Duration ATTEMPT = Duration.ofSeconds(9);

  private final UnaryCalls calls;
  private final Duration timeout;

  TransactionAdmin(UnaryCalls calls, Duration timeout) {
    this.calls = calls;
    this.timeout = timeout;
  }

  /**
   * Lists the transactions that have staged records or wait for a partition, the earliest deadline
   * first. Reads all pages.
   *
   * @param topic only the transactions of this topic; empty for all
   * @return the list, which may be incomplete if it names unreachable brokers
   */
  public ListTransactionsResponse list(String topic) {
    ListTransactionsRequest.Builder request = ListTransactionsRequest.newBuilder().setTopic(topic);
    List<ListTransactionsResponse> pages =
        Pages.readAll(
            token ->
                read(
                    TransactionServiceGrpc.getListTransactionsMethod(),
                    request.setPageToken(token).build()),
            List::of,
            ListTransactionsResponse::getNextPageToken);
    ListTransactionsResponse.Builder whole = ListTransactionsResponse.newBuilder();
    Set<Integer> unreachable = new TreeSet<>();
    for (ListTransactionsResponse page : pages) {
      whole.addAllTransactions(page.getTransactionsList());
      unreachable.addAll(page.getUnreachableBrokerIdsList());
    }
    return whole.addAllUnreachableBrokerIds(unreachable).build();
  }

  /** Returns the state of a transaction, and what partitions have staged for it. */
  public GetTransactionResponse get(String transactionId) {
    return read(
        TransactionServiceGrpc.getGetTransactionMethod(),
        GetTransactionRequest.newBuilder().setTransactionId(transactionId).build());
  }

  /**
   * Aborts a transaction. It also succeeds if the transaction was aborted before, or has expired.
   *
   * @throws AlmadiaException on failure; TRANSACTION_OVER if the transaction is committed
   */
  public void abort(String transactionId) {
    abort(AbortTransactionRequest.newBuilder().setTransactionId(transactionId).build());
  }

  /**
   * Aborts a Kafka producer's transaction even if its coordinator has no majority. If it was
   * committed, the partitions that have heard so keep their records.
   *
   * @throws AlmadiaException on failure; TRANSACTION_OVER if the transaction is known to be
   *     committed
   */
  public void forceAbort(String transactionId) {
    abort(
        AbortTransactionRequest.newBuilder()
            .setTransactionId(transactionId)
            .setForce(true)
            .build());
  }

  private void abort(AbortTransactionRequest request) {
    try {
      var unused =
          calls.writeOnce(
              TransactionServiceGrpc.getAbortTransactionMethod(), request, timeout, ATTEMPT);
    } catch (AlmadiaException e) {
      // A committed transaction was not aborted by an earlier, unanswered attempt either.
      boolean isCommitted =
          e.reason().equals(Reasons.name(ErrorReason.ERROR_REASON_TRANSACTION_OVER));
      throw isCommitted ? e.withOutcome(Outcome.NOT_APPLIED) : e;
    }
  }

  /** Lists the named producers of transactions, sorted by name. Reads all pages. */
  public List<TransactionalProducerInfo> listProducers() {
    return Pages.readAll(
            token ->
                calls.read(
                    TransactionServiceGrpc.getListTransactionalProducersMethod(),
                    ListTransactionalProducersRequest.newBuilder().setPageToken(token).build(),
                    timeout,
                    ATTEMPT),
            ListTransactionalProducersResponse::getProducersList,
            ListTransactionalProducersResponse::getNextPageToken)
        .stream()
        .sorted(Comparator.comparing(TransactionalProducerInfo::getProducerId))
        .toList();
  }

  /**
   * Forgets named producers of transactions, with their commit metadata. A deleted name is new
   * afterwards, and its running instance is fenced. Safe to retry: a failed call may have deleted
   * some of them.
   *
   * @param producers any number; they are sent in several requests
   * @return which of them were deleted or kept; unknown names are left out
   */
  public DeleteTransactionalProducersResponse deleteProducers(List<ProducerToDelete> producers) {
    var all = DeleteTransactionalProducersResponse.newBuilder();
    for (List<ProducerToDelete> part : Pages.split(producers)) {
      all.mergeFrom(
          calls.write(
              TransactionServiceGrpc.getDeleteTransactionalProducersMethod(),
              DeleteTransactionalProducersRequest.newBuilder().addAllProducers(part).build(),
              timeout));
    }
    return all.build();
  }

  private <Q, R> R read(MethodDescriptor<Q, R> method, Q request) {
    return calls.read(method, request, timeout, ATTEMPT);
  }
}
