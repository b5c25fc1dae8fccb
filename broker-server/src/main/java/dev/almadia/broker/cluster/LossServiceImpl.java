// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.log.LocalLosses;
import dev.almadia.broker.partition.segment.SegmentLosses;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.internal.v1.FindDamageRequest;
import dev.almadia.internal.v1.FindDamageResponse;
import dev.almadia.internal.v1.GiveUpInSegmentsRequest;
import dev.almadia.internal.v1.GiveUpInSegmentsResponse;
import dev.almadia.internal.v1.InspectEntriesRequest;
import dev.almadia.internal.v1.InspectEntriesResponse;
import dev.almadia.internal.v1.LossServiceGrpc;
import dev.almadia.internal.v1.ReplaceEntriesRequest;
import dev.almadia.internal.v1.ReplaceEntriesResponse;
import dev.almadia.internal.v1.SetSegmentAsideRequest;
import dev.almadia.internal.v1.SetSegmentAsideResponse;
import dev.almadia.raft.shard.GroupView;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Takes the steps of {@link BatchLosses} on this broker's replicas. Any thread. */
final class LossServiceImpl extends LossServiceGrpc.LossServiceImplBase {
  final LocalLosses logs;
  private final BrokerContext context;
  private final SegmentLosses segments;

  LossServiceImpl(ControlParts parts, SegmentLosses segments) {
    this.context = parts.context();
    this.logs = new LocalLosses(parts.partitions());
    this.segments = segments;
  }

  @Override
  public void findDamage(FindDamageRequest request, StreamObserver<FindDamageResponse> out) {
    Answers.sendWhenDone(out, find(request));
  }

  @Override
  public void inspectEntries(
      InspectEntriesRequest request, StreamObserver<InspectEntriesResponse> out) {
    Answers.sendWhenDone(out, inspect(request));
  }

  @Override
  public void replaceEntries(
      ReplaceEntriesRequest request, StreamObserver<ReplaceEntriesResponse> out) {
    Answers.sendWhenDone(out, logs.replace(request));
  }

  @Override
  public void giveUpInSegments(
      GiveUpInSegmentsRequest request, StreamObserver<GiveUpInSegmentsResponse> out) {
    Answers.sendWhenDone(out, giveUp(request));
  }

  @Override
  public void setSegmentAside(
      SetSegmentAsideRequest request, StreamObserver<SetSegmentAsideResponse> out) {
    Answers.sendWhenDone(out, segments.setAside(request));
  }

  CompletableFuture<InspectEntriesResponse> inspect(InspectEntriesRequest request) {
    return logs.inspect(request)
        .thenApply(found -> InspectEntriesResponse.newBuilder().setEvidence(found).build());
  }

  CompletableFuture<FindDamageResponse> find(FindDamageRequest request) {
    long raftGroupId = request.getGroupId();
    GroupView view = context.raft().view(raftGroupId);
    if (view == null || !view.leads() || MetadataImage.isCoordinator(raftGroupId)) {
      return logs.find(raftGroupId);
    }
    return logs.find(raftGroupId)
        .thenCombine(
            segments.plan(raftGroupId),
            (found, lost) -> found.toBuilder().setLeads(true).addAllLostInSegments(lost).build());
  }

  CompletableFuture<GiveUpInSegmentsResponse> giveUp(GiveUpInSegmentsRequest request) {
    return segments
        .giveUp(request.getGroupId(), request.getRangesList())
        .thenApply(done -> GiveUpInSegmentsResponse.getDefaultInstance());
  }
}
