// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;

/**
 * The records between an offset and the end of a partition. Measuring reads the first entry and a
 * few headers, whatever the backlog's size.
 *
 * @param bytes estimated stored size; exact if there are few entries
 * @param appendTimeMs append time of the first record, in milliseconds since 1970
 */
public record Backlog(long bytes, long appendTimeMs) {
  /** The most headers that one measurement reads. */
  private static final int SAMPLES_MAX = 8;

  /**
   * Measures. Read pool only.
   *
   * @param offset from the log start to below the high watermark
   * @throws dev.almadia.raft.store.StoreException CORRUPT, IO, or NOT_FOUND if the log start has
   *     passed the offset
   */
  static Backlog behind(GroupView view, long offset, LogReader reader) {
    long index = reader.indexOf(view, offset);
    Entry first = reader.entries(view, index, 1).get(0);
    while (first.kind() != EntryKind.DATA || first.nextOffset() <= offset) {
      // The search stops short of an entry that is not on this disk yet.
      first = reader.entries(view, first.index() + 1, 1).get(0);
    }
    StoredBatches.Stored batch = StoredBatches.read(first.payload());
    long left = batch.nextOffset() - offset;
    long firstBytes =
        (first.payload().length + batch.transaction().releasedBytes())
            * left
            / Math.max(1, batch.count());
    return new Backlog(firstBytes + bytesOf(view, first.index() + 1, reader), batch.appendTimeMs());
  }

  /** Estimates the size of the entries from an index on by evenly spread samples. */
  private static long bytesOf(GroupView view, long fromIndex, LogReader reader) {
    long count = view.commitIndex() - fromIndex + 1;
    // Committed entries that are not on this disk yet are assumed to be of average size.
    long readable = Math.min(view.commitIndex(), view.durableIndex()) - fromIndex + 1;
    int samples = (int) Math.min(SAMPLES_MAX, readable);
    if (samples <= 0) {
      return 0;
    }
    long bytes = 0;
    for (int i = 0; i < samples; i++) {
      bytes += reader.header(fromIndex + readable * i / samples).payloadBytes();
    }
    return bytes * count / samples;
  }
}
