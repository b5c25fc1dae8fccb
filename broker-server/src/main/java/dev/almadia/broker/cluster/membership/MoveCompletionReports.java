// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.metadata.core.MetadataGroupImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.SettleGroups;
import dev.almadia.internal.v1.SettleReplicasRequest;
import dev.almadia.internal.v1.SettledGroup;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports to the metadata leader which Raft groups led here have reached their target members, so
 * that their old replicas are removed. Each turn repeats the report until the metadata shows it, so
 * a lost message does no harm. Timer thread only.
 */
public final class MoveCompletionReports {
  private static final Logger LOG = LoggerFactory.getLogger(MoveCompletionReports.class);
  private static final long CALL_MS = 3000;
  private static final int GROUPS_MAX = 1000;

  private final ControlContext context;
  private final Router router;
  private final Forwarder forwarder;
  private final CopyProofs proofs;
  private CompletableFuture<?> proof = CompletableFuture.completedFuture(null);
  private List<Long> kept = List.of();
  private long seenRevision;
  private List<Long> unsettled = List.of();
  private @Nullable CompletableFuture<?> call;

  public MoveCompletionReports(ControlContext context, Router router, Forwarder forwarder) {
    this.context = context;
    this.router = router;
    this.forwarder = forwarder;
    this.proofs = new CopyProofs(context, forwarder, 0);
  }

  public void turn() {
    CompletableFuture<?> underWay = call;
    if (context.isStopping() || (underWay != null && !underWay.isDone())) {
      return;
    }
    MetadataImage image = context.image();
    if (image.revision() != seenRevision) {
      seenRevision = image.revision();
      unsettled = unsettledIn(image);
    }
    List<SettledGroup> settled = new ArrayList<>();
    Map<Long, SettledGroup> doubted = new TreeMap<>();
    for (long raftGroupId : unsettled) {
      SettledGroup report = settled.size() < GROUPS_MAX ? reportOf(image, raftGroupId) : null;
      if (report != null && mayNeedLeaving(image, raftGroupId)) {
        doubted.put(raftGroupId, report);
      } else if (report != null) {
        settled.add(report);
      }
    }
    if (!settled.isEmpty()) {
      tell(settled);
    }
    if (proof.isDone()) {
      prove(image, doubted);
    }
  }

  /**
   * Settling destroys the replicas that have left, and one of them may have the only intact copy.
   * That is so if this leader is damaged. With a lower replication factor it may not know that,
   * because no newcomer has just copied its data.
   */
  private boolean mayNeedLeaving(MetadataImage image, long raftGroupId) {
    PartitionOfTopic placed = image.partitionOf(raftGroupId);
    return placed != null
        && (!context.raft().damage(raftGroupId).isEmpty()
            || context.raft().problem(raftGroupId) != null
            || changesFactor(image, placed))
        && placed.partition().leaving().stream()
            .anyMatch(id -> placed.partition().replicaOn(ReplicaId.broker(id)) == id);
  }

  private static boolean changesFactor(MetadataImage image, PartitionOfTopic placed) {
    return image.runningOperations().stream()
        .anyMatch(one ->
            one.kind() == OperationKind.REPLICATION && one.topic().equals(placed.topic().name()));
  }

  private void prove(MetadataImage image, Map<Long, SettledGroup> doubted) {
    if (doubted.isEmpty()) {
      proofs.reset();
      kept = List.of();
      return;
    }
    proof =
        Async.watched(
            proofs
                .advance(List.copyOf(doubted.keySet()), image.brokers().keySet())
                .thenAccept(progress -> {
                  if (!kept.containsAll(progress.needed())) {
                    LOG.warn(
                        "keeping the old replicas of Raft groups {}, because none of those that stay is intact",
                        progress.needed());
                  }
                  kept = progress.needed();
                  if (!progress.proven().isEmpty()) {
                    tell(progress.proven().stream().limit(GROUPS_MAX).map(doubted::get).toList());
                  }
                }));
  }

  private static List<Long> unsettledIn(MetadataImage image) {
    List<Long> raftGroups = new ArrayList<>();
    if (!image.metadataGroup().isSettled()) {
      raftGroups.add(MetadataImage.METADATA_GROUP);
    }
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      if (!placed.partition().isSettled()) {
        raftGroups.add(placed.partition().raftGroupId());
      }
    }
    return raftGroups;
  }

  private @Nullable SettledGroup reportOf(MetadataImage image, long raftGroupId) {
    GroupView view = context.raft().view(raftGroupId);
    // A leader that leaves must hand over first, or it could be destroyed with writes in flight.
    if (view == null || !view.leads() || !view.config().has(view.selfId())) {
      return null;
    }
    MemberTarget target = targetOf(image, raftGroupId);
    if (target == null || !view.isConfigCommitted() || !view.config().isAt(target)) {
      return null;
    }
    return SettledGroup.newBuilder()
        .setGroupId(raftGroupId)
        .addAllVoters(view.config().voters())
        .addAllLearners(view.config().learners())
        .setTargetRevision(target.version())
        .build();
  }

  private static @Nullable MemberTarget targetOf(MetadataImage image, long raftGroupId) {
    if (raftGroupId == MetadataImage.METADATA_GROUP) {
      MetadataGroupImage raftGroup = image.metadataGroup();
      return new MemberTarget(raftGroup.targetRevision(), raftGroup.voters(), raftGroup.learners());
    }
    PartitionOfTopic placed = image.partitionOf(raftGroupId);
    if (placed == null) {
      return null;
    }
    PartitionImage partition = placed.partition();
    return new MemberTarget(partition.targetRevision(), partition.target(), List.of());
  }

  /** The result shows in the metadata. */
  private void tell(List<SettledGroup> settled) {
    Route route = router.routeMetadata(Hop.PROXY);
    if (route instanceof Route.Local) {
      call =
          Async.watched(
              context.proposeMetadata(
                  MetadataCommand.newBuilder()
                      .setTimeMs(context.wallMillis())
                      .setSettleGroups(SettleGroups.newBuilder().addAllGroups(settled))
                      .build()));
    } else if (route instanceof Route.Forward forward) {
      call =
          Async.watched(
              forwarder.unary(
                  Forwarder.Destination.of(forward.brokerId()),
                  BrokerServiceGrpc.getSettleReplicasMethod(),
                  SettleReplicasRequest.newBuilder().addAllGroups(settled).build(),
                  Forwarder.Effect.WRITE,
                  context.deadlineAfter(CALL_MS)));
    }
  }
}
