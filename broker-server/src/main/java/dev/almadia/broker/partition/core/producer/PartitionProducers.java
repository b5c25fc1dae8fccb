// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.producer.Verdict.Refusal;
import dev.almadia.internal.v1.PartitionMemoryState;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The producers of a partition on one replica: the applied table and, on the leader, the pending
 * entries, which are appended but not yet applied. One thread.
 *
 * <p>A leader accepts writes only after it has applied everything up to the first entry of its
 * term. All later entries are its own, so table and pending entries describe its whole log. A
 * verdict that depends on pending entries may be sent only after they commit. When the leadership
 * ends their outcome is unknown. They are cleared, and those that commit reach the table when they
 * are applied.
 */
public final class PartitionProducers {
  /**
   * While memory is short, each producer keeps so many runs and spans. A Kafka producer resends at
   * most five batches.
   */
  public static final int RUNS_KEPT = 5;

  /** Fewer states above {@link #RUNS_KEPT} are not worth an entry. */
  private static final int LONG_STATES_MIN = 16;

  /** Keeps an eviction's entry near half a MiB. Later entries name the other producers. */
  private static final int EVICTED_AT_ONCE_MAX = 20_000;

  /**
   * A pending entry.
   *
   * @param before the producer's previous pending state; null if it had none
   * @param isNew whether it adds a lasting producer
   */
  private record Pending(String producerId, @Nullable PendingState before, boolean isNew) {}

  /** A producer's state including its pending entries, and the number of those entries. */
  private record PendingState(ProducerState state, int entries) {}

  /** State after the last applied entry; the same on every replica at that index. */
  private final ProducerTable table;

  /** By producer id; holds exactly the producers with a pending entry. */
  private final Map<String, PendingState> pendingStates = new HashMap<>();

  /** Entries that are appended and not yet applied, in log order. */
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();

  /** Number of non-transient producers that are pending and not yet in the table. */
  private int pendingNewProducers;

  /** Term of all pending entries; 0 after they were cleared. */
  private long term;

  public PartitionProducers() {
    this(FrozenLimits.TRANSIENT_PRODUCERS_MAX, producerId -> false);
  }

  PartitionProducers(int transientMax, LongPredicate isOpen) {
    table = new ProducerTable(transientMax, isOpen);
  }

  /** Gives a Kafka producer's write the table's sequences; other writes have them already. */
  public ProducerWrite unfold(long leaderTerm, ProducerWrite write) {
    enterTerm(leaderTerm);
    return KafkaProducers.isKafka(write.producerId())
        ? KafkaProducers.unfold(state(write.producerId()), write)
        : write;
  }

  /** Validates a write against the applied and pending state. */
  public Verdict validate(long leaderTerm, ProducerWrite write, int producersMax) {
    enterTerm(leaderTerm);
    if (KafkaProducers.isKafka(write.producerId())) {
      return KafkaProducers.validate(
          state(write.producerId()),
          write,
          table.mayHaveEvicted(write.producerId()) && !KafkaProducers.beginsAtZero(write));
    }
    Verdict verdict = ProducerRules.validate(state(write.producerId()), write);
    return limited(verdict, write.producerId(), producersMax);
  }

  /** Validates a new epoch against the applied and pending state. */
  public Verdict validateOpening(
      long leaderTerm, String producerId, long epoch, long session, int producersMax) {
    enterTerm(leaderTerm);
    Verdict verdict = ProducerRules.validateOpening(state(producerId), epoch, session);
    return limited(verdict, producerId, producersMax);
  }

  /**
   * The epoch that an opening must exceed because its name may have been deleted; 0 if the name is
   * known. Otherwise an instance from before the deletion could pass for the new one.
   */
  public long deletedEpoch(String producerId) {
    return isNewLasting(producerId) ? table.deletedEpoch() : 0;
  }

  private Verdict limited(Verdict verdict, String producerId, int producersMax) {
    boolean isNew = isNewLasting(producerId) && !pendingStates.containsKey(producerId);
    return verdict instanceof Verdict.Append
            && isNew
            && table.lastingSize() + pendingNewProducers >= producersMax
        ? new Verdict.Refused(Refusal.LIMIT, ProducerState.NEW)
        : verdict;
  }

  /** Transient ones are not counted: the table makes room for them itself. */
  private boolean isNewLasting(String producerId) {
    return ProducerTable.isLasting(producerId) && !table.has(producerId);
  }

  private void enterTerm(long leaderTerm) {
    if (leaderTerm != term) {
      clearPending();
      term = leaderTerm;
    }
  }

  private ProducerState state(String producerId) {
    PendingState known = pendingStates.get(producerId);
    return known == null ? table.state(producerId) : known.state();
  }

  /**
   * Records a pending entry with a producer's records.
   *
   * @return a mark for {@link #rollBack}, in case the log rejects the entry
   */
  public int appended(ProducerStamp stamp, long firstOffset, long appendMs) {
    String id = stamp.producerId();
    return push(id, state(id).appended(stamp, firstOffset, appendMs));
  }

  /** Records a pending opening, and returns a mark for {@link #rollBack}. */
  public int opened(String producerId, long epoch, long session) {
    return push(producerId, state(producerId).opened(epoch, session));
  }

  private int push(String producerId, ProducerState after) {
    int mark = pending.size();
    PendingState before = pendingStates.get(producerId);
    pendingStates.put(
        producerId, new PendingState(after, before == null ? 1 : before.entries() + 1));
    boolean isNew = before == null && isNewLasting(producerId);
    pendingNewProducers += isNew ? 1 : 0;
    pending.addLast(new Pending(producerId, before, isNew));
    return mark;
  }

  /**
   * Undoes the pending entries from this mark on, because the log rejected them. Call it before the
   * next validation, for each rejected entry or only for the first.
   *
   * @param leaderTerm term in which the entry was drafted
   */
  public void rollBack(long leaderTerm, int mark) {
    if (leaderTerm != term) {
      return;
    }
    while (pending.size() > mark) {
      Pending last = pending.removeLast();
      PendingState before = last.before();
      if (before != null) {
        pendingStates.put(last.producerId(), before);
      } else {
        pendingStates.remove(last.producerId());
        pendingNewProducers -= last.isNew() ? 1 : 0;
      }
    }
  }

  /** Drops all pending entries when the leadership ends. */
  public void clearPending() {
    pendingStates.clear();
    pending.clear();
    pendingNewProducers = 0;
    term = 0;
  }

  /** Applies a committed entry with a producer's records. */
  public void apply(long entryTerm, ProducerStamp stamp, long firstOffset, long appendMs) {
    table.append(stamp, firstOffset, appendMs);
    applied(entryTerm, stamp.producerId());
  }

  /** Applies a Kafka marker. No batch of its producer is drafted while it is pending. */
  void applyMarker(long producerId, int epoch, long appendMs) {
    table.fence(KafkaProducers.nameOf(producerId), epoch, appendMs);
  }

  /** The newest applied Kafka producers and those with an open transaction, by name. */
  public Map<String, ProducerState> kafka() {
    return table.kafka();
  }

  public void applyOpening(long entryTerm, String producerId, long epoch, long session) {
    table.open(producerId, epoch, session);
    applied(entryTerm, producerId);
  }

  private void applied(long entryTerm, String producerId) {
    if (entryTerm != term || pending.isEmpty()) {
      return;
    }
    Pending first = pending.removeFirst();
    if (!first.producerId().equals(producerId)) {
      throw new IllegalStateException(
          "applied records of " + producerId + ", appended were those of " + first.producerId());
    }
    pendingNewProducers -= first.isNew() ? 1 : 0;
    PendingState left = pendingStates.get(producerId);
    if (left == null || left.entries() == 1) {
      pendingStates.remove(producerId);
    } else {
      pendingStates.put(producerId, new PendingState(left.state(), left.entries() - 1));
    }
  }

  /** Whether this is a transient producer that may have been evicted. */
  public boolean mayHaveEvictedTransient(String producerId) {
    return table.mayHaveEvictedTransient(producerId);
  }

  Map<String, Long> lastRoutedSequences() {
    return table.lastRoutedSequences();
  }

  public boolean has(String producerId) {
    return table.has(producerId);
  }

  /** Whether the producer has entries that are not applied yet. */
  public boolean isPending(String producerId) {
    return pendingStates.containsKey(producerId);
  }

  /** A producer's state without its pending entries. */
  public ProducerState applied(String producerId) {
    return table.state(producerId);
  }

  /** The next applied producer ids after this one, in lexicographic order. */
  public List<String> idsAfter(String producerId, int limit) {
    return table.idsAfter(producerId, limit);
  }

  /** Number of producers that are applied. */
  public int size() {
    return table.size();
  }

  /** The heap that a write or opening of this producer would add. Call it after the validation. */
  public long growthBytes(String producerId) {
    return pendingStates.containsKey(producerId) ? 0 : table.growthBytes(producerId);
  }

  /** Whether this id names a transient or Kafka producer. */
  public static boolean isEvictable(String producerId) {
    return !ProducerTable.isLasting(producerId);
  }

  /** An opening has no time in the log, so this clock says since when its producer is idle. */
  public void dateOpeningsBy(LongSupplier wallMillis) {
    table.dateOpeningsBy(wallMillis);
  }

  /** The producers that may be evicted, and have not been active after this time. */
  public List<String> idle(long untilMs) {
    return toEvict(table.idle(untilMs));
  }

  /** The Kafka producers that may expire, and have not been active after this time. */
  public List<String> expired(long untilMs) {
    return toEvict(table.expired(untilMs));
  }

  private List<String> toEvict(Stream<String> producerIds) {
    return producerIds.filter(id -> !isPending(id)).limit(EVICTED_AT_ONCE_MAX).toList();
  }

  /** When the next Kafka producer to expire was active; the maximum without one. */
  public long oldestExpirableUseMs() {
    return table.oldestExpirableUseMs();
  }

  /** Whether the leader should lift the limit on the number of Kafka producers now. */
  public boolean nearsKafkaLimit() {
    return table.nearsKafkaLimit();
  }

  /** When the longest idle transient or Kafka producer was active; the maximum without one. */
  public long oldestUseMs() {
    return table.oldestUseMs();
  }

  /** The heap of the transient and Kafka producers. */
  public long evictableBytes() {
    return table.evictableBytes();
  }

  /** Number of named producers that are applied. */
  public int namedCount() {
    return table.lastingSize();
  }

  /** Whether keeping {@link #RUNS_KEPT} would shorten an eighth of the named producers. */
  public boolean hasSpareRuns() {
    return table.longStates() >= Math.max(LONG_STATES_MIN, table.lastingSize() / 8);
  }

  ProducerTable table() {
    return table;
  }

  public byte[] checkpoint() {
    return table.encode();
  }

  /** Whether {@link #restore} can read these. */
  public static boolean canRestore(byte[] state) {
    return ProducerTableCodec.decode(state) != null;
  }

  /** Replaces the state with a {@link #checkpoint}. */
  public void restore(byte[] state) {
    restore(state, PartitionMemoryState.getDefaultInstance());
  }

  void restore(byte[] state, PartitionMemoryState memory) {
    clearPending();
    table.replace(ProducerTableCodec.decode(state), memory);
  }
}
