// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.core.segment.FirstSegment;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Measures the disk space that the trims of a led partition release. Any thread may call it, but
 * the methods that block must not run on a shard or an event loop.
 */
public final class TrimmedSpace {
  /** The start of the first kept batch among the partition's bytes, at one log start. */
  private record Start(long offset, String segment, long bytes) {}

  private final LocalPartitions shared;
  private final long raftGroupId;
  private final BatchLookup batches;
  private final LogHead head;
  private final PartitionSegments segments;

  // Written and read by the thread of the segments. It spares a read in each turn.
  private volatile @Nullable Start known;

  TrimmedSpace(
      LocalPartitions shared,
      long raftGroupId,
      BatchLookup batches,
      LogHead head,
      PartitionSegments segments) {
    this.shared = shared;
    this.raftGroupId = raftGroupId;
    this.batches = batches;
    this.head = head;
    this.segments = segments;
  }

  /**
   * Whether some replica's disk takes no records. Followers count, because a broker with a low disk
   * hands its leaderships over.
   */
  public CompletableFuture<Boolean> isDiskLow() {
    if (shared.parts.writable().get().isRefused()) {
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Boolean> isLow = new CompletableFuture<>();
    shared
        .broker
        .raft()
        .peers(raftGroupId, peers -> isLow.complete(peers.stream().anyMatch(PeerStatus::full)));
    return isLow;
  }

  /** The first segment; null unless a trim has cut it, and its file is intact here. Blocks. */
  public @Nullable FirstSegment first(GroupView view, boolean isDiskLow) {
    SegmentList list = segments.list();
    if (!FirstSegment.isCut(list) || !segments.shelf().holds(list.segments().getFirst())) {
      return null;
    }
    long offset = list.state().getStartOffset();
    String name = list.segments().getFirst().getName();
    Start start = known;
    if (start == null || start.offset() != offset || !start.segment().equals(name)) {
      // Retention has usually read that batch already.
      LoggedBatch batch = view.logStartOffset() == offset ? head.knownFirst(view) : null;
      start = new Start(offset, name, batch == null ? bytesAt(list, offset) : batch.startBytes());
      known = start;
    }
    return cutAt(list, 0, start.bytes(), isDiskLow);
  }

  private long bytesAt(SegmentList list, long offset) {
    return segments.batchAt(list, offset, _ -> false).startBytes();
  }

  private FirstSegment cutAt(SegmentList list, int number, long startBytes, boolean isDiskLow) {
    return new FirstSegment(
        list.segments().get(number),
        startBytes - list.startBytes(number),
        list.state().getEndBytes() - startBytes,
        isDiskLow);
  }

  /**
   * The disk space that a trim gives back to this replica. It leaves out the records that are only
   * in the object store, and those whose segment is not worth shortening. Blocks.
   */
  public long freedBy(TrimPoint cut, boolean isDiskLow) {
    return cut.records() == 0 ? 0 : segments.withList(list -> freedBy(list, cut, isDiskLow));
  }

  private long freedBy(SegmentList list, TrimPoint cut, boolean isDiskLow) {
    if (list.isEmpty()) {
      return cut.bytes();
    }
    long offset = cut.startOffset();
    int number = list.numberOf(offset);
    long wholeBytes = fileBytes(list.segments().subList(0, number));
    if (offset >= list.endOffset()) {
      long endBytes = list.state().getEndBytes();
      long logBytes = offset == list.endOffset() ? 0 : batches.bytesBefore(offset) - endBytes;
      return wholeBytes + Math.max(0, logBytes);
    }
    Segment edge = list.segments().get(number);
    if (offset <= edge.getFirstOffset() || !segments.shelf().holds(edge)) {
      return wholeBytes;
    }
    FirstSegment first = cutAt(list, number, bytesAt(list, offset), isDiskLow);
    return first.isWorthShortening(isTiered(), shared.segments().limits())
        ? wholeBytes + edge.getFileBytes() - first.restFileBytes()
        : wholeBytes;
  }

  private long fileBytes(List<Segment> some) {
    SegmentShelf shelf = segments.shelf();
    return some.stream()
        .filter(segment -> shelf.has(segment.getName()))
        .mapToLong(Segment::getFileBytes)
        .sum();
  }

  private boolean isTiered() {
    MetadataImage.PartitionOfTopic placed = shared.broker.image().partitionOf(raftGroupId);
    return placed != null && TopicTiering.isOn(placed.topic().config());
  }
}
