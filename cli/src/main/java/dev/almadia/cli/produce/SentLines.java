// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import java.util.LinkedHashSet;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/** Knows up to which line all records are stored. The producer's buffer bounds it. Any thread. */
final class SentLines {
  /** The first line that may be missing, and the last that may be stored. */
  record Rest(long firstLine, long lastPerhapsStored) {}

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

  /** Null if no record can be stored, so that all of the input is left. */
  synchronized @Nullable Rest rest() {
    long first = Math.min(firstFailed, unanswered.isEmpty() ? firstFailed : unanswered.getFirst());
    long last = Math.max(lastPerhapsStored, unanswered.isEmpty() ? 0 : unanswered.getLast());
    return last == 0 ? null : new Rest(Math.min(first, last + 1), last);
  }
}
