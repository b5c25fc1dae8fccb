// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Call;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Transaction;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Checks exactly-once processing. A position is a group's committed offset or a producer's note.
 * The committed steps of an owner must cover its source without a gap or an overlap.
 */
final class TransactionPositions implements Checker {
  private record Key(String owner, PartitionId source) {
    @Override
    public String toString() {
      return "'" + owner + "' in " + source;
    }
  }

  private record Move(TransactionEvidence transaction, Transaction.Step step) {}

  @Override
  public void check(Evidence evidence, Findings findings) {
    TransactionIndex index = evidence.transactions();
    Map<Key, Position> positions = new LinkedHashMap<>();
    Function<Key, Position> create = key -> new Position(key, evidence, findings);
    for (TransactionEvidence transaction : index.all()) {
      for (Transaction.Step step : transaction.content().steps()) {
        positions
            .computeIfAbsent(new Key(transaction.identity.owner(), step.source()), create)
            .add(transaction, step);
      }
    }
    for (Transaction resume : index.resumes()) {
      for (Transaction.Step step : resume.content().steps()) {
        positions
            .computeIfAbsent(new Key(resume.identity().owner(), step.source()), create)
            .checkRead(resume.call(), step.toOffset());
      }
    }
    positions.values().forEach(Position::checkMoves);
    checkFences(index, findings);
  }

  private static void checkFences(TransactionIndex index, Findings findings) {
    Map<String, Frontier> epochs = new HashMap<>();
    for (Transaction resume : index.resumes()) {
      epochs
          .computeIfAbsent(resume.identity().owner(), owner -> new Frontier())
          .add(resume.identity().epoch(), resume.call());
    }
    List<TransactionEvidence> all = new ArrayList<>(index.all());
    all.sort(Comparator.comparingLong(TransactionEvidence::requestedNanos));
    for (TransactionEvidence transaction : all) {
      Frontier known = epochs.get(transaction.identity.owner());
      Frontier.Fact fence = known == null ? null : known.before(transaction.requestedNanos());
      long epoch = transaction.identity.epoch();
      if (fence != null && transaction.committed != null && fence.offset() > epoch) {
        findings.add(
            Rule.COMMIT_AFTER_FENCE,
            transaction
                + " of epoch "
                + epoch
                + " was committed after "
                + fence.call()
                + " got epoch "
                + fence.offset(),
            fence.call().id(),
            transaction.committed.id());
      }
    }
  }

  /** The position of one owner in one source. */
  private static final class Position {
    private final Key key;
    private final Findings findings;
    private final long forgottenNanos;

    /** An owner may skip trimmed records. */
    private final long startOffsetMax;

    private final Set<Long> possibleEnds = new HashSet<>();
    private final List<Move> moves = new ArrayList<>();
    private final Frontier committed = new Frontier();

    Position(Key key, Evidence evidence, Findings findings) {
      this.key = key;
      this.findings = findings;
      this.forgottenNanos = evidence.transactions().forgottenNanos(key.owner());
      PartitionEvidence source = evidence.partition(key.source());
      this.startOffsetMax = source == null ? 0 : source.trimmableBefore;
    }

    void add(TransactionEvidence transaction, Transaction.Step step) {
      if (transaction.aborted == null) {
        possibleEnds.add(step.toOffset());
      }
      Call shown = transaction.committed;
      if (shown != null && shown.completedNanos() < forgottenNanos) {
        moves.add(new Move(transaction, step));
        committed.add(step.toOffset(), shown);
      }
    }

    void checkRead(Call read, long offset) {
      checkFounded(offset, read.id());
      Frontier.Fact before = committed.before(read.invokedNanos());
      if (before != null && before.offset() > offset && read.completedNanos() < forgottenNanos) {
        findings.add(
            Rule.RECORDS_WITHOUT_OFFSETS,
            key
                + " is at "
                + offset
                + " for "
                + read
                + "; "
                + before.call()
                + " showed a commit up to "
                + before.offset(),
            before.call().id(),
            read.id());
      }
    }

    void checkMoves() {
      moves.sort(Comparator.comparingLong(move -> move.step().fromOffset()));
      Move before = null;
      for (Move move : moves) {
        long from = move.step().fromOffset();
        long id = move.transaction().commitId();
        if (before != null && from < before.step().toOffset()) {
          findings.add(
              Rule.PROCESSED_TWICE,
              key
                  + ": offset "
                  + from
                  + " is covered by "
                  + before.transaction()
                  + " and by "
                  + move.transaction(),
              before.transaction().commitId(),
              id);
        } else {
          checkFounded(from, id);
        }
        before = move;
      }
    }

    private void checkFounded(long offset, long operationId) {
      if (offset > startOffsetMax && !possibleEnds.contains(offset)) {
        findings.add(
            Rule.OFFSETS_WITHOUT_RECORDS,
            key + " reached " + offset + ", where no committed transaction ends",
            operationId);
      }
    }
  }
}
