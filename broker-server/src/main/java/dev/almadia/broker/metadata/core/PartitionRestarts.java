// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.codec.text.Quantities;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.NoteForced;
import dev.almadia.internal.v1.RestorePartition;
import dev.almadia.internal.v1.StartEmpty;
import dev.almadia.v1.PartitionSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Applies the commands that start partitions anew, from the object store or empty. The proposer has
 * checked that no replica can go on.
 */
final class PartitionRestarts {
  private PartitionRestarts() {}

  static Decision<Ok> restore(ImageEdit edit, RestorePartition command) {
    PartitionOfTopic lost = edit.before().partitionOf(command.getGroupId());
    if (lost == null || MetadataImage.isCoordinator(command.getGroupId())) {
      return Decision.refuse(ClusterErrors.partitionsChanged());
    }
    return restart(edit, lost.topic(), Map.of(lost.partition().partition(), command))
        .then(ok ->
            note(
                edit,
                edit.before().nextRaftGroupId(),
                "restored from the object store by "
                    + command.getRequestedBy()
                    + "; it goes on at offset "
                    + command.getEndOffset()));
  }

  static Decision<Ok> startEmpty(ImageEdit edit, StartEmpty command) {
    Map<String, Map<Integer, RestorePartition>> byTopic = new TreeMap<>();
    for (RestorePartition one : command.getPartitionsList()) {
      PartitionOfTopic lost = edit.before().partitionOf(one.getGroupId());
      if (lost != null && startTermOf(lost) == one.getReplacedStartTerm()) {
        byTopic
            .computeIfAbsent(lost.topic().name(), name -> new TreeMap<>())
            .put(lost.partition().partition(), one);
      }
    }
    int count = 0;
    for (Map.Entry<String, Map<Integer, RestorePartition>> topic : byTopic.entrySet()) {
      Decision<Ok> outcome =
          restart(
              edit, Objects.requireNonNull(edit.before().topic(topic.getKey())), topic.getValue());
      if (outcome.isRefused()) {
        return outcome;
      }
      count += topic.getValue().size();
    }
    return note(
        edit,
        RecoveryChanges.WHOLE_ORDER,
        "unsafe recovery: " + Quantities.count(count, "partition") + " started empty");
  }

  private static long startTermOf(PartitionOfTopic placed) {
    return placed.topic().config().getRestoredFrom().getPartitionsList().stream()
        .filter(source -> source.getPartition() == placed.partition().partition())
        .mapToLong(PartitionSource::getStartTerm)
        .findFirst()
        .orElse(0);
  }

  /** Replaces partitions of one topic; the commands are by partition number. */
  private static Decision<Ok> restart(
      ImageEdit edit, TopicImage topic, Map<Integer, RestorePartition> commands) {
    List<PartitionImage> partitions = new ArrayList<>(topic.partitions());
    List<PartitionSource> sources = new ArrayList<>();
    for (Map.Entry<Integer, RestorePartition> one : commands.entrySet()) {
      int number = one.getKey();
      Assignment assignment = one.getValue().getAssignment();
      List<Integer> brokerIds = assignment.getBrokerIdsList();
      PartitionImage lost = partitions.get(number);
      Decision<Ok> checked =
          TopicChanges.check(
              edit.before(), assignment, Math.min(brokerIds.size(), topic.replicationFactor()));
      if (checked.isRefused()) {
        return checked;
      }
      if (!MetadataImage.isCoordinator(lost.raftGroupId())) {
        partitions.set(
            number,
            PartitionImage.created(number, edit.takeRaftGroupId(), brokerIds, edit.index()));
      } else if (lost.members().hasNoLifeLeft(brokerIds)) {
        return Decision.refuse(
            Errors.invalid(
                "broker_ids", brokerIds.toString(), "a broker has used up its replica lives"));
      } else {
        partitions.set(number, lost.restarted(brokerIds, edit.index()));
      }
      sources.add(
          one.getValue().getSource().toBuilder()
              .setPartition(number)
              .setRestoreTimeMs(edit.timeMs())
              .build());
    }
    edit.removeTopic(topic);
    edit.putTopic(topic.withRestored(partitions, sources, edit.index()));
    QueueGroupChanges.restartQueues(edit, topic, commands);
    return Decision.ok();
  }

  private static Decision<Ok> note(ImageEdit edit, long raftGroupId, String message) {
    return OperationChanges.note(
        edit, NoteForced.newBuilder().setGroupId(raftGroupId).setMessage(message).build());
  }
}
