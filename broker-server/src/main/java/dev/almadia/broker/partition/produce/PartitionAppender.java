// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.producer.GrowthSeals;
import dev.almadia.broker.partition.core.producer.KafkaProducers;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.recordid.Originals;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.partition.log.AppendOutcome;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.ProduceMeters;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderCall;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.AppendKafkaRequest;
import dev.almadia.internal.v1.AppendKafkaResponse;
import dev.almadia.internal.v1.OpaqueProduceRequest;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.PartitionResult;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Appends a batch to a partition, locally or by forwarding it to the leader. A plain write with an
 * unknown outcome is never retried, because that could duplicate it. Any thread; nothing blocks.
 */
public final class PartitionAppender {

  private final Leaders leaders;
  private final LocalPartitions replicas;
  private final BrokerContext broker;
  private final ProduceMeters meters;
  private final IgnoredIdsLog ignoredIds;
  private final HandleChecks handles;
  private final KafkaConfirmations confirmations;

  public PartitionAppender(
      Leaders leaders,
      LocalPartitions replicas,
      HandleChecks handles,
      KafkaConfirmations confirmations) {
    this.leaders = leaders;
    this.replicas = replicas;
    this.handles = handles;
    this.confirmations = confirmations;
    this.broker = leaders.broker();
    this.meters = new ProduceMeters(broker.meters());
    this.ignoredIds = new IgnoredIdsLog(broker::image);
  }

  public void write(PartitionAppend part) {
    ignoredIds.check(part);
    Write write = new Write(part);
    Async.whenDone(
        write.start(),
        result -> part.done().accept(write.ofWholeBatch(result)),
        error -> {
          meters.failed(part.call().hop(), error);
          part.done().accept(new AppendResult.Failed(write.withPartition(error)));
        });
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
          : handles.checkHandle(handle, part.call()).thenCompose(checked -> atLeader());
    }

    private CompletableFuture<AppendResult> atLeader() {
      return LeaderCall.start(broker, part.call().hop(), part.call().context(), budget, this);
    }

    @Override
    public Route route() {
      Route route = leaders.route(part.topic(), part.partition(), part.call().hop());
      Decision<Ok> writable =
          route instanceof Route.Local ? replicas.checkWritable() : Decision.ok();
      return writable.isRefused() ? new Route.Refused(writable.error()) : route;
    }

    @Override
    public long raftGroupId() {
      return part.topic().partitions().get(part.partition()).raftGroupId();
    }

    @Override
    public boolean isRetryable(BrokerError error, boolean wasForwarded) {
      if (part.conditions().isStaged()
          && error.reason() == ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN) {
        // A staged copy counts only by its receipt, and nobody has one.
        return true;
      }
      if (GrowthSeals.isStale(error) || error.metadata().containsKey(KafkaChecks.FAULT)) {
        return false;
      }
      return Retryable.isOverload(error)
          ? part.waitsWhenOverloaded()
          : LeaderCall.Steps.super.isRetryable(error, wasForwarded);
    }

    @Override
    public CompletableFuture<AppendResult> runLocally(Route.Local local) {

      return replicas
          .get(local.raftGroupId())
          .append(part.append())
          .thenCompose(this::afterValidation);
    }

    private CompletableFuture<AppendResult> afterValidation(AppendOutcome outcome) {
      if (outcome instanceof AppendOutcome.NeedsConfirmation needed) {
        return confirm(needed.appliedIndex());
      }
      if (outcome instanceof AppendOutcome.Postponed) {
        return atLeader();
      }
      if (outcome instanceof AppendOutcome.Found found) {
        return found(found);
      }
      if (outcome instanceof AppendOutcome.Skipped skipped) {
        leaveOut(skipped.originals());
        return afterValidation(skipped.rest());
      }
      return outcome instanceof AppendOutcome.Written written
          ? CompletableFuture.completedFuture(
              new AppendResult.Applied(written.appended(), written.duplicateOffsets()))
          : rebuild(ProducedBatch::withIds);
    }

    /** Asks the coordinator of a Kafka transaction, and starts the write again. */
    private CompletableFuture<AppendResult> confirm(long appliedIndex) {
      return confirmations
          .confirm(Objects.requireNonNull(part.conditions().kafka()), raftGroupId(), appliedIndex)
          .thenCompose(confirmed -> {
            part = part.with(AppendConditions.ofKafka(part.conditions().producer(), confirmed));
            return atLeader();
          });
    }

    /**
     * Continues without the duplicates. Their originals are committed, whatever happens to the
     * rest.
     */
    private CompletableFuture<AppendResult> found(AppendOutcome.Found found) {
      leaveOut(found.originals());
      return found.originals().newCount() == 0
          ? CompletableFuture.completedFuture(
              new AppendResult.ById(RecordOutcomes.none(found.template())))
          : rebuild(batch -> batch.only(found.originals().newRecords()));
    }

    /** Notes duplicates among the records that were still to write. They keep their sequences. */
    private void leaveOut(Originals found) {
      Originals known = originals;
      originals = known == null ? found : known.with(found);
      part = part.with(part.conditions().without(found));
    }

    /** Rebuilds the batch on the read pool, because that is slow, and starts the write again. */
    private CompletableFuture<AppendResult> rebuild(UnaryOperator<ProducedBatch> change) {
      return broker
          .readPool()
          .of(part.call().caller())
          .supply(() -> part.with(change.apply(part.batch())), budget)
          .thenCompose(next -> {
            part = next;
            return start();
          });
    }

    /** Adds the duplicates that were removed earlier to the result. */
    private AppendResult ofWholeBatch(AppendResult result) {
      Originals known = originals;
      if (known != null && result instanceof AppendResult.Applied applied) {
        ProducerWrite write = part.conditions().producer();
        if (write != null) {
          return new AppendResult.ById(RecordOutcomes.of(applied, write).in(known));
        }
        PartitionResult all =
            applied.appended().toBuilder().setRecordCount(part.batch().count()).build();
        return new AppendResult.ById(RecordOutcomes.of(List.of(all)).in(known));
      }
      return known != null && result instanceof AppendResult.ById some
          ? new AppendResult.ById(some.records().in(known))
          : result;
    }

    @Override
    public CompletableFuture<AppendResult> forward(int brokerId) {
      if (part.batch().form() == RecordForm.KAFKA) {
        return forwardKafka(brokerId, part).thenApply(this::resultOf);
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
      // An answer about another partition, or with too many results, proves nothing.
      boolean isForeign = results.isEmpty() || results.get(0).getPartition() != part.partition();
      if (!isForeign && RecordOutcomes.areOf(results, part.batch().count())) {
        return new AppendResult.ById(RecordOutcomes.of(results));
      }
      if (isForeign || results.size() > 1 + batchesOf(part)) {
        throw new BrokerException(
            part.append().outcomeUnknown("the leader's answer could not be understood", 0));
      }
      return AppendResult.Applied.of(results);
    }

    /** Adds topic and partition to an error's metadata. */
    private BrokerError withPartition(BrokerError error) {
      return error.with("topic", part.topic().name()).with("partition", part.partition());
    }
  }

  private CompletableFuture<List<PartitionResult>> forwardKafka(
      int brokerId, PartitionAppend part) {
    AppendKafkaRequest.Builder request =
        AppendKafkaRequest.newBuilder()
            .setGroupId(part.topic().partitions().get(part.partition()).raftGroupId())
            .setBatches(ByteSlices.share(part.batch().records()))
            .setPrincipal(part.call().caller().principal())
            .setOldest(KafkaProducers.isOldest(part.conditions().producer()))
            .setLowest(KafkaProducers.isLowest(part.conditions().producer()))
            .setSomeWithoutTimestamp(part.batch().someWithoutTimestamp());
    if (part.conditions().kafka() != null) {
      request.setTransaction(part.conditions().kafka());
    }
    Forwarder.Effect effect =
        part.conditions().producer() == null ? Forwarder.Effect.WRITE : Forwarder.Effect.WRITE_ONCE;
    return leaders
        .forwarder()
        .unary(
            Forwarder.Destination.of(brokerId),
            DataMethods.APPEND_KAFKA,
            request.build(),
            effect,
            null)
        .thenApply(AppendKafkaResponse::getResultsList);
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
    if (part.conditions().growthCount() != AppendConditions.ANY_GROWTH_COUNT) {
      request.setGeneration(part.conditions().growthCount());
    }
    return request.build();
  }

  /** Number of batches with sequences; 0 for an anonymous producer. */
  private static int batchesOf(PartitionAppend part) {
    ProducerWrite write = part.conditions().producer();
    return write == null ? 0 : write.parts().size();
  }
}
