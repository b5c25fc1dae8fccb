// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.record.TransactionFields;
import dev.almadia.broker.partition.core.recordid.DedupSetting;
import dev.almadia.broker.partition.core.recordid.PartitionRecordIds;
import dev.almadia.broker.partition.core.recordid.RecordIdStamp;
import dev.almadia.broker.partition.core.retention.LogGrowth;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.KafkaMarker;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.Release;
import dev.almadia.internal.v1.StagedStamp;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.ProposalFailure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One entry about transactions or queues on its way into a partition's log. Shard thread only.
 *
 * <p>The entry is drafted from applied state. While another entry about the same subjects is
 * pending, the proposal waits until that one is applied, and then tries again.
 *
 * @param <R> the answer
 */
final class TransactionProposal<R> implements PartitionProposal {
  private static final int OVERHEAD_BYTES = 128;

  /**
   * Each kind of entry implements this step.
   *
   * @param <R> the answer
   */
  interface Step<R> {
    /**
     * Appends at most one entry through the proposal.
     *
     * @return makes the answer when that entry is applied
     */
    Supplier<R> draft(TransactionProposal<R> proposal, Place place, PartitionMachine machine);
  }

  private final CompletableFuture<R> answer = new CompletableFuture<>();
  private final LocalPartitions shared;
  private final BrokerContext broker;
  private final long partition;
  private final Collection<?> subjects;
  private final int bytes;
  private final Step<R> step;
  private @Nullable EntryDraft entry;

  /** Null until the step has run. */
  private @Nullable Supplier<R> result;

  private Runnable unlock = () -> {};
  private final List<Runnable> reservations = new ArrayList<>();

  /** Undoes what the draft told the leader's state, if the log does not take it. */
  private final List<Runnable> rollBacks = new ArrayList<>();

  TransactionProposal(
      LocalPartitions shared, long partition, Collection<?> subjects, int bytes, Step<R> step) {
    this.shared = shared;
    this.broker = shared.broker;
    this.partition = partition;
    this.subjects = subjects;
    this.bytes = bytes;
    this.step = step;
  }

  /** Proposes; any thread. */
  CompletableFuture<R> start() {
    broker.raft().propose(partition, this);
    return answer;
  }

  @Override
  public int costBytes() {
    return bytes + OVERHEAD_BYTES;
  }

  @Override
  public @Nullable EntryDraft draft(Place place, PartitionMachine machine) {
    if (machine.pendingStaging().maybeLock(subjects)) {
      unlock =
          () -> {
            machine.pendingStaging().unlock(subjects);
            reservations.forEach(Runnable::run);
          };
      result = step.draft(this, place, machine);
    }
    return entry;
  }

  void control(Place place, PartitionControl.Builder control) {
    entry =
        new EntryDraft(
            EntryKind.CONTROL,
            place.nextOffset(),
            place.lastMaxTimestampMs(),
            control.build().toByteArray());
  }

  /** Reserves a transaction's place among the staged ones, until this entry's fate is known. */
  Decision<Decision.Ok> stage(PartitionMachine machine, String id) {
    Decision<Decision.Ok> room = machine.pendingStaging().checkRoom(id, 0);
    if (!room.isRefused()) {
      reservations.add(machine.pendingStaging().stage(0));
    }
    return room;
  }

  /** Appends a release, which stands for this batch. */
  void release(Place place, PartitionMachine machine, Release release, ProducedBatch batch) {
    if (batch.count() == 0) {
      control(place, PartitionControl.newBuilder().setRelease(release));
      return;
    }
    long timeMs = machine.growth().timeOf(place.term(), place.nowMs());
    ByteSlice ids = rememberIds(place, machine.recordIds(), batch, timeMs);
    data(
        place.at(timeMs),
        machine.growth(),
        batch,
        ids,
        TransactionFields.ofRelease(release, machine.pendingStaging().keptFrom()));
  }

  /** Appends the markers of Kafka transactions. A nearly full disk takes them too. */
  void markers(Place place, PartitionMachine machine, List<DecisionPart> parts) {
    long timeMs = machine.growth().timeOf(place.term(), place.nowMs());
    List<KafkaBatch> batches = new ArrayList<>();
    for (DecisionPart part : parts) {
      KafkaMarker marker = part.getMarker();
      batches.add(
          KafkaBatchWriter.marker(
              marker.getProducerId(),
              marker.getEpoch(),
              marker.getCommit(),
              (int) part.getDecisionTerm(),
              timeMs));
    }
    StagedStamp stamp = StagedStamp.newBuilder().addAllMarkers(parts).build();
    byte[] payload =
        data(
            place.at(timeMs),
            machine.growth(),
            KafkaBatches.join(batches, false),
            ByteSlice.EMPTY,
            TransactionFields.ofKafka("", stamp, machine.pendingStaging().keptFrom()));
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(partition);
    KafkaBatches.assignOffsets(payload, known == null ? 0 : known.topic().topicId());
  }

  private byte[] data(
      Place place,
      LogGrowth growth,
      ProducedBatch batch,
      ByteSlice recordIds,
      TransactionFields fields) {
    long term = place.term();
    byte[] payload =
        StoredBatches.write(
            new StoredBatches.Stored(
                place.nextOffset(),
                place.nowMs(),
                term,
                batch.records(),
                0,
                batch.count(),
                batch.form(),
                ByteSlice.EMPTY,
                recordIds,
                growth.bytes(term),
                fields));
    long loggedBytes = payload.length + fields.releasedBytes();
    growth.appended(term, place.nowMs(), loggedBytes);
    rollBacks.add(() -> growth.rollBack(term, loggedBytes));
    entry =
        new EntryDraft(
            EntryKind.DATA,
            place.nextOffset() + batch.count(),
            Math.max(place.lastMaxTimestampMs(), batch.highestTimestampMs(place.nowMs())),
            payload,
            batch.form() != RecordForm.KAFKA);
    return payload;
  }

  private ByteSlice rememberIds(
      Place place, PartitionRecordIds index, ProducedBatch batch, long timeMs) {
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(partition);
    index.enterTerm(place.term());
    PartitionRecordIds.Limits limits =
        known == null
            ? new PartitionRecordIds.Limits(
                DedupSetting.NEVER,
                timeMs,
                shared.broker.agingMillis(0),
                shared.limits.recordIdsMax())
            : shared.idWindows.of(known.topic()).at(timeMs);
    RecordIdStamp stamp = index.stamp(batch.ids(), limits);
    if (stamp == null) {
      return ByteSlice.EMPTY;
    }
    int position = index.appended(stamp, place.nextOffset(), timeMs);
    rollBacks.add(() -> index.rollBack(place.term(), position));
    return stamp.encode(batch.count());
  }

  @Override
  public void onCommitted(long index, long term) {
    onSettled();
  }

  @Override
  public void onSettled() {
    if (result == null) {
      broker.raft().propose(partition, this);
    } else {
      unlock.run();
      answer.complete(result.get());
    }
  }

  @Override
  public void onFailed(ProposalFailure failure) {
    unlock.run();
    if (failure != ProposalFailure.OUTCOME_UNKNOWN) {
      rollBacks.forEach(Runnable::run);
    }
    answer.completeExceptionally(
        new BrokerException(LeaderReads.errorOf(broker, partition, failure)));
  }
}
