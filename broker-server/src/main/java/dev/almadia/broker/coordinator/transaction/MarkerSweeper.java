// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.ReleasedPart;
import dev.almadia.internal.v1.TransactionStatus;
import dev.almadia.v1.TransactionState;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the Kafka transactions whose marker will never come. Power loss on a buffered topic can lose
 * a marker, and an unsafe recovery can lose a decision. It acts only on the coordinator's word.
 */
final class MarkerSweeper implements TransactionSweeper.Kind<OpenKafkaTransaction> {
  private static final Logger LOG = LoggerFactory.getLogger(MarkerSweeper.class);
  private static final long TURN_MS = 2_000;
  private static final int ASKED_MAX = 100;

  private final LocalParticipants participants;

  MarkerSweeper(LocalParticipants participants) {
    this.participants = participants;
  }

  @Override
  public long intervalMs() {
    return TURN_MS;
  }

  @Override
  public int askedMax() {
    return ASKED_MAX;
  }

  @Override
  public boolean hasOpen(long participant) {
    return participants.hasOpenKafka(participant);
  }

  @Override
  public CompletableFuture<List<OpenKafkaTransaction>> readOpen(long participant) {
    return participants.openKafka(participant);
  }

  @Override
  public String idOf(OpenKafkaTransaction open) {
    return open.getId();
  }

  @Override
  public CompletableFuture<?> endIfOver(
      long participant, List<OpenKafkaTransaction> asked, List<TransactionStatus> statuses) {
    List<CompletableFuture<List<ReleasedPart>>> markers = new ArrayList<>();
    for (int i = 0; i < asked.size(); i++) {
      TransactionState state = statuses.get(i).getState();
      if (state != TransactionState.TRANSACTION_STATE_OPEN
          && !statuses.get(i).getPendingList().contains(participant)) {
        if (state == TransactionState.TRANSACTION_STATE_FORGOTTEN) {
          LOG.warn(
              "The coordinator does not know Kafka transaction {}; Raft group {} aborts it",
              asked.get(i).getId(),
              participant);
        }
        markers.add(
            participants.end(
                participant,
                asked.get(i),
                state == TransactionState.TRANSACTION_STATE_COMMITTED
                    || state == TransactionState.TRANSACTION_STATE_RELEASED));
      }
    }
    return Async.all(markers);
  }
}
