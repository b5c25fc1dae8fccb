// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.BrokerStates;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.internal.v1.EndOperation;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OperationEnd;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.SetBrokerState;
import dev.almadia.v1.Blocker;
import dev.almadia.v1.BrokerState;
import dev.almadia.v1.Operation;
import dev.almadia.v1.OperationState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds, lists, describes and cancels operations. Pure. */
public final class Operations {
  private static final String PREFIX = "operations/";
  private static final long MS_PER_SECOND = 1000;

  private Operations() {}

  /** The operation of this name, such as operations/1234 or 1234. */
  public static Decision<OperationImage> find(MetadataImage image, String name) {
    OperationImage operation = image.operations().get(idOf(name));
    return operation == null
        ? Decision.refuse(ClusterErrors.operationNotFound(name))
        : Decision.accept(operation);
  }

  /** The number in a name, -1 if there is none. */
  private static long idOf(String name) {
    String id = name.startsWith(PREFIX) ? name.substring(PREFIX.length()) : name;
    boolean isNumber =
        !id.isEmpty() && id.length() < 19 && id.chars().allMatch(c -> c >= '0' && c <= '9');
    return isNumber ? Long.parseLong(id) : -1;
  }

  /**
   * Parses a page token, which names the previous page's last operation. Older ones follow it.
   *
   * @return the exclusive upper bound of the next page's ids
   */
  public static Decision<Long> endOf(String pageToken) {
    if (pageToken.isEmpty()) {
      return Decision.accept(Long.MAX_VALUE);
    }
    long id = pageToken.startsWith(PREFIX) ? idOf(pageToken) : -1;
    return id < 0 ? Decision.refuse(PageRules.badToken(pageToken)) : Decision.accept(id);
  }

  /**
   * Operations for an answer, the newest first.
   *
   * @param endId only those with a lower id
   */
  public static List<Operation> list(
      MetadataImage image, ClusterFacts facts, boolean runningOnly, long endId) {
    List<Operation> shown = new ArrayList<>();
    for (OperationImage operation :
        image.operations().headMap(endId, false).descendingMap().values()) {
      if (operation.isRunning() || !runningOnly) {
        shown.add(describe(image, facts, operation));
      }
    }
    return shown;
  }

  /** The operation that a plan would start, without a name. */
  public static Operation planned(AdminPlan plan) {
    MetadataCommand command = plan.command();
    OperationRecord record =
        switch (command.getCommandCase()) {
          case SET_BROKER_STATE -> command.getSetBrokerState().getOperation();
          case UPDATE_TOPIC ->
              OperationRecord.newBuilder()
                  .setKind(OperationKind.REPLICATION.apiName())
                  .setTopic(command.getUpdateTopic().getTopic())
                  .build();
          default -> command.getStartOperation().getOperation();
        };
    return Operation.newBuilder()
        .setKind(record.getKind())
        .setResource(OperationImage.resourceOf(record.getBrokerId(), record.getTopic()))
        .setRequestedBy(record.getRequestedBy())
        .setTotal(plan.moves().size())
        .setEtaSeconds(-1)
        .build();
  }

  /** Whether a blocker stays until an operator acts. */
  public static boolean needsOperator(Blocker blocker) {
    return !Blockers.TRANSIENT.contains(blocker.getCode());
  }

  /** How far a running operation is. */
  public static OperationProgress progress(
      MetadataImage image, ClusterFacts facts, OperationImage operation) {
    return ProgressCalculator.operation(image, facts, operation);
  }

  /** The operation for an answer, with progress and blockers if it runs. */
  public static Operation describe(
      MetadataImage image, ClusterFacts facts, OperationImage operation) {
    Operation.Builder shown =
        Operation.newBuilder()
            .setName(operation.name())
            .setKind(operation.kind().apiName())
            .setResource(operation.resource())
            .setState(operation.state())
            .setStartTimeMs(operation.startTimeMs())
            .setEndTimeMs(operation.endTimeMs())
            .setMessage(operation.message())
            .setRequestedBy(operation.requestedBy())
            .setTotal(operation.total())
            .setDone(operation.done());
    if (!operation.isRunning()) {
      return shown.build();
    }
    OperationProgress progress = progress(image, facts, operation);
    return shown
        .setDone(progress.done())
        .setTotal(progress.total())
        .setDoneBytes(progress.doneBytes())
        .setTotalBytes(progress.totalBytes())
        .setEtaSeconds(etaSeconds(progress, facts.wallMillis() - operation.startTimeMs()))
        .addAllBlockers(progress.blockers())
        .setMessage(Blockers.lineOf(progress.blockers()))
        .build();
  }

  /** Extrapolates the speed so far, in bytes if known; -1 until there is progress. */
  private static long etaSeconds(OperationProgress progress, long tookMillis) {
    if (progress.isDone() || progress.done() == progress.total()) {
      return 0;
    }
    boolean isByBytes = progress.totalBytes() > 0;
    double done = isByBytes ? progress.doneBytes() : progress.done();
    double total = isByBytes ? progress.totalBytes() : progress.total();
    return done <= 0 || tookMillis <= 0
        ? -1
        : (long) Math.ceil(tookMillis * (total - done) / done / MS_PER_SECOND);
  }

  /**
   * Cancels a running operation. For a drain or decommission, the broker becomes active and moved
   * replicas stay. Moves in progress are reverted, and completed ones stay. A change of the
   * replication factor is reverted completely.
   */
  public static Decision<MetadataCommand> cancel(MetadataImage image, String name, long nowMs) {
    OperationImage operation = image.operations().get(idOf(name));
    if (operation == null || operation.state() != OperationState.OPERATION_STATE_RUNNING) {
      return Decision.refuse(ClusterErrors.operationNotFound(name));
    }
    MetadataCommand.Builder command = MetadataCommand.newBuilder().setTimeMs(nowMs);
    return switch (operation.kind()) {
      case DRAIN, DECOMMISSION -> activate(image, operation.brokerId(), command);
      case MOVE, REBALANCE, REPLICATION, REBUILD ->
          Decision.accept(command.setEndOperation(cancelled(image, operation)).build());
      case RESEED, RECOVER ->
          Decision.refuse(
              Errors.invalid(
                  "name",
                  name,
                  "is a " + operation.kind().apiName() + ", which cannot be cancelled"));
    };
  }

  private static Decision<MetadataCommand> activate(
      MetadataImage image, int brokerId, MetadataCommand.Builder command) {
    BrokerState active = BrokerState.BROKER_STATE_ACTIVE;
    return BrokerStates.check(image, brokerId, active, Set.of())
        .map(ok ->
            command
                .setSetBrokerState(
                    SetBrokerState.newBuilder().setBrokerId(brokerId).setState(active))
                .build());
  }

  private static EndOperation cancelled(MetadataImage image, OperationImage operation) {
    EndOperation.Builder end =
        EndOperation.newBuilder()
            .setOperationId(operation.id())
            .setEnd(OperationEnd.OPERATION_END_CANCELLED);
    int moved = 0;
    for (Move move : operation.kind().hasMoves() ? operation.moves() : List.<Move>of()) {
      PartitionOfTopic placed = image.partitionOf(move.raftGroupId());
      GroupTarget back = backOf(image, move, operation.replicationFactorBefore() > 0);
      if (back != null) {
        end.addBack(back);
      } else if (placed != null && placed.partition().replicas().equals(move.after())) {
        moved++;
      }
    }
    String stay =
        operation.replicationFactorBefore() > 0
            ? "cancelled; the replication factor is "
                + operation.replicationFactorBefore()
                + " again"
            : "cancelled; " + moved + " of " + operation.total() + " were moved and stay";
    return end.setDone(moved).setMessage(stay).build();
  }

  /**
   * The target that reverts a move; null if the move is done or was superseded. A move that has not
   * begun gets one too, because the command that begins it may be in the log already. The
   * precondition leaves the partition alone otherwise.
   */
  private static @Nullable GroupTarget backOf(
      MetadataImage image, Move move, boolean backInAnyCase) {
    if (!TargetPlanner.isPending(image, move) && !isRevertible(image, move, backInAnyCase)) {
      return null;
    }
    return GroupTarget.newBuilder()
        .setGroupId(move.raftGroupId())
        .addAllBrokerIds(move.before())
        .addAllExpectedBrokerIds(move.after())
        .build();
  }

  private static boolean isRevertible(MetadataImage image, Move move, boolean backInAnyCase) {
    PartitionOfTopic placed = image.partitionOf(move.raftGroupId());
    if (placed == null
        || move.before().equals(move.after())
        || !placed.partition().replicas().equals(move.after())) {
      return false;
    }
    // The controller copies replicas that were given up again, a few at a time.
    boolean losesOnly = move.after().containsAll(move.before());
    return !placed.partition().isSettled() || (backInAnyCase && losesOnly);
  }
}
