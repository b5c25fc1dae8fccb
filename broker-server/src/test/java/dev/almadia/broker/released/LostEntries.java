// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.log.StandIn;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/** Replaces entries of a random log by stand-ins without a state. */
final class LostEntries {
  private LostEntries() {}

  static ReleasedLog in(ReleasedLog log, LongPredicate isLost) {
    List<Entry> entries = new ArrayList<>();
    long offset = 0;
    for (Entry entry : log.entries()) {
      entries.add(
          isLost.test(entry.index())
              ? new StandIn(entry.kind(), offset).replacing(log.groupId(), entry.header())
              : entry);
      offset = entry.nextOffset();
    }
    return ReleasedLog.of(log.name() + ", with stand-ins", log.groupId(), 0, new byte[0], entries);
  }
}
