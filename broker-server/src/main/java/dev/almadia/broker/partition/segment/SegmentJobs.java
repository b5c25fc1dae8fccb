// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.retention.GroupHolds;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReplicaSweep;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.CompactPartitionResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Looks at the partitions of a {@link ReplicaSweep} every second, and starts the work on their
 * segments. The next leader needs none of this state. Public methods may be called on any thread.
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
  private final ReplicaSweep sweep;

  /** The partitions that had work to do in the last turn. */
  private Set<Long> unfinished = new TreeSet<>();

  /** The logged bytes of the last turn's partitions. */
  private Map<Long, Long> loggedBytes = Map.of();

  private long revision;
  private long turnNanos;
  private double journalLoad;

  // Written by the thread of the segments, read by a scrape.
  private volatile long lateMs;
  private volatile long uploadLateMs;

  public SegmentJobs(SegmentWork work, GroupHolds holds) {
    this.work = work;
    this.broker = work.broker;
    this.holds = holds;
    this.sweep = new ReplicaSweep(broker.raft());
    this.builds = new SegmentBuilds(work);
    this.copies = new SegmentCopies(work, builds);
    this.writes = work.new Turns(1);
    this.passes = work.new Turns(1);
    Metric.COMPACTION_LATE_TIME.read(broker.meters(), this, jobs -> jobs.lateMs / 1e3);
    Metric.UPLOAD_LATE_TIME.read(broker.meters(), this, jobs -> jobs.uploadLateMs / 1e3);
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
    return work.start(
        () -> {
          unfinished.add(view.groupId());
          return of(view).compact(work.partitions.get(view.groupId()).stableEnd(view));
        });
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
    closeEnded(image);
    List<Partition> listing = new ArrayList<>();
    Map<Long, Long> logged = new HashMap<>();
    List<GroupView> views = sweep.next(unfinished);
    unfinished = new TreeSet<>();
    long latestMs = 0;
    long latestUploadMs = 0;
    for (GroupView view : views) {
      MetadataImage.PartitionOfTopic placed = image.partitionOf(view.groupId());
      if (placed == null || !work.partitions.isOpen(view.groupId())) {
        continue;
      }
      Partition partition = work.partitions.get(view.groupId());
      logged.put(view.groupId(), partition.loggedBytes());
      if (!partition.segments().list().isEmpty()) {
        listing.add(partition);
      }
      if (view.leads()) {
        LedPartition leading = of(view);
        SegmentReport progress = leading.turn(view, placed);
        latestMs = Math.max(latestMs, progress.getLateMs());
        latestUploadMs = Math.max(latestUploadMs, progress.getUploadLateMs());
        if (leading.hasWork()) {
          unfinished.add(view.groupId());
        }
      } else {
        close(view.groupId());
      }
    }
    lateMs = latestMs;
    uploadLateMs = latestUploadMs;
    measureJournal(logged);
    unfinished.addAll(copies.turn(listing));
  }

  /** A sweep does not show replicas that are gone. */
  private void closeEnded(MetadataImage image) {
    List.copyOf(image.revision() == revision ? unfinished : led.keySet()).stream()
        .filter(
            raftGroupId ->
                !work.partitions.isOpen(raftGroupId) || broker.raft().view(raftGroupId) == null)
        .forEach(this::close);
    revision = image.revision();
  }

  private void close(long raftGroupId) {
    LedPartition ended = led.remove(raftGroupId);
    if (ended != null) {
      ended.close();
    }
  }

  private void measureJournal(Map<Long, Long> logged) {
    long bytes =
        logged.entrySet().stream()
            .mapToLong(
                one -> one.getValue() - loggedBytes.getOrDefault(one.getKey(), one.getValue()))
            .sum();
    long rate = work.allowance.bytesPerSecond();
    long nowNanos = broker.nanoTime();
    journalLoad = rate == 0 ? 0 : bytes * 1e9 / Math.max(1, nowNanos - turnNanos) / rate;
    loggedBytes = logged;
    turnNanos = nowNanos;
  }
}
