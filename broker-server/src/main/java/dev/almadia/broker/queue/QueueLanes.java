// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.coordinator.transaction.TransactionServices;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.QueueErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.PartitionQueues;
import dev.almadia.broker.partition.log.ReadCursor;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderDuties;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.raft.shard.GroupView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a lane for each queue in each partition that this broker leads, and drops the rows of
 * queues that are gone. A partition's duty starts its lanes, unless a call comes first. Duties run
 * on the timer thread; any thread may find a lane. Nothing blocks.
 */
final class QueueLanes implements LeaderDuties.Owner<LeaderDuties.Duty>, AutoCloseable {
  static final long TURN_MS = 1_000;

  // The limits of each cache: the records that are read ahead, and the notes with the workers'
  // names.
  private static final long CACHE_BYTES_MIN = 4 << 20;
  private static final long CACHE_BYTES_MAX = 64 << 20;

  /** A queue in one partition. */
  private record Wanted(QueueImage queue, int partition) {}

  private record Running(QueueLane lane, AutoCloseable listening) {}

  final BrokerContext broker;
  final TransactionServices transactions;
  final ReadAhead readAhead;
  final ReadCursor cursor = new ReadCursor.Shared();

  private final LocalPartitions partitions;
  private final LeaderDuties<LeaderDuties.Duty> duties;
  private final QueueMeters meters;

  /** By Raft group, and then by queue group. */
  private final Map<Long, Map<String, Running>> running = new LinkedHashMap<>();

  // The metadata of this turn, and its queues by Raft group. Timer thread.
  private MetadataImage turnImage = MetadataImage.EMPTY;
  private Map<Long, List<Wanted>> wanted = Map.of();

  /** What the last turn has counted for each owner. Timer thread. */
  private Map<String, Long> replicaBytes = Map.of();

  QueueLanes(BrokerContext broker, LocalPartitions partitions, TransactionServices transactions) {
    this.broker = broker;
    this.partitions = partitions;
    this.transactions = transactions;
    this.readAhead = new ReadAhead(cacheBytes());
    this.meters = new QueueMeters(broker);
    this.duties = new LeaderDuties<>(broker, broker.timers(), this);
  }

  /** Takes turns until the broker stops. */
  void start() {
    duties.start();
  }

  @Override
  public void close() {
    duties.close();
  }

  /** The two caches divide what the rows leave free, so they never keep a job from opening. */
  private long cacheBytes() {
    FairShares jobs = broker.memory().of(Bound.JOBS);
    return Math.max(CACHE_BYTES_MIN, Math.min(CACHE_BYTES_MAX, (jobs.limit() - jobs.used()) / 2));
  }

  /** Finds or starts a lane. */
  Decision<QueueLane> find(LaneName name) {
    MetadataImage image = broker.image();
    long raftGroupId = name.getRaftGroupId();
    MetadataImage.PartitionOfTopic placed = image.partitionOf(raftGroupId);
    Partition partition = partitions.get(raftGroupId);
    GroupView view = partition.view();
    if (placed == null || view == null || !view.leads() || image.revision() < name.getRevision()) {
      return Decision.refuse(LeaderReads.noLeader(broker, raftGroupId));
    }
    if (QueueImage.find(image, name.getGroup(), raftGroupId) == null) {
      return Decision.refuse(QueueErrors.notFound(name.getGroup(), placed.topic().name()));
    }
    synchronized (this) {
      return Decision.accept(
          running
              .computeIfAbsent(raftGroupId, _ -> new LinkedHashMap<>())
              .computeIfAbsent(
                  name.getGroup(),
                  group -> {
                    var lane =
                        new QueueLane(
                            this, group, partition, placed.partition().partition(), view.term());
                    return new Running(lane, broker.onViewChange(raftGroupId, lane::advance));
                  })
              .lane);
    }
  }

  synchronized void closed(QueueLane lane) {
    Map<String, Running> lanes = running.get(lane.partition.raftGroupId());
    Running known = lanes == null ? null : lanes.get(lane.group);
    if (lanes == null || known == null || known.lane != lane) {
      return;
    }
    lanes.remove(lane.group);
    if (lanes.isEmpty()) {
      running.remove(lane.partition.raftGroupId());
    }
    try {
      known.listening.close();
    } catch (Exception e) {
      Defects.current().reportLost("the removal of a listener", e);
    }
  }

  private synchronized List<QueueLane> all() {
    return running.values().stream()
        .flatMap(lanes -> lanes.values().stream())
        .map(Running::lane)
        .toList();
  }

  private synchronized List<QueueLane> lanesOf(long raftGroupId) {
    Map<String, Running> lanes = running.get(raftGroupId);
    return lanes == null ? List.of() : lanes.values().stream().map(Running::lane).toList();
  }

  @Override
  public long intervalMs() {
    return TURN_MS;
  }

  @Override
  public boolean beginTurn() {
    turnImage = broker.image();
    wanted = new HashMap<>();
    for (StoredQueueGroup group : turnImage.queueGroups().values()) {
      for (QueueImage queue : QueueImage.of(turnImage, group)) {
        for (PartitionImage partition : queue.topic().partitions()) {
          wanted
              .computeIfAbsent(partition.raftGroupId(), _ -> new ArrayList<>())
              .add(new Wanted(queue, partition.partition()));
        }
      }
    }
    List<Long> local = wanted.keySet().stream().filter(partitions::isOpen).toList();
    countReplicas(local);
    // A new queue does not wake its partitions.
    duties.visitNext(local);
    return true;
  }

  /** Counts the queues that have no lane here. A lane counts its own rows, at each step. */
  private void countReplicas(List<Long> raftGroupIds) {
    Map<String, Long> counted = new HashMap<>();
    for (long id : raftGroupIds) {
      Set<String> led = lanesOf(id).stream().map(lane -> lane.group).collect(Collectors.toSet());
      for (Wanted one : wanted.getOrDefault(id, List.of())) {
        if (!led.contains(one.queue.name())) {
          PartitionQueues queues = partitions.get(id).queues();
          long queueId = one.queue.start(one.partition).getId();
          long bytes =
              JobMemory.replicaBytes(queues.rowCount(queueId), queues.parkedBytes(queueId));
          counted.merge(one.queue.group().getOwner(), bytes, Long::sum);
        }
      }
    }
    Map<String, Long> growth = new HashMap<>(counted);
    replicaBytes.forEach((owner, bytes) -> growth.merge(owner, -bytes, Long::sum));
    growth.forEach(broker.memory().of(Bound.JOBS)::add);
    replicaBytes = counted;
  }

  @Override
  public LeaderDuties.@Nullable Duty open(GroupView view) {
    return partitions.isOpen(view.groupId()) ? new Duty(view.groupId(), view.term()) : null;
  }

  @Override
  public void endTurn(List<GroupView> visited) {
    for (QueueLane lane : all()) {
      // A call may have started the lane of a replica that has gone before it got a duty.
      if (duties.find(lane.partition.raftGroupId()) == null) {
        lane.close();
      }
    }
    readAhead.resize(cacheBytes());
    boundNotes(all(), cacheBytes());
    meters.update(all());
  }

  /** The lanes with few notes keep all, and the others share the rest equally. */
  private static void boundNotes(List<QueueLane> lanes, long bytesMax) {
    long[] sizes = lanes.stream().mapToLong(lane -> lane.trimNotes(bytesMax)).sorted().toArray();
    long leftBytes = bytesMax;
    for (int i = 0; i < sizes.length; leftBytes -= sizes[i++]) {
      long shareBytes = leftBytes / (sizes.length - i);
      if (sizes[i] > shareBytes) {
        lanes.forEach(lane -> lane.trimNotes(shareBytes));
        return;
      }
    }
  }

  /** Looks after the lanes of one partition in one term. */
  private final class Duty implements LeaderDuties.Duty {
    private final long raftGroupId;
    private final long term;

    Duty(long raftGroupId, long term) {
      this.raftGroupId = raftGroupId;
      this.term = term;
    }

    @Override
    public void turn(GroupView view) {
      List<Wanted> queues = wanted.getOrDefault(raftGroupId, List.of());
      for (Wanted one : queues) {
        var _ = find(one.queue.lane(one.partition));
      }
      lanesOf(raftGroupId).forEach(QueueLane::turn);
      dropAllBut(queues);
    }

    /** Leases end while the partition sleeps. */
    @Override
    public boolean hasWork() {
      return !lanesOf(raftGroupId).isEmpty();
    }

    /** A call may already have started a lane of a later term, which stays. */
    @Override
    public void close() {
      lanesOf(raftGroupId).stream().filter(lane -> lane.term <= term).forEach(QueueLane::close);
    }

    /**
     * An id that the metadata has passed and lacks never comes back. The next turn repeats a failed
     * drop.
     */
    private void dropAllBut(List<Wanted> existing) {
      PartitionQueues queues = partitions.get(raftGroupId).queues();
      if (queues.applied().isEmpty() || turnImage.partitionOf(raftGroupId) == null) {
        return;
      }
      long revision = turnImage.revision();
      Set<Long> kept =
          existing.stream()
              .map(one -> one.queue.start(one.partition).getId())
              .collect(Collectors.toSet());
      List<Long> gone =
          queues.applied().keySet().stream()
              .filter(id -> id <= revision && !kept.contains(id))
              .toList();
      if (!gone.isEmpty()) {
        QueueChange drop =
            QueueChange.newBuilder().setRevision(revision).addAllDroppedIds(gone).build();
        Async.detach(queues.change("", (draftTerm, table, staging) -> drop));
      }
    }
  }
}
