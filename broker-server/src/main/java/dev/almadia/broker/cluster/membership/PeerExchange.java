// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.core.DiskRollbackDetector;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.peer.PeerNotes;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.DiskPosition;
import dev.almadia.internal.v1.GetBrokerStatusRequest;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.internal.v1.RememberDiskRequest;
import dev.almadia.v1.ErrorReason;
import io.grpc.Deadline;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What brokers tell each other beside their work: what their clocks show, and how far their disks
 * are. Both in the hello, before any message of Raft, and then about once a second as far as there
 * is news. Any thread; {@link #turn} is for the timer thread.
 */
public final class PeerExchange implements PeerNotes {
  /** A clock that is told late is told wrongly by as much. */
  private static final long CLOCK_CALL_MS = 500;

  private static final long DISK_CALL_MS = 3000;

  private final BrokerClocks clocks;
  private final PeerDiskPositions disks;
  private final Forwarder forwarder;
  private final Deadline.Ticker ticker;
  private final Runnable onPutBack;

  /** Brokers that can remember how far a disk is. */
  private final Set<Integer> remembering = ConcurrentHashMap.newKeySet();

  /** Brokers that were refused for what their disks have forgotten. */
  private final Set<Integer> putBack = ConcurrentHashMap.newKeySet();

  /** By connected broker: the last round of this one's disk that it remembers. */
  private final Map<Integer, Long> toldRounds = new ConcurrentHashMap<>();

  // Set once, by whoever hears of it first, read by any.
  private volatile @Nullable BrokerError ownProblem;

  /**
   * Has told nothing yet.
   *
   * @param onPutBack hears, once, that this broker's disk was put back, and is to end its links
   */
  public PeerExchange(
      BrokerClocks clocks,
      PeerDiskPositions disks,
      Forwarder forwarder,
      Deadline.Ticker ticker,
      Runnable onPutBack) {
    this.clocks = clocks;
    this.disks = disks;
    this.forwarder = forwarder;
    this.ticker = ticker;
    this.onPutBack = onPutBack;
  }

  @Override
  public void addTo(PeerHello.Builder hello) {
    hello.setClockMs(clocks.machineMillis()).setDiskRuns(disks.runs());
  }

  @Override
  public void met(PeerHello hello) {
    putBack.remove(hello.getBrokerId());
    if (hello.getDiskRuns().getRunsCount() > 0) {
      remembering.add(hello.getBrokerId());
      var unused =
          disks.remember(
              DiskRollbackDetector.atStart(
                  hello.getBrokerId(), hello.getIncarnation(), hello.getDiskRuns()));
    } else {
      remembering.remove(hello.getBrokerId());
    }
    if (hello.getClockMs() == 0) {
      askClock(hello.getBrokerId());
    } else {
      clocks.heard(hello.getBrokerId(), hello.getClockMs());
    }
  }

  @Override
  public @Nullable BrokerError refusalOf(PeerHello hello) {
    BrokerError own = ownProblem;
    if (own != null) {
      return own;
    }
    int brokerId = hello.getBrokerId();
    long round = disks.forgottenRound(brokerId, hello.getIncarnation(), hello.getDiskRuns());
    if (round == 0) {
      return null;
    }
    putBack.add(brokerId);
    return ClusterErrors.dataPutBack(brokerId, round);
  }

  /** Whether a broker was refused because its disk was put back, and has not come with another. */
  public boolean isPutBack(int brokerId) {
    return putBack.contains(brokerId);
  }

  @Override
  public void refused(BrokerError refusal) {
    String self = String.valueOf(disks.position().getBrokerId());
    if (refusal.reason() == ErrorReason.ERROR_REASON_DATA_PUT_BACK
        && self.equals(refusal.metadata().get("broker_id"))
        && ownProblem == null) {
      ownProblem = refusal;
      // Those who remember less have let it in.
      onPutBack.run();
    }
  }

  /**
   * Why this broker is nobody's peer: its disk was put back to an older state, as another one says
   * that remembers more; null if it was not.
   */
  public @Nullable BrokerError ownProblem() {
    return ownProblem;
  }

  /** Tells what is new, and asks for what was heard long ago. */
  public void turn(Set<Integer> connected) {
    clocks.turn(connected).forEach(this::askClock);
    toldRounds.keySet().retainAll(connected);
    DiskPosition position = disks.position();
    for (int brokerId : connected) {
      if (remembering.contains(brokerId)
          && toldRounds.getOrDefault(brokerId, 0L) < position.getSyncedRound()) {
        tell(brokerId, position);
      }
    }
  }

  private void askClock(int brokerId) {
    var unused =
        forwarder
            .unary(
                Forwarder.Destination.of(brokerId),
                BrokerServiceGrpc.getGetBrokerStatusMethod(),
                GetBrokerStatusRequest.getDefaultInstance(),
                Forwarder.Effect.READ,
                Deadline.after(CLOCK_CALL_MS, TimeUnit.MILLISECONDS, ticker))
            .thenAccept(answer -> clocks.heard(brokerId, answer.getClockMs()));
  }

  private void tell(int brokerId, DiskPosition position) {
    var unused =
        forwarder
            .unary(
                Forwarder.Destination.of(brokerId),
                BrokerServiceGrpc.getRememberDiskMethod(),
                RememberDiskRequest.newBuilder().setPosition(position).build(),
                Forwarder.Effect.READ,
                Deadline.after(DISK_CALL_MS, TimeUnit.MILLISECONDS, ticker))
            .thenAccept(answer -> toldRounds.merge(brokerId, position.getSyncedRound(), Math::max));
  }
}
