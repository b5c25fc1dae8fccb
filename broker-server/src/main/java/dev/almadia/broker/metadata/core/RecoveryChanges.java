// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.internal.v1.NoteForced;
import dev.almadia.internal.v1.RestorePartition;
import dev.almadia.internal.v1.StartRecovery;
import java.util.List;

/**
 * Applies the commands that recover from lost disks: an unsafe recovery, and the restore of a
 * partition.
 */
final class RecoveryChanges {
  /** Marks a note about the whole recovery instead of one Raft group. */
  private static final long WHOLE_ORDER = -1;

  private RecoveryChanges() {}

  /**
   * Gives up the brokers' disks, and gives their replicas new lives. Forced Raft groups bar the old
   * replicas, but can then accept the brokers again with empty disks.
   */
  static Decision<Ok> start(ImageEdit edit, StartRecovery command) {
    MetadataImage image = edit.before();
    if (command.getLostBrokerIdsCount() == 0) {
      return Decision.refuse(
          Errors.invalid("lost_broker_ids", "", "must name the brokers that are lost"));
    }
    for (int id : command.getLostBrokerIdsList()) {
      BrokerImage known = image.brokers().get(id);
      if (known == null) {
        return Decision.refuse(ClusterErrors.brokerNotFound(id, image.brokers().keySet()));
      }
      Decision<Ok> outcome = BrokerChanges.loseReplicas(edit, id);
      if (outcome.isRefused()) {
        return outcome;
      }
      edit.giveUpDisk(known.brokerId(), known.incarnation());
    }
    return OperationChanges.note(
            edit,
            NoteForced.newBuilder()
                .setGroupId(WHOLE_ORDER)
                .setMessage(command.getMessage())
                .build())
        .then(
            ok ->
                OperationChanges.begin(
                    edit, command.getOperation(), command.getOperation().getMovesCount()));
  }

  /** Replaces a partition's Raft group. The proposer has checked that no replica has data. */
  static Decision<Ok> restore(ImageEdit edit, RestorePartition command) {
    MetadataImage image = edit.before();
    PartitionOfTopic lost = image.partitionOf(command.getGroupId());
    if (lost == null || MetadataImage.isCoordinator(command.getGroupId())) {
      return Decision.refuse(ClusterErrors.partitionsChanged());
    }
    TopicImage topic = lost.topic();
    List<Integer> brokerIds = command.getAssignment().getBrokerIdsList();
    Decision<Ok> checked =
        TopicChanges.check(
            image, command.getAssignment(), Math.min(brokerIds.size(), topic.replicationFactor()));
    if (checked.isRefused()) {
      return checked;
    }
    int number = lost.partition().partition();
    long raftGroupId = image.nextRaftGroupId();
    edit.setNextRaftGroupId(raftGroupId + 1);
    edit.removeTopic(topic);
    edit.putTopic(
        topic.withRestored(
            PartitionImage.created(number, raftGroupId, brokerIds, edit.index()),
            command.getSource().toBuilder()
                .setPartition(number)
                .setRestoreTimeMs(edit.timeMs())
                .build(),
            edit.index()));
    QueueGroupChanges.restartQueues(edit, lost, command);
    return OperationChanges.note(
        edit,
        NoteForced.newBuilder()
            .setGroupId(raftGroupId)
            .setMessage(
                "restored from the object store by "
                    + command.getRequestedBy()
                    + "; it goes on at offset "
                    + command.getEndOffset())
            .build());
  }
}
