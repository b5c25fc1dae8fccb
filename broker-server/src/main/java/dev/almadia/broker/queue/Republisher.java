// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.coordinator.transaction.TransactionServices;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.QuotaGate;
import dev.almadia.internal.v1.OpaqueProduceAtomicRequest;
import dev.almadia.v1.AtomicPart;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.RedriveDeadLettersResponse;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicPartition;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Produces the copies in dead letters to the partitions of their originals, as the caller of a
 * redrive. Any thread; nothing blocks.
 */
record Republisher(BrokerContext broker, TransactionServices transactions) {
  /** The frames around a record in its batch. */
  private static final int FRAME_BYTES = 16;

  /** Why a letter's copy must not be produced; empty if it may. */
  Optional<String> obstacle(String group, DeadLetter letter, boolean hasCopy) {
    QueueImage queue = QueueImage.find(broker.image(), group, letter.getTopic());
    if (queue == null || letter.getPartition() >= queue.topic().partitions().size()) {
      return Optional.of("the group no longer has that partition");
    }
    if (TopicCompaction.isOn(queue.topic().config())) {
      return Optional.of("a copy would replace the key's newer value in that compacted topic");
    }
    return hasCopy ? Optional.empty() : Optional.of("it did not fit into its dead letter");
  }

  /** As many of the first copies as one batch of the topic holds, and at least one. */
  RecordSet firstBatch(String name, List<Record> copies) {
    long room = configOf(name).getMaxBatchBytes();
    RecordSet.Builder batch = RecordSet.newBuilder();
    for (Record copy : copies) {
      room -= copy.getSerializedSize() + FRAME_BYTES;
      if (room < 0 && batch.getRecordsCount() > 0) {
        break;
      }
      batch.addRecords(copy);
    }
    return batch.build();
  }

  /** A deleted topic has the defaults here, and refuses the batch later. */
  private TopicConfig configOf(String name) {
    TopicImage topic = broker.image().topic(name);
    return TopicConfigs.withDefaults(
        topic == null ? TopicConfig.getDefaultInstance() : topic.config());
  }

  /** Produces all or none. The caller cannot cancel it, because the marks must follow. */
  CompletableFuture<Ok> produce(TopicPartition target, RecordSet copies, CallContext call) {
    TopicConfig config = configOf(target.getTopic());
    return broker
        .readPool()
        .supply(() -> TopicBatches.of(config, copies))
        .thenCompose(batch -> produce(target, batch, call));
  }

  private CompletableFuture<Ok> produce(
      TopicPartition target, RecordBatch batch, CallContext call) {
    AtomicPart part =
        AtomicPart.newBuilder()
            .setTopic(target.getTopic())
            .setPartition(target.getPartition())
            .setBatch(batch)
            .build();
    CallRights eachTry =
        broker
            .access()
            .follow(
                call.caller(),
                () -> new QueueRights(broker).checkRepublish(call, target.getTopic()));
    Context own = Context.ROOT.withValue(CallRights.KEY, eachTry);
    var request = OpaqueProduceAtomicRequest.newBuilder().addParts(part.toByteString()).build();
    return Async.ifAccepted(
            eachTry.check(),
            ok ->
                CallRights.within(
                    own,
                    () ->
                        transactions.produceAtomic(
                            request, CallContext.detached(call.caller(), own))))
        .thenApply(committed -> Ok.OK);
  }

  /**
   * Applies the quota of writes to a redrive, at the broker that the client is connected to. As a
   * Produce does, it waits until the earlier writes are paid for, and the next one waits for it.
   */
  CompletableFuture<RedriveDeadLettersResponse> paced(
      CallContext call, Supplier<CompletableFuture<RedriveDeadLettersResponse>> redrive) {
    Quotas.Usage usage = QuotaGate.usageOf(call.context());
    if (usage == null) {
      return redrive.get();
    }
    Deadline deadline = call.deadline();
    long waitMsMax =
        deadline == null
            ? QuotaGate.WAIT_MS_MAX
            : Math.min(QuotaGate.WAIT_MS_MAX, deadline.timeRemaining(TimeUnit.MILLISECONDS));
    return Async.ifAccepted(
            usage.checkWait(usage.in, waitMsMax), ok -> Async.pause(broker, usage.in.waitMs()))
        .thenCompose(paid -> redrive.get())
        .thenApply(answer -> {
          usage.in.charge(answer.getRepublishedBytes());
          return answer;
        });
  }
}
