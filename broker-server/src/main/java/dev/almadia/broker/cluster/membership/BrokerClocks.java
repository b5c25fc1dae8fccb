// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.partition.core.retention.AgreedTime;
import dev.almadia.broker.partition.core.retention.ClockFloor;
import dev.almadia.raft.shard.ShardEnvironment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Derives the cluster's time from the clocks of all brokers ({@link AgreedTime}). Appends and
 * record ages use this time, so one wrong clock can neither expire records early nor keep them
 * forever.
 *
 * <p>A peer sends its clock in its hello, before any Raft message. A new leader therefore knows its
 * voters' clocks, and no append waits. Afterwards each peer is polled once a minute. A peer of the
 * first version sends no clock, and is polled as soon as it connects.
 *
 * <p>Any thread. The timer thread calls {@link #turn}.
 */
public final class BrokerClocks {
  /** How long a peer's clock reading is trusted; the clock may be set or drift. */
  private static final long FRESH_MS = TimeUnit.MINUTES.toMillis(1);

  /** A peer that did not answer is asked again. */
  private static final long AGAIN_MS = TimeUnit.SECONDS.toMillis(2);

  /**
   * At startup a broker briefly knows only its own clock. Times within this period are not
   * remembered, since hardly anything was appended.
   */
  private static final long START_MS = TimeUnit.SECONDS.toMillis(2);

  /** A larger change is a step, not drift. */
  private static final long STEP_MS = TimeUnit.MINUTES.toMillis(1);

  /** Clocks that are corrected after a boot are corrected within this time. */
  private static final long STEADY_MS = TimeUnit.HOURS.toMillis(1);

  private final int self;
  private final ShardEnvironment machine;
  private final Supplier<Set<Integer>> brokers;
  private final long startMs;

  /** By broker: clock minus this broker's monotonic clock. */
  private final Map<Integer, Long> offsetsMs = new HashMap<>();

  /** By broker: when to ask for its clock, by the monotonic one. */
  private final Map<Integer, Long> askMs = new HashMap<>();

  /** Monotonic time of the start, or of the last step in the agreed time. */
  private long steadySinceMs;

  // Replaced as a whole under the lock, read by any thread.
  private volatile Now now;

  private record Now(AgreedTime time, ClockFloor floor, boolean isSteady) {}

  /**
   * Knows the machine's clock.
   *
   * @param brokers all that metadata know; empty as long as those may be too old
   */
  public BrokerClocks(int self, ShardEnvironment machine, Supplier<Set<Integer>> brokers) {
    this.self = self;
    this.machine = machine;
    this.brokers = brokers;
    this.startMs = monotonicMs();
    this.steadySinceMs = startMs;
    long own = machine.wallMillis() - startMs;
    offsetsMs.put(self, own);
    now = new Now(AgreedTime.of(List.of(own), 0), ClockFloor.NONE, false);
  }

  private long monotonicMs() {
    return Math.floorDiv(machine.nanoTime(), 1_000_000L);
  }

  /** Records a peer's clock reading. */
  synchronized void heard(int brokerId, long clockMs) {
    long at = monotonicMs();
    offsetsMs.put(brokerId, clockMs - at);
    askMs.put(brokerId, at + FRESH_MS);
    agree(at);
  }

  /**
   * Looks at the machine's clock, which may have been set. To be called about once a second.
   *
   * @param connected other brokers that can be asked
   * @return those of them whose clock is to be asked for now
   */
  synchronized List<Integer> turn(Set<Integer> connected) {
    long at = monotonicMs();
    offsetsMs.put(self, machine.wallMillis() - at);
    agree(at);
    askMs.keySet().retainAll(connected);
    List<Integer> due = new ArrayList<>();
    for (int brokerId : connected) {
      if (askMs.getOrDefault(brokerId, at) <= at) {
        askMs.put(brokerId, at + AGAIN_MS);
        due.add(brokerId);
      }
    }
    return due;
  }

  private void agree(long at) {
    Set<Integer> members = brokers.get();
    if (!members.isEmpty()) {
      offsetsMs.keySet().removeIf(id -> id != self && !members.contains(id));
    }
    AgreedTime before = now.time();
    AgreedTime time = AgreedTime.of(offsetsMs.values(), members.size());
    if (Math.abs(time.appendOffsetMs() - before.appendOffsetMs()) > STEP_MS) {
      steadySinceMs = at;
    }
    boolean isToBeRemembered = time.isKnown() || at - startMs > START_MS;
    ClockFloor floor = now.floor();
    now =
        new Now(
            time,
            isToBeRemembered ? floor.with(at, time.appendOffsetMs()) : floor,
            time.isKnown() && at - steadySinceMs >= STEADY_MS);
  }

  long machineMillis() {
    return machine.wallMillis();
  }

  /** The time, for all that is appended; milliseconds since 1970. */
  public long appendMillis() {
    return monotonicMs() + now.time().appendOffsetMs();
  }

  /**
   * The time for retention. A record that has expired by this time has certainly expired.
   *
   * @param limitMs how long records are kept
   * @return milliseconds since 1970; 0 until enough clocks are known, so that nothing expires
   */
  public long agingMillis(long limitMs) {
    Now known = now;
    if (!known.time().isKnown()) {
      return 0;
    }
    long at = monotonicMs();
    return at + known.floor().lowest(at, limitMs, known.time().agingOffsetMs());
  }

  /** Whether the time has been steady for so long that a log with a different time is wrong. */
  public boolean isSteady() {
    return now.isSteady();
  }

  /** The machine with this time in place of its wall clock. */
  public ShardEnvironment environment() {
    return new ShardEnvironment() {
      @Override
      public long nanoTime() {
        return machine.nanoTime();
      }

      @Override
      public long wallMillis() {
        return appendMillis();
      }

      @Override
      public int random(int bound) {
        return machine.random(bound);
      }
    };
  }
}
