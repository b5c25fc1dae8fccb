// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.AssignmentId;
import dev.almadia.history.Commit;
import dev.almadia.history.Outcome;
import dev.almadia.history.Ownership;
import dev.almadia.history.check.GroupEvidence.Told;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that commits are accepted from one member at a time, are never lost, and never exceed what
 * was requested.
 *
 * <p>A reported offset must cover all offsets reported before the request. It must also cover all
 * offsets ever reported to earlier owners, because their commits are refused once the next
 * assignment begins. A reset in between lifts both requirements.
 */
final class GroupCommits implements Checker {
  @Override
  public void check(Evidence evidence, Findings findings) {
    for (GroupEvidence group : evidence.groups()) {
      oneOwner(group, findings);
      endsWithReset(group, findings);
      SortedMap<Long, List<Told>> byReset = new TreeMap<>();
      for (Told told : group.told) {
        long resetNanos = group.lastResetNanos(told.call().completedNanos());
        byReset.computeIfAbsent(resetNanos, _ -> new ArrayList<>()).add(told);
      }
      byReset.forEach((resetNanos, answers) -> {
        List<Told> known =
            group.told.stream().filter(told -> told.sinceNanos() > resetNanos).toList();
        coversWhatWasTold(group, known, answers, findings);
        coversEarlierTenures(group, known, answers, findings);
      });
      if (!group.isAtMostOnce()) {
        isFounded(group, findings);
      }
    }
  }

  /** Once a member was told that it owns a partition, no earlier owner may commit. */
  private static void oneOwner(GroupEvidence group, Findings findings) {
    List<Ownership> told = new ArrayList<>(group.ownerships);
    told.sort(Comparator.comparingLong(ownership -> ownership.call().completedNanos()));
    int taken = 0;
    @Nullable Ownership latest = null;
    for (Commit commit : group.commits) {
      while (taken < told.size()
          && told.get(taken).call().completedNanos() < commit.call().invokedNanos()) {
        Ownership next = told.get(taken++);
        latest = latest == null || latest.tenure().compareTo(next.tenure()) < 0 ? next : latest;
      }
      if (latest != null
          && commit.succeeded()
          && commit.tenure().isOwned()
          && commit.tenure().compareTo(latest.tenure()) < 0) {
        String text = group + ": committed " + commit.offset() + " for " + commit.tenure();
        String later = " (" + commit.call() + "), after " + latest.tenure() + " was told to ";
        findings.add(
            Rule.TWO_OWNERS, text + later + latest.call(), commit.id(), latest.call().id());
      }
    }
  }

  /** A reset takes the partition from whoever has it: his commits are of another place. */
  private static void endsWithReset(GroupEvidence group, Findings findings) {
    Map<AssignmentId, Ownership> byTenure = new HashMap<>();
    group.ownerships.forEach(ownership -> byTenure.put(ownership.tenure(), ownership));
    for (Commit reset : group.resets) {
      for (Commit commit : group.commits) {
        Ownership its = byTenure.get(commit.tenure());
        if (its != null
            && reset.succeeded()
            && commit.succeeded()
            && its.call().precedes(reset.call())
            && reset.call().precedes(commit.call())) {
          String text = group + ": committed " + commit.offset() + " for " + commit.tenure();
          String later = " (" + commit.call() + "), though the offset was reset by ";
          findings.add(Rule.TWO_OWNERS, text + later + reset.call(), commit.id(), reset.id());
        }
      }
    }
  }

  private static void coversWhatWasTold(
      GroupEvidence group, List<Told> known, List<Told> answers, Findings findings) {
    Frontier before = new Frontier();
    known.forEach(told -> before.add(told.offset(), told.call()));
    for (Told told : sorted(answers, Comparator.comparingLong(Told::sinceNanos))) {
      Frontier.Fact highest = before.before(told.sinceNanos());
      if (highest != null && highest.offset() > told.offset()) {
        lost(group, told, highest, findings);
      }
    }
  }

  private static void coversEarlierTenures(
      GroupEvidence group, List<Told> known, List<Told> answers, Findings findings) {
    List<Told> facts = sorted(known, Comparator.comparing(Told::tenure));
    int taken = 0;
    Frontier.@Nullable Fact highest = null;
    for (Told told : sorted(answers, Comparator.comparing(Told::tenure))) {
      AssignmentId tenure = told.tenure();
      while (taken < facts.size() && facts.get(taken).tenure().compareTo(tenure) < 0) {
        Told fact = facts.get(taken++);
        if (fact.tenure().isOwned() && (highest == null || fact.offset() > highest.offset())) {
          highest = new Frontier.Fact(fact.offset(), fact.call());
        }
      }
      if (highest != null && highest.offset() > told.offset()) {
        lost(group, told, highest, findings);
      }
    }
  }

  private static List<Told> sorted(List<Told> told, Comparator<Told> order) {
    return told.stream().sorted(order).toList();
  }

  private static void lost(
      GroupEvidence group, Told told, Frontier.Fact before, Findings findings) {
    String what = told.offset() == Commit.NONE ? "nothing" : String.valueOf(told.offset());
    String text = group + ": " + what + " is committed (" + told.tenure() + ", " + told.call();
    String known = "); " + before.offset() + " was, as told to " + before.call();
    findings.add(Rule.LOST_COMMIT, text + known, told.call().id(), before.call().id());
  }

  /** A new group begins somewhere; from there on only its members and resets bring it forward. */
  private static void isFounded(GroupEvidence group, Findings findings) {
    if (group.ownerships.isEmpty()) {
      return;
    }
    List<Commit> asked = new ArrayList<>(group.commits);
    asked.addAll(group.resets);
    asked.sort(Comparator.comparingLong(commit -> commit.call().invokedNanos()));
    long highest = group.byTenure().get(0).startOffset();
    int taken = 0;
    for (Told told :
        sorted(group.told, Comparator.comparingLong(one -> one.call().completedNanos()))) {
      while (taken < asked.size()
          && asked.get(taken).call().invokedNanos() <= told.call().completedNanos()) {
        highest = Math.max(highest, highestOf(asked.get(taken++)));
      }
      if (told.offset() > highest) {
        String text = group + ": " + told.offset() + " is committed (" + told.tenure() + ", ";
        String known = told.call() + "); nobody had asked for more than " + highest;
        findings.add(Rule.UNFOUNDED_COMMIT, text + known, told.call().id());
      }
    }
  }

  private static long highestOf(Commit asked) {
    if (asked.offset() != Commit.NONE) {
      return asked.offset();
    }
    return asked.outcome() == Outcome.APPLIED ? asked.committedOffset() : Long.MAX_VALUE;
  }
}
