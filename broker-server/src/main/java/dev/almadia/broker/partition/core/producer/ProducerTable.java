// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.StateEviction;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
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
  private static final int PRODUCER_BYTES = 232;
  private static final int RUN_BYTES = 68;
  private static final int SPAN_BYTES = 40;

  private final int transientMax;

  /** Non-transient producers by id; never removed. */
  private NavigableMap<String, ProducerState> lasting = new TreeMap<>();

  /** Transient producers, least recently active first. */
  private Map<String, ProducerState> transients = new LinkedHashMap<>();

  /** Kafka's producers, likewise. They are kept apart, so that they evict no transient producer. */
  private Map<String, ProducerState> kafka = new LinkedHashMap<>();

  /** The highest id of an evicted Kafka producer; -1 if there is none. Ids rise with time. */
  private long kafkaEvictedMax = -1;

  /** Tells the Kafka producers that have an open transaction. They are not evicted. */
  private final LongPredicate isOpen;

  /** Whether a transient producer was evicted although the table had room. */
  private boolean evictedTransients;

  private long heapBytes;

  /**
   * An empty one.
   *
   * @param transientMax {@link FrozenLimits#TRANSIENT_PRODUCERS_MAX}, or less in tests
   */
  ProducerTable(int transientMax, LongPredicate isOpen) {
    this.isOpen = isOpen;
    this.transientMax = transientMax;
  }

  /** Whether this id names a transient producer, which may be evicted. */
  static boolean isTransient(String producerId) {
    return producerId.startsWith(ProducerClaim.TRANSIENT);
  }

  private Map<String, ProducerState> kindOf(String producerId) {
    return KafkaProducers.isKafka(producerId)
        ? kafka
        : isTransient(producerId) ? transients : lasting;
  }

  /** Whether this id names a producer that is never evicted. */
  static boolean isLasting(String producerId) {
    return !isTransient(producerId) && !KafkaProducers.isKafka(producerId);
  }

  /** False if this Kafka producer is known, or was certainly never evicted. */
  boolean mayHaveEvicted(String producerId) {
    return kafkaEvictedMax >= 0
        && !has(producerId)
        && KafkaProducers.numberOf(producerId) <= kafkaEvictedMax;
  }

  /** Whether this is a transient producer that may have been evicted. A full table stays full. */
  boolean mayHaveEvictedTransient(String producerId) {
    return isTransient(producerId)
        && !has(producerId)
        && (evictedTransients || transients.size() >= transientMax);
  }

  /** The last sequence of each producer that lets the broker route, sorted by id. */
  Map<String, Long> lastRoutedSequences() {
    Map<String, Long> last = new TreeMap<>();
    Stream.concat(lasting.entrySet().stream(), transients.entrySet().stream())
        .filter(one -> one.getValue().numbering() == ProducerState.Numbering.ROUTED)
        .forEach(one -> last.put(one.getKey(), one.getValue().lastSequence()));
    return last;
  }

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

  int size() {
    return lasting.size() + transients.size() + kafka.size();
  }

  /** The next producer ids after this one, in lexicographic order, without Kafka's. */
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

  /** A marker is committed. A higher epoch starts without sequences. */
  void fence(String producerId, long epoch, long appendMs) {
    if (epoch > state(producerId).epoch()) {
      put(
          producerId,
          new ProducerState(
              epoch, 0, ProducerState.Numbering.NONE, 0, -1, appendMs, List.of(), List.of()));
    }
  }

  /** Kafka's producers, by name. */
  Map<String, ProducerState> kafka() {
    return Collections.unmodifiableMap(kafka);
  }

  private void put(String producerId, ProducerState state) {
    if (isLasting(producerId)) {
      heapBytes += bytesOf(producerId, state) - bytesOf(producerId, lasting.put(producerId, state));
      return;
    }
    Map<String, ProducerState> kind = kindOf(producerId);
    ProducerState before = kind.remove(producerId);
    heapBytes += bytesOf(producerId, state) - bytesOf(producerId, before);
    for (Iterator<String> oldest = kind.keySet().iterator();
        before == null && kind.size() >= transientMax && oldest.hasNext(); ) {
      String name = oldest.next();
      if (mayEvict(name)) {
        noteEviction(name);
        oldest.remove();
      }
    }
    kind.put(producerId, state);
  }

  private boolean mayEvict(String producerId) {
    return KafkaProducers.isKafka(producerId)
        ? !isOpen.test(KafkaProducers.numberOf(producerId))
        : isTransient(producerId);
  }

  private void noteEviction(String producerId) {
    heapBytes -= bytesOf(producerId, state(producerId));
    if (KafkaProducers.isKafka(producerId)) {
      kafkaEvictedMax = Math.max(kafkaEvictedMax, KafkaProducers.numberOf(producerId));
    }
  }

  void evict(StateEviction eviction) {
    for (String producerId : eviction.getProducerIdsList()) {
      if (has(producerId) && mayEvict(producerId)) {
        noteEviction(producerId);
        kindOf(producerId).remove(producerId);
        evictedTransients |= isTransient(producerId);
      }
    }
    if (eviction.getRunsKept() > 0) {
      kinds()
          .forEach(kind -> kind.replaceAll((id, state) -> state.shortened(eviction.getRunsKept())));
    }
    // A hash table never shrinks by itself.
    transients = new LinkedHashMap<>(transients);
    kafka = new LinkedHashMap<>(kafka);
    recount();
  }

  /** See {@link PartitionProducers#idle}. */
  Stream<String> idle(long untilMs, long recentOpenings) {
    Predicate<String> isIdle = id -> state(id).lastAppendMs() <= untilMs && mayEvict(id);
    List<String> silent = transients.keySet().stream().filter(isIdle).toList();
    return Stream.concat(
        silent.stream().limit(Math.max(0, silent.size() - recentOpenings)),
        kafka.keySet().stream().filter(isIdle));
  }

  /** The least recently used comes first. */
  Set<String> transientIds() {
    return transients.keySet();
  }

  boolean hasSpareRuns() {
    return kinds().stream()
        .flatMap(kind -> kind.values().stream())
        .anyMatch(
            state ->
                Math.max(state.runs().size(), state.complete().size())
                    > PartitionProducers.RUNS_RESERVED);
  }

  boolean evictedTransients() {
    return evictedTransients;
  }

  long heapBytes() {
    return heapBytes;
  }

  /** The heap that a producer would add. In a full table it replaces another. */
  long growthBytes(String producerId) {
    return has(producerId) || (!isLasting(producerId) && kindOf(producerId).size() >= transientMax)
        ? 0
        : bytesOf(producerId, ProducerState.NEW);
  }

  private static long bytesOf(String producerId, @Nullable ProducerState state) {
    if (state == null) {
      return 0;
    }
    int reserved = PartitionProducers.RUNS_RESERVED;
    boolean mayHaveSpans = state.numbering() != ProducerState.Numbering.NAMED;
    return (long) PRODUCER_BYTES
        + producerId.length()
        + (long) RUN_BYTES * Math.max(reserved, state.runs().size())
        + (mayHaveSpans ? (long) SPAN_BYTES * Math.max(reserved, state.complete().size()) : 0);
  }

  private void recount() {
    heapBytes = 0;
    kinds().forEach(kind -> kind.forEach((id, state) -> heapBytes += bytesOf(id, state)));
  }

  private List<Map<String, ProducerState>> kinds() {
    return List.of(lasting, transients, kafka);
  }

  byte[] encode() {
    return ProducerTableCodec.encode(new ProducerTableCodec.Table(kinds(), kafkaEvictedMax));
  }

  /** Takes a table that was decoded; null for an empty one. */
  void replace(ProducerTableCodec.@Nullable Table decoded, boolean hasEvictedTransients) {
    lasting = decoded == null ? new TreeMap<>() : new TreeMap<>(decoded.kinds().get(0));
    transients = decoded == null ? new LinkedHashMap<>() : decoded.kinds().get(1);
    kafka = decoded == null ? new LinkedHashMap<>() : decoded.kinds().get(2);
    kafkaEvictedMax = decoded == null ? -1 : decoded.kafkaEvictedMax();
    evictedTransients = hasEvictedTransients;
    recount();
  }
}
