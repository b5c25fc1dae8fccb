// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history;

import java.util.List;

/**
 * A read of one partition: a fetch, or one response of a subscription.
 *
 * @param call client and times
 * @param partition the partition
 * @param kind how it was read
 * @param requestedOffset the start offset, or {@link #ON} to continue at the session's position
 * @param answer the response
 */
public record Read(Call call, PartitionId partition, Kind kind, long requestedOffset, Answer answer)
    implements Operation {

  /** Ways to read. */
  public enum Kind {
    /** On its own, from an offset. */
    FETCH,
    /** The next answer of a session's subscription; an offset starts it or seeks. */
    SUBSCRIBE,
    /**
     * This is the last subscription of its session, after healing. The reader waited so long that
     * everything acknowledged before the call must have arrived.
     */
    DRAIN
  }

  /**
   * The response to a read.
   *
   * @param records in the order they came, after dropping those before the requested offset
   * @param nextOffset where to read on, or -1 if the read failed
   * @param highWatermark end of what is readable as told, or -1
   * @param logStartOffset first offset that is kept as told, or -1
   * @param lostRecords number of records the reader was told to have missed; usually 0
   */
  public record Answer(
      List<Seen> records,
      long nextOffset,
      long highWatermark,
      long logStartOffset,
      long lostRecords) {
    public static final Answer FAILED = new Answer(List.of(), -1, -1, -1, 0);

    public Answer {
      records = List.copyOf(records);
    }
  }

  /** The requested offset of a read that continues at its session's position. */
  public static final long ON = -1;

  public static Read begun(Call call, PartitionId partition, Kind kind, long requestedOffset) {
    return new Read(call, partition, kind, requestedOffset, Answer.FAILED);
  }

  public Read answered(Answer what) {
    return new Read(call, partition, kind, requestedOffset, what);
  }

  @Override
  public boolean succeeded() {
    return call.completed() && answer.nextOffset() >= 0;
  }

  @Override
  public Read with(Call other) {
    return new Read(other, partition, kind, requestedOffset, answer);
  }
}
