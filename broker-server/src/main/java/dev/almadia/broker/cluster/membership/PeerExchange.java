// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.core.DiskRollbackDetector;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.peer.HelloExtension;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.GetBrokerStatusRequest;
import dev.almadia.internal.v1.PeerHello;
import dev.almadia.raft.link.Lane;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.link.PeerLinks;
import dev.almadia.v1.ErrorReason;
import io.grpc.Deadline;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Exchanges clock readings, disk positions and {@link AccessNews} with peers. They travel in the
 * hello, before any Raft message. Each Raft frame then carries the disk position. Any thread; the
 * timer thread calls {@link #turn}.
 */
public final class PeerExchange implements HelloExtension {
  /** Short, because a clock reading is wrong by as much as it is delayed. */
  private static final long CLOCK_CALL_MS = 500;

  private final BrokerClocks clocks;
  private final PeerDiskPositions disks;
  private final Forwarder forwarder;
  private final Deadline.Ticker ticker;
  private final Runnable onPutBack;
  private final AccessNews access = new AccessNews();

  /** By connected peer: the last round of this disk that a turn has sent. Timer thread. */
  private final Map<Integer, Long> toldRounds = new HashMap<>();

  // Set once, by whoever hears of it first, read by any.
  private volatile Decision<Ok> ownDisk = Decision.ok();

  /**
   * Creates the exchange.
   *
   * @param onPutBack called once if this broker's disk was rolled back; must close the links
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
    hello
        .setClockMs(clocks.machineMillis())
        .setDiskRuns(disks.runs())
        .setAccessRevision(access.revision());
  }

  @Override
  public void met(PeerHello hello) {
    access.learn(hello.getAccessRevision());

    if (hello.getDiskRuns().getRunsCount() > 0) {

      disks.remember(
          DiskRollbackDetector.atStart(
              hello.getBrokerId(), hello.getIncarnation(), hello.getDiskRuns()));
    }
    if (hello.getClockMs() == 0) {
      askClock(hello.getBrokerId());
    } else {
      clocks.heard(hello.getBrokerId(), hello.getClockMs());
    }
  }

  @Override
  public Decision<Ok> check(PeerHello hello) {
    Decision<Ok> own = ownDisk;
    if (own.isRefused()) {
      return own;
    }
    int brokerId = hello.getBrokerId();
    long round = disks.forgottenRound(brokerId, hello.getIncarnation(), hello.getDiskRuns());
    return round == 0 ? Decision.ok() : Decision.refuse(ClusterErrors.dataPutBack(brokerId, round));
  }

  @Override
  public void refused(BrokerError refusal) {
    String self = String.valueOf(disks.brokerId());
    if (refusal.reason() == ErrorReason.ERROR_REASON_DATA_PUT_BACK
        && self.equals(refusal.metadata().get("broker_id"))
        && !ownDisk.isRefused()) {
      ownDisk = Decision.refuse(refusal);
      // Peers without the later position may already have accepted this broker.
      onPutBack.run();
    }
  }

  /** What the brokers have told each other about permissions. */
  public AccessNews access() {
    return access;
  }

  /** Refuses if a peer has reported that this broker's disk was rolled back. */
  public Decision<Ok> checkOwnDisk() {
    return ownDisk;
  }

  /**
   * Polls clocks whose readings are stale, and stores the peers' disk positions. It also sends this
   * disk's position, for peers that get no Raft messages.
   *
   * @param links add the position to each batch
   */
  public void turn(Set<Integer> connected, PeerLinks links) {
    clocks.turn(connected).forEach(this::askClock);
    disks.save();
    toldRounds.keySet().retainAll(connected);
    long round = disks.synced().round();
    for (int brokerId : connected) {
      if (toldRounds.getOrDefault(brokerId, 0L) < round
          && links.send(brokerId, Lane.CONTROL, PeerBatch.EMPTY)) {
        toldRounds.put(brokerId, round);
      }
    }
  }

  private void askClock(int brokerId) {
    Async.detach(
        forwarder
            .unary(
                Forwarder.Destination.of(brokerId),
                BrokerServiceGrpc.getGetBrokerStatusMethod(),
                GetBrokerStatusRequest.getDefaultInstance(),
                Forwarder.Effect.READ,
                Deadline.after(CLOCK_CALL_MS, TimeUnit.MILLISECONDS, ticker))
            .thenAccept(answer -> clocks.heard(brokerId, answer.getClockMs())));
  }
}
