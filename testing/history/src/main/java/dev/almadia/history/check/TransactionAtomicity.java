// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Call;
import dev.almadia.history.FinalRead;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Resolve;
import dev.almadia.history.Transaction;
import dev.almadia.history.Value;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Checks that exactly the committed records appear, once and together, as the answers said. */
final class TransactionAtomicity implements Checker {
  @Override
  public void check(Evidence evidence, Findings findings) {
    TransactionIndex index = evidence.transactions();
    index.staged().forEach(staged -> checkSightings(staged, findings));
    Map<PartitionId, Log> logs = new TreeMap<>();
    for (TransactionEvidence transaction : index.all()) {
      Call committed = transaction.committed;
      Call aborted = transaction.aborted;
      if (committed != null && aborted != null) {
        findings.add(
            Rule.WRONG_VERDICT,
            transaction + " is aborted for " + aborted + " and committed for " + committed,
            aborted.id(),
            committed.id());
      }
      for (Transaction.Part part : transaction.content().parts()) {
        PartitionEvidence partition = evidence.partition(part.partition());
        if (partition != null && !partition.buffered) {
          Log log = logs.computeIfAbsent(partition.id, id -> new Log(partition, index, findings));
          log.checkWhole(transaction, part);
          log.checkAnswers(transaction, part);
        }
      }
    }
    logs.values().forEach(Log::checkLatest);
  }

  private static void checkSightings(TransactionIndex.Staged staged, Findings findings) {
    TransactionEvidence transaction = staged.transaction();
    for (Observation seen : staged.sightings()) {
      long firstOffset = staged.sightings().get(0).offset();
      if (!transaction.named.contains(seen.value())
          || seen.call().completedNanos() < transaction.requestedNanos()) {
        findings.add(
            Rule.ABORTED_READ, place(staged, seen) + "; no commit had named it", seen.call().id());
      } else if (seen.offset() != firstOffset) {
        findings.add(
            Rule.RELEASED_TWICE,
            place(staged, seen) + "; it is also at " + firstOffset,
            seen.call().id());
      }
    }
  }

  private static String place(TransactionIndex.Staged staged, Observation seen) {
    return staged.partition()
        + " offset "
        + seen.offset()
        + " gave "
        + seen
        + " of "
        + staged.transaction();
  }

  /** The checks of one partition. */
  private static final class Log {
    private final PartitionEvidence partition;
    private final TransactionIndex index;
    private final Findings findings;
    private final Frontier answered = new Frontier();

    /** The final read, if readers also saw everything that was trimmed before it. */
    private final @Nullable FinalRead complete;

    Log(PartitionEvidence partition, TransactionIndex index, Findings findings) {
      this.partition = partition;
      this.index = index;
      this.findings = findings;
      FinalRead last = partition.last();
      boolean isAllSeen =
          last != null
              && LongStream.range(0, Math.min(last.logStartOffset(), partition.trimmableBefore))
                  .allMatch(offset -> partition.cells.get(offset) != null);
      this.complete = isAllSeen ? last : null;
    }

    void checkWhole(TransactionEvidence transaction, Transaction.Part part) {
      long before = -1;
      for (Value value : part.values()) {
        long offset = index.offsetOf(value);
        if (offset < 0
            && complete != null
            && transaction.committedNanos() < complete.call().invokedNanos()) {
          findings.add(
              Rule.TORN,
              transaction
                  + " is committed for "
                  + transaction.committed
                  + ", but "
                  + partition.id
                  + " lacks "
                  + value,
              transaction.commitId(),
              complete.id());
          return;
        }
        if (offset >= 0 && before >= 0 && offset != before + 1) {
          findings.add(
              Rule.SPLIT_TRANSACTION,
              transaction + " goes from offset " + before + " to " + offset + " in " + partition.id,
              transaction.commitId());
        }
        before = offset;
      }
    }

    void checkAnswers(TransactionEvidence transaction, Transaction.Part part) {
      long found = index.offsetOf(part.values().get(0));
      for (Transaction commit : transaction.commits) {
        commit.answer().released().stream()
            .filter(released -> released.partition().equals(partition.id))
            .forEach(released ->
                checkAnswer(commit, released.firstOffset(), found, part.values().size()));
      }
    }

    private void checkAnswer(Transaction commit, long told, long found, int records) {
      if (told >= 0 && found >= 0 && told != found) {
        findings.add(
            Rule.NOT_READABLE,
            commit.call()
                + " was told offset "
                + told
                + " of "
                + partition.id
                + ", but its records begin at "
                + found,
            commit.id());
      } else if (told >= 0 || found >= 0) {
        answered.add(Math.max(told, found) + records, commit.call());
      }
    }

    void checkLatest() {
      for (Resolve resolve : partition.resolves) {
        Frontier.Fact before = answered.before(resolve.call().invokedNanos());
        if (resolve.question().equals(Resolve.Question.LATEST)
            && before != null
            && before.offset() > resolve.offset()) {
          findings.add(
              Rule.NOT_READABLE,
              before.call()
                  + " released "
                  + partition.id
                  + " up to "
                  + before.offset()
                  + "; then "
                  + resolve.call()
                  + " found the end at "
                  + resolve.offset(),
              before.call().id(),
              resolve.id());
        }
      }
    }
  }
}
