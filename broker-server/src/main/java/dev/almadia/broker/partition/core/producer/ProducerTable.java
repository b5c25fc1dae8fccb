// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All producers of a partition, derived from its committed entries. The same entries give the same
 * table, in the same order, on every broker. One thread.
 *
 * <p>Lasting producers never expire: one may return after years, and its first resend must be
 * recognized. Only the newest transient producers are kept. That is safe because they must be
 * opened before they write, so an evicted one is refused. Their limit must not be a setting, or
 * replicas would diverge.
 */
final class ProducerTable {
  private final int transientMax;

  /** Non-transient producers by id; never removed. */
  private NavigableMap<String, ProducerState> lasting = new TreeMap<>();

  /** Transient producers, least recently active first. */
  private Map<String, ProducerState> transients = new LinkedHashMap<>();

  /**
   * An empty one.
   *
   * @param transientMax {@link FrozenLimits#TRANSIENT_PRODUCERS_MAX}, or less in tests
   */
  ProducerTable(int transientMax) {
    this.transientMax = transientMax;
  }

  /** Whether this id names a transient producer, which may be evicted. */
  static boolean isTransient(String producerId) {
    return producerId.startsWith(ProducerClaim.TRANSIENT);
  }

  private Map<String, ProducerState> kindOf(String producerId) {
    return isTransient(producerId) ? transients : lasting;
  }

  /** What is known of a producer. */
  ProducerState state(String producerId) {
    return kindOf(producerId).getOrDefault(producerId, ProducerState.NEW);
  }

  boolean has(String producerId) {
    return kindOf(producerId).containsKey(producerId);
  }

  /** Number of lasting producers. */
  int lastingSize() {
    return lasting.size();
  }

  /** Number of all. */
  int size() {
    return lasting.size() + transients.size();
  }

  /** The next producer ids after this one, in lexicographic order. */
  List<String> idsAfter(String producerId, int limit) {
    Stream<String> behind = lasting.tailMap(producerId, false).keySet().stream().limit(limit);
    Stream<String> others = transients.keySet().stream().filter(id -> id.compareTo(producerId) > 0);
    return Stream.concat(behind, others).sorted().limit(limit).toList();
  }

  /** An entry with records of a producer is committed. */
  void append(ProducerStamp stamp, long firstOffset, long appendMs) {
    String id = stamp.producerId();
    put(id, state(id).appended(stamp, firstOffset, appendMs));
  }

  /** An opening is committed. One that came too late changes nothing. */
  void open(String producerId, long epoch, long session) {
    ProducerState state = state(producerId);
    if (epoch > state.epoch()) {
      put(producerId, state.opened(epoch, session));
    }
  }

  private void put(String producerId, ProducerState state) {
    if (!isTransient(producerId)) {
      lasting.put(producerId, state);
      return;
    }
    transients.remove(producerId);
    transients.put(producerId, state);
    if (transients.size() > transientMax) {
      transients.remove(transients.keySet().iterator().next());
    }
  }

  byte[] encode() {
    return ProducerTableCodec.encode(lasting, transients);
  }

  /** Takes a table that was decoded; null for an empty one. */
  void replace(@Nullable List<Map<String, ProducerState>> decoded) {
    lasting = decoded == null ? new TreeMap<>() : new TreeMap<>(decoded.get(0));
    transients = decoded == null ? new LinkedHashMap<>() : decoded.get(1);
  }
}
