// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.QueueCall;
import dev.almadia.history.QueueCall.Action;
import dev.almadia.history.QueueCall.DeadLetter;
import dev.almadia.history.check.QueueEvidence.Job;
import java.util.Locale;

/** Checks that each record of a drained queue was finished once, and once more for each redrive. */
record QueueEndings(QueueEvidence queue, QueueEvidence.Report last, Findings findings) {
  static void check(Evidence evidence, Findings findings) {
    for (QueueEvidence queue : evidence.queues()) {
      queue.reports.stream()
          .filter(report -> report.figures().isLast())
          .forEach(last -> new QueueEndings(queue, last, findings).check());
    }
  }

  private void check() {
    if (last.figures().backlog() != 0) {
      add(Rule.LEFT_BEHIND, "the backlog stays at " + last.figures().backlog());
      return;
    }
    queue.jobs.forEach(this::checkAccepts);
    queue.jobs.forEach(this::checkDeadLetters);
    long letters = queue.jobs.values().stream().mapToLong(job -> job.deadLetters.size()).sum();
    if (letters == last.figures().totals().deadLettered()) {
      checkOthers();
    } else {
      add(Rule.DEAD_LETTER, letters + " dead letters exist with " + last.figures().totals());
    }
  }

  private void checkAccepts(long offset, Job job) {
    for (LeaseEvidence lease : job.leases.values()) {
      int most = lease.mayHaveDone(Action.COMMIT) && !lease.did(Action.ACCEPT) ? 1 : 0;
      if (lease.outputs > most || (lease.outputs == 0 && lease.did(Action.COMMIT))) {
        add(Rule.TORN_ACCEPT, lease + " has " + lease.outputs + " outputs after " + lease.attempts);
      }
    }
  }

  private void checkDeadLetters(long offset, Job job) {
    int letters = job.deadLetters.size();
    long accepts = job.count(LeaseEvidence::isAccepted);
    // An operator's reject also succeeds for a record that is dead already.
    long rejects =
        Math.max(
            job.count(lease -> lease.did(Action.REJECT)),
            job.rejections().anyMatch(QueueCall::succeeded) ? 1 : 0);
    boolean mayLackOne =
        offset < queue.partition.trimmableBefore || last.figures().totals().discarded() > 0;
    if ((letters > 0 && letters + accepts > 1 + job.redrives.size())
        || (letters < rejects && !mayLackOne)) {
      add(
          Rule.DEAD_LETTER,
          String.format(
              Locale.ROOT,
              "offset %d has %d dead letters after %d accepts, %d rejects and %d redrives",
              offset,
              letters,
              accepts,
              rejects,
              job.redrives.size()));
    }
    for (DeadLetter letter : job.deadLetters) {
      int count = letter.deliveries();
      if (count != queue.settings().deliveriesMax()
          && job.rejections().findAny().isEmpty()
          && job.count(one -> mayRejectAt(one, count)) == 0) {
        add(Rule.WRONG_COUNT, "offset " + offset + " died unrejected at delivery " + count);
      }
    }
  }

  /** A returned lease can still reject, and its delivery does not count. */
  private static boolean mayRejectAt(LeaseEvidence lease, int count) {
    int own = lease.delivery.count();
    return lease.mayHaveDone(Action.REJECT)
        && (count == own || (count == own - 1 && lease.mayBeUncounted()));
  }

  /** The totals must cover the records that have neither an accept nor a dead letter. */
  private void checkOthers() {
    long discarded = last.figures().totals().discarded();
    long lost = last.figures().totals().lost();
    for (long offset = queue.settings().startOffset();
        offset < last.figures().endOffset();
        offset++) {
      Job job = queue.jobs.getOrDefault(offset, new Job());
      long openings = 1 + job.redrives.stream().filter(QueueCall::succeeded).count();
      long endings =
          job.deadLetters.size()
              + job.count(one -> one.outputs > 0 || one.mayHaveDone(Action.ACCEPT));
      if (endings >= openings || queue.partition.gaps.contains(offset)) {
        continue;
      }
      if (offset < queue.partition.trimmableBefore && lost > 0) {
        lost--;
      } else if (discarded > 0) {
        discarded--;
      } else if (job.count(lease -> lease.mayHaveDone(Action.HOLD)) > 0) {
        add(Rule.TORN_ACCEPT, "offset " + offset + " was held, and is finished without an output");
      } else {
        add(
            Rule.LEFT_BEHIND,
            "offset "
                + offset
                + " has no accept and no dead letter, and is beyond "
                + last.figures().totals());
      }
    }
  }

  private void add(Rule rule, String text) {
    findings.add(rule, queue + ": " + text, last.call().id());
  }
}
