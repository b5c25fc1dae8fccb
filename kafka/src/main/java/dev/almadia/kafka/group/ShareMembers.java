// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import com.google.common.math.IntMath;
import dev.almadia.broker.config.FairShares;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The members of share groups that send their heartbeats to this broker. No delivery depends on
 * them, so they are not replicated. Any thread.
 *
 * <p>A group's epoch rises when a member comes, goes or gets another assignment, and each member
 * takes it at its next heartbeat. So a new assignment always has a new epoch. After a failover the
 * epoch continues above those that the members bring.
 */
final class ShareMembers {

  private static final int MEMBER_BYTES = 600;
  private static final int TOPIC_BYTES = 50;
  private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(1);

  record Member(
      String id, @Nullable String rack, String clientId, String clientHost, List<String> topics) {
    private long bytes(String group) {
      return MEMBER_BYTES
          + 2L * group.length()
          + 2L * (id.length() + clientId.length() + (rack == null ? 0 : rack.length()))
          + topics.stream().mapToLong(topic -> TOPIC_BYTES + 2L * topic.length()).sum();
    }
  }

  /** A heartbeat with the epoch that it has sent, and a hash of the assignment that it gets. */
  record Beat(Member member, int epoch, long assignment) {}

  /** A member may still send its previous epoch, because a response can be lost. */
  record Seen(
      Member member,
      String principal,
      int epoch,
      int previousEpoch,
      long assignment,
      long endNanos) {
    boolean accepts(int sentEpoch) {
      return sentEpoch >= previousEpoch && sentEpoch <= epoch;
    }
  }

  private static final class Group {
    private final Map<String, Seen> members = new TreeMap<>();
    private long bytes;
    private int epoch;

    private void raiseEpochAbove(int known) {
      epoch = IntMath.saturatedAdd(Math.max(epoch, known), 1);
    }
  }

  private final Map<String, Group> groups = new HashMap<>();
  private final LongSupplier nanoTime;
  private final FairShares jobs;
  private final FairShares shares;
  private long sweptNanos;

  /**
   * Members count in the memory of jobs. They may always have an eighth of its part of the pool,
   * because they finish jobs.
   */
  ShareMembers(LongSupplier nanoTime, FairShares jobs, long partBytes) {
    this.jobs = jobs;
    this.shares = new FairShares(partBytes / 8);
    this.nanoTime = nanoTime;
    sweptNanos = nanoTime.getAsLong();
  }

  /**
   * Adds or replaces a member, starts its session anew, and returns its epoch. Empty if it does not
   * fit.
   */
  synchronized OptionalInt put(String name, String caller, Beat beat, int sessionTimeoutMs) {
    Member member = beat.member;
    Group group = find(name);
    Seen old = group.members.get(member.id);
    long addedBytes = member.bytes(name) - (old == null ? 0 : old.member.bytes(name));
    String principal = old == null ? caller : old.principal;
    // One group leaves most of the memory to the others.
    if (group.bytes + addedBytes > shares.limit() / 4 || !shares.tryTake(principal, addedBytes)) {
      return OptionalInt.empty();
    }
    if (old == null
        || beat.epoch > old.epoch
        || beat.assignment != old.assignment
        || !member.topics.equals(old.member.topics)) {
      group.raiseEpochAbove(beat.epoch);
    }
    int previousEpoch = old != null && old.epoch == group.epoch ? old.previousEpoch : beat.epoch;
    long endNanos = nanoTime.getAsLong() + TimeUnit.MILLISECONDS.toNanos(sessionTimeoutMs);
    group.members.put(
        member.id,
        new Seen(member, principal, group.epoch, previousEpoch, beat.assignment, endNanos));
    group.bytes += addedBytes;
    jobs.add(principal, addedBytes);
    groups.put(name, group);
    return OptionalInt.of(group.epoch);
  }

  synchronized @Nullable Seen get(String name, String id) {
    return find(name).members.get(id);
  }

  synchronized List<Seen> of(String name) {
    return List.copyOf(find(name).members.values());
  }

  /** A group without members is forgotten, and has the epoch 1. */
  synchronized int epochOf(String name) {
    return Math.max(1, find(name).epoch);
  }

  synchronized void remove(String name, String id) {
    Group group = groups.get(name);
    Seen seen = group == null ? null : group.members.remove(id);
    if (group != null && seen != null) {
      long bytes = seen.member.bytes(name);
      group.bytes -= bytes;
      shares.release(seen.principal, bytes);
      jobs.release(seen.principal, bytes);
      group.raiseEpochAbove(0);
      if (group.members.isEmpty()) {
        groups.remove(name);
      }
    }
  }

  synchronized FairShares.Usage usage() {
    sweep();
    return shares.usage();
  }

  private Group find(String name) {
    sweep();
    return Objects.requireNonNullElseGet(groups.get(name), Group::new);
  }

  /** Removes the silent members of all groups, at most once a second. */
  private void sweep() {
    long nowNanos = nanoTime.getAsLong();
    if (nowNanos - sweptNanos >= SWEEP_NANOS) {
      sweptNanos = nowNanos;
      for (var group : new HashMap<>(groups).entrySet()) {
        for (Seen seen : List.copyOf(group.getValue().members.values())) {
          if (seen.endNanos - nowNanos < 0) {
            remove(group.getKey(), seen.member.id);
          }
        }
      }
    }
  }
}
