// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.ProducerState;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.core.recordid.IdVerdict;
import dev.almadia.broker.partition.core.recordid.PartitionRecordIds;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.PartitionToSeal;
import dev.almadia.internal.v1.SealPartitionsRequest;
import dev.almadia.internal.v1.SealedPartition;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.ProposalFailure;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Seals a partition that this broker leads, unless it is sealed, and reports what it held before.
 * It answers only once the seal has committed. Shard thread only.
 */
final class SealProposal implements PartitionProposal {
  private static final int COST_BYTES = 256;

  private final LocalPartitions shared;
  private final TopicImage topic;
  private final SealPartitionsRequest request;
  private final PartitionToSeal asked;
  private final SealedPartition.Builder report = SealedPartition.newBuilder();
  final CompletableFuture<SealedPartition> reply = new CompletableFuture<>();
  private @Nullable PartitionMachine partition;

  SealProposal(
      LocalPartitions shared,
      TopicImage topic,
      SealPartitionsRequest request,
      PartitionToSeal asked) {
    this.shared = shared;
    this.topic = topic;
    this.request = request;
    this.asked = asked;
  }

  @Override
  public int costBytes() {
    return COST_BYTES + asked.getDigestsCount() * Long.BYTES;
  }

  @Override
  public @Nullable EntryDraft draft(Place at, PartitionMachine known) {
    partition = known;
    if (asked.getDigestsCount() > 0) {
      findIds(at, known);
    }
    if (!known.seals().draft(request.getGeneration())) {
      return null;
    }
    byte[] seal =
        PartitionControl.newBuilder().setSeal(request.getGeneration()).build().toByteArray();
    return new EntryDraft(EntryKind.CONTROL, at.nextOffset(), at.lastMaxTimestampMs(), seal);
  }

  /** Validates the ids like those of a write, so that both agree on which have expired. */
  private void findIds(Place at, PartitionMachine known) {
    int count = asked.getDigestsCount() / 2;
    RecordIds ids =
        RecordIds.stored(
            IntStream.range(0, count).toArray(),
            asked.getDigestsList().stream().mapToLong(Long::longValue).toArray());
    var limits = shared.idWindows.of(topic).at(known.growth().timeOf(at.term(), at.nowMs()));
    IdVerdict verdict =
        known
            .recordIds()
            .validate(at.term(), new PartitionRecordIds.Batch(ids, count, true), limits);
    if (verdict instanceof IdVerdict.Known some) {
      IntStream.range(0, count)
          .filter(id -> !some.originals().isNew(id))
          .forEach(id -> report.addKnownIds(id).addKnownOffsets(some.originals().offsetOf(id)));
    }
  }

  @Override
  public void onCommitted(long index, long term) {
    onSettled();
  }

  @Override
  public void onSettled() {
    PartitionMachine known = Objects.requireNonNull(partition);
    String id = request.getProducerId();
    for (int growthCount = 1; growthCount <= request.getGeneration(); growthCount++) {
      report.addLastSequences(known.seals().of(growthCount).getLastSequencesOrDefault(id, 0));
    }
    ProducerState producer = known.producers().applied(id);
    long sealOffset = known.seals().of(request.getGeneration()).getNextOffset();
    reply.complete(
        report
            .setEpoch(producer.epoch())
            .setSession(producer.session())
            .setMaybeEvicted(known.producers().mayHaveEvictedTransient(id))
            .setHoldsOlderIds(known.recordIds().holdsBelow(sealOffset))
            .build());
  }

  /** A seal is idempotent, so an unknown outcome does not matter. */
  @Override
  public void onFailed(ProposalFailure failure) {
    reply.completeExceptionally(
        new BrokerException(
            failure == ProposalFailure.FULL
                ? Errors.disksFull(topic.name(), asked.getPartition())
                : Errors.noLeader(topic.name(), asked.getPartition())));
  }
}
