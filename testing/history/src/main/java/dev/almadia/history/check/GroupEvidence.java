// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.AssignmentId;
import dev.almadia.history.Call;
import dev.almadia.history.Commit;
import dev.almadia.history.Outcome;
import dev.almadia.history.Ownership;
import dev.almadia.history.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** All operations of one group on one partition. Filled by {@link Evidence}, then read-only. */
final class GroupEvidence {
  record Key(String group, PartitionId partition) implements Comparable<Key> {
    private static final Comparator<Key> ORDER =
        Comparator.comparing(Key::group).thenComparing(Key::partition);

    @Override
    public int compareTo(Key other) {
      return ORDER.compare(this, other);
    }
  }

  /**
   * Somebody was told what is committed.
   *
   * @param offset that was committed; {@link Commit#NONE} if nothing was
   * @param tenure whose answer it was; nobody's for a question
   * @param sinceNanos the answer is no older than that
   */
  record Told(long offset, AssignmentId tenure, long sinceNanos, Call call) {}

  final String group;
  final PartitionEvidence partition;

  /** In the order of invocation. */
  final List<Ownership> ownerships = new ArrayList<>();

  /** Every answer that tells what is committed, in the order of invocation. */
  final List<Told> told = new ArrayList<>();

  /** Commits that were not refused, in the order of invocation. */
  final List<Commit> commits = new ArrayList<>();

  /** Resets that were not refused, in the order of invocation. */
  final List<Commit> resets = new ArrayList<>();

  GroupEvidence(String group, PartitionEvidence partition) {
    this.group = group;
    this.partition = partition;
  }

  void add(Ownership ownership) {
    if (ownership.succeeded()) {
      ownerships.add(ownership);
      told.add(
          new Told(
              ownership.startOffset(),
              ownership.tenure(),
              ownership.joinedNanos(),
              ownership.call()));
    }
  }

  void add(Commit commit) {
    if (commit.refused()) {
      return;
    }
    switch (commit.kind()) {
      case COMMIT -> commits.add(commit);
      case RESET -> resets.add(commit);
      case READ -> {}
    }
    if (commit.succeeded() && commit.kind() != Commit.Kind.RESET) {
      long sinceNanos = commit.call().invokedNanos();
      told.add(new Told(commit.committedOffset(), commit.tenure(), sinceNanos, commit.call()));
    }
  }

  /** Whether records may be passed over that no member had done. */
  boolean isAtMostOnce() {
    return !ownerships.isEmpty() && ownerships.get(0).terms().atMostOnce();
  }

  /** Whether somebody who had not got the records set the offset. */
  boolean wasMoved() {
    return !resets.isEmpty() || commits.stream().anyMatch(commit -> !commit.tenure().isOwned());
  }

  List<Ownership> byTenure() {
    return ownerships.stream().sorted(Comparator.comparing(Ownership::tenure)).toList();
  }

  /** When the last reset ended that was begun before a moment; 0 if there was none. */
  long lastResetNanos(long beforeNanos) {
    long lastNanos = 0;
    for (Commit reset : resets) {
      if (reset.call().invokedNanos() <= beforeNanos) {
        // Without an answer it may take effect at any time.
        boolean isDone = reset.call().completed() && reset.outcome() == Outcome.APPLIED;
        lastNanos = Math.max(lastNanos, isDone ? reset.call().completedNanos() : Long.MAX_VALUE);
      }
    }
    return lastNanos;
  }

  /** "group readers at orders/3 (topic id 17)", for people. */
  @Override
  public String toString() {
    return "group " + group + " at " + partition.id;
  }
}
