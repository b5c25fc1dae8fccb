// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.OutputLedger.Account;
import dev.almadia.client.OutputLedger.Run;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The failed records of an {@link OutputLedger}. Thread-safe; it calls nothing under its lock.
 *
 * <p>A failed record <i>blocks</i> commits and accepts, unless the program has waited for it. It is
 * <i>unseen</i> until the program waits for it, attaches a callback for failures, or gets the
 * failure from {@code flush} or {@code close}.
 *
 * <p>Beyond {@link #GROUPS_MAX}, the oldest groups merge into one. That group counts for every
 * producer and job in its range of runs, so it can block too much, but never too little.
 */
final class FailedRecords {
  static final int GROUPS_MAX = 1_000;

  /** Records of one run that have failed with one error. */
  final class Group {
    private final Run run;
    private final AlmadiaException error;

    /** The range of runs. It is wider than one run only in the group that others merge into. */
    private long firstRun;

    private long lastRun;
    private long blocking;
    private long unseen;
    private boolean wasRaised;
    private Group mergedInto = this;

    private Group(Run run, AlmadiaException error) {
      this.run = run;
      this.error = error;
      this.firstRun = run.number;
      this.lastRun = run.number;
    }

    /** Corrects the counts, because the program has looked at one of the records. */
    void adjust(int blockingChange, int unseenChange) {
      synchronized (FailedRecords.this) {
        mergedInto.blocking += blockingChange;
        if (!wasRaised) {
          mergedInto.unseen = Math.max(0, mergedInto.unseen + unseenChange);
        }
      }
    }
  }

  /** The oldest first. */
  private final Deque<Group> groups = new ArrayDeque<>();

  /** The group that the oldest ones merge into; null until there are too many. */
  private @Nullable Group merged;

  /** Counts a failed record, and returns its group. */
  synchronized Group add(Run run, AlmadiaException error, boolean isBlocking, boolean isUnseen) {
    Group group = groups.peekLast();
    if (group == null || group.run != run || !group.error.equals(error) || group.wasRaised) {
      if (groups.size() == GROUPS_MAX) {
        merge(groups.removeFirst());
      }
      group = new Group(run, error);
      groups.addLast(group);
    }
    group.adjust(isBlocking ? 1 : 0, isUnseen ? 1 : 0);
    return group;
  }

  private void merge(Group oldest) {
    Group into = merged == null ? new Group(oldest.run, oldest.error) : merged;
    merged = into;
    oldest.mergedInto = into;
    if (oldest.blocking > 0) {
      into.firstRun = Math.min(into.firstRun, oldest.firstRun);
      into.lastRun = Math.max(into.lastRun, oldest.lastRun);
      into.blocking += oldest.blocking;
      into.unseen += oldest.unseen;
    }
  }

  private List<Group> all() {
    List<Group> all = new ArrayList<>(groups);
    if (merged != null) {
      all.add(merged);
    }
    return all;
  }

  /**
   * Returns a failure between two marks that blocks a commit, or the accept of a job; null if there
   * is none. The job's own failures count as seen afterwards, because the job runs again.
   */
  @SuppressWarnings("ReferenceEquality")
  synchronized @Nullable AlmadiaException blocking(long from, long to, @Nullable Object job) {
    Group first = null;
    for (Group group : all()) {
      boolean isBetween = group.lastRun > from && group.firstRun <= to;
      if (group.blocking > 0 && isBetween && (group == merged || group.run.concerns(job))) {
        first = first == null ? group : first;
        if (job != null && group.run.job == job && group != merged) {
          markRaised(group);
        }
      }
    }
    return first == null
        ? null
        : first.error.withPrefix(
            "the work does not count, because " + nameOf(first) + " has failed: ");
  }

  /** Whether a failure after the mark blocks commits, and its sender passes the test. */
  synchronized boolean hasBlocking(long from, Predicate<@Nullable Object> isMeant) {
    return all().stream()
        .filter(group -> group.blocking > 0 && group.lastRun > from)
        .anyMatch(group -> isMeant.test(group == merged ? null : group.run.job));
  }

  private static String nameOf(Group group) {
    String topic = group.run.account.topic;
    return topic == null ? "a transaction" : "a record for topic '" + topic + "'";
  }

  /** Counts the failures between two marks as seen, if their sender passes the test. */
  synchronized void markRaised(long from, long to, Predicate<@Nullable Object> isMeant) {
    for (Group group : groups) {
      if (group.run.number > from && group.run.number <= to && isMeant.test(group.run.job)) {
        markRaised(group);
      }
    }
  }

  /** Describes the unseen failures of one producer, or of all if it is null; null if none. */
  synchronized @Nullable AlmadiaException unseen(@Nullable Account producer) {
    List<Group> found = unseenGroups(producer);
    if (found.isEmpty()) {
      return null;
    }
    long count = found.stream().mapToLong(group -> group.unseen).sum();
    Group first = found.get(0);
    return first.error.withPrefix(
        count == 1
            ? nameOf(first) + " has failed: "
            : count + " records have failed, such as " + nameOf(first) + ": ");
  }

  /** Throws what {@link #unseen} describes. Those failures are seen afterwards. */
  synchronized void raiseUnseen(@Nullable Account producer) {
    AlmadiaException failure = unseen(producer);
    if (failure != null) {
      unseenGroups(producer).forEach(this::markRaised);
      throw failure;
    }
  }

  private List<Group> unseenGroups(@Nullable Account producer) {
    return all().stream()
        .filter(group -> group.unseen > 0)
        .filter(group -> producer == null || group == merged || group.run.account == producer)
        .toList();
  }

  private void markRaised(Group group) {
    group.unseen = 0;
    group.wasRaised = true;
  }
}
