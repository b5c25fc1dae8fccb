// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Loop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Asks the other brokers in turn where their partitions with fewer than three replicas end, for
 * {@link HeardEnds}. Timer thread.
 */
final class EndPoll {
  private static final long PAUSE_MS = 2_000;

  /** A turn visits every partition, so the pause grows with their number. */
  private static final int PARTITIONS_PER_PAUSE = 2_000;

  private static final int SAFE_REPLICAS = 3;

  private final ControlContext context;
  private final ReplicaReports reports;
  private int lastAsked;

  EndPoll(ControlContext context, ReplicaReports reports) {
    this.context = context;
    this.reports = reports;
  }

  /** Takes turns until the broker's timers end. */
  void start() {
    Loop.paced("the poll of log ends", context.timers(), this::pause, this::turn).start();
  }

  private Duration pause() {
    int partitions = context.image().partitionsByRaftGroup().size();
    return Duration.ofMillis(PAUSE_MS * (1 + partitions / PARTITIONS_PER_PAUSE));
  }

  private void turn() {
    MetadataImage image = context.image();
    context.heardEnds().forgetDeleted(image);
    NavigableMap<Integer, List<Long>> byBroker = new TreeMap<>();
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      PartitionImage partition = placed.partition();
      if (partition.target().size() < SAFE_REPLICAS
          && !partition.wants(context.brokerId())
          && !MetadataImage.isCoordinator(partition.raftGroupId())) {
        byBroker
            .computeIfAbsent(partition.preferredLeader(), broker -> new ArrayList<>())
            .add(partition.raftGroupId());
      }
    }
    if (!byBroker.isEmpty()) {
      lastAsked = Objects.requireNonNullElse(byBroker.higherKey(lastAsked), byBroker.firstKey());
      Async.detach(reports.askBriefly(lastAsked, byBroker.getOrDefault(lastAsked, List.of())));
    }
  }
}
