// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.internal.v1.EndOperation;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.NoteForced;
import dev.almadia.internal.v1.OperationEnd;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.SetClusterConfig;
import dev.almadia.v1.OperationState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Applies the metadata commands about operations, cluster settings and recovery notes. */
final class OperationChanges {
  /** Ended operations that are kept. */
  static final int ENDED_MAX = 100;

  /** Operations that may run at a time, besides those about brokers. */
  static final int RUNNING_MAX = 100;

  /** Raft groups that one operation may move; more take another one. */
  static final int MOVES_MAX = 10_000;

  /** Recovery notes that are kept. */
  static final int FORCED_MAX = 100;

  private OperationChanges() {}

  /** Begins an operation by itself. One that changes a replication factor changes the topic's. */
  static Decision<Ok> start(ImageEdit edit, OperationRecord command) {
    OperationKind kind = OperationKind.of(command.getKind());
    if (kind == null) {
      return Decision.refuse(
          Errors.invalid("kind", command.getKind(), "must be the kind of an operation"));
    }
    Decision<Ok> outcome =
        kind == OperationKind.REPLICATION
            ? checkReplication(edit.before(), command)
            : checkMoves(edit.before(), command, 0);
    if (outcome.isRefused()) {
      return outcome;
    }
    outcome = begin(edit, command, command.getMovesCount());
    if (!outcome.isRefused() && kind == OperationKind.REPLICATION) {
      if (command.getTowardGoal()) {
        GoalChanges.raise(edit, command.getTopic(), command.getReplicationFactor());
      } else {
        setFactor(edit, command.getTopic(), command.getReplicationFactor());
      }
    }
    return outcome;
  }

  /** Writes down an operation that was checked. */
  static Decision<Ok> begin(ImageEdit edit, OperationRecord command, int total) {
    OperationKind kind = OperationKind.of(command.getKind());
    if (kind == null) {
      return Decision.refuse(
          Errors.invalid("kind", command.getKind(), "must be the kind of an operation"));
    }
    TopicImage topic = edit.before().topic(command.getTopic());
    TreeMap<Long, Move> moves = new TreeMap<>();
    for (GroupTarget move : command.getMovesList()) {
      PartitionOfTopic placed = edit.partitionOf(move.getGroupId());
      if (placed != null) {
        moves.put(
            move.getGroupId(),
            new Move(move.getGroupId(), placed.partition().replicas(), move.getBrokerIdsList()));
      }
    }
    edit.operations()
        .put(
            edit.index(),
            new OperationImage(
                edit.index(),
                kind,
                command.getBrokerId(),
                command.getTopic(),
                List.copyOf(moves.values()),
                total,
                0,
                kind == OperationKind.REPLICATION && topic != null ? topic.replicationFactor() : 0,
                OperationState.OPERATION_STATE_RUNNING,
                edit.timeMs(),
                0,
                "",
                command.getRequestedBy(),
                command.getThrottleBytesPerSecond()));
    return Decision.ok();
  }

  private static Decision<Ok> checkReplication(MetadataImage image, OperationRecord command) {
    TopicImage topic = image.topic(command.getTopic());
    if (topic == null) {
      return Decision.refuse(TopicErrors.notFound(command.getTopic()));
    }
    int factor = command.getReplicationFactor();
    if (factor < 1) {
      return Decision.refuse(
          Errors.invalid("replication_factor", String.valueOf(factor), "must be at least 1"));
    }
    if (command.getTowardGoal()
        && (factor <= topic.replicationFactor() || factor > topic.replicationGoal())) {
      // An operator has chosen a factor since the raise was planned.
      return Decision.refuse(ClusterErrors.placementChanged("topics/" + topic.name()));
    }
    Set<Long> moved = new TreeSet<>();
    command.getMovesList().forEach(move -> moved.add(move.getGroupId()));
    Set<Long> raftGroups = new TreeSet<>();
    topic.partitions().forEach(partition -> raftGroups.add(partition.raftGroupId()));
    return moved.equals(raftGroups)
        ? checkMoves(image, command, factor)
        : Decision.refuse(ClusterErrors.partitionsChanged());
  }

  /**
   * Checks whether these moves can be made.
   *
   * @param factor the replication factor to reach; 0 for the topic's
   */
  private static Decision<Ok> checkMoves(MetadataImage image, OperationRecord command, int factor) {
    if (command.getMovesCount() > MOVES_MAX) {
      return Decision.refuse(
          Errors.invalid(
              "moves", String.valueOf(command.getMovesCount()), "must be at most " + MOVES_MAX));
    }
    List<OperationImage> running = image.runningOperations();
    if (running.size() >= RUNNING_MAX) {
      return Decision.refuse(Errors.throttled("list of running operations", RUNNING_MAX));
    }
    TreeMap<Long, String> taken = new TreeMap<>();
    for (OperationImage operation : running) {
      if (operation.kind().hasMoves()) {
        operation.moves().forEach(move -> taken.put(move.raftGroupId(), operation.name()));
      }
    }
    Set<Long> seen = new TreeSet<>();
    for (GroupTarget move : command.getMovesList()) {
      PartitionOfTopic placed = image.partitionOf(move.getGroupId());
      if (placed == null) {
        return Decision.refuse(ClusterErrors.partitionsChanged());
      }
      String other = taken.get(move.getGroupId());
      if (other != null) {
        return Decision.refuse(ClusterErrors.operationInProgress(placed.resource(), other));
      }
      if (!seen.add(move.getGroupId())) {
        return Decision.refuse(
            Errors.invalid("moves", placed.resource(), "must name each partition once"));
      }
      Decision<Ok> checked = checkMove(image, placed, move, factor);
      if (checked.isRefused()) {
        return checked;
      }
    }
    return Decision.ok();
  }

  private static Decision<Ok> checkMove(
      MetadataImage image, PartitionOfTopic placed, GroupTarget move, int factor) {
    if (move.getExpectedBrokerIdsCount() > 0
        && !move.getExpectedBrokerIdsList().equals(placed.partition().replicas())) {
      return Decision.refuse(ClusterErrors.placementChanged(placed.resource()));
    }
    return TargetRules.check(
        image,
        placed,
        move.getBrokerIdsList(),
        factor == 0 ? placed.topic().replicationFactor() : factor);
  }

  private static void setFactor(ImageEdit edit, String name, int factor) {
    TopicImage topic = edit.before().topic(name);
    if (topic != null && (topic.replicationFactor() != factor || topic.replicationGoal() > 0)) {
      edit.putTopic(topic.withReplicationFactor(factor, edit.index()));
    }
  }

  /**
   * Ends an operation and reverts the given Raft groups, except those that have changed meanwhile.
   */
  static Decision<Ok> end(ImageEdit edit, EndOperation command) {
    OperationImage operation = edit.before().operations().get(command.getOperationId());
    if (operation == null || !operation.isRunning()) {
      return Decision.refuse(
          ClusterErrors.operationNotFound("operations/" + command.getOperationId()));
    }
    OperationState state = stateOf(command.getEnd());
    if (state == OperationState.OPERATION_STATE_UNSPECIFIED) {
      return Decision.refuse(
          Errors.invalid("end", command.getEnd().name(), "must say how it ended"));
    }
    if (state != OperationState.OPERATION_STATE_DONE && operation.replicationFactorBefore() > 0) {
      setFactor(edit, operation.topic(), operation.replicationFactorBefore());
    }
    for (GroupTarget back : command.getBackList()) {
      PartitionOfTopic placed = edit.partitionOf(back.getGroupId());
      if (placed != null && !TargetChanges.check(edit.before(), placed, back).isRefused()) {
        TargetChanges.put(edit, placed, back.getBrokerIdsList());
      }
    }
    edit.operations()
        .put(
            operation.id(),
            operation.ended(state, command.getDone(), command.getMessage(), edit.timeMs()));
    forgetOld(edit);
    return Decision.ok();
  }

  private static OperationState stateOf(OperationEnd end) {
    return switch (end) {
      case OPERATION_END_DONE -> OperationState.OPERATION_STATE_DONE;
      case OPERATION_END_CANCELLED -> OperationState.OPERATION_STATE_CANCELLED;
      case OPERATION_END_FAILED -> OperationState.OPERATION_STATE_FAILED;
      case OPERATION_END_UNSPECIFIED, UNRECOGNIZED -> OperationState.OPERATION_STATE_UNSPECIFIED;
    };
  }

  /** Ends the broker's running operations of this kind, because a new request supersedes them. */
  static void endOfBroker(ImageEdit edit, int brokerId, OperationKind kind, String message) {
    endOfBroker(edit, brokerId, kind, OperationState.OPERATION_STATE_CANCELLED, message);
  }

  /**
   * Ends the operations of a removed broker at once, because a new broker may join with its id
   * before the next check.
   */
  static void endOfRemoved(ImageEdit edit, int brokerId) {
    OperationState done = OperationState.OPERATION_STATE_DONE;
    OperationState cancelled = OperationState.OPERATION_STATE_CANCELLED;
    endOfBroker(edit, brokerId, OperationKind.DECOMMISSION, done, "done");
    endOfBroker(edit, brokerId, OperationKind.RESEED, cancelled, "broker " + brokerId + " is gone");
  }

  private static void endOfBroker(
      ImageEdit edit, int brokerId, OperationKind kind, OperationState state, String message) {
    for (OperationImage operation : edit.before().runningOperations()) {
      if (operation.kind() == kind && operation.brokerId() == brokerId) {
        int done = state == OperationState.OPERATION_STATE_DONE ? operation.total() : 0;
        edit.operations().put(operation.id(), operation.ended(state, done, message, edit.timeMs()));
      }
    }
    forgetOld(edit);
  }

  private static void forgetOld(ImageEdit edit) {
    List<Long> ended = new ArrayList<>();
    edit.operations()
        .forEach((id, operation) -> {
          if (!operation.isRunning()) {
            ended.add(id);
          }
        });
    for (int i = 0; i < ended.size() - ENDED_MAX; i++) {
      edit.operations().remove(ended.get(i));
    }
  }

  static Decision<Ok> config(ImageEdit edit, SetClusterConfig command) {
    if (command.hasLeaderBalancing()) {
      edit.setLeaderBalancing(command.getLeaderBalancing());
    }
    return Decision.ok();
  }

  static Decision<Ok> note(ImageEdit edit, NoteForced command) {
    List<ForcedNote> notes = new ArrayList<>(edit.before().forced());
    notes.add(
        new ForcedNote(edit.index(), edit.timeMs(), command.getGroupId(), command.getMessage()));
    edit.setForced(notes.subList(Math.max(0, notes.size() - FORCED_MAX), notes.size()));
    return Decision.ok();
  }
}
