// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs work that visits many partitions on the read pool. On an event loop it would delay writes
 * and Raft messages at each poll of a console. Any thread.
 */
final class PartitionScans {
  /** A smaller scan is not worth a change of thread. */
  static final int LARGE_PARTITIONS = 500;

  /**
   * A hung disk blocks the read pool, and health must still answer. The timer thread then takes
   * over.
   */
  private static final long POOL_WAIT_MS = 250;

  private PartitionScans() {}

  /** The executor for a scan of so many partitions. It never rejects a task. */
  static Executor executor(BrokerContext context, int partitions) {
    return partitions < LARGE_PARTITIONS ? Runnable::run : scan -> submit(context, scan);
  }

  private static void submit(BrokerContext context, Runnable scan) {
    AtomicBoolean started = new AtomicBoolean();
    Runnable once =
        () -> {
          if (started.compareAndSet(false, true)) {
            scan.run();
          }
        };
    if (context.readPool().maybeRun(once)) {
      Async.schedule(context, once, POOL_WAIT_MS);
    } else {
      once.run();
    }
  }
}
