// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicMirrors;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.core.retention.PartitionLog;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderCall;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.TrimPartitionResponse;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Serves TrimPartition on the partition's leader. It repeats the trim, which is idempotent, and
 * responds when the log start has advanced. Any thread; logs are read on the read pool.
 */
public final class PartitionTrims {
  private static final long BUDGET_MS = 5000;

  private final BrokerContext context;
  private final Router router;
  private final Forwarder forwarder;
  private final LocalPartitions partitions;

  public PartitionTrims(
      BrokerContext context, Router router, Forwarder forwarder, LocalPartitions partitions) {
    this.context = context;
    this.router = router;
    this.forwarder = forwarder;
    this.partitions = partitions;
  }

  /** Starts the trim. Call it on the thread of the call's handler. */
  public CompletableFuture<TrimPartitionResponse> start(TrimPartitionRequest request) {
    Decision<Ok> checked = check(request);
    CallContext call = CallContext.current();
    return checked.isRefused()
        ? Async.refused(checked.error())
        : Async.inCall(
            new TopicLookup(context).find(request.getTopic(), request.getPartition(), call),
            topic ->
                Async.ifAccepted(
                    TopicMirrors.checkOwn(topic, "be trimmed"),
                    ok -> new Trim(request, call).start()));
  }

  private static Decision<Ok> check(TrimPartitionRequest request) {
    if (TopicNames.isInternal(request.getTopic())) {
      return Decision.refuse(
          Errors.invalid(
              "topic", request.getTopic(), "is an internal topic; clients cannot use it"));
    }
    return request.getBeforeOffset() >= 0
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                "before_offset",
                String.valueOf(request.getBeforeOffset()),
                "must not be negative"));
  }

  /** A trim point, and the disk space that it gives back to each replica. */
  private record Found(TrimPoint cut, long freedBytes) {}

  /** One call. One step at a time, each on the thread that ended the last. */
  private final class Trim implements LeaderCall.Steps<TrimPartitionResponse> {
    private final TrimPartitionRequest request;
    private final Hop hop;
    private final Caller caller;
    private final @Nullable Deadline deadline = Context.current().getDeadline();
    private final RetryBudget budget = RetryBudget.of(context, deadline, BUDGET_MS);

    /** The first trim that was requested; null before that. */
    private @Nullable Found asked;

    Trim(TrimPartitionRequest request, CallContext call) {
      this.request = request;
      this.hop = call.hop();
      this.caller = call.caller();
    }

    private CompletableFuture<TrimPartitionResponse> start() {
      return LeaderCall.start(context, hop, Context.current().fork(), budget, this)
          .exceptionallyCompose(thrown -> {
            BrokerError error = Statuses.errorOf(thrown);
            return asked != null && error != null && Retryable.is(error)
                ? Async.refused(unknown())
                : CompletableFuture.failedFuture(thrown);
          });
    }

    @Override
    public Route route() {
      return router.route(request.getTopic(), request.getPartition(), hop);
    }

    @Override
    public boolean isRetryable(BrokerError error, boolean wasForwarded) {
      return !Retryable.isOfObjectStore(error)
          && LeaderCall.Steps.super.isRetryable(error, wasForwarded);
    }

    @Override
    public CompletableFuture<TrimPartitionResponse> forward(int brokerId) {
      TopicImage topic = context.image().topic(request.getTopic());
      // A lost answer does not matter: it may be asked for again.
      return forwarder.unary(
          new Forwarder.Destination(brokerId, topic == null ? 0 : topic.topicId(), caller),
          TopicServiceGrpc.getTrimPartitionMethod(),
          request,
          Forwarder.Effect.READ,
          deadline);
    }

    @Override
    public CompletableFuture<TrimPartitionResponse> runLocally(Route.Local local) {
      Partition partition = partitions.get(local.raftGroupId());
      return partition
          .confirmLeader()
          .thenCompose(view ->
              partition
                  .space()
                  .isDiskLow()
                  .thenCompose(isLow ->
                      partition.read(context.readPool(), () -> find(partition, view, isLow))))
          .thenCompose(found -> trim(partition, found));
    }

    private Found find(Partition partition, GroupView view, boolean isDiskLow) {
      partition.trims().checkOwn(request.getTopic()).require();
      long before = request.getBeforeOffset();
      if (before > view.highWatermark()) {
        throw new BrokerException(
            Errors.invalid(
                "before_offset",
                String.valueOf(before),
                "must be at most the high watermark, " + view.highWatermark()));
      }
      try {
        PartitionLog log = partition.batches().log(view, before);
        if (log.endOffset() < before) {
          throw new BrokerException(notNow()); // the leader's own disk is behind
        }
        TrimPoint cut = TrimPoint.before(log, before);
        return new Found(cut, partition.space().freedBy(cut, isDiskLow));
      } catch (StoreException e) {
        context.raft().report(view.groupId(), e);
        throw e;
      }
    }

    private CompletableFuture<TrimPartitionResponse> trim(Partition partition, Found found) {
      Found first = asked == null ? found : asked;
      if (found.cut().isNothing() || request.getValidateOnly()) {
        return CompletableFuture.completedFuture(answer(first));
      }
      asked = first;
      return advance(partition, found.cut()).thenApply(_ -> answer(first));
    }

    private CompletableFuture<Ok> advance(Partition partition, TrimPoint cut) {
      GroupView view = partition.view();
      if (view != null && view.logStartOffset() >= cut.startOffset()) {
        return CompletableFuture.completedFuture(Ok.OK);
      }
      long pauseMs = view == null || view.role() != Role.LEADER ? -1 : budget.nextPauseMs();
      if (pauseMs < 0) {
        return Async.refused(notNow());
      }
      partition.trims().trim(cut);
      return Async.pause(context, pauseMs).thenCompose(_ -> advance(partition, cut));
    }

    private TrimPartitionResponse answer(Found found) {
      TrimPoint cut = found.cut();
      return TrimPartitionResponse.newBuilder()
          .setLogStartOffset(cut.startOffset())
          .setRemovedRecords(cut.records())
          .setRemovedBytes(cut.bytes())
          .setFreedBytes(found.freedBytes())
          .build();
    }

    private BrokerError notNow() {
      return Errors.noLeader(request.getTopic(), request.getPartition());
    }

    private BrokerError unknown() {
      return BrokerError.of(
          ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
          "Partition "
              + request.getPartition()
              + " of topic '"
              + request.getTopic()
              + "' may still be trimmed; it is safe to repeat the trim",
          "topic",
          request.getTopic(),
          "partition",
          request.getPartition());
    }
  }
}
