// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.LogGrowth;
import dev.almadia.broker.partition.core.segment.RebuiltList;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentSummary;
import dev.almadia.broker.partition.core.segment.Stamp;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes a partition's state anew from its readable entries and its segment files, after a
 * checkpoint or a change of the list was lost. Pure, and for a single use.
 *
 * <p>The state includes the whole log, so no replica applies those entries again, and earlier
 * versions can read it.
 */
public final class RemadeState {
  private final PartitionMachine machine = new PartitionMachine(view -> {}, () -> false);
  private final Consumer<Consumer<Entry>> log;
  private final SegmentListState.Builder list;

  /**
   * The segments that the checkpoint or the log describes, by name. A file says less about itself.
   */
  private final Map<String, Segment> described = new TreeMap<>();

  private final long checkpointIndex;
  private long logStartOffset;
  private long endOffset;

  /**
   * Replays the log.
   *
   * @param log visits the readable entries in order, each time that it is called
   */
  public RemadeState(
      LogStart start, @Nullable Checkpoint checkpoint, Consumer<Consumer<Entry>> log) {
    this.log = log;
    this.logStartOffset = start.nextOffset();
    this.endOffset = start.nextOffset();
    this.checkpointIndex = checkpoint == null ? 0 : checkpoint.index();
    if (checkpoint != null) {
      machine.restore(checkpoint.state());
    }
    this.list = machine.segments().list().state().toBuilder();
    list.getSegmentsList().forEach(segment -> described.put(segment.getName(), segment));
    list.clearSegments().setTerm(start.id().term());
    machine.kafka().allowGaps();
    machine.queues().allowGaps();
    log.accept(this::apply);
    machine.kafka().restore(machine.kafka().state().toBuilder().clearHasGaps().build());
    machine.queues().restore(machine.queues().state().toBuilder().clearHasGaps().build());
  }

  private void apply(Entry entry) {
    endOffset = entry.nextOffset();
    list.setTerm(entry.term());
    if (entry.kind() == EntryKind.LOG_START) {
      logStartOffset = Math.max(logStartOffset, LogStart.decode(entry.payload()).nextOffset());
    }
    if (entry.kind() == EntryKind.CONTROL && PartitionMachine.controlOf(entry).hasSegments()) {
      SegmentChange change = PartitionMachine.controlOf(entry).getSegments();
      described.put(change.getSegment().getName(), change.getSegment());
      list.setVersion(Math.max(list.getVersion(), change.getVersion()))
          .setStartOffset(Math.max(list.getStartOffset(), change.getStartOffset()));
      if (change.hasCompaction()) {
        list.setCompaction(change.getCompaction());
      }
    } else if (entry.index() > checkpointIndex) {
      machine.apply(entry);
    }
  }

  /**
   * Lists the segments, at a feature level that has them.
   *
   * @param read gives the summary of a file; null if that is unreadable
   * @return the files that are left out, because nothing tells their offsets
   */
  public List<String> addSegments(
      Collection<String> names, Function<String, @Nullable SegmentSummary> read) {
    List<String> unreadable = new ArrayList<>();
    List<RebuiltList.Found> found = new ArrayList<>();
    for (String name : names) {
      Stamp stamp = Stamp.of(name);
      Segment known = described.get(name);
      SegmentSummary file =
          known == null ? read.apply(name) : new SegmentSummary(known, true, true);
      if (stamp == null || file == null) {
        unreadable.add(name);
      } else if (file.segment().getEndOffset() <= endOffset) {
        list.setVersion(Math.max(list.getVersion(), stamp.version()));
        // One replica has one history, so a later file may replace any earlier one.
        Segment local = file.segment().toBuilder().clearUploaded().build();
        found.add(new RebuiltList.Found(new SegmentSummary(local, true, true), stamp, 0, false));
      }
    }
    long firstOffset =
        found.stream()
            .map(one -> one.summary().segment())
            .filter(one -> one.getEndOffset() > 0)
            .mapToLong(Segment::getFirstOffset)
            .min()
            .orElse(logStartOffset);
    list.setStartOffset(
        Math.max(
            Math.min(firstOffset, logStartOffset),
            Math.max(list.getStartOffset(), machine.staged().readFrom())));
    SegmentList chosen = RebuiltList.of(new SegmentList(list.build()), "", found).list();
    if (!chosen.isEmpty()) {
      joinLog(chosen);
    }
    machine
        .segments()
        .restore(list.setVersion(list.getVersion() + SegmentList.REMADE_VERSIONS).build());
    return unreadable;
  }

  /**
   * Lets the list end where the log goes on, in offsets and in bytes. Compaction may have removed
   * its last records.
   */
  private void joinLog(SegmentList chosen) {
    long end = Math.max(chosen.endOffset(), logStartOffset);
    Segment.Builder last =
        list.addAllSegments(chosen.segments())
            .getSegmentsBuilder(chosen.segments().size() - 1)
            .setEndOffset(end);
    LogGrowth growth = machine.growth();
    growth.restore(
        Math.max(growth.appliedTimeMs(), last.getLastAppendMs()),
        Math.max(growth.appliedBytes(), chosen.bytes()));
    list.setEndBytes(growth.appliedBytes());
    log.accept(entry -> {
      if (entry.kind() == EntryKind.DATA && entry.nextOffset() > end) {
        list.setEndBytes(
            Math.min(list.getEndBytes(), StoredBatches.marks(entry.payload()).logBytes()));
      }
    });
  }

  public byte[] checkpoint() {
    return machine.checkpoint();
  }
}
