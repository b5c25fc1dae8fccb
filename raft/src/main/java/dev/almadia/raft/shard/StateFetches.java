// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Message;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.StateName;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the large states that resets name, one piece at a time. A replica gets the reset only
 * when its state is complete. Shard thread only.
 *
 * <p>The leader repeats an unanswered reset. That starts a fetch which had to wait, and resumes one
 * whose last call failed.
 */
final class StateFetches {
  /** Bounds the pieces on the way, and the memory of states that are not restored yet. */
  private static final int FETCHES_MAX = 4;

  /** A state that is partly here. */
  private static final class Fetch {
    final StateName name;
    final ByteBuffer state;
    Message.ResetLog reset;
    boolean isWaiting;
    long progressNanos;

    Fetch(Message.ResetLog reset, StateName name, long nowNanos) {
      this.reset = reset;
      this.name = name;
      this.state = ByteBuffer.allocate(name.bytes());
      this.progressNanos = nowNanos;
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(StateFetches.class);

  private final StatePieces.Source source;
  private final ShardMailbox mailbox;
  private final Map<GroupSlot, Fetch> fetches = new LinkedHashMap<>();

  StateFetches(StatePieces.Source source, ShardMailbox mailbox) {
    this.source = source;
    this.mailbox = mailbox;
  }

  /** Starts or resumes the fetch of a state. */
  void want(GroupSlot slot, Message.ResetLog reset, StateName name, long nowNanos) {
    Fetch fetch = fetches.get(slot);
    if (fetch == null && fetches.size() >= FETCHES_MAX) {
      return;
    }
    if (fetch == null || !fetch.name.equals(name)) {
      fetch = new Fetch(reset, name, nowNanos);
      fetches.put(slot, fetch);
    }
    fetch.reset = reset;
    if (!fetch.isWaiting) {
      ask(slot, fetch);
    }
  }

  private void ask(GroupSlot slot, Fetch fetch) {
    fetch.isWaiting = true;
    var _ =
        source
            .read(
                ReplicaId.broker(fetch.reset.from()),
                slot.groupId(),
                fetch.name,
                fetch.state.position())
            .whenComplete((piece, failure) ->
                mailbox.post(shard -> take(slot, fetch, piece, shard.turnNanos())));
  }

  private void take(GroupSlot slot, Fetch fetch, @Nullable ByteBuffer piece, long nowNanos) {
    fetch.isWaiting = false;
    if (fetches.get(slot) != fetch
        || piece == null
        || !piece.hasRemaining()
        || piece.remaining() > fetch.state.remaining()) {
      return;
    }
    fetch.state.put(piece);
    fetch.progressNanos = nowNanos;
    if (fetch.state.hasRemaining()) {
      ask(slot, fetch);
      return;
    }
    fetches.remove(slot);
    Checkpoint checkpoint = new Checkpoint(fetch.name.id(), fetch.state.array());
    if (StateName.of(checkpoint).equals(fetch.name)) {
      slot.receiveFetched(fetch.reset.with(checkpoint));
    } else {
      LOG.warn(
          "the state of Raft group {} arrived with a wrong checksum, and is fetched again",
          slot.groupId());
    }
  }

  /** Drops fetches that make no progress, so that others get their turn. */
  void expire(long nowNanos) {
    fetches
        .values()
        .removeIf(
            fetch -> !fetch.isWaiting && nowNanos - fetch.progressNanos >= StateOffers.IDLE_NANOS);
  }

  void remove(GroupSlot slot) {
    fetches.remove(slot);
  }
}
