// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.metadata.core.MetadataGroupImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.shard.GroupView;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a repaired replica go on if its Raft group has no other member. The repair has accepted that
 * loss. The replica is forced to lead, which gives it a much higher term. New records get its lost
 * offsets, so consumer groups are set back to its end first. Timer thread only.
 */
public final class LoneReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(LoneReplicas.class);

  private final ControlContext context;
  private final RepairNote note;
  private final BooleanSupplier isCaughtUp;
  private final Rewinder rewinder;

  /** The partitions of the last rewind, by Raft group. */
  private final Set<Long> rewinding = new TreeSet<>();

  private CompletableFuture<?> rewind = CompletableFuture.completedFuture(null);
  private String lastRefusal = "";

  /** Sets the consumer groups of replicas back to the ends of their logs. */
  public interface Rewinder {
    CompletableFuture<?> rewind(List<GroupView> replicas);
  }

  /**
   * Creates the duty.
   *
   * @param isCaughtUp whether the metadata is newer than the repair. A replica's own configuration
   *     proves nothing, because it may have forgotten a later one
   */
  public LoneReplicas(
      ControlContext context, RepairNote note, BooleanSupplier isCaughtUp, Rewinder rewinder) {
    this.context = context;
    this.note = note;
    this.isCaughtUp = isCaughtUp;
    this.rewinder = rewinder;
  }

  public void turn() {
    boolean isRewound = rewind.isDone() && !rewind.isCompletedExceptionally();
    List<GroupView> waiting = new ArrayList<>();
    boolean knowsMembers = isCaughtUp.getAsBoolean();
    MetadataImage image = context.image();
    for (long raftGroupId : context.raft().withProblem()) {
      GroupView view = context.raft().view(raftGroupId);
      if (view == null || !context.raft().isHeld(raftGroupId)) {
        continue;
      }
      PartitionOfTopic placed = image.partitionOf(raftGroupId);

      if (raftGroupId == MetadataImage.METADATA_GROUP && isLoneMetadata(context, view)) {
        goOn(view);
      } else if (knowsMembers && placed != null && placed.partition().hasOnly(view.selfId())) {
        if (MetadataImage.isCoordinator(raftGroupId)
            || (isRewound && rewinding.contains(raftGroupId))) {
          goOn(view);
        } else {
          waiting.add(view);
        }
      }
    }
    startRewind(waiting);
    note.save();
  }

  private void startRewind(List<GroupView> waiting) {
    if (waiting.isEmpty() || !rewind.isDone()) {
      return;
    }
    // The future is done, so this runs now.
    Async.whenDone(rewind, (answer, thrown) -> logRefusal(thrown));
    rewinding.clear();
    waiting.forEach(view -> rewinding.add(view.groupId()));
    rewind = Async.watched(rewinder.rewind(waiting));
  }

  private void logRefusal(@Nullable Throwable thrown) {
    String refusal = thrown == null ? "" : Async.errorOf(thrown).message();
    if (!refusal.isEmpty() && !refusal.equals(lastRefusal)) {
      LOG.warn("repaired partitions wait until their consumer groups can be set back: {}", refusal);
    }
    lastRefusal = refusal;
  }

  static boolean isLoneMetadata(ControlContext context, GroupView view) {
    return view.config().isOnly(view.selfId())
        && !RepairNote.knowsOthers(context.identity(), context.image());
  }

  /** Forcing clears the target, so it is set again. */
  private void goOn(GroupView view) {
    long raftGroupId = view.groupId();
    Async.detach(context.raft().forceConfig(raftGroupId, List.of(view.selfId())));
    // Read afterwards: a target that came in between has reached the replica, or is in this image.
    MetadataImage image = context.image();
    PartitionOfTopic placed = image.partitionOf(raftGroupId);
    MetadataGroupImage metadata = image.metadataGroup();
    if (placed != null) {
      PartitionImage partition = placed.partition();
      context
          .raft()
          .setTarget(
              raftGroupId,
              new MemberTarget(partition.targetRevision(), partition.target(), List.of()));
    } else if (raftGroupId == MetadataImage.METADATA_GROUP && metadata.isManaged()) {
      context
          .raft()
          .setTarget(
              raftGroupId,
              new MemberTarget(metadata.targetRevision(), metadata.voters(), metadata.learners()));
    }
  }
}
