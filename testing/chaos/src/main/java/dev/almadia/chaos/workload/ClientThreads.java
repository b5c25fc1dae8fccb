// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.AlmadiaException;
import dev.almadia.history.Recorder;
import dev.almadia.history.check.Anomaly;
import dev.almadia.history.check.Vacuity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** The threads of a workload whose clients block, with their history and violations. Any thread. */
final class ClientThreads {
  private static final long RETRY_MILLIS = 100;
  private static final int BROKEN_MAX = 50;

  private final Recorder recorder = new Recorder(System::nanoTime);
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private final List<Anomaly> broken = new CopyOnWriteArrayList<>();
  private final AtomicLong sessions = new AtomicLong();

  // Set by the thread that ends the workload, read by the clients.
  private volatile boolean isStopping;

  Recorder recorder() {
    return recorder;
  }

  long newSession() {
    return sessions.incrementAndGet();
  }

  /** Repeats a step in a new thread until {@link #stop}. An exception is a violation. */
  void repeat(String name, Runnable step) {
    Thread thread =
        new Thread(
            () -> {
              while (!isStopping) {
                step.run();
              }
            },
            "almadia-chaos-" + name);
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler(
        (_, thrown) -> broken("G12", "no client breaks", name + ": " + thrown));
    threads.add(thread);
    thread.start();
  }

  boolean isStopping() {
    return isStopping;
  }

  /** Ends the threads after their current steps, and waits for that. */
  void stop(Duration atMost) {
    isStopping = true;
    demand("every call ends", atMost, () -> threads.stream().noneMatch(Thread::isAlive));
  }

  /** Waits for a condition that a cluster without faults must reach. It may throw until then. */
  void demand(String rule, Duration atMost, BooleanSupplier holds) {
    long endNanos = System.nanoTime() + atMost.toNanos();
    String lastError = "none";
    do {
      try {
        if (holds.getAsBoolean()) {
          return;
        }
      } catch (AlmadiaException e) {
        lastError = e.reason() + " " + e.getMessage();
      }
      pause(RETRY_MILLIS);
    } while (System.nanoTime() - endNanos < 0);
    broken("G11", rule, "not after " + atMost.toSeconds() + " s; last error: " + lastError);
  }

  void broken(String guarantee, String rule, String text) {
    if (broken.size() < BROKEN_MAX) {
      broken.add(new Anomaly(rule, guarantee, text, List.of()));
    }
  }

  /** The result so far, with more counts of the workload's own. */
  Account account(Map<String, Long> more) {
    SortedMap<String, Long> operations = new TreeMap<>(more);
    Vacuity.of(recorder.history())
        .kinds()
        .forEach((kind, count) -> {
          operations.put(kind + " ok", count.succeeded());
          operations.put(kind + " failed", count.begun() - count.succeeded());
        });
    return new Account(recorder.history(), new ArrayList<>(broken), operations);
  }

  static void pause(long millis) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
  }
}
