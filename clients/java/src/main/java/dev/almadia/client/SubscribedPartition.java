// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

/** A subscription's position and failure state for one partition. Reading thread only. */
final class SubscribedPartition {
  final TombstoneWatch tombstones = new TombstoneWatch();

  private Stretch stretch;
  private long nextOffset;
  private long highWatermark;
  private int leader;
  private int failuresInRow;
  private long firstFailureNanos;

  SubscribedPartition(Stretch stretch) {
    this.stretch = stretch;
    this.nextOffset = stretch.startOffset();
  }

  int number() {
    return stretch.partition();
  }

  /** Where to stop (exclusive), Stretch.NO_END for never. */
  long endOffset() {
    return stretch.endOffset();
  }

  long nextOffset() {
    return nextOffset;
  }

  long highWatermark() {
    return highWatermark;
  }

  /** Advances the position and updates the high watermark. */
  void taken(long toOffset, long readableTo) {
    nextOffset = Math.max(nextOffset, toOffset);
    highWatermark = readableTo;
  }

  /** Advances the position past delivered or lost records. */
  void taken(long toOffset) {
    taken(toOffset, highWatermark);
  }

  /** Whether nothing was read yet, and the offset lies further on in the range. */
  boolean mayStartAt(long offset) {
    return nextOffset == stretch.startOffset() && nextOffset < offset && offset < endOffset();
  }

  void startAt(long offset) {
    stretch = new Stretch(number(), offset, endOffset());
    nextOffset = offset;
  }

  boolean isDone() {
    return nextOffset >= stretch.endOffset();
  }

  /** Id of the broker whose replica was read last; 0 if that is not known. */
  int leader() {
    return leader;
  }

  void servedBy(int brokerId) {
    leader = brokerId == 0 ? leader : brokerId;
  }

  /** Records that a message for this partition arrived. */
  void heard() {
    failuresInRow = 0;
  }

  /** A broker failed to read it. */
  void failed(long nowNanos) {
    if (failuresInRow++ == 0) {
      firstFailureNanos = nowNanos;
    }
  }

  /** Failures since the last message for this partition. */
  int failuresInRow() {
    return failuresInRow;
  }

  /** How long it could not be read, in nanoseconds. */
  long failingNanos(long nowNanos) {
    return failuresInRow == 0 ? 0 : nowNanos - firstFailureNanos;
  }
}
