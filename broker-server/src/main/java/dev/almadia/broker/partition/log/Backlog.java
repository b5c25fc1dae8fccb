// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;

/**
 * The records of a partition from an offset on.
 *
 * @param bytes their part of the partition's size, as retention counts it; estimated inside a batch
 * @param appendTimeMs when the first of them was appended
 */
public record Backlog(long bytes, long appendTimeMs) {
  /** Measures from an offset in this batch up to the bytes of all applied batches. */
  static Backlog of(LoggedBatch first, long offset, long loggedBytes) {
    double before =
        (double) Math.max(0, offset - first.firstOffset())
            / Math.max(1, first.nextOffset() - first.firstOffset());
    long startBytes =
        first.startBytes() + (long) (before * (first.endBytes() - first.startBytes()));
    return new Backlog(Math.max(0, loggedBytes - startBytes), first.appendTimeMs());
  }

  /** The batch of the log that holds this offset. Blocks. */
  static LoggedBatch batchAt(GroupView view, long offset, LogReader reader, BatchLookup batches) {
    try {
      Entry first = reader.entries(view, reader.indexOf(view, offset), 1).get(0);
      while (!EntryBatches.hasOffsetsFrom(first, offset)) {
        // The search stops short of an entry that is not on this disk yet.
        first = reader.entries(view, first.index() + 1, 1).get(0);
      }
      if (first.kind() == EntryKind.DATA) {
        return LoggedBatch.of(first.index(), first.payload());
      }
    } catch (StoreException e) {
      if (!UnreadableEntries.isDamage(e)) {
        throw e;
      }
    }
    return batches.loggedAt(offset);
  }
}
