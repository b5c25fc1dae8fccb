// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.ClusterActions;
import dev.almadia.broker.cluster.core.ClusterController;
import dev.almadia.broker.cluster.core.ClusterFacts;
import dev.almadia.broker.cluster.core.ControllerSettings;
import dev.almadia.broker.cluster.core.RaftGroupReport;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.GroupHandOver;
import dev.almadia.internal.v1.HandOverGroupsRequest;
import dev.almadia.internal.v1.MetadataCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link ClusterController} while this broker leads the metadata group. It collects facts,
 * proposes the controller's commands and requests its leader transfers. Each term starts with a new
 * controller, because the metadata holds all state that matters. Timer thread; one turn at a time.
 */
final class ControllerLoop {
  private static final Logger LOG = LoggerFactory.getLogger(ControllerLoop.class);
  private static final long TURN_MS = 500;
  private static final long CALL_MS = 2000;

  /** How far a preferred leader may be behind the best follower. It allows for a distant zone. */
  private static final long LAG_MS_MAX = 200;

  /** A turn visits every partition. While nothing happens, it waits this long for each of them. */
  private static final long IDLE_NANOS_PER_PARTITION = 200_000;

  private final ControlContext context;
  private final Router router;
  private final Forwarder forwarder;
  private final ClusterFactsCollector collector;
  private final BrokerStatuses statuses;
  private final long rebuildAfterMs;

  /** Null while this broker does not lead the metadata group. */
  private @Nullable ClusterController controller;

  private @Nullable DiskReliefLoop relief;
  private @Nullable RebuildLoop rebuilds;

  /** The metadata term for which the controller was created. */
  private long term;

  // The last turn that had nothing to do. Written by the end of a turn, read by the next.
  private volatile long idleRevision = -1;
  private volatile long idleUntilNanos;

  /** The latest turn; the next one starts only after it is done. */
  private @Nullable CompletableFuture<?> turn;

  ControllerLoop(ControlParts parts, ClusterFactsCollector collector) {
    this.context = parts.context();
    this.router = parts.router();
    this.forwarder = parts.forwarder();
    this.collector = collector;
    this.statuses = new BrokerStatuses(parts);
    this.rebuildAfterMs = parts.facts().rebuildAfterMs();
  }

  /** Begins to take turns, until the broker's timers end. */
  void start() {
    try {
      ScheduledFuture<?> unused =
          context
              .timers()
              .scheduleWithFixedDelay(this::turnQuietly, TURN_MS, TURN_MS, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("the broker stopped during startup", e);
    }
  }

  private void turnQuietly() {
    try {
      turn();
    } catch (RuntimeException e) {
      // An executor would silently never run it again.
      LOG.error("a turn of the cluster's controller failed", e);
    }
  }

  private void turn() {
    collector.recordLinks();
    CompletableFuture<?> underWay = turn;
    if (underWay != null && !underWay.isDone()) {
      return;
    }
    boolean leads = router.routeMetadata(Hop.PROXY) instanceof Route.Local;
    MetadataImage image = context.image();
    if (!leads || image.clusterId().isEmpty() || context.isStopping()) {
      controller = null;
      relief = null;
      rebuilds = null;
      return;
    }
    long leading = router.leaderOf(MetadataImage.METADATA_GROUP).term();
    ClusterController present = controller;
    if (present == null || leading != term) {
      present = new ClusterController(ControllerSettings.DEFAULT);
      controller = present;
      relief = new DiskReliefLoop(context, statuses, collector);
      rebuilds = new RebuildLoop(context, statuses, collector, rebuildAfterMs);
      term = leading;
    }
    DiskReliefLoop disks = relief;
    if (disks != null) {
      disks.turn();
    }
    if (rebuilds != null) {
      rebuilds.turn();
    }
    if (image.revision() == idleRevision && idleUntilNanos - context.nanoTime() > 0) {
      return;
    }
    ClusterController running = present;
    turn = collector.gather().thenCompose(facts -> act(running, facts));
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
      done =
          done.thenCompose(
              before ->
                  context
                      .proposeMetadata(command)
                      .handle(
                          (result, thrown) -> {
                            if (thrown != null) {
                              LOG.debug("could not propose the controller's command", thrown);
                            } else if (result.outcome().isRefused()) {
                              LOG.info(
                                  "the controller's command was refused: {}",
                                  result.outcome().error().message());
                            }
                            return null;
                          }));
    }
    return done;
  }

  /**
   * A stopping broker is still connected and active, so the balance would return the leaderships
   * that it has just handed over. It would then stop as a leader, with writes in flight.
   */
  private void handOverUnlessStopping(List<ClusterActions.HandOver> transfers) {
    Map<Integer, List<ClusterActions.HandOver>> bySuccessor = new TreeMap<>();
    for (ClusterActions.HandOver one : transfers) {
      bySuccessor.computeIfAbsent(one.toBrokerId(), unused -> new ArrayList<>()).add(one);
    }
    bySuccessor.forEach(
        (successor, its) -> {
          // If the successor does not respond, the controller repeats the transfers later.
          var unused =
              statuses
                  .isStopping(successor)
                  .thenAccept(
                      isStopping -> {
                        if (!isStopping) {
                          handOver(its);
                        }
                      });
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
    var unused =
        earlier.thenAcceptBoth(
            later,
            (before, now) ->
                handOverUnlessStopping(
                    transfers.stream().filter(one -> hasKeptUp(one, before, now)).toList()));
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
          .computeIfAbsent(one.fromBrokerId(), unused -> HandOverGroupsRequest.newBuilder())
          .addGroups(
              GroupHandOver.newBuilder()
                  .setGroupId(one.raftGroupId())
                  .setToBrokerId(one.toBrokerId()));
    }
    byLeader.forEach(
        (leader, request) -> requestHandover(context, forwarder, leader, request.build()));
  }

  /** Asks a leader to hand over Raft groups. The result shows as a change of leader. */
  static void requestHandover(
      ControlContext context, Forwarder forwarder, int leader, HandOverGroupsRequest request) {
    if (leader == context.brokerId()) {
      request
          .getGroupsList()
          .forEach(one -> context.raft().transferLeadership(one.getGroupId(), one.getToBrokerId()));
      return;
    }
    var unused =
        forwarder.unary(
            Forwarder.Destination.of(leader),
            BrokerServiceGrpc.getHandOverGroupsMethod(),
            request,
            Forwarder.Effect.WRITE,
            context.deadlineAfter(CALL_MS));
  }
}
