// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.segment.JournalLoad;
import dev.almadia.broker.partition.core.segment.RollRules;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.RollingGroups;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds this broker's busy replicas, and keeps their open segments up to date within the broker's
 * bounds. It tells the store which logs are about to be rolled. Thread of the segments only.
 */
final class OpenSegments {
  private final SegmentWork work;
  private final JournalLoad journal;
  private final Map<Long, OpenReplica> replicas = new TreeMap<>();
  private final AtomicBoolean isDrainDue = new AtomicBoolean();
  private boolean isCatchingUp;

  // Written by the thread of the segments, read by a scrape.
  private volatile int count;
  private volatile long bytes;

  OpenSegments(SegmentWork work, JournalLoad journal) {
    this.work = work;
    this.journal = journal;
    Metric.OPEN_SEGMENTS.read(work.broker.meters(), this, open -> open.count);
    Metric.OPEN_SEGMENT_BYTES.read(work.broker.meters(), this, open -> open.bytes);
    work.partitions.segments().applied().onFilling(this::drainSoon);
  }

  /** Null unless the replica is busy. */
  @Nullable OpenReplica of(Partition partition) {
    OpenReplica replica = replicas.get(partition.raftGroupId());
    return replica != null && replica.partition.equals(partition) ? replica : null;
  }

  /** Whether a leader should roll the partition's open segment. */
  boolean isDue(Partition partition) {
    OpenReplica replica = of(partition);
    RollRules rules = rulesOf(partition.raftGroupId());
    return replica != null && rules != null && replica.isDue(rules, !journal.isBusy());
  }

  private @Nullable RollRules rulesOf(long raftGroupId) {
    MetadataImage.PartitionOfTopic placed = work.broker.image().partitionOf(raftGroupId);
    return placed == null ? null : new RollRules(placed.topic().config(), work.limits);
  }

  /** Called about every second. Returns the Raft groups whose open segments are due. */
  List<Long> turn(List<GroupView> visited) {
    visited.forEach(view -> addIfGrown(view.groupId()));
    List<Long> due = visit(replicas.values());
    afterDrain();
    return due;
  }

  /** Opens and discards the segments of some replicas, and returns the groups that are due. */
  private List<Long> visit(Collection<OpenReplica> visited) {
    // Open segments are a second copy, so they go first when the disk fills.
    long roomBytes = work.room(false) - 2 * work.limits.bytes();
    int spare = work.allowance.openSegments() - count();
    List<Long> due = new ArrayList<>();
    for (OpenReplica replica : visited) {
      GroupView view = replica.view();
      RollRules rules = rulesOf(replica.partition.raftGroupId());
      int before = replica.count();
      if (view == null || rules == null || roomBytes < 0) {
        replica.forget();
      } else {
        replica.turn(view, rules, spare > 0 && roomBytes > 2 * work.limits.bytes());
        drain(replica);
        if (replica.isDue(rules, !journal.isBusy())) {
          due.add(view.groupId());
        }
      }
      spare -= replica.count() - before;
    }
    replicas.values().removeIf(OpenReplica::isIdle);
    count = count();
    bytes = replicas.values().stream().mapToLong(OpenReplica::fileBytes).sum();
    return due;
  }

  private int count() {
    return replicas.values().stream().mapToInt(OpenReplica::count).sum();
  }

  /** Measuring a log takes a read, so a trickle is told by the pace of its growth alone. */
  private void addIfGrown(long raftGroupId) {
    Partition partition = work.partitions.get(raftGroupId);
    if (replicas.containsKey(raftGroupId)
        || partition.unjudgedBytes() < RollRules.measuredBytes(work.limits)) {
      return;
    }
    GroupView view = partition.view();
    RollRules rules = rulesOf(raftGroupId);
    if (view == null || rules == null) {
      return;
    }
    if (rules.allowsOpenSegment()
        && rules.isBusy(partition.unjudgedBytes(), partition.unjudgedMs())) {
      replicas.put(raftGroupId, new OpenReplica(work, partition, view.selfId()));
    } else {
      partition.setJudged(partition.loggedBytes());
    }
  }

  /** Any thread. */
  private void drainSoon() {
    if (!isDrainDue.getAndSet(true)) {
      watch(work.start(this::drainAll));
    }
  }

  private CompletableFuture<Ok> drainAll() {
    isDrainDue.set(false);
    List<Long> announced = work.partitions.segments().applied().takeAnnounced();
    if (!announced.isEmpty() && Features.reachesFloor(work.broker.image())) {
      announced.forEach(this::addIfGrown);
      var _ = visit(announced.stream().map(replicas::get).filter(Objects::nonNull).toList());
    }
    replicas.values().forEach(this::drain);
    afterDrain();
    return CompletableFuture.completedFuture(Ok.OK);
  }

  private void drain(OpenReplica replica) {
    if (journal.pauses(replica.waits())) {
      replica.fallBehind();
    } else {
      replica.drain();
    }
  }

  private void afterDrain() {
    tellStore();
    if (!isCatchingUp && nextBehind() != null) {
      isCatchingUp = true;
      watch(
          work.paced(this::catchUp).whenComplete(Cleanup.of((ok, thrown) -> isCatchingUp = false)));
    }
  }

  /** A replica handles the failures that it expects, so these are defects or failed syncs. */
  private void watch(CompletableFuture<Ok> task) {
    Async.whenDone(
        task,
        (ok, thrown) -> {
          if (thrown != null) {
            Throwable _ = work.causeOf(thrown);
          }
        });
  }

  /** One replica catches up at a time, because each that has done so needs no more reads. */
  private long catchUp() {
    OpenReplica replica = nextBehind();
    return replica == null ? 0 : replica.catchUp();
  }

  /** The nearest to its end goes first, or one that never catches up would hold up all others. */
  private @Nullable OpenReplica nextBehind() {
    long nowNanos = work.broker.nanoTime();
    return replicas.values().stream()
        .filter(OpenReplica::isBehind)
        .filter(replica -> journal.letsCatchUp(replica.waits(), replica.nanosBehind(nowNanos)))
        .min(Comparator.comparingLong(OpenReplica::offsetsBehind))
        .orElse(null);
  }

  /**
   * The small payloads of a replica that is behind go into RocksDB. Its catching up then reads them
   * from memory or in a row, and not scattered from the journal.
   */
  private void tellStore() {
    work.partitions.setRolling(
        new RollingGroups(groups(OpenReplica::isRolling), groups(OpenReplica::isCaughtUp)));
  }

  private Set<Long> groups(Predicate<OpenReplica> isIncluded) {
    return replicas.values().stream()
        .filter(isIncluded)
        .map(replica -> replica.partition.raftGroupId())
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Deletes all open segments, after the thread of the segments has ended. */
  void close() {
    replicas.values().forEach(OpenReplica::discard);
    replicas.clear();
  }
}
