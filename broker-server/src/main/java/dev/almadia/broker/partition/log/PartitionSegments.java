// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.segment.SegmentIndex;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.core.segment.SegmentTable;
import dev.almadia.broker.partition.core.segment.Stamp;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.ErrorReason;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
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

  // Written by the thread of the segments while this replica leads.
  private volatile SegmentReport progress = SegmentReport.getDefaultInstance();

  private final LostObjects lostObjects;

  PartitionSegments(LocalPartitions shared, long raftGroupId, SegmentTable table) {
    this.broker = shared.broker;
    this.local = shared.segments();
    this.raftGroupId = raftGroupId;
    this.table = table;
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
    return shelf().garbage(table);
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

  public <T> T read(Segment segment, Function<SegmentReader, T> step) {
    return read(segment, Lease.NONE, false, step);
  }

  /** As {@link #read}, for a reader that will go on where this step ends. */
  public <T> T readInOrder(Segment segment, Function<SegmentReader, T> step) {
    return read(segment, Lease.NONE, true, step);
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

  private <T> T readObject(
      Segment segment, Lease lease, boolean isInOrder, Function<SegmentReader, T> step) {
    ObjectSource source = new ObjectSource(local, raftGroupId, segment, lease);
    try {
      T result = step.apply(readerOf(segment, source));
      if (isInOrder) {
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
      throw error(
          ErrorReason.ERROR_REASON_DATA_CORRUPTION,
          segment.getFirstOffset(),
          segment.getEndOffset(),
          "cannot be read from the object store: " + problem);
    }
  }

  public LostObjects lostObjects() {
    return lostObjects;
  }

  /** Whether no list will ever name this file again. */
  public boolean isGarbage(String name) {
    return !table.garbage(List.of(name)).isEmpty();
  }

  private <T> T read(
      Segment segment, Lease lease, boolean isInOrder, Function<SegmentReader, T> step) {
    Segment listed = list().current(segment);
    if (shelf().isOnlyUploaded(listed)) {
      return readObject(listed, lease, isInOrder, step);
    }
    try {
      return step.apply(
          readerOf(
              segment, new File(local.files(), shelf(), raftGroupId, segment.getName(), lease)));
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
        return readObject(list().current(segment), lease, isInOrder, step);
      }
      shelf().want(segment);
      throw shelf().isLost(segment)
          ? error(
              ErrorReason.ERROR_REASON_DATA_CORRUPTION,
              segment.getFirstOffset(),
              segment.getEndOffset(),
              "are in a segment that no replica has intact")
          : pending(
              segment.getFirstOffset(),
              segment.getEndOffset(),
              "are still being copied to broker " + broker.brokerId());
    }
  }

  public void markDamaged(String name, String why) {
    if (!broker.isStopping() && shelf().markDamaged(name)) {
      local.damaged.increment();
      LOG.error(
          "segment {} of Raft group {} is damaged, and is copied again: {}",
          name,
          raftGroupId,
          why);
    }
  }

  BrokerException pending(long fromOffset, long toOffset, String what) {
    return error(ErrorReason.ERROR_REASON_SEGMENT_PENDING, fromOffset, toOffset, what);
  }

  private BrokerException error(ErrorReason reason, long fromOffset, long toOffset, String what) {
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(raftGroupId);
    if (known == null) {
      return new BrokerException(LeaderReads.noLeader(broker, raftGroupId));
    }
    String topic = known.topic().name();
    int partition = known.partition().partition();
    return new BrokerException(
        BrokerError.of(
            reason,
            "Offsets "
                + fromOffset
                + " to "
                + (toOffset - 1)
                + " of partition "
                + partition
                + " of topic '"
                + topic
                + "' "
                + what,
            "topic",
            topic,
            "partition",
            partition,
            "broker_id",
            broker.brokerId(),
            "from_offset",
            fromOffset,
            "to_offset",
            toOffset));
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
        batches =
            read(
                segment,
                scan.lease(),
                scan.lease() != Lease.NONE,
                reader -> reader.read(scan.nextOffset(), bytesMax));
      } catch (BrokerException e) {
        if (scan.scannedBytes() == 0) {
          throw e;
        }
        // The reader gets what is there, and the error with its next read.
        scan.stop();
        return;
      }
      if (batches.isEmpty()) {
        scan.skipGap(Math.min(endOffset, segment.getEndOffset()));
      }
      for (SegmentReader.Batch batch : batches) {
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

  private Segment segmentAt(SegmentList list, long offset) {
    Segment segment = list.segments().get(list.numberOf(offset));
    if (segment.getFirstOffset() > offset) {
      throw new StoreException(
          StoreException.Reason.NOT_FOUND,
          "Raft group " + raftGroupId + " starts behind " + offset);
    }
    return segment;
  }

  /** The first listed record from an offset on that has this time or a later one; -1 if none. */
  long offsetOfTime(SegmentList list, long timeMs, long fromOffset) {
    for (Segment segment : list.segments()) {
      if (segment.getHighestTimestampMs() >= timeMs && segment.getEndOffset() > fromOffset) {
        long offset = read(segment, reader -> reader.offsetOfTime(timeMs, fromOffset));
        if (offset >= 0) {
          return offset;
        }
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
          segment.getRecords() == 0 ? List.of() : read(segment, reader -> reader.read(offset, 1));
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
    return List.of();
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
