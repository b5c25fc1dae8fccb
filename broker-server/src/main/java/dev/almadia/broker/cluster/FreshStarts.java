// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import com.google.common.collect.Lists;
import dev.almadia.broker.cluster.core.PartitionRestoreRules;
import dev.almadia.broker.cluster.core.RaftGroupRecovery;
import dev.almadia.broker.cluster.core.RecoveryPlan;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.StartEmpty;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.RecoverAction;
import dev.almadia.v1.RestorePartitionRequest;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last step of an unsafe recovery: partitions without a survivor start anew. Their disks are
 * given up by then, so no replica can come back. Any thread; nothing blocks.
 *
 * <ol>
 *   <li>Coordinators start empty, because the next steps need all of them.
 *   <li>Partitions without tiering start empty, at the highest offset that anyone knows.
 *   <li>Partitions with tiering are restored, one at a time.
 * </ol>
 */
final class FreshStarts {
  private static final Logger LOG = LoggerFactory.getLogger(FreshStarts.class);

  /** Partitions in one command, so that it stays small. */
  private static final int BATCH = 500;

  /** A plan reads the object store for so many partitions, and waits so long for each source. */
  private static final int PREVIEWS_MAX = 100;

  private static final long PREVIEW_MS = 2_000;

  /** Forced coordinators and admitted disks need a moment, so a refused step is repeated. */
  private static final long RETRY_MS = 30_000;

  private static final long PAUSE_MS = 250;

  private final ControlContext context;
  private final Router router;
  private final RecoveryRecords records;
  private final PartitionRestore restores;
  private final GroupRewinder groups;

  FreshStarts(ControlParts parts, PartitionRestore restores, GroupRewinder groups) {
    this.context = parts.context();
    this.router = parts.router();
    this.records = new RecoveryRecords(parts);
    this.restores = restores;
    this.groups = groups;
  }

  /** Finds out where the partitions would go on, as far as that is possible now. Never fails. */
  CompletableFuture<?> preview(RecoveryPlan plan, RecoveryReport report) {
    Deadline until = context.deadlineAfter(PREVIEW_MS);
    CompletableFuture<Ok> saved =
        Async.inTurn(
            context,
            plan.partitions(RecoverAction.RECOVER_ACTION_RESTORE).stream()
                .limit(PREVIEWS_MAX)
                .toList(),
            one ->
                until.isExpired()
                    ? CompletableFuture.completedFuture(Ok.OK)
                    : restores
                        .savedEnd(plan.partitionOf(one))
                        .thenAccept(end -> report.reached(one.raftGroupId(), end)));
    CompletableFuture<Ok> known = findEnds(plan, report);
    return Async.within(
        context,
        CompletableFuture.allOf(Async.watched(saved), Async.watched(known))
            .handle((done, thrown) -> Ok.OK),
        PREVIEW_MS,
        Ok.OK);
  }

  /** Starts the partitions anew. Never fails: the report names failures. */
  CompletableFuture<Ok> run(RecoveryPlan plan, CallContext call, RecoveryReport report) {
    return new Run(plan, call, report).run();
  }

  private static List<RaftGroupRecovery> empty(RecoveryPlan plan, boolean isCoordinator) {
    return plan.partitions(RecoverAction.RECOVER_ACTION_START_EMPTY).stream()
        .filter(one -> MetadataImage.isCoordinator(one.raftGroupId()) == isCoordinator)
        .toList();
  }

  private CompletableFuture<Ok> findEnds(RecoveryPlan plan, RecoveryReport report) {
    List<Long> ids = new ArrayList<>();
    for (RaftGroupRecovery one : empty(plan, false)) {
      long id = one.raftGroupId();
      report.reached(id, Math.max(plan.knownEnd(one), context.heardEnds().of(id)));
      ids.add(id);
    }
    return groups
        .highestOffsets(ids)
        .thenApply(offsets -> {
          offsets.forEach(report::reached);
          report.groupsRead();
          return Ok.OK;
        });
  }

  /** The steps of one recovery. They run one at a time. */
  private final class Run {
    private final RecoveryPlan plan;
    private final CallContext call;
    private final RecoveryReport report;
    private final Deadline retries = context.deadlineAfter(RETRY_MS);

    Run(RecoveryPlan plan, CallContext call, RecoveryReport report) {
      this.plan = plan;
      this.call = call;
      this.report = report;
    }

    CompletableFuture<Ok> run() {
      List<RaftGroupRecovery> coordinators = empty(plan, true);
      List<RaftGroupRecovery> others = empty(plan, false);
      return step(coordinators, () -> startEmpty(coordinators))
          .thenCompose(ok ->
              step(
                  others,
                  () ->
                      findEnds(plan, report)
                          .thenCompose(found -> rewind(others))
                          .thenCompose(rewound -> startEmpty(others))))
          .thenCompose(ok ->
              Async.inTurn(
                  context,
                  plan.partitions(RecoverAction.RECOVER_ACTION_RESTORE),
                  one -> step(List.of(one), () -> restore(one))));
    }

    private CompletableFuture<Ok> step(
        List<RaftGroupRecovery> partitions, Supplier<CompletableFuture<?>> work) {
      if (partitions.stream().noneMatch(this::isLeft)) {
        return CompletableFuture.completedFuture(Ok.OK);
      }
      return Async.startOn(Async.timer(context), () -> work.get().thenApply(done -> Ok.OK))
          .exceptionallyCompose(thrown -> {
            BrokerError error = Async.errorOf(thrown);
            if (!retries.isExpired() && mayPass(error)) {
              return Async.pause(context, PAUSE_MS).thenCompose(paused -> step(partitions, work));
            }
            LOG.warn(
                "unsafe: Raft group {} cannot start anew: {}",
                partitions.get(0).raftGroupId(),
                error.message());
            partitions.stream()
                .filter(this::isLeft)
                .forEach(one -> report.failed(one.raftGroupId(), error.message()));
            return CompletableFuture.completedFuture(Ok.OK);
          });
    }

    /** Each step may be repeated, also after an unknown outcome. */
    private static boolean mayPass(BrokerError error) {
      return (Retryable.is(error) && !Retryable.isOfObjectStore(error))
          || error.reason() == ErrorReason.ERROR_REASON_QUORUM_AT_RISK
          || error.reason() == ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
    }

    private boolean isLeft(RaftGroupRecovery one) {
      return !context.image().isDeleted(one.raftGroupId());
    }

    /** A member may have read further than anyone knows, and would pass over new records. */
    private CompletableFuture<?> rewind(List<RaftGroupRecovery> partitions) {
      Map<Long, Long> ends = new TreeMap<>();
      partitions.forEach(one -> ends.put(one.raftGroupId(), report.offsetOf(one.raftGroupId())));
      return groups.rewind(ends, false);
    }

    private CompletableFuture<Ok> startEmpty(List<RaftGroupRecovery> partitions) {
      return Async.inTurn(
          context, Lists.partition(partitions, BATCH), batch -> records.startEmpty(command(batch)));
    }

    private StartEmpty command(List<RaftGroupRecovery> batch) {
      MetadataImage image = context.image();
      List<RaftGroupRecovery> left =
          batch.stream().filter(one -> image.partitionOf(one.raftGroupId()) != null).toList();
      List<Assignment> assignments =
          PartitionRestoreRules.placeEmpty(
                  image,
                  left.stream()
                      .map(one -> Objects.requireNonNull(image.partitionOf(one.raftGroupId())))
                      .toList(),
                  context::isReachable)
              .value();
      StartEmpty.Builder command = StartEmpty.newBuilder();
      for (RaftGroupRecovery one : left) {
        long id = one.raftGroupId();
        long term = Math.max(plan.knownTerm(one), router.leaderOf(id).term());
        command.addPartitions(
            PartitionRestoreRules.emptyStart(plan.partitionOf(one), report.offsetOf(id), term)
                .setAssignment(assignments.get(command.getPartitionsCount())));
      }
      return command.build();
    }

    private CompletableFuture<?> restore(RaftGroupRecovery one) {
      PartitionOfTopic placed = plan.partitionOf(one);
      return restores
          .start(
              call,
              RestorePartitionRequest.newBuilder()
                  .setTopic(placed.topic().name())
                  .setPartition(placed.partition().partition())
                  .build())
          .thenAccept(restored -> {
            report.reached(one.raftGroupId(), restored.getEndOffset());
            report.lacks(one.raftGroupId(), restored.getRestored().getProblemsList());
          });
    }
  }
}
