// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The messages with records that a member has not answered yet, in the order of its stream. A
 * member answers a message by committing its records or by granting its credit again. That answers
 * all earlier messages too, because the member has read past them. One thread at a time.
 */
public final class UnansweredMessages {
  /** Beyond this number, the oldest messages are forgotten. */
  private static final int MESSAGES_MAX = 1_000;

  /**
   * What one commit or credit has answered.
   *
   * @param sentNanos when the first of the messages was sent
   * @param workNanos how long the member has taken, without the wait behind earlier messages
   */
  public record Answer(int messages, long records, long sentNanos, long workNanos) {}

  /** The totals include the message itself. */
  private record Message(
      long sessionId, long recordsEnd, long totalRecords, long totalBytes, long sentNanos) {}

  private final Deque<Message> messages = new ArrayDeque<>();
  private long sentRecords;
  private long sentBytes;
  private long grantedRecords;
  private long grantedBytes;
  private long answeredRecords;

  /** When the member could begin with the first unanswered message. */
  private long begunNanos;

  void add(long sessionId, long recordsEnd, long records, long bytes, long nowNanos) {
    if (messages.isEmpty()) {
      begunNanos = nowNanos;
    } else if (messages.size() == MESSAGES_MAX) {
      messages.remove();
    }
    sentRecords += records;
    sentBytes += bytes;
    messages.add(new Message(sessionId, recordsEnd, sentRecords, sentBytes, nowNanos));
  }

  int size() {
    return messages.size();
  }

  long records() {
    return sentRecords - answeredRecords;
  }

  /** How long the member has had its first unanswered message in hand. */
  long silentNanos(long nowNanos) {
    return messages.isEmpty() ? 0 : nowNanos - begunNanos;
  }

  /** Takes a commit of one partition. Returns null if it answers nothing. */
  @Nullable Answer committed(long sessionId, long offset, long nowNanos) {
    int count = 0;
    int place = 0;
    for (Message message : messages) {
      place++;
      if (message.sessionId() == sessionId) {
        count = message.recordsEnd() <= offset ? place : count;
        // After a seek, later messages may have the same records again.
        if (message.recordsEnd() >= offset) {
          break;
        }
      }
    }
    return answer(count, nowNanos);
  }

  /** Takes a grant for the stream. Credit beyond what was used answers no later message. */
  @Nullable Answer granted(long records, long bytes, long nowNanos) {
    grantedRecords += Math.min(records, sentRecords - grantedRecords);
    grantedBytes += Math.min(bytes, sentBytes - grantedBytes);
    int count = 0;
    for (Message message : messages) {
      if (message.totalRecords() > grantedRecords && message.totalBytes() > grantedBytes) {
        break;
      }
      count++;
    }
    return answer(count, nowNanos);
  }

  private @Nullable Answer answer(int count, long nowNanos) {
    if (count == 0) {
      return null;
    }
    long sentNanos = messages.element().sentNanos();
    long recordsBefore = answeredRecords;
    for (int i = 0; i < count; i++) {
      answeredRecords = messages.remove().totalRecords();
    }
    long workNanos = nowNanos - begunNanos;
    begunNanos = nowNanos;
    return new Answer(count, answeredRecords - recordsBefore, sentNanos, workNanos);
  }
}
