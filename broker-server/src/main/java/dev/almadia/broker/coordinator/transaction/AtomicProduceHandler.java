// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.GrowthRules;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.transaction.DecisionParts;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.produce.ProduceHandler;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.OpaqueProduceAtomicRequest;
import dev.almadia.internal.v1.OpaqueProduceRequest;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ProduceAtomicResponse;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.TopicPartition;
import io.grpc.StatusRuntimeException;
import java.util.Iterator;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * ProduceAtomic: begins, stages and commits in one call. Any thread; nothing blocks.
 *
 * <p>A <i>layout</i> is the metadata revision of the newest growth among the topics that a call
 * routes by key, or 0. It is part of the commit's fingerprint. So a repeated call can find the
 * layout that committed, and answer with its partitions.
 */
final class AtomicProduceHandler {
  /** Each earlier layout that is tried costs an entry in the deciding log. */
  private static final int LAYOUTS_MAX = GrowthRules.GROWTHS_MAX + 1;

  private final BrokerContext broker;
  private final ProduceHandler producer;
  private final TransactionHandler transactions;

  AtomicProduceHandler(
      BrokerContext broker, ProduceHandler producer, TransactionHandler transactions) {
    this.broker = broker;
    this.producer = producer;
    this.transactions = transactions;
  }

  CompletableFuture<ProduceAtomicResponse> produce(
      OpaqueProduceAtomicRequest request, CallContext asked) {
    // The partitions have different leaders, so the caller cannot have gone to the right one.
    CallContext call = asked.ofSession();
    if (request.getPartsCount() > DecisionParts.PARTITIONS_MAX) {
      return Async.refused(
          TransactionErrors.tooLarge(
              "parts", request.getPartsCount(), DecisionParts.PARTITIONS_MAX));
    }
    List<OpaqueProduceRequest> parts =
        request.getPartsList().stream().map(AtomicProduceHandler::partOf).toList();
    if (!request.getTransaction().isEmpty()) {
      return request.getGroup().isEmpty()
          ? stageAndCommit(request, parts, request.getTransaction(), call)
          : Async.refused(
              Errors.invalid("group", request.getGroup(), "must be empty if transaction is set"));
    }
    return transactions
        .begin(beginOf(request, parts), call)
        .thenCompose(begun -> stageAndCommit(request, parts, begun.getTransaction(), call))
        .thenApply(answer -> answer.toBuilder().clearNextTransaction().build());
  }

  private static OpaqueProduceRequest partOf(ByteString bytes) {
    try {
      OpaqueProduceRequest sent = DataMethods.PRODUCE.parseRequest(bytes.newInput());
      OpaqueProduceRequest.Builder part =
          OpaqueProduceRequest.newBuilder().setTopic(sent.getTopic()).setBatch(sent.getBatch());
      return (sent.hasPartition() ? part.setPartition(sent.getPartition()) : part).build();
    } catch (StatusRuntimeException e) {
      throw new BrokerException(
          Errors.invalid("parts", bytes.size() + " bytes", "must each be a serialized AtomicPart"));
    }
  }

  /** Parts for one partition are decided there, which saves a synced write. */
  private static BeginTransactionRequest beginOf(
      OpaqueProduceAtomicRequest request, List<OpaqueProduceRequest> parts) {
    BeginTransactionRequest.Builder begin =
        BeginTransactionRequest.newBuilder().setGroup(request.getGroup());
    List<TopicPartition> targets =
        parts.stream()
            .map(part ->
                TopicPartition.newBuilder()
                    .setTopic(part.getTopic())
                    .setPartition(part.getPartition())
                    .build())
            .distinct()
            .toList();
    boolean isOnly =
        request.getGroup().isEmpty()
            && targets.size() == 1
            && parts.stream().allMatch(OpaqueProduceRequest::hasPartition);
    return (isOnly ? begin.setOnly(targets.get(0)) : begin).build();
  }

  /** The list has the newest layout first. */
  private List<Long> layoutsOf(List<OpaqueProduceRequest> parts) {
    MetadataImage image = broker.image();
    TreeSet<Long> layouts = new TreeSet<>(List.of(0L));
    for (OpaqueProduceRequest part : parts) {
      TopicImage topic = image.topic(part.getTopic());
      if (topic != null && !part.hasPartition()) {
        topic.growths().forEach(growth -> layouts.add(growth.revision()));
      }
    }
    return layouts.descendingSet().stream().limit(LAYOUTS_MAX).toList();
  }

  private CompletableFuture<ProduceAtomicResponse> stageAndCommit(
      OpaqueProduceAtomicRequest request,
      List<OpaqueProduceRequest> parts,
      ByteString handle,
      CallContext call) {
    return commitIn(layoutsOf(parts).get(0), request, parts, handle, call)
        .exceptionallyCompose(thrown ->
            committedLayout(layoutsOf(parts).iterator(), request, thrown, call)
                .thenCompose(layout -> commitIn(layout, request, parts, handle, call)));
  }

  /**
   * Tries the layouts' fingerprints with empty commits. These change nothing, because they are sent
   * only if the refusal says that the transaction is committed.
   */
  private CompletableFuture<Long> committedLayout(
      Iterator<Long> layouts,
      OpaqueProduceAtomicRequest request,
      Throwable refusal,
      CallContext call) {
    if (!layouts.hasNext() || !TransactionErrors.isCommitted(Async.errorOf(refusal))) {
      return CompletableFuture.failedFuture(refusal);
    }
    long layout = layouts.next();
    return transactions
        .commit(
            CommitTransactionRequest.newBuilder().setTransaction(request.getTransaction()).build(),
            fingerprintOf(request, layout),
            call)
        .thenApply(same -> layout)
        .exceptionallyCompose(thrown -> committedLayout(layouts, request, thrown, call));
  }

  /**
   * A repeated call stages again and gets other receipts, so the request itself is compared. The
   * lowest bit stays set.
   */
  private static long fingerprintOf(OpaqueProduceAtomicRequest request, long layout) {
    return TransactionRequests.fingerprint(request) ^ (layout << 1);
  }

  /**
   * A repeated call gets the answer of its commit, even if the topic refuses its records by now. A
   * committed transaction takes no new receipts, so these copies never count.
   */
  private CompletableFuture<List<ProduceResponse>> stage(
      long layout, List<OpaqueProduceRequest> parts, ByteString handle, CallContext call) {
    List<OpaqueProduceRequest> staged =
        parts.stream().map(part -> part.toBuilder().setTransaction(handle).build()).toList();
    return producer
        .produceAll(staged, layout, true, call)
        .exceptionallyCompose(thrown -> {
          BrokerError error = Statuses.errorOf(thrown);
          if (error == null || error.reason() != ErrorReason.ERROR_REASON_SCHEMA_MISMATCH) {
            return CompletableFuture.failedFuture(thrown);
          }
          return transactions
              .isCommitted(handle, call)
              .thenCompose(isCommitted ->
                  isCommitted
                      ? producer.produceAll(staged, layout, false, call)
                      : Async.refused(error));
        });
  }

  private CompletableFuture<ProduceAtomicResponse> commitIn(
      long layout,
      OpaqueProduceAtomicRequest request,
      List<OpaqueProduceRequest> parts,
      ByteString handle,
      CallContext call) {
    CommitTransactionRequest.Builder commit =
        CommitTransactionRequest.newBuilder()
            .setTransaction(handle)
            .addAllOffsets(request.getOffsetsList())
            .addAllQueueReceipts(request.getQueueReceiptsList())
            .setNote(request.getNote());
    TransactionRequests.commitOf(commit.build()).require();
    long fingerprint = fingerprintOf(request, layout);
    return stage(layout, parts, handle, call)
        .thenCompose(staged -> {
          staged.forEach(one ->
              one.getResultsList().forEach(result -> commit.addReceipts(result.getReceipt())));
          return transactions.commit(commit.build(), fingerprint, call);
        })
        .thenApply(done ->
            ProduceAtomicResponse.newBuilder()
                .addAllRecords(done.getRecordsList())
                .addAllPending(done.getPendingList())
                .setNextTransaction(done.getNextTransaction())
                .build());
  }
}
