// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.cluster.membership.RepairNote;
import dev.almadia.broker.coordinator.CoordinatorMachines;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.ImageDiff;
import dev.almadia.broker.metadata.core.ImageDiff.Change;
import dev.almadia.broker.metadata.core.MetadataGroupImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataListener;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.routing.LeaderCache;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupSpec;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.RaftGroups;
import dev.almadia.raft.shard.StateMachine;
import dev.almadia.raft.store.RestoredGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Opens and destroys this broker's replicas as the metadata demands, and gives each Raft group its
 * target members. Runs on the shard thread of the metadata group; {@link #openRestored} is called
 * before that thread starts.
 *
 * <p>Replicas found in the store run at once, because they need no metadata to vote or catch up.
 * New replicas are created only when the metadata is replayed as far as before the restart and
 * names this broker's current disk. During the replay, a topic may appear that was deleted later,
 * and no new Raft group may replace its tombstones. A replica may also appear that was lost with an
 * earlier disk and must never vote again.
 *
 * <p>If a Raft group's id was assigned and the metadata no longer has it, the Raft group was
 * deleted. Ids are never reused, so this holds for every image, even during a replay.
 */
final class PartitionManager implements MetadataListener {

  /** Stands in for the id of a replica that is unreadable, forgotten, or of a newer version. */
  private static final int DAMAGED = -1;

  /** A forgotten replica that starts again skips so many terms, like a forced one. */
  private static final long FORGOTTEN_TERMS = 1000;

  private final int self;
  private final String incarnation;
  private final RaftGroups raft;
  private final LocalPartitions partitions;
  private final CoordinatorMachines coordinators;
  private final LeaderCache leaders;
  private final RepairNote repairs;

  /** The id of the local replica, by Raft group. */
  private final Map<Long, Integer> running = new TreeMap<>();

  /**
   * By Raft group with a damaged replica: the replica id in the metadata when the damage was first
   * seen.
   */
  private final Map<Long, Integer> damaged = new TreeMap<>();

  /** The newest metadata image. */
  // Written by the shard thread, read by any.
  private volatile MetadataImage image = MetadataImage.EMPTY;

  /** Whether the metadata log on disk has been applied; never reset. */
  private boolean replayed;

  /** Whether the replayed metadata names this disk, so replicas may be created. */
  // Written by the shard thread, read by any.
  private volatile boolean caughtUp;

  // Set once by the timer thread, read by the shard thread.
  private volatile boolean isFrozen;

  PartitionManager(
      ControlContext broker,
      LocalPartitions partitions,
      CoordinatorMachines coordinators,
      LeaderCache leaders,
      RepairNote repairs) {
    this.incarnation = broker.identity().incarnation();
    this.self = broker.brokerId();
    this.raft = broker.raft();
    this.partitions = partitions;
    this.coordinators = coordinators;
    this.leaders = leaders;
    this.repairs = repairs;
  }

  /**
   * Opens the replicas found in the store, except that of the metadata group.
   *
   * @param isNewBroker the store has no metadata group, so there is nothing to replay
   */
  void openRestored(List<RestoredGroup> found, boolean isNewBroker) {
    replayed = isNewBroker;
    for (RestoredGroup raftGroup : found) {
      if (raftGroup.groupId() == MetadataImage.METADATA_GROUP) {
        continue;
      }
      int selfId =
          raftGroup.selfId() == 0 || raftGroup.newer() != null ? DAMAGED : raftGroup.selfId();
      running.put(raftGroup.groupId(), selfId);
      // A restored Raft group has its own configuration; the one given here is not looked at.
      raft.open(
          new GroupSpec(
              raftGroup.groupId(),
              selfId == DAMAGED ? self : selfId,
              GroupConfig.UNKNOWN,
              true,
              false,
              newMachine(raftGroup.groupId())),
          raftGroup);
    }
  }

  /** Whether the metadata is replayed and names this broker's current disk. */
  boolean isCaughtUp() {
    return caughtUp;
  }

  /**
   * Ignores all later metadata, and returns a revision that the replicas have not passed; 0 if they
   * have followed none. Any thread.
   */
  long freeze() {
    isFrozen = true;
    return caughtUp ? image.revision() : 0;
  }

  @Override
  public void imageChanged(ImageDiff diff) {
    MetadataImage before = diff.before();
    MetadataImage after = diff.after();
    image = after;
    if (isFrozen) {
      return;
    }
    boolean wasCaughtUp = caughtUp;
    // A returning disk reads images that name another one, whose replicas it must not open.
    caughtUp = replayed && isOfThisDisk();
    if (caughtUp) {
      repairs.check(image, self, running);
    }
    if (after.revision() > before.revision() + 1) {
      // A checkpoint may have skipped the whole life of a topic.
      forgetDeleted();
    }
    diff.topics().forEach(this::forgetRemoved);
    if (caughtUp == wasCaughtUp) {
      diff.topics().forEach(this::followChanged);
    } else {
      after.topics().values().forEach(this::follow);
    }
    if (!before.metadataGroup().equals(after.metadataGroup())) {
      followMetadataGroup();
    }
  }

  @Override
  public void viewChanged(GroupView view) {
    if (replayed || isFrozen || view.leaderId() == 0 || view.appliedIndex() < view.lastIndex()) {
      return;
    }
    replayed = true;
    if (!isOfThisDisk()) {
      return;
    }
    caughtUp = true;
    repairs.check(image, self, running);
    image.topics().values().forEach(this::follow);
    forgetDeleted();
  }

  private void forgetDeleted() {
    List.copyOf(running.keySet()).stream().filter(image::isDeleted).forEach(this::forget);
  }

  private void forgetRemoved(Change<TopicImage> change) {
    TopicImage then = change.before();
    TopicImage now = change.after();
    if (then == null) {
      return;
    }
    if (now == null || now.topicId() != then.topicId()) {
      then.partitions().forEach(partition -> forget(partition.raftGroupId()));
    } else if (now.revision() != then.revision()) {
      // A restore may have replaced a Raft group.
      then.partitions().stream()
          .map(PartitionImage::raftGroupId)
          .filter(image::isDeleted)
          .forEach(this::forget);
    }
  }

  private void followChanged(Change<TopicImage> change) {
    TopicImage then = change.before();
    TopicImage now = change.after();
    if (now != null && (then == null || then.changeRevision() != now.changeRevision())) {
      follow(now);
    }
  }

  /** A rebuilt replica of the metadata replays images that are older than the other replicas. */
  private boolean isOfThisDisk() {
    BrokerImage known = image.brokers().get(self);
    return known != null && known.incarnation().equals(incarnation) && !repairs.isOutdated(image);
  }

  private void followMetadataGroup() {
    MetadataGroupImage raftGroup = image.metadataGroup();
    if (raftGroup.isManaged()) {
      raft.setTarget(
          MetadataImage.METADATA_GROUP,
          new MemberTarget(raftGroup.targetRevision(), raftGroup.voters(), raftGroup.learners()));
    }
  }

  private void follow(TopicImage topic) {
    boolean synced = TopicConfigs.isSynced(topic.config());
    for (PartitionImage partition : topic.partitions()) {
      long raftGroupId = partition.raftGroupId();
      int wanted = partition.replicaOn(self);
      int present = running.getOrDefault(raftGroupId, 0);
      if (isGivenUp(raftGroupId, present, wanted)) {
        // The store begins a damaged Raft group anew as a later life, in one write.
        running.remove(raftGroupId);
        damaged.remove(raftGroupId);
        present = 0;
      }
      // The metadata no longer names the local replica. That replica has left its Raft group, or
      // will never count again.
      if (present != 0 && present != DAMAGED && present != wanted && caughtUp) {
        destroy(raftGroupId);
        present = 0;
      }
      if (present == 0 && wanted != 0 && caughtUp) {
        open(topic, partition, wanted);
      } else if (present != 0) {
        raft.setSynced(raftGroupId, synced);
      }
      if (running.containsKey(raftGroupId)) {
        raft.setTarget(
            raftGroupId,
            new MemberTarget(partition.targetRevision(), partition.target(), List.of()));
      }
    }
  }

  /**
   * Whether the metadata has replaced a replica that did not start. An unreadable life is at most
   * the life in the metadata when the damage was first seen.
   */
  private boolean isGivenUp(long raftGroupId, int present, int wanted) {
    if (!caughtUp || wanted == 0 || present == 0) {
      return false;
    }
    if (present != DAMAGED) {
      return ReplicaId.life(wanted) > ReplicaId.life(present)
          && raft.replicaId(raftGroupId) == present
          && raft.view(raftGroupId) == null
          && raft.problem(raftGroupId) != null
          && !raft.isNewer(raftGroupId);
    }
    Integer met = damaged.putIfAbsent(raftGroupId, wanted);
    return met != null && ReplicaId.life(wanted) > ReplicaId.life(met);
  }

  /** Raft groups whose local replica is damaged. Any thread. */
  List<Long> damaged() {
    return withProblem(false);
  }

  /** Raft groups whose local replica needs a newer version and must not be given up. Any thread. */
  List<Long> newer() {
    return withProblem(true);
  }

  private List<Long> withProblem(boolean isNewer) {
    List<Long> found = new ArrayList<>();
    for (long raftGroupId : raft.withProblem()) {
      if (image.partitionOf(raftGroupId) != null && raft.isNewer(raftGroupId) == isNewer) {
        found.add(raftGroupId);
      }
    }
    return found;
  }

  /**
   * Whether the local replica runs, damaged or not. A running replica votes and may hold the only
   * copy of entries that it acknowledged. It must stay until its Raft group has removed it. Any
   * thread.
   */
  boolean isVoting(long raftGroupId) {
    return raft.view(raftGroupId) != null && !raft.isHeld(raftGroupId);
  }

  /**
   * An original replica starts with the first configuration, which no entry contains. A replica
   * that joins later learns the members from the leader.
   */
  private void open(TopicImage topic, PartitionImage partition, int replicaId) {
    boolean isFirst = partition.createdWith().contains(replicaId);
    MemberTarget first =
        new MemberTarget(
            topic.createdRevision(partition.partition()), partition.createdWith(), List.of());
    boolean isForgotten = repairs.hasForgotten(partition.raftGroupId(), replicaId);
    if (isForgotten
        && !(isFirst && partition.createdWith().size() == 1 && partition.hasOnly(replicaId))) {
      openForgotten(partition.raftGroupId(), replicaId);
      return;
    }
    running.put(partition.raftGroupId(), replicaId);
    raft.open(
        new GroupSpec(
            partition.raftGroupId(),
            replicaId,
            isFirst ? GroupConfig.of(first) : GroupConfig.UNKNOWN,
            TopicConfigs.isSynced(topic.config()),
            isFirst && partition.createdWith().get(0) == replicaId,
            newMachine(partition.raftGroupId()),
            TopicTiering.restoreInPlace(topic.config(), partition.partition()).getStartTerm()
                + (isForgotten ? FORGOTTEN_TERMS : 0)),
        null);
  }

  /** It may have voted before the repair, so it counts as damaged until it has a new life. */
  private void openForgotten(long raftGroupId, int replicaId) {
    running.put(raftGroupId, DAMAGED);
    damaged.put(raftGroupId, replicaId);
    raft.open(
        new GroupSpec(
            raftGroupId, replicaId, GroupConfig.UNKNOWN, true, false, newMachine(raftGroupId)),
        new RestoredGroup(raftGroupId, "the repair of its disk found nothing of it", replicaId));
  }

  private StateMachine newMachine(long raftGroupId) {
    return MetadataImage.isCoordinator(raftGroupId)
        ? coordinators.open(raftGroupId)
        : partitions.open(raftGroupId);
  }

  private void forget(long raftGroupId) {
    leaders.forget(raftGroupId);
    destroy(raftGroupId);
  }

  private void destroy(long raftGroupId) {
    int replicaId = running.getOrDefault(raftGroupId, 0);
    running.remove(raftGroupId);
    partitions.closed(raftGroupId);
    coordinators.closed(raftGroupId);
    if (replicaId != 0) {
      raft.close(raftGroupId, replicaId != DAMAGED);
    }
  }
}
