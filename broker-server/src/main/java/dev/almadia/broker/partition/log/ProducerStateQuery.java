// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.PartitionProducers;
import dev.almadia.broker.partition.core.producer.ProducerState;
import dev.almadia.internal.v1.KnownProducer;
import dev.almadia.internal.v1.KnownProducers;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.v1.ProducerPosition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads producer state from a partition that this broker leads, as a proposal that appends nothing.
 * The answer includes every write acknowledged before the query. Shard thread only.
 */
public final class ProducerStateQuery implements PartitionProposal {
  private static final int COST_BYTES = 64;

  /**
   * A query names one producer, or a page of them.
   *
   * @param producerId one producer; empty to list several
   * @param after list only ids after this one
   * @param limit most producers to return
   */
  public record Question(String producerId, String after, int limit) {}

  private final int partition;
  private final Question question;
  final CompletableFuture<KnownProducers> reply = new CompletableFuture<>();
  private @Nullable PartitionProducers producers;

  ProducerStateQuery(int partition, Question question) {
    this.partition = partition;
    this.question = question;
  }

  @Override
  public int costBytes() {
    return COST_BYTES;
  }

  @Override
  public @Nullable EntryDraft draft(Place at, PartitionMachine machine) {
    producers = machine.producers();
    return null;
  }

  @Override
  public void onSettled() {
    PartitionProducers known = producers;
    if (known == null) {
      throw new IllegalStateException("a question that was never asked has an answer");
    }
    String id = question.producerId();
    List<String> ids =
        id.isEmpty()
            ? known.idsAfter(question.after(), question.limit())
            : known.has(id) ? List.of(id) : List.of();
    KnownProducers.Builder answer = KnownProducers.newBuilder().setRead(true);
    for (String one : ids) {
      answer.addProducers(
          KnownProducer.newBuilder()
              .setProducerId(one)
              .setPosition(position(partition, known.applied(one))));
    }
    reply.complete(answer.build());
  }

  /** A producer's position as reported to clients. */
  static ProducerPosition position(int partition, ProducerState state) {
    return ProducerPosition.newBuilder()
        .setPartition(partition)
        .setLastSequence(state.lastSequence())
        .setLastOffset(state.lastOffset())
        .setProducerEpoch(state.epoch())
        .setLastAppendTimeMs(state.lastAppendMs())
        .build();
  }

  @Override
  public void onCommitted(long index, long term) {
    throw new IllegalStateException("it appends nothing");
  }

  @Override
  public void onFailed(ProposalFailure failure) {
    reply.complete(KnownProducers.getDefaultInstance());
  }
}
