// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.Record;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Queues the records sent before the topic's partition count is known. Under the producer's lock.
 */
final class EarlyRecords {
  /**
   * A record that is not in a batch yet.
   *
   * @param partition the caller's choice; null if none
   * @param bytes its size in the buffer
   * @param sinceNanos when the caller sent it; System.nanoTime
   * @param future the future returned to the caller
   */
  record Early(
      Record record,
      @Nullable Integer partition,
      long bytes,
      long sinceNanos,
      SendFuture<Acknowledged> future) {}

  private final Deque<Early> waiting = new ArrayDeque<>();

  void add(Early early) {
    waiting.addLast(early);
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Whether a record was sent by this System.nanoTime. */
  boolean hasSentBy(long nanos) {
    return waiting.stream().anyMatch(early -> early.sinceNanos() - nanos <= 0);
  }

  /** Takes all out. */
  List<Early> takeAll() {
    List<Early> all = new ArrayList<>(waiting);
    waiting.clear();
    return all;
  }

  /** Takes those out that have waited longer than the timeout. */
  List<Early> takeExpired(TimeoutClock clock, long timeoutNanos) {
    List<Early> old = new ArrayList<>();
    while (!waiting.isEmpty() && clock.nanosSince(waiting.element().sinceNanos()) > timeoutNanos) {
      old.add(waiting.remove());
    }
    return old;
  }
}
