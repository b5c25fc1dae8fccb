// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.record.TransactionFields;
import dev.almadia.broker.partition.core.recordid.Originals;
import dev.almadia.broker.partition.core.recordid.RecordIdStamp;
import dev.almadia.broker.partition.core.retention.LogGrowth;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.core.transaction.PendingStaging;
import dev.almadia.broker.partition.core.transaction.Receipt;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.StagedRange;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.raft.shard.ReadCallback;
import dev.almadia.v1.Durability;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.WriteOutcome;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Validates a batch at the leader, assigns its offsets and drafts its entry. Shard thread only. */
final class BatchProposal implements PartitionProposal {
  /** The most bytes of a producer's stamp: its name, three numbers, and tags. */
  private static final int PRODUCER_BYTES_MAX = 200;

  /** The most bytes that each batch adds to the stamp: four numbers, and tags. */
  private static final int SEQUENCES_BYTES_MAX = 32;

  private final BrokerContext broker;
  private final Router router;
  private final ProduceMeters meters;
  private final IdWindows idWindows;
  private final Append part;
  private final PartitionMemory memory;
  private final MirrorOrigin origin;
  private final long raftGroupId;

  /** Completed once; fails with a refusal, or if the batch did not get into the log. */
  final CompletableFuture<AppendOutcome> outcome = new CompletableFuture<>();

  private final AppendValidator validator;
  private long firstOffset;
  private long appendTimeMs;
  private Runnable unregister = () -> {};
  private Runnable uncountBytes = () -> {};
  private Runnable unreserve = () -> {};
  private long term;

  private final int abortedMax;
  private boolean isPostponed;
  private Decision<Ok> admitted = Decision.ok();

  BatchProposal(LocalPartitions shared, long raftGroupId, Append asked, PartitionMemory memory) {
    this.memory = memory;
    this.broker = shared.broker;
    this.router = shared.parts.router();
    this.meters = shared.meters;
    this.abortedMax = shared.segments().limits().abortedMax();
    this.raftGroupId = raftGroupId;
    this.idWindows = shared.idWindows;
    TopicImage now = broker.image().topic(asked.topic().name());
    TopicImage topic = now == null ? asked.topic() : now;
    // A staged id holds memory until its transaction ends. Only a window of the user's pays that.
    boolean dropsIds = asked.conditions().isStaged() && topic.config().getDedupWindowMs() == 0;
    this.part = dropsIds ? asked.withoutIds() : asked;
    this.origin = topic.originOf(part.partition());
    this.validator =
        new AppendValidator(
            part, new AppendValidator.Limits(shared.limits.producersMax(), idWindows.of(topic)));
  }

  @Override
  public int costBytes() {
    ProducerWrite write = part.conditions().producer();
    int producerBytes =
        write == null ? 0 : PRODUCER_BYTES_MAX + write.parts().size() * SEQUENCES_BYTES_MAX;
    return part.batch().records().length()
        + StoredBatches.OVERHEAD_BYTES_MAX
        + RecordIdStamp.BYTES_MAX
        + part.batch().ids().size() * RecordIdStamp.ID_BYTES_MAX
        + producerBytes
        + (part.conditions().isStaged() ? Handles.BYTES_MAX : 0);
  }

  @Override
  public @Nullable EntryDraft draft(Place offered, PartitionMachine machine) {
    term = offered.term();
    LogGrowth growth = machine.growth();
    PendingStaging staging = machine.pendingStaging();
    // The log's clock never goes back, whoever leads.
    Place place = offered.at(growth.timeOf(term, offered.nowMs()));
    if (!machine.mirror().takesWrites(origin)) {
      // A resend of a batch from before the adoption is still answered as a duplicate.
      if (validator.mayAppend(place, machine)
          || validator.isSkipped()
          || validator.decision().isRefused()) {
        admitted =
            Decision.refuse(
                MirrorErrors.notWritable(
                    part.topic().name(), origin, "take writes", offered.nowMs()));
      }
      return null;
    }
    KafkaAdmission kafka = KafkaAdmission.of(machine, part.conditions());
    isPostponed = kafka != null && kafka.isLocked();
    if (isPostponed || !validator.mayAppend(place, machine) || !admits(kafka, place, machine)) {
      return validator.isSkipped() && maybeReserve(place, machine, 0) ? skipped(place) : null;
    }
    ProducedBatch batch = validator.batch();
    TransactionHandle transaction = part.conditions().transaction();
    if (transaction != null) {
      unregister = staging.stage(batch.ids().size());
      return staged(place, transaction, batch);
    }
    firstOffset = place.nextOffset();
    appendTimeMs = place.nowMs();
    AppendValidator.Stamps stamps = validator.append(place);
    idWindows.noteDropped(part.topic(), stamps.droppedIds());
    byte[] payload =
        StoredBatches.write(
            new StoredBatches.Stored(
                firstOffset,
                appendTimeMs,
                term,
                batch.records(),
                batch.crc32c(),
                batch.count(),
                batch.form(),
                stamps.producer(),
                stamps.recordIds(),
                growth.bytes(term),
                kafka == null
                    ? TransactionFields.ofPlain(staging.keptFrom())
                    : kafka.fields(staging.keptFrom())));
    if (batch.form() == RecordForm.KAFKA) {
      KafkaBatches.assignOffsets(payload, part.topic().topicId());
    }
    growth.appended(term, appendTimeMs, payload.length);
    int payloadBytes = payload.length;
    uncountBytes = () -> growth.rollBack(term, payloadBytes);
    return new EntryDraft(
        EntryKind.DATA,
        firstOffset + batch.count(),
        Math.max(place.lastMaxTimestampMs(), batch.highestTimestampMs(appendTimeMs)),
        payload);
  }

  private boolean admits(@Nullable KafkaAdmission kafka, Place place, PartitionMachine machine) {
    if (kafka == null) {
      return maybeReserve(place, machine, 0);
    }
    if (kafka.needsConfirmation()) {
      // The question need not wait for earlier entries.
      outcome.complete(new AppendOutcome.NeedsConfirmation(machine.staged().appliedIndex()));
      return false;
    }
    admitted = kafka.check(abortedMax);
    if (!admitted.isRefused() && maybeReserve(place, machine, kafka.growthBytes())) {
      unregister = kafka.lock();
    }
    return !admitted.isRefused();
  }

  /** Reserves the heap that the entry will add, or refuses the write. */
  private boolean maybeReserve(Place place, PartitionMachine machine, long kafkaBytes) {
    PartitionMemory.Growth growth = validator.growth(place, machine, kafkaBytes);
    Decision<Runnable> room = memory.admit(part.principal(), growth);
    boolean isKafka = part.batch().form() == RecordForm.KAFKA;
    if (room.isRefused()) {
      admitted =
          Decision.refuse(
              isKafka ? TransactionErrors.kafkaRetriable(room.error().message()) : room.error());
    } else {
      unreserve = room.value();
    }
    return !admitted.isRefused();
  }

  /** Without this entry, the producer's next batch would find a gap. */
  private EntryDraft skipped(Place place) {
    byte[] control =
        PartitionControl.newBuilder()
            .setSkippedSequences(ByteSlices.share(validator.skipSequences(place)))
            .build()
            .toByteArray();
    return new EntryDraft(
        EntryKind.CONTROL, place.nextOffset(), place.lastMaxTimestampMs(), control);
  }

  private EntryDraft staged(Place place, TransactionHandle transaction, ProducedBatch batch) {
    byte[] payload =
        StoredBatches.write(
            new StoredBatches.Stored(
                0,
                0,
                0,
                batch.records(),
                batch.crc32c(),
                batch.count(),
                batch.form(),
                ByteSlice.EMPTY,
                validator.stagedIds(),
                0,
                TransactionFields.ofStaged(transaction, batch)));
    return new EntryDraft(
        EntryKind.STAGED, place.nextOffset(), place.lastMaxTimestampMs(), payload);
  }

  @Override
  public void onCommitted(long index, long committedTerm) {
    unreserve.run();
    if (validator.isSkipped()) {
      meters.duplicates(part.batch().count());
      Originals originals = validator.originals();
      var rest =
          new AppendOutcome.Written(
              result(WriteOutcome.WRITE_OUTCOME_DUPLICATE).build(), validator.duplicateOffsets());
      outcome.complete(originals == null ? rest : new AppendOutcome.Skipped(originals, rest));
      return;
    }
    ProducedBatch stored = validator.batch();
    broker
        .measurements()
        .traffic()
        .written(part.topic(), stored.count(), stored.records().length());
    TransactionHandle transaction = part.conditions().transaction();
    unregister.run();
    if (transaction != null) {
      StagedRange all =
          StagedRange.newBuilder()
              .setIndex(index)
              .setTerm(committedTerm)
              .setRecordCount(part.batch().count())
              .build();
      Receipt receipt = new Receipt(TransactionId.of(transaction.getId()).low(), raftGroupId, all);
      applied(
          result(WriteOutcome.WRITE_OUTCOME_STAGED)
              .setFirstOffset(-1)
              .setReceipt(receipt.encode()));
      return;
    }
    meters.duplicates(part.batch().count() - validator.batch().count());
    applied(
        result(WriteOutcome.WRITE_OUTCOME_APPLIED)
            .setFirstOffset(firstOffset)
            .setAppendTimeMs(appendTimeMs));
  }

  /** Nothing was appended, and all entries that the validation saw have committed. */
  @Override
  public void onSettled() {
    if (isPostponed || outcome.isDone()) {
      outcome.complete(new AppendOutcome.Postponed());
      return;
    }
    Decision<Ok> decision = admitted.then(ok -> validator.decision());
    if (decision.isRefused()) {
      if (validator.decision().isRefused()) {
        memory.noteLimit(validator.decision().error());
      }
      broker.raft().read(raftGroupId, new Confirmation(decision.error()));
      return;
    }
    Originals originals = validator.originals();
    if (originals != null) {
      meters.duplicates(part.batch().count() - originals.newCount());
      outcome.complete(
          new AppendOutcome.Found(originals, result(WriteOutcome.WRITE_OUTCOME_DUPLICATE).build()));
    } else if (validator.needsIds()) {
      outcome.complete(new AppendOutcome.NeedsIds());
    } else {
      meters.duplicates(part.batch().count());
      applied(result(WriteOutcome.WRITE_OUTCOME_DUPLICATE));
    }
  }

  private void applied(PartitionResult.Builder appended) {
    outcome.complete(new AppendOutcome.Written(appended.build(), validator.duplicateOffsets()));
  }

  /**
   * Confirms the leadership before a refusal is sent. A newer leader may have the records that are
   * missing here.
   */
  private final class Confirmation implements ReadCallback {
    private final BrokerError refusal;

    private Confirmation(BrokerError refusal) {
      this.refusal = refusal;
    }

    @Override
    public void onReady(GroupView view) {
      if (view.term() == term) {
        meters.refused(refusal);
        outcome.completeExceptionally(new BrokerException(refusal));
      } else {
        fail(ProposalFailure.NOT_LEADER);
      }
    }

    @Override
    public void onFailed(ProposalFailure failure) {
      fail(failure == ProposalFailure.STOPPING ? failure : ProposalFailure.NOT_LEADER);
    }
  }

  private PartitionResult.Builder result(WriteOutcome outcome) {
    boolean synced = TopicConfigs.isSynced(part.topic().config());
    return PartitionResult.newBuilder()
        .setPartition(part.partition())
        .setOutcome(outcome)
        .setDurability(
            synced ? Durability.DURABILITY_QUORUM_SYNCED : Durability.DURABILITY_QUORUM_BUFFERED)
        .setHint(router.hint(raftGroupId));
  }

  @Override
  public void onFailed(ProposalFailure failure) {
    unregister.run();
    unreserve.run();
    uncountBytes.run();
    validator.failed(failure);
    fail(failure);
  }

  private void fail(ProposalFailure failure) {
    outcome.completeExceptionally(new BrokerException(errorOf(failure)));
  }

  private BrokerError errorOf(ProposalFailure failure) {
    return switch (failure) {
      case NOT_LEADER, NOT_READY, NO_SUCH_GROUP ->
          Errors.noLeader(part.topic().name(), part.partition());
      case OVERLOADED -> Errors.throttled("queue of uncommitted entries", 0);
      case FULL -> Errors.disksFull(part.topic().name(), part.partition());
      case STOPPING -> Errors.stopping(broker.brokerId());
      case OUTCOME_UNKNOWN ->
          part.outcomeUnknown("the leader lost its role before it was committed", term);
    };
  }
}
