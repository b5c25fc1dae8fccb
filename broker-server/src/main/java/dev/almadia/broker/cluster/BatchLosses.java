// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import com.google.common.collect.Maps;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.topics.TopicQueries;
import dev.almadia.broker.partition.core.loss.LossMessages;
import dev.almadia.broker.partition.core.loss.LossPlan;
import dev.almadia.broker.partition.core.loss.LossPlanner;
import dev.almadia.broker.partition.core.repair.EntryCopies;
import dev.almadia.broker.partition.segment.SegmentLosses;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.FindDamageRequest;
import dev.almadia.internal.v1.FindDamageResponse;
import dev.almadia.internal.v1.GiveUpInSegmentsRequest;
import dev.almadia.internal.v1.GiveUpInSegmentsResponse;
import dev.almadia.internal.v1.InspectEntriesRequest;
import dev.almadia.internal.v1.InspectEntriesResponse;
import dev.almadia.internal.v1.LossServiceGrpc;
import dev.almadia.internal.v1.ReplaceEntriesRequest;
import dev.almadia.internal.v1.ReplaceEntriesResponse;
import dev.almadia.raft.core.Entry;
import dev.almadia.v1.GiveUpBatchesRequest;
import dev.almadia.v1.GiveUpBatchesResponse;
import dev.almadia.v1.TopicPartition;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Serves GiveUpBatches on any broker, because the partition may have no leader. Any thread; nothing
 * blocks.
 *
 * <p>Every call plans anew, and keeps nothing. Replicas get their stand-ins one after the other, so
 * of two concurrent calls the later one fails at the first replica. If a call breaks off after that
 * one, the others copy the stand-ins as they would copy any entry.
 */
public final class BatchLosses {
  /** A disk can take seconds for each unreadable sector. */
  private static final long DEADLINE_MS = TimeUnit.MINUTES.toMillis(30);

  private final BrokerContext context;
  private final Forwarder forwarder;
  private final LossServiceImpl local;

  public BatchLosses(ControlParts parts, SegmentLosses segments) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
    this.local = new LossServiceImpl(parts, segments);
  }

  /** For the internal port only. */
  public ServerServiceDefinition forBrokers() {
    return local.bindService();
  }

  CompletableFuture<GiveUpBatchesResponse> giveUp(GiveUpBatchesRequest request, CallContext call) {
    Deadline deadline =
        Objects.requireNonNullElse(call.deadline(), context.deadlineAfter(DEADLINE_MS));
    if (request.getTopic().isEmpty()) {
      return Async.refused(
          Errors.invalid(
              "topic",
              "",
              "must name a topic; entries of the metadata cannot be given up, see 'almadia cluster health'"));
    }
    // An older image could lack a member that has an intact copy.
    return context
        .metadataBarrier(deadline)
        .thenCompose(current -> new Run(request, context.image(), deadline).start(call));
  }

  private final class Run {
    private final GiveUpBatchesRequest request;
    private final Deadline deadline;
    private final TopicPartition partition;
    private final long raftGroupId;
    private final List<Integer> members;

    Run(GiveUpBatchesRequest request, MetadataImage image, Deadline deadline) {
      this.request = request;
      this.deadline = deadline;
      this.partition =
          TopicPartition.newBuilder()
              .setTopic(request.getTopic())
              .setPartition(request.getPartition())
              .build();
      PartitionImage found =
          TopicQueries.partition(image, request.getTopic(), request.getPartition())
              .value()
              .partition();
      this.raftGroupId = found.raftGroupId();
      this.members = LossPlanner.members(image, found, context::isReachable);
    }

    CompletableFuture<GiveUpBatchesResponse> start(CallContext call) {
      return askAll(
              LossServiceGrpc.getFindDamageMethod(),
              FindDamageRequest.newBuilder().setGroupId(raftGroupId).build(),
              local::find)
          .thenCompose(found ->
              plan(found.values())
                  .thenCompose(plan ->
                      Async.ifAccepted(
                          CallRights.check(call.context()), ok -> finish(plan, found))));
    }

    private CompletableFuture<LossPlan> plan(Collection<FindDamageResponse> found) {
      List<Long> indexes =
          found.stream()
              .flatMap(one -> one.getIndexesList().stream())
              .distinct()
              .sorted()
              .limit(LossMessages.ENTRIES_MAX)
              .toList();
      return askAll(
              LossServiceGrpc.getInspectEntriesMethod(),
              InspectEntriesRequest.newBuilder()
                  .setGroupId(raftGroupId)
                  .addAllIndexes(indexes)
                  .build(),
              local::inspect)
          .thenApply(answers -> Maps.transformValues(answers, InspectEntriesResponse::getEvidence))
          .thenCompose(evidence ->
              context
                  .readPool()
                  .supply(() ->
                      new LossPlanner(partition, raftGroupId, evidence).plan(indexes).value()));
    }

    private CompletableFuture<GiveUpBatchesResponse> finish(
        LossPlan plan, SortedMap<Integer, FindDamageResponse> found) {
      GiveUpBatchesResponse shown = plan.describe(raftGroupId, found.values());
      if (request.getValidateOnly() || (shown.getRangesCount() == 0 && plan.readable() == 0)) {
        return CompletableFuture.completedFuture(shown);
      }
      if (!shown.getConfirm().equals(request.getConfirm())) {
        return Async.refused(LossMessages.planChanged());
      }
      return Async.inTurn(
              context, plan.writeOrder(), write -> replace(write.getKey(), write.getValue()))
          .thenCompose(written -> giveUpInSegments(found))
          .thenApply(done -> shown.toBuilder().clearConfirm().build());
    }

    private CompletableFuture<ReplaceEntriesResponse> replace(int broker, List<Entry> entries) {
      return ask(
          broker,
          LossServiceGrpc.getReplaceEntriesMethod(),
          ReplaceEntriesRequest.newBuilder()
              .setGroupId(raftGroupId)
              .addAllEntries(entries.stream().map(EntryCopies::encode).toList())
              .build(),
          local.logs::replace,
          Forwarder.Effect.WRITE_ONCE);
    }

    private CompletableFuture<GiveUpInSegmentsResponse> giveUpInSegments(
        SortedMap<Integer, FindDamageResponse> found) {
      return found.entrySet().stream()
          .filter(one -> one.getValue().getLeads())
          .findFirst()
          .filter(leader -> leader.getValue().getLostInSegmentsCount() > 0)
          .map(leader ->
              ask(
                  leader.getKey(),
                  LossServiceGrpc.getGiveUpInSegmentsMethod(),
                  GiveUpInSegmentsRequest.newBuilder()
                      .setGroupId(raftGroupId)
                      .addAllRanges(leader.getValue().getLostInSegmentsList())
                      .build(),
                  local::giveUp,
                  Forwarder.Effect.WRITE_ONCE))
          .orElse(CompletableFuture.completedFuture(GiveUpInSegmentsResponse.getDefaultInstance()));
    }

    private <Q, R> CompletableFuture<SortedMap<Integer, R>> askAll(
        MethodDescriptor<Q, R> method, Q question, Function<Q, CompletableFuture<R>> here) {
      for (int broker : members) {
        if (!context.isReachable(broker)) {
          return Async.refused(silent(broker));
        }
      }
      return Async.all(
              members.stream()
                  .map(broker -> ask(broker, method, question, here, Forwarder.Effect.READ))
                  .toList())
          .thenApply(answers -> {
            SortedMap<Integer, R> byBroker = new TreeMap<>();
            for (int at = 0; at < answers.size(); at++) {
              byBroker.put(members.get(at), answers.get(at));
            }
            return byBroker;
          });
    }

    private <Q, R> CompletableFuture<R> ask(
        int broker,
        MethodDescriptor<Q, R> method,
        Q question,
        Function<Q, CompletableFuture<R>> here,
        Forwarder.Effect effect) {
      return broker == context.brokerId()
          ? here.apply(question)
          : forwarder.unary(Forwarder.Destination.of(broker), method, question, effect, deadline);
    }

    private BrokerError silent(int broker) {
      String name = request.getTopic() + "/" + request.getPartition();
      return ClusterErrors.quorumAtRisk(
          "Broker "
              + broker
              + " does not answer, and may have an intact copy of "
              + name
              + "; start it. If its disk is lost for good, start it with an empty one, or see 'almadia partitions unsafe-recover --lost "
              + broker
              + " --dry-run'",
          name,
          1);
    }
  }
}
