// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.StoreException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads entries from the store for lagging followers and state machines. Shards ask, and executor
 * threads read and answer; lock-free.
 *
 * <p>All loads of a broker share a memory budget. A load reserves its share before it starts and
 * releases it when the shard is done with the result. A load that does not fit is refused and
 * retried later. Any number of followers may therefore lag by any distance.
 */
final class EntryLoader {
  /** The place before an entry. */
  record Anchor(EntryId id, long nextOffset) {
    /** For reads that need no place before them. */
    static final Anchor NONE = new Anchor(EntryId.ZERO, 0);
  }

  /**
   * Describes the entries to load.
   *
   * @param anchor the place before the first entry; null if it has to be looked up
   */
  record Page(long groupId, long fromIndex, long toIndex, long maxBytes, @Nullable Anchor anchor) {}

  /**
   * Holds loaded entries. The receiver must call {@link #release} with its page.
   *
   * @param anchor place before the first entry, null if the load failed
   * @param entries empty if the load failed
   * @param failure why, null if the read was refused or worked
   */
  record Loaded(
      Page page, @Nullable Anchor anchor, List<Entry> entries, @Nullable StoreException failure) {}

  private final LogStore store;
  private final Executor executor;
  private final ShardLimits limits;
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicLong heldBytes = new AtomicLong();
  private final AtomicLong loads = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();

  EntryLoader(LogStore store, Executor executor, ShardLimits limits) {
    this.store = store;
    this.executor = executor;
    this.limits = limits;
  }

  /**
   * Starts a read.
   *
   * @param answer called by a thread of the executor, always, if this returned true
   * @return false if there is no room now
   */
  boolean load(Page page, Consumer<Loaded> answer) {
    return maybeStart(page, () -> answer.accept(read(page)));
  }

  /**
   * Reads a header alone, so a damaged payload is no obstacle. A thread of the executor calls one
   * of the two consumers, unless there is no room now.
   */
  void header(
      long groupId, long index, Consumer<EntryHeader> answer, Consumer<StoreException> failed) {
    Page page = new Page(groupId, index, index, 0, Anchor.NONE);
    boolean _ =
        maybeStart(
            page,
            () -> {
              try {
                answer.accept(store.header(groupId, index));
              } catch (StoreException e) {
                failed.accept(e);
              } finally {
                release(page);
              }
            });
  }

  private boolean maybeStart(Page page, Runnable read) {
    int runningBefore = running.getAndIncrement();
    long heldBefore = heldBytes.getAndAdd(page.maxBytes());
    boolean fits =
        runningBefore < limits.loadsMax()
            && (runningBefore == 0 || heldBefore + page.maxBytes() <= limits.loadBytesMax());
    if (fits) {
      try {
        executor.execute(read);
        loads.incrementAndGet();
        return true;
      } catch (RejectedExecutionException e) {
        // A rejected read is refused below, like one that has no room.
        fits = false;
      }
    }
    release(page);
    refused.incrementAndGet();
    return false;
  }

  private Loaded read(Page page) {
    try {
      Anchor anchor = page.anchor();
      if (anchor == null) {
        EntryHeader header = store.header(page.groupId(), page.fromIndex() - 1);
        anchor = new Anchor(new EntryId(header.term(), header.index()), header.nextOffset());
      }
      List<Entry> entries =
          store.read(page.groupId(), page.fromIndex(), page.toIndex(), page.maxBytes());
      return new Loaded(page, anchor, entries, null);
    } catch (StoreException e) {
      return new Loaded(page, null, List.of(), e);
    } catch (RuntimeException e) {
      return new Loaded(
          page,
          null,
          List.of(),
          new StoreException(StoreException.Reason.IO, "read failed: " + e, e));
    }
  }

  /** The answer's entries were handed on. */
  void release(Page page) {
    running.decrementAndGet();
    heldBytes.addAndGet(-page.maxBytes());
  }

  /** How many more loads may start now, if their bytes fit. */
  int freeLoads() {
    return limits.loadsMax() - running.get();
  }

  long heldBytes() {
    return heldBytes.get();
  }

  long loads() {
    return loads.get();
  }

  long refused() {
    return refused.get();
  }
}
