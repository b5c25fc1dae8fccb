// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Call;
import dev.almadia.history.QueueCall;
import dev.almadia.history.QueueCall.Action;
import dev.almadia.history.QueueCall.Delivery;
import dev.almadia.history.QueueCall.Result;
import dev.almadia.history.check.QueueEvidence.Job;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Checks that a queue was allowed to grant each of its leases. */
record QueueDeliveries(QueueEvidence queue, Findings findings) {
  static void check(Evidence evidence, Findings findings) {
    evidence.queues().forEach(queue -> new QueueDeliveries(queue, findings).check(evidence));
  }

  private void check(Evidence evidence) {
    queue.repeated.forEach(lease -> add(Rule.TWO_WORKERS, lease, "has the token of another"));
    Map<String, List<Job>> keys = new TreeMap<>();
    for (Job job : queue.jobs.values()) {
      String key = "";
      for (LeaseEvidence lease : job.leases.values()) {
        key = lease.delivery.key();
        checkCount(job, lease, evidence.sent(lease.delivery.record().value()));
        job.changes.stream()
            .filter(QueueCall::succeeded)
            .forEach(change -> checkChange(job, lease, change));
        if (isBefore(lease, lease.delivery.dueNanos())
            && !job.mayBeChanged(Long.MIN_VALUE, lease.call.completedNanos())) {
          add(Rule.EARLY_DELIVERY, lease, "was due at " + lease.delivery.dueNanos() + " ns");
        }
        job.leases.values().stream()
            .filter(other -> other != lease)
            .forEach(other -> checkPair(job, lease, other));
      }
      if (!key.isEmpty()) {
        keys.computeIfAbsent(key, _ -> new ArrayList<>()).add(job);
      }
    }
    keys.values().forEach(this::checkOldestFirst);
    keys.values().forEach(this::checkOneAtATime);
  }

  /** A delivery that no worker has seen counts too, but it takes a whole lease. */
  private void checkCount(Job job, LeaseEvidence lease, @Nullable Sent sent) {
    int count = lease.delivery.count();
    int max = queue.settings().deliveriesMax();
    long unseen = count - 1 - job.count(other -> other != lease && !other.isUncounted());
    if (count < 1 || (max > 0 && count > max)) {
      add(Rule.WRONG_COUNT, lease, "is out of range");
    } else if (sent != null
        && unseen > 0
        && unseen * queue.leaseNanos() > lease.call.completedNanos() - sent.firstInvokedNanos()) {
      add(Rule.WRONG_COUNT, lease, "leaves no time for " + unseen + " unseen deliveries");
    }
  }

  /** An operator's change ends all earlier leases, and a reject prevents later ones. */
  private void checkChange(Job job, LeaseEvidence lease, QueueCall change) {
    Call call = change.call();
    // A repeated commit gets the answer of the first.
    if (lease.call.completedNanos() < call.invokedNanos()
        && lease.attempts.stream()
            .anyMatch(one ->
                one.call().invokedNanos() > call.completedNanos()
                    && one.settle().action() != Action.COMMIT
                    && one.settle().result() == Result.APPLIED)) {
      add(Rule.TWO_WORKERS, lease, "is settled after an operator ended it in " + call);
    }
    if (((QueueCall.Change) change.content()).rejects()
        && call.completedNanos() < lease.call.invokedNanos()
        && !job.mayBeRedriven(call.invokedNanos(), lease.call.completedNanos())) {
      add(Rule.DELIVERED_AFTER_ACCEPT, lease, "follows an operator's reject in " + call);
    }
  }

  private void checkPair(Job job, LeaseEvidence first, LeaseEvidence next) {
    boolean isOrdered = first.precedes(next);
    if (isOrdered && next.precedes(first)) {
      add(Rule.TWO_WORKERS, next, "overlaps", first);
      return;
    }
    if (job.mayBeRedriven(
        Math.min(first.newestUntilNanos, next.newestUntilNanos),
        Math.max(first.call.completedNanos(), next.call.completedNanos()))) {
      return;
    }
    if (isOrdered && first.outputs > 0) {
      add(Rule.TORN_ACCEPT, next, "follows the committed output of", first);
    } else if ((isOrdered && (first.did(Action.ACCEPT) || first.did(Action.REJECT)))
        || first.answeredNanos(Action.ACCEPT, Result.DUPLICATE) < next.call.invokedNanos()) {
      add(Rule.DELIVERED_AFTER_ACCEPT, next, "follows the accept or reject of", first);
    } else if (!mayCount(job, first, next) && (isOrdered || !mayCount(job, next, first))) {
      add(Rule.WRONG_COUNT, next, "cannot follow", first);
    } else if (!mayBeChanged(job, first, next)
        && ((next.delivery.count() > first.delivery.count()
                && isBefore(next, backNanos(first, Action.RELEASE)))
            || (isOrdered && isBefore(next, backNanos(first, Action.POSTPONE))))) {
      add(Rule.EARLY_DELIVERY, next, "is within the delay after", first);
    }
  }

  private static boolean mayBeChanged(Job job, LeaseEvidence first, LeaseEvidence next) {
    return job.mayBeChanged(first.call.invokedNanos(), next.call.completedNanos());
  }

  private static boolean mayCount(Job job, LeaseEvidence first, LeaseEvidence next) {
    return next.delivery.count()
        >= first.delivery.count()
            + (first.mayBeUncounted() || mayBeChanged(job, first, next) ? 0 : 1);
  }

  /** When a released or postponed record may come back. */
  private static long backNanos(LeaseEvidence lease, Action action) {
    return lease
        .attempts(action)
        .filter(one -> one.settle().result() == Result.APPLIED)
        .mapToLong(one ->
            one.call().invokedNanos() + TimeUnit.MILLISECONDS.toNanos(one.settle().delayMillis()))
        .max()
        .orElse(Delivery.AT_ONCE);
  }

  private boolean isBefore(LeaseEvidence lease, long dueNanos) {
    return lease.call.completedNanos()
            + TimeUnit.MILLISECONDS.toNanos(queue.settings().clockErrorMillis())
        < dueNanos;
  }

  private void checkOldestFirst(List<Job> ofKey) {
    LeaseEvidence longest = null;
    for (Job job : ofKey) {
      LeaseEvidence older = longest;
      for (LeaseEvidence lease : job.leases.values()) {
        if (older != null && lease.precedes(older)) {
          add(Rule.KEY_ORDER, lease, "overtakes", older);
        }
        if (!job.mayBeRedriven(Long.MIN_VALUE, lease.call.completedNanos())
            && (longest == null || lease.newestUntilNanos > longest.newestUntilNanos)) {
          longest = lease;
        }
      }
    }
  }

  /** This holds for redriven records too. */
  private void checkOneAtATime(List<Job> ofKey) {
    LeaseEvidence longest = null;
    for (LeaseEvidence lease :
        ofKey.stream()
            .flatMap(job -> job.leases.values().stream())
            .sorted(Comparator.comparingLong(one -> one.call.completedNanos()))
            .toList()) {
      if (longest != null
          && lease.call.completedNanos() < longest.heldUntilNanos
          && longest.call.completedNanos() < lease.heldUntilNanos) {
        add(Rule.KEY_ORDER, lease, "overlaps, with the same key,", longest);
      }
      if (longest == null || lease.heldUntilNanos > longest.heldUntilNanos) {
        longest = lease;
      }
    }
  }

  private void add(Rule rule, LeaseEvidence lease, String text) {
    findings.add(rule, queue + ": " + lease + " " + text, lease.call.id());
  }

  private void add(Rule rule, LeaseEvidence lease, String text, LeaseEvidence other) {
    findings.add(
        rule, queue + ": " + lease + " " + text + " " + other, lease.call.id(), other.call.id());
  }
}
