// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.RecordFilter;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Later;
import dev.almadia.broker.routing.LeaderCall;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.ReadConsistency;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Fetch: reads from one partition at its leader, here or on another broker, or from the replica
 * here if the reader allows some staleness, and waits for records without holding a thread. Any
 * thread may call; nothing blocks.
 */
public final class FetchHandler {
  /** Longest wait that a request may ask for, in milliseconds. */
  static final int WAIT_MS_MAX = 30_000;

  /** What a forwarded call may take beyond its wait, in milliseconds. */
  private static final long FORWARD_MARGIN_MS = 5_000;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final TopicLookup topics;
  private final LogReader reader;
  private final Freshness freshness;

  /** Of clients' own calls that may wait, in the order in which they came. */
  private final Map<Long, Context.CancellableContext> waits = new ConcurrentSkipListMap<>();

  private final AtomicLong lastWait = new AtomicLong();

  public FetchHandler(Leaders leaders, TopicLookup topics, LogReader reader, Freshness freshness) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.topics = topics;
    this.reader = reader;
    this.freshness = freshness;
  }

  /** Reads. What it waits for ends with the call's context. */
  public CompletableFuture<OpaqueFetchResponse> fetch(FetchRequest request, CallContext call) {
    BrokerError error = refusalOf(request);
    return error != null
        ? Later.refused(error)
        : topics
            .find(request.getTopic(), call)
            .thenCompose(topic -> new Read(request, call, topic).start());
  }

  /**
   * Reads for a client that may wait. A broker that shuts down lets nobody wait: it answers at once
   * with what there is, as if the time was over.
   */
  public CompletableFuture<OpaqueFetchResponse> poll(FetchRequest request, CallContext call) {
    // With min_offset the end of the wait is a refusal, and that would be wrong.
    if (request.getMaxWaitMs() <= 0 || request.hasMinOffset()) {
      return fetch(request, call);
    }
    Context.CancellableContext wait = call.context().withCancellation();
    long number = lastWait.incrementAndGet();
    waits.put(number, wait);
    return fetch(request, call.in(wait))
        .exceptionallyCompose(
            thrown ->
                wait.isCancelled() && !call.context().isCancelled()
                    ? fetch(request.toBuilder().clearMaxWaitMs().build(), call)
                    : CompletableFuture.failedFuture(thrown))
        .whenComplete(
            (answer, thrown) -> {
              waits.remove(number);
              wait.cancel(null);
            });
  }

  /** Called a few times a second. */
  public void tick() {
    if (broker.isShuttingDown()) {
      waits.values().forEach(wait -> wait.cancel(null));
    }
  }

  /** Why a request is not allowed, whatever the partition; null if it is. */
  static @Nullable BrokerError refusalOf(FetchRequest request) {
    if (request.getMaxRecords() < 0) {
      return Errors.invalid(
          "max_records", String.valueOf(request.getMaxRecords()), "must not be negative");
    }
    if (request.getMaxBytes() < 0) {
      return Errors.invalid(
          "max_bytes", String.valueOf(request.getMaxBytes()), "must not be negative");
    }
    if (request.getMaxWaitMs() < 0 || request.getMaxWaitMs() > WAIT_MS_MAX) {
      return Errors.invalid(
          "max_wait_ms",
          String.valueOf(request.getMaxWaitMs()),
          "must be from 0 to " + WAIT_MS_MAX);
    }
    if (request.getEndOffset() < 0) {
      return Errors.invalid(
          "end_offset", String.valueOf(request.getEndOffset()), "must not be negative");
    }
    if (request.getMinOffset() < 0) {
      return Errors.invalid(
          "min_offset", String.valueOf(request.getMinOffset()), "must not be negative");
    }
    BrokerError staleness = ReplicaFetch.refusalOf(request);
    if (staleness != null) {
      return staleness;
    }
    Decision<Ok> filter = RecordFilter.check(request.getFilter());
    return filter.isRefused()
        ? filter.error()
        : Positions.refusalOf("position", request.getPosition());
  }

  /** One fetch; one step at a time. */
  private final class Read implements LeaderCall.Steps<OpaqueFetchResponse> {
    private final CallContext call;
    private final TopicImage topic;
    private final RetryBudget budget;
    private final Deadline waitUntil;
    private FetchRequest request;
    private boolean needsLeader;

    private Read(FetchRequest request, CallContext call, TopicImage topic) {
      this.request = request;
      this.call = call.about(topic.topicId());
      this.topic = topic;
      this.budget = leaders.budget(call.deadline());
      this.waitUntil = broker.deadlineAfter(request.getMaxWaitMs());
      this.needsLeader =
          request.getConsistency() != ReadConsistency.READ_CONSISTENCY_BOUNDED_STALENESS;
    }

    private CompletableFuture<OpaqueFetchResponse> start() {
      return LeaderCall.start(broker, call.hop(), call.context(), budget, this);
    }

    /** To the leader, or to the replica here if that may answer, too. */
    @Override
    public Route route() {
      Route route = leaders.route(topic, request.getPartition(), call.hop());
      GroupView replica = needsLeader || route instanceof Route.Refused ? null : followerHere();
      return replica == null ? route : new Route.Local(replica.groupId(), replica.term());
    }

    /** The replica here, if there is one that does not lead. */
    private @Nullable GroupView followerHere() {
      GroupView view =
          broker.groups().view(topic.partitions().get(request.getPartition()).groupId());
      return view == null || view.role() == Role.LEADER ? null : view;
    }

    @Override
    public CompletableFuture<OpaqueFetchResponse> here(Route.Local local) {
      return (needsLeader || followerHere() == null
              ? new LocalFetch(broker, reader, request, call, waitUntil).start(local.groupId())
              : readFollower(local.groupId()))
          .thenApply(
              answer -> answer.toBuilder().setHint(leaders.router().hint(local.groupId())).build());
    }

    /** Whatever is wrong with that replica, the leader knows better. */
    private CompletableFuture<OpaqueFetchResponse> readFollower(long groupId) {
      ReplicaFetch fetch = new ReplicaFetch(broker, reader, freshness, call, waitUntil);
      return fetch
          .start(request, groupId)
          .exceptionallyCompose(
              thrown -> {
                needsLeader = true;
                request = fetch.rest();
                return start();
              });
    }

    @Override
    public CompletableFuture<OpaqueFetchResponse> there(int brokerId) {
      long waitMs = Math.max(0, waitUntil.timeRemaining(TimeUnit.MILLISECONDS));
      long bytesMax = request.getMaxBytes();
      if (call.clientBytesMax() > 0) {
        bytesMax =
            bytesMax == 0 ? call.clientBytesMax() : Math.min(bytesMax, call.clientBytesMax());
      }
      FetchRequest rest =
          request.toBuilder()
              .setMaxWaitMs((int) waitMs)
              .setMaxBytes(bytesMax)
              .clearConsistency()
              .clearMaxStalenessMs()
              .build();
      return leaders
          .forwarder()
          .unary(
              Leaders.at(brokerId, topic),
              DataMethods.FETCH,
              rest,
              Forwarder.Effect.READ,
              broker.deadlineAfter(waitMs + FORWARD_MARGIN_MS));
    }

    /** A leader that cannot read its disk hands over, if there is somebody to take it. */
    @Override
    public boolean isRetryable(BrokerError error, boolean isOfOther) {
      return !Retryable.isOverload(error)
          && (LeaderCall.Steps.super.isRetryable(error, isOfOther)
              || error.reason() == ErrorReason.ERROR_REASON_DATA_CORRUPTION);
    }
  }
}
