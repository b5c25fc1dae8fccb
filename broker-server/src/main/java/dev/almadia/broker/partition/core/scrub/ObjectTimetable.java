// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.scrub;

import com.google.common.hash.Hashing;
import dev.almadia.internal.v1.Segment;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Says when the scrub reads the objects of one partition, in one term of its leader.
 *
 * <p>An object's times follow from its name and the clock alone. So a new leader goes on where the
 * last one has stopped, and nothing is saved. An object whose time passes while the partition has
 * no leader waits for its next one.
 */
public final class ObjectTimetable {
  /**
   * Each object has its own period, which is shorter than the interval by at most one in so many
   * parts. So a restart at the same hour of each day does not always hit the same objects.
   */
  private static final int PERIOD_PARTS = 16;

  private record Visit(long timeMs, Segment segment) {}

  private final ScrubPace pace;
  private final Queue<Visit> planned = new PriorityQueue<>(Comparator.comparingLong(Visit::timeMs));

  /** The names of the objects whose reads have started and not finished since the last plan. */
  private final Set<String> unfinished = new HashSet<>();

  private long plannedUntilMs;

  /** Begins at a time in milliseconds since 1970. Later times must not go back. */
  public ObjectTimetable(ScrubPace pace, long nowMs) {
    this.pace = pace;
    this.plannedUntilMs = nowMs;
  }

  /**
   * The object to read now; null if none is due. It stays due until {@link #start}.
   *
   * @param uploaded is asked about once in {@link ScrubPace#turnMs}, because it may be long
   */
  public @Nullable Segment due(long nowMs, Supplier<List<Segment>> uploaded) {
    if (pace.intervalMs() > 0 && planned.isEmpty() && nowMs >= plannedUntilMs) {
      // A leader that is late by many intervals still reads each object only once.
      long fromMs = Math.max(plannedUntilMs, nowMs - pace.intervalMs());
      plannedUntilMs = nowMs + pace.turnMs();
      uploaded.get().stream()
          .map(segment ->
              new Visit(
                  unfinished.contains(segment.getName()) ? nowMs : timeAfter(fromMs, segment),
                  segment))
          .filter(visit -> visit.timeMs() <= plannedUntilMs)
          .forEach(planned::add);
      unfinished.clear();
    }
    Visit next = planned.peek();
    return next == null || next.timeMs() > nowMs ? null : next.segment();
  }

  /**
   * Goes on behind the object that was due. Without {@link #finish}, the next plan has it again. So
   * an outage skips no object, and one that the store always refuses holds up no other.
   */
  public void start() {
    unfinished.add(planned.remove().segment().getName());
  }

  /** Notes that an object was read. */
  public void finish(Segment segment) {
    unfinished.remove(segment.getName());
  }

  /** Whether a read runs, or has failed and waits for the next plan. */
  public boolean hasUnfinished() {
    return !unfinished.isEmpty();
  }

  private long timeAfter(long timeMs, Segment segment) {
    long hash = Hashing.murmur3_128().hashUnencodedChars(segment.getName()).asLong() >>> 1;
    long periodMs = pace.intervalMs() - hash % (1 + pace.intervalMs() / PERIOD_PARTS);
    return timeMs + periodMs - Math.floorMod(timeMs - hash, periodMs);
  }
}
