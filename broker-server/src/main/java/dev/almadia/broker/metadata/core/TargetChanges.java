// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.SetTargets;
import dev.almadia.internal.v1.SettledGroup;
import dev.almadia.raft.core.config.ReplicaId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Applies the metadata commands about the members of Raft groups. */
final class TargetChanges {
  private TargetChanges() {}

  /** Sets the targets, all or none. */
  static Decision<Ok> set(ImageEdit edit, SetTargets command) {
    for (long id : command.getRunningOperationIdsList()) {
      OperationImage operation = edit.before().operations().get(id);
      if (operation == null || !operation.isRunning()) {
        return Decision.refuse(ClusterErrors.operationNotFound("operations/" + id));
      }
    }
    for (GroupTarget target : command.getTargetsList()) {
      PartitionOfTopic placed = edit.partitionOf(target.getGroupId());
      Decision<Ok> checked = check(edit.before(), placed, target);
      if (checked.isRefused() || placed == null) {
        return checked;
      }
      put(edit, placed, target.getBrokerIdsList());
    }
    return Decision.ok();
  }

  /** Sets a target that was checked. */
  static void put(ImageEdit edit, PartitionOfTopic placed, List<Integer> brokerIds) {
    PartitionImage partition = placed.partition();
    edit.putPartition(
        placed.topic().name(),
        partition.with(partition.members().retarget(brokerIds), edit.index()));
  }

  /** Checks whether a Raft group may get this target. */
  static Decision<Ok> check(
      MetadataImage image, @Nullable PartitionOfTopic placed, GroupTarget target) {
    if (placed == null) {
      return Decision.refuse(
          Errors.invalid(
              "group_id", String.valueOf(target.getGroupId()), "must be the group of a partition"));
    }
    List<Integer> present = placed.partition().replicas();
    if (target.getExpectedBrokerIdsCount() > 0
        && !target.getExpectedBrokerIdsList().equals(present)) {
      return Decision.refuse(ClusterErrors.placementChanged(placed.resource()));
    }
    return TargetRules.check(
        image, placed, target.getBrokerIdsList(), placed.topic().replicationFactor());
  }

  /**
   * Gives these replicas their next life, if they are still in the target. A voting replica is
   * removed from the target instead; the Raft group then has too few replicas and gets a new one.
   */
  static Decision<Ok> lose(ImageEdit edit, List<LostReplica> replicas) {
    for (LostReplica lost : replicas) {
      PartitionOfTopic placed = edit.partitionOf(lost.getGroupId());
      int broker = ReplicaId.broker(lost.getReplicaId());
      if (lost.getGroupId() == MetadataImage.METADATA_GROUP
          && edit.before().featureLevel() >= FrozenLevels.METADATA_REBUILDS) {
        loseMetadata(edit, lost.getReplicaId());
      }
      if (placed != null
          && placed.partition().target().contains(lost.getReplicaId())
          && !placed.partition().members().hasNoLifeLeft(List.of(broker))) {
        lose(edit, placed, broker, lost.getIsVoting());
      }
    }
    return Decision.ok();
  }

  /**
   * Every broker is a member of the metadata group, so even a voting replica gets its next life.
   */
  private static void loseMetadata(ImageEdit edit, int replicaId) {
    MetadataGroupImage raftGroup = edit.metadataGroup();
    Members members = raftGroup.members();
    int broker = ReplicaId.broker(replicaId);
    if (members.target().contains(replicaId) && !members.hasNoLifeLeft(List.of(broker))) {
      edit.setMetadataGroup(
          raftGroup.with(members.lose(broker), raftGroup.voters().size(), edit.index()));
    }
  }

  private static void lose(ImageEdit edit, PartitionOfTopic placed, int broker, boolean isVoting) {
    PartitionImage partition = placed.partition();
    if (!isVoting) {
      edit.putPartition(
          placed.topic().name(), partition.with(partition.members().lose(broker), edit.index()));
    } else if (partition.target().size() > 1) {
      List<Integer> others = new ArrayList<>(partition.replicas());
      others.remove(Integer.valueOf(broker));
      put(edit, placed, others);
    }
  }

  /**
   * Settles Raft groups that have reached their target. A report on an older target is ignored even
   * if it names the same members. The members may have changed in between, and a replica would be
   * destroyed while it still counts.
   */
  static Decision<Ok> settle(ImageEdit edit, List<SettledGroup> raftGroups) {
    List<Long> done = new ArrayList<>();
    for (SettledGroup settled : raftGroups) {
      if (settled.getGroupId() == MetadataImage.METADATA_GROUP) {
        settleMetadata(edit, settled);
        continue;
      }
      PartitionOfTopic placed = edit.partitionOf(settled.getGroupId());
      if (placed == null) {
        continue;
      }
      PartitionImage partition = placed.partition();
      if (!partition.isSettled()
          && settled.getTargetRevision() == partition.targetRevision()
          && settled.getLearnersCount() == 0
          && isSame(settled.getVotersList(), partition.target())) {
        edit.putPartition(placed.topic().name(), partition.settled());
        done.add(partition.raftGroupId());
      }
    }
    DiskChanges.dropFormerReplicas(edit, done);
    return Decision.ok();
  }

  private static void settleMetadata(ImageEdit edit, SettledGroup settled) {
    MetadataGroupImage raftGroup = edit.metadataGroup();
    if (!raftGroup.isSettled()
        && settled.getTargetRevision() == raftGroup.targetRevision()
        && isSame(settled.getVotersList(), raftGroup.voters())
        && isSame(settled.getLearnersList(), raftGroup.learners())) {
      edit.setMetadataGroup(raftGroup.settled());
    }
  }

  private static boolean isSame(List<Integer> one, List<Integer> other) {
    return one.size() == other.size() && new TreeSet<>(one).equals(new TreeSet<>(other));
  }

  /** Chooses who votes on metadata; all others follow. */
  static Decision<Ok> setVoters(ImageEdit edit, List<Integer> ids) {
    MetadataImage image = edit.before();
    if (ids.isEmpty() || new HashSet<>(ids).size() != ids.size()) {
      return Decision.refuse(
          Errors.invalid("broker_ids", ids.toString(), "must be different brokers, at least 1"));
    }
    for (int id : ids) {
      BrokerImage broker = image.brokers().get(id);
      if (broker == null) {
        return Decision.refuse(ClusterErrors.brokerNotFound(id, image.brokers().keySet()));
      }
      if (broker.isDecommissioning()) {
        return Decision.refuse(ClusterErrors.brokerDraining(id, broker.stateName()));
      }
    }
    MetadataGroupImage raftGroup = edit.metadataGroup();
    List<Integer> members = new ArrayList<>(ids);
    Set<Integer> learners = new TreeSet<>(image.brokers().keySet());
    ids.forEach(learners::remove);
    members.addAll(learners);
    if (raftGroup.members().hasNoLifeLeft(members)) {
      return Decision.refuse(
          Errors.invalid("broker_ids", ids.toString(), "a broker has used up its lives"));
    }
    edit.setMetadataGroup(
        raftGroup.with(raftGroup.members().retarget(members), ids.size(), edit.index()));
    return Decision.ok();
  }
}
