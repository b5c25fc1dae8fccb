// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.LostReplica;
import dev.almadia.internal.v1.NoteForced;
import dev.almadia.internal.v1.StartRecovery;
import dev.almadia.raft.core.config.ReplicaId;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;

/** Applies the start of an unsafe recovery. */
final class RecoveryChanges {
  /** Marks a note about the whole recovery instead of one Raft group. */
  static final long WHOLE_ORDER = -1;

  private RecoveryChanges() {}

  /**
   * Gives up the brokers' disks, and gives their replicas new lives. Forced Raft groups bar the old
   * replicas, but can then accept the brokers again with empty disks.
   */
  static Decision<Ok> start(ImageEdit edit, StartRecovery command) {
    MetadataImage image = edit.before();
    if (command.getLostBrokerIdsCount() + command.getRunningBrokerIdsCount() == 0) {
      return Decision.refuse(
          Errors.invalid("lost_broker_ids", "", "must name the brokers that are lost"));
    }
    boolean isBound = command.getDisksCount() > 0;
    if (isBound && !isAsPlanned(image, command)) {
      return Decision.refuse(ClusterErrors.recoveryOutdated());
    }
    command.getForgottenReplicasList().forEach(replica -> skipLife(edit, replica));
    for (int id : command.getLostBrokerIdsList()) {
      BrokerImage known = image.brokers().get(id);
      if (known == null) {
        return Decision.refuse(ClusterErrors.brokerNotFound(id, image.brokers().keySet()));
      }
      Decision<Ok> outcome = BrokerChanges.loseReplicas(edit, id);
      if (outcome.isRefused()) {
        return outcome;
      }
      DiskChanges.giveUpFormer(edit, id);
      if (!isBound || !image.wasGivenUp(id, known.incarnation())) {
        edit.giveUpDisk(known.brokerId(), known.incarnation());
      }
    }
    command.getRunningBrokerIdsList().forEach(id -> DiskChanges.giveUpFormer(edit, id));
    command.getLostReplicasList().forEach(replica -> lose(edit, replica));
    // Their logs may differ from the survivor's.
    DiskChanges.dropFormerReplicas(
        edit, command.getOperation().getMovesList().stream().map(GroupTarget::getGroupId).toList());
    return OperationChanges.note(
            edit,
            NoteForced.newBuilder()
                .setGroupId(WHOLE_ORDER)
                .setMessage(command.getMessage())
                .build())
        .then(ok ->
            OperationChanges.begin(
                edit, command.getOperation(), command.getOperation().getMovesCount()));
  }

  /** A disk may have returned since the plan, or the planning broker's metadata may have lagged. */
  private static boolean isAsPlanned(MetadataImage image, StartRecovery command) {
    return image.disks().equals(command.getDisksList())
        && command.getOperation().getMovesList().stream()
            .allMatch(move -> {
              PartitionOfTopic placed = image.partitionOf(move.getGroupId());
              return placed == null
                  || placed.partition().replicas().equals(move.getExpectedBrokerIdsList());
            });
  }

  private static void skipLife(ImageEdit edit, LostReplica replica) {
    change(edit, replica.getGroupId(), members -> members.skip(replica.getReplicaId()));
  }

  private static void lose(ImageEdit edit, LostReplica replica) {
    int broker = ReplicaId.broker(replica.getReplicaId());
    change(
        edit,
        replica.getGroupId(),
        members ->
            Objects.equals(members.replicaOn(broker), replica.getReplicaId())
                    && !members.hasNoLifeLeft(List.of(broker))
                ? members.lose(broker)
                : members);
  }

  private static void change(ImageEdit edit, long raftGroupId, UnaryOperator<Members> change) {
    PartitionOfTopic placed = edit.partitionOf(raftGroupId);
    if (raftGroupId == MetadataImage.METADATA_GROUP) {
      MetadataGroupImage group = edit.metadataGroup();
      edit.setMetadataGroup(
          group.with(change.apply(group.members()), group.voters().size(), edit.index()));
    } else if (placed != null) {
      PartitionImage partition = placed.partition();
      edit.putPartition(
          placed.topic().name(), partition.with(change.apply(partition.members()), edit.index()));
    }
  }
}
