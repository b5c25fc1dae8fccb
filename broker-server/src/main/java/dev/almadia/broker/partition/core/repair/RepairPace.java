// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.repair;

import dev.almadia.raft.store.Damage;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Decides when the damage of one replica is read again, and how long its rebuild must wait. */
public final class RepairPace {
  private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(250);

  /** A passing fault ends within this time, unless the drive is slow. */
  private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  /** A slow drive rests so many times as long as a fruitless pass has read. */
  private static final int REST_FACTOR = 10;

  private static final long REST_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

  /** Brokers that start together reach each other within this time. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(20);

  /** The damage at the end of the last pass. */
  private List<Damage> left = List.of();

  private long endedNanos;
  private long progressNanos;
  private long backOffNanos;
  private long readNanos;
  private boolean hasProgressed = true;

  public RepairPace(long nowNanos) {
    endedNanos = nowNanos;
    progressNanos = nowNanos;
  }

  /**
   * Whether the next pass should begin.
   *
   * @param urgent the damage that readers may wait for; what is new in it shortens the pause
   */
  public boolean isDue(long nowNanos, List<Damage> urgent) {
    long waitedNanos = nowNanos - endedNanos;
    return waitedNanos >= Math.max(backOffNanos, Math.min(REST_FACTOR * readNanos, REST_NANOS_MAX))
        || (waitedNanos >= Math.max(PAUSE_NANOS_MIN, readNanos) && hasNew(urgent));
  }

  /**
   * Notes the end of a pass.
   *
   * @param probeNanos how long it has read from the device
   */
  public void passEnded(long nowNanos, long probeNanos, boolean hasRepaired, List<Damage> damage) {
    backOffNanos =
        hasRepaired || hasNew(damage)
            ? PAUSE_NANOS_MIN
            : Math.min(Math.max(2 * backOffNanos, PAUSE_NANOS_MIN), PAUSE_NANOS_MAX);
    readNanos = hasRepaired ? 0 : probeNanos;
    progressNanos = hasRepaired ? nowNanos : progressNanos;
    hasProgressed = hasRepaired;
    endedNanos = nowNanos;
    left = damage;
  }

  /**
   * Whether a replica that did not start may still do so without a rebuild.
   *
   * @param awaitsCopies whether it has damaged entries, and may ask other brokers for them
   */
  public boolean mayHeal(long nowNanos, boolean awaitsCopies) {
    return hasProgressed || (awaitsCopies && nowNanos - progressNanos < GRACE_NANOS);
  }

  /** Whether no pass has ended yet, or the last one has repaired something. */
  public boolean isPromising() {
    return hasProgressed;
  }

  private boolean hasNew(List<Damage> damage) {
    return !damage.equals(left)
        && damage.stream()
            .anyMatch(one ->
                left.stream()
                    .noneMatch(old ->
                        old.fromIndex() <= one.fromIndex() && one.toIndex() <= old.toIndex()));
  }
}
