// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.SegmentIndex;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.CodecException;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.StagedRange;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;

/** All records that one partition has ever committed, and which of them compaction has removed. */
public final class RecordLedger {
  /** A record with its place. */
  public record Placed(long offset, long appendTimeMs, Record record) {}

  private final List<Placed> records = new ArrayList<>();
  private final Map<ByteString, NavigableSet<Long>> offsetsByKey = new HashMap<>();
  private final Map<Long, List<Placed>> staged = new HashMap<>();
  private final BitSet removed = new BitSet();

  /** The records of a batch of any form. */
  public static List<Placed> recordsOf(StoredBatches.Stored batch) {
    List<Placed> found = new ArrayList<>();
    try {
      for (Record record :
          RecordSet.parseFrom(ByteSlices.share(batch.plain().records())).getRecordsList()) {
        found.add(new Placed(batch.offsetOf(found.size()), batch.appendTimeMs(), record));
      }
    } catch (InvalidProtocolBufferException | CodecException e) {
      throw new IllegalStateException(
          "the batch at offset " + batch.firstOffset() + " cannot be read", e);
    }
    return found;
  }

  /** The records of a segment's file. */
  public static List<Placed> recordsOf(Segment segment, SegmentReader.Source file) {
    return new SegmentReader(segment, SegmentIndex.read(segment, file), file)
        .read(0, Long.MAX_VALUE).stream()
            .flatMap(batch -> recordsOf(StoredBatches.read(batch.bytes())).stream())
            .toList();
  }

  void commit(Entry entry) {
    StoredBatches.Stored batch = StoredBatches.read(entry.payload());
    if (entry.kind() == EntryKind.STAGED) {
      staged.put(entry.index(), recordsOf(batch));
    } else if (!batch.transaction().isRelease()) {
      recordsOf(batch).forEach(one -> add(one.record(), batch));
    } else {
      for (DecisionPart part : batch.transaction().release().getPartsList()) {
        for (StagedRange range : part.getRangesList()) {
          Objects.requireNonNull(staged.get(range.getIndex()))
              .subList(range.getFirstRecord(), range.getFirstRecord() + range.getRecordCount())
              .forEach(one -> add(one.record(), batch));
        }
      }
    }
  }

  private void add(Record record, StoredBatches.Stored batch) {
    if (record.hasKey()) {
      offsetsByKey.computeIfAbsent(record.getKey(), unused -> new TreeSet<>()).add(endOffset());
    }
    records.add(new Placed(endOffset(), batch.appendTimeMs(), record));
  }

  public long endOffset() {
    return records.size();
  }

  public Placed at(long offset) {
    return records.get((int) offset);
  }

  /** The offsets of all records that ever had this key. */
  public NavigableSet<Long> offsetsOf(ByteString key) {
    return offsetsByKey.getOrDefault(key, Collections.emptyNavigableSet());
  }

  public boolean isRemoved(long offset) {
    return removed.get((int) offset);
  }

  void remove(long offset) {
    removed.set((int) offset);
  }

  /** The number of records that compaction has removed. */
  public int removedCount() {
    return removed.cardinality();
  }
}
