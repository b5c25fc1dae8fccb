// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

/**
 * Keeps retention and the redrives of one led partition apart. A trim rests on the jobs that were
 * unfinished when its search began, so it would remove a job that is reopened before the log's
 * start moves. Whichever comes first wins: a redrive cancels the trim, or finds its record gone.
 * Any thread.
 */
public final class RedriveFence {
  private long endedRedrives;
  private int runningRedrives;
  private long trimmedBefore;

  /** Returns the offset before which records count as gone. {@link #endRedrive} must follow. */
  public synchronized long beginRedrive() {
    runningRedrives++;
    return trimmedBefore;
  }

  /** To be called when the redrive's step is applied, or has failed. */
  public synchronized void endRedrive() {
    runningRedrives--;
    endedRedrives++;
  }

  /** To be called before a search looks at the queues. */
  public synchronized long beginSearch() {
    return endedRedrives;
  }

  /** Allows a trim if no redrive has overlapped its search. */
  public synchronized boolean maybeTrim(long search, long startOffset) {
    if (runningRedrives > 0 || endedRedrives != search) {
      return false;
    }
    trimmedBefore = Math.max(trimmedBefore, startOffset);
    return true;
  }

  /** Forgets the trims of a term, which the log has either applied or lost. */
  public synchronized void forgetTrims() {
    trimmedBefore = 0;
  }
}
