// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.repair;

import dev.almadia.broker.partition.core.repair.Suspects;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.raft.store.StoreException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the {@link Suspects} on the disk. Timer thread only; the note thread writes. */
final class SuspectsNote {
  private static final Logger LOG = LoggerFactory.getLogger(SuspectsNote.class);
  private static final String NAME = "damage";
  private static final long PAUSE_MS = 1_000;
  private static final long RETRY_MS = 30_000;

  private final BrokerContext broker;
  private final BrokerIdentity identity;
  private final Executor thread;
  private Suspects saved = Suspects.NONE;

  /** Whether a write is under way, or the pause after it. */
  private boolean isBusy;

  SuspectsNote(BrokerContext broker, BrokerIdentity identity, Executor thread) {
    this.broker = broker;
    this.identity = identity;
    this.thread = thread;
  }

  /** Blocks, so only the start calls it. */
  Suspects read() {
    try {
      byte[] note = identity.note(NAME);
      Suspects read = note == null ? Suspects.NONE : Suspects.decode(note);
      if (read == null) {
        LOG.warn("ignoring the damaged note file '{}'", NAME);
      } else {
        saved = read;
      }
    } catch (StoreException e) {
      LOG.warn("ignoring the note file '{}': {}", NAME, e.getMessage());
    }
    return saved;
  }

  /** Stores the known damage, if it has changed. */
  void update() {
    if (isBusy) {
      return;
    }
    Suspects now =
        new Suspects(
            broker.raft().withDamage().stream()
                .flatMap(raftGroupId -> broker.raft().damage(raftGroupId).stream())
                .limit(Suspects.RANGES_MAX)
                .toList());
    if (now.equals(saved)) {
      return;
    }
    isBusy = true;
    try {
      thread.execute(() -> write(now));
    } catch (RejectedExecutionException e) {
      isBusy = false;
    }
  }

  private void write(Suspects suspects) {
    try {
      identity.keepNote(NAME, suspects.encode());
      Async.schedule(
          broker,
          () -> {
            saved = suspects;
            isBusy = false;
          },
          PAUSE_MS);
    } catch (StoreException e) {
      LOG.warn("the list of damaged entries is not saved yet: {}", e.getMessage());
      Async.schedule(broker, () -> isBusy = false, RETRY_MS);
    }
  }
}
