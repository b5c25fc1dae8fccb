// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.raft.link.Lane;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.link.PeerLinks;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects silent brokers. Any thread; the timer thread calls {@link #turn}.
 *
 * <p>Connections to a partitioned or frozen broker stay open for many seconds, and calls to it wait
 * as long. Raft notices after an election timeout, but only in a Raft group that is awake. Here
 * every batch on a link counts as a heartbeat, and an idle broker sends empty batches. Silence is
 * therefore meaningful between any two brokers.
 *
 * <p>Silence is counted in turns, not in time. A process that was paused itself has missed the
 * turns too, and suspects no peer.
 *
 * <p>Example: broker 1 is separated from 2 and 3. It is cut off, and at once fails calls that need
 * another broker. Brokers 2 and 3 cancel their calls to 1 and send them to the next leader.
 */
public final class PeerFailureDetector {
  private static final Logger LOG = LoggerFactory.getLogger(PeerFailureDetector.class);

  /** Idle turns after which an empty batch is sent. */
  private static final int QUIET_TURNS = 2;

  /** A lower bound, because a busy machine pauses however short the election timeout is. */
  private static final int SILENT_TURNS_MIN = 10;

  private final int silentTurnsMax;
  private final Listener listener;
  private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();
  // Written by the timer thread, read by any.
  private volatile boolean cutOff;

  /** Hears on the timer thread that a broker fell silent, or responds again. */
  public interface Listener {
    void changed(int brokerId, boolean isSilent);
  }

  /** Tracks another broker. The timer thread runs its turns. */
  private static final class Peer {
    // Set by whoever hears or sends, taken back by the timer thread. A lost update costs one turn.
    private volatile boolean heard;
    private volatile boolean spoken;
    private int silentTurns;
    private int quietTurns;
    // Written by the timer thread, read by any.
    private volatile boolean silent;
  }

  /**
   * Creates a detector that suspects no peer yet.
   *
   * @param silentTurnsMax turns without a message after which a broker is silent
   */
  public PeerFailureDetector(int silentTurnsMax, Listener listener) {
    this.silentTurnsMax = Math.max(SILENT_TURNS_MIN, silentTurnsMax);
    this.listener = listener;
  }

  /** The links for Raft, whose messages are signs of life. */
  public PeerLinks through(PeerLinks links) {
    return (toBroker, lane, batch) -> {
      boolean isSent = links.send(toBroker, lane, batch);
      Peer peer = peers.get(toBroker);
      if (isSent && peer != null && !peer.spoken) {
        peer.spoken = true;
      }
      return isSent;
    };
  }

  /** Records a message from a broker. */
  public void heard(int brokerId) {
    Peer peer = peers.get(brokerId);
    if (peer != null && !peer.heard) {
      peer.heard = true;
    }
  }

  /**
   * Checks which peers were heard since the last turn, and sends keep-alives where Raft sent
   * nothing. Call it regularly.
   *
   * @param others the other brokers of the cluster
   */
  public void turn(Collection<Integer> others, PeerNetwork links) {
    peers.keySet().retainAll(others);
    int silent = 0;
    for (int brokerId : others) {
      Peer peer = peers.computeIfAbsent(brokerId, id -> new Peer());
      speak(brokerId, peer, links);
      listen(brokerId, peer);
      silent += peer.silent ? 1 : 0;
    }
    // Those who are silent here may be a majority among themselves, and serve.
    cutOff = silent > (others.size() + 1) / 2;
  }

  private static void speak(int brokerId, Peer peer, PeerNetwork links) {
    peer.quietTurns = peer.spoken ? 0 : peer.quietTurns + 1;
    peer.spoken = false;
    if (peer.quietTurns >= QUIET_TURNS && links.isConnected(brokerId)) {
      peer.spoken = links.send(brokerId, Lane.CONTROL, PeerBatch.EMPTY);
    }
  }

  private void listen(int brokerId, Peer peer) {
    if (peer.heard) {
      peer.heard = false;
      peer.silentTurns = 0;
      if (peer.silent) {
        peer.silent = false;
        LOG.info("broker {} responds again", brokerId);
        listener.changed(brokerId, false);
      }
    } else if (!peer.silent && ++peer.silentTurns >= silentTurnsMax) {
      peer.silent = true;
      LOG.info("broker {} is silent", brokerId);
      listener.changed(brokerId, true);
    }
  }

  /** Whether a broker is silent. False for brokers outside the cluster. */
  public boolean isSilent(int brokerId) {
    Peer peer = peers.get(brokerId);
    return peer != null && peer.silent;
  }

  /** Whether so many are silent that the others may be a majority without this one. */
  public boolean isCutOff() {
    return cutOff;
  }
}
