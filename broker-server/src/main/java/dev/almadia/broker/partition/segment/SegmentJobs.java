// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.retention.GroupHolds;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.CompactPartitionResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Looks at all local partitions every second, and starts the work on their segments. The next
 * leader needs none of this state. Public methods may be called on any thread.
 */
public final class SegmentJobs {
  private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

  final SegmentWork work;
  final SegmentBuilds builds;
  final GroupHolds holds;

  /** For the leaders' rolls, key indexes and merges. */
  final SegmentWork.Turns writes;

  final SegmentWork.Turns passes;
  private final BrokerContext broker;
  private final SegmentCopies copies;
  private final Map<Long, LedPartition> led = new TreeMap<>();
  private long loggedBytes;
  private long turnNanos;
  private double journalLoad;

  // Written by the thread of the segments, read by a scrape.
  private volatile long lateMs;

  public SegmentJobs(SegmentWork work, GroupHolds holds) {
    this.work = work;
    this.broker = work.broker;
    this.holds = holds;
    this.builds = new SegmentBuilds(work);
    this.copies = new SegmentCopies(work, builds);
    this.writes = work.new Turns(1);
    this.passes = work.new Turns(1);
    Metric.COMPACTION_LATE_TIME.read(broker.meters(), this, jobs -> jobs.lateMs / 1e3);
    for (Metric counted :
        List.of(Metric.SEGMENT_FAILURES, Metric.COMPACTION_PASSES, Metric.COMPACTION_RECORDS)) {
      var unused = counted.counter(broker.meters());
    }
  }

  /** Begins to take turns, until the broker ends. */
  public void start() {
    work.after(
        TURN_NANOS,
        () -> {
          start();
          turn();
        });
  }

  public SegmentCopies copies() {
    return copies;
  }

  /** Compacts a partition that this broker leads, up to a confirmed view's end. */
  public CompletableFuture<CompactPartitionResponse> compact(GroupView view) {
    return work.start(() -> of(view).compact(work.partitions.get(view.groupId()).stableEnd(view)));
  }

  /** What writers append, as a multiple of the rate of the segments; 0 if that has no limit. */
  double journalLoad() {
    return journalLoad;
  }

  private LedPartition of(GroupView view) {
    LedPartition known = led.get(view.groupId());
    if (known != null && known.term >= view.term()) {
      return known;
    }
    if (known != null) {
      known.close();
    }
    LedPartition fresh = new LedPartition(this, work.partitions.get(view.groupId()), view.term());
    led.put(view.groupId(), fresh);
    return fresh;
  }

  private void turn() {
    MetadataImage image = broker.image();
    if (broker.isStopping() || !Features.isUsed(Feature.SEGMENTS, image)) {
      return;
    }
    Set<Long> ended = new TreeSet<>(led.keySet());
    List<Partition> listing = new ArrayList<>();
    long bytes = 0;
    long latestMs = 0;
    for (GroupView view : broker.raft().views()) {
      MetadataImage.PartitionOfTopic placed = image.partitionOf(view.groupId());
      if (placed == null || !work.partitions.isOpen(view.groupId())) {
        continue;
      }
      Partition partition = work.partitions.get(view.groupId());
      bytes += partition.loggedBytes();
      if (!partition.segments().list().isEmpty()) {
        listing.add(partition);
      }
      if (view.role() == Role.LEADER && view.confirmed()) {
        ended.remove(view.groupId());
        latestMs = Math.max(latestMs, of(view).turn(view, placed));
      }
    }
    ended.stream().map(led::remove).filter(Objects::nonNull).forEach(LedPartition::close);
    lateMs = latestMs;
    measureJournal(bytes);
    copies.turn(listing);
  }

  private void measureJournal(long bytes) {
    long rate = work.allowance.bytesPerSecond();
    long nowNanos = broker.nanoTime();
    journalLoad =
        rate == 0 ? 0 : (bytes - loggedBytes) * 1e9 / Math.max(1, nowNanos - turnNanos) / rate;
    loggedBytes = bytes;
    turnNanos = nowNanos;
  }
}
