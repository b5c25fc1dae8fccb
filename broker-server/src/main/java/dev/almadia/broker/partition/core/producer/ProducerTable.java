// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.PartitionMemoryState;
import dev.almadia.internal.v1.StateEviction;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All producers of a partition, derived from its committed entries. The same entries give the same
 * table, in the same order, on every broker. It holds their states encoded. One thread.
 *
 * <p>Lasting producers never expire: one may return after years, and its first resend must be
 * recognized. Only the newest transient producers are kept. That is safe because they must be
 * opened before they write, so an evicted one is refused. Their limit must not be a setting, or
 * replicas would diverge.
 *
 * <p>A Kafka producer is not opened, so the resend of an evicted one is stored again. Their number
 * has the same limit only until the leader lifts it, which it does long before the table is full.
 * From then on they go only by the entries that name them: for their age, or for lack of memory.
 */
final class ProducerTable {
  /** The heap of an evictable producer's objects, without its name and state. */
  private static final int EVICTABLE_BYTES = 136;

  private static final int STEP_BYTES = 256;

  /** What a state is expected to take once its producer has written. */
  private static final int STATE_BYTES = 48;

  /** The limit is lifted at this fraction of it, so that few partitions need that entry. */
  private static final int LIFT_DIVISOR = 10;

  /** Bounds the answer to DescribeProducers, beside the producers with an open transaction. */
  private static final int DESCRIBED_MAX = 10_000;

  /**
   * A transient or Kafka producer.
   *
   * @param usedMs when it was last active. It only guides the leader's choice of an eviction, so
   *     replicas may differ.
   */
  @SuppressWarnings("ArrayRecordComponent") // equality is never asked for
  private record Evictable(byte[] state, long usedMs) {}

  private final int transientMax;

  private PackedProducers lasting = new PackedProducers();

  /** Transient producers, least recently active first. */
  private Map<String, Evictable> transients = new LinkedHashMap<>();

  /** Kafka's producers, likewise. They are kept apart, so that they evict no transient producer. */
  private Map<String, Evictable> kafka = new LinkedHashMap<>();

  /** The highest id of an evicted Kafka producer; -1 if there is none. Ids rise with time. */
  private long kafkaEvictedMax = -1;

  private boolean isKafkaLimitLifted;

  /** The most Kafka producers that an eviction has found since their map was made. */
  private int kafkaPeak;

  /** Tells the Kafka producers that have an open transaction. They are not evicted. */
  private final LongPredicate isOpen;

  /** Whether a transient producer was evicted although the table had room. */
  private boolean evictedTransients;

  private long deletedEpoch;
  private long evictableBytes;

  /**
   * How many lasting producers have more runs or spans than {@link PartitionProducers#RUNS_KEPT}.
   */
  private int longStates;

  /** Dates openings, whose entries have no time. */
  private LongSupplier wallMillis = () -> 0;

  // One write asks for its producer's state several times.
  private String decodedId = "";
  private ProducerState decoded = ProducerState.NEW;

  /**
   * An empty one.
   *
   * @param transientMax {@link FrozenLimits#TRANSIENT_PRODUCERS_MAX}, or less in tests
   */
  ProducerTable(int transientMax, LongPredicate isOpen) {
    this.isOpen = isOpen;
    this.transientMax = transientMax;
  }

  void dateOpeningsBy(LongSupplier clock) {
    wallMillis = clock;
  }

  /** Whether this id names a transient producer, which may be evicted. */
  static boolean isTransient(String producerId) {
    return producerId.startsWith(ProducerClaim.TRANSIENT);
  }

  /** Whether this id names a producer that is never evicted. */
  static boolean isLasting(String producerId) {
    return !isTransient(producerId) && !KafkaProducers.isKafka(producerId);
  }

  private Map<String, Evictable> kindOf(String evictableId) {
    return KafkaProducers.isKafka(evictableId) ? kafka : transients;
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
    BiConsumer<String, byte[]> visitor =
        (id, encoded) -> {
          ProducerState state = ProducerTableCodec.stateOf(encoded);
          if (state.numbering() == ProducerState.Numbering.ROUTED) {
            last.put(id, state.lastSequence());
          }
        };
    lasting.forEach(visitor);
    transients.forEach((id, one) -> visitor.accept(id, one.state()));
    return last;
  }

  /** It is {@link ProducerState#NEW} itself exactly if the producer is unknown. */
  ProducerState state(String producerId) {
    if (!producerId.equals(decodedId)) {
      byte[] encoded = encodedState(producerId);
      decoded = encoded == null ? ProducerState.NEW : ProducerTableCodec.stateOf(encoded);
      decodedId = producerId;
    }
    return decoded;
  }

  private byte @Nullable [] encodedState(String producerId) {
    if (isLasting(producerId)) {
      return lasting.get(producerId);
    }
    Evictable known = kindOf(producerId).get(producerId);
    return known == null ? null : known.state();
  }

  @SuppressWarnings("ReferenceEquality") // see state
  boolean has(String producerId) {
    return state(producerId) != ProducerState.NEW;
  }

  private void forgetDecoded() {
    decodedId = "";
    decoded = ProducerState.NEW;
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
    Stream<String> behind = lasting.namesAfter(producerId, limit).stream();
    Stream<String> others = transients.keySet().stream().filter(id -> id.compareTo(producerId) > 0);
    return Stream.concat(behind, others).sorted().limit(limit).toList();
  }

  /** An entry with records of a producer is committed. Without records, its time is 0. */
  void append(ProducerStamp stamp, long firstOffset, long appendMs) {
    String id = stamp.producerId();
    put(id, state(id).appended(stamp, firstOffset, appendMs), appendMs);
  }

  /** An opening is committed. One that came too late changes nothing. */
  void open(String producerId, long epoch, long session) {
    ProducerState state = state(producerId);
    if (epoch > state.epoch()) {
      put(producerId, state.opened(epoch, session), 0);
    }
  }

  /** A marker is committed. A higher epoch starts without sequences. */
  void fence(String producerId, long epoch, long appendMs) {
    if (epoch > state(producerId).epoch()) {
      put(
          producerId,
          new ProducerState(
              epoch, 0, ProducerState.Numbering.NONE, 0, -1, appendMs, List.of(), List.of()),
          appendMs);
    }
  }

  /** The newest Kafka producers and those with an open transaction, by name. */
  Map<String, ProducerState> kafka() {
    Map<String, ProducerState> states = new LinkedHashMap<>();
    int left = kafka.size();
    for (Map.Entry<String, Evictable> one : kafka.entrySet()) {
      if (left-- <= DESCRIBED_MAX || !mayEvict(one.getKey())) {
        states.put(one.getKey(), ProducerTableCodec.stateOf(one.getValue().state()));
      }
    }
    return states;
  }

  private void put(String producerId, ProducerState state, long entryMs) {
    byte[] encoded = ProducerTableCodec.bytesOf(state);
    if (isLasting(producerId)) {
      longStates += countOfLong(state) - countOfLong(state(producerId));
      lasting.put(producerId, encoded);
    } else {
      Map<String, Evictable> kind = kindOf(producerId);
      Evictable before = kind.remove(producerId);
      if (before == null && isLimited(producerId)) {
        makeRoom(kind);
      }
      Evictable after = new Evictable(encoded, dated(entryMs));
      evictableBytes += bytesOf(producerId, after) - bytesOf(producerId, before);
      kind.put(producerId, after);
    }
    decodedId = producerId;
    decoded = state;
  }

  private long dated(long entryMs) {
    return entryMs > 0 ? entryMs : wallMillis.getAsLong();
  }

  private static int countOfLong(ProducerState state) {
    int longest = Math.max(state.runs().size(), state.complete().size());
    return longest > PartitionProducers.RUNS_KEPT ? 1 : 0;
  }

  /** Whether this transient or Kafka producer replaces another in a full table. */
  private boolean isLimited(String evictableId) {
    return !isKafkaLimitLifted || isTransient(evictableId);
  }

  /** Whether the leader should lift the limit of Kafka producers now. */
  boolean nearsKafkaLimit() {
    return !isKafkaLimitLifted && kafka.size() >= transientMax / LIFT_DIVISOR;
  }

  private void makeRoom(Map<String, Evictable> kind) {
    Iterator<Map.Entry<String, Evictable>> oldest = kind.entrySet().iterator();
    while (kind.size() >= transientMax && oldest.hasNext()) {
      Map.Entry<String, Evictable> one = oldest.next();
      if (mayEvict(one.getKey())) {
        noteEviction(one.getKey(), one.getValue());
        oldest.remove();
      }
    }
  }

  private boolean mayEvict(String producerId) {
    return KafkaProducers.isKafka(producerId)
        ? !isOpen.test(KafkaProducers.numberOf(producerId))
        : isTransient(producerId);
  }

  private void noteEviction(String producerId, @Nullable Evictable evicted) {
    evictableBytes -= bytesOf(producerId, evicted);
    if (KafkaProducers.isKafka(producerId)) {
      kafkaEvictedMax = Math.max(kafkaEvictedMax, KafkaProducers.numberOf(producerId));
    }
  }

  void evict(StateEviction eviction) {
    isKafkaLimitLifted |= eviction.getLiftsKafkaLimit();
    kafkaPeak = Math.max(kafkaPeak, kafka.size());
    for (String producerId : eviction.getProducerIdsList()) {
      if (mayEvict(producerId) && kindOf(producerId).containsKey(producerId)) {
        noteEviction(producerId, kindOf(producerId).remove(producerId));
        evictedTransients |= isTransient(producerId);
      }
    }
    if (eviction.getRunsKept() > 0) {
      shorten(eviction.getRunsKept());
      recount();
    }
    // A hash table never shrinks by itself. Kafka's may be too large to copy at each eviction.
    transients = new LinkedHashMap<>(transients);
    if (kafka.size() < kafkaPeak / 2) {
      kafka = new LinkedHashMap<>(kafka);
      kafkaPeak = 0;
    }
    forgetDecoded();
  }

  private void shorten(int kept) {
    PackedProducers before = lasting;
    lasting = new PackedProducers();
    longStates = 0;
    before.forEach((id, state) -> restoreLasting(id, shortened(state, kept)));
    for (Map<String, Evictable> kind : List.of(transients, kafka)) {
      kind.replaceAll((id, one) -> new Evictable(shortened(one.state(), kept), one.usedMs()));
    }
  }

  private static byte[] shortened(byte[] state, int kept) {
    return ProducerTableCodec.bytesOf(ProducerTableCodec.stateOf(state).shortened(kept));
  }

  /** Forgets lasting producers. */
  void delete(List<String> producerIds) {
    for (String producerId : producerIds) {
      if (isLasting(producerId) && has(producerId)) {
        deletedEpoch = Math.max(deletedEpoch, state(producerId).epoch());
        longStates -= countOfLong(state(producerId));
        lasting.remove(producerId);
        forgetDecoded();
      }
    }
  }

  /** The highest epoch of a deleted producer. */
  long deletedEpoch() {
    return deletedEpoch;
  }

  /** The producers that may be evicted, and have not been active after this time. */
  Stream<String> idle(long untilMs) {
    return Stream.concat(transients.entrySet().stream(), kafka.entrySet().stream())
        .filter(one -> one.getValue().usedMs() <= untilMs && mayEvict(one.getKey()))
        .map(Map.Entry::getKey);
  }

  /** The Kafka producers that may expire, and have not been active after this time. */
  Stream<String> expired(long untilMs) {
    return expirable().filter(one -> one.getValue().usedMs() <= untilMs).map(Map.Entry::getKey);
  }

  /** When the next Kafka producer to expire was active; the maximum without one. */
  long oldestExpirableUseMs() {
    return kafka.size() <= transientMax
        ? Long.MAX_VALUE
        : expirable().mapToLong(one -> one.getValue().usedMs()).findFirst().orElse(Long.MAX_VALUE);
  }

  /** Those within the former limit never expire, so a partition with few producers can sleep. */
  private Stream<Map.Entry<String, Evictable>> expirable() {
    return kafka.entrySet().stream()
        .limit(isKafkaLimitLifted ? Math.max(0, kafka.size() - transientMax) : 0)
        .filter(one -> mayEvict(one.getKey()));
  }

  /** When the longest idle transient or Kafka producer was active; the maximum without one. */
  long oldestUseMs() {
    return Math.min(oldestUseMs(transients), oldestUseMs(kafka));
  }

  private static long oldestUseMs(Map<String, Evictable> kind) {
    return kind.isEmpty() ? Long.MAX_VALUE : kind.values().iterator().next().usedMs();
  }

  int longStates() {
    return longStates;
  }

  /** What a checkpoint has of this table besides {@link #encode}. */
  PartitionMemoryState.Builder memoryState() {
    return PartitionMemoryState.newBuilder()
        .setEvictedTransients(evictedTransients)
        .setKafkaLimitLifted(isKafkaLimitLifted)
        .setDeletedEpoch(deletedEpoch);
  }

  /** It is rounded up, so that few writes change it: a change takes a lock of the whole broker. */
  long heapBytes() {
    return (lasting.heapBytes() + evictableBytes + STEP_BYTES - 1) / STEP_BYTES * STEP_BYTES;
  }

  /** The heap of the transient and Kafka producers. */
  long evictableBytes() {
    return evictableBytes;
  }

  /** The heap that a producer would add. In a full table it replaces another. */
  long growthBytes(String producerId) {
    if (has(producerId)) {
      return 0;
    }
    if (isLasting(producerId)) {
      return (long) STATE_BYTES + producerId.length();
    }
    return isLimited(producerId) && kindOf(producerId).size() >= transientMax
        ? 0
        : (long) EVICTABLE_BYTES + STATE_BYTES + producerId.length();
  }

  private static long bytesOf(String producerId, @Nullable Evictable one) {
    return one == null ? 0 : (long) EVICTABLE_BYTES + producerId.length() + one.state().length;
  }

  private void recount() {
    forgetDecoded();
    evictableBytes = 0;
    for (Map<String, Evictable> kind : List.of(transients, kafka)) {
      kind.forEach((id, one) -> evictableBytes += bytesOf(id, one));
    }
  }

  byte[] encode() {
    return ProducerTableCodec.encode(
        List.of(
            new ProducerTableCodec.Kind(lasting.size(), lasting::forEach),
            encodable(transients),
            encodable(kafka)),
        kafkaEvictedMax);
  }

  private static ProducerTableCodec.Kind encodable(Map<String, Evictable> kind) {
    return new ProducerTableCodec.Kind(
        kind.size(), visitor -> kind.forEach((id, one) -> visitor.accept(id, one.state())));
  }

  /** Takes a table that was decoded; null for an empty one. */
  void replace(ProducerTableCodec.@Nullable Table table, PartitionMemoryState memory) {
    lasting = new PackedProducers();
    transients = new LinkedHashMap<>();
    kafka = new LinkedHashMap<>();
    longStates = 0;
    kafkaEvictedMax = table == null ? -1 : table.kafkaEvictedMax();
    evictedTransients = memory.getEvictedTransients();
    isKafkaLimitLifted = memory.getKafkaLimitLifted();
    deletedEpoch = memory.getDeletedEpoch();
    if (table != null) {
      table.kinds().get(0).forEach(this::restoreLasting);
      table.kinds().get(1).forEach((id, state) -> transients.put(id, restored(state)));
      table.kinds().get(2).forEach((id, state) -> kafka.put(id, restored(state)));
    }
    recount();
  }

  private void restoreLasting(String producerId, byte[] state) {
    longStates += countOfLong(ProducerTableCodec.stateOf(state));
    lasting.put(producerId, state);
  }

  private Evictable restored(byte[] state) {
    return new Evictable(state, dated(ProducerTableCodec.stateOf(state).lastAppendMs()));
  }
}
