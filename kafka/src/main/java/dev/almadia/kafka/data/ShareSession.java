// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.v1.LeasedRecord;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The share session of one member: the partitions that it fetches, and the lease behind each offset
 * that it holds. Any thread; {@link ShareSessions} opens and closes it.
 */
final class ShareSession {
  static final int FIRST_EPOCH = 0;
  static final int FINAL_EPOCH = -1;
  static final int LEASES_MAX = 20_000;

  /** All that a queue group can have. */
  private static final int PARTITIONS_MAX = 20_000;

  /**
   * A session may have so many partitions and so many leases when its principal's room is used up.
   */
  private static final int FLOOR = 16;

  /** A late accept still counts, so a lease is remembered for this long after its end. */
  private static final long GRACE_MS = 60_000;

  /** The heap of a partition or a lease. */
  static final int ENTRY_BYTES = 200;

  record Place(String topic, long topicId, int partition, long offset) {}

  record Held(Place place, String lease, long forgetNanos) {}

  private final FairShares memory;

  private final LongSupplier nanoTime;

  /** The topic whose turn it is comes first. */
  private final Map<Uuid, Set<Integer>> topics = new LinkedHashMap<>();

  /** The oldest comes first. */
  private final Map<Place, Held> leases = new LinkedHashMap<>();

  private final ShareSessions.Key key;
  private int nextEpoch = FIRST_EPOCH;
  private int opening;
  private int ownEntries;
  private int partitions;
  private int counted;

  ShareSession(ShareSessions.Key key, FairShares memory, LongSupplier nanoTime) {
    this.key = key;
    this.memory = memory;
    this.nanoTime = nanoTime;
  }

  ShareSessions.Key key() {
    return key;
  }

  String group() {
    return key.group();
  }

  /** Begins without partitions. A session that takes entries for itself has no floor. */
  synchronized void open(int entries) {
    ownEntries = entries;
    opening++;
    nextEpoch = 1;
    topics.clear();
    partitions = 0;
    count();
  }

  /** Counts how often it was opened. */
  synchronized int opening() {
    return opening;
  }

  synchronized boolean isClosed() {
    return nextEpoch == FIRST_EPOCH;
  }

  /** Whether it was neither closed nor opened again since that opening. */
  synchronized boolean isIn(int askedOpening) {
    return !isClosed() && opening == askedOpening;
  }

  /** Checks that a request is the next one of this session. */
  synchronized void advance(int epoch) {
    if (epoch != nextEpoch && epoch != FINAL_EPOCH) {
      throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
    }
    nextEpoch = nextEpoch == Integer.MAX_VALUE ? 1 : nextEpoch + 1;
  }

  private int floor() {
    return ownEntries == 0 ? FLOOR : 0;
  }

  /**
   * Adds and forgets partitions. A forgotten one keeps its leases, which the client may still
   * settle. A request of an earlier opening changes nothing.
   *
   * @return false if there are too many; the caller must then close the session
   */
  synchronized boolean update(int askedOpening, ShareFetchRequestData request) {
    if (!isIn(askedOpening)) {
      return true;
    }
    for (var topic : request.topics()) {
      Set<Integer> numbers = topics.computeIfAbsent(topic.topicId(), id -> new TreeSet<>());
      topic.partitions().forEach(partition -> numbers.add(partition.partitionIndex()));
    }
    for (var topic : request.forgottenTopicsData()) {
      Set<Integer> numbers = topics.get(topic.topicId());
      if (numbers != null) {
        topic.partitions().forEach(numbers::remove);
      }
    }
    topics.values().removeIf(Set::isEmpty);
    int before = partitions;
    partitions = topics.values().stream().mapToInt(Set::size).sum();
    long left = count();
    return partitions <= Math.max(before, floor()) || (partitions <= PARTITIONS_MAX && left >= 0);
  }

  /** A copy; the topic whose turn it is comes first. */
  synchronized Map<Uuid, List<Integer>> topics() {
    Map<Uuid, List<Integer>> copy = new LinkedHashMap<>();
    topics.forEach((id, numbers) -> copy.put(id, List.copyOf(numbers)));
    return copy;
  }

  synchronized void endTurnOf(Uuid topic) {
    Set<Integer> numbers = topics.remove(topic);
    if (numbers != null) {
      topics.put(topic, numbers);
    }
  }

  /** How many more leases fit, after those that ended long ago are forgotten. */
  synchronized int roomForLeases() {
    long nowNanos = nanoTime.getAsLong();
    Iterator<Held> oldest = leases.values().iterator();
    while (oldest.hasNext() && oldest.next().forgetNanos - nowNanos < 0) {
      oldest.remove();
    }
    int floor = Math.max(0, floor() - leases.size());
    return (int) Math.max(floor, Math.min(LEASES_MAX - leases.size(), count()));
  }

  /** Returns false if the leases do not fit, or the fetch belongs to an earlier opening. */
  synchronized boolean maybeHold(
      int askedOpening, TopicImage topic, List<LeasedRecord> records, int leaseMs) {
    if (!isIn(askedOpening) || records.size() > roomForLeases()) {
      return false;
    }
    long forgetNanos = forgetNanos(leaseMs);
    for (LeasedRecord record : records) {
      var place =
          new Place(topic.name(), topic.topicId(), record.getPartition(), record.getOffset());
      leases.remove(place);
      leases.put(place, new Held(place, record.getLease(), forgetNanos));
    }
    count();
    return true;
  }

  /** Removes a lease for its settlement; null if the session does not hold that record. */
  synchronized @Nullable Held take(Place place) {
    return leases.remove(place);
  }

  /** Ends a settlement: the session holds these again, unless it has newer leases for them. */
  synchronized void keep(List<Held> kept, int leaseMs) {
    long forgetNanos = forgetNanos(leaseMs);
    kept.forEach(one -> leases.putIfAbsent(one.place, new Held(one.place, one.lease, forgetNanos)));
    count();
  }

  /** Returns the leases that were not settled. */
  synchronized List<Held> close() {
    List<Held> left = List.copyOf(leases.values());
    leases.clear();
    topics.clear();
    partitions = 0;
    ownEntries = 0;
    nextEpoch = FIRST_EPOCH;
    count();
    return left;
  }

  private long forgetNanos(int leaseMs) {
    return nanoTime.getAsLong() + TimeUnit.MILLISECONDS.toNanos(leaseMs + GRACE_MS);
  }

  /** Updates the principal's room, and returns it. */
  private long count() {
    long before = counted;
    counted = ownEntries + partitions + leases.size();
    memory.add(key.principal(), (counted - before) * ENTRY_BYTES);
    return roomOf(memory, key);
  }

  /** How many more partitions and leases a principal's sessions may have. Floors overdraw it. */
  static long roomOf(FairShares memory, ShareSessions.Key key) {
    return memory.spare(key.principal()) / 2 / ENTRY_BYTES;
  }
}
