// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.placement;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.OperationImage;

/**
 * Computes the rate at which a broker may copy to lagging replicas: the minimum of its setting and
 * the throttles of running operations. All copying of a broker shares this rate, so no throttle is
 * ever exceeded. Pure.
 */
public final class CatchUpThrottles {
  /** Below this a single large entry takes so long that the replica seems to hang. */
  public static final long BYTES_PER_SECOND_MIN = 64 << 10;

  private CatchUpThrottles() {}

  /**
   * The rate that is in force.
   *
   * @param settingBytesPerSecond the broker's setting; 0 for no limit
   * @return at least 1; {@link Long#MAX_VALUE} for no limit
   */
  public static long bytesPerSecond(MetadataImage image, long settingBytesPerSecond) {
    long rate = settingBytesPerSecond == 0 ? Long.MAX_VALUE : settingBytesPerSecond;
    for (OperationImage operation : image.runningOperations()) {
      long throttle = operation.throttleBytesPerSecond();
      if (throttle > 0) {
        rate = Math.min(rate, throttle);
      }
    }
    return rate;
  }

  /** Validates the throttle of an admin request. */
  public static Decision<Ok> check(long throttleBytesPerSecond) {
    return throttleBytesPerSecond == 0 || throttleBytesPerSecond >= BYTES_PER_SECOND_MIN
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "throttle_bytes_per_second",
                String.valueOf(throttleBytesPerSecond),
                "must be 0 (the broker's setting) or at least " + BYTES_PER_SECOND_MIN));
  }
}
