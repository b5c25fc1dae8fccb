// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.queue.QueueSums;
import dev.almadia.broker.queue.KafkaQueueCalls;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.kafka.admin.ShareConfigs;
import dev.almadia.kafka.api.KafkaErrors;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.kafka.data.ShareSession.Held;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import dev.almadia.v1.WriteOutcome;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Turns the acknowledgements of one request into settlements. Event loop only. */
final class ShareSettlements {
  /** The limit of Receive and of Settle. */
  static final int RECORDS_OF_CALL_MAX = 1_000;

  /** By Kafka's type: gap, accept, release, reject, and renew if the request announces that. */
  private static final List<SettleAction> ACTIONS =
      List.of(
          SettleAction.SETTLE_ACTION_ACCEPT,
          SettleAction.SETTLE_ACTION_ACCEPT,
          SettleAction.SETTLE_ACTION_RELEASE,
          SettleAction.SETTLE_ACTION_REJECT,
          SettleAction.SETTLE_ACTION_RENEW);

  private static final ApiError NOT_HELD =
      new ApiError(
          Errors.INVALID_RECORD_STATE,
          "This member does not hold one of the records, so none was acknowledged.");
  private static final ApiError NEVER_DELIVERED =
      new ApiError(
          Errors.INVALID_REQUEST,
          "One of the records was never delivered, so none was acknowledged.");
  private static final ApiError RENEW_IS_OFF =
      new ApiError(
          Errors.INVALID_RECORD_STATE, "The group has share.renew.acknowledge.enable=false.");

  private final KafkaQueueCalls queues;
  private final RequestContext context;
  private final ShareSession session;
  private final QueueConfig config;
  private final boolean mayRenew;

  /** A range costs a few bytes on the wire, and a step for each offset. */
  private long offsetsLeft = 2L * ShareSession.LEASES_MAX;

  ShareSettlements(
      KafkaQueueCalls queues,
      RequestContext context,
      ShareSession session,
      QueueConfig config,
      boolean mayRenew) {
    this.queues = queues;
    this.context = context;
    this.session = session;
    this.config = config;
    this.mayRenew = mayRenew;
  }

  /**
   * Settles the records of one partition, also if another broker leads it by now. As in Kafka, all
   * take effect or none: a program may undo its work after an error.
   *
   * @return completes on the event loop, and never fails
   */
  CompletableFuture<ApiError> settle(
      RequestedTopic requested, int partition, List<AcknowledgementBatch> batches) {
    Errors refusal = requested.check(partition);
    if (refusal != Errors.NONE || !admit(batches)) {
      return CompletableFuture.completedFuture(
          refusal != Errors.NONE
              ? new ApiError(refusal)
              : new ApiError(
                  Errors.INVALID_REQUEST,
                  "Acknowledgements must ascend, name held records, and have known types."));
    }
    TopicImage topic = requested.image();
    List<Held> taken = new ArrayList<>();
    List<Held> renewed = new ArrayList<>();
    List<Settlement> settlements = new ArrayList<>();
    long lastMissing = -1;
    for (AcknowledgementBatch batch : batches) {
      List<Byte> types = batch.acknowledgeTypes();
      for (int i = 0; i <= batch.lastOffset() - batch.firstOffset(); i++) {
        Held held =
            session.take(
                new ShareSession.Place(
                    topic.name(), topic.topicId(), partition, batch.firstOffset() + i));
        if (held == null) {
          lastMissing = batch.firstOffset() + i;
          continue;
        }
        SettleAction action = ACTIONS.get(types.get(types.size() == 1 ? 0 : i));
        taken.add(held);
        if (action == SettleAction.SETTLE_ACTION_RENEW) {
          renewed.add(held);
        }
        settlements.add(Settlement.newBuilder().setLease(held.lease()).setAction(action).build());
      }
    }
    CompletableFuture<ApiError> checked =
        renewed.isEmpty() || ShareConfigs.allowsRenew(config)
            ? checkMissing(topic.name(), partition, lastMissing)
            : CompletableFuture.completedFuture(RENEW_IS_OFF);
    return checked
        .thenCompose(error ->
            error.isFailure() || taken.isEmpty()
                ? CompletableFuture.completedFuture(error)
                : sendAllOrNone(topic.name(), settlements))
        .exceptionally(thrown -> errorOf(Async.errorOf(thrown)))
        .thenApplyAsync(
            error -> {
              session.keep(error.isFailure() ? taken : renewed, config.getLeaseMs());
              return error;
            },
            context.executor());
  }

  /**
   * Judges the last offset that the member does not hold; -1 if it holds all. Kafka ignores those
   * before the group's start offset, so a client may repeat an accept.
   */
  private CompletableFuture<ApiError> checkMissing(String topic, int partition, long offset) {
    if (offset < 0) {
      return CompletableFuture.completedFuture(ApiError.NONE);
    }
    return queues
        .report(session.group(), topic, partition, context.call().in(Context.ROOT))
        .thenApply(queue -> {
          long startOffset = QueueSums.backlogOffset(queue);
          if (offset < startOffset) {
            return ApiError.NONE;
          }
          boolean hasOpen = startOffset < queue.getNextOffset();
          return hasOpen && offset >= queue.getNextOffset() ? NEVER_DELIVERED : NOT_HELD;
        });
  }

  /** Outlasts the connection, but not the caller's rights. */
  private CompletableFuture<ApiError> sendAllOrNone(String topic, List<Settlement> all) {
    var request =
        SettleRequest.newBuilder().setGroup(session.group()).setTopic(topic).addAllSettlements(all);
    return queues
        .settleAllOrNone(request.build(), context.call().in(context.call().context().fork()))
        .thenApply(answer ->
            answer.getResultsList().stream()
                .filter(SettleResult::hasFailure)
                .findFirst()
                .map(ShareSettlements::errorOf)
                .orElse(ApiError.NONE));
  }

  private boolean admit(List<AcknowledgementBatch> batches) {
    int knownTypes = ACTIONS.size() - (mayRenew ? 0 : 1);
    long previous = -1;
    for (AcknowledgementBatch batch : batches) {
      long span = batch.lastOffset() - batch.firstOffset();
      List<Byte> types = batch.acknowledgeTypes();
      if (batch.firstOffset() <= previous
          || batch.lastOffset() < batch.firstOffset()
          || span >= offsetsLeft
          || (types.size() != 1 && types.size() != span + 1)
          || types.stream().anyMatch(type -> type < 0 || type >= knownTypes)) {
        return false;
      }
      offsetsLeft -= span + 1;
      previous = batch.lastOffset();
    }
    return true;
  }

  /** Returns leases that the client will not get. If that fails, they expire. */
  void giveBack(String topic, List<LeasedRecord> records) {
    Settlement.Builder back = Settlement.newBuilder().setAction(SettleAction.SETTLE_ACTION_RETURN);
    Async.detach(
        send(
            queues,
            context.call(),
            session.group(),
            topic,
            records.stream().map(record -> back.setLease(record.getLease()).build()).toList()));
  }

  /** Releases the records of an ended session without a back-off. If that fails, they expire. */
  static CompletableFuture<?> release(
      KafkaQueueCalls queues, CallContext call, String group, List<Held> left) {
    Settlement.Builder release =
        Settlement.newBuilder()
            .setAction(SettleAction.SETTLE_ACTION_RELEASE)
            .setDelayMs(0)
            .setReason("the share consumer closed or lost its connection");
    Map<String, List<Settlement>> byTopic = new HashMap<>();
    for (Held held : left) {
      byTopic
          .computeIfAbsent(held.place().topic(), topic -> new ArrayList<>())
          .add(release.setLease(held.lease()).build());
    }
    return Async.all(
        byTopic.entrySet().stream()
            .map(one -> send(queues, call, group, one.getKey(), one.getValue()))
            .toList());
  }

  /** Outlasts the connection, and never fails. */
  private static CompletableFuture<?> send(
      KafkaQueueCalls queues, CallContext call, String group, String topic, List<Settlement> all) {
    List<CompletableFuture<SettleResponse>> calls = new ArrayList<>();
    for (List<Settlement> some : Lists.partition(all, RECORDS_OF_CALL_MAX)) {
      var request = SettleRequest.newBuilder().setGroup(group).setTopic(topic);
      calls.add(queues.settle(request.addAllSettlements(some).build(), call.in(Context.ROOT)));
    }
    return Async.all(calls).exceptionally(thrown -> List.of());
  }

  /** A refusal after a lost answer does not prove that the first try had no effect. */
  private static ApiError errorOf(SettleResult result) {
    ApiError error = errorOf(Failures.errorOf(result.getFailure()));
    return result.getOutcome() == WriteOutcome.WRITE_OUTCOME_UNKNOWN
        ? new ApiError(Errors.REQUEST_TIMED_OUT, error.message())
        : error;
  }

  /** The client would give up after NOT_LEADER_OR_FOLLOWER, although this broker forwards. */
  private static ApiError errorOf(BrokerError error) {
    Errors code =
        switch (KafkaErrors.of(error)) {
          case INVALID_RECORD_STATE, GROUP_ID_NOT_FOUND, UNKNOWN_TOPIC_OR_PARTITION ->
              Errors.INVALID_RECORD_STATE;
          case NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT, KAFKA_STORAGE_ERROR ->
              Errors.REQUEST_TIMED_OUT;
          default -> Errors.UNKNOWN_SERVER_ERROR;
        };
    return new ApiError(code, Failures.oneLine(error.message()));
  }
}
