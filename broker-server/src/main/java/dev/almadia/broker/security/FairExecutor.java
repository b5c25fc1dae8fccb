// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multiset;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Lets principals or hosts take turns on a pool of threads. Only a few tasks of each are in the
 * pool at once, so a long backlog of one delays no other. Its user bounds the backlog. Any thread.
 */
public final class FairExecutor {
  private final Executor pool;
  private final int runningMax;

  // Both under this object's lock.
  private final Multiset<String> running = HashMultiset.create();
  private final ListMultimap<String, Runnable> waiting = LinkedListMultimap.create();

  /** At most {@code runningMax} tasks of one owner are in the pool. */
  public FairExecutor(Executor pool, int runningMax) {
    this.pool = pool;
    this.runningMax = runningMax;
  }

  /** Starts the tasks of one owner in their order. */
  public Executor of(String owner) {
    return task -> submit(owner, task);
  }

  private synchronized void submit(String owner, Runnable task) {
    if (running.count(owner) == runningMax) {
      waiting.put(owner, task);
      return;
    }
    running.add(owner);
    try {
      pool.execute(() -> {
        try {
          task.run();
        } finally {
          passOn(owner);
        }
      });
    } catch (RuntimeException | Error e) {
      running.remove(owner);
      throw e;
    }
  }

  private synchronized void passOn(String owner) {
    running.remove(owner);
    try {
      if (waiting.containsKey(owner)) {
        submit(owner, waiting.get(owner).remove(0));
      }
    } catch (RejectedExecutionException stopped) {
      waiting.clear();
    }
  }
}
