// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.quota;

import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.security.SecurityRuntime;
import dev.almadia.v1.PrincipalQuota;
import java.util.function.Supplier;

/**
 * One rate of one principal, with a burst of one second. Any thread.
 *
 * <p>A message's size is known only after it was read, so the bucket can go into debt. It keeps two
 * totals: {@code charged} rises with each message, and {@code paid} rises with time. A call notes
 * {@code charged} as its mark, and waits until {@code paid} reaches it. Calls therefore proceed in
 * the order of their marks, without a queue.
 */
final class TokenBucket {
  private static final double MS_PER_SECOND = 1_000;

  final Limit limit;
  private final Supplier<PrincipalQuota> quota;
  private final SecurityRuntime runtime;

  // All below: under this object's lock.
  private double charged;
  private double paid = Double.POSITIVE_INFINITY;
  private long paidAtMs;
  private long usualAmount = 1;

  TokenBucket(Limit limit, Supplier<PrincipalQuota> quota, SecurityRuntime runtime) {
    this.limit = limit;
    this.quota = quota;
    this.runtime = runtime;
  }

  /** Charges an amount, or refunds a negative one, and returns the mark behind it. */
  synchronized double charge(long amount) {
    if (refill() > 0) {
      charged += amount;
    }
    return charged;
  }

  /** The time until everything before the mark is paid, at the current rate. */
  synchronized long waitMs(double mark) {
    long rate = refill();
    double debt = Math.min(mark, charged) - paid;
    return debt <= 0 ? 0 : (long) Math.ceil(debt * MS_PER_SECOND / rate);
  }

  long rate() {
    return limit.of(quota.get());
  }

  /** Whether a new bucket would behave the same. */
  synchronized boolean isFull() {
    long rate = refill();
    return paid >= charged + rate;
  }

  /** The moving average of the amounts passed to {@link #learn}. */
  synchronized long usualAmount() {
    return usualAmount;
  }

  synchronized void learn(long amount) {
    usualAmount = (usualAmount + amount) / 2;
  }

  void countDelay(long millis) {
    Metric.QUOTA_DELAY
        .counter(runtime.meters(), quota.get().getPrincipal(), limit.fieldName())
        .increment(millis / MS_PER_SECOND);
  }

  /** Returns the current rate; 0 means no limit and cancels the debt. */
  private long refill() {
    long rate = rate();
    if (rate == 0) {
      paid = Double.POSITIVE_INFINITY;
    } else {
      long nowMs = runtime.monotonicMs();
      paid = Math.min(charged + rate, paid + (nowMs - paidAtMs) / MS_PER_SECOND * rate);
      paidAtMs = nowMs;
    }
    return rate;
  }
}
