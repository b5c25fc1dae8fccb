// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.tier.RangeCache;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.ReadBuffers;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Reads an uploaded segment through the {@link RangeCache}, and loads ahead for a reader that goes
 * through it in order. One thread.
 */
final class ObjectSource implements SegmentReader.Source {
  /** Small segments are loaded ahead too, up to this many. */
  private static final int SEGMENTS_AHEAD_MAX = 16;

  private final LocalSegments local;
  private final long raftGroupId;
  private final RangeCache.Stored object;
  private final PooledBuffers buffers;

  /** The end of the last read that was not of the index; 0 if there was none. */
  private long endPosition;

  ObjectSource(LocalSegments local, long raftGroupId, Segment segment, PooledBuffers buffers) {
    this.local = local;
    this.raftGroupId = raftGroupId;
    this.object = objectOf(segment);
    this.buffers = buffers;
  }

  private RangeCache.Stored objectOf(Segment segment) {
    return new RangeCache.Stored(
        raftGroupId, local.bucket().keys().objectOf(raftGroupId, segment), segment.getFileBytes());
  }

  RangeCache.Stored object() {
    return object;
  }

  @Override
  public byte[] read(long position, int length) {
    return read(position, length, ReadBuffers.NEW).array();
  }

  @Override
  public ByteSlice readBlocks(long position, int length) {
    return ByteSlice.of(read(position, length, buffers));
  }

  private ByteBuffer read(long position, int length, ReadBuffers into) {
    ByteBuffer bytes = local.ranges.read(object, position, length, into);
    endPosition = position + length < object.bytes() ? position + length : endPosition;
    return bytes;
  }

  /**
   * Loads what follows the last read, also in the given later segments as far as they are only in
   * the store.
   */
  void readAhead(List<Segment> later) {
    if (endPosition == 0) {
      return;
    }
    long leftBytes = local.ranges.windowBytes();
    local.ranges.prefetch(object, endPosition, leftBytes);
    leftBytes -= object.bytes() - endPosition;
    for (Segment next : later.subList(0, Math.min(later.size(), SEGMENTS_AHEAD_MAX))) {
      if (leftBytes <= 0 || !local.shelf(raftGroupId).isOnlyUploaded(next)) {
        return;
      }
      local.ranges.prefetch(objectOf(next), 0, leftBytes);
      local.ranges.prefetch(
          objectOf(next), next.getFileBytes() - next.getIndexBytes(), next.getIndexBytes());
      leftBytes -= next.getFileBytes();
    }
  }
}
