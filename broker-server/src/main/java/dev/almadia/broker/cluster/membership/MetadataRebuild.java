// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.cluster.core.health.RepairHints;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.ReportDamageRequest;
import dev.almadia.internal.v1.ReportDamageResponse;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.RestoredGroup;
import io.grpc.Deadline;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces this broker's damaged or repaired replica of the metadata, and no other replica.
 *
 * <ol>
 *   <li>The metadata leader gives it a new life, once {@link CopyProofs} shows that nothing is
 *       lost.
 *   <li>The broker notes that life and restarts, so that nothing keeps the old image.
 *   <li>The start destroys the old replica and opens the new one, which copies the log.
 * </ol>
 *
 * <p>Timer thread, unless a method says otherwise.
 */
public final class MetadataRebuild {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataRebuild.class);
  private static final long GROUP = MetadataImage.METADATA_GROUP;
  private static final long CALL_MS = 8_000;
  private static final long PAUSE_MS = 1_000;

  private final ControlContext context;
  private final Parts parts;
  private final RebuildNeeds needs;
  private final CopyProofs proofs;
  private Deadline pause;
  private @Nullable CompletableFuture<?> call;
  private boolean isRestarting;

  // Set once by the start, read by any thread.
  private volatile boolean isLost;

  // Written by the ends of calls, read by any thread.
  private volatile @Nullable ReportDamageResponse granted;
  private volatile String lastRefusal = "";

  /**
   * The dependencies.
   *
   * @param isCaughtUp whether the metadata is replayed and names this disk
   * @param freeze stops the creation and removal of replicas, and returns the revision that they
   *     follow; 0 if they have followed none in this process
   * @param restart ends the broker and starts it again on the same data
   */
  public record Parts(
      RepairNote note,
      Forwarder forwarder,
      BooleanSupplier isCaughtUp,
      LongSupplier freeze,
      Runnable restart) {}

  public MetadataRebuild(ControlContext context, Parts parts) {
    this.context = context;
    this.parts = parts;
    this.needs = new RebuildNeeds(context);
    this.proofs = new CopyProofs(context, parts.forwarder(), context.brokerId());
    this.pause = context.deadlineAfter(0);
  }

  /**
   * Prepares the start of a broker whose replica was given up, or lost in a repair.
   *
   * @param restored the replica in the store; null if there is none
   * @param open opens a new replica with this id
   * @return whether this has decided the start; if not, the broker starts as usual
   */
  public boolean takeOver(@Nullable RestoredGroup restored, IntConsumer open) {
    int life = parts.note().metadataLife();
    if (life == 0) {
      isLost = restored == null && parts.note().hadMetadata();
      return isLost;
    }
    if (restored != null && (restored.newer() != null || mayHaveRun(restored, life))) {
      return false;
    }
    if (restored != null) {
      context.raft().discard(restored, context.brokerId());
    }
    parts.note().openMetadata();
    open.accept(ReplicaId.of(context.brokerId(), life));
    return true;
  }

  /** If its life is unreadable, the note tells whether the new one was opened before. */
  private boolean mayHaveRun(RestoredGroup restored, int life) {
    return restored.selfId() == 0
        ? !parts.note().isMetadataPending()
        : ReplicaId.life(restored.selfId()) >= life;
  }

  /** Why the replica is out of service or damaged; null if it works. Any thread. */
  public @Nullable String problem() {
    return isLost ? "the repair of its disk found nothing of it" : context.raft().problem(GROUP);
  }

  /** The way out of the {@link #problem}. Any thread. */
  public String hint(boolean knowsOthers) {
    if (parts.note().isRebuiltTooOften(context.machineMillis())) {
      return "it was rebuilt three times within an hour: check the disk, and replace it";
    }
    return RepairHints.ofMetadata(context.brokerId(), !knowsOthers);
  }

  /**
   * Takes the next step, if the replica needs one.
   *
   * @param leader the broker that leads the metadata; 0 if none is known
   * @param life the life that the leader expects on this disk; 0 if it has not said so
   */
  public void turn(int leader, int life) {
    // A call is done only after it has set its grant. A second grant would cost a second restart.
    if (isRestarting || context.isShuttingDown() || (call != null && !call.isDone())) {
      return;
    }
    ReportDamageResponse next = granted;
    if (next != null) {
      restart(next);
      return;
    }
    if (!pause.isExpired()) {
      return;
    }
    GroupView view = context.raft().view(GROUP);
    if (!isNeeded(view, life) || parts.note().isRebuiltTooOften(context.machineMillis())) {
      proofs.reset();
    } else if (leader != 0
        && leader != context.brokerId()
        && (view == null || view.role() != Role.LEADER)) {
      pause = context.deadlineAfter(PAUSE_MS);
      Set<Integer> brokers = new TreeSet<>(List.of(leader, context.brokerId()));
      brokers.addAll(context.image().metadataGroup().voterBrokers());
      call =
          Async.watched(
              proofs
                  .advance(List.of(GROUP), brokers)
                  .thenCompose(progress -> ask(leader, progress)));
    }
  }

  /**
   * A replica without a problem was given up if the broker crashed before it noted that, or if a
   * late report has ended its life. It may get no more entries then, so the leader's word counts.
   */
  private boolean isNeeded(@Nullable GroupView view, int life) {
    boolean hasProblem = problem() != null;
    boolean isDue = needs.due(hasProblem ? List.of(GROUP) : List.of()).contains(GROUP);
    if (hasProblem || isDue) {
      return isDue;
    }
    MetadataImage image = context.image();
    int known =
        parts.isCaughtUp().getAsBoolean() ? image.metadataGroup().lifeOf(context.brokerId()) : 0;
    return view != null
        && Math.max(life, known) > ReplicaId.life(view.selfId())
        && !image.wasGivenUp(context.brokerId(), context.identity().incarnation());
  }

  private CompletableFuture<ReportDamageResponse> ask(int leader, CopyProofs.Progress progress) {
    if (!progress.needed().isEmpty()) {
      refused(
          ClusterErrors.quorumAtRisk(
              "the other voters have no intact majority without it", "metadata", 1));
    }
    if (progress.proven().isEmpty()) {
      return CompletableFuture.completedFuture(ReportDamageResponse.getDefaultInstance());
    }
    return parts
        .forwarder()
        .unary(
            Forwarder.Destination.of(leader),
            BrokerServiceGrpc.getReportDamageMethod(),
            ReportDamageRequest.newBuilder()
                .setProven(true)
                .setIncarnation(context.identity().incarnation())
                .addReplicas(
                    LostReplica.newBuilder().setGroupId(GROUP).setReplicaId(context.brokerId()))
                .build(),
            Forwarder.Effect.WRITE,
            context.deadlineAfter(CALL_MS))
        .whenComplete((answer, thrown) -> {
          if (thrown != null) {
            refused(Statuses.errorOf(thrown));
          } else if (answer.getMetadataLife() > 0) {
            granted = answer;
          }
        });
  }

  private void refused(@Nullable BrokerError error) {
    if (error != null && !error.message().equals(lastRefusal)) {
      lastRefusal = error.message();
      LOG.warn("the replica of the metadata is not rebuilt yet: {}", error.message());
    }
  }

  private void restart(ReportDamageResponse next) {
    long revision = Math.max(next.getRevision(), parts.freeze().getAsLong());
    parts.note().rebuildMetadata(next.getMetadataLife(), revision, context.machineMillis());
    parts.note().save();
    isRestarting = true;
    LOG.warn(
        "broker {} restarts to copy the metadata from the other brokers; its partitions keep their data",
        context.brokerId());
    parts.restart().run();
  }
}
