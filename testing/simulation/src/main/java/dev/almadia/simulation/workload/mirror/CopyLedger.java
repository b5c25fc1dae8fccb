// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.history.Outcome;
import dev.almadia.internal.v1.MirrorStamp;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.simulation.check.SegmentLedger;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.Record;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Checks each committed entry of one mirrored partition against the source's history. An adoption
 * begins a new ledger.
 */
final class CopyLedger {
  final String topic;
  final int partition;
  final ModelTopic original;
  final SourceLog source;
  final SegmentLedger log;
  private final ClientWorld world;
  private SourceLog.@Nullable Item last;
  private long knownSourceEnd;
  private final long adoptedStart;
  private final boolean isAdopted;

  /** The log's start until its promotion. */
  long copiedStart;

  /** The state in the newest entry of the mirror. */
  MirrorState state = MirrorState.getDefaultInstance();

  CopyLedger(
      ClientWorld world,
      MetadataImage.PartitionOfTopic placed,
      ModelTopic original,
      SegmentLedger log) {
    this.world = world;
    this.topic = placed.topic().name();
    this.partition = placed.partition().partition();
    this.original = original;
    this.source = original.logs.get(partition);
    this.log = log;
    adoptedStart = log.startOffset();
    long adoptedEnd = log.records().endOffset();
    isAdopted = adoptedEnd > adoptedStart;
    last = source.newestFirst().filter(item -> item.offset < adoptedEnd).findFirst().orElse(null);
  }

  /** The offsets that forced promotions on either side have left unused. */
  BitSet skipped() {
    BitSet all = source.skipped.get(0, (int) state.getCopiedOffset());
    if (isPromoted()) {
      all.set(
          (int) Math.max(state.getCopiedOffset(), state.getSourceEndOffset()),
          (int) state.getWriteOffset());
    }
    return all;
  }

  boolean isPromoted() {
    return state.getRevision() > 0 && !state.getOn();
  }

  void demand(boolean holds, String rule, Object detail) {
    if (!holds) {
      world.responseChecks().broken("G18", rule, topic + "/" + partition + ": " + detail);
    }
  }

  void commit(Entry entry) {
    if (entry.kind() == EntryKind.DATA) {
      StoredBatches.Stored batch = StoredBatches.read(entry.payload());
      MirrorStamp stamp = batch.mirrored();
      if (stamp == null) {
        demand(isPromoted(), "only the mirror writes before the promotion", entry);
        return;
      }
      RecordLedger.recordsOf(batch).stream()
          .filter(one -> !SourceLog.isFiller(one.record()))
          .forEach(one -> checkRecord(one, stamp));
      demand(
          KafkaBatches.split(batch.records()).stream()
              .allMatch(one -> one.nextOffset() <= entry.nextOffset() && one.hasValidCrc()),
          "no batch leads a consumer past its entry",
          entry);
      checkState(entry, stamp.getState());
    } else if (entry.kind() == EntryKind.CONTROL && SegmentLedger.controlOf(entry).hasMirror()) {
      checkState(entry, SegmentLedger.controlOf(entry).getMirror());
    }
    if (!isPromoted()) {
      copiedStart = log.startOffset();
      // An adopted log may have older records than the source ever had.
      boolean isRemoved = source.start > source.firstStart || !isAdopted;
      demand(
          copiedStart <= Math.max(adoptedStart, isRemoved ? source.start : 0),
          "the start follows the source's",
          copiedStart + ", with the source's at " + source.start);
    }
  }

  private void checkRecord(RecordLedger.Placed copied, MirrorStamp stamp) {
    SourceLog.Item item = source.itemOf(copied.record());
    String where = "offset " + copied.offset();
    demand(
        item != null
            && item.offset == copied.offset()
            && (item.isMarker() || item.record.equals(copied.record())),
        "an offset holds the source's record",
        where);
    if (item == null) {
      return;
    }
    demand(
        (item.transaction == null || item.transaction.markerOffset >= 0)
            && item.isAborted() == stamp.getAborted(),
        "a record has the fate of its transaction",
        where);
    SourceLog.Item before = item.previous;
    for (;
        before != null && (last == null || before.offset > last.offset);
        before = before.previous) {
      demand(
          before.isCompacted
              || SourceLog.isFiller(before.record)
              || before.offset < Math.abs(stamp.getState().getStartOffset()),
          "no record is left out",
          "offset " + before.offset);
    }
    demand(Objects.equals(before, last), "a mirror never continues another history", where);
    last = item;
    world.counts().add("mirrored record", Outcome.APPLIED);
  }

  private void checkState(Entry entry, MirrorState next) {
    demand(!isPromoted(), "the mirror writes nothing after the promotion", entry);
    // An adopted log counts as diverged until the source has shown its last record.
    boolean isUnproven = isAdopted && (state.getRevision() == 0 || state.getDiverged());
    demand(
        !next.getDiverged() || isUnproven || source.wasTruncated,
        "only another history stops a mirror",
        entry);
    knownSourceEnd = Math.max(knownSourceEnd, next.getSourceEndOffset());
    state = next;
    demand(
        next.getOn()
            ? entry.nextOffset() == next.getCopiedOffset()
            : entry.nextOffset() >= knownSourceEnd,
        "no offset that the source has used is used again",
        entry + " with the source at " + knownSourceEnd);
  }

  /** Checks a read of committed records. */
  void read(long fromOffset, FetchResponse answer) {
    RecordLedger records = log.records();
    Map<Long, Record> got = new HashMap<>();
    answer
        .getBatchesList()
        .forEach(batch ->
            RecordLedger.recordsOf(StoredBatches.read(batch.toByteArray()))
                .forEach(one -> got.put(one.offset(), one.record())));
    for (long offset = fromOffset;
        offset < Math.min(answer.getNextOffset(), records.endOffset());
        offset++) {
      boolean isVisible = records.fateOf(offset) == RecordLedger.Fate.COMMITTED;
      Record found = got.get(offset);
      demand(
          found == null
              ? !isVisible || records.isRemoved(offset)
              : isVisible && found.equals(records.at(offset).record()),
          "a reader gets the committed records",
          "offset " + offset);
    }
  }

  @Override
  public String toString() {
    return topic
        + "/"
        + partition
        + " has "
        + log.startOffset()
        + ":"
        + state.getCopiedOffset()
        + " of "
        + source.start
        + ":"
        + source.end()
        + (isPromoted() ? " (promoted)" : "")
        + (state.getDiverged() ? " (diverged)" : "");
  }
}
