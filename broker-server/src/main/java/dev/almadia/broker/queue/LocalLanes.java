// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.partition.core.queue.JobListing;
import dev.almadia.broker.partition.core.queue.LeaseToken;
import dev.almadia.broker.partition.core.queue.Leasing;
import dev.almadia.broker.partition.core.queue.QueueFacts;
import dev.almadia.broker.partition.core.queue.QueueLeader;
import dev.almadia.broker.partition.core.queue.QueueState;
import dev.almadia.broker.partition.core.queue.QueueSums;
import dev.almadia.broker.partition.core.queue.StepDraft;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.broker.partition.log.RedriveFence;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.internal.v1.CallLaneRequest;
import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.ListLaneJobs;
import dev.almadia.internal.v1.ReportLanesRequest;
import dev.almadia.internal.v1.ReportLanesResponse;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.QueueWorker;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveResponse;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import dev.almadia.v1.SettleResult;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/** Serves QueueLaneService with the lanes of this broker. Any thread; nothing blocks. */
final class LocalLanes {
  /** The names in one report; the counts of workers stay whole. */
  private static final int WORKER_BYTES_MAX = 1 << 20;

  private final QueueLanes lanes;
  private final BrokerContext broker;
  private final QueueAdmin admin;

  LocalLanes(QueueLanes lanes, QueueAdmin admin) {
    this.admin = admin;
    this.lanes = lanes;
    this.broker = lanes.broker;
  }

  CompletableFuture<CallLaneResponse> call(CallLaneRequest request) {
    return Async.ifAccepted(
        lanes.find(request.getLane()), lane -> call(lane, request).thenApply(lane::withEstimate));
  }

  private CompletableFuture<CallLaneResponse.Builder> call(
      QueueLane lane, CallLaneRequest request) {
    CallLaneResponse.Builder answer = CallLaneResponse.newBuilder();
    return switch (request.getCallCase()) {
      case RECEIVE -> claimAndReceive(lane, request.getReceive()).thenApply(answer::setReceived);
      case ANNOUNCE -> {
        lane.activity.heard(request.getAnnounce().getNamesList());
        yield CompletableFuture.completedFuture(answer);
      }
      case LIST_JOBS -> listJobs(lane, request.getListJobs());
      case PROBE ->
          claim(lane)
              .thenCompose(ok -> probe(lane, request.getProbe().getOffsetsList()))
              .thenApply(answer::setRedriven);
      case CHANGE_JOB ->
          lane.inStep(step -> step.change(request.getChangeJob()))
              .thenApply(before -> answer.addJobs(before.value()));
      case SETTLE ->
          settle(lane, request.getSettle(), request.getAllOrNone()).thenApply(answer::setSettled);
      case REDRIVE ->
          claim(lane)
              .thenCompose(ok ->
                  request.getOnlyKept()
                      ? redriveKept(lane, request.getRedrive().getOffsetsList())
                      : redrive(lane, request.getRedrive().getOffsetsList()))
              .thenApply(answer::setRedriven);
      case WATCH_MS ->
          lane.watch(request.getWatchMs(), request.getKnowsLast()).thenApply(ok -> answer);
      case CALL_NOT_SET ->
          Async.refused(Errors.invalid("call", "", "is not known to this version"));
    };
  }

  private Optional<QueueImage> unclaimed(QueueLane lane) {
    MetadataImage image = broker.image();
    return Optional.ofNullable(QueueImage.find(image, lane.group, lane.partition.raftGroupId()))
        .filter(queue -> queue.isUnclaimed(image));
  }

  /**
   * A claim and a mirror's copy both replace one revision of the group, so no copy comes after a
   * lease. If the claim fails or has not arrived here, the caller retries as after a failover.
   */
  private CompletableFuture<Decision.Ok> claim(QueueLane lane) {
    CompletableFuture<Decision.Ok> ok = CompletableFuture.completedFuture(Decision.Ok.OK);
    return unclaimed(lane)
        .map(queue ->
            Async.decided(admin.claim(queue))
                .thenCompose(
                    ended -> unclaimed(lane).isEmpty() ? ok : Async.refused(lane.noLeader())))
        .orElse(ok);
  }

  /** A worker that finds no work leaves the queue to its mirror. */
  private CompletableFuture<ReceiveResponse> claimAndReceive(
      QueueLane lane, ReceiveRequest request) {
    if (unclaimed(lane).isEmpty()) {
      return receive(lane, request);
    }
    return lane.inStep(StepDraft::report)
        .thenCompose(current ->
            lane.peek(QueueLeader::available).orElse(0) > 0
                ? claim(lane).thenCompose(ok -> receive(lane, request))
                : CompletableFuture.completedFuture(ReceiveResponse.getDefaultInstance()));
  }

  private static CompletableFuture<ReceiveResponse> receive(
      QueueLane lane, ReceiveRequest request) {
    return lane.receive(request)
        .thenApply(leased -> {
          lane.activity.delivered(leased);
          return leased;
        });
  }

  /** Needs no step, so it leaves a partition asleep. Only a new lane waits for its first one. */
  private static CompletableFuture<CallLaneResponse.Builder> listJobs(
      QueueLane lane, ListLaneJobs call) {
    Supplier<Optional<CallLaneResponse.Builder>> page =
        () -> lane.peek((queue, facts) -> new JobListing(queue, facts).page(call));
    return page.get()
        .map(CompletableFuture::completedFuture)
        .orElseGet(() ->
            lane.inStep(StepDraft::report)
                .thenApply(
                    begun -> page.get().orElseThrow(() -> new BrokerException(lane.noLeader()))));
  }

  private static CompletableFuture<SettleResponse> settle(
      QueueLane lane, SettleRequest request, boolean isAllOrNone) {
    int scope = LeaseToken.scopeOf(lane.group, request.getTopic());
    List<LeaseToken> tokens =
        request.getSettlementsList().stream()
            .map(one -> LeaseToken.decode(one.getLease(), scope).value())
            .toList();
    TransactionHandle transaction =
        request.getTransaction().isEmpty()
            ? null
            : Handles.decode(request.getTransaction()).value();
    return lane.inStep(step -> {
      SettleResponse.Builder answer = SettleResponse.newBuilder();
      for (int i = 0; isAllOrNone && i < tokens.size(); i++) {
        SettleResult result =
            step.withoutEffect(tokens.get(i), request.getSettlements(i), transaction);
        if (result != null && result.hasFailure()) {
          return answer.addAllResults(Collections.nCopies(tokens.size(), result)).build();
        }
      }
      for (int i = 0; i < tokens.size(); i++) {
        answer.addResults(step.settle(tokens.get(i), request.getSettlements(i), transaction));
      }
      return answer.build();
    });
  }

  /** A job whose letter is being committed is still dead, although its row may be finished. */
  private static CompletableFuture<RedriveResponse> probe(QueueLane lane, List<Long> offsets) {
    return lane.inStep(step -> offsets.stream().map(step::probe).toList())
        .thenApply(outcomes -> {
          List<Long> committing = lane.deadLetters.committing();
          RedriveResponse.Builder answer = RedriveResponse.newBuilder();
          for (int i = 0; i < offsets.size(); i++) {
            answer.addOutcomes(
                committing.contains(offsets.get(i))
                    ? RedriveOutcome.REDRIVE_OUTCOME_LATER
                    : outcomes.get(i));
          }
          return answer.build();
        });
  }

  /** It needs no read, because a kept row has its key. */
  private static CompletableFuture<RedriveResponse> redriveKept(
      QueueLane lane, List<Long> offsets) {
    return lane.inStep(step ->
        RedriveResponse.newBuilder()
            .addAllOutcomes(offsets.stream().map(step::redriveKept).toList())
            .build());
  }

  private CompletableFuture<RedriveResponse> redrive(QueueLane lane, List<Long> offsets) {
    // A read starts again after each wait for the object store, and keeps what it has found.
    Map<Long, Optional<Integer>> keys = new HashMap<>();
    return lane.partition
        .confirmLeader()
        .thenCompose(view ->
            lane.partition.read(
                broker.readPool(),
                () -> {
                  LongFunction<Optional<LeasedRecord>> finder = lane.reader.finder(view);
                  new TreeSet<>(offsets)
                      .forEach(offset ->
                          keys.computeIfAbsent(
                              offset, same -> finder.apply(same).map(Leasing::keyOf)));
                  return keys;
                }))
        .thenCompose(read -> reopen(lane, offsets, read));
  }

  private static CompletableFuture<RedriveResponse> reopen(
      QueueLane lane, List<Long> offsets, Map<Long, Optional<Integer>> keys) {
    RedriveFence fence = lane.partition.queues().fence();
    long trimmedBefore = fence.beginRedrive();
    return lane.inStep(
            step -> {
              RedriveResponse.Builder answer = RedriveResponse.newBuilder();
              for (long offset : offsets) {
                answer.addOutcomes(
                    keys.getOrDefault(offset, Optional.empty())
                        .filter(_ -> offset >= trimmedBefore)
                        .map(key -> step.redrive(offset, key))
                        .orElse(RedriveOutcome.REDRIVE_OUTCOME_GONE));
              }
              return answer.build();
            })
        .whenComplete((_, _) -> fence.endRedrive());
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
              .exceptionally(thrown ->
                  CallLaneResponse.newBuilder()
                      .setReport(
                          QueuePartition.newBuilder()
                              .setFailure(Failures.of(Async.errorOf(thrown))))
                      .build()));
    }
    return Async.all(reports).thenApply(LocalLanes::fitted);
  }

  private static ReportLanesResponse fitted(List<CallLaneResponse> lanes) {
    ReportLanesResponse.Builder answer = ReportLanesResponse.newBuilder();
    long bytes = 0;
    for (CallLaneResponse lane : lanes) {
      List<QueueWorker> workers = lane.getFigures().getWorkersList();
      int kept = 0;
      while (kept < workers.size() && bytes < WORKER_BYTES_MAX) {
        bytes += workers.get(kept++).getSerializedSize();
      }
      answer.addLanes(
          kept == workers.size()
              ? lane
              : lane.toBuilder()
                  .setFigures(
                      lane.getFigures().toBuilder()
                          .clearWorkers()
                          .addAllWorkers(workers.subList(0, kept)))
                  .build());
    }
    return answer.build();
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
    return lane.withEstimate(answer);
  }

  private CompletableFuture<CallLaneResponse> measure(QueueLane lane, ReadPool pool) {
    return lane.partition
        .confirmLeader()
        .thenCompose(view -> lane.inStep(StepDraft::report))
        .thenCompose(report -> completed(broker, lane, report, pool));
  }

  /**
   * Adds what a step does not know: the ages, the lane's activity, and the advice on dead letters.
   */
  static CompletableFuture<CallLaneResponse> completed(
      BrokerContext broker, QueueLane lane, QueuePartition report, ReadPool pool) {
    CallLaneResponse unread = withActivity(lane, report);
    if (report.getStats().getBacklog() == 0) {
      return CompletableFuture.completedFuture(unread);
    }
    return lane.partition.read(
        pool,
        () -> {
          GroupView view = lane.view();
          QueueStats.Builder stats = report.getStats().toBuilder();
          long offset = Math.max(QueueSums.backlogOffset(report), view.logStartOffset());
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
          CallLaneResponse.Builder whole = unread.toBuilder();
          whole.getReportBuilder().setStats(stats);
          if (unread.hasFigures()) {
            whole.getFiguresBuilder().setOldestDueAgeMs(lane.dueAge.ageMs(lane, view));
          }
          return whole.build();
        });
  }

  static CallLaneResponse withActivity(QueueLane lane, QueuePartition report) {
    CallLaneResponse.Builder answer = CallLaneResponse.newBuilder().setReport(report);
    lane.peek(lane.activity::figures).ifPresent(answer::setFigures);
    return answer.build();
  }
}
