// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.SegmentIndex;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.MirrorStamp;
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
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** All records that one partition has ever committed, and which of them compaction has removed. */
public final class RecordLedger {
  /** What readers of committed records may know of an offset. */
  public enum Fate {
    COMMITTED,
    OPEN,
    ABORTED,
    MARKER
  }

  /** A record with its place. */
  public record Placed(long offset, long appendTimeMs, Record record) {}

  private final List<Placed> records = new ArrayList<>();
  private final Map<ByteString, NavigableSet<Long>> offsetsByKey = new HashMap<>();
  private final Map<Long, List<Placed>> staged = new HashMap<>();
  private final BitSet removed = new BitSet();
  private final Map<Long, Fate> fates = new HashMap<>();

  /** The offsets of each Kafka producer's open transaction. */
  private final Map<Long, List<Long>> open = new TreeMap<>();

  /** The offsets that each abort marker ended. */
  private final Map<Long, List<Long>> abortedBy = new HashMap<>();

  private final List<String> decisions = new ArrayList<>();
  private @Nullable String openedLate;
  private boolean hasReleases;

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
    MirrorStamp mirrored = batch.mirrored();
    if (mirrored != null) {
      commitMirrored(batch, mirrored.getAborted());
    } else if (entry.kind() == EntryKind.STAGED) {
      staged.put(entry.index(), recordsOf(batch));
    } else if (KafkaBatches.isMarker(batch)) {
      commitMarkers(batch);
    } else if (KafkaBatches.isTransactional(batch)) {
      String opened = batch.transaction().stamp().getOpened().getId();
      openedLate = decisions.contains(opened) ? opened : openedLate;
      for (Placed one : recordsOf(batch)) {
        open.computeIfAbsent(KafkaBatches.first(batch).producerId(), id -> new ArrayList<>())
            .add(endOffset());
        fates.put(endOffset(), Fate.OPEN);
        records.add(one);
      }
    } else if (!batch.transaction().isRelease()) {
      recordsOf(batch).forEach(one -> add(one.record(), batch));
    } else {
      hasReleases = true;
      for (DecisionPart part : batch.transaction().release().getPartsList()) {
        for (StagedRange range : part.getRangesList()) {
          Objects.requireNonNull(staged.get(range.getIndex()))
              .subList(range.getFirstRecord(), range.getFirstRecord() + range.getRecordCount())
              .forEach(one -> add(one.record(), batch));
        }
      }
    }
  }

  /** It goes by the bytes that Kafka's consumers get. A marker's key ends with 1 for a commit. */
  private void commitMarkers(StoredBatches.Stored batch) {
    batch.transaction().stamp().getMarkersList().stream()
        .filter(part -> part.getDecisionTerm() > 0)
        .forEach(part -> decisions.add(part.getId()));
    Iterator<KafkaBatch> headers = KafkaBatches.split(batch.records()).iterator();
    for (Placed marker : recordsOf(batch)) {
      boolean isCommit = marker.record().getKey().byteAt(3) == 1;
      List<Long> ended =
          Objects.requireNonNullElse(open.remove(headers.next().producerId()), List.of());
      for (long offset : ended) {
        fates.put(offset, isCommit ? Fate.COMMITTED : Fate.ABORTED);
        if (isCommit) {
          index(at(offset).record(), offset);
        }
      }
      abortedBy.put(endOffset(), isCommit ? List.of() : ended);
      fates.put(endOffset(), Fate.MARKER);
      records.add(marker);
    }
  }

  /** The offsets of a gap count as removed from the start. */
  private void commitMirrored(StoredBatches.Stored batch, boolean isAborted) {
    for (Placed one : recordsOf(batch)) {
      while (endOffset() < one.offset()) {
        remove(endOffset());
        add(Record.getDefaultInstance(), batch);
      }
      if (isAborted || KafkaBatches.isMarker(batch)) {
        fates.put(endOffset(), isAborted ? Fate.ABORTED : Fate.MARKER);
        records.add(one);
      } else {
        add(one.record(), batch);
      }
    }
  }

  public Fate fateOf(long offset) {
    return fates.getOrDefault(offset, Fate.COMMITTED);
  }

  /** The first offset of an open Kafka transaction, or else the end. */
  public long stableEnd() {
    return open.values().stream()
        .mapToLong(offsets -> offsets.get(0))
        .reduce(endOffset(), Math::min);
  }

  List<Long> abortedBy(long markerOffset) {
    return abortedBy.getOrDefault(markerOffset, List.of());
  }

  /** Whether a gRPC transaction has committed records here. */
  public boolean hasReleases() {
    return hasReleases;
  }

  /** The transaction of each marker that a coordinator has sent. */
  public List<String> decisions() {
    return decisions;
  }

  /** A transaction that was opened after its marker; null if there is none. */
  public @Nullable String openedLate() {
    return openedLate;
  }

  private void index(Record record, long offset) {
    if (record.hasKey()) {
      offsetsByKey.computeIfAbsent(record.getKey(), _ -> new TreeSet<>()).add(offset);
    }
  }

  private void add(Record record, StoredBatches.Stored batch) {
    index(record, endOffset());
    records.add(new Placed(endOffset(), batch.appendTimeMs(), record));
  }

  public long endOffset() {
    return records.size();
  }

  public Placed at(long offset) {
    return records.get((int) offset);
  }

  /** The offsets of all committed records that ever had this key. */
  public NavigableSet<Long> offsetsOf(ByteString key) {
    return offsetsByKey.getOrDefault(key, Collections.emptyNavigableSet());
  }

  public boolean isRemoved(long offset) {
    return removed.get((int) offset);
  }

  /** Whether a reader of committed records gets a record at this offset, unless it is trimmed. */
  public boolean isReadable(long offset) {
    return !isRemoved(offset) && fateOf(offset) == Fate.COMMITTED;
  }

  /** Appends a restored record, with the fate that it has in its source. */
  void adopt(Placed one, Fate fate) {
    skipTo(one.offset());
    if (fate == Fate.COMMITTED) {
      index(one.record(), one.offset());
    }
    fates.put(one.offset(), fate);
    records.add(one);
  }

  /** The offsets of a gap count as removed from the start. */
  void skipTo(long offset) {
    while (endOffset() < offset) {
      remove(endOffset());
      records.add(new Placed(endOffset(), 0, Record.getDefaultInstance()));
    }
  }

  void remove(long offset) {
    removed.set((int) offset);
  }

  /** The number of records that compaction has removed. */
  public int removedCount() {
    return removed.cardinality();
  }
}
