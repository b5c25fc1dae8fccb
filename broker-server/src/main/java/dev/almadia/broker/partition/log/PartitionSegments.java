// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.segment.KeyTable;
import dev.almadia.broker.partition.core.segment.SegmentIndex;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.core.segment.SegmentSalvage;
import dev.almadia.broker.partition.core.segment.SegmentTable;
import dev.almadia.broker.partition.core.segment.Stamp;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.v1.DamagedRange;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments of one local replica: its list, and reads of the files. A read blocks. It throws
 * NOT_FOUND if the list has changed, and a {@link BrokerException} if a listed file is missing or
 * damaged. Only that file is then copied again; the replica stays. A segment that is only in the
 * object store does not block: its read throws {@link NotLoaded}. Any thread.
 */
public final class PartitionSegments {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionSegments.class);
  private static final long READ_BYTES_MAX = 4 << 20;
  private static final int REPORTED_RANGES_MAX = 100;

  private record IndexName(long raftGroupId, String name) {}

  private record CachedIndex(SegmentIndex index) implements LocalSegments.Cached {
    @Override
    public int memoryBytes() {
      return index.memoryBytes() + 256;
    }
  }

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

  PartitionSegments(LocalPartitions shared, long raftGroupId, SegmentTable table) {
    this.broker = shared.broker;
    this.local = shared.segments();
    this.raftGroupId = raftGroupId;
    this.table = table;
    this.errors = new ReadErrors(broker, raftGroupId);
    this.lostObjects =
        new LostObjects(raftGroupId, () -> local.lostObjects.increment(), table::list);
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

  /** A segment's file, whose blocks are read into a lease. */
  private record File(
      SegmentFiles files, SegmentShelf shelf, long raftGroupId, String name, Lease lease)
      implements SegmentReader.Source {
    @Override
    public byte[] read(long position, int length) {
      return files.read(raftGroupId, name, position, length);
    }

    @Override
    public ByteSlice readBlocks(long position, int length) {
      ByteBuffer blocks = lease.take(length);
      files.read(raftGroupId, name, position, blocks);
      lease.onFilled(
          blocks,
          () -> shelf.intactBytes(name) == 0 ? null : files.lend(raftGroupId, name),
          position);
      return ByteSlice.of(blocks);
    }
  }

  /** How a segment is read. An error names the first damage from the offset on. */
  private record Access(Lease lease, boolean isInOrder, long offset) {}

  public <T> T read(Segment segment, Function<SegmentReader, T> step) {
    return read(segment, new Access(Lease.NONE, false, 0), step);
  }

  /** As {@link #read}, for a reader that will go on where this step ends. */
  public <T> T readInOrder(Segment segment, Function<SegmentReader, T> step) {
    return read(segment, new Access(Lease.NONE, true, 0), step);
  }

  private SegmentReader readerOf(Segment segment, SegmentReader.Source file) {
    IndexName name = new IndexName(raftGroupId, segment.getName());
    CachedIndex cached = (CachedIndex) local.cache.getIfPresent(name);
    if (cached == null) {
      cached = new CachedIndex(SegmentIndex.read(segment, file));
      local.cache.put(name, cached);
    }
    return new SegmentReader(segment, cached.index(), file);
  }

  private <T> T readObject(Segment segment, Access access, Function<SegmentReader, T> step) {
    ObjectSource source = new ObjectSource(local, raftGroupId, segment, access.lease);
    try {
      T result = step.apply(readerOf(segment, source));
      if (access.isInOrder) {
        SegmentList list = list();
        source.readAhead(
            list.segments().subList(list.numberOf(segment.getEndOffset()), list.segments().size()));
      }
      return result;
    } catch (StoreException e) {
      if (e.reason() == StoreException.Reason.NEWER_VERSION) {
        throw e;
      }
      if (!list().contains(segment) || !list().current(segment).equals(segment)) {
        throw new StoreException(
            StoreException.Reason.NOT_FOUND, "segment " + segment.getName() + " was replaced", e);
      }
      String key = source.object().key();
      String problem =
          String.valueOf(e.getMessage()).contains(key)
              ? String.valueOf(e.getMessage())
              : "the object " + key + " is damaged: " + e.getMessage();
      local.ranges.fail(source.object(), e);
      lostObjects.add(segment, problem);
      throw corrupt(segment, access, "cannot be read from the object store: " + problem);
    }
  }

  public LostObjects lostObjects() {
    return lostObjects;
  }

  /** Whether no list will ever name this file again. */
  public boolean isGarbage(String name) {
    return !table.garbage(List.of(name)).isEmpty();
  }

  private <T> T read(Segment segment, Access access, Function<SegmentReader, T> step) {
    Segment listed = list().current(segment);
    if (listed.getUploaded() && !shelf().has(listed.getName())) {
      return readObject(listed, access, step);
    }
    try {
      return step.apply(readerOf(segment, fileOf(segment, access.lease)));
    } catch (StoreException e) {
      if (e.reason() == StoreException.Reason.EXHAUSTED
          || e.reason() == StoreException.Reason.NEWER_VERSION) {
        throw e;
      }
      if (!list().contains(segment)) {
        throw new StoreException(
            StoreException.Reason.NOT_FOUND, "segment " + segment.getName() + " was replaced", e);
      }
      markDamaged(segment.getName(), String.valueOf(e.getMessage()));
      if (list().current(segment).getUploaded()) {
        return readObject(list().current(segment), access, step);
      }
      shelf().want(segment);
      throw shelf().isLost(segment)
          ? corrupt(
              segment,
              access,
              "are in a segment that no replica has intact (" + shelf().causeOf(segment) + ")")
          : pending(
              segment.getFirstOffset(),
              segment.getEndOffset(),
              "are still being copied to broker " + broker.brokerId());
    }
  }

  public void markDamaged(String name, String why) {
    if (!broker.isStopping() && shelf().markDamaged(name, why)) {
      local.damaged.increment();
      LOG.error(
          "segment {} of Raft group {} is damaged, and is copied again: {}",
          name,
          raftGroupId,
          why);
    }
  }

  BrokerException pending(long fromOffset, long toOffset, String what) {
    return errors.pending(fromOffset, toOffset, what);
  }

  private BrokerException corrupt(Segment segment, Access access, String what) {
    LostRange range =
        shelf().unreadable(segment).stream()
            .filter(one -> one.getToOffset() > access.offset)
            .findFirst()
            .orElse(LostRanges.of(segment.getFirstOffset(), segment.getEndOffset(), 0));
    return errors.corrupt(range.getFromOffset(), range.getToOffset(), what);
  }

  private File fileOf(Segment segment, Lease lease) {
    return new File(local.files(), shelf(), raftGroupId, segment.getName(), lease);
  }

  /**
   * Reads a damaged segment's stand-in if that can answer, and else the segment itself. Jobs never
   * do this, because they would drop what the stand-in lacks.
   *
   * @param certain keeps that of a result which the unreadable offsets cannot change
   */
  private <T> T readAround(
      Segment segment,
      Access access,
      Function<SegmentReader, T> step,
      BiFunction<T, List<LostRange>, Optional<T>> certain) {
    SegmentSalvage.Result standIn = shelf().standIn(segment);
    Optional<T> found = Optional.empty();
    if (standIn != null) {
      Segment file = standIn.segment().toBuilder().setEndOffset(segment.getEndOffset()).build();
      try {
        found =
            certain.apply(
                step.apply(readerOf(file, fileOf(file, Lease.NONE))),
                LostRanges.within(standIn.unreadable(), access.offset, segment.getEndOffset()));
      } catch (StoreException e) {
        LOG.debug("the stand-in of segment {} is made again", segment.getName(), e);
        shelf().dropStandIn(segment);
      }
    }
    return found.orElseGet(() -> read(segment, access, step));
  }

  /** As {@link SegmentReader#read}. The batches end before any damage. */
  private List<SegmentReader.Batch> batches(
      Segment segment, long offset, long bytesMax, Lease lease) {
    return readAround(
        segment,
        new Access(lease, lease != Lease.NONE, offset),
        reader -> reader.readIntact(offset, bytesMax, why -> markDamaged(segment.getName(), why)),
        (all, unreadable) ->
            unreadable.isEmpty()
                ? Optional.of(all)
                : Optional.of(
                        all.stream()
                            .filter(
                                batch -> batch.nextOffset() <= unreadable.get(0).getFromOffset())
                            .toList())
                    .filter(before -> !before.isEmpty()));
  }

  /** Looks a key's place up. */
  long placeOf(Segment segment, Function<SegmentReader, Long> lookUp) {
    return readAround(
        segment,
        new Access(Lease.NONE, false, 0),
        lookUp,
        (place, unreadable) ->
            Optional.of(place)
                .filter(
                    any ->
                        unreadable.stream()
                            .allMatch(range -> range.getToOffset() <= KeyTable.offsetOf(place))));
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
        batches = batches(segment, scan.nextOffset(), bytesMax, scan.lease());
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
      if (scan.bytes() > scan.bytesLeft()) {
        // Another read would mostly not fit.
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
              ? readAround(
                  segment,
                  new Access(Lease.NONE, false, fromOffset),
                  reader -> reader.offsetOfTime(timeMs, fromOffset),
                  (found, unreadable) ->
                      Optional.of(LostRanges.offsetOfTime(unreadable, timeMs, found)))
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
          segment.getRecords() == 0 ? List.of() : batches(segment, offset, 1, Lease.NONE);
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
        .flatMap(
            segment ->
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
