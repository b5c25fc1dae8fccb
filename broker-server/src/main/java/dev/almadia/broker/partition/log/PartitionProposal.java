// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.raft.shard.StateMachine;
import org.jspecify.annotations.Nullable;

/** A proposal to the Raft group of a partition. */
interface PartitionProposal extends Proposal {
  /** Drafts the entry from the partition's state; null if there is nothing to append. */
  @Nullable EntryDraft draft(Place place, PartitionMachine machine);

  @Override
  default @Nullable EntryDraft draft(Place place, StateMachine machine) {
    return draft(place, (PartitionMachine) machine);
  }
}
