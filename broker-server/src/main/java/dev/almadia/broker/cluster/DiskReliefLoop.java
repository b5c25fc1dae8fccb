// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.ClusterFacts;
import dev.almadia.broker.cluster.core.DiskRelief;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Loop;
import dev.almadia.internal.v1.GetBrokerStatusResponse;
import dev.almadia.internal.v1.MetadataCommand;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the brokers' disk status and runs {@link DiskRelief} while this broker leads the metadata
 * group. Timer thread; one turn at a time.
 */
final class DiskReliefLoop {
  private static final Logger LOG = LoggerFactory.getLogger(DiskReliefLoop.class);
  private static final long TURN_MILLIS = 10_000;

  /** The reserve assumed for a broker that reports none; the minimum of {@code DiskGuard}. */
  private static final long RESERVE_BYTES = 512L << 20;

  private static final int RESERVE_PART = 8;

  private final ControlContext context;
  private final ClusterFactsCollector collector;
  private final BrokerStatuses statuses;
  private final DiskRelief relief = new DiskRelief(DiskRelief.SHORT_MILLIS);
  private CompletableFuture<?> turn = Loop.DONE;
  private long lastMillis;

  DiskReliefLoop(ControlContext context, BrokerStatuses statuses, ClusterFactsCollector collector) {
    this.context = context;
    this.collector = collector;
    this.statuses = statuses;
    this.lastMillis = TimeUnit.NANOSECONDS.toMillis(context.nanoTime());
  }

  void turn() {
    long nowMillis = TimeUnit.NANOSECONDS.toMillis(context.nanoTime());
    if (nowMillis - lastMillis < TURN_MILLIS || !turn.isDone()) {
      return;
    }
    lastMillis = nowMillis;
    turn = Async.watched(statuses.ask().thenCompose(answers -> judge(disks(answers))));
  }

  private CompletableFuture<Void> judge(NavigableMap<Integer, DiskRelief.Disk> disks) {
    MetadataImage image = context.image();
    ClusterFacts known = collector.now();
    relief.look(disks, known.nowMillis());
    MetadataCommand end = relief.end(image, disks, known.wallMillis());
    if (end != null) {
      return propose(end);
    }
    int broker = relief.brokerToRelieve(image, known);
    if (broker == 0) {
      return CompletableFuture.completedFuture(null);
    }
    List<Long> raftGroups =
        image.partitionsByRaftGroup().values().stream()
            .filter(placed -> placed.partition().wants(broker))
            .map(placed -> placed.partition().raftGroupId())
            .toList();
    return collector
        .gather(raftGroups)
        .thenCompose(facts -> propose(relief.next(context.image(), facts, disks, broker)));
  }

  private CompletableFuture<Void> propose(@Nullable MetadataCommand command) {
    return command == null
        ? CompletableFuture.completedFuture(null)
        : context
            .proposeMetadata(command)
            .thenAccept(result -> {
              if (result.outcome().isRefused()) {
                LOG.info(
                    "cannot move replicas off a full disk: {}", result.outcome().error().message());
              }
            });
  }

  static NavigableMap<Integer, DiskRelief.Disk> disks(
      NavigableMap<Integer, GetBrokerStatusResponse> answers) {
    NavigableMap<Integer, DiskRelief.Disk> disks = new TreeMap<>();
    answers.forEach((broker, answer) -> {
      if (answer.getDiskBytes() > 0) {
        disks.put(broker, diskOf(answer));
      }
    });
    return disks;
  }

  static DiskRelief.Disk diskOf(GetBrokerStatusResponse answer) {
    long deviceBytes = answer.getDiskBytes();
    long reserveBytes =
        answer.hasReserveBytes()
            ? answer.getReserveBytes()
            : Math.min(RESERVE_BYTES, deviceBytes / RESERVE_PART);
    return new DiskRelief.Disk(answer.getFreeBytes(), reserveBytes, deviceBytes);
  }
}
