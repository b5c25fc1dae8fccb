// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.quota;

import dev.almadia.broker.security.SecurityRuntime;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Tells one call when it may go on, by one rate of its principal. Any thread. */
public final class Pace {
  /** A waiting call notices a changed quota within this time. */
  private static final long RECHECK_MS = 1_000;

  final TokenBucket bucket;
  private final SecurityRuntime runtime;

  // All below: under this object's lock.
  private double mark;
  private long reserved;
  private long chargedAmount;
  private @Nullable Future<?> timer;
  private boolean isWaiting;
  private boolean isClosed;

  Pace(TokenBucket bucket, SecurityRuntime runtime) {
    this.bucket = bucket;
    this.runtime = runtime;
    mark = bucket.charge(0);
  }

  /**
   * Charges the usual amount in advance. Otherwise all calls that arrive during a wait would be
   * read together.
   */
  public synchronized void reserve() {
    reserve(bucket.usualAmount());
  }

  /** Charges an announced amount in advance. */
  public synchronized void reserve(long amount) {
    reserved = amount;
    mark = bucket.charge(reserved) - reserved;
  }

  /** Charges a message that was read or sent. The call's next one waits for it. */
  public synchronized void charge(long amount) {
    chargedAmount += amount;
    double behind = bucket.charge(amount - reserved);
    // A waiting stream keeps its place when it sends a heartbeat; otherwise it could wait forever.
    if (!isWaiting) {
      mark = behind;
    }
    if (reserved > 0) {
      bucket.learn(Math.max(1, amount));
      reserved = 0;
    }
  }

  /** The sum of all charges. */
  public synchronized long chargedAmount() {
    return chargedAmount;
  }

  /** Takes back what was charged since {@link #chargedAmount} returned this sum. */
  public synchronized void refundTo(long earlierAmount) {
    mark = bucket.charge(earlierAmount - chargedAmount);
    chargedAmount = earlierAmount;
  }

  /** The time until the call may go on; 0 if it may now. */
  public synchronized long waitMs() {
    return bucket.waitMs(mark);
  }

  /**
   * Whether the call may go on now. If not, {@code retry} runs later on the timer thread and must
   * ask again. Only one retry is pending at a time.
   */
  public synchronized boolean mayProceed(Runnable retry) {
    long pauseMs = Math.min(waitMs(), RECHECK_MS);
    isWaiting = pauseMs > 0;
    if (isWaiting && timer == null && !isClosed) {
      bucket.countDelay(pauseMs);
      timer =
          runtime.schedule(
              () -> {
                synchronized (this) {
                  timer = null;
                }
                retry.run();
              },
              pauseMs);
    }
    return !isWaiting;
  }

  synchronized void close() {
    isClosed = true;
    if (reserved > 0) {
      mark = bucket.charge(-reserved);
      reserved = 0;
    }
    if (timer != null) {
      timer.cancel(false);
    }
  }
}
