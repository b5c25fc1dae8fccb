// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.internal.v1.DropStaged;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.QueueStep;
import dev.almadia.internal.v1.Release;
import dev.almadia.raft.core.Invariant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * What a partition's applied entries say about its queues. An entry holds the results of a step,
 * not its calls, so the rules can change without a feature level. Shard thread only, unless noted.
 */
public final class QueueTable {
  private long revision;
  private long lastChangeIndex;
  private long appliedIndex;
  private boolean hasGaps;

  // Both are written by the shard thread. The map is replaced, never changed.
  private volatile SortedMap<Long, QueueState> queues = Collections.emptySortedMap();
  private volatile long unrolledBytes;

  /** To be called first for every entry that is applied. */
  public void reached(long index, long nextOffset) {
    appliedIndex = index;
    if (lastChangeIndex >= appliedIndex) {
      // An unsafe recovery went on from a log that was behind this state.
      queues.values().forEach(queue -> queue.cutAt(nextOffset, appliedIndex));
      lastChangeIndex = appliedIndex;
    }
  }

  /**
   * Applies the stand-in of an entry that was given up. Steps that rest on it are left out, so
   * their queue goes on from its state before the gap. Applying them would skip the jobs of a lost
   * step.
   */
  public void allowGaps() {
    hasGaps = true;
  }

  /** Whether the partition has applied a stand-in. */
  public boolean hasGaps() {
    return hasGaps;
  }

  public void apply(QueueChange change) {
    for (QueueStep step : change.getStepsList()) {
      QueueState queue = queues.get(step.getQueueId());
      long last = queue == null ? 0 : queue.lastStep;
      if (hasGaps && (step.getNumber() != last + 1 || (queue != null && queue.holdsRowOf(step)))) {
        continue;
      }
      Invariant.check(
          step.getNumber() == last + 1,
          "step {} of a queue follows step {}",
          step.getNumber(),
          last);
      (queue == null ? add(step) : queue).apply(step);
    }
    if (change.getDroppedIdsCount() > 0) {
      replace(kept -> change.getDroppedIdsList().forEach(kept::remove));
    }
    revision = Math.max(revision, change.getRevision());
    lastChangeIndex = appliedIndex;
    long before = unrolledBytes;
    unrolledBytes = before + change.getSerializedSize() + LoggedBatch.OVERHEAD_BYTES;
  }

  private QueueState add(QueueStep first) {
    QueueState queue = new QueueState(first.getQueueId(), 0);
    replace(all -> all.put(queue.id, queue));
    return queue;
  }

  private void replace(Consumer<Map<Long, QueueState>> change) {
    SortedMap<Long, QueueState> next = new TreeMap<>(queues);
    change.accept(next);
    queues = Collections.unmodifiableSortedMap(next);
  }

  public void release(Release release) {
    for (QueueState queue : queues.values()) {
      release
          .getPartsList()
          .forEach(part -> queue.endHolds(part.getId(), part.getHeldList(), appliedIndex));
    }
  }

  public void drop(DropStaged drop) {
    for (QueueState queue : queues.values()) {
      drop.getIdsList().forEach(id -> queue.endHolds(id, List.of(), appliedIndex));
    }
  }

  /** Notes that the log can cut so many bytes of changes. */
  public void rolled(long bytes) {
    long before = unrolledBytes;
    unrolledBytes = Math.max(0, before - bytes);
  }

  /** The size of the changes that no roll has passed. Any thread. */
  public long unrolledBytes() {
    return unrolledBytes;
  }

  /** A leader with older metadata takes no step, because it could revive a dropped queue. */
  public long revision() {
    return revision;
  }

  /** The queues by id. Any thread. */
  public Map<Long, QueueState> queues() {
    return queues;
  }

  /** The checkpoint; it has no bytes if the partition never had a queue. */
  public QueueChange state() {
    return QueueChange.newBuilder()
        .setRevision(revision)
        .setIndex(lastChangeIndex)
        .setHasGaps(hasGaps)
        .setUnrolledBytes(unrolledBytes)
        .addAllSteps(queues.values().stream().map(QueueState::asStep).toList())
        .build();
  }

  public void restore(QueueChange state) {
    queues = Collections.emptySortedMap();
    state.getStepsList().forEach(step -> add(step).apply(step));
    revision = state.getRevision();
    hasGaps = state.getHasGaps();
    lastChangeIndex = state.getIndex();
    unrolledBytes = state.getUnrolledBytes();
  }
}
