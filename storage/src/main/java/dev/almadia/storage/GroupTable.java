// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * The in-memory state of all Raft groups of a store. The log writer updates it; any thread reads.
 */
final class GroupTable {
  private final Map<Long, GroupState> states = new ConcurrentHashMap<>();
  private final Map<Long, GroupFault> faults = new ConcurrentHashMap<>();
  private final ReentrantReadWriteLock removalLock = new ReentrantReadWriteLock();

  /** The bounds of each group as of the last round, by group id. Destroyed groups are left out. */
  Map<Long, GroupState> states() {
    return states;
  }

  /** The reason for each group that cannot be used, by group id. */
  Map<Long, GroupFault> faults() {
    return faults;
  }

  /** Write-locked while a round that removes rows goes to RocksDB and its bounds are published. */
  ReentrantReadWriteLock removalLock() {
    return removalLock;
  }

  /** Publishes the states that a round has written. These groups no longer have a fault. */
  void update(Map<Long, GroupState> changed) {
    changed.forEach((groupId, state) ->
        states.compute(groupId, (id, old) -> state.meta().destroyed() ? null : state));
    faults.keySet().removeAll(changed.keySet());
  }

  /**
   * Ends a group's fault, unless a round has replaced or destroyed that replica meanwhile. Any
   * thread.
   */
  boolean maybeEndFault(long groupId, GroupState former, GroupState restored) {
    removalLock.writeLock().lock();
    try {
      return faults.containsKey(groupId)
          && states.replace(groupId, former, restored)
          && faults.remove(groupId) != null;
    } finally {
      removalLock.writeLock().unlock();
    }
  }

  /**
   * Waits for the reads that hold the removal lock. They may use rows that have been replaced
   * since.
   */
  @SuppressWarnings("LockNotBeforeTry") // Nothing runs under the lock.
  void awaitRepeatedReads() {
    removalLock().writeLock().lock();
    removalLock().writeLock().unlock();
  }
}
