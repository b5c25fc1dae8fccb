// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.transaction;

import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.core.recordid.RecordIdStamp;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.Release;
import dev.almadia.internal.v1.ReleasedPart;
import dev.almadia.internal.v1.StagedEntry;
import dev.almadia.internal.v1.StagedRange;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Works out the entry that gives staged records their offsets. Shard thread only. */
public final class ReleasePlan {
  private final Release.Builder release = Release.newBuilder();
  private final List<ReleasedPart> released = new ArrayList<>();
  private final IntStream.Builder idPositions = IntStream.builder();
  private final LongStream.Builder idDigests = LongStream.builder();
  private final RecordIds recordIds;
  private int recordCount;
  private long highestTimestampMs = Long.MIN_VALUE;
  private boolean someWithoutTimestamp;

  /** Plans the release of decisions, in their order, from this offset on. */
  public ReleasePlan(StagedTable table, List<DecisionPart> parts, long firstOffset) {
    for (DecisionPart part : parts) {
      add(table.find(part.getId()), part, firstOffset + recordCount);
    }
    recordIds = RecordIds.stored(idPositions.build().toArray(), idDigests.build().toArray());
  }

  private void add(@Nullable StagedTransaction staged, DecisionPart part, long firstOffset) {
    DecisionPart.Builder present = part.toBuilder().clearParticipant().clearRanges();
    int lost = 0;
    for (StagedRange range : part.getRangesList()) {
      StagedEntry entry = staged == null ? null : staged.entryOf(range);
      if (entry == null) {
        lost += range.getRecordCount();
        continue;
      }
      present.addRanges(
          range.toBuilder()
              .setHighestTimestampMs(Math.max(0, entry.getHighestTimestampMs()))
              .setSomeWithoutTimestamp(entry.getSomeWithoutTimestamp()));
      addRecordIds(entry, range);
      recordCount += range.getRecordCount();
      highestTimestampMs = Math.max(highestTimestampMs, entry.getHighestTimestampMs());
      someWithoutTimestamp |= entry.getSomeWithoutTimestamp();
    }
    release
        .addParts(present)
        .setStagedBytes(release.getStagedBytes() + (staged == null ? 0 : staged.bytes()));
    released.add(
        ReleasedPart.newBuilder()
            .setId(part.getId())
            .setParticipant(part.getParticipant())
            .setFirstOffset(firstOffset)
            .setLostRecords(lost)
            .build());
  }

  private void addRecordIds(StagedEntry entry, StagedRange range) {
    if (entry.getRecordIdCount() == 0) {
      return;
    }
    RecordIds ids = RecordIdStamp.decode(ByteSlice.of(entry.getRecordIds().toByteArray())).ids();
    for (int id = 0; id < ids.size(); id++) {
      int position = ids.position(id) - range.getFirstRecord();
      if (position >= 0 && position < range.getRecordCount()) {
        idPositions.add(recordCount + position);
        idDigests.add(ids.high(id)).add(ids.low(id));
      }
    }
  }

  public Release release() {
    return release.build();
  }

  /** Where each decision's records stand. */
  public List<ReleasedPart> released() {
    return released;
  }

  /** All released records as one batch, without their bytes. */
  public ProducedBatch batch() {
    return new ProducedBatch(
        ByteSlice.EMPTY,
        recordCount,
        0,
        highestTimestampMs,
        someWithoutTimestamp,
        RecordForm.PLAIN,
        recordIds);
  }
}
