// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.routing.BrokerContext;
import java.util.concurrent.TimeUnit;

/** Tells the partitions of a broker when to give up state that has expired. Any thread. */
final class MemoryPressure {
  /** Each partition asks in each turn, so the largest share is found only so often. */
  private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final BrokerContext broker;
  private long largestBytes;
  private long sampledNanos;

  MemoryPressure(BrokerContext broker) {
    this.broker = broker;
  }

  /** A refusal counts too, because a table of record ids doubles when it grows. */
  boolean isShort(Bound bound) {
    return broker.memory().isShort(bound) || broker.memory().refusals().has(bound.setting().key());
  }

  /** Whether transactions are short of memory, and this owner has half as much as the largest. */
  synchronized boolean isAmongLargest(String owner) {
    if (!isShort(Bound.TRANSACTIONS)) {
      return false;
    }
    FairShares shares = broker.memory().of(Bound.TRANSACTIONS);
    if (largestBytes == 0 || broker.nanoTime() - sampledNanos > SAMPLE_NANOS) {
      sampledNanos = broker.nanoTime();
      largestBytes =
          shares.usage().largest().stream().mapToLong(FairShares.Share::held).max().orElse(0);
    }
    return 2 * shares.heldBy(owner) >= largestBytes;
  }
}
