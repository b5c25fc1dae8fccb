// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.internal.v1.NoteForced;
import dev.almadia.internal.v1.StartRecovery;

/** Applies the command that starts an unsafe recovery and gives up the lost brokers. */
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
}
