// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.producer.GrowthSeals;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.PartitionProducers;
import dev.almadia.broker.partition.core.producer.ProducerErrors;
import dev.almadia.broker.partition.core.producer.ProducerStamp;
import dev.almadia.broker.partition.core.producer.ProducerStamps;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.partition.core.producer.Verdict;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.core.recordid.IdVerdict;
import dev.almadia.broker.partition.core.recordid.Originals;
import dev.almadia.broker.partition.core.recordid.PartitionRecordIds;
import dev.almadia.broker.partition.core.recordid.RecordIdStamp;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.v1.ErrorReason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides at the leader whether one write is appended. The decision also depends on pending
 * entries, so it is sent only after they commit. Shard thread only.
 *
 * <p>If some records are duplicates by id, nothing is appended; the appender removes them and
 * proposes the rest. Sequences are checked first, and duplicates by id still use theirs. If no
 * record is left, an entry without records does that.
 *
 * <p>A write merged from several batches is refused as a whole. If its first batches are
 * duplicates, only the others are appended.
 */
final class AppendValidator {
  private static final String IDS_SETTING = "max-record-ids-per-partition";

  /**
   * These limits say how much a partition remembers, and for how long.
   *
   * @param producersMax most producers
   * @param window the topic's, as far as this broker has heard
   */
  record Limits(int producersMax, IdWindows.Window window) {}

  /**
   * The encoded stamps of an entry; each is empty if it is not needed.
   *
   * @param droppedIds how many ids the entry pushes out of the window before their time
   */
  record Stamps(ByteSlice producer, ByteSlice recordIds, int droppedIds) {}

  private final Append part;
  private final Limits limits;
  private @Nullable PartitionProducers producers;
  private @Nullable PartitionRecordIds recordIds;
  private long term;

  /** Rollback mark among the pending producer entries; -1 if nothing is pending. */
  private int producerMark = -1;

  /** Rollback mark among the pending record id entries; -1 if nothing is pending. */
  private int recordIdMark = -1;

  /** The limit for record ids, less those that are staged. */
  private int idsMax;

  private Decision<Ok> decision = Decision.ok();
  private @Nullable Originals originals;
  private boolean needsIds;

  /**
   * The write with all its new records left out; null unless only its sequences are to be appended.
   */
  private @Nullable ProducerWrite skipped;

  /** First offsets of the leading batches that are duplicates by sequence. */
  private List<Long> duplicateOffsets = List.of();

  /** The batch without those duplicates; null until it is needed. */
  private @Nullable ProducedBatch newRecords;

  AppendValidator(Append part, Limits limits) {
    this.part = part;
    this.limits = limits;
  }

  /**
   * Whether to append records. If not, see {@link #skipSequences}, {@link #decision}, {@link
   * #originals} and {@link #needsIds}.
   */
  boolean mayAppend(Proposal.Place at, PartitionMachine partition) {
    term = at.term();
    int growthCount = part.conditions().growthCount();
    boolean isRecognizable = part.conditions().producer() != null || part.batch().ids().size() > 0;
    if (isRecognizable && partition.seals().refuses(growthCount)) {
      decision = Decision.refuse(GrowthSeals.stale(part.topic().name(), growthCount));
      return false;
    }
    if (!passesSequences(partition.producers()) || !passesRecordIds(at, partition)) {
      return false;
    }
    TransactionHandle transaction = part.conditions().transaction();
    if (transaction != null) {
      decision =
          partition.pendingStaging().checkRoom(transaction.getId(), part.batch().ids().size());
      return !decision.isRefused();
    }
    long expected = part.conditions().expectedNextOffset();
    if (expected != AppendConditions.ANY && expected != at.nextOffset()) {
      decision = Decision.refuse(ProducerErrors.offsetMismatch(expected, at.nextOffset()));
      return false;
    }
    return true;
  }

  private boolean passesSequences(PartitionProducers table) {
    ProducerWrite write = part.conditions().producer();
    if (write == null) {
      return true;
    }
    producers = table;
    Verdict verdict = table.validate(term, table.unfold(term, write), limits.producersMax());
    if (verdict instanceof Verdict.Append append) {
      duplicateOffsets = append.offsets();
      return hasRecordsToCheck(write);
    }
    if (verdict instanceof Verdict.Duplicate duplicate) {
      duplicateOffsets = duplicate.offsets();
    } else if (verdict instanceof Verdict.Refused refused) {
      decision =
          Decision.refuse(
              ProducerErrors.of(
                  refused, write, part.topic().name(), part.partition(), limits.producersMax()));
    }
    return false;
  }

  /** Whether the new sequences have records, and none of them is known in another partition. */
  private boolean hasRecordsToCheck(ProducerWrite write) {
    if (write.recordsBefore(duplicateOffsets.size()) == part.batch().count()) {
      // Another copy of the first batches was appended while the duplicates of the others were
      // removed.
      skipped = write;
      return false;
    }
    List<Integer> elsewhere = write.knownElsewhereFrom(duplicateOffsets.size());
    if (!elsewhere.isEmpty()) {
      found(Originals.elsewhere(part.batch().count(), elsewhere));
    }
    return elsewhere.isEmpty();
  }

  /**
   * Notes the duplicates of the whole batch. Those by sequence count as new, and are found again.
   */
  private void found(Originals all) {
    originals = all;
    ProducerWrite write = part.conditions().producer();
    if (write != null && all.newCount() == write.recordsBefore(duplicateOffsets.size())) {
      skipped = write.without(all);
    }
  }

  private boolean passesRecordIds(Proposal.Place at, PartitionMachine partition) {
    PartitionRecordIds index = partition.recordIds();
    // A release is never refused, so staged ids have their room already.
    IdWindows.Window window = limits.window();
    idsMax = window.idsMax() - (window.isElastic() ? 0 : partition.pendingStaging().recordIds());
    recordIds = index;
    ProducedBatch batch = batch();
    boolean isDeduplicated = !part.conditions().isStaged();
    IdVerdict verdict =
        index.validate(
            term,
            new PartitionRecordIds.Batch(batch.ids(), batch.count(), isDeduplicated),
            idLimits(at));
    if (verdict instanceof IdVerdict.Append) {
      return true;
    }
    if (verdict instanceof IdVerdict.Unread) {
      needsIds = true;
    } else if (verdict instanceof IdVerdict.Known some) {
      found(some.originals().after(part.batch().count() - batch.count()));
    } else if (verdict instanceof IdVerdict.Full full) {
      decision = Decision.refuse(recordIdLimit(full));
    }
    return false;
  }

  /**
   * The heap that the validated write would add, with that of a Kafka transaction that it opens.
   */
  PartitionMemory.Growth growth(Proposal.Place at, PartitionMachine partition, long kafkaBytes) {
    ProducerWrite write = part.conditions().producer();
    TransactionHandle staged = part.conditions().transaction();
    RecordIds ids = isSkipped() ? RecordIds.NONE : batch().ids();
    return new PartitionMemory.Growth(
        write == null ? "" : write.producerId(),
        write == null ? 0 : partition.producers().growthBytes(write.producerId()),
        partition
            .recordIds()
            .growthBytes(ids, partition.pendingStaging().recordIds(), idLimits(at)),
        staged == null ? kafkaBytes : partition.staged().growthBytes(staged, ids.size()));
  }

  /** The records to append, without leading duplicates. */
  ProducedBatch batch() {
    ProducerWrite write = part.conditions().producer();
    if (write == null || duplicateOffsets.isEmpty()) {
      return part.batch();
    }
    ProducedBatch remaining = newRecords;
    if (remaining == null) {
      remaining = part.batch().from(write.recordsBefore(duplicateOffsets.size()));
      newRecords = remaining;
    }
    return remaining;
  }

  /** Records the write as pending, and returns the stamps of its entry. */
  Stamps append(Proposal.Place at) {
    PartitionRecordIds index = recordIds;
    int dropped =
        index == null || !limits.window().isElastic()
            ? 0
            : index.surplus(batch().ids(), idLimits(at));
    return new Stamps(appendProducer(part.conditions().producer(), at), appendIds(at), dropped);
  }

  /**
   * If all new sequences belong to duplicates by id: records them as pending, and returns their
   * stamp. Otherwise the result is empty.
   */
  ByteSlice skipSequences(Proposal.Place at) {
    return appendProducer(skipped, at);
  }

  /** Whether the entry has only sequences. */
  boolean isSkipped() {
    return skipped != null;
  }

  /** The record ids for a staged entry. The partition remembers them from the release on. */
  ByteSlice stagedIds() {
    ProducedBatch batch = part.batch();
    return batch.ids().size() == 0
        ? ByteSlice.EMPTY
        : new RecordIdStamp(limits.window().setting(), batch.ids()).encode(batch.count());
  }

  private ByteSlice appendProducer(@Nullable ProducerWrite write, Proposal.Place at) {
    PartitionProducers table = producers;
    if (write == null || table == null) {
      return ByteSlice.EMPTY;
    }
    ProducerStamp stamp = table.unfold(term, write).stampFrom(duplicateOffsets.size());
    producerMark = table.appended(stamp, at.nextOffset(), at.nowMs());
    return ProducerStamps.encode(stamp);
  }

  private PartitionRecordIds.Limits idLimits(Proposal.Place at) {
    IdWindows.Window window = limits.window();
    return new PartitionRecordIds.Limits(
        window.setting(), at.nowMs(), window.agingMs(), idsMax, window.isElastic());
  }

  private ByteSlice appendIds(Proposal.Place at) {
    PartitionRecordIds index = recordIds;
    ProducedBatch batch = batch();
    RecordIdStamp stamp = index == null ? null : index.stamp(batch.ids(), idLimits(at));
    if (index == null || stamp == null) {
      return ByteSlice.EMPTY;
    }
    recordIdMark = index.appended(stamp, at.nextOffset(), at.nowMs());
    return stamp.encode(batch.count());
  }

  /** Rolls the pending state back if the log certainly rejected the entry. */
  void failed(ProposalFailure failure) {
    boolean isRefused =
        switch (failure) {
          case NOT_LEADER, NOT_READY, OVERLOADED, FULL -> true;
          case OUTCOME_UNKNOWN, NO_SUCH_GROUP, STOPPING -> false;
        };
    if (!isRefused) {
      return;
    }
    PartitionProducers table = producers;
    if (table != null && producerMark >= 0) {
      table.rollBack(term, producerMark);
      producerMark = -1;
    }
    PartitionRecordIds index = recordIds;
    if (index != null && recordIdMark >= 0) {
      index.rollBack(term, recordIdMark);
      recordIdMark = -1;
    }
  }

  /** The duplicates by record id that prevented the append; null if there are none. */
  @Nullable Originals originals() {
    return originals;
  }

  /** Whether the batch's record ids must be read before it can be validated. */
  boolean needsIds() {
    return needsIds;
  }

  /** Whether the write was refused, and why. A duplicate is not refused. */
  Decision<Ok> decision() {
    return decision;
  }

  /** First offset of each leading batch that is a duplicate; -1 if it is no longer known. */
  List<Long> duplicateOffsets() {
    return duplicateOffsets;
  }

  private BrokerError recordIdLimit(IdVerdict.Full full) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_RECORD_ID_LIMIT,
        "Partition "
            + part.partition()
            + " of topic '"
            + part.topic().name()
            + "' remembers record ids for "
            + full.windowMs()
            + " ms, and has no room for those of this batch; "
            + IDS_SETTING
            + " is "
            + limits.window().idsMax(),
        "limit",
        limits.window().idsMax(),
        "setting",
        IDS_SETTING,
        "window_ms",
        full.windowMs(),
        "oldest_ms",
        full.oldestMs(),
        "topic",
        part.topic().name(),
        "partition",
        part.partition());
  }
}
