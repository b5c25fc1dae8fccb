// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.kernel;

import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Virtual time and its event queue, ordered by (time, sequence number). Simulation thread only. No
 * event may read a real clock.
 */
public final class EventLoop {
  /** A scheduled event that can be cancelled. */
  public static final class Event implements Comparable<Event> {
    private final long atNanos;
    private final long number;
    private @Nullable Runnable action;

    private Event(long atNanos, long number, Runnable action) {
      this.atNanos = atNanos;
      this.number = number;
      this.action = action;
    }

    public void cancel() {
      action = null;
    }

    public long atNanos() {
      return atNanos;
    }

    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(atNanos, other.atNanos);
      return byTime != 0 ? byTime : Long.compare(number, other.number);
    }

    @Override
    public boolean equals(Object other) {
      return this == other;
    }

    @Override
    public int hashCode() {
      return Long.hashCode(number);
    }
  }

  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private long nowNanos;
  private long made;
  private long done;

  public long nowNanos() {
    return nowNanos;
  }

  public long done() {
    return done;
  }

  public int waiting() {
    return events.size();
  }

  /** When the next one happens, {@link Long#MAX_VALUE} if there is none. */
  public long nextNanos() {
    Event next = events.peek();
    return next == null ? Long.MAX_VALUE : next.atNanos;
  }

  /** Schedules an action at this time, or now if the time has passed. */
  public Event at(long nanos, Runnable action) {
    Event event = new Event(Math.max(nanos, nowNanos), made++, action);
    events.add(event);
    return event;
  }

  /** Schedules an action after a delay. */
  public Event after(long delayNanos, Runnable action) {
    return at(nowNanos + Math.max(0, delayNanos), action);
  }

  /** Runs the next event due by this time. If there is none, advances the clock to that time. */
  public boolean runNext(long untilNanos) {
    Event next = events.peek();
    if (next == null || next.atNanos > untilNanos) {
      nowNanos = Math.max(nowNanos, untilNanos);
      return false;
    }
    events.poll();
    nowNanos = next.atNanos;
    Runnable action = next.action;
    if (action != null) {
      next.action = null;
      done++;
      action.run();
    }
    return true;
  }
}
