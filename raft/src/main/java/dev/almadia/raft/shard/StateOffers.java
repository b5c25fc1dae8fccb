// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Message;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.StateName;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Adds a leader's state to its resets. A large state is kept for a while and only named in the
 * reset, so that followers can fetch it in pieces. Shard thread only.
 *
 * <p>A state is of no use once the log starts after it. Such trims therefore wait while a follower
 * reads the state; otherwise a busy log would overtake every copy.
 */
final class StateOffers {
  /** A state that was neither offered nor read for so long is dropped. */
  static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The longest that one state delays trims. */
  static final long HOLD_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

  /** A large state, as it was when a follower first needed it in this term. */
  private static final class Offer {
    final long term;
    final Checkpoint checkpoint;
    final StateName name;
    final long madeNanos;
    long usedNanos;
    long readNanos;

    Offer(long term, Checkpoint checkpoint, long nowNanos) {
      this.term = term;
      this.checkpoint = checkpoint;
      this.name = StateName.of(checkpoint);
      this.madeNanos = nowNanos;
      this.readNanos = nowNanos - IDLE_NANOS;
    }
  }

  private final StatePieces pieces;
  private final Map<Long, Offer> offers = new HashMap<>();

  StateOffers(StatePieces pieces) {
    this.pieces = pieces;
  }

  /** The reset with the state or its name. */
  Message.ResetLog complete(long groupId, Message.ResetLog reset, Applier state, long nowNanos) {
    Offer offer = offers.get(groupId);
    if (offer == null
        || offer.term != reset.term()
        || offer.checkpoint.index() < state.checkpointIndexMin(reset.start().index())) {
      Checkpoint checkpoint = state.checkpoint();
      if (checkpoint.state().length <= pieces.pieceBytes()) {
        offers.remove(groupId);
        return reset.with(checkpoint);
      }
      offer = new Offer(reset.term(), checkpoint, nowNanos);
      offers.put(groupId, offer);
    }
    offer.usedNanos = nowNanos;
    return reset.naming(offer.name);
  }

  /** See {@link RaftGroups#readState}. */
  ByteBuffer read(long groupId, StateName name, int position, long nowNanos) {
    Offer offer = offers.get(groupId);
    if (offer == null || !offer.name.equals(name) || position < 0 || position > name.bytes()) {
      return ByteBuffer.allocate(0);
    }
    offer.usedNanos = nowNanos;
    offer.readNanos = nowNanos;
    int bytes = Math.min(pieces.pieceBytes(), name.bytes() - position);
    return ByteBuffer.wrap(offer.checkpoint.state(), position, bytes);
  }

  /** Whether a trim up to this index must wait. */
  boolean holdsBack(long groupId, long index, long nowNanos) {
    Offer offer = offers.get(groupId);
    return offer != null
        && index > offer.checkpoint.index()
        && nowNanos - offer.readNanos < IDLE_NANOS
        && nowNanos - offer.madeNanos < HOLD_NANOS_MAX;
  }

  void expire(long nowNanos) {
    offers.values().removeIf(offer -> nowNanos - offer.usedNanos >= IDLE_NANOS);
  }

  void remove(long groupId) {
    offers.remove(groupId);
  }
}
