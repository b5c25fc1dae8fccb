// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import java.util.LinkedHashSet;
import java.util.SequencedSet;

/** Knows up to which line all records are stored. The producer's buffer bounds it. Any thread. */
final class SentLines {
  private final SequencedSet<Long> unanswered = new LinkedHashSet<>();
  private long firstFailed = Long.MAX_VALUE;
  private long lastPerhapsStored;

  /** Lines come in ascending order. */
  synchronized void sent(long line) {
    unanswered.add(line);
  }

  synchronized void answered(long line, boolean isAcknowledged, boolean mayBeStored) {
    unanswered.remove(line);
    if (!isAcknowledged) {
      firstFailed = Math.min(firstFailed, line);
    }
    if (mayBeStored) {
      lastPerhapsStored = Math.max(lastPerhapsStored, line);
    }
  }

  /** Tells the user where to go on. */
  synchronized String advice() {
    long first = Math.min(firstFailed, unanswered.isEmpty() ? firstFailed : unanswered.getFirst());
    long last = Math.max(lastPerhapsStored, unanswered.isEmpty() ? 0 : unanswered.getLast());
    if (first == Long.MAX_VALUE) {
      return last == 0 ? "go on at line 1" : "go on after the record of line " + last;
    }
    return ("go on at line " + first)
        + (last < first
            ? ""
            : "; records up to line "
                + last
                + " may then be stored twice, which --idempotent NAME --resume avoids if you use it from the first run on");
  }
}
