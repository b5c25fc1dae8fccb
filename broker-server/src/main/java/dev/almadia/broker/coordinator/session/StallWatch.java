// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.session;

import dev.almadia.broker.coordinator.core.HeldRecords;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Judges whether any partition of a member is stalled; {@link HeldRecords} has the rule for one.
 * Stream executor only.
 */
final class StallWatch {
  /** A member is shown as stalled once a partition has been stalled or halted this long. */
  private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final SessionContext context;
  private final Collection<OwnedPartition> partitions;
  private long activeNanos;
  private boolean saysStalled; // by the client's last heartbeat

  // The longest times of any partition, at the last tick.
  private long stalledNanos;
  private long haltedNanos;

  StallWatch(SessionContext context, Collection<OwnedPartition> partitions) {
    this.context = context;
    this.partitions = partitions;
    this.activeNanos = context.nanoTime();
  }

  /** Notes that the client has sent a message. */
  void clientActive() {
    activeNanos = context.nanoTime();
  }

  void heartbeat(boolean isStalled) {
    saysStalled = isStalled;
  }

  /** To be called a few times a second. */
  void tick() {
    long now = context.nanoTime();
    OptionalLong workedSentNanos =
        partitions.stream()
            .flatMapToLong(partition -> partition.held().workedSentNanos().stream())
            .reduce((one, other) -> one - other > 0 ? one : other);
    stalledNanos = 0;
    haltedNanos = 0;
    for (OwnedPartition partition : partitions) {
      HeldRecords held = partition.held();
      if (partition.isPaused()) {
        held.progressed(now);
      } else if (workedSentNanos.isPresent()) {
        held.memberWorked(workedSentNanos.getAsLong(), now);
      }
      stalledNanos = Math.max(stalledNanos, held.stalledNanos(activeNanos, now));
      haltedNanos = Math.max(haltedNanos, partition.haltedForNanos(now));
    }
  }

  /** Whether the group shows the member as stalled. */
  boolean isStalled() {
    return saysStalled || Math.max(stalledNanos, haltedNanos) >= STALLED_NANOS || isBeyondLimit();
  }

  /**
   * Whether a stall exceeds the limit that the client set. A halted partition does not count,
   * because its next owner would get the same error.
   */
  boolean isBeyondLimit() {
    long limitMs = context.options().getStallLimitMs();
    return limitMs > 0 && stalledNanos >= TimeUnit.MILLISECONDS.toNanos(limitMs);
  }
}
