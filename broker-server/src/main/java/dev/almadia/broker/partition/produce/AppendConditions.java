// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import org.jspecify.annotations.Nullable;

/**
 * The conditions under which a batch may be appended.
 *
 * @param producer the producer and its sequences; null for an anonymous producer
 * @param expectedNextOffset the offset that the first record must get, or {@link #ANY}
 */
record AppendConditions(@Nullable ProducerWrite producer, long expectedNextOffset) {
  /** No offset is expected. */
  static final long ANY = -1;

  /** No conditions. */
  static final AppendConditions NONE = new AppendConditions(null, ANY);

  /** Checks that an expected offset is not negative and comes with a partition. */
  static Decision<Ok> checkExpectedOffset(boolean isExpected, long offset, boolean hasPartition) {
    return isExpected && (offset < 0 || !hasPartition)
        ? Decision.refuse(
            Errors.invalid(
                "expected_next_offset",
                String.valueOf(offset),
                "must not be negative, and needs a partition"))
        : Decision.ok();
  }
}
