// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.CommitResult;
import org.jspecify.annotations.Nullable;

/** The commit state of one partition. Commits never move backward. Under the membership's lock. */
final class CommitState {
  /** Highest offset requested for commit; never decreases. */
  private long wantedOffset;

  /** The output of the records below it is stored. Unlike a commit, it follows a seek back. */
  private long safeOffset;

  /** Last offset sent on this stream. Reset to committedOffset to trigger a retry. */
  private long sentOffset;

  /** The offset that the broker has confirmed. */
  private long committedOffset;

  private @Nullable AlmadiaException refusal;

  CommitState(long committedOffset) {
    this.wantedOffset = committedOffset;
    this.safeOffset = committedOffset;
    over(committedOffset);
  }

  /** Resets the state for a new stream; commits in flight on the old one are forgotten. */
  void over(long knownOffset) {
    committedOffset = knownOffset;
    sentOffset = knownOffset;
  }

  /** Requests a commit up to this offset (exclusive), whose output is stored. */
  void want(long offset) {
    wantedOffset = Math.max(wantedOffset, offset);
    safeOffset = Math.max(safeOffset, offset);
  }

  boolean isWanted(long offset) {
    return wantedOffset >= offset;
  }

  long safeOffset() {
    return safeOffset;
  }

  /** Reading goes on at this offset. If all work so far is safe, a failure need not undo that. */
  void sought(long offset, long workedOffset) {
    safeOffset = workedOffset <= safeOffset ? offset : Math.min(safeOffset, offset);
  }

  /**
   * Whether there is something to be sent.
   *
   * @param reachOffset what the broker takes at most
   */
  boolean isDue(long reachOffset) {
    return wantedOffset > sentOffset && wantedOffset <= reachOffset;
  }

  /** The offset to send now. */
  long send() {
    sentOffset = wantedOffset;
    refusal = null;
    return sentOffset;
  }

  void answered(CommitResult result) {
    if (!result.hasFailure()) {
      committedOffset = Math.max(committedOffset, result.getCommittedOffset());
      return;
    }
    AlmadiaException failure =
        AlmadiaException.ofPart(result.getFailure(), Outcome.NOT_APPLIED, "Commit", "");
    if (failure.isTransient()) {
      sentOffset = committedOffset;
    } else {
      refusal = failure;
    }
  }

  /** Whether the group's offset was set back below one that the broker has confirmed. */
  boolean isResetTo(long startOffset) {
    return startOffset < committedOffset;
  }

  boolean isCommitted(long offset) {
    return committedOffset >= offset;
  }

  /** Why the last commit was refused; null if it was not. */
  @Nullable AlmadiaException refusal() {
    return refusal;
  }
}
