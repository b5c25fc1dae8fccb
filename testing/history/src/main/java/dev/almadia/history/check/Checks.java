// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.History;
import dev.almadia.history.PartitionId;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Runs all checkers on a history. Immutable; any thread. */
public final class Checks {
  private static final Checks ALL =
      new Checks(
          List.of(
              new LostWrites(),
              new Origins(),
              new Conflicts(),
              new Replicas(),
              new Duplicates(),
              new DedupWindows(),
              new SplitRequests(),
              new Density(),
              new Sessions(),
              new AppendOrder(),
              new StreamOrder(),
              new EndOffsets(),
              new TimeLookups(),
              new GroupCommits(),
              new GroupDeliveries(),
              new TransactionAtomicity(),
              new TransactionOrder(),
              new TransactionPositions(),
              Checks::checkQueues));

  private final List<Checker> checkers;

  private Checks(List<Checker> checkers) {
    this.checkers = checkers;
  }

  public static Checks all() {
    return ALL;
  }

  /** Returns the anomalies of a history, at most 50 per rule. */
  public List<Anomaly> check(History history) {
    Evidence evidence = new Evidence(history);
    Findings findings = new Findings();
    for (Checker checker : checkers) {
      checker.check(evidence, findings);
    }
    return findings.all();
  }

  /**
   * Checks only the queues, on topics whose writers are not in the history.
   *
   * @param gaps the offsets of a partition that have no record in the end
   */
  public static List<Anomaly> ofQueues(History history, Function<PartitionId, Set<Long>> gaps) {
    Evidence evidence = new Evidence(history);
    evidence.partitions().forEach(partition -> partition.gaps = gaps.apply(partition.id));
    Findings findings = new Findings();
    checkQueues(evidence, findings);
    return findings.all();
  }

  private static void checkQueues(Evidence evidence, Findings findings) {
    QueueDeliveries.check(evidence, findings);
    QueueEndings.check(evidence, findings);
    new QueueFigures().check(evidence, findings);
  }
}
