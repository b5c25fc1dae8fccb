// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.core.segment.SegmentTable;
import dev.almadia.broker.partition.core.segment.Stamp;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.DamagedRange;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The segments of one local replica: its list, and reads of the files. A read blocks. It throws
 * NOT_FOUND if the list has changed, and a {@link BrokerException} if a listed file is missing or
 * damaged. Only that file is then copied again; the replica stays. A segment that is only in the
 * object store does not block: its read throws {@link NotLoaded}. Any thread.
 */
public final class PartitionSegments {

  static final long READ_BYTES_MAX = 4 << 20;
  private static final int REPORTED_RANGES_MAX = 100;

  /** What became of a change. */
  public enum Outcome {
    APPLIED,
    /** It was not appended, and may be proposed again. */
    POSTPONED,
    /** The term or the list's version has passed, or may have. */
    OUTDATED
  }

  private final BrokerContext broker;
  private final LocalSegments local;
  private final long raftGroupId;
  private final SegmentTable table;
  private final ReadErrors errors;

  // Written by the thread of the segments while this replica leads.
  private volatile SegmentReport progress = SegmentReport.getDefaultInstance();

  private final LostObjects lostObjects;
  private final OpenBlocks openBlocks;
  final SegmentReads reads;

  PartitionSegments(LocalPartitions shared, long raftGroupId, SegmentTable table) {
    this.broker = shared.broker;
    this.local = shared.segments();
    this.raftGroupId = raftGroupId;
    this.table = table;
    this.errors = new ReadErrors(broker, raftGroupId);
    this.lostObjects =
        new LostObjects(raftGroupId, () -> local.lostObjects.increment(), table::list);
    this.openBlocks = new OpenBlocks(raftGroupId);
    this.reads = new SegmentReads(shared, raftGroupId, table, lostObjects);
  }

  /** The applied list. */
  public SegmentList list() {
    return table.list();
  }

  /** The term of the last applied entry. */
  public long appliedTerm() {
    return table.appliedTerm();
  }

  public SegmentShelf shelf() {
    return local.shelf(raftGroupId);
  }

  /** The files that may be deleted. Each is named once, until something changes. */
  public List<String> garbage() {
    return shelf().garbage(table, lostObjects::segments);
  }

  /** Runs a read with one list, and again if a roll or a rewrite got in its way. */
  <T> T withList(Function<SegmentList, T> read) {
    while (true) {
      SegmentList list = list();
      try {
        T result = read.apply(list);
        if (list().endOffset() == list.endOffset()) {
          return result;
        }
      } catch (StoreException e) {
        if (e.reason() != StoreException.Reason.NOT_FOUND || list().equals(list)) {
          throw e;
        }
      }
    }
  }

  public <T> T read(Segment segment, Function<SegmentReader, T> step) {
    return reads.read(segment, false, step);
  }

  /** As {@link #read}, for a reader that will go on where this step ends. */
  public <T> T readInOrder(Segment segment, Function<SegmentReader, T> step) {
    return reads.read(segment, true, step);
  }

  public OpenBlocks openBlocks() {
    return openBlocks;
  }

  public LostObjects lostObjects() {
    return lostObjects;
  }

  /** Whether no list will ever name this file again. */
  public boolean isGarbage(String name) {
    return !table.garbage(List.of(name)).isEmpty();
  }

  public void markDamaged(String name, String why) {
    reads.markDamaged(name, why);
  }

  BrokerException pending(long fromOffset, long toOffset, String what) {
    return errors.pending(fromOffset, toOffset, what);
  }

  /** Gives a scan the batches of its list, up to an offset. */
  void scan(Scan scan, long endOffset) {
    while (!scan.isFull() && scan.nextOffset() < endOffset) {
      Segment segment = segmentAt(scan.list(), scan.nextOffset());
      long bytesMax =
          Math.min(
              Math.min(READ_BYTES_MAX, scan.bytesToLoad()),
              shelf().isOnlyUploaded(segment) ? local.ranges.windowBytes() : Long.MAX_VALUE);
      List<SegmentReader.Batch> batches;
      try {
        batches = reads.batches(segment, scan.nextOffset(), bytesMax, scan.buffers());
      } catch (BrokerException e) {
        if (scan.scannedBytes() == 0 && scan.losses().isEmpty()) {
          throw e;
        }
        // The reader gets what is there, and the error with its next read.
        scan.stop();
        return;
      }
      if (batches.isEmpty()) {
        long gapEnd = Math.min(endOffset, segment.getEndOffset());
        loseBefore(gapEnd, segment, scan);
        if (!scan.isFull()) {
          scan.skipGap(gapEnd);
        }
      }
      for (SegmentReader.Batch batch : batches) {
        loseBefore(Math.min(endOffset, batch.nextOffset()), segment, scan);
        if (batch.nextOffset() > endOffset && !scan.isFull()) {
          scan.skipGap(endOffset);
          return;
        }
        if (!scan.isFull()) {
          scan.take(batch);
        }
      }
      if (scan.isMostlyFull()) {
        return;
      }
    }
  }

  private static void loseBefore(long offset, Segment segment, Scan scan) {
    if (segment.getLostCount() > 0) {
      LostRanges.within(segment.getLostList(), scan.nextOffset(), offset).forEach(scan::lose);
    }
  }

  private Segment segmentAt(SegmentList list, long offset) {
    Segment segment = list.segments().get(list.numberOf(offset));
    if (segment.getFirstOffset() > offset) {
      throw new StoreException(
          StoreException.Reason.NOT_FOUND,
          "Raft group " + raftGroupId + " starts behind " + offset);
    }
    return segment;
  }

  /**
   * The first listed record from an offset on that has this time or a later one, or an earlier loss
   * that may have had it; -1 if there is neither.
   */
  long offsetOfTime(SegmentList list, long timeMs, long fromOffset) {
    for (Segment segment : list.segments()) {
      long offset =
          segment.getHighestTimestampMs() >= timeMs && segment.getEndOffset() > fromOffset
              ? reads.offsetOfTime(segment, timeMs, fromOffset)
              : -1;
      offset = LostRanges.offsetOfTime(LostRanges.from(segment, fromOffset), timeMs, offset);
      if (offset >= 0) {
        return offset;
      }
    }
    return -1;
  }

  /**
   * The batch that retention sees at a listed offset. A lost segment counts as one batch, so that a
   * trim can pass it.
   *
   * @param mayLoad whether a segment may be read from the object store; otherwise it counts as one
   *     batch too
   */
  LoggedBatch batchAt(SegmentList list, long offset, Predicate<Segment> mayLoad) {
    Segment segment = segmentAt(list, offset);
    long startBytes = list.startBytes(list.numberOf(offset));
    boolean isUploaded = shelf().isOnlyUploaded(segment);
    if (!shelf().isLost(segment)
        && (!isUploaded || (mayLoad.test(segment) && !lostObjects.contains(segment)))) {
      try {
        return read(segment, reader -> reader.batchAt(offset, startBytes));
      } catch (BrokerException e) {
        if (!lostObjects.contains(segment)) {
          throw e;
        }
      }
    }
    return SegmentReader.asOneBatch(segment, startBytes);
  }

  /** Whether the record at an offset is only in the object store. */
  public boolean isOnlyUploaded(long offset) {
    SegmentList list = list();
    return list.isUploaded(offset)
        && shelf().isOnlyUploaded(list.segments().get(list.numberOf(offset)));
  }

  /** The offset from which this replica needs no object; 0 if it needs none at all. */
  public long localStart() {
    SegmentList list = list();
    return Lists.reverse(list.segments().subList(0, list.uploadedCount())).stream()
        .filter(shelf()::isOnlyUploaded)
        .mapToLong(Segment::getEndOffset)
        .findFirst()
        .orElse(0);
  }

  /** Whether a segment's object, or its file on all replicas, is known to be missing or damaged. */
  public boolean isLost(Segment segment) {
    return segment.getUploaded() ? lostObjects.contains(segment) : shelf().isLost(segment);
  }

  /** The first listed offset from this one on whose term is higher; the list's end if none is. */
  long endOfTerm(SegmentList list, long term, long fromOffset) {
    // No batch is of a later term than its segment, so the usual question needs no read.
    long low =
        Lists.reverse(list.segments()).stream()
            .filter(segment -> Stamp.termOf(segment) <= term)
            .mapToLong(segment -> Math.max(fromOffset, segment.getEndOffset()))
            .findFirst()
            .orElse(fromOffset);
    long high = list.endOffset();
    long found = high;
    // It steps back from the end, because the newest segments are likely on the disk.
    for (long step = 1; low < high; step = Math.min(2 * step, high)) {
      long offset = Math.max(high - step, low + (high - low) / 2);
      StoredBatches.Stored batch = batchFrom(list, offset);
      if (batch != null && batch.term() <= term) {
        low = batch.nextOffset();
      } else {
        found = batch == null ? found : Math.max(fromOffset, batch.firstOffset());
        high = Math.min(offset, found);
      }
    }
    return found;
  }

  /** The first listed batch that ends after an offset; null if there is none. */
  private StoredBatches.@Nullable Stored batchFrom(SegmentList list, long offset) {
    for (Segment segment : list.segments().subList(list.numberOf(offset), list.segments().size())) {
      List<SegmentReader.Batch> batches =
          segment.getRecords() == 0
              ? List.of()
              : reads.batches(segment, offset, 1, PooledBuffers.NONE);
      if (!batches.isEmpty()) {
        return StoredBatches.read(batches.get(0).bytes());
      }
    }
    return null;
  }

  /**
   * Proposes a change of the list. It is appended only in this term, and only if the holders of its
   * segment are a majority.
   */
  public CompletableFuture<Outcome> propose(long term, SegmentChange change, Set<Integer> holders) {
    SegmentProposal proposal = new SegmentProposal(term, change, Set.copyOf(holders));
    broker.raft().propose(raftGroupId, proposal);
    return proposal.outcome;
  }

  /** Tells Raft which replicas have all files of a version, so that they may become voters. */
  public void setHolders(long term, long version, Set<Integer> replicaIds) {
    table.setHolders(term, version, replicaIds);
  }

  /** Tells Raft which followers have copied the files, so that they may count as in sync. */
  public void setCopied(long term, Set<Integer> replicaIds) {
    table.setCopied(term, replicaIds);
  }

  /** Notes for reports how late the leader's work is, and why it fails. */
  public void setProgress(SegmentReport report) {
    progress = report;
  }

  /** The offsets that this replica cannot read from its files, ascending. It does not block. */
  public List<DamagedRange> damage() {
    if (list().isEmpty()) {
      return List.of();
    }
    SegmentShelf shelf = shelf();
    return shelf.missing(list()).stream()
        .filter(segment -> shelf.has(segment.getName()) || shelf.isLost(segment))
        .flatMap(segment ->
            shelf.unreadable(segment).stream()
                .map(range -> LostRanges.asDamage(range, shelf.causeOf(segment))))
        .limit(REPORTED_RANGES_MAX)
        .toList();
  }

  public SegmentReport report() {
    SegmentList list = list();
    if (list.isEmpty()) {
      return progress;
    }
    SegmentReport.Builder report =
        progress.toBuilder()
            .setSegments(list.segments().size())
            .setBytes(list.bytes())
            .setCompactedBefore(list.compactedBefore());
    if (list.uploadedCount() > 0) {
      report
          .setUploadedBytes(list.uploadedBytes())
          .setUploadedLocalBytes(shelf().uploaded(list).stream().mapToLong(Segment::getBytes).sum())
          .setStoreProblem(
              progress.getStoreProblem().isEmpty()
                  ? local.bucket().problem()
                  : progress.getStoreProblem());
    }
    report.setLostObjects(lostObjects.count()).setObjectProblem(lostObjects.problem());
    List<Segment> missing = shelf().missing(list);
    if (!missing.isEmpty()) {
      report
          .setMissing(missing.size())
          .setLost((int) missing.stream().filter(shelf()::isLost).count())
          .setMissingFromOffset(missing.get(0).getFirstOffset())
          .setMissingToOffset(missing.get(missing.size() - 1).getEndOffset());
    }
    return report.build();
  }
}
