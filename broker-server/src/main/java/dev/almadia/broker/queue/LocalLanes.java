// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.partition.core.queue.LeaseToken;
import dev.almadia.broker.partition.core.queue.Leasing;
import dev.almadia.broker.partition.core.queue.QueueFacts;
import dev.almadia.broker.partition.core.queue.QueueLeader;
import dev.almadia.broker.partition.core.queue.QueueState;
import dev.almadia.broker.partition.core.queue.StepDraft;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.internal.v1.CallLaneRequest;
import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.ReportLanesRequest;
import dev.almadia.internal.v1.ReportLanesResponse;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveResponse;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/** Serves QueueLaneService with the lanes of this broker. Any thread; nothing blocks. */
final class LocalLanes {
  private final QueueLanes lanes;
  private final BrokerContext broker;

  LocalLanes(QueueLanes lanes) {
    this.lanes = lanes;
    this.broker = lanes.broker;
  }

  CompletableFuture<CallLaneResponse> call(CallLaneRequest request) {
    return Async.ifAccepted(
        lanes.find(request.getLane()),
        lane ->
            call(lane, request).thenApply(answer -> answer.setAvailable(lane.available()).build()));
  }

  private CompletableFuture<CallLaneResponse.Builder> call(
      QueueLane lane, CallLaneRequest request) {
    CallLaneResponse.Builder answer = CallLaneResponse.newBuilder();
    return switch (request.getCallCase()) {
      case RECEIVE ->
          lane.receive(request.getReceive().getMaxRecords(), request.getReceive().getMaxBytes())
              .thenApply(answer::setReceived);
      case SETTLE -> settle(lane, request.getSettle()).thenApply(answer::setSettled);
      case REDRIVE ->
          redrive(lane, request.getRedrive().getOffsetsList()).thenApply(answer::setRedriven);
      case WATCH_MS -> lane.watch(request.getWatchMs()).thenApply(ok -> answer);
      case CALL_NOT_SET ->
          Async.refused(Errors.invalid("call", "", "is not known to this version"));
    };
  }

  private static CompletableFuture<SettleResponse> settle(QueueLane lane, SettleRequest request) {
    int scope = LeaseToken.scopeOf(lane.group, request.getTopic());
    List<LeaseToken> tokens =
        request.getSettlementsList().stream()
            .map(one -> LeaseToken.decode(one.getLease(), scope).value())
            .toList();
    TransactionHandle transaction =
        request.getTransaction().isEmpty()
            ? null
            : Handles.decode(request.getTransaction()).value();
    return lane.inStep(
        step -> {
          SettleResponse.Builder answer = SettleResponse.newBuilder();
          for (int i = 0; i < tokens.size(); i++) {
            answer.addResults(step.settle(tokens.get(i), request.getSettlements(i), transaction));
          }
          return answer.build();
        });
  }

  private CompletableFuture<RedriveResponse> redrive(QueueLane lane, List<Long> offsets) {
    // A read starts again after each wait for the object store, and keeps what it has found.
    Map<Long, Optional<Integer>> keys = new HashMap<>();
    return lane.partition
        .confirmLeader()
        .thenCompose(
            view ->
                lane.partition.read(
                    broker.readPool(),
                    () -> {
                      LongFunction<Optional<LeasedRecord>> finder = lane.reader.finder(view);
                      new TreeSet<>(offsets)
                          .forEach(
                              offset ->
                                  keys.computeIfAbsent(
                                      offset, same -> finder.apply(same).map(Leasing::keyOf)));
                      return keys;
                    }))
        .thenCompose(
            read ->
                lane.inStep(
                    step -> {
                      RedriveResponse.Builder answer = RedriveResponse.newBuilder();
                      for (long offset : offsets) {
                        answer.addOutcomes(
                            read.getOrDefault(offset, Optional.empty())
                                .map(key -> step.redrive(offset, key))
                                .orElse(RedriveOutcome.REDRIVE_OUTCOME_GONE));
                      }
                      return answer.build();
                    }));
  }

  CompletableFuture<ReportLanesResponse> report(ReportLanesRequest request) {
    ReadPool pool = broker.readPool().newLane();
    List<CompletableFuture<CallLaneResponse>> reports = new ArrayList<>();
    for (LaneName name : request.getLanesList()) {
      reports.add(
          Async.ifAccepted(
                  lanes.find(name),
                  lane ->
                      request.getWithStats()
                          ? measure(lane, pool)
                          : CompletableFuture.completedFuture(glance(lane)))
              .exceptionally(
                  thrown ->
                      CallLaneResponse.newBuilder()
                          .setReport(
                              QueuePartition.newBuilder()
                                  .setFailure(Failures.of(Async.errorOf(thrown))))
                          .build()));
    }
    return Async.all(reports)
        .thenApply(all -> ReportLanesResponse.newBuilder().addAllLanes(all).build());
  }

  private CallLaneResponse glance(QueueLane lane) {
    CallLaneResponse.Builder answer = CallLaneResponse.newBuilder();
    MetadataImage image = broker.image();
    PartitionOfTopic placed = image.partitionOf(lane.partition.raftGroupId());
    QueueImage queue = QueueImage.find(image, lane.group, lane.partition.raftGroupId());
    if (placed != null && queue != null) {
      QueueState applied =
          lane.partition
              .queues()
              .applied()
              .get(queue.start(placed.partition().partition()).getId());
      if (applied != null) {
        answer.setOldestOffset(applied.oldestOffset());
      }
    }
    lane.peek(QueueLeader::whyEmpty).ifPresent(answer::setReceived);
    return answer.setAvailable(lane.available()).build();
  }

  private CompletableFuture<CallLaneResponse> measure(QueueLane lane, ReadPool pool) {
    return lane.partition
        .confirmLeader()
        .thenCompose(view -> lane.inStep(StepDraft::report))
        .thenCompose(report -> completed(broker, lane, report, pool))
        .thenApply(report -> CallLaneResponse.newBuilder().setReport(report).build());
  }

  /** Adds what a step does not know: the age, and the advice on dead letters. */
  static CompletableFuture<QueuePartition> completed(
      BrokerContext broker, QueueLane lane, QueuePartition report, ReadPool pool) {
    if (report.getStats().getBacklog() == 0) {
      return CompletableFuture.completedFuture(report);
    }
    return lane.partition.read(
        pool,
        () -> {
          GroupView view = lane.view();
          QueueStats.Builder stats = report.getStats().toBuilder();
          long offset = Math.max(report.getOldestOffset(), view.logStartOffset());
          if (offset == report.getNextOffset()) {
            // Kafka's markers and aborted records are no work.
            long visible =
                Math.max(
                    offset,
                    Math.min(lane.partition.firstVisible(view, offset), report.getEndOffset()));
            stats.setBacklog(stats.getBacklog() - (visible - offset));
            offset = visible;
          }
          if (offset < report.getEndOffset()) {
            stats.setOldestAgeMs(
                Math.max(0, broker.wallMillis() - lane.reader.appendTimeMs(view, offset)));
          }
          QueueFacts facts = lane.facts(view);
          if (stats.getDead() > 0 && facts != null) {
            stats.setDeadLetterAdvice(lane.deadLetters.advice(facts.queue()));
          }
          return report.toBuilder().setStats(stats).build();
        });
  }
}
