// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.CodecSet;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.ReadableBatch;
import dev.almadia.broker.partition.core.record.RecordFilter;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.CodecException;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the committed entries of a local replica into batches for readers. It reads from the tail
 * cache first, then from the store. Methods that use the store block and belong on the read pool;
 * {@link #tryCached} does not block.
 */
public final class LogReader {
  private static final Logger LOG = LoggerFactory.getLogger(LogReader.class);

  /** Bytes of entries that a filtered read loads at once. */
  private static final long SCAN_BYTES = 1 << 20;

  /** Most bytes of plain records that one filtered read scans; about 20 ms of work. */
  static final long FILTERED_BYTES_MAX = 4 << 20;

  /** Reading this many bytes takes about as long as a search for an offset. */
  private static final long SEARCH_BYTES_MIN = 32 << 10;

  private static final int NEAR_ENTRIES = 3;

  private static final long UNFINISHED_BYTES_MAX = 16 << 20;

  private final BrokerContext broker;
  private final Executor filterLane;
  private final UnfinishedEntries unfinished = new UnfinishedEntries(UNFINISHED_BYTES_MAX);

  public LogReader(BrokerContext broker) {
    this.broker = broker;
    this.filterLane = MoreExecutors.newSequentialExecutor(task -> broker.readPool().execute(task));
  }

  /**
   * Runs all filtered reads, on one thread of the read pool at a time. Flow control slows other
   * readers, but a filter that matches nothing would scan all partitions at full speed.
   */
  Executor filterLane() {
    return filterLane;
  }

  /**
   * The range and limits of a read.
   *
   * @param offset first record to read
   * @param index an entry at or shortly before the one that holds the offset; 0 if unknown
   * @param endOffset exclusive end, above the offset
   * @param recordsMax most records, at least 1
   * @param bytesMax most bytes of stored batches; at least one record is returned
   * @param codecs codecs that the reader accepts; other batches are inflated
   * @param filter selects records; null for all
   * @param kafkaTopicId the topic's id if the reader takes Kafka batches; otherwise 0
   */
  record Wanted(
      long offset,
      long index,
      long endOffset,
      long recordsMax,
      long bytesMax,
      CodecSet codecs,
      @Nullable RecordFilter filter,
      long kafkaTopicId) {
    /** The read of a Kafka client. At least one batch is returned. */
    static Wanted forKafka(long topicId, long offset, long index, long bytesMax) {
      return new Wanted(
          offset, index, Long.MAX_VALUE, Long.MAX_VALUE, bytesMax, CodecSet.NONE, null, topicId);
    }

    boolean isKafka() {
      return kafkaTopicId != 0;
    }
  }

  /**
   * The result of a read.
   *
   * @param batches serialized stored batches, or runs of Kafka batches
   * @param records number of records in the batches
   * @param bytes size of the batches
   * @param nextOffset offset for the next read
   * @param nextIndex index for the next read
   * @param filteredBytes bytes of plain records that the filter scanned
   */
  record Chunk(
      List<ByteString> batches,
      long records,
      long bytes,
      long nextOffset,
      long nextIndex,
      long filteredBytes) {}

  /**
   * Reads from the tail cache; null if the read needs the store. Any thread.
   *
   * @param wanted must have no filter, because filtering is slow even in memory
   */
  @Nullable Chunk tryCached(GroupView view, Wanted wanted) {
    long index = wanted.index();
    if (index == 0) {
      return null;
    }
    Collector collector =
        new Collector(
            view,
            wanted,
            false,
            new EntryBatches(
                (from, to, bytesMax) -> broker.groups().cached(view.groupId(), from, bytesMax)));
    while (!collector.full && index <= view.commitIndex()) {
      List<Entry> entries = broker.groups().cached(view.groupId(), index, collector.bytesLeft());
      if (entries.isEmpty()) {
        break;
      }
      index = collector.addAll(entries, index);
    }
    return collector.batches.isEmpty() ? null : finish(collector, index);
  }

  /**
   * Reads on the read pool, or on the {@link #filterLane} with a filter. A filtered read may return
   * no records once it has reached the high watermark or scanned {@link #FILTERED_BYTES_MAX}.
   *
   * @param wanted from the log start to below the high watermark
   * @throws StoreException CORRUPT, IO, or NOT_FOUND if the log start has passed the offset
   */
  Chunk read(GroupView view, Wanted wanted) {
    long index =
        wanted.index() >= view.firstIndex() ? wanted.index() : indexOf(view, wanted.offset());
    Collector collector = new Collector(view, wanted, true, batchesOf(view));
    // The entries between two releases are staged for later ones, or aborted. Where they are large,
    // a search for the next release costs less than reading them.
    boolean searches =
        broker.machineOf(view.groupId()) instanceof PartitionMachine machine
            && machine.staged().summary().lastUsedIndex() >= view.firstIndex();
    while (!collector.full
        && index <= view.commitIndex()
        && collector.nextOffset < view.highWatermark()) {
      if (searches) {
        index = indexNear(view, index, collector.nextOffset);
      }
      long before = collector.scannedBytes();
      index = collect(collector, index, searches);
      long gained = collector.scannedBytes() - before;
      searches = searches ? gained >= SEARCH_BYTES_MIN : gained == 0;
      if (wanted.filter() == null
          && !collector.batches.isEmpty()
          && gained > collector.bytesLeft()) {
        // Another one like it would be loaded and then not fit.
        break;
      }
    }
    checkStart(view.groupId(), wanted.offset());
    return finish(collector, index);
  }

  /** Gives the collector the next entries, and returns the index to continue at. */
  private long collect(Collector collector, long index, boolean onlyOne) {
    GroupView view = collector.view;
    Entry kept = unfinished.take(view.groupId(), index);
    List<Entry> entries =
        kept != null
            ? List.of(kept)
            : entries(
                view,
                index,
                onlyOne ? index : view.commitIndex(),
                onlyOne ? 1 : collector.bytesToRead());
    long next = collector.addAll(entries, index);
    Entry last = entries.get(entries.size() - 1);
    if (last.index() == next
        && next <= view.commitIndex()
        && last.costBytes() >= SEARCH_BYTES_MIN) {
      unfinished.keep(view.groupId(), last);
    }
    return next;
  }

  /**
   * Offset of the first record at or after a time, the high watermark if there is none. Read pool
   * only.
   *
   * @throws StoreException CORRUPT, IO, or NOT_FOUND if the log start moved meanwhile
   */
  long offsetOfTime(GroupView view, long timestampMs) {
    return new TimeLookup(
            new StoredLog(view),
            view.commitIndex(),
            view.logStartOffset(),
            view.highWatermark(),
            timestampMs)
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
      long groupId = view.groupId();
      long index = reporting(view, () -> broker.store().indexOfTimestamp(groupId, timestampMs));

      return withinDurable(view, index);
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
      return batchesOf(view);
    }

    @Override
    public StoredBatches.Stored plain(StoredBatches.Stored batch) {
      return LogReader.this.plain(batch);
    }
  }

  private StoredBatches.Stored plain(StoredBatches.Stored batch) {
    try {
      StoredBatches.Stored plain = batch.plain();
      if (batch.form() == RecordForm.KAFKA) {
        countConverted("grpc", plain.records());
      }
      return plain;
    } catch (CodecException e) {
      throw unreadable(batch.firstOffset(), e);
    }
  }

  /** The batch was produced like this. All replicas have it, so replacing this one cannot help. */
  static StoreException unreadable(long offset, CodecException e) {
    String what = "the batch at offset " + offset + " cannot be inflated: " + e.problem();
    LOG.error(what);
    return new StoreException(StoreException.Reason.CORRUPT, what);
  }

  private void countConverted(String to, ByteSlice result) {
    Metric.KAFKA_CONVERTED_BYTES.counter(broker.meters(), to).increment(result.length());
  }

  /**
   * Detects a trim since the view was taken. The store would map the offset to the first remaining
   * entry, and the reader would silently miss records. The view with the new log start is published
   * before the store is trimmed.
   */
  private void checkStart(long groupId, long offset) {
    GroupView now = broker.groups().view(groupId);
    if (now == null || now.logStartOffset() > offset) {
      throw new StoreException(
          StoreException.Reason.NOT_FOUND, "group " + groupId + " starts behind " + offset);
    }
  }

  private static Chunk finish(Collector collector, long nextIndex) {
    return new Chunk(
        collector.batches,
        collector.records,
        collector.bytes,
        collector.nextOffset,
        nextIndex,
        collector.filteredBytes);
  }

  /**
   * Searches for an entry at or shortly before the one that holds an offset. Read pool only.
   *
   * @param offset from the log start to below the high watermark
   */
  long indexOf(GroupView view, long offset) {
    long found = reporting(view, () -> broker.store().indexOfOffset(view.groupId(), offset));
    return withinDurable(view, found);
  }

  /**
   * The store may lag what is committed. After the durable index it then has nothing, or entries
   * that a truncation is about to replace, so a search cannot rely on them.
   *
   * @param found 0 if the search found nothing
   */
  private static long withinDurable(GroupView view, long found) {
    long next = Math.max(view.firstIndex(), view.durableIndex() + 1);
    return found == 0 ? next : Math.min(found, next);
  }

  /**
   * The first offset of a term above this one; the high watermark if there is none. Read pool only.
   */
  long endOfTerm(GroupView view, long term) {
    long endOffset = view.logStartOffset();
    long low = view.firstIndex();
    long high = view.commitIndex();
    while (low <= high) {
      long middle = low + (high - low) / 2;
      EntryHeader header =
          middle <= view.durableIndex()
              ? header(view, middle)
              : entries(view, middle, middle, 1).get(0).header();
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
    return entries(view, index, view.commitIndex(), bytesMax);
  }

  /** As {@link #indexOf}, for an entry that most often is one of the next few. */
  private long indexNear(GroupView view, long fromIndex, long offset) {
    long last = Math.min(fromIndex + NEAR_ENTRIES, view.durableIndex());
    for (long index = fromIndex; index <= last; index++) {
      if (header(view, index).nextOffset() > offset) {
        return index;
      }
    }
    return Math.max(fromIndex, indexOf(view, offset));
  }

  private EntryBatches batchesOf(GroupView view) {
    return new EntryBatches((from, to, bytesMax) -> entries(view, from, to, bytesMax));
  }

  private List<Entry> entries(GroupView view, long index, long toIndex, long bytesMax) {
    List<Entry> cached = broker.groups().cached(view.groupId(), index, bytesMax);
    if (!cached.isEmpty()) {
      return cached;
    }
    // A newer view, because the entry may have become durable and left the cache since.
    GroupView now = broker.groups().view(view.groupId());
    long lastIndex = Math.min(toIndex, now == null ? 0 : now.durableIndex());
    if (index > lastIndex) {
      throw new StoreException(
          StoreException.Reason.NOT_FOUND, "entry " + index + " is not on this disk yet");
    }
    return reporting(view, () -> broker.store().read(view.groupId(), index, lastIndex, bytesMax));
  }

  /** The header of an entry that is durable here. Read pool only. */
  EntryHeader header(GroupView view, long index) {
    return reporting(view, () -> broker.store().header(view.groupId(), index));
  }

  /** Reports a failed read, so that the damaged replica gets replaced. */
  private <T> T reporting(GroupView view, Supplier<T> read) {
    try {
      return read.get();
    } catch (StoreException e) {
      broker.groups().report(view.groupId(), e);
      throw e;
    }
  }

  /** Takes entries until the reader has enough. */
  private final class Collector implements EntryBatches.Sink {
    private final EntryBatches source;
    private final GroupView view;
    private final Wanted wanted;
    private final boolean mayInflate;
    private final List<ByteString> batches = new ArrayList<>();
    private long nextOffset;
    private long bytes;
    private long records;
    private long filteredBytes;
    private boolean full;

    /**
     * Starts empty.
     *
     * @param mayInflate if false, collecting stops before a batch that needs inflating or
     *     converting
     */
    private Collector(GroupView view, Wanted wanted, boolean mayInflate, EntryBatches source) {
      this.source = source;
      this.view = view;
      this.wanted = wanted;
      this.mayInflate = mayInflate;
      this.nextOffset = wanted.offset();
    }

    private long bytesLeft() {
      return Math.max(1, wanted.bytesMax() - bytes);
    }

    /** Bytes of entries to load at once; a filter may drop most of them. */
    @Override
    public long bytesToRead() {
      return wanted.filter() == null ? bytesLeft() : SCAN_BYTES;
    }

    private long scannedBytes() {
      return Math.max(bytes, filteredBytes);
    }

    private long recordsLeft() {
      return Math.min(wanted.recordsMax() - records, wanted.endOffset() - nextOffset);
    }

    /** Returns the index to continue at, which is the last entry's if it was taken in part. */
    private long addAll(List<Entry> entries, long from) {
      long index = from;
      for (Entry entry : entries) {
        index = entry.index();
        if (index > view.commitIndex() || full) {
          return index;
        }
        if (entry.kind() == EntryKind.STAGED) {
          source.passed(entry);
        } else if (entry.kind() == EntryKind.DATA && entry.nextOffset() > nextOffset) {
          source.read(entry, nextOffset, this);
          if (nextOffset < entry.nextOffset()) {
            full = true;
            return index;
          }
        }
        index++;
      }
      return index;
    }

    @Override
    public boolean take(ReadableBatch batch) {
      if (wanted.isKafka()) {
        addForKafka(batch.stored());
      } else if (wanted.filter() == null) {
        add(batch);
      } else {
        addPassing(batch, wanted.filter());
      }
      return !full && nextOffset == batch.stored().nextOffset();
    }

    private void add(ReadableBatch batch) {
      StoredBatches.Stored stored = batch.stored();
      int payloadBytes = batch.bytes().size();
      boolean first = batches.isEmpty();
      long recordsLeft = recordsLeft();
      if (recordsLeft <= 0 || (!first && bytes + payloadBytes > wanted.bytesMax())) {
        full = true;
        return;
      }
      if (stored.form() == RecordForm.KAFKA) {
        addConverted(stored);
        return;
      }
      boolean accepted = wanted.codecs().accepts(stored) && isWanted(stored, recordsLeft);
      long sentBytes = accepted ? payloadBytes : StoredBatches.plainBytesMax(stored);
      if (!accepted && (!mayInflate || (!first && bytes + sentBytes > wanted.bytesMax()))) {
        full = true;
        return;
      }
      if (!accepted) {
        stored = plain(stored);
      }
      long recordBytesMax =
          sentBytes <= wanted.bytesMax()
              ? Long.MAX_VALUE
              : wanted.bytesMax() - StoredBatches.OVERHEAD_BYTES_MAX;
      StoredBatches.Stored part =
          StoredBatches.slice(stored, nextOffset, recordsLeft, recordBytesMax);
      ByteString out =
          accepted && part.count() == stored.count()
              ? batch.bytes()
              : UnsafeByteOperations.unsafeWrap(StoredBatches.write(part));
      add(out, part.count());
      nextOffset = part.nextOffset();
      full = recordsLeft() <= 0 || bytes >= wanted.bytesMax();
    }

    /** The converted size is not known in advance, so the records are sliced to fit. */
    private void addConverted(StoredBatches.Stored stored) {
      full = true;
      if (mayInflate) {
        StoredBatches.Stored part =
            StoredBatches.slice(
                plain(stored),
                nextOffset,
                recordsLeft(),
                bytesLeft() - StoredBatches.OVERHEAD_BYTES_MAX);
        addIfItFits(UnsafeByteOperations.unsafeWrap(StoredBatches.write(part)), part.nextOffset());
      }
    }

    private void addForKafka(StoredBatches.Stored stored) {
      full = true;
      boolean converts = stored.form() != RecordForm.KAFKA;
      if (converts && !mayInflate) {
        return;
      }
      try {
        KafkaBatches.Piece piece =
            KafkaBatches.read(stored, nextOffset, bytesLeft(), wanted.kafkaTopicId());
        if (converts) {
          countConverted("kafka", piece.bytes());
        }
        addIfItFits(ByteSlices.share(piece.bytes()), piece.nextOffset());
      } catch (CodecException e) {
        throw unreadable(stored.firstOffset(), e);
      }
    }

    /** Adds the records up to an offset, and clears {@code full} if room remains. */
    private void addIfItFits(ByteString batch, long endOffset) {
      if (batches.isEmpty() || batch.size() <= bytesLeft()) {
        add(batch, (int) (endOffset - nextOffset));
        nextOffset = endOffset;
        full = recordsLeft() <= 0 || bytes >= wanted.bytesMax();
      }
    }

    private void add(ByteString batch, int count) {
      batches.add(batch);
      bytes += batch.size();
      records += count;
    }

    /** Inflates and filters one batch. If all its records match, it is sent as stored. */
    private void addPassing(ReadableBatch batch, RecordFilter filter) {
      StoredBatches.Stored stored = batch.stored();
      StoredBatches.Stored plain = plain(stored);
      int payloadBytes = batch.bytes().size();
      RecordFilter.Passed passed =
          filter.pick(
              plain.records(),
              new RecordFilter.Wanted(
                  (int) Math.max(0, nextOffset - stored.firstOffset()),
                  (int) Math.min(stored.count(), wanted.endOffset() - stored.firstOffset()),
                  wanted.recordsMax() - records,
                  bytesLeft() - StoredBatches.OVERHEAD_BYTES_MAX,
                  batches.isEmpty()));
      int count = passed.numbers().length;
      if (count == stored.count()
          && wanted.codecs().accepts(stored)
          && payloadBytes <= bytesLeft()) {
        add(batch.bytes(), count);
      } else if (count > 0) {
        add(StoredBatches.writePassed(plain, passed), count);
      }
      filteredBytes += plain.records().length();
      nextOffset = stored.firstOffset() + passed.next();
      full =
          recordsLeft() <= 0 || bytes >= wanted.bytesMax() || filteredBytes >= FILTERED_BYTES_MAX;
    }

    /** A batch stays compressed only if the reader asked for all its records. */
    private boolean isWanted(StoredBatches.Stored stored, long recordsLeft) {
      return !stored.compressed()
          || (stored.firstOffset() == nextOffset && stored.count() <= recordsLeft);
    }
  }
}
