// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.ReplicaReports.Reports;
import dev.almadia.broker.cluster.core.CatchUpProgress;
import dev.almadia.broker.cluster.core.CatchUpProgress.State;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Loop;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.shard.GroupView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The health check {@code caught_up}: this broker's replicas have caught up since it started, so a
 * rolling restart may stop the next broker. Runs on the timer thread; any thread may query it.
 *
 * <p>The check stays true until the broker ends. Otherwise one slow replica would take a broker out
 * of service. It never depends on another broker's check, so brokers that start together cannot
 * wait for each other. {@link CatchUpProgress} has the rules for one replica.
 */
public final class CatchUpCheck {
  private static final Logger LOG = LoggerFactory.getLogger(CatchUpCheck.class);
  private static final int ROUND_MS = 500;
  private static final int ROUNDS_PER_LOG_LINE = 20;

  /** Covers several failed elections, and peers that still resolve this broker's old address. */
  private static final int LEADERLESS_ELECTION_TIMEOUTS = 30;

  private final ControlContext context;
  private final ReplicaReports replicas;
  private final int leaderlessRoundsMax;
  private final Loop loop;
  private final Map<Long, CatchUpProgress> progressByRaftGroup = new TreeMap<>();
  private long metadataGoalIndex = Long.MAX_VALUE;
  private long rounds;

  // Set once by the timer thread, read by any thread.
  private volatile boolean caughtUp;

  public CatchUpCheck(ControlParts parts, int electionTimeoutMs) {
    this.context = parts.context();
    this.replicas = new ReplicaReports(parts);
    this.leaderlessRoundsMax = LEADERLESS_ELECTION_TIMEOUTS * electionTimeoutMs / ROUND_MS;
    this.loop = Loop.awaiting("the catch-up check", context.timers(), ROUND_MS, this::ask);
  }

  /** Queries the brokers in rounds, until this broker has caught up. */
  public void start() {
    loop.start();
  }

  /** Whether this broker has caught up since it started. */
  public boolean isCaughtUp() {
    return caughtUp;
  }

  private CompletableFuture<?> ask() {
    if (context.isStopping() || context.checkServing().isRefused()) {
      return Loop.DONE;
    }
    return replicas
        .ask(context.image().brokers().keySet(), List.of())
        .thenAcceptAsync(this::judge, Async.timer(context));
  }

  private void judge(Reports reports) {
    List<String> blockers =
        hasCurrentMetadata(reports) ? blockers(reports) : List.of("metadata: " + State.BEHIND);
    if (blockers.isEmpty()) {
      LOG.info("broker {} has caught up", context.brokerId());
      progressByRaftGroup.clear();
      caughtUp = true;
      loop.close();
    } else if (++rounds % ROUNDS_PER_LOG_LINE == 0) {
      LOG.info("{} replicas have not caught up, such as {}", blockers.size(), blockers.get(0));
    }
  }

  /** Older metadata lacks the partitions that were created while this broker was down. */
  private boolean hasCurrentMetadata(Reports reports) {
    ReplicaReport leader =
        CatchUpProgress.leaderOf(byBroker(reports, MetadataImage.METADATA_GROUP).values());
    if (leader != null) {
      metadataGoalIndex = Math.min(metadataGoalIndex, leader.getCommitIndex());
    }
    GroupView own = context.raft().view(MetadataImage.METADATA_GROUP);
    return own != null && own.appliedIndex() >= metadataGoalIndex;
  }

  private List<String> blockers(Reports reports) {
    MetadataImage image = context.image();
    progressByRaftGroup.keySet().removeIf(image::isDeleted);
    List<String> blockers = new ArrayList<>();
    State metadata = update(MetadataImage.METADATA_GROUP, image.metadataGroup().voters(), reports);
    if (metadata != State.CAUGHT_UP) {
      blockers.add("metadata: " + metadata);
    }
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      PartitionImage partition = placed.partition();
      if (partition.touches(context.brokerId())) {
        State state = update(partition.raftGroupId(), partition.target(), reports);
        if (state.blocks()) {
          blockers.add(placed.resource() + ": " + state);
        }
      }
    }
    return blockers;
  }

  private State update(long raftGroupId, List<Integer> target, Reports reports) {
    return progressByRaftGroup
        .computeIfAbsent(
            raftGroupId, _ -> new CatchUpProgress(context.brokerId(), leaderlessRoundsMax))
        .update(target, byBroker(reports, raftGroupId));
  }

  private static Map<Integer, ReplicaReport> byBroker(Reports reports, long raftGroupId) {
    Map<Integer, ReplicaReport> found = new TreeMap<>();
    for (int broker : reports.byBroker().keySet()) {
      ReplicaReport report = reports.of(broker, raftGroupId);
      if (report != null) {
        found.put(broker, report);
      }
    }
    return found;
  }
}
