// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Seen;
import dev.almadia.history.Value;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a record id is stored once per deduplication window. The window uses log time, the
 * highest append time so far.
 *
 * <pre>
 * window 1000   offset 4, time 7000: id a    5, 9000: b    6, 7100: a    is valid
 *               offset 4, time 7000: id a    5, 7900: b    6, 7950: a    is a duplicate
 * </pre>
 */
final class DedupWindows implements Checker {
  @Override
  public void check(Evidence evidence, Findings findings) {
    for (PartitionEvidence partition : evidence.durablePartitions()) {
      long windowMillis = evidence.windowMillis(partition.id.topicId());
      if (windowMillis > 0) {
        partition.cells.forEach(new Log(partition, windowMillis, findings)::next);
      }
    }
  }

  private record Place(long offset, long millis) {}

  /** One partition, read from its start. */
  private static final class Log {
    private final PartitionEvidence partition;
    private final long windowMillis;
    private final Findings findings;
    private final Map<Value, Place> newest = new HashMap<>();
    private long nextOffset;
    private long millis;

    private Log(PartitionEvidence partition, long windowMillis, Findings findings) {
      this.partition = partition;
      this.windowMillis = windowMillis;
      this.findings = findings;
    }

    private void next(OffsetEvidence cell) {
      if (cell.offset != nextOffset || cell.timestampMillis == Seen.NO_TIME) {
        // What nobody saw may have come late enough to end every window.
        newest.clear();
      }
      nextOffset = cell.offset + 1;
      millis = Math.max(millis, cell.timestampMillis);
      Value value = cell.settled();
      Sent sent = cell.sent;
      if (value != null && sent != null && sent.identified()) {
        Place now = new Place(cell.offset, millis);
        check(newest.put(value, now), now, sent);
      }
    }

    private void check(@Nullable Place before, Place now, Sent sent) {
      if (before != null && now.millis() - before.millis() < windowMillis) {
        String twice = " is at offset " + before.offset() + " and again at " + now.offset();
        String later = ", " + (now.millis() - before.millis()) + " ms later by the log; its id is";
        String text = partition.id + ": " + sent.produce().values().get(sent.index()) + twice;
        findings.add(
            Rule.DUPLICATE,
            text + later + " known for " + windowMillis + " ms",
            sent.produce().id());
      }
    }
  }
}
