// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.UnansweredMessages.Answer;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.DeliveryMode;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits what is sent to a member that handles its stream one message after the other. Such a
 * member sees a revocation only after all records before it, and shows progress only after each
 * message. So a message gets about two seconds of its work, and about two messages are on their
 * way. A fast member soon reaches its credit instead. All times are monotonic. One thread at a
 * time.
 *
 * <p>A member that answers several messages at once is not paced again, because it may wait for
 * more records than the pace allows. For the same reason a silent member gets one more message each
 * second, and all that its credit allows after its revoke timeout.
 */
public final class DeliveryPace {
  private static final long WORK_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Messages grow to at most this many times the size of an answered one. */
  private static final int GROWTH_MAX = 4;

  /** So many messages of one record are sent before the first answer. */
  private static final int FIRST_MESSAGES = 16;

  private final UnansweredMessages unanswered = new UnansweredMessages();
  private final long timeoutNanos;
  private boolean readsAhead;
  private boolean isPaced;
  private long messageRecords = 1;
  private long aheadMessages = FIRST_MESSAGES;

  /** The time for the last message of one record, which includes any cost for each message. */
  private long singleNanos;

  /** The time for the last message. */
  private long lastNanos;

  /** With at-most-once delivery a timeout repeats nothing, and each message costs a commit. */
  public DeliveryPace(ConsumeOpen options) {
    timeoutNanos = TimeUnit.MILLISECONDS.toNanos(options.getRevokeTimeoutMs());
    isPaced = options.getDelivery() != DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE;
    if (options.getPartitionCreditBytes() > 0 || options.getReadsDirectly()) {
      readAhead();
    }
  }

  /**
   * Notes that the member has credit for each partition. It then reads its stream into buffers, and
   * sees a revocation at once.
   */
  public void readAhead() {
    readsAhead = true;
    isPaced = false;
  }

  private boolean limits(long nowNanos) {
    return isPaced && unanswered.silentNanos(nowNanos) < timeoutNanos;
  }

  /** Whether another message may be sent. */
  public boolean isOpen(long nowNanos) {
    if (!limits(nowNanos) || unanswered.size() < 2) {
      return true;
    }
    long overdueNanos = Math.max(0, unanswered.silentNanos(nowNanos) - 2 * lastNanos);
    long messages = aheadMessages + TimeUnit.NANOSECONDS.toSeconds(overdueNanos);
    return unanswered.records() < messages * messageRecords;
  }

  /** Whether {@link #isOpen} can change without a message of the member. */
  public boolean opensWithTime() {
    return isPaced && unanswered.size() > 1;
  }

  /** The most records for the next message. */
  public long recordsMax(long nowNanos) {
    return limits(nowNanos) ? messageRecords : Long.MAX_VALUE;
  }

  /** Notes a message whose last record precedes {@code recordsEnd}. */
  public void sent(long sessionId, long recordsEnd, long records, long bytes, long nowNanos) {
    if (!readsAhead) {
      unanswered.add(sessionId, recordsEnd, records, bytes, nowNanos);
    }
  }

  /** Takes a commit of one partition, and returns what it answers, if anything. */
  public @Nullable Answer committed(long sessionId, long offset, long nowNanos) {
    return readsAhead ? null : adapt(unanswered.committed(sessionId, offset, nowNanos));
  }

  /** Takes a grant for the stream, and returns what it answers, if anything. */
  public @Nullable Answer granted(long records, long bytes, long nowNanos) {
    return readsAhead ? null : adapt(unanswered.granted(records, bytes, nowNanos));
  }

  private @Nullable Answer adapt(@Nullable Answer answer) {
    if (answer == null) {
      return null;
    }
    isPaced &= answer.messages() == 1;
    aheadMessages = 2;
    lastNanos = Math.max(1, answer.workNanos());
    singleNanos = answer.records() == 1 ? lastNanos : singleNanos;
    // A member that pays for each message, as with a bulk insert, must still get large ones.
    long allowedNanos = Math.min(WORK_NANOS + 2 * singleNanos, timeoutNanos / 2);
    long fitting = (long) ((double) answer.records() * allowedNanos / lastNanos);
    // Answers that a pause has bunched seem to take no time, so only a large one allows growth.
    long largest =
        Math.min(Integer.MAX_VALUE, Math.max(messageRecords, GROWTH_MAX * answer.records()));
    messageRecords = Math.max(1, Math.min(fitting, largest));
    return answer;
  }
}
