// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.segment.KeyTable;
import dev.almadia.broker.partition.core.segment.SegmentIndex;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.core.segment.SegmentSalvage;
import dev.almadia.broker.partition.core.segment.SegmentTable;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.SegmentFiles;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads one segment of a replica from its file, its object or its stand-in, and notes the damage
 * that it meets. It fails as {@link PartitionSegments} says. Any thread; it blocks.
 */
final class SegmentReads {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentReads.class);

  private record IndexName(long raftGroupId, String name) {}

  private record CachedIndex(SegmentIndex index) implements LocalSegments.Cached {
    @Override
    public int memoryBytes() {
      return index.memoryBytes() + 256;
    }
  }

  /** A segment's file, whose blocks are read into pooled buffers. */
  private record File(
      SegmentFiles files, SegmentShelf shelf, long raftGroupId, String name, PooledBuffers buffers)
      implements SegmentReader.Source {
    @Override
    public byte[] read(long position, int length) {
      return files.read(raftGroupId, name, position, length);
    }

    @Override
    public ByteSlice readBlocks(long position, int length) {
      ByteBuffer blocks = buffers.take(length);
      files.read(raftGroupId, name, position, blocks);
      buffers.onFilled(
          blocks,
          () -> shelf.intactBytes(name) == 0 ? null : files.lend(raftGroupId, name),
          position);
      return ByteSlice.of(blocks);
    }
  }

  /** How a segment is read. An error names the first damage from the offset on. */
  private record Access(PooledBuffers buffers, boolean isInOrder, long offset) {}

  private final BrokerContext broker;
  private final LocalSegments local;
  private final long raftGroupId;
  private final SegmentTable table;
  private final LostObjects lostObjects;
  private final ReadErrors errors;

  SegmentReads(
      LocalPartitions shared, long raftGroupId, SegmentTable table, LostObjects lostObjects) {
    this.broker = shared.broker;
    this.local = shared.segments();
    this.raftGroupId = raftGroupId;
    this.table = table;
    this.lostObjects = lostObjects;
    this.errors = new ReadErrors(broker, raftGroupId);
  }

  private SegmentShelf shelf() {
    return local.shelf(raftGroupId);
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
    ObjectSource source = new ObjectSource(local, raftGroupId, segment, access.buffers);
    try {
      T result = step.apply(readerOf(segment, source));
      if (access.isInOrder) {
        SegmentList list = table.list();
        source.readAhead(
            list.segments().subList(list.numberOf(segment.getEndOffset()), list.segments().size()));
      }
      return result;
    } catch (StoreException e) {
      if (e.reason() == StoreException.Reason.NEWER_VERSION) {
        throw e;
      }
      if (!table.list().contains(segment) || !table.list().current(segment).equals(segment)) {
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

  <T> T read(Segment segment, boolean isInOrder, Function<SegmentReader, T> step) {
    return read(segment, new Access(PooledBuffers.NONE, isInOrder, 0), step);
  }

  private <T> T read(Segment segment, Access access, Function<SegmentReader, T> step) {
    Segment listed = table.list().current(segment);
    if (listed.getUploaded() && !shelf().has(listed.getName())) {
      return readObject(listed, access, step);
    }
    try {
      return step.apply(readerOf(segment, fileOf(segment, access.buffers)));
    } catch (StoreException e) {
      if (e.reason() == StoreException.Reason.INACCESSIBLE
          || e.reason() == StoreException.Reason.NEWER_VERSION) {
        throw e;
      }
      if (!table.list().contains(segment)) {
        throw new StoreException(
            StoreException.Reason.NOT_FOUND, "segment " + segment.getName() + " was replaced", e);
      }
      markDamaged(segment.getName(), String.valueOf(e.getMessage()));
      if (table.list().current(segment).getUploaded()) {
        return readObject(table.list().current(segment), access, step);
      }
      shelf().want(segment);
      throw shelf().isLost(segment)
          ? corrupt(
              segment,
              access,
              "are in a segment that no replica has intact (" + shelf().causeOf(segment) + ")")
          : errors.pending(
              segment.getFirstOffset(),
              segment.getEndOffset(),
              "are still being copied to broker " + broker.brokerId());
    }
  }

  void markDamaged(String name, String why) {
    if (!broker.isStopping() && shelf().markDamaged(name, why)) {
      local.damaged.increment();
      LOG.error(
          "segment {} of Raft group {} is damaged, and is copied again: {}",
          name,
          raftGroupId,
          why);
    }
  }

  private BrokerException corrupt(Segment segment, Access access, String what) {
    LostRange range =
        shelf().unreadable(segment).stream()
            .filter(one -> one.getToOffset() > access.offset)
            .findFirst()
            .orElse(LostRanges.of(segment.getFirstOffset(), segment.getEndOffset(), 0));
    return errors.corrupt(range.getFromOffset(), range.getToOffset(), what);
  }

  private File fileOf(Segment segment, PooledBuffers buffers) {
    return new File(local.files(), shelf(), raftGroupId, segment.getName(), buffers);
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
                step.apply(readerOf(file, fileOf(file, PooledBuffers.NONE))),
                LostRanges.within(standIn.unreadable(), access.offset, segment.getEndOffset()));
      } catch (StoreException e) {
        LOG.debug("the stand-in of segment {} is made again", segment.getName(), e);
        shelf().dropStandIn(segment);
      }
    }
    return found.orElseGet(() -> read(segment, access, step));
  }

  /** As {@link SegmentReader#read}. The batches end before any damage. */
  List<SegmentReader.Batch> batches(
      Segment segment, long offset, long bytesMax, PooledBuffers buffers) {
    return readAround(
        segment,
        new Access(buffers, buffers != PooledBuffers.NONE, offset),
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
        new Access(PooledBuffers.NONE, false, 0),
        lookUp,
        (place, unreadable) ->
            Optional.of(place)
                .filter(any ->
                    unreadable.stream()
                        .allMatch(range -> range.getToOffset() <= KeyTable.offsetOf(place))));
  }

  /** As {@link SegmentReader#offsetOfTime}. It fails if unreadable offsets may have the time. */
  long offsetOfTime(Segment segment, long timeMs, long fromOffset) {
    return readAround(
        segment,
        new Access(PooledBuffers.NONE, false, fromOffset),
        reader -> reader.offsetOfTime(timeMs, fromOffset),
        (found, unreadable) ->
            Optional.of(found)
                .filter(any -> LostRanges.offsetOfTime(unreadable, timeMs, found) == found));
  }
}
