// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What brokers tell each other about permissions: the newest revision at which security was
 * enforced. A broker passes on what it was told, so the news also reaches the peers of a broker
 * that is behind. Any thread.
 */
public final class AccessNews {
  private final AtomicLong revision = new AtomicLong();
  private final AtomicBoolean hasHeardPeer = new AtomicBoolean();

  /** The newest revision that is known here; 0 for none. */
  public long revision() {
    return revision.get();
  }

  /** Notes a revision that some broker has applied, and that is therefore committed. */
  public void learn(long applied) {
    if (applied > revision.get()) {
      revision.accumulateAndGet(applied, Math::max);
    }
  }

  /** Whether a peer was heard since {@link #takeHeard}. */
  public boolean hasHeard() {
    return hasHeardPeer.get();
  }

  /** Notes a message of a peer. Call it after {@link #learn} for that message. */
  public void heard() {
    hasHeardPeer.set(true);
  }

  /** Whether a peer was heard since the last call. Call it before {@link #revision}. */
  boolean takeHeard() {
    return hasHeardPeer.getAndSet(false);
  }
}
