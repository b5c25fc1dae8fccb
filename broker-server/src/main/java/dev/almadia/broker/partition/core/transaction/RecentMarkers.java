// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.KafkaTransactionSender;
import dev.almadia.internal.v1.RecentMarkersState;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The log index of each producer's last marker in one participant. Shard thread only.
 *
 * <p>A participant opens a transaction after its coordinator has confirmed it. The transaction may
 * end while that answer travels, and what is written behind its marker would hang. So an answer
 * counts only if no marker of the producer has come since the question.
 */
public final class RecentMarkers {
  private static final long MARKER_BYTES = 104;

  private Map<Long, Long> indexes = new LinkedHashMap<>();
  private long forgottenIndex;

  public RecentMarkers(RecentMarkersState state) {
    for (int at = 0; at + 1 < state.getMarkersCount(); at += 2) {
      indexes.put(state.getMarkers(at), state.getMarkers(at + 1));
    }
    forgottenIndex = state.getForgottenIndex();
  }

  public void add(long producerId, long index) {
    indexes.remove(producerId);
    indexes.put(producerId, index);
    if (indexes.size() > FrozenLimits.RECENT_MARKERS_MAX) {
      Iterator<Long> oldest = indexes.values().iterator();
      forgottenIndex = oldest.next();
      oldest.remove();
    }
  }

  /**
   * Whether the coordinator has confirmed the sender's transaction, and that answer still counts.
   */
  public boolean isConfirmed(KafkaTransactionSender sender) {
    return sender.hasConfirmed()
        && indexes.getOrDefault(sender.getProducerId(), forgottenIndex) <= sender.getAskedIndex();
  }

  /** Moves all markers to this index at the latest, after an unsafe recovery. */
  public void cut(long index) {
    indexes.replaceAll((producerId, last) -> Math.min(last, index));
    forgottenIndex = Math.min(forgottenIndex, index);
  }

  /** Forgets all markers. An answer that is under way may then have to be asked for again. */
  public void evict() {
    forgottenIndex = indexes.values().stream().reduce(forgottenIndex, Math::max);
    indexes = new LinkedHashMap<>();
  }

  public long heapBytes() {
    return MARKER_BYTES * indexes.size();
  }

  public RecentMarkersState state() {
    RecentMarkersState.Builder state =
        RecentMarkersState.newBuilder().setForgottenIndex(forgottenIndex);
    indexes.forEach((producerId, index) -> state.addMarkers(producerId).addMarkers(index));
    return state.build();
  }
}
