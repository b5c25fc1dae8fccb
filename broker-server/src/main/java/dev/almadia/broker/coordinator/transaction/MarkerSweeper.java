// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReplicaSweep;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.Inquiry;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.ReleasedPart;
import dev.almadia.v1.TransactionState;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the Kafka transactions whose marker will never come. Power loss on a buffered topic can lose
 * a marker, and an unsafe recovery can lose a decision. It acts only on the coordinator's word.
 */
final class MarkerSweeper {
  private static final Logger LOG = LoggerFactory.getLogger(MarkerSweeper.class);
  private static final long TURN_MS = 2_000;
  private static final int ASKED_MAX = 100;

  private final BrokerContext broker;
  private final LocalParticipants participants;
  private final DecisionCalls calls;
  private final ReplicaSweep replicas;
  private List<Long> withOpen = List.of();
  private final Set<Long> sweeping = ConcurrentHashMap.newKeySet();

  /** By participant: the transactions that its last sweep saw. Most end within a turn. */
  private final Map<Long, Set<String>> seen = new ConcurrentHashMap<>();

  MarkerSweeper(BrokerContext broker, LocalParticipants participants, DecisionCalls calls) {
    this.broker = broker;
    this.participants = participants;
    this.calls = calls;
    this.replicas = new ReplicaSweep(broker.raft());
  }

  /** Takes turns until the broker's timers end. */
  void start() {
    Async.schedule(broker, this::turn, TURN_MS);
  }

  private void turn() {
    start();
    withOpen = participants.withKafka(replicas.nextLed(withOpen));
    seen.keySet().retainAll(new HashSet<>(withOpen));
    for (long participant : withOpen) {
      if (sweeping.add(participant)) {
        Async.whenDone(
            participants.openKafka(participant).thenCompose(all -> sweep(participant, all)),
            (done, thrown) -> sweeping.remove(participant));
      }
    }
  }

  private CompletableFuture<?> sweep(long participant, List<OpenKafkaTransaction> all) {
    Set<String> before = seen.getOrDefault(participant, Set.of());
    seen.put(
        participant, all.stream().map(OpenKafkaTransaction::getId).collect(Collectors.toSet()));
    List<CompletableFuture<List<List<ReleasedPart>>>> asked = new ArrayList<>();
    all.stream()
        .filter(open -> before.contains(open.getId()))
        .collect(
            Collectors.groupingBy(
                open -> TransactionId.of(open.getId()).log(), TreeMap::new, Collectors.toList()))
        .forEach(
            (log, its) ->
                Lists.partition(its, ASKED_MAX)
                    .forEach(some -> asked.add(endIfOver(participant, log, some))));
    return Async.all(asked);
  }

  private CompletableFuture<List<List<ReleasedPart>>> endIfOver(
      long participant, long log, List<OpenKafkaTransaction> open) {
    Inquiry.Builder inquiry =
        Inquiry.newBuilder().addAllIds(open.stream().map(OpenKafkaTransaction::getId).toList());
    return calls
        .decide(
            DecideRequest.newBuilder().setLog(log).setInquiry(inquiry).build(),
            CallContext.detached(Caller.SYSTEM, Context.ROOT))
        .thenCompose(
            answer -> {
              List<CompletableFuture<List<ReleasedPart>>> markers = new ArrayList<>();
              for (int i = 0; i < open.size(); i++) {
                TransactionState state = answer.getStatuses(i).getState();
                if (state != TransactionState.TRANSACTION_STATE_OPEN
                    && !answer.getStatuses(i).getPendingList().contains(participant)) {
                  if (state == TransactionState.TRANSACTION_STATE_FORGOTTEN) {
                    LOG.warn(
                        "The coordinator does not know Kafka transaction {}; Raft group {} aborts it",
                        open.get(i).getId(),
                        participant);
                  }
                  markers.add(
                      participants.end(
                          participant,
                          open.get(i),
                          state == TransactionState.TRANSACTION_STATE_COMMITTED
                              || state == TransactionState.TRANSACTION_STATE_RELEASED));
                }
              }
              return Async.all(markers);
            });
  }
}
