// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.access;

import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.core.access.AccessQueries;
import dev.almadia.broker.cluster.monitor.BrokerPoll;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LongPoll;
import dev.almadia.broker.security.audit.AuditLog;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.AwaitAccessRequest;
import dev.almadia.internal.v1.AwaitAccessResponse;
import dev.almadia.internal.v1.BrokerAccessServiceGrpc;
import dev.almadia.internal.v1.GetBrokerReportRequest;
import dev.almadia.internal.v1.GetBrokerReportResponse;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.GetSecurityReportResponse;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Serves BrokerAccessService, and calls it on all brokers. Any thread; nothing blocks. */
final class BrokerAccessCalls extends BrokerAccessServiceGrpc.BrokerAccessServiceImplBase {
  /** A broker that needs longer for a change is reported as unconfirmed. */
  private static final long CONFIRM_MS = 2_000;

  private final BrokerContext context;
  private final Forwarder forwarder;
  private final BrokerPoll poll;
  private final AuditLog audit;

  BrokerAccessCalls(ControlParts parts, AuditLog audit) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
    this.poll = new BrokerPoll(context, forwarder);
    this.audit = audit;
  }

  @Override
  public void awaitAccess(AwaitAccessRequest request, StreamObserver<AwaitAccessResponse> out) {
    Answers.sendWhenDone(out, awaitHere(request.getRevision()));
  }

  @Override
  public void getBrokerReport(
      GetBrokerReportRequest request, StreamObserver<GetBrokerReportResponse> out) {
    Answers.send(out, GetBrokerReportResponse.newBuilder().setReport(audit.report()).build());
  }

  /** The report of all brokers that respond. Never fails. */
  CompletableFuture<GetSecurityReportResponse> report() {
    return poll.all(
            audit.report(),
            id ->
                poll.call(
                        id,
                        BrokerAccessServiceGrpc.getGetBrokerReportMethod(),
                        GetBrokerReportRequest.getDefaultInstance())
                    .thenApply(GetBrokerReportResponse::getReport))
        .thenApply(parts -> AccessQueries.mergeReports(context.image().brokers().keySet(), parts));
  }

  /** Waits until the reachable brokers have a revision. Returns the others. Never fails. */
  CompletableFuture<List<Integer>> awaitEverywhere(long revision) {
    List<CompletableFuture<List<Integer>>> waits = new ArrayList<>();
    for (int id : context.image().brokers().keySet()) {
      waits.add(
          Async.watched(awaitAt(id, revision))
              .handle((answer, thrown) ->
                  answer != null && answer.getApplied() ? List.of() : List.of(id)));
    }
    return Async.all(waits).thenApply(each -> each.stream().flatMap(List::stream).toList());
  }

  private CompletableFuture<AwaitAccessResponse> awaitAt(int brokerId, long revision) {
    if (brokerId == context.brokerId()) {
      return awaitHere(revision);
    }
    if (!context.isReachable(brokerId)) {
      return CompletableFuture.completedFuture(AwaitAccessResponse.getDefaultInstance());
    }
    return forwarder.unary(
        Forwarder.Destination.of(brokerId),
        BrokerAccessServiceGrpc.getAwaitAccessMethod(),
        AwaitAccessRequest.newBuilder().setRevision(revision).build(),
        Forwarder.Effect.READ,
        context.deadlineAfter(CONFIRM_MS));
  }

  private CompletableFuture<AwaitAccessResponse> awaitHere(long revision) {
    CompletableFuture<AwaitAccessResponse> done = new CompletableFuture<>();
    LongPoll.await(
        context,
        MetadataImage.METADATA_GROUP,
        view -> holds(view, revision),
        context.deadlineAfter(CONFIRM_MS),
        Context.ROOT,
        () -> {
          GroupView view = context.raft().view(MetadataImage.METADATA_GROUP);
          done.complete(
              AwaitAccessResponse.newBuilder()
                  .setApplied(view != null && holds(view, revision))
                  .build());
        });
    return done;
  }

  /** The entry must be on the local disk too, or a crash would bring the old rights back. */
  private boolean holds(GroupView view, long revision) {
    long index = revision - context.image().skips().revisions();
    return view.appliedIndex() >= index && view.durableIndex() >= index;
  }
}
