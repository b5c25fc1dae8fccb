// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.core.OtherCopies;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.CheckSegmentsRequest;
import dev.almadia.internal.v1.DigestReplicaRequest;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.core.config.ReplicaId;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has one replica read all that it holds, step by step, for {@link CopyProofs}. The log comes
 * first, so records that a roll takes from it meanwhile are read as a segment. Timer thread only.
 */
final class WitnessRead {
  private static final Logger LOG = LoggerFactory.getLogger(WitnessRead.class);

  /** The sizes of entries are not known here, so a step grows while it takes less than this. */
  private static final long STEP_MS = 100;

  private static final int STEP_ENTRIES_MIN = 16;
  private static final int STEP_ENTRIES_MAX = 4096;
  private static final long CALL_MS = 10_000;

  /** The witness paces the check of its segments. It gets the time for this rate. */
  private static final long SEGMENT_BYTES_PER_MS = 250;

  /** What was read counts for so long after the last step. */
  private static final long VALID_MS = 60_000;

  private final BrokerContext context;
  private final Forwarder forwarder;
  private final long raftGroupId;
  private final int witness;
  private ReplicaReport report;
  private long lastIndex;
  private long nextIndex = 1;
  private int stepEntries = STEP_ENTRIES_MIN;
  private boolean hasReadSegments;
  private boolean hasFailed;
  private Deadline valid;

  /** The last call, and whether it has succeeded. It may outlast many rounds. */
  private CompletableFuture<Boolean> step = CompletableFuture.completedFuture(true);

  /** Takes the best of the witnesses; there must be one. */
  WitnessRead(BrokerContext context, Forwarder forwarder, long raftGroupId, OtherCopies others) {
    this.context = context;
    this.forwarder = forwarder;
    this.raftGroupId = raftGroupId;
    this.witness = others.witnesses().get(0);
    this.report = others.reportOf(witness);
    this.lastIndex = others.lastIndex();
    this.valid = context.deadlineAfter(VALID_MS);
  }

  /** Takes newer reports, unless the read no longer counts. */
  boolean maybeFollow(OtherCopies others) {
    if (!others.witnesses().contains(witness) || (step.isDone() && valid.isExpired())) {
      return false;
    }
    report = others.reportOf(witness);
    // A new leader may have dropped entries that were never committed.
    lastIndex = Math.min(lastIndex, others.lastIndex());
    return true;
  }

  boolean isComplete() {
    return fromIndex() > lastIndex && (hasReadSegments || report.getSegments().getSegments() == 0);
  }

  private long fromIndex() {
    return Math.max(nextIndex, report.getFirstIndex());
  }

  /** Reads until the time is over, a step fails, or nothing is left. Never fails. */
  CompletableFuture<Ok> readUntil(Deadline end) {
    if (isComplete() || end.isExpired()) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    if (step.isDone()) {
      step = fromIndex() > lastIndex ? readSegments() : readEntries();
    }
    return Async.waitAtMost(context, step, end.timeRemaining(TimeUnit.MILLISECONDS) + 1, false)
        .thenCompose(
            hasRead -> hasRead ? readUntil(end) : CompletableFuture.completedFuture(Ok.OK));
  }

  private CompletableFuture<Boolean> readEntries() {
    long readable = Math.min(report.getCommitIndex(), report.getDurableIndex());
    long toIndex = Math.min(fromIndex() + stepEntries - 1, Math.min(lastIndex, readable));
    if (toIndex < fromIndex()) {
      return CompletableFuture.completedFuture(false);
    }
    var request =
        DigestReplicaRequest.newBuilder()
            .setGroupId(raftGroupId)
            .setFromIndex(fromIndex())
            .setToIndex(toIndex);
    Deadline quick = context.deadlineAfter(STEP_MS);
    return call(BrokerServiceGrpc.getDigestReplicaMethod(), request.build(), CALL_MS)
        .thenApply(digest -> {
          if (digest.isRefused()) {
            return failed(digest.error().message());
          }
          nextIndex = toIndex + 1;
          stepEntries =
              quick.isExpired()
                  ? Math.max(STEP_ENTRIES_MIN, stepEntries / 2)
                  : Math.min(STEP_ENTRIES_MAX, stepEntries * 2);
          valid = context.deadlineAfter(VALID_MS);
          return true;
        });
  }

  private CompletableFuture<Boolean> readSegments() {
    return call(
            BrokerServiceGrpc.getCheckSegmentsMethod(),
            CheckSegmentsRequest.newBuilder().setGroupId(raftGroupId).build(),
            CALL_MS + report.getSegments().getBytes() / SEGMENT_BYTES_PER_MS)
        .thenApply(check -> {
          if (check.isRefused() || !check.value().getProblem().isEmpty()) {
            return failed(check.isRefused() ? check.error().message() : check.value().getProblem());
          }
          // A replica that has just restarted may not have its list yet.
          hasReadSegments = check.value().getSegments() > 0;
          valid = context.deadlineAfter(VALID_MS);
          return hasReadSegments;
        });
  }

  private boolean failed(String why) {
    if (!hasFailed) {
      LOG.info(
          "broker {} has not shown all of Raft group {} yet: {}",
          ReplicaId.broker(witness),
          raftGroupId,
          why);
    }
    hasFailed = true;
    stepEntries = STEP_ENTRIES_MIN;
    return false;
  }

  private <Q, R> CompletableFuture<Decision<R>> call(
      MethodDescriptor<Q, R> method, Q request, long waitMs) {
    return Async.onTimer(
        context,
        Async.decided(
            forwarder.unary(
                Forwarder.Destination.of(ReplicaId.broker(witness)),
                method,
                request,
                Forwarder.Effect.READ,
                context.deadlineAfter(waitMs))));
  }
}
