// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.coordinator.core.UndeliveredDecisions;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DeliverRequest;
import dev.almadia.internal.v1.DeliverResponse;
import dev.almadia.internal.v1.DeliveredDecisions;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.ReleasedPart;
import io.grpc.Context;
import io.grpc.SynchronizationContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Brings the decisions of one coordinator to their partitions, for one term of its leader. Any
 * thread may call; the work happens in a synchronization context.
 *
 * <p>One call is under way for each partition. It carries the partition's oldest unconfirmed
 * decisions in order, so decisions that come meanwhile share the next entry. All partitions of a
 * broker share a call. Confirmations go into the coordinator's log a little later; a new leader
 * starts from that log, and partitions recognise what comes twice.
 */
final class ReleaseCourier {
  private static final int RETRY_MS = 50;

  /** Confirmations of this long share one entry. */
  private static final long CONFIRM_MS = 200;

  /** How many first offsets are kept for commits that ask after their release. */
  private static final int OFFSETS_KEPT = 5_000;

  /** The ways out of a courier. */
  interface Calls {
    /** The broker that leads a Raft group; 0 if none is known. */
    int leaderOf(long participant);

    /** Delivers to this broker or another one. */
    CompletableFuture<DeliverResponse> deliver(int brokerId, DeliverRequest request);

    /** Appends confirmations to a coordinator's log. */
    CompletableFuture<GroupResult> confirm(long coordinator, DeliveredDecisions delivered);
  }

  private final BrokerContext broker;
  private final Calls calls;
  private final long coordinator;
  private final long term;
  private final SynchronizationContext sync =
      new SynchronizationContext(
          (thread, thrown) -> Defects.current().reportLost("the release of a transaction", thrown));
  private final UndeliveredDecisions undelivered = new UndeliveredDecisions();

  /** Participants with a call under way, or in the pause after one that failed. */
  private final Set<Long> busy = new HashSet<>();

  /** Each participant's last confirmed decision that the log does not have yet. */
  private final Map<Long, DecisionPart> confirmed = new TreeMap<>();

  private final Map<String, List<CompletableFuture<DecideResponse>>> waiting = new TreeMap<>();
  private final Map<String, List<ReleasedPart>> offsets = new LinkedHashMap<>();
  private int offsetCount;
  private boolean ended;

  // Written in the synchronization context, read by metrics.
  private volatile int undeliveredCount;

  /** For each participant whose calls fail: the monotonic time of the first failure. */
  private final Map<Long, Long> failingSinceNanos = new ConcurrentHashMap<>();

  ReleaseCourier(BrokerContext broker, Calls calls, long coordinator, long term) {
    this.broker = broker;
    this.calls = calls;
    this.coordinator = coordinator;
    this.term = term;
  }

  long term() {
    return term;
  }

  /** The number of committed transactions that wait for a partition. */
  int undeliveredCount() {
    return undeliveredCount;
  }

  /** The longest time for which the calls to one partition have been failing; 0 if none fail. */
  long pendingSeconds() {
    long nowNanos = broker.nanoTime();
    return failingSinceNanos.values().stream()
        .mapToLong(since -> TimeUnit.NANOSECONDS.toSeconds(nowNanos - since))
        .max()
        .orElse(0);
  }

  /** Takes decisions that are committed and applied, in the order of the log. */
  void decided(List<DecisionPart> parts) {
    sync.execute(() -> {
      parts.forEach(undelivered::add);
      send(parts.stream().map(DecisionPart::getParticipant).toList());
    });
  }

  /**
   * Answers when all partitions have released a decision, or with the pending ones after a wait.
   */
  CompletableFuture<DecideResponse> await(String id, long waitMs) {
    CompletableFuture<DecideResponse> answer = new CompletableFuture<>();
    sync.execute(() -> {
      if (ended || waitMs <= 0 || undelivered.pending(id).isEmpty()) {
        answer.complete(progressOf(id));
      } else {
        waiting.computeIfAbsent(id, _ -> new ArrayList<>()).add(answer);
        later(() -> stopWaiting(id, answer), waitMs);
      }
    });
    return answer;
  }

  private void stopWaiting(String id, CompletableFuture<DecideResponse> answer) {
    answer.complete(progressOf(id));
    waiting.computeIfPresent(
        id, (same, all) -> all.removeIf(CompletableFuture::isDone) && all.isEmpty() ? null : all);
  }

  /** Ends with the leadership. Callers that wait hear what is pending, and ask the next leader. */
  void end() {
    sync.execute(() -> {
      ended = true;
      List.copyOf(waiting.keySet()).forEach(this::answer);
    });
  }

  private void answer(String id) {
    List<CompletableFuture<DecideResponse>> answers = waiting.remove(id);
    if (answers != null) {
      answers.forEach(answer -> answer.complete(progressOf(id)));
    }
  }

  private DecideResponse progressOf(String id) {
    return DecideResponse.newBuilder()
        .addAllReleased(offsets.getOrDefault(id, List.of()))
        .addAllPending(undelivered.pending(id))
        .build();
  }

  private void send(Collection<Long> participants) {
    Map<Integer, Map<Long, List<DecisionPart>>> byBroker = new TreeMap<>();
    for (long participant : participants) {
      List<DecisionPart> parts =
          ended || busy.contains(participant) ? List.of() : undelivered.next(participant);
      if (!parts.isEmpty()) {
        busy.add(participant);
        byBroker
            .computeIfAbsent(calls.leaderOf(participant), _ -> new TreeMap<>())
            .put(participant, parts);
      }
    }
    undeliveredCount = undelivered.transactions();
    byBroker.forEach(this::call);
  }

  private void call(int brokerId, Map<Long, List<DecisionPart>> sent) {
    DeliverRequest.Builder request = DeliverRequest.newBuilder();
    sent.values().forEach(request::addAllParts);
    // Outside of the client's call that brought the decision: that call may end first.
    Context.ROOT.run(() ->
        Async.whenDone(
            calls.deliver(brokerId, request.build()),
            (response, thrown) ->
                sync.execute(() ->
                    answered(
                        sent,
                        response == null ? DeliverResponse.getDefaultInstance() : response))));
  }

  private void answered(Map<Long, List<DecisionPart>> sent, DeliverResponse response) {
    response.getReleasedList().forEach(this::keep);
    Set<Long> released = new HashSet<>(response.getConfirmedList());
    List<Long> done = new ArrayList<>();
    List<Long> failed = new ArrayList<>();
    sent.forEach((participant, parts) -> {
      if (released.contains(participant) || broker.image().isDeleted(participant)) {
        confirm(parts);
        done.add(participant);
        failingSinceNanos.remove(participant);
      } else {
        failed.add(participant);
        failingSinceNanos.putIfAbsent(participant, broker.nanoTime());
      }
    });
    resume(done);
    if (!failed.isEmpty()) {
      later(() -> resume(failed), RETRY_MS + broker.random(RETRY_MS));
    }
  }

  private void resume(List<Long> participants) {
    participants.forEach(busy::remove);
    send(participants);
  }

  private void keep(ReleasedPart part) {
    offsets.computeIfAbsent(part.getId(), _ -> new ArrayList<>()).add(part);
    offsetCount++;
    Iterator<List<ReleasedPart>> oldest = offsets.values().iterator();
    while (offsetCount > OFFSETS_KEPT) {
      offsetCount -= oldest.next().size();
      oldest.remove();
    }
  }

  private void confirm(List<DecisionPart> parts) {
    DecisionPart last =
        parts.get(parts.size() - 1).toBuilder()
            .clearId()
            .clearRanges()
            .clearHeld()
            .clearMarker()
            .build();
    undelivered.confirm(last);
    for (DecisionPart part : parts) {
      if (undelivered.pending(part.getId()).isEmpty()) {
        answer(part.getId());
      }
    }
    if (confirmed.isEmpty()) {
      later(this::logConfirmations, CONFIRM_MS);
    }
    confirmed.put(last.getParticipant(), last);
  }

  private void logConfirmations() {
    if (ended) {
      return;
    }
    DeliveredDecisions delivered =
        DeliveredDecisions.newBuilder().addAllUpTo(confirmed.values()).build();
    Async.whenDone(
        calls.confirm(coordinator, delivered),
        (result, thrown) ->
            sync.execute(() -> logged(result == null ? List.of() : delivered.getUpToList())));
  }

  private void logged(List<DecisionPart> upTo) {
    upTo.forEach(part -> confirmed.remove(part.getParticipant(), part));
    if (!confirmed.isEmpty()) {
      later(this::logConfirmations, CONFIRM_MS);
    }
  }

  private void later(Runnable step, long pauseMs) {
    Async.schedule(broker, () -> sync.execute(step), pauseMs);
  }
}
