// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.partition.core.producer.StreamNumbering;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.GoAwayNotifier;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.QuotaGate;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.OpaqueProduceStreamBatch;
import dev.almadia.internal.v1.OpaqueProduceStreamOpen;
import dev.almadia.internal.v1.OpaqueProduceStreamRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GoingAway;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceStreamResponse;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves one ProduceStream. Batches are checked on the event loop, or on the read pool if that is
 * slow. Everything else runs in the stream's synchronization context, one step at a time on the
 * calling thread.
 *
 * <p>The session requests a message only while the window is open and the client reads its acks;
 * gRPC holds back the rest. Acks are sent in batch order. The first failed batch ends the stream,
 * after the acks of all earlier ones. Unsent parts of later batches are dropped, so that few
 * records follow a gap.
 *
 * <p>{@link StreamInbox} hands over the batches of a bundle one by one, like messages, and {@link
 * StreamAcks} gathers their acks. Each tick sends the acks that still wait for their bundle.
 */
public final class ProduceStreamSession implements StreamObserver<OpaqueProduceStreamRequest> {
  private final BrokerContext broker;
  private final PartitionAppender appender;
  private final ProduceStreamOpener opener;
  private final StreamRouting routing;
  private final ByteBudget budget;
  private final Object account;
  private final StreamWindow window;
  private final DataLimits limits;
  private final CallContext call;
  private final ServerCallStreamObserver<ProduceStreamResponse> out;
  private final SynchronizationContext sync =
      new SynchronizationContext((thread, thrown) -> onDefect(thrown));

  // Set before the first batch is asked for, read by the event loop that brings it.
  private volatile ProduceStreamOpener.@Nullable Opened opened;

  /** Whether the open message has arrived; a second one is an error. */
  private boolean openReceived;

  /** One queue for each partition that the stream has written to. */
  private final Map<Integer, ProduceLane> lanes = new TreeMap<>();

  /** Unacknowledged batches, in arrival order. */
  private final Deque<StreamBatch> pending = new ArrayDeque<>();

  private final StreamInbox inbox;
  private final StreamAcks acks = new StreamAcks(this::send);

  /** Arrival number of the next batch, from 0. */
  private long nextOrder;

  /** Arrival number of the first failed batch; Long.MAX_VALUE if none has failed. */
  private long failedFrom = Long.MAX_VALUE;

  /** The client's last batch id; the next one must be higher. */
  private long lastBatchId = Long.MIN_VALUE;

  /** Bytes of the pending batches, as received. */
  private long unackedBytes;

  /** Whether the next message must be requested as soon as the window allows. */
  private boolean owesRequest;

  /** Whether a message is being opened, checked, or waits for the budget. */
  private boolean taking;

  /** The waiting request for budget; null if there is none. */
  private ByteBudget.@Nullable Turn turn;

  /** The topic's growth count at the last batch; used by the event loop that brings batches. */
  private int routedGrowthCount;

  /** The growth count that the client has heard of. */
  private int announcedGrowthCount;

  /** Routes the first batch after a growth, once no batch is pending; null if none waits. */
  private @Nullable Runnable afterDrain;

  /** Whether the client has finished sending. */
  private boolean halfClosed;

  private final GoAwayNotifier goAway;
  // Written in the synchronization context; the ticker reads it to forget the session.
  private volatile boolean ended;

  public ProduceStreamSession(
      BrokerContext broker,
      ProduceStreamContext streaming,
      DataLimits limits,
      CallContext call,
      ServerCallStreamObserver<ProduceStreamResponse> out) {
    this.broker = broker;
    this.appender = streaming.appender();
    this.opener = streaming.opener();
    this.budget = streaming.budget();
    this.routing = new StreamRouting(streaming, call);
    this.limits = limits;
    this.call = call;
    this.account = ByteBudget.accountKey(call);
    this.window = new StreamWindow(limits, QuotaGate.usageOf(call.context()));
    this.out = out;
    this.inbox = new StreamInbox(() -> out.request(1), step -> Async.schedule(broker, step, 0));
    this.goAway = new GoAwayNotifier(broker);
  }

  public boolean ended() {
    return ended;
  }

  /**
   * Announces new partitions, and that the broker drains or stops. Called a few times per second.
   */
  public void tick() {
    sync.execute(() -> {
      GoingAway message = opened == null || ended ? null : goAway.turn();
      if (message != null) {
        send(ProduceStreamResponse.newBuilder().setGoingAway(message).build());
      }
      if (opened != null && !ended && newestTopic(opened).growthCount() > announcedGrowthCount) {
        announce(opened, ProduceStreamResponse.newBuilder().setWindow(window.current()));
      }
      sendAcks();
      acks.flush();
    });
  }

  /** Requests the first message. Must be called in the gRPC handler. */
  public void begin() {
    out.disableAutoRequest();
    out.setOnCancelHandler(() -> sync.execute(() -> end(null)));
    out.setOnReadyHandler(() -> sync.execute(this::requestWithinWindow));
    out.request(1);
  }

  @Override
  public void onNext(OpaqueProduceStreamRequest request) {
    ProduceStreamOpener.Opened known = opened;
    switch (request.getMessageCase()) {
      case OPEN -> sync.execute(() -> open(request.getOpen()));
      case BATCH, BUNDLE -> {
        if (known == null) {
          String name = request.hasBatch() ? "batch" : "bundle";
          sync.execute(() -> end(Errors.invalid("message", name, "the first must be open")));
        } else if (request.hasBatch()) {
          check(known, request.getBatch());
        } else {
          read(BundleReader.of(request.getBundle(), batch -> check(known, batch)));
        }
      }
      case MESSAGE_NOT_SET ->
          sync.execute(() -> end(Errors.invalid("message", "", "must be open, batch or bundle")));
    }
  }

  private void read(Decision<BundleReader> parsed) {
    if (parsed.isRefused()) {
      sync.execute(() -> end(parsed.error()));
      return;
    }
    sync.execute(() -> inbox.begin(parsed.value()));
    parsed.value().read();
  }

  @Override
  public void onError(Throwable thrown) {
    sync.execute(() -> end(null));
  }

  @Override
  public void onCompleted() {
    sync.execute(() -> {
      halfClosed = true;
      sendAcks();
    });
  }

  private void open(OpaqueProduceStreamOpen request) {
    if (openReceived) {
      end(Errors.invalid("message", "open", "is allowed only as the first message"));
      return;
    }
    openReceived = true;
    taking = true;
    Async.whenDone(
        opener.open(request, call),
        found -> sync.execute(() -> opened(found)),
        error -> sync.execute(() -> end(error)));
  }

  private void opened(ProduceStreamOpener.Opened found) {
    if (ended) {
      return;
    }
    opened = found;
    taking = false;
    announce(
        found,
        ProduceStreamResponse.newBuilder()
            .setOpened(found.answer().toBuilder().setWindow(window.current())));
    out.request(1);
    sendAcks();
  }

  private TopicImage newestTopic(ProduceStreamOpener.Opened known) {
    return broker.image().newest(known.topic());
  }

  private void announce(ProduceStreamOpener.Opened known, ProduceStreamResponse.Builder message) {
    TopicImage topic = newestTopic(known);
    announcedGrowthCount = topic.growthCount();
    send(message.setPartitions(announcedGrowthCount == 0 ? 0 : topic.partitions().size()).build());
  }

  /** Checks a batch against the topic's current limits. */
  private void check(ProduceStreamOpener.Opened known, OpaqueProduceStreamBatch batch) {
    TopicImage present = newestTopic(known);
    // The next batch is requested once this one is admitted; a half-close waits for that too.
    sync.execute(() -> taking = true);
    Runnable route =
        () ->
            routing.route(
                known, present, batch, routed -> sync.execute(() -> take(known, batch, routed)));
    if (present.growthCount() == routedGrowthCount) {
      route.run();
      return;
    }
    // A seal may still refuse a pending batch. Its resend would go to other partitions, and count
    // as a duplicate there if this batch had overtaken it.
    routedGrowthCount = present.growthCount();
    sync.execute(() -> {
      afterDrain = route;
      sendAcks();
    });
  }

  private void take(
      ProduceStreamOpener.Opened known,
      OpaqueProduceStreamBatch sent,
      StreamRouting.Routed routed) {
    TopicImage present = routed.topic();
    Decision<List<BatchParts.Part>> decision = routed.parts();
    taking = false;
    if (isOver()) {
      return;
    }
    long batchId = sent.getBatchId();
    if (batchId <= lastBatchId) {
      refuse(
          batchId,
          Errors.invalid(
              "batch.batch_id", String.valueOf(batchId), "must be above " + lastBatchId));
      return;
    }
    lastBatchId = batchId;
    StreamNumbering numbering = known.numbering();
    Decision<AppendConditions> valid =
        decision
            .then(checked -> StreamRouting.takeSequences(numbering, sent, checked))
            .then(ok -> StreamRouting.conditionsOf(sent, numbering != null, routed));
    if (valid.isRefused()) {
      refuse(batchId, withoutDoubt(valid.error()));
      return;
    }
    List<BatchParts.Part> parts = decision.value();
    StreamBatch batch =
        new StreamBatch(nextOrder++, batchId, BatchParts.bytesOf(sent.getBatch()), parts.size());
    batch.arrival = inbox.arrival();

    List<ProduceLane.Waiting> waiting = new ArrayList<>(parts.size());
    for (BatchParts.Part part : parts) {
      int count = part.batch().count();
      ProducerWrite.Part sequences =
          numbering == null
              ? null
              : part.marked(numbering.part(part.partition(), part.recordIndexes(), count));
      waiting.add(new ProduceLane.Waiting(batch, waiting.size(), part, sequences, valid.value()));
    }
    taking = true;
    if (window.maybeResize(batch.bytes)) {
      send(ProduceStreamResponse.newBuilder().setWindow(window.current()).build());
    }
    // The batch has already arrived, so it waits for the budget. No more are requested.
    turn =
        budget.take(account, batch.bytes, () -> sync.execute(() -> taken(present, batch, waiting)));
  }

  private void taken(TopicImage present, StreamBatch batch, List<ProduceLane.Waiting> parts) {
    turn = null;
    if (isOver()) {
      budget.giveBack(account, batch.bytes);
      return;
    }
    taking = false;
    batch.takenNanos = broker.nanoTime();
    pending.add(batch);
    unackedBytes += batch.bytes;
    for (ProduceLane.Waiting part : parts) {
      int partition = part.part().partition();
      ProduceLane lane = lanes.computeIfAbsent(partition, p -> new ProduceLane());
      lane.add(part);
      writeNext(present, partition, lane);
    }
    owesRequest = true;
    requestWithinWindow();
    sendAcks();
  }

  /**
   * Whether the stream accepts no more batches. A batch requested before a failure can still
   * arrive. Writing it could overtake the failed batch, whose outcome may be unknown.
   */
  private boolean isOver() {
    return ended || failedFrom != Long.MAX_VALUE;
  }

  /** No batch is read after a refused one. Producers must know that to fail only a bad record. */
  private static BrokerError withoutDoubt(BrokerError refusal) {
    return refusal.reason() == ErrorReason.ERROR_REASON_SCHEMA_MISMATCH
        ? refusal.with("later_batches_in_doubt", "")
        : refusal;
  }

  /** Fails the stream after the acks of all earlier batches. */
  private void refuse(long batchId, BrokerError error) {
    StreamBatch refused = new StreamBatch(nextOrder++, batchId, 0, 0);
    refused.holdsBudget = false;
    refused.fail(error);
    pending.add(refused);
    failFrom(refused.order);
    sendAcks();
  }

  private void requestWithinWindow() {
    if (owesRequest
        && !ended
        && failedFrom == Long.MAX_VALUE
        && !goAway.isOver()
        && out.isReady()
        && unackedBytes < limits.streamBytesMax()
        && pending.size() < limits.streamBatchesMax()) {
      owesRequest = false;
      taking |= inbox.hasUnread();
      inbox.requestNext();
    }
  }

  private void writeNext(TopicImage present, int partition, ProduceLane lane) {
    StreamNumbering numbering = numbering();
    boolean mayOverlap = numbering != null && numbering.isConsecutive() && call.hop() == Hop.DIRECT;
    while (!ended && lane.mayStart(mayOverlap)) {
      ProduceLane.Write write = lane.start(present.config().getMaxBatchBytes());
      appender.write(
          new PartitionAppend(
              present,
              partition,
              write.batch(),
              write.conditions(numbering),
              write.parts().get(0).part().callFor(present, call),
              true,
              result -> sync.execute(() -> written(present, partition, write, result))));
    }
  }

  private void written(
      TopicImage present, int partition, ProduceLane.Write write, AppendResult result) {
    ProduceLane lane = lanes.get(partition);
    if (lane == null) {
      throw new IllegalStateException("no lane for partition " + partition);
    }
    for (ProduceLane.Ended due : lane.ended(write, result)) {
      if (due.needsRetry()) {
        lane.putBack(due.write().parts());
        dropFrom(ended ? Long.MIN_VALUE : failedFrom);
      } else {
        written(due.write(), due.result());
      }
    }
    sendAcks();
    writeNext(present, partition, lane);
  }

  private void written(ProduceLane.Write write, AppendResult result) {
    List<List<PartitionResult>> results = AppliedParts.of(result, write.batches());
    int item = 0;
    for (ProduceLane.Waiting waiting : write.parts()) {
      StreamBatch batch = waiting.of();
      if (result instanceof AppendResult.Failed failed) {
        batch.fail(failed.error());
        failFrom(batch.order);
      } else {
        batch.results.set(waiting.item(), waiting.part().inRequest(results.get(item++)));
      }
      partEnded(batch);
    }
  }

  private @Nullable StreamNumbering numbering() {
    ProduceStreamOpener.Opened known = opened;
    return known == null ? null : known.numbering();
  }

  private void failFrom(long order) {
    if (order >= failedFrom) {
      return;
    }
    failedFrom = order;
    dropFrom(order);
  }

  private void dropFrom(long order) {
    for (ProduceLane lane : lanes.values()) {
      for (ProduceLane.Waiting dropped : lane.dropFrom(order)) {
        partEnded(dropped.of());
      }
    }
  }

  private void partEnded(StreamBatch batch) {
    batch.partsPending--;
    if (ended && batch.partsPending == 0) {
      release(batch);
    }
  }

  private void release(StreamBatch batch) {
    if (batch.holdsBudget) {
      batch.holdsBudget = false;
      long tookNanos = broker.nanoTime() - batch.takenNanos;
      long restMs =
          TimeUnit.NANOSECONDS.toMillis(budget.restNanos(account, batch.bytes, tookNanos));
      if (restMs == 0) {
        budget.giveBack(account, batch.bytes);
      } else {
        Async.schedule(broker, () -> budget.giveBack(account, batch.bytes), restMs);
      }
    }
  }

  /** Sends what can be sent in order: acks, then the failure or the end. */
  private void sendAcks() {
    while (!ended && !pending.isEmpty() && pending.element().partsPending == 0) {
      if (pending.element().isEvicted() && pending.stream().anyMatch(one -> one.partsPending > 0)) {
        break; // The error tells which of the later batches were written.
      }
      StreamBatch first = pending.remove();
      unackedBytes -= first.holdsBudget ? first.bytes : 0;
      release(first);
      BrokerError error = first.streamError(pending, numbering() != null);
      if (error != null) {
        end(error);
        return;
      }
      broker.measurements().latencies().produce().record(broker.nanoTime() - first.takenNanos);
      acks.add(first.batchId, first.results, first.arrival);
    }
    requestWithinWindow();
    if (afterDrain != null && !isOver() && pending.isEmpty()) {
      Async.schedule(broker, afterDrain, 0);
      afterDrain = null;
    }
    if (!ended && halfClosed && !taking && !inbox.hasUnread() && pending.isEmpty()) {
      ended = true;
      Answers.quietly(out::onCompleted);
    }
    // Not before the last answer, unless the broker is gone first.
    if (goAway.isOver() && !taking && pending.isEmpty()) {
      end(Errors.stopping(broker.brokerId()));
    }
  }

  private void send(ProduceStreamResponse response) {
    Answers.quietly(() -> out.onNext(response));
  }

  /** Ends the stream, with a status unless the client is gone. */
  private void end(@Nullable BrokerError error) {
    if (ended) {
      return;
    }
    ended = true;
    if (turn != null) {
      budget.giveUp(turn);
      turn = null;
    }
    dropFrom(Long.MIN_VALUE);
    for (StreamBatch batch : pending) {
      if (batch.partsPending == 0) {
        release(batch);
      }
    }
    pending.clear();
    acks.flush();
    if (error != null) {
      Answers.quietly(() -> out.onError(Statuses.toException(error)));
    }
  }

  private void onDefect(Throwable thrown) {
    BrokerError error = Defects.current().internalError("a produce stream", thrown);
    sync.execute(() -> end(error.with("broker_id", broker.brokerId())));
  }
}
