// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.ProducerDeletions;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.PartitionProducers;
import dev.almadia.broker.partition.core.producer.ProducerState;
import dev.almadia.internal.v1.DeleteInPartitionsRequest;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.PartitionDeletion;
import dev.almadia.internal.v1.ProducerDeletion;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.v1.ProducerToDelete;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Deletes named producers in a partition that this broker leads, with one entry. The leader checks
 * the conditions, because only it knows which producers have pending entries. Shard thread only.
 */
record ProducerDeletionStep(DeleteInPartitionsRequest request)
    implements TransactionProposal.Step<PartitionDeletion> {

  /** Proposes; any thread. */
  CompletableFuture<PartitionDeletion> start(LocalPartitions shared, long raftGroupId) {
    int bytes = request.getCheckOnly() ? 0 : request.getSerializedSize();
    return new TransactionProposal<>(shared, raftGroupId, List.of(), bytes, this).start();
  }

  @Override
  public Supplier<PartitionDeletion> draft(
      TransactionProposal<PartitionDeletion> proposal,
      Proposal.Place place,
      PartitionMachine machine) {
    PartitionProducers known = machine.producers();
    BitSet deleted = new BitSet();
    BitSet kept = new BitSet();
    ProducerDeletion.Builder deletion = ProducerDeletion.newBuilder();
    for (int item = 0; item < request.getProducersCount(); item++) {
      ProducerToDelete asked = request.getProducers(item);
      String id = asked.getProducerId();
      if (known.isPending(id)) {
        kept.set(item);
      } else if (known.has(id)) {
        ProducerState state = known.applied(id);
        if (ProducerDeletions.allows(asked, state.epoch(), state.lastAppendMs())) {
          deleted.set(item);
          deletion.addProducerIds(id);
        } else {
          kept.set(item);
        }
      }
    }
    if (request.getCheckOnly() || deleted.isEmpty()) {
      return () -> answerOf(deleted, kept);
    }
    proposal.control(place, PartitionControl.newBuilder().setDeletion(deletion));
    return () -> {
      // A write or an opening that follows the entry brings its producer back.
      deleted.stream().filter(item -> isBack(machine.producers(), item)).forEach(kept::set);
      return answerOf(deleted, kept);
    };
  }

  private boolean isBack(PartitionProducers known, int item) {
    String id = request.getProducers(item).getProducerId();
    return known.has(id) || known.isPending(id);
  }

  private static PartitionDeletion answerOf(BitSet deleted, BitSet kept) {
    return PartitionDeletion.newBuilder()
        .setDone(true)
        .setDeleted(ByteString.copyFrom(deleted.toByteArray()))
        .setKept(ByteString.copyFrom(kept.toByteArray()))
        .build();
  }
}
