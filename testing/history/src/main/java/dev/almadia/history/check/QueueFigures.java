// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Call;
import dev.almadia.history.QueueCall;
import dev.almadia.history.QueueCall.Action;
import dev.almadia.history.QueueCall.Figures;
import dev.almadia.history.QueueCall.Result;
import dev.almadia.history.QueueCall.Totals;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.LongStream;

/** Checks that the figures of a queue add up, and agree with what its clients did until then. */
final class QueueFigures implements Checker {
  /** Events that may have happened, each with the time from which it is certain. */
  private static final class Events {
    private final PriorityQueue<Long> certain = new PriorityQueue<>();
    private final long[] possible;
    private long least;

    Events(LongStream possibleNanos, LongStream certainNanos) {
      possible = possibleNanos.sorted().toArray();
      certainNanos.forEach(certain::add);
    }

    /** Whether a call can have counted so many. Calls must come in the order of invocation. */
    boolean allow(long count, Call call) {
      for (; !certain.isEmpty() && certain.element() < call.invokedNanos(); certain.remove()) {
        least++;
      }
      return count >= least
          && count <= possible.length
          && (count == 0 || possible[(int) count - 1] <= call.completedNanos());
    }
  }

  @Override
  public void check(Evidence evidence, Findings findings) {
    evidence.queues().forEach(queue -> check(queue, findings));
  }

  private static void check(QueueEvidence queue, Findings findings) {
    List<QueueCall> all =
        queue.jobs.values().stream().flatMap(job -> job.redrives.stream()).toList();
    Events redrives =
        new Events(
            all.stream().mapToLong(one -> one.call().invokedNanos()),
            all.stream()
                .filter(QueueCall::succeeded)
                .mapToLong(one -> one.call().completedNanos()));
    // A commit can be answered before its partition hears of it.
    Events accepts =
        new Events(
            queue
                .leases()
                .mapToLong(
                    one -> Math.min(one.triedNanos(Action.ACCEPT), one.triedNanos(Action.COMMIT))),
            queue.leases().mapToLong(one -> one.answeredNanos(Action.ACCEPT, Result.APPLIED)));
    Frontier known = new Frontier();
    queue.partition.acks.forEach(
        ack -> known.add(ack.written().firstOffset() + ack.values().size(), ack.call()));
    for (QueueEvidence.Report report : queue.reports) {
      Figures figures = report.figures();
      Totals totals = figures.totals();
      long startOffset = queue.settings().startOffset();
      long records = figures.endOffset() - startOffset;
      long counted =
          figures.backlog()
              + totals.accepted()
              + totals.deadLettered()
              + totals.discarded()
              + totals.lost();
      Frontier.Fact end = known.before(report.call().invokedNanos());
      String flaw;
      if (LongStream.rangeClosed(0, skippedMax(queue, figures))
          .noneMatch(skipped -> redrives.allow(counted + skipped - records, report.call()))) {
        flaw =
            "do not add up to " + records + " records and " + redrives.least + " certain redrives";
      } else if (!accepts.allow(totals.accepted(), report.call())) {
        flaw = "contradict the accepts, of which " + accepts.least + " were answered";
      } else if (totals.lost() - all.size()
          > Math.max(0, queue.partition.trimmableBefore - startOffset)) {
        flaw = "have more losses than trimmed records";
      } else if (end != null && figures.endOffset() < end.offset()) {
        flaw = "lack the records of " + end.call();
      } else {
        continue;
      }
      findings.add(
          Rule.WRONG_BACKLOG,
          queue + ": " + figures + " of " + report.call() + " " + flaw,
          report.call().id());
    }
  }

  /** No total counts an offset that the queue finds empty, at first or after a redrive. */
  private static long skippedMax(QueueEvidence queue, Figures figures) {
    return queue.partition.gaps.stream()
        .filter(offset -> offset >= queue.settings().startOffset() && offset < figures.endOffset())
        .mapToLong(
            offset -> 1L + queue.jobs.getOrDefault(offset, new QueueEvidence.Job()).redrives.size())
        .sum();
  }
}
