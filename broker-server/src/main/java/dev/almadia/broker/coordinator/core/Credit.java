// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.v1.ConsumeCredit;

/**
 * A consumer's remaining flow-control credit, in records and bytes. A unit that was never granted
 * is unlimited, so a consumer may count records only. A message is charged in full even if it
 * exceeds the credit, which can therefore be negative. One thread at a time.
 */
public final class Credit {
  /** A flood of grants ends here, far from an overflow. */
  private static final long LEFT_MAX = Long.MAX_VALUE / 4;

  private static final long NEVER_GRANTED = Long.MIN_VALUE;

  private long records = NEVER_GRANTED;
  private long bytes = NEVER_GRANTED;

  /** Refuses a negative or empty grant. */
  public static Decision<Ok> check(ConsumeCredit credit) {
    if (credit.getRecords() < 0) {
      return Decision.refuse(
          Errors.invalid(
              "credit.records", String.valueOf(credit.getRecords()), "must not be negative"));
    }
    if (credit.getBytes() < 0) {
      return Decision.refuse(
          Errors.invalid(
              "credit.bytes", String.valueOf(credit.getBytes()), "must not be negative"));
    }
    return credit.getRecords() == 0 && credit.getBytes() == 0
        ? Decision.refuse(
            Errors.invalid("credit", "0 records, 0 bytes", "records or bytes must be above 0"))
        : Decision.ok();
  }

  /** Adds to what is left; neither is negative. */
  public void grant(long moreRecords, long moreBytes) {
    records = added(records, moreRecords);
    bytes = added(bytes, moreBytes);
  }

  private static long added(long left, long more) {
    if (more == 0) {
      return left;
    }
    return Math.min(LEFT_MAX, Math.min(more, LEFT_MAX) + (left == NEVER_GRANTED ? 0 : left));
  }

  public boolean isGranted() {
    return records != NEVER_GRANTED || bytes != NEVER_GRANTED;
  }

  public boolean isOpen() {
    return isGranted() && recordsLeft() > 0 && bytesLeft() > 0;
  }

  /** Records that may be sent; at or below 0 none, Long.MAX_VALUE if only bytes count. */
  public long recordsLeft() {
    return records == NEVER_GRANTED ? Long.MAX_VALUE : records;
  }

  /** Bytes that may be sent; at or below 0 none, Long.MAX_VALUE if only records count. */
  public long bytesLeft() {
    return bytes == NEVER_GRANTED ? Long.MAX_VALUE : bytes;
  }

  public void charge(long sentRecords, long sentBytes) {
    records = records == NEVER_GRANTED ? records : records - sentRecords;
    bytes = bytes == NEVER_GRANTED ? bytes : bytes - sentBytes;
  }
}
