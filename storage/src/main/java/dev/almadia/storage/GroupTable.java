// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import dev.almadia.raft.store.StoreSpace;
import dev.almadia.raft.store.WriteRound;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** The in-memory state of all Raft groups of a store. The log writer updates it; any thread reads. */
final class GroupTable {
  private final Map<Long, GroupState> states = new ConcurrentHashMap<>();
  private final Map<Long, Fault> faults = new ConcurrentHashMap<>();
  private final ReentrantReadWriteLock removalLock = new ReentrantReadWriteLock();

  /** The bounds of each group as of the last round, by group id. */
  Map<Long, GroupState> states() { return states; }

  /** The reason for each group that cannot be used, by group id. */
  Map<Long, Fault> faults() { return faults; }

  /** Write-locked while a round that removes rows goes to RocksDB and its bounds are published. */
  ReentrantReadWriteLock removalLock() { return removalLock; }

  /** Publishes the states that a round has written. These groups no longer have a fault. */
  void update(Map<Long, GroupState> changed) {
    states.putAll(changed);
    faults.keySet().removeAll(changed.keySet());
  }
}
