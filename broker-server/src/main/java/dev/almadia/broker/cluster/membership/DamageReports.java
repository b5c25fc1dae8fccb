// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.ReportDamageRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the metadata leader to rebuild local replicas of partitions, once {@link CopyProofs} shows
 * that nothing is lost with them. Each turn repeats the report until the metadata shows it. Timer
 * thread only.
 */
public final class DamageReports {
  private static final Logger LOG = LoggerFactory.getLogger(DamageReports.class);
  private static final long CALL_MS = 3000;
  private static final int REPLICAS_MAX = 500;

  private final BrokerContext context;
  private final LongFunction<LeaderTable.Leader> leaders;
  private final Forwarder forwarder;
  private final RebuildNeeds needs;
  private final CopyProofs proofs;
  private CompletableFuture<?> call = CompletableFuture.completedFuture(null);
  private List<Long> kept = List.of();

  public DamageReports(
      BrokerContext context, LongFunction<LeaderTable.Leader> leaders, Forwarder forwarder) {
    this.context = context;
    this.leaders = leaders;
    this.forwarder = forwarder;
    this.needs = new RebuildNeeds(context);
    this.proofs = new CopyProofs(context, forwarder, context.brokerId());
  }

  /**
   * Takes the next step for the replicas that need a rebuild.
   *
   * @param withProblem Raft groups whose replica here has a problem
   * @param isVoting whether a replica runs, so that its Raft group has to remove it first
   */
  public void turn(List<Long> withProblem, LongPredicate isVoting) {
    if (context.isStopping() || !call.isDone()) {
      return;
    }
    MetadataImage image = context.image();
    Map<Long, LostReplica> due = new TreeMap<>();
    Set<Integer> holders = new TreeSet<>();
    for (long raftGroupId : needs.due(withProblem)) {
      PartitionOfTopic placed = image.partitionOf(raftGroupId);
      boolean votes = isVoting.test(raftGroupId);
      if (placed != null
          && placed.partition().wants(context.brokerId())
          && (!votes || placed.partition().isSettled())) {
        due.put(
            raftGroupId,
            LostReplica.newBuilder()
                .setGroupId(raftGroupId)
                .setReplicaId(placed.partition().replicaOn(context.brokerId()))
                .setIsVoting(votes)
                .build());
        holders.addAll(PartitionImage.brokersOf(placed.partition().present()));
      }
    }
    if (due.isEmpty()) {
      proofs.reset();
      kept = List.of();
      return;
    }
    call =
        Async.watched(
            proofs
                .advance(List.copyOf(due.keySet()), holders)
                .thenCompose(progress -> tell(progress, due)));
  }

  /** The result shows in the metadata. Also calls its own internal port if this broker leads. */
  private CompletableFuture<Void> tell(CopyProofs.Progress progress, Map<Long, LostReplica> due) {
    List<Long> needed = progress.needed().stream().limit(REPLICAS_MAX).toList();
    if (!kept.containsAll(needed)) {
      LOG.warn(
          "keeping damaged replicas, because the others have no majority or no intact copy: Raft groups {}",
          needed);
    }
    kept = needed;
    List<Long> proven = progress.proven().stream().limit(REPLICAS_MAX).toList();
    int leader = leaders.apply(MetadataImage.METADATA_GROUP).brokerId();
    if (leader == 0 || proven.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    return forwarder
        .unary(
            Forwarder.Destination.of(leader),
            BrokerServiceGrpc.getReportDamageMethod(),
            ReportDamageRequest.newBuilder()
                .setProven(true)
                .addAllReplicas(proven.stream().map(due::get).toList())
                .build(),
            Forwarder.Effect.WRITE,
            context.deadlineAfter(CALL_MS))
        .thenAccept(answer ->
            LOG.warn(
                "rebuilding damaged replicas, whose data other brokers have just read: Raft groups {}",
                proven));
  }
}
