// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.coordinator.transaction.TransactionServices;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.QueueErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.partition.core.queue.QueueState;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.PartitionQueues;
import dev.almadia.broker.partition.log.ReadCursor;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.ReplicaSweep;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.QueueConfig;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a lane for each queue in each partition that this broker leads, and drops the rows of
 * queues that are gone. Any thread; nothing blocks.
 */
final class QueueLanes {
  private static final Logger LOG = LoggerFactory.getLogger(QueueLanes.class);
  static final long TURN_MS = 1_000;

  private static final long READ_AHEAD_BYTES_MAX = 64 << 20;

  /** A broker with more rows than this lets each of its lanes open only a few. */
  private static final long ROWS_MAX = 2_000_000;

  private static final int CROWDED_OPEN_MAX = 100;

  private record Key(String group, long raftGroupId) {}

  private record Running(QueueLane lane, AutoCloseable listening) {}

  final BrokerContext broker;
  final TransactionServices transactions;
  final ReadAhead readAhead = new ReadAhead(READ_AHEAD_BYTES_MAX);
  final ReadCursor cursor = new ReadCursor.Shared();

  private final LocalPartitions partitions;
  private final ReplicaSweep sweep;
  private final QueueMeters meters;
  private final Map<Key, Running> running = new LinkedHashMap<>();

  // Set by each turn, read by steps.
  private volatile boolean isCrowded;

  QueueLanes(BrokerContext broker, LocalPartitions partitions, TransactionServices transactions) {
    this.broker = broker;
    this.partitions = partitions;
    this.transactions = transactions;
    this.sweep = new ReplicaSweep(broker.raft());
    this.meters = new QueueMeters(broker);
  }

  /** Takes turns until the broker's timers end. */
  void start() {
    Async.schedule(broker, this::turn, TURN_MS);
  }

  int openMax(QueueConfig config) {
    return isCrowded ? Math.min(CROWDED_OPEN_MAX, config.getMaxOpen()) : config.getMaxOpen();
  }

  /** Finds or starts a lane. */
  Decision<QueueLane> find(LaneName name) {
    MetadataImage image = broker.image();
    long raftGroupId = name.getRaftGroupId();
    MetadataImage.PartitionOfTopic placed = image.partitionOf(raftGroupId);
    Partition partition = partitions.get(raftGroupId);
    GroupView view = partition.view();
    if (placed == null || view == null || !leads(view) || image.revision() < name.getRevision()) {
      return Decision.refuse(LeaderReads.noLeader(broker, raftGroupId));
    }
    if (QueueImage.find(image, name.getGroup(), raftGroupId) == null) {
      return Decision.refuse(QueueErrors.notFound(name.getGroup(), placed.topic().name()));
    }
    synchronized (this) {
      return Decision.accept(
          running.computeIfAbsent(
                  new Key(name.getGroup(), raftGroupId),
                  key -> {
                    var lane =
                        new QueueLane(
                            this,
                            key.group,
                            partition,
                            placed.partition().partition(),
                            view.term());
                    return new Running(lane, broker.onViewChange(raftGroupId, lane::advance));
                  })
              .lane);
    }
  }

  private static boolean leads(GroupView view) {
    return view.leads();
  }

  synchronized void closed(QueueLane lane) {
    Key key = new Key(lane.group, lane.partition.raftGroupId());
    Running known = running.get(key);
    if (known != null && known.lane == lane) {
      running.remove(key);
      try {
        known.listening.close();
      } catch (Exception e) {
        LOG.warn("a listener could not be removed", e);
      }
    }
  }

  private synchronized List<QueueLane> all() {
    return running.values().stream().map(Running::lane).toList();
  }

  private void turn() {
    start();
    MetadataImage image = broker.image();
    // The ids of the existing queues, by partition.
    Map<Long, Set<Long>> ids = new HashMap<>();
    for (StoredQueueGroup group : image.queueGroups().values()) {
      QueueImage.of(image, group).forEach(queue -> startLanes(queue, ids));
    }
    isCrowded =
        ids.keySet().stream()
                .filter(partitions::isOpen)
                .flatMap(id -> partitions.get(id).queues().applied().values().stream())
                .mapToLong(QueueState::rowCount)
                .sum()
            > ROWS_MAX;
    all().forEach(QueueLane::turn);
    meters.update(all());
    for (long raftGroupId : sweep.nextLed(List.of())) {
      if (partitions.isOpen(raftGroupId)
          && !partitions.get(raftGroupId).queues().applied().isEmpty()) {
        dropOthers(
            partitions.get(raftGroupId).queues(),
            ids.getOrDefault(raftGroupId, Set.of()),
            image,
            raftGroupId);
      }
    }
  }

  private void startLanes(QueueImage queue, Map<Long, Set<Long>> ids) {
    for (PartitionImage partition : queue.topic().partitions()) {
      ids.computeIfAbsent(partition.raftGroupId(), unused -> new HashSet<>())
          .add(queue.start(partition.partition()).getId());
      GroupView view = broker.raft().view(partition.raftGroupId());
      if (view != null && leads(view)) {
        var unused = find(queue.lane(partition.partition()));
      }
    }
  }

  /**
   * An id that the metadata has passed and lacks never comes back. The next turn repeats a failed
   * drop.
   */
  private static void dropOthers(
      PartitionQueues queues, Set<Long> kept, MetadataImage image, long raftGroupId) {
    List<Long> gone =
        queues.applied().keySet().stream()
            .filter(id -> id <= image.revision() && !kept.contains(id))
            .toList();
    if (!gone.isEmpty() && image.partitionOf(raftGroupId) != null) {
      QueueChange drop =
          QueueChange.newBuilder().setRevision(image.revision()).addAllDroppedIds(gone).build();
      var unused = queues.change("", (term, table, staging) -> drop);
    }
  }
}
