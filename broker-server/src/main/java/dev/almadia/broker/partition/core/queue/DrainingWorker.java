// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import org.jspecify.annotations.Nullable;

/**
 * The one busy worker that gets no records, so that it becomes idle and takes an isolated record.
 * Without it, that record would wait as long as all workers have other work. One thread at a time.
 */
final class DrainingWorker {
  /** It asks again every second. */
  private static final long SILENCE_MS = 3_000;

  private static final int DOUBLINGS_MAX = 12;

  private @Nullable String name;
  private long heardMs;
  private long replaceableMs;
  private int doublings;

  /** Null if the next busy worker that asks takes its place. */
  @Nullable String name(long monotonicMs) {
    return monotonicMs - heardMs <= SILENCE_MS && monotonicMs < replaceableMs ? name : null;
  }

  boolean is(String worker) {
    return worker.equals(name);
  }

  /**
   * Returns whether this busy worker has to drain. The first one has a lease period for that. Each
   * successor of a slow one has twice as long, or workers with long jobs would take turns for ever.
   */
  boolean maybeChoose(String worker, QueueFacts facts) {
    long nowMs = facts.monotonicMs();
    if (!is(worker)) {
      if (name(nowMs) != null) {
        return false;
      }
      if (name != null && nowMs >= replaceableMs) {
        doublings = Math.min(DOUBLINGS_MAX, doublings + 1);
      }
      name = worker;
      replaceableMs = nowMs + ((long) facts.config().getLeaseMs() << doublings);
    }
    heardMs = nowMs;
    return true;
  }

  void clear() {
    name = null;
    doublings = 0;
  }
}
