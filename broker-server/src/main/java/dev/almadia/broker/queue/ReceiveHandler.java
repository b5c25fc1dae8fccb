// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.topics.QueueChecks;
import dev.almadia.broker.partition.core.queue.JobNotes;
import dev.almadia.broker.partition.read.ResolveOffsetsHandler;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.MemoryGate;
import dev.almadia.broker.transport.grpc.QuotaGate;
import dev.almadia.internal.v1.CallLaneRequest;
import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves Receive. Any thread; nothing blocks. */
final class ReceiveHandler {
  private static final long TICK_MS = 100;
  private static final int CALLS_MAX = 10_000;
  private static final int WORKER_CHARS_MAX = 100;
  private static final long BYTES_DEFAULT = 1 << 20;

  /** The part of a caller's deadline that is kept for the last look and the answer. */
  private static final long MARGIN_MS = 300;

  /** How long the last look waits for a partition without a leader. */
  private static final long LOOK_MS = 1_000;

  /** Other workers may take what a look has found. */
  private static final int LOOKS_MAX = 3;

  private record Key(String group, long topicId) {}

  private final Leaders leaders;
  private final BrokerContext broker;
  private final LaneCalls calls;
  private final QueueLookup lookup;
  private final SettleHandler settling;
  private final Map<Key, QueueDispatcher> dispatchers = new ConcurrentHashMap<>();
  private final AtomicLong tickets = new AtomicLong();
  private final AtomicInteger running = new AtomicInteger();

  ReceiveHandler(Leaders leaders, LaneCalls calls, QueueLookup lookup, SettleHandler settling) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.calls = calls;
    this.lookup = lookup;
    this.settling = settling;
  }

  CompletableFuture<ReceiveResponse> receive(ReceiveRequest request, CallContext call) {
    return start(
        request,
        call,
        receive -> {
          receive.next();
          return receive.answer;
        });
  }

  CompletableFuture<List<Integer>> awaitWork(ReceiveRequest request, CallContext call) {
    return start(
        request,
        call,
        receive ->
            receive
                .awaitPartition(receive.limits.toBuilder().clearMaxRecords().build())
                .thenApply(partition -> {
                  Set<Integer> ready = new LinkedHashSet<>(List.of(partition));
                  ready.addAll(receive.dispatcher.ready(receive.partitions));
                  ready.remove(QueueDispatcher.NONE);
                  return List.copyOf(ready);
                }));
  }

  private <R> CompletableFuture<R> start(
      ReceiveRequest request, CallContext call, Function<Receive, CompletableFuture<R>> work) {
    Decision<Ok> admitted =
        running.incrementAndGet() > CALLS_MAX
            ? Decision.refuse(Errors.throttled("waiting Receive calls", CALLS_MAX))
            : QueueChecks.check(request);
    return Async.ifAccepted(
            admitted,
            ok ->
                lookup.find(
                    request.getGroup(), request.getTopic(), request.getPartitionsList(), call))
        .thenCompose(queue -> work.apply(new Receive(dispatcherOf(queue), request, call)))
        .whenComplete((answer, thrown) -> running.decrementAndGet());
  }

  private QueueDispatcher dispatcherOf(QueueImage queue) {
    return dispatchers.computeIfAbsent(
        new Key(queue.name(), queue.topic().topicId()),
        key -> {
          QueueDispatcher dispatcher = new QueueDispatcher(leaders, calls, queue);
          tickLater(key, dispatcher);
          return dispatcher;
        });
  }

  private void tickLater(Key key, QueueDispatcher dispatcher) {
    Async.schedule(
        broker,
        () -> {
          if (dispatcher.tick()) {
            tickLater(key, dispatcher);
          } else {
            dispatchers.remove(key);
          }
        },
        TICK_MS);
  }

  /** One call. Its steps follow each other, each on the thread that ended the last. */
  private final class Receive {
    private final CompletableFuture<ReceiveResponse> answer = new CompletableFuture<>();
    private final long ticket = tickets.incrementAndGet();
    private final QueueDispatcher dispatcher;
    private final CallContext call;
    private final Set<Integer> partitions;
    private final ReceiveRequest limits;
    private final Deadline until;

    /** The partitions that the last look found with work, and that this call has not tried. */
    private final Deque<Integer> found = new ArrayDeque<>();

    private int looks;
    private boolean hasTried;
    private @Nullable BrokerError lastError;

    Receive(QueueDispatcher dispatcher, ReceiveRequest request, CallContext call) {
      this.dispatcher = dispatcher;
      this.call = call;
      this.partitions = new TreeSet<>(request.getPartitionsList());
      long bytesMax =
          call.clientBytesMax() > 0
              ? Math.min(call.clientBytesMax(), GrpcServers.SEND_BYTES_MAX)
              : GrpcServers.SEND_BYTES_MAX;
      this.limits =
          ReceiveRequest.newBuilder()
              .setWorker(JobNotes.cut(request.getWorker(), WORKER_CHARS_MAX))
              .setBusy(request.getBusy())
              .setMaxRecords(Math.max(1, request.getMaxRecords()))
              .setMaxBytes(
                  Math.min(
                      Math.min(bytesMax, QuotaGate.readBytesMax(call.context())),
                      request.getMaxBytes() == 0 ? BYTES_DEFAULT : request.getMaxBytes()))
              .build();
      Deadline wanted = broker.deadlineAfter(request.getMaxWaitMs());
      Deadline deadline = call.deadline();
      this.until =
          deadline == null
              ? wanted
              : wanted.minimum(deadline.offset(-MARGIN_MS, TimeUnit.MILLISECONDS));
    }

    CompletableFuture<Integer> awaitPartition(ReceiveRequest request) {
      CompletableFuture<Integer> partition = dispatcher.await(ticket, partitions, request);
      if (partition.isDone()) {
        return partition;
      }
      Context.CancellationListener giveUp = ended -> partition.complete(QueueDispatcher.NONE);
      call.context().addListener(giveUp, Runnable::run);
      return Async.within(
              broker, partition, until.timeRemaining(TimeUnit.MILLISECONDS), QueueDispatcher.NONE)
          .whenComplete((done, thrown) -> call.context().removeListener(giveUp));
    }

    /** Ends the call if it has lost its right. */
    private boolean maybeRefuse() {
      Decision<Ok> rights = CallRights.check(call.context());
      if (rights.isRefused()) {
        fail(rights.error());
      }
      return rights.isRefused();
    }

    void next() {
      if (call.context().isCancelled()) {
        answer.complete(ReceiveResponse.getDefaultInstance());
      } else if (!found.isEmpty()) {
        lease(found.remove());
      } else if (looks > 0 || (hasTried && until.isExpired())) {
        look();
      } else {
        hasTried = true;
        Async.whenDone(awaitPartition(limits), this::lease, this::fail);
      }
    }

    private void lease(int partition) {
      if (partition == QueueDispatcher.NONE) {
        look();
        return;
      }
      if (maybeRefuse()) {
        dispatcher.failed(partition);
        return;
      }
      CallLaneRequest request =
          CallLaneRequest.newBuilder()
              .setLane(dispatcher.queue().lane(partition))
              .setReceive(limits)
              .build();
      // While a call may wait, it tries other partitions rather than wait for this one's leader.
      RetryBudget budget =
          RetryBudget.of(broker, call.deadline(), looks > 0 && lastError == null ? LOOK_MS : 0);
      Async.whenDone(
          calls.call(request, budget, ReceiveHandler::isPassing),
          leased -> {
            dispatcher.heard(partition, leased);
            deliver(leased.getReceived());
          },
          error -> {
            dispatcher.failed(partition);
            lastError = looks > 0 ? error : null;
            Async.schedule(broker, () -> goOnAfter(error), 0);
          });
    }

    /** A damaged batch fails the call only if no other partition has work. */
    private void goOnAfter(BrokerError error) {
      boolean isDamage = error.reason() == ErrorReason.ERROR_REASON_DATA_CORRUPTION;
      if (isDamage && looks == 0) {
        look();
      } else if (isDamage || isPassing(error)) {
        next();
      } else {
        fail(error);
      }
    }

    private void deliver(ReceiveResponse leased) {
      if (leased.getEmptyReason() == QueueEmptyReason.QUEUE_EMPTY_REASON_LAST_DELIVERY) {
        answer.complete(leased);
      } else if (leased.getRecordsCount() + leased.getLossesCount() == 0) {
        next();
      } else if (maybeRefuse() || call.context().isCancelled()) {
        settling.giveBack(dispatcher.queue(), leased);
        answer.complete(ReceiveResponse.getDefaultInstance());
      } else if (!MemoryGate.tryReserve(call.context(), leased)) {
        settling.giveBack(dispatcher.queue(), leased);
        fail(broker.memory().throttled(Bound.RESPONSES, call.caller().principal()));
      } else {
        answer.complete(leased);
      }
    }

    /**
     * Asks each partition before the call ends empty, because the answer of a watch may be on its
     * way.
     */
    private void look() {
      QueueImage queue = dispatcher.queue();
      if (QueueImage.find(broker.image(), queue.name(), queue.lane(0).getRaftGroupId()) == null) {
        fail(lookup.notFound(queue.name(), queue.topic().name()));
      } else if (lastError != null) {
        fail(lastError);
      } else if (broker.isShuttingDown() || call.context().isCancelled() || ++looks > LOOKS_MAX) {
        answer.complete(waiting());
      } else {
        List<Integer> asked =
            ResolveOffsetsHandler.partitions(queue.topic(), List.copyOf(partitions));
        Async.whenDone(
            calls.report(asked.stream().map(queue::lane).toList(), false, call, LOOK_MS),
            reports -> looked(asked, reports),
            this::fail);
      }
    }

    private void looked(List<Integer> asked, List<Decision<CallLaneResponse>> reports) {
      ReceiveResponse why = ReceiveResponse.getDefaultInstance();
      boolean hasSeenLast = false;
      for (int i = 0; i < asked.size(); i++) {
        Decision<CallLaneResponse> report = reports.get(i);
        ReceiveResponse told = report.isRefused() ? waiting() : report.value().getReceived();
        why = told.getEmptyReasonValue() > why.getEmptyReasonValue() ? told : why;
        CallLaneResponse lane =
            report.isRefused() ? CallLaneResponse.getDefaultInstance() : report.value();
        // Only the first partition with isolated jobs lets a busy worker drain.
        if (QueueDispatcher.isDrawn(limits, lane) && !(limits.getBusy() && hasSeenLast)) {
          found.addFirst(asked.get(i));
        } else if (lane.getAvailable() > lane.getLastDeliveries()) {
          found.add(asked.get(i));
        }
        hasSeenLast |= lane.getLastDeliveries() > 0;
      }
      if (!found.isEmpty()) {
        next();
      } else if (reports.stream().allMatch(Decision::isRefused)) {
        fail(reports.get(0).error());
      } else {
        answer.complete(why.getEmptyReasonValue() == 0 ? waiting() : why);
      }
    }

    private void fail(BrokerError error) {
      answer.completeExceptionally(new BrokerException(error));
    }
  }

  private static ReceiveResponse waiting() {
    return ReceiveResponse.newBuilder()
        .setEmptyReason(QueueEmptyReason.QUEUE_EMPTY_REASON_WAITING)
        .build();
  }

  /** Whether a failover explains the error. */
  private static boolean isPassing(BrokerError error) {
    return Retryable.isForRepeatable(error)
        && !Retryable.isOfObjectStore(error)
        && !Retryable.isOverload(error);
  }
}
