// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.partition.core.producer.GrowthSeals;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.record.TransactionFields;
import dev.almadia.broker.partition.core.recordid.DedupSetting;
import dev.almadia.broker.partition.core.recordid.Originals;
import dev.almadia.broker.partition.core.recordid.RecordIdStamp;
import dev.almadia.broker.partition.core.retention.LogGrowth;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.core.transaction.PendingStaging;
import dev.almadia.broker.partition.core.transaction.Receipt;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Later;
import dev.almadia.broker.routing.LeaderCall;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.OpaqueProduceRequest;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.internal.v1.StagedRange;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.raft.shard.ReadCallback;
import dev.almadia.raft.shard.StateMachine;
import dev.almadia.v1.Durability;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.WriteOutcome;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends a batch to a partition, locally or by forwarding it to the leader. The batch gets its
 * offset in {@code BatchProposal.draft}, unless a transaction stages it. A plain write with an
 * unknown outcome is never retried, because that could duplicate it. Any thread; nothing blocks.
 */
public final class PartitionAppender {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionAppender.class);

  /** Most bytes that an entry has for its producer: the name, three numbers, tags. */
  private static final int PRODUCER_BYTES_MAX = 200;

  /** Most bytes more for each batch of it: three numbers, tags. */
  private static final int SEQUENCES_BYTES_MAX = 32;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final ProduceMeters meters;

  // Set once, before the broker serves. The transaction services are built after this class.
  private BiFunction<TransactionHandle, CallContext, CompletableFuture<?>> handleCheck =
      (handle, call) -> Later.refused(TransactionErrors.unknownLog());

  public PartitionAppender(Leaders leaders) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.meters = new ProduceMeters(broker.meters());
  }

  /** Starts a write. */
  void write(PartitionAppend part) {
    Write write = new Write(part);
    Later.whenDone(
        write.start(),
        result -> part.done().accept(write.ofWholeBatch(result)),
        error -> {
          meters.failed(part.call().hop(), error);
          part.done().accept(new AppendResult.Failed(write.withPartition(error)));
        });
  }

  public void checkHandlesWith(
      BiFunction<TransactionHandle, CallContext, CompletableFuture<?>> check) {
    handleCheck = check;
  }

  /** One write. Its steps run one at a time, each on the thread that completed the previous one. */
  private final class Write implements LeaderCall.Steps<AppendResult> {
    private final RetryBudget budget;

    /** The records still to write; shrinks when duplicates are found. */
    private PartitionAppend part;

    /** The duplicates by record id in the original batch; null if none was found. */
    private @Nullable Originals originals;

    private Write(PartitionAppend part) {
      this.part = part;
      this.budget = leaders.budget(part.call().deadline());
    }

    private CompletableFuture<AppendResult> start() {
      TransactionHandle handle = part.conditions().transaction();
      return handle == null
          ? atLeader()
          : handleCheck.apply(handle, part.call()).thenCompose(checked -> atLeader());
    }

    private CompletableFuture<AppendResult> atLeader() {
      return LeaderCall.start(broker, part.call().hop(), part.call().context(), budget, this);
    }

    @Override
    public Route route() {
      if (part.conditions().isStaged() && !Features.isUsed(Feature.TRANSACTIONS, broker.image())) {
        // This broker may hear of the finished upgrade in a moment. An older leader would ignore
        // the handle.
        return new Route.NoLeader(TransactionErrors.unknownLog());
      }
      Route route = leaders.route(part.topic(), part.partition(), part.call().hop());
      Decision<Ok> writable = route instanceof Route.Local ? broker.checkWritable() : Decision.ok();
      return writable.isRefused() ? new Route.Refused(writable.error()) : route;
    }

    @Override
    public long groupId() {
      return part.topic().partitions().get(part.partition()).groupId();
    }

    @Override
    public boolean isRetryable(BrokerError error, boolean isOfOther) {
      if (part.conditions().isStaged()
          && error.reason() == ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN) {
        // A staged copy counts only by its receipt, and nobody has one.
        return true;
      }
      if (GrowthSeals.isStale(error)) {
        return false;
      }
      return Retryable.isOverload(error)
          ? part.waitsWhenOverloaded()
          : LeaderCall.Steps.super.isRetryable(error, isOfOther);
    }

    @Override
    public CompletableFuture<AppendResult> here(Route.Local local) {

      TopicImage now = broker.image().topic(part.topic().name());
      BatchProposal proposal =
          new BatchProposal(part, now == null ? part.topic() : now, local.groupId());
      broker.groups().propose(local.groupId(), proposal);
      return proposal.validated.thenCompose(this::afterValidation);
    }

    private CompletableFuture<AppendResult> afterValidation(Validated validated) {
      if (validated instanceof Validated.Found found) {
        return found(found);
      }
      return validated instanceof Validated.Written written
          ? CompletableFuture.completedFuture(written.result())
          : rebuild(ProducedBatch::withIds);
    }

    /**
     * Continues without the duplicates. Their originals are committed, whatever happens to the
     * rest.
     */
    private CompletableFuture<AppendResult> found(Validated.Found found) {
      Originals known = originals;
      originals = known == null ? found.originals() : known.with(found.originals());
      return found.originals().newCount() == 0
          ? CompletableFuture.completedFuture(
              new AppendResult.ById(RecordOutcomes.none(found.template())))
          : rebuild(batch -> batch.only(found.originals().newRecords()));
    }

    /** Rebuilds the batch on the read pool, because that is slow, and starts the write again. */
    private CompletableFuture<AppendResult> rebuild(UnaryOperator<ProducedBatch> change) {
      CompletableFuture<PartitionAppend> rebuilt = new CompletableFuture<>();
      try {
        broker
            .readPool()
            .execute(
                () -> {
                  try {
                    rebuilt.complete(part.with(change.apply(part.batch())));
                  } catch (RuntimeException e) {
                    LOG.error("a batch for topic {} was not remade", part.topic().name(), e);
                    rebuilt.completeExceptionally(
                        new BrokerException(Errors.internal(broker.brokerId())));
                  }
                });
      } catch (RejectedExecutionException e) {
        long pauseMs = budget.nextPauseMs();
        return pauseMs < 0
            ? Later.refused(Errors.throttled("read pool", 0))
            : Later.pause(broker, pauseMs).thenCompose(unused -> rebuild(change));
      }
      return rebuilt.thenCompose(
          next -> {
            part = next;
            return start();
          });
    }

    /** Adds the duplicates that were removed earlier to the result. */
    private AppendResult ofWholeBatch(AppendResult result) {
      Originals known = originals;
      if (known != null && result instanceof AppendResult.Applied applied) {
        PartitionResult all =
            applied.appended().toBuilder().setRecordCount(part.batch().count()).build();
        return new AppendResult.ById(RecordOutcomes.of(List.of(all)).in(known));
      }
      return known != null && result instanceof AppendResult.ById some
          ? new AppendResult.ById(some.records().in(known))
          : result;
    }

    @Override
    public CompletableFuture<AppendResult> there(int brokerId) {
      if (part.batch().form() == RecordForm.KAFKA) {
        return KafkaAppends.forward(leaders, brokerId, part).thenApply(this::resultOf);
      }
      return leaders
          .forwarder()
          .unary(
              Leaders.at(brokerId, part.topic()).onBehalfOf(part.call().caller()),
              DataMethods.PRODUCE,
              forwardedRequest(part),
              part.conditions().producer() == null
                  ? Forwarder.Effect.WRITE
                  : Forwarder.Effect.WRITE_ONCE,
              part.call().deadline())
          .thenApply(response -> resultOf(response.getResultsList()));
    }

    /** Decodes the answer to a forwarded write. */
    private AppendResult resultOf(List<PartitionResult> results) {
      // In another partition: a leader of an earlier version finds no flipped bits.
      boolean isForeign = results.isEmpty() || results.get(0).getPartition() != part.partition();
      if (!isForeign
          && part.conditions().producer() == null
          && RecordOutcomes.areOf(results, part.batch().count())) {
        return new AppendResult.ById(RecordOutcomes.of(results));
      }
      if (isForeign || results.size() > 1 + batchesOf(part)) {
        throw new BrokerException(
            outcomeUnknown(part, "the leader's answer could not be understood", 0));
      }
      return AppendResult.Applied.of(results);
    }

    /** Adds topic and partition to an error's metadata. */
    private BrokerError withPartition(BrokerError error) {
      return error.with("topic", part.topic().name()).with("partition", part.partition());
    }
  }

  /** The outcome of a proposal, after all entries that it depends on have committed. */
  private sealed interface Validated {
    /** All of it is in the log. */
    record Written(AppendResult result) implements Validated {}

    /**
     * Some records are duplicates by id, so nothing was appended.
     *
     * @param template the fields that all results share
     */
    record Found(Originals originals, PartitionResult template) implements Validated {}

    /** The ids of its records are needed. */
    record NeedsIds() implements Validated {}
  }

  private BrokerError errorOf(PartitionAppend part, ProposalFailure failure, long term) {
    return switch (failure) {
      case NOT_LEADER, NOT_READY, NO_SUCH_GROUP ->
          Errors.noLeader(part.topic().name(), part.partition());
      case OVERLOADED -> Errors.throttled("queue of uncommitted entries", 0);
      case FULL -> Errors.disksFull(part.topic().name(), part.partition());
      case STOPPING -> Errors.stopping(broker.brokerId());
      case OUTCOME_UNKNOWN ->
          outcomeUnknown(part, "the leader lost its role before it was committed", term);
    };
  }

  private static BrokerError outcomeUnknown(PartitionAppend part, String why, long term) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
        "The batch may or may not be in partition "
            + part.partition()
            + " of topic '"
            + part.topic().name()
            + "': "
            + why,
        "topic",
        part.topic().name(),
        "partition",
        part.partition(),
        "term",
        term);
  }

  private static OpaqueRecordBatch.Builder opaque(ProducedBatch batch) {
    OpaqueRecordBatch.Builder opaque =
        OpaqueRecordBatch.newBuilder().setCrc32C(batch.crc32c()).setRecordCount(batch.count());
    return batch.compressed()
        ? opaque.setCompressed(ByteSlices.share(batch.records()))
        : opaque.setRecords(ByteSlices.share(batch.records()));
  }

  private static OpaqueProduceRequest forwardedRequest(PartitionAppend part) {
    OpaqueProduceRequest.Builder request =
        OpaqueProduceRequest.newBuilder()
            .setTopic(part.topic().name())
            .setPartition(part.partition())
            .setBatch(opaque(part.batch()));
    if (part.batch().compressed()) {
      request.setScan(ForwardedScans.of(part.batch()));
    }
    ProducerWrite write = part.conditions().producer();
    if (write != null) {
      request.setForwarded(SequencesForward.of(write));
    }
    TransactionHandle transaction = part.conditions().transaction();
    if (transaction != null) {
      request.setTransaction(Handles.encode(transaction));
    }
    long expected = part.conditions().expectedNextOffset();
    if (expected != AppendConditions.ANY) {
      request.setExpectedNextOffset(expected);
    }
    if (part.conditions().generation() != AppendConditions.ANY_GENERATION) {
      request.setGeneration(part.conditions().generation());
    }
    return request.build();
  }

  /** Number of batches with sequences; 0 for an anonymous producer. */
  private static int batchesOf(PartitionAppend part) {
    ProducerWrite write = part.conditions().producer();
    return write == null ? 0 : write.parts().size();
  }

  /**
   * Validates a batch at the leader, assigns its offsets and drafts its entry. Shard thread only.
   */
  private final class BatchProposal implements Proposal {
    private final PartitionAppend part;
    private final long groupId;

    /** Completed once; fails with a refusal, or if the batch did not get into the log. */
    private final CompletableFuture<Validated> validated = new CompletableFuture<>();

    private final AppendValidator validator;
    private long firstOffset;
    private long appendTimeMs;
    private Runnable unregisterStaged = () -> {};
    private Runnable uncountBytes = () -> {};
    private long term;

    private BatchProposal(PartitionAppend part, TopicImage topic, long groupId) {
      this.part = part;
      this.groupId = groupId;
      this.validator =
          new AppendValidator(
              part,
              new AppendValidator.Limits(
                  broker.producersPerPartitionMax(),
                  broker.recordIdsPerPartitionMax(),
                  new DedupSetting(topic.revision(), topic.config().getDedupWindowMs()),
                  broker.recordIdAgingMillis(topic.config().getDedupWindowMs())));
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
    public @Nullable EntryDraft draft(Place offered, StateMachine machine) {
      term = offered.term();
      LogGrowth growth = ((PartitionMachine) machine).growth();
      PendingStaging staging = ((PartitionMachine) machine).pendingStaging();
      // The log's clock never goes back, whoever leads.
      Place place =
          new Place(
              term,
              offered.nextOffset(),
              offered.lastMaxTimestampMs(),
              growth.timeOf(term, offered.nowMs()));
      if (!validator.mayAppend(place, machine)) {
        return null;
      }
      ProducedBatch batch = validator.batch();
      TransactionHandle transaction = part.conditions().transaction();
      if (transaction != null) {
        unregisterStaged = staging.stage(batch.ids().size());
        return staged(place, transaction, batch);
      }
      firstOffset = place.nextOffset();
      appendTimeMs = place.nowMs();
      AppendValidator.Stamps stamps = validator.append(place);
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
                  TransactionFields.ofPlain(staging.keptFrom())));
      if (batch.form() == RecordForm.KAFKA) {
        KafkaBatches.place(payload, part.topic().topicId());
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
      ProducedBatch stored = validator.batch();
      broker
          .measurements()
          .traffic()
          .written(part.topic(), stored.count(), stored.records().length());
      TransactionHandle transaction = part.conditions().transaction();
      if (transaction != null) {
        unregisterStaged.run();
        StagedRange all =
            StagedRange.newBuilder()
                .setIndex(index)
                .setTerm(committedTerm)
                .setRecordCount(part.batch().count())
                .build();
        Receipt receipt = new Receipt(TransactionId.of(transaction.getId()).low(), groupId, all);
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
      Decision<Ok> decision = validator.decision();
      if (decision.isRefused()) {
        broker.groups().read(groupId, new Confirmation(decision.error()));
        return;
      }
      Originals originals = validator.originals();
      if (originals != null) {
        meters.duplicates(part.batch().count() - originals.newCount());
        validated.complete(
            new Validated.Found(originals, result(WriteOutcome.WRITE_OUTCOME_DUPLICATE).build()));
      } else if (validator.needsIds()) {
        validated.complete(new Validated.NeedsIds());
      } else {
        meters.duplicates(part.batch().count());
        applied(result(WriteOutcome.WRITE_OUTCOME_DUPLICATE));
      }
    }

    private void applied(PartitionResult.Builder appended) {
      validated.complete(
          new Validated.Written(
              new AppendResult.Applied(appended.build(), validator.duplicateOffsets())));
    }

    /**
     * Confirms the leadership before a refusal is sent. A newer leader may have the records that
     * are missing here.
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
          validated.completeExceptionally(new BrokerException(refusal));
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
          .setHint(leaders.router().hint(groupId));
    }

    @Override
    public void onFailed(ProposalFailure failure) {
      unregisterStaged.run();
      uncountBytes.run();
      validator.failed(failure);
      fail(failure);
    }

    private void fail(ProposalFailure failure) {
      validated.completeExceptionally(new BrokerException(errorOf(part, failure, term)));
    }
  }
}
