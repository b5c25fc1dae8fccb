// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.raft.core.DiskState;
import dev.almadia.v1.GoingAway;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Notifies one stream when its broker is drained or stalled, and again when it stops. A drained
 * broker keeps serving, for clients that know no other. A stopping broker ends the stream after a
 * grace period. One thread at a time.
 */
public final class GoAwayNotifier {
  private static final int GRACE_MS = 1_000;

  private final BrokerContext broker;
  private boolean saidDrained;
  private boolean saidStopping;
  private long stopsAtNanos;

  /** Creates the notifier for one stream. */
  public GoAwayNotifier(BrokerContext broker) {
    this.broker = broker;
  }

  /** The going_away message to send now; null if none is due. Called a few times a second. */
  public @Nullable GoingAway turn() {
    // A stopping broker is leaving too. Read this first, or a stop could be announced as a drain.
    boolean isLeaving = broker.isLeaving();
    if (broker.isShuttingDown()) {
      if (saidStopping) {
        return null;
      }
      saidStopping = true;
      stopsAtNanos = broker.nanoTime() + TimeUnit.MILLISECONDS.toNanos(GRACE_MS);
      return message(GRACE_MS, "the broker is stopping");
    }
    if (!isLeaving) {
      // It may be drained again.
      saidDrained = false;
      return null;
    }
    if (saidDrained) {
      return null;
    }
    saidDrained = true;
    return message(
        0, isStalled(broker.brokerId()) ? "the broker's disk is stalled" : "the broker is drained");
  }

  private boolean isStalled(int brokerId) {
    return broker.diskStateOf(brokerId) == DiskState.STALLED;
  }

  /** Whether the stream has to end. */
  public boolean isOver() {
    return saidStopping && broker.nanoTime() - stopsAtNanos >= 0;
  }

  private GoingAway message(int graceMillis, String reason) {
    GoingAway.Builder message = GoingAway.newBuilder().setGraceMs(graceMillis).setReason(reason);
    for (BrokerImage other : broker.image().brokers().values()) {
      if (other.brokerId() != broker.brokerId()
          && other.isActive()
          && !isStalled(other.brokerId())
          && broker.isReachable(other.brokerId())) {
        message.addEndpoints(other.endpoint());
      }
    }
    return message.build();
  }
}
