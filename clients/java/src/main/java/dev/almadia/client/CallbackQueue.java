// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues callbacks under a lock and runs them outside it, in order and one at a time, on whichever
 * thread arrives first. Their exceptions are logged and not propagated. Thread-safe.
 */
final class CallbackQueue {
  private static final Logger LOG = LoggerFactory.getLogger(CallbackQueue.class);

  private final Queue<Runnable> steps = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean running = new AtomicBoolean();

  /** Queues a callback. Call it under the lock, so that callbacks keep the order of events. */
  void add(Runnable step) {
    steps.add(step);
  }

  /** Runs the queued callbacks, unless another thread already does. Call it without the lock. */
  void run() {
    while (!steps.isEmpty() && running.compareAndSet(false, true)) {
      try {
        Runnable step = steps.poll();
        while (step != null) {
          guarded(step);
          step = steps.poll();
        }
      } finally {
        running.set(false);
      }
    }
  }

  /** Runs a callback now, and logs its exception. */
  static void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      LOG.warn("a consumer's listener failed", e);
    }
  }
}
