// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.ClusterActions;
import dev.almadia.broker.cluster.core.ClusterController;
import dev.almadia.broker.cluster.core.ClusterFacts;
import dev.almadia.broker.cluster.core.ControllerSettings;
import dev.almadia.broker.cluster.core.RaftGroupReport;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.routing.MetadataDuty;
import dev.almadia.internal.v1.GroupHandOver;
import dev.almadia.internal.v1.HandOverGroupsRequest;
import dev.almadia.internal.v1.MetadataCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link ClusterController} while this broker leads the metadata group. It collects facts,
 * proposes the controller's commands and requests its leader transfers. Each term starts with a new
 * controller, because the metadata holds all state that matters. Timer thread; one turn at a time.
 */
final class ControllerLoop implements MetadataDuty.Owner<ControllerLoop.Term> {
  private static final Logger LOG = LoggerFactory.getLogger(ControllerLoop.class);
  private static final long TURN_MS = 500;

  /** How far a preferred leader may be behind the best follower. It allows for a distant zone. */
  private static final long LAG_MS_MAX = 200;

  /** A turn visits every partition. While nothing happens, it waits this long for each of them. */
  private static final long IDLE_NANOS_PER_PARTITION = 200_000;

  /** What the metadata leader keeps during one term. */
  record Term(
      ClusterController controller,
      DiskReliefLoop relief,
      RebuildLoop rebuilds,
      ReplicationRaiseLoop raises) {}

  private final ControlContext context;
  private final HandOvers handOvers;
  private final ClusterFactsCollector collector;
  private final BrokerStatuses statuses;
  private final long rebuildAfterMs;

  // The last turn that had nothing to do. Written by the end of a turn, read by the next.
  private volatile long idleRevision = -1;
  private volatile long idleUntilNanos;

  ControllerLoop(ControlParts parts, ClusterFactsCollector collector) {
    this.context = parts.context();
    this.handOvers = new HandOvers(parts);
    this.collector = collector;
    this.statuses = new BrokerStatuses(parts);
    this.rebuildAfterMs = parts.facts().rebuildAfterMs();
  }

  /** Begins to take turns, until the broker stops. */
  void start() {
    // Every broker records its links, and also while a turn of the controller waits.
    Loop.every("the record of links", context.timers(), TURN_MS, collector::recordLinks).start();
    new MetadataDuty<>("the controller's turn", context, TURN_MS, this).start();
  }

  @Override
  public @Nullable Term open(long term) {
    return context.image().clusterId().isEmpty()
        ? null
        : new Term(
            new ClusterController(ControllerSettings.DEFAULT),
            new DiskReliefLoop(context, statuses, collector),
            new RebuildLoop(context, statuses, collector, rebuildAfterMs),
            new ReplicationRaiseLoop(context, statuses, collector));
  }

  @Override
  public CompletableFuture<?> turn(Term term) {
    // These three ask all brokers, so the controller does not wait for them.
    term.relief().turn();
    term.rebuilds().turn();
    term.raises().turn();
    if (context.image().revision() == idleRevision && idleUntilNanos - context.nanoTime() > 0) {
      return Loop.DONE;
    }
    return collector.gather().thenCompose(facts -> act(term.controller(), facts));
  }

  private CompletableFuture<Void> act(ClusterController running, ClusterFacts facts) {
    MetadataImage image = context.image();
    ClusterActions actions = running.turn(image, facts);
    boolean isIdle =
        actions.commands().isEmpty()
            && actions.handOvers().isEmpty()
            && image.runningOperations().isEmpty();
    idleRevision = isIdle ? image.revision() : -1;
    idleUntilNanos =
        context.nanoTime() + IDLE_NANOS_PER_PARTITION * image.partitionsByRaftGroup().size();
    Predicate<ClusterActions.HandOver> isDrain = one -> !image.isActive(one.fromBrokerId());
    handOverUnlessStopping(actions.handOvers().stream().filter(isDrain).toList());
    handOverIfKeptUp(actions.handOvers().stream().filter(isDrain.negate()).toList());
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    for (MetadataCommand command : actions.commands()) {
      done = done.thenCompose(before -> propose(command));
    }
    return done;
  }

  /** Never fails, so that the turn's other commands are still proposed. */
  private CompletableFuture<Void> propose(MetadataCommand command) {
    return Async.decided(context.proposeMetadata(command))
        .thenAccept(proposed -> {
          if (proposed.isRefused()) {
            LOG.debug("could not propose the controller's command: {}", proposed.error().message());
          } else if (proposed.value().outcome().isRefused()) {
            LOG.info(
                "the controller's command was refused: {}",
                proposed.value().outcome().error().message());
          }
        });
  }

  /**
   * A stopping broker is still connected and active, so the balance would return the leaderships
   * that it has just handed over. It would then stop as a leader, with writes in flight.
   */
  private void handOverUnlessStopping(List<ClusterActions.HandOver> transfers) {
    Map<Integer, List<ClusterActions.HandOver>> bySuccessor = new TreeMap<>();
    for (ClusterActions.HandOver one : transfers) {
      bySuccessor.computeIfAbsent(one.toBrokerId(), _ -> new ArrayList<>()).add(one);
    }
    bySuccessor.forEach((successor, its) -> {
      // If the successor does not respond, the controller repeats the transfers later.
      Async.detach(
          statuses
              .isStopping(successor)
              .thenAccept(isStopping -> {
                if (!isStopping) {
                  handOver(its);
                }
              }));
    });
  }

  /**
   * A transfer holds writes until the successor has the whole log. A broker that lags as a follower
   * would also be a slow leader. So it waits for a later turn.
   */
  private void handOverIfKeptUp(List<ClusterActions.HandOver> transfers) {
    if (transfers.isEmpty()) {
      return;
    }
    List<Long> raftGroups = transfers.stream().map(ClusterActions.HandOver::raftGroupId).toList();
    var earlier = collector.reportsOf(raftGroups);
    var later =
        earlier
            .thenCompose(reports -> Async.pause(context, LAG_MS_MAX))
            .thenCompose(paused -> collector.reportsOf(raftGroups));
    Async.detach(
        earlier.thenAcceptBoth(
            later,
            (before, now) ->
                handOverUnlessStopping(
                    transfers.stream().filter(one -> hasKeptUp(one, before, now)).toList())));
  }

  private static boolean hasKeptUp(
      ClusterActions.HandOver transfer,
      Map<Long, RaftGroupReport> earlier,
      Map<Long, RaftGroupReport> later) {
    RaftGroupReport before = earlier.get(transfer.raftGroupId());
    RaftGroupReport now = later.get(transfer.raftGroupId());
    return before != null && now != null && now.hasKeptUp(transfer.toBrokerId(), before);
  }

  private void handOver(List<ClusterActions.HandOver> transfers) {
    Map<Integer, HandOverGroupsRequest.Builder> byLeader = new TreeMap<>();
    for (ClusterActions.HandOver one : transfers) {
      byLeader
          .computeIfAbsent(one.fromBrokerId(), _ -> HandOverGroupsRequest.newBuilder())
          .addGroups(
              GroupHandOver.newBuilder()
                  .setGroupId(one.raftGroupId())
                  .setToBrokerId(one.toBrokerId()));
    }
    byLeader.forEach((leader, request) -> handOvers.request(leader, request.build()));
  }
}
