// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.partition.core.producer.GrowthSeals;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.PartitionProducers;
import dev.almadia.broker.partition.core.producer.ProducerEpochEntry;
import dev.almadia.broker.partition.core.producer.ProducerErrors;
import dev.almadia.broker.partition.core.producer.ProducerState;
import dev.almadia.broker.partition.core.producer.Verdict;
import dev.almadia.internal.v1.OpenInPartitionsRequest;
import dev.almadia.internal.v1.PartitionOpening;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.ProposalFailure;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Proposes an opening to a partition that this broker leads. It answers only after the commit,
 * because the caller relies on earlier instances being fenced. Shard thread only.
 */
final class ProducerEpochProposal implements PartitionProposal {
  private static final int COST_BYTES = 256;

  private final ProducerEpochEntry opening;
  private final String topic;
  private final int partition;
  private final OpenInPartitionsRequest request;
  private final int producersMax;
  private final PartitionMemory memory;
  final CompletableFuture<PartitionOpening> reply = new CompletableFuture<>();
  private @Nullable PartitionProducers producers;
  private @Nullable BrokerError refusal;
  private long term;
  private Runnable unreserve = () -> {};

  /** Rollback mark among the pending producer entries; -1 if nothing is pending. */
  private int pendingMark = -1;

  ProducerEpochProposal(
      String topic,
      int partition,
      OpenInPartitionsRequest request,
      int producersMax,
      PartitionMemory memory) {
    this.memory = memory;
    this.topic = topic;
    this.partition = partition;
    this.request = request;
    this.producersMax = producersMax;
    this.opening = ProducerEpochEntry.of(request.getOpening());
  }

  @Override
  public int costBytes() {
    return COST_BYTES;
  }

  @Override
  public @Nullable EntryDraft draft(Place at, PartitionMachine machine) {
    PartitionProducers known = machine.producers();
    producers = known;
    term = at.term();
    if (machine.seals().refuses(request.getGeneration())) {
      // The opening would not fence the previous instance in the added partitions.
      refusal = GrowthSeals.stale(topic, request.getGeneration());
      return null;
    }
    if (request.getInherited() && known.mayHaveEvictedTransient(opening.producerId())) {
      return null;
    }
    if (!request.getInherited() && opening.epoch() <= known.deletedEpoch(opening.producerId())) {
      return null;
    }
    Verdict verdict =
        known.validateOpening(
            term, opening.producerId(), opening.epoch(), opening.session(), producersMax);
    if (verdict instanceof Verdict.Append) {
      long bytes = known.growthBytes(opening.producerId());
      Decision<Runnable> room =
          memory.admit(
              request.getPrincipal(),
              new PartitionMemory.Growth(opening.producerId(), bytes, 0, 0));
      if (room.isRefused()) {
        refusal =
            room.error()
                .with("producer_id", opening.producerId())
                .with("topic", topic)
                .with("partition", partition);
        return null;
      }
      unreserve = room.value();
      pendingMark = known.opened(opening.producerId(), opening.epoch(), opening.session());
      return new EntryDraft(
          EntryKind.CONTROL, at.nextOffset(), at.lastMaxTimestampMs(), opening.encode());
    }
    if (verdict instanceof Verdict.Refused refused && refused.refusal() == Verdict.Refusal.LIMIT) {
      refusal = ProducerErrors.limit(opening.producerId(), topic, partition, producersMax);
      memory.noteLimit(refusal);
    }
    return null;
  }

  @Override
  public void onCommitted(long index, long committedTerm) {
    unreserve.run();
    respond();
  }

  /** The log shows that the opening is a duplicate or conflicts with another one. */
  @Override
  public void onSettled() {
    BrokerError known = refusal;
    if (known != null) {
      reply.completeExceptionally(new BrokerException(known));
    } else {
      respond();
    }
  }

  private void respond() {
    PartitionProducers known = producers;
    if (known == null) {
      throw new IllegalStateException("an opening that was never drafted has an end");
    }
    ProducerState state = known.applied(opening.producerId());
    boolean isOurs = state.session() == opening.session();
    boolean isOpen = isOurs && state.epoch() == opening.epoch();
    // An earlier call of the same opening may have got further: then that epoch is ours.
    long othersEpoch =
        Math.max(
            isOurs ? state.epoch() - 1 : state.epoch(), known.deletedEpoch(opening.producerId()));
    reply.complete(
        isOpen || request.getInherited()
            ? PartitionOpening.newBuilder()
                .setPosition(ProducerStateQuery.position(partition, state))
                .build()
            : PartitionOpening.newBuilder().setCurrentEpoch(othersEpoch).build());
  }

  @Override
  public void onFailed(ProposalFailure failure) {
    unreserve.run();
    boolean isRefused =
        switch (failure) {
          case NOT_LEADER, NOT_READY, OVERLOADED, FULL -> true;
          case OUTCOME_UNKNOWN, NO_SUCH_GROUP, STOPPING -> false;
        };
    PartitionProducers known = producers;
    if (isRefused && known != null && pendingMark >= 0) {
      known.rollBack(term, pendingMark);
    }
    // An opening is idempotent, so an unknown outcome does not matter.
    reply.complete(PartitionOpening.getDefaultInstance());
  }
}
