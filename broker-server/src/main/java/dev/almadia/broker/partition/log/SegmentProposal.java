// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.segment.SegmentTable;
import dev.almadia.broker.partition.log.PartitionSegments.Outcome;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.Invariant;
import dev.almadia.raft.core.config.QuorumMath;
import dev.almadia.raft.shard.ProposalFailure;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A change of a partition's list on its way into the log. Shard thread only. */
final class SegmentProposal implements PartitionProposal {
  private static final int OVERHEAD_BYTES = 128;

  final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
  private final long term;
  private final SegmentChange change;
  private final Set<Integer> holders;
  private Outcome withoutEntry = Outcome.OUTDATED;
  private Runnable settle = () -> {};

  SegmentProposal(long term, SegmentChange change, Set<Integer> holders) {
    this.term = term;
    this.change = change;
    this.holders = holders;
  }

  @Override
  public int costBytes() {
    return change.getSerializedSize() + OVERHEAD_BYTES;
  }

  @Override
  public @Nullable EntryDraft draft(Place place, PartitionMachine machine) {
    SegmentTable table = machine.segments();
    if (place.term() != term) {
      return null;
    }
    if (change.hasSegment()
        && !change.getSegment().getUploaded()
        && !new QuorumMath(place.config()).isQuorum(holders::contains)) {
      withoutEntry = Outcome.POSTPONED;
      return null;
    }
    if (!table.maybeDraft(term, change.getVersion())) {
      return null;
    }
    settle = () -> table.settle(term);
    // The first segment may hold records that were trimmed while it was made.
    long startOffset = table.list().isEmpty() ? place.startOffset() : 0;
    byte[] control =
        PartitionControl.newBuilder()
            .setSegments(change.toBuilder().setStartOffset(startOffset))
            .build()
            .toByteArray();
    if (change.hasAdoption()) {
      Invariant.check(
          place.nextOffset() == table.list().state().getRestore().getEndOffset(),
          "a partition has offset {} before its restore has ended",
          place.nextOffset());
      long highestMs =
          change.getAdoption().getSegmentsList().stream()
              .mapToLong(Segment::getHighestTimestampMs)
              .reduce(place.lastMaxTimestampMs(), Math::max);
      return new EntryDraft(
          EntryKind.CONTROL, change.getAdoption().getEndOffset(), highestMs, control, true);
    }
    return new EntryDraft(
        EntryKind.CONTROL, place.nextOffset(), place.lastMaxTimestampMs(), control);
  }

  @Override
  public void onCommitted(long index, long committedTerm) {
    settle.run();
    outcome.complete(Outcome.APPLIED);
  }

  @Override
  public void onSettled() {
    outcome.complete(withoutEntry);
  }

  @Override
  public void onFailed(ProposalFailure failure) {
    settle.run();
    outcome.complete(
        switch (failure) {
          case NOT_READY, OVERLOADED, FULL -> Outcome.POSTPONED;
          case NOT_LEADER, OUTCOME_UNKNOWN, NO_SUCH_GROUP, STOPPING -> Outcome.OUTDATED;
        });
  }
}
