// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.StoreException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the committed records of one replica: those of its segments from their files, and later
 * ones from the tail cache, the open segment or else the store. {@link Partition} says which
 * methods block.
 */
final class LogReader {

  /** Reading this many bytes takes about as long as a search for an offset. */
  private static final long SEARCH_BYTES_MIN = 32 << 10;

  private static final int NEAR_ENTRIES = 3;

  private final BrokerContext broker;
  private final LogStore store;
  private final UnfinishedEntries unfinished;
  private final long raftGroupId;
  private final PartitionMachine machine;
  private final PartitionSegments segments;
  private final UnreadableEntries unreadable;

  LogReader(
      LocalPartitions shared,
      long raftGroupId,
      PartitionMachine machine,
      PartitionSegments segments,
      UnreadableEntries unreadable) {
    this.unreadable = unreadable;
    this.segments = segments;
    this.broker = shared.broker;
    this.store = shared.parts.store();
    this.unfinished = shared.unfinished;
    this.raftGroupId = raftGroupId;
    this.machine = machine;
  }

  /** Scans entries that are in memory. Returns null if that gives no batch. */
  @Nullable Scan scanMemory(
      GroupView view, Scan.Range range, Scan.Sink sink, EntryBatches.Source memory) {
    SegmentList list = segments.list();
    if (range.index() == 0 || range.offset() < list.endOffset()) {
      return null;
    }
    Scan scan = new Scan(range, sink, list, machine.kafka().aborted(), null);
    scan.skipTo(range.index());
    var source = new EntryBatches(memory);
    while (!scan.isFull() && scan.nextIndex() <= view.commitIndex()) {
      List<Entry> entries = memory.entries(scan.nextIndex(), view.commitIndex(), scan.bytesLeft());
      if (entries.isEmpty()) {
        break;
      }
      scan.take(entries, view.commitIndex(), source);
    }
    return scan.batches().isEmpty() ? null : scan;
  }

  Scan scan(GroupView view, SegmentList list, Scan.Range range, Scan.Sink sink) {
    return scan(view, list, range, sink, PooledBuffers.NONE);
  }

  Scan scan(
      GroupView view, SegmentList list, Scan.Range range, Scan.Sink sink, PooledBuffers buffers) {
    Scan scan = new Scan(range, sink, list, machine.kafka().aborted(), buffers);
    // The list may be ahead of the view.
    long listedEnd = Math.min(list.endOffset(), view.highWatermark());
    segments.scan(scan, listedEnd);
    if (scan.batches().isEmpty() && needsMore(view, scan)) {
      scanUnrolled(
          view, scan, sink, range.index() >= view.firstIndex() && range.offset() >= listedEnd);
    }
    checkStart(scan);
    return scan;
  }

  /** A scan that reaches the end of the open segment goes on in the log, so it gets no less. */
  private void scanUnrolled(GroupView view, Scan scan, Scan.Sink sink, boolean knowsIndex) {
    Scan.Range range = scan.range();
    if (!segments.openBlocks().isEmpty() && !(knowsIndex && isCached(range.index()))) {
      segments.openBlocks().scan(scan, view.highWatermark());
    }
    if (needsMore(view, scan)) {
      boolean isKnown = knowsIndex && scan.nextOffset() == range.offset();
      scan.skipTo(isKnown ? range.index() : indexOf(view, scan.nextOffset()));
      scanAroundDamage(view, scan, sink);
    }
  }

  private static boolean needsMore(GroupView view, Scan scan) {
    return !scan.isFull() && scan.nextOffset() < view.highWatermark();
  }

  private boolean isCached(long index) {
    return !broker.raft().cached(raftGroupId, index, 1).isEmpty();
  }

  /** Damage fails a scan only if its very next record is affected. */
  private void scanAroundDamage(GroupView view, Scan scan, Scan.Sink sink) {
    while (true) {
      try {
        scanLog(view, scan, sink);
        return;
      } catch (StoreException e) {
        if (!UnreadableEntries.isDamage(e)) {
          throw e;
        }
        if (scan.nextOffset() > scan.range().offset()) {
          scan.stop();
          return;
        }
        long index = indexOf(view, scan.nextOffset());
        if (index <= scan.nextIndex()) {
          throw unreadable.errorOf(e, view, scan.nextOffset(), index);
        }
        scan.skipTo(index);
      }
    }
  }

  private void scanLog(GroupView view, Scan scan, Scan.Sink sink) {
    EntryBatches source =
        new EntryBatches((from, to, bytesMax) -> entries(from, to, bytesMax, scan.buffers()));
    // The entries between two releases are staged for later ones, or aborted. Where they are large,
    // a search for the next release costs less than reading them.
    boolean searches = machine.staged().summary().lastUsedIndex() >= view.firstIndex();
    while (!scan.isFull()
        && scan.nextIndex() <= view.commitIndex()
        && scan.nextOffset() < view.highWatermark()) {
      if (searches) {
        scan.skipTo(indexNear(view, scan.nextIndex(), scan.nextOffset()));
      }
      long before = scan.scannedBytes();
      load(view, scan, source, searches);
      long gained = scan.scannedBytes() - before;
      searches = searches ? gained >= SEARCH_BYTES_MIN : gained == 0;
      if (!sink.filters()
          && !scan.batches().isEmpty()
          && (gained > scan.bytesLeft()
              || isNextTooLarge(view, scan))) { // The next entry would be loaded and then not fit.
        break;
      }
    }
  }

  private boolean isNextTooLarge(GroupView view, Scan scan) {
    return !scan.isFull()
        && scan.nextIndex() <= view.durableIndex()
        && scan.bytes() >= SEARCH_BYTES_MIN
        && header(scan.nextIndex()).payloadBytes() > scan.bytesLeft();
  }

  /** Gives the scan its next entries. */
  private void load(GroupView view, Scan scan, EntryBatches source, boolean onlyOne) {
    long index = scan.nextIndex();
    Entry kept = unfinished.take(raftGroupId, index);
    List<Entry> entries =
        kept != null
            ? List.of(kept)
            : entries(
                index,
                onlyOne ? index : view.commitIndex(),
                onlyOne ? 1 : scan.bytesToLoad(),
                scan.buffers());
    scan.take(entries, view.commitIndex(), source);
    Entry last = entries.get(entries.size() - 1);
    if (last.index() == scan.nextIndex()
        && last.index() <= view.commitIndex()
        && last.costBytes() >= SEARCH_BYTES_MIN) {
      unfinished.keep(raftGroupId, kept != null ? kept : scan.buffers().outliving(last));
    }
  }

  long offsetOfTime(GroupView view, SegmentList list, long timestampMs) {
    long listed = segments.offsetOfTime(list, timestampMs, view.logStartOffset());
    long unrolled = BatchLookup.unrolledOffset(view, list);
    if (listed >= 0 || unrolled >= view.highWatermark()) {
      return listed >= 0 ? Math.min(listed, view.highWatermark()) : view.highWatermark();
    }
    return new TimeLookup(
            new StoredLog(view), view.commitIndex(), unrolled, view.highWatermark(), timestampMs)
        .offset();
  }

  /** A log for look-ups by time. */
  private final class StoredLog implements TimeLookup.Log {
    private final GroupView view;

    private StoredLog(GroupView view) {
      this.view = view;
    }

    @Override
    public long indexOfTime(long timestampMs) {
      long found = reporting(() -> store.indexOfTimestamp(raftGroupId, timestampMs));
      return StoreSearch.scanStart(view, found);
    }

    @Override
    public long indexOfOffset(long offset) {
      return indexOf(view, offset);
    }

    @Override
    public List<Entry> entries(long index, long bytesMax) {
      return LogReader.this.entries(view, index, bytesMax);
    }

    @Override
    public EntryBatches batches() {
      return storedBatches();
    }

    @Override
    public StoredBatches.Stored plain(StoredBatches.Stored batch) {
      return new Conversions(broker.meters()).toPlain(batch);
    }
  }

  /**
   * Detects a trim or a cut since the view was taken. The store maps the offset to the first
   * remaining entry, so the scan then gets nowhere.
   */
  private void checkStart(Scan scan) {
    long offset = scan.range().offset();
    GroupView now = broker.raft().view(raftGroupId);
    if (now == null
        || now.logStartOffset() > offset
        || (scan.nextOffset() == offset && scan.batches().isEmpty())) {
      throw new StoreException(
          StoreException.Reason.NOT_FOUND,
          "Raft group " + raftGroupId + " starts behind " + offset);
    }
  }

  /**
   * Searches for an entry at or shortly before the one that holds an offset. Read pool only.
   *
   * @param offset from the log start to below the high watermark
   */
  long indexOf(GroupView view, long offset) {
    long found = reporting(() -> store.indexOfOffset(raftGroupId, offset));
    return StoreSearch.scanStart(view, found);
  }

  /** Restored batches have the terms of their source, so they count as older than any term. */
  long endOfTerm(GroupView view, SegmentList list, long term) {
    long startOffset = Math.max(view.logStartOffset(), list.state().getRestore().getEndOffset());
    long endOffset = endOfTermInLog(view, term);
    if (endOffset == 0 && startOffset < list.endOffset()) {
      endOffset = segments.endOfTerm(list, term, startOffset);
    }
    return Math.min(view.highWatermark(), Math.max(startOffset, endOffset));
  }

  /** 0 if the log has no entry of this term or an earlier one. */
  private long endOfTermInLog(GroupView view, long term) {
    long endOffset = 0;
    long low = view.firstIndex();
    long high = view.commitIndex();
    while (low <= high) {
      long middle = low + (high - low) / 2;
      EntryHeader header = committedHeader(view, middle);
      if (header.term() <= term) {
        endOffset = Math.max(endOffset, header.nextOffset());
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return endOffset;
  }

  /** Entries from an index that is committed; at least one. Read pool only. */
  List<Entry> entries(GroupView view, long index, long bytesMax) {
    return entries(index, view.commitIndex(), bytesMax);
  }

  /** Finds the entry of an offset. It tries the next few entries before it searches. */
  private long indexNear(GroupView view, long fromIndex, long offset) {
    long last = Math.min(fromIndex + NEAR_ENTRIES, view.durableIndex());
    for (long index = fromIndex; index <= last; index++) {
      if (header(index).nextOffset() > offset) {
        return index;
      }
    }
    return Math.max(fromIndex, indexOf(view, offset));
  }

  private EntryBatches storedBatches() {
    return new EntryBatches(this::entries);
  }

  private List<Entry> entries(long index, long toIndex, long bytesMax) {
    return entries(index, toIndex, bytesMax, PooledBuffers.NONE);
  }

  private List<Entry> entries(long index, long toIndex, long bytesMax, PooledBuffers buffers) {
    List<Entry> cached = broker.raft().cached(raftGroupId, index, bytesMax);
    if (!cached.isEmpty()) {
      return cached;
    }
    // The newest view, because the entry may have become durable and left the cache.
    GroupView now = broker.raft().view(raftGroupId);
    long lastIndex = Math.min(toIndex, now == null ? 0 : now.durableIndex());
    if (index > lastIndex) {
      throw new StoreException(
          StoreException.Reason.NOT_FOUND, "entry " + index + " is not on this disk yet");
    }
    return reporting(() -> store.read(raftGroupId, index, lastIndex, bytesMax, buffers));
  }

  /** The header of a committed entry, even if its payload is damaged. Read pool only. */
  EntryHeader committedHeader(GroupView view, long index) {
    return index <= view.durableIndex() ? header(index) : entries(index, index, 1).get(0).header();
  }

  /** The header of an entry that is durable here. Read pool only. */
  EntryHeader header(long index) {
    return reporting(() -> store.header(raftGroupId, index));
  }

  /** Reports a failed read, so that the entry gets repaired. */
  private <T> T reporting(Supplier<T> read) {
    try {
      return read.get();
    } catch (StoreException e) {
      broker.raft().report(raftGroupId, e);
      throw e;
    }
  }
}
