// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.producer.GrowthSeals;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.PartitionProducers;
import dev.almadia.broker.partition.core.producer.ProducerEpochEntry;
import dev.almadia.broker.partition.core.producer.ProducerErrors;
import dev.almadia.broker.partition.core.producer.ProducerState;
import dev.almadia.broker.partition.core.producer.Verdict;
import dev.almadia.internal.v1.PartitionOpening;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.raft.shard.StateMachine;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Proposes an opening to a partition that this broker leads. It answers only after the commit,
 * because the caller relies on earlier instances being fenced. Shard thread only.
 */
final class ProducerEpochProposal implements Proposal {
  private static final int COST_BYTES = 256;

  /**
   * Which partition.
   *
   * @param producersMax how many producers it may have
   * @param generation of the topic, as the opening broker knows it
   * @param isInherited the opening happened before the partition was added
   */
  record Target(
      String topic, int partition, int producersMax, int generation, boolean isInherited) {}

  private final ProducerEpochEntry opening;
  private final Target target;
  private final CompletableFuture<PartitionOpening> reply;
  private @Nullable PartitionProducers producers;
  private @Nullable BrokerError refusal;
  private long term;

  /** Rollback mark among the pending producer entries; -1 if nothing is pending. */
  private int pendingMark = -1;

  /**
   * A proposal.
   *
   * @param reply completed at the end; a result without content if it is to be tried again, an
   *     error if that is of no use
   */
  ProducerEpochProposal(
      ProducerEpochEntry opening, Target target, CompletableFuture<PartitionOpening> reply) {
    this.opening = opening;
    this.target = target;
    this.reply = reply;
  }

  @Override
  public int costBytes() {
    return COST_BYTES;
  }

  @Override
  public @Nullable EntryDraft draft(Place at, StateMachine machine) {
    PartitionProducers known = ((PartitionMachine) machine).producers();
    producers = known;
    term = at.term();
    if (((PartitionMachine) machine).seals().refuses(target.generation())) {
      // The opening would not fence the previous instance in the added partitions.
      refusal = GrowthSeals.stale(target.topic(), target.generation());
      return null;
    }
    if (target.isInherited() && known.mayHaveEvictedTransient(opening.producerId())) {
      return null;
    }
    Verdict verdict =
        known.validateOpening(
            term, opening.producerId(), opening.epoch(), opening.session(), target.producersMax());
    if (verdict instanceof Verdict.Append) {
      pendingMark = known.opened(opening.producerId(), opening.epoch(), opening.session());
      return new EntryDraft(
          EntryKind.CONTROL, at.nextOffset(), at.lastMaxTimestampMs(), opening.encode());
    }
    if (verdict instanceof Verdict.Refused refused && refused.refusal() == Verdict.Refusal.LIMIT) {
      refusal =
          ProducerErrors.limit(
              opening.producerId(), target.topic(), target.partition(), target.producersMax());
    }
    return null;
  }

  @Override
  public void onCommitted(long index, long committedTerm) {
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
    long othersEpoch = isOurs ? state.epoch() - 1 : state.epoch();
    reply.complete(
        isOpen || target.isInherited()
            ? PartitionOpening.newBuilder()
                .setPosition(ProducerStateQuery.position(target.partition(), state))
                .build()
            : PartitionOpening.newBuilder().setCurrentEpoch(othersEpoch).build());
  }

  @Override
  public void onFailed(ProposalFailure failure) {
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
