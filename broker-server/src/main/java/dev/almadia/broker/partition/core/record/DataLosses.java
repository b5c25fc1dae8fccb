// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.ErrorReason;
import org.jspecify.annotations.Nullable;

/**
 * Computes the loss of a reader that retention has overtaken. The numbers come from the replica's
 * error, so it does not matter which broker served the read.
 */
public final class DataLosses {
  private DataLosses() {}

  /**
   * The records that a reader loses by continuing at the log start after this error. Null for
   * errors that no trim caused, such as an offset above the end.
   *
   * @param partition the reader's partition
   * @param stopOffset the reader's end; later records do not count as lost
   */
  public static @Nullable DataLoss of(BrokerError refusal, int partition, long stopOffset) {
    if (refusal.reason() != ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE) {
      return null;
    }
    long from = number(refusal, "requested");
    long next = Math.min(number(refusal, "log_start_offset"), stopOffset);
    long lost = Math.min(number(refusal, "lost_records"), next - from);
    if (from < 0 || lost <= 0) {
      return null;
    }
    return DataLoss.newBuilder()
        .setPartition(partition)
        .setFromOffset(from)
        .setNextOffset(next)
        .setLostRecords(lost)
        .build();
  }

  /** -1 if there is none. */
  private static long number(BrokerError refusal, String name) {
    String text = refusal.metadata().getOrDefault(name, "");
    return text.matches("[0-9]{1,18}") ? Long.parseLong(text) : -1;
  }
}
