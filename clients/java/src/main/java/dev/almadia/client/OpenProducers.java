// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Flushes the producers that a program has not closed, when their client closes or the JVM exits.
 * Thread-safe; it calls no producer under its lock.
 */
final class OpenProducers {
  private final Duration timeout;
  private final ExitHook hook;
  private final OutputLedger output;
  private final Set<ProducerCore> open = new HashSet<>();

  /** With a timeout of zero, the producers need nothing at the JVM's exit. */
  OpenProducers(Duration timeout, ExitHook hook, OutputLedger output) {
    this.timeout = timeout;
    this.hook = hook;
    this.output = output;
  }

  /**
   * Whether warnings must go to standard error, because the JVM exits and logging frameworks close
   * their files in hooks of their own.
   */
  boolean isExiting() {
    return !timeout.isZero() && ExitHook.isExiting();
  }

  synchronized void add(ProducerCore producer) {
    open.add(producer);
    updateHook();
  }

  synchronized void remove(ProducerCore producer) {
    open.remove(producer);
    updateHook();
  }

  /** A producer that has closed itself may leave a failure that the exit must report. */
  synchronized void updateHook() {
    hook.setNeeded(this, !timeout.isZero() && (!open.isEmpty() || output.unseen() != null));
  }

  /** Waits for the records that are queued so far. Returns false on a timeout or an interrupt. */
  boolean flush(Duration atMost) {
    long beganNanos = System.nanoTime();
    List<ProducerCore> all = snapshot();
    all.forEach(producer -> producer.flush(Duration.ZERO));
    return all.stream()
        .allMatch(producer -> producer.flush(atMost.minusNanos(System.nanoTime() - beganNanos)));
  }

  /** It closes nothing: the program's own hooks may still send. */
  void flushAtExit() {
    if (timeout.isZero()) {
      return;
    }
    List<ProducerCore> all = snapshot();
    drain(all);
    all.forEach(ProducerCore::logUnacknowledged);
    AlmadiaException unseen = output.unseen();
    if (unseen != null) {
      FailureLog.errorAtExit(unseen);
    }
  }

  /** Records that are not acknowledged in time fail. */
  void close() {
    List<ProducerCore> all = snapshot();
    drain(all);
    all.forEach(ProducerCore::closeNow);
  }

  private void drain(List<ProducerCore> producers) {
    long endNanos = System.nanoTime() + timeout.toNanos();
    producers.forEach(producer -> producer.flush(Duration.ZERO));
    producers.forEach(producer -> producer.drain(Duration.ofNanos(endNanos - System.nanoTime())));
  }

  private synchronized List<ProducerCore> snapshot() {
    return List.copyOf(open);
  }
}
