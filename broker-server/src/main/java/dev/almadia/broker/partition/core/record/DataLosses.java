// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.ErrorReason;
import org.jspecify.annotations.Nullable;

/**
 * Computes the loss of a reader that retention has overtaken, or that meets records which were
 * given up. The numbers come from the replica's error, so it does not matter which broker served
 * the read.
 */
public final class DataLosses {
  private DataLosses() {}

  /**
   * The records that a reader loses by continuing at the log start after this error. Null for
   * errors that no loss caused, such as an offset above the end.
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

  /**
   * The error at records that were given up. It has the form of a trim's, so that all clients count
   * the loss. They go on at log_start_offset, which is therefore the end of the loss.
   */
  public static BrokerError givenUp(
      String topic, int partition, LostRange loss, long highWatermark) {
    long lost = loss.getToOffset() - loss.getFromOffset();
    return BrokerError.of(
        ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE,
        "Partition "
            + partition
            + " of topic '"
            + topic
            + "' has lost "
            + lost
            + (lost == 1 ? " record" : " records")
            + " at offset "
            + loss.getFromOffset()
            + ": the last copy was damaged, and an operator gave it up; go on at "
            + loss.getToOffset()
            + ", or skip lost records. A group goes on with 'almadia groups seek GROUP --to "
            + loss.getToOffset()
            + " "
            + topic
            + " -p "
            + partition
            + "'",
        "topic",
        topic,
        "partition",
        partition,
        "requested",
        loss.getFromOffset(),
        "log_start_offset",
        loss.getToOffset(),
        "high_watermark",
        highWatermark,
        "lost_records",
        lost,
        "given_up",
        true);
  }

  /** -1 if there is none. */
  private static long number(BrokerError refusal, String name) {
    String text = refusal.metadata().getOrDefault(name, "");
    return text.matches("[0-9]{1,18}") ? Long.parseLong(text) : -1;
  }
}
