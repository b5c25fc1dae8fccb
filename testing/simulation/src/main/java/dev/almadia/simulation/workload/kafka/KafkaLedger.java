// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.CommittedOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Checks the responses that the members of one Kafka group get against each other. */
final class KafkaLedger {
  /** A commit of one offset. Its number is its note, so a read tells which commit it saw. */
  static final class Commit {
    private final int number;
    private final KafkaGroupRequest request;
    private final long sentNanos;

    /** Whether a client already knew of a later generation, or of the sender's successor. */
    private final boolean isStale;

    private long ackedNanos = Long.MAX_VALUE;
    private boolean isRefused;

    private Commit(int number, KafkaGroupRequest request, long sentNanos, boolean isStale) {
      this.number = number;
      this.request = request;
      this.sentNanos = sentNanos;
      this.isStale = isStale;
    }

    private KafkaOffset offset() {
      return request.getCommit().getOffsets(0);
    }

    /** Whether it must have been applied after the other one. */
    private boolean follows(Commit other) {
      return sentNanos > other.ackedNanos
          || request.getGeneration() > other.request.getGeneration();
    }

    @Override
    public String toString() {
      return "commit "
          + number
          + " by "
          + request.getSender().getMemberId()
          + " in generation "
          + request.getGeneration();
    }
  }

  private final ClientWorld world;
  private final String group;
  private final List<Commit> commits = new ArrayList<>();
  private final SortedMap<Integer, String> planByGeneration = new TreeMap<>();
  private final SortedSet<String> replacedIds = new TreeSet<>();
  private int newestGeneration;

  KafkaLedger(ClientWorld world, String group) {
    this.world = world;
    this.group = group;
  }

  String group() {
    return group;
  }

  /** A join succeeded. A restarted static member has thereby replaced its former ids. */
  void joined(int generation, Collection<String> formerIds) {
    newestGeneration = Math.max(newestGeneration, generation);
    replacedIds.addAll(formerIds);
  }

  /** A member got its part of a leader's assignment, which has this unique name. */
  void assigned(int generation, String plan) {
    String first = planByGeneration.computeIfAbsent(generation, _ -> plan);
    check(
        !plan.isEmpty() && first.equals(plan),
        "a generation has one assignment",
        "generation " + generation + " has '" + first + "' and '" + plan + "'");
  }

  /** The note for the next commit. */
  String nextNote() {
    return String.valueOf(commits.size());
  }

  Commit sent(KafkaGroupRequest request) {
    boolean isStale =
        request.getGeneration() < newestGeneration
            || replacedIds.contains(request.getSender().getMemberId());
    Commit commit = new Commit(commits.size(), request, world.nowNanos(), isStale);
    commits.add(commit);
    return commit;
  }

  void answered(Commit commit, GroupCode error) {
    if (error == GroupCode.NONE) {
      commit.ackedNanos = world.nowNanos();
      check(!commit.isStale, "a former Kafka member commits nothing", commit + " was accepted");
    }
    commit.isRefused = error != GroupCode.NONE && error != GroupCode.NOT_COORDINATOR;
  }

  /** Checks the offsets of all topics, from an OffsetFetch that began at this time. */
  void fetched(GroupRecord found, long sentNanos) {
    for (KnownTopic topic : world.topics().open()) {
      CommittedOffset.Builder offset = CommittedOffset.newBuilder();
      for (PartitionRecord partition : found.getPartitionsList()) {
        if (partition.getSource().getTopicId() == topic.topicId()) {
          offset.setOffset(partition.getCommittedOffset()).setNote(partition.getNote());
        }
      }
      read(topic, offset.build(), sentNanos);
    }
  }

  /** Checks the offset of a topic's first partition, from a read that began at this time. */
  void read(KnownTopic topic, CommittedOffset found, long sentNanos) {
    Commit seen = found.hasOffset() ? commits.get(Integer.parseInt(found.getNote())) : null;
    if (seen != null) {
      check(
          !seen.isRefused && seen.offset().getOffset() == found.getOffset(),
          "only accepted Kafka commits count",
          "offset " + found.getOffset() + " of " + seen);
    }
    for (Commit commit : commits) {
      if (commit.offset().getTopicId() == topic.topicId()
          && commit.ackedNanos < sentNanos
          && (seen == null || commit.follows(seen))) {
        check(
            false,
            "a Kafka commit is kept",
            topic + " has " + (seen == null ? "no offset" : seen) + " after " + commit);
      }
    }
  }

  void check(boolean holds, String rule, String text) {
    if (!holds) {
      world.responseChecks().broken("G8", rule, "group '" + group + "': " + text);
    }
  }
}
