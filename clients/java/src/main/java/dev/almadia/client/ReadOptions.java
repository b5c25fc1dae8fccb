// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.Filter;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.ReadConsistency;
import dev.almadia.v1.SubscribeRequest;
import java.time.Duration;

/**
 * Settings of a {@link Subscription}. Immutable.
 *
 * @param onDataLoss whether to fail or skip when unread records are removed. {@link
 *     Subscription.Chunk#lostRecords} reports the number skipped
 * @param filter selects the records; brokers do not send the others
 * @param maxStaleness lets the current broker serve reads from a follower that is at most this
 *     stale; 100 ms to 1 day. Zero reads from leaders only
 * @param direct whether to connect directly to reachable leaders. Otherwise, and always with
 *     maxStaleness, reads go through the current broker
 */
public record ReadOptions(
    OnDataLoss onDataLoss, Filter filter, Duration maxStaleness, boolean direct) {
  private static final Duration STALENESS_MIN = Duration.ofMillis(100);
  private static final Duration STALENESS_MAX = Duration.ofDays(1);

  /** Checks the values. */
  public ReadOptions {
    if (onDataLoss == OnDataLoss.UNRECOGNIZED) {
      throw new IllegalArgumentException("onDataLoss: fail or skip");
    }
    boolean isInRange =
        maxStaleness.compareTo(STALENESS_MIN) >= 0 && maxStaleness.compareTo(STALENESS_MAX) <= 0;
    if (!isInRange && !maxStaleness.isZero()) {
      throw new IllegalArgumentException("maxStaleness: 100 ms to 1 day, or zero");
    }
  }

  /** Returns the defaults: no filter, direct reads from leaders, and failure on data loss. */
  public static ReadOptions defaults() {
    return new ReadOptions(
        OnDataLoss.ON_DATA_LOSS_FAIL, Filter.getDefaultInstance(), Duration.ZERO, true);
  }

  /** Sets what happens when retention removes unread records. */
  public ReadOptions withOnDataLoss(OnDataLoss choice) {
    return new ReadOptions(choice, filter, maxStaleness, direct);
  }

  /** Reads only matching records. */
  public ReadOptions withFilter(Filter wanted) {
    return new ReadOptions(onDataLoss, wanted, maxStaleness, direct);
  }

  /** Allows reads from followers that are at most this stale. */
  public ReadOptions withMaxStaleness(Duration age) {
    return new ReadOptions(onDataLoss, filter, age, direct);
  }

  /** Sets whether to connect directly to partition leaders. */
  public ReadOptions withDirect(boolean on) {
    return new ReadOptions(onDataLoss, filter, maxStaleness, on);
  }

  /** Whether leaders are wanted, and no other broker between. */
  boolean isDirect() {
    return direct && maxStaleness.isZero();
  }

  /** Copies these options into a request. */
  SubscribeRequest.Builder addTo(SubscribeRequest.Builder request) {
    request.setOnDataLoss(onDataLoss).setFilter(filter);
    return maxStaleness.isZero()
        ? request
        : request
            .setConsistency(ReadConsistency.READ_CONSISTENCY_BOUNDED_STALENESS)
            .setMaxStalenessMs((int) maxStaleness.toMillis());
  }
}
