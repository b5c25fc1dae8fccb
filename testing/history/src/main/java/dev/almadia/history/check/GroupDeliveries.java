// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.FinalRead;
import dev.almadia.history.Ownership;
import dev.almadia.history.Read;
import dev.almadia.history.Seen;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks at-least-once and at-most-once delivery to a group. Partitions whose offsets were set
 * externally are skipped.
 */
final class GroupDeliveries implements Checker {
  @Override
  public void check(Evidence evidence, Findings findings) {
    for (GroupEvidence group : evidence.groups()) {
      if (group.ownerships.isEmpty() || group.wasMoved()) {
        continue;
      }
      Map<Long, List<Read>> readsBySession = new HashMap<>();
      group.ownerships.forEach(
          ownership -> readsBySession.put(ownership.call().session(), new ArrayList<>()));
      for (Read read : group.partition.reads) {
        List<Read> its = readsBySession.get(read.call().session());
        if (its != null && !read.answer().records().isEmpty()) {
          its.add(read);
        }
      }
      if (group.isAtMostOnce()) {
        atMostOnce(group, readsBySession, findings);
      } else {
        atLeastOnce(group, readsBySession, findings);
      }
    }
  }

  private static void atMostOnce(
      GroupEvidence group, Map<Long, List<Read>> readsBySession, Findings findings) {
    @Nullable Read furthest = null;
    for (Ownership ownership : group.byTenure()) {
      List<Read> reads = readsBySession.getOrDefault(ownership.call().session(), List.of());
      for (Read read : reads) {
        long offset = read.answer().records().get(0).offset();
        if (furthest != null && offset < furthest.answer().nextOffset()) {
          String text = group + ": " + offset + " came to " + read.call() + "; records up to ";
          String before = furthest.answer().nextOffset() + " had come to " + furthest.call();
          findings.add(Rule.DELIVERED_AGAIN, text + before, read.id(), furthest.id());
          return;
        }
        furthest = read;
      }
    }
  }

  /** Records that retention has removed are not in the final read. */
  private static void atLeastOnce(
      GroupEvidence group, Map<Long, List<Read>> readsBySession, Findings findings) {
    FinalRead last = group.partition.last();
    if (last == null) {
      return;
    }
    Set<Long> delivered = new HashSet<>();
    readsBySession
        .values()
        .forEach(reads ->
            reads.forEach(
                read -> read.answer().records().forEach(seen -> delivered.add(seen.offset()))));
    GroupEvidence.Told furthest = group.told.get(0);
    for (GroupEvidence.Told told : group.told) {
      furthest = told.offset() > furthest.offset() ? told : furthest;
    }
    Ownership first = group.byTenure().get(0);
    long start = first.terms().fromStart() ? 0 : first.startOffset();
    for (Seen seen : last.records()) {
      if (seen.offset() >= start
          && seen.offset() < furthest.offset()
          && !delivered.contains(seen.offset())) {
        String text = group + ": offset " + seen.offset() + " came to no member; committed is ";
        findings.add(
            Rule.LEFT_OUT,
            text + furthest.offset() + " (" + furthest.call() + ")",
            furthest.call().id(),
            last.id());
        return;
      }
    }
  }
}
