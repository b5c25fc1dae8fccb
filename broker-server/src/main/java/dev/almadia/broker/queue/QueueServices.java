// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.coordinator.transaction.TransactionServices;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.topics.QueueChecks;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.CallLaneRequest;
import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.QueueLaneServiceGrpc;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.ListQueueGroupsRequest;
import dev.almadia.v1.ListQueueGroupsResponse;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.RedriveRequest;
import dev.almadia.v1.RedriveResponse;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import io.grpc.Context;
import io.grpc.ServerServiceDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The part of a broker that is about queue groups. Made once, before the broker starts. */
public final class QueueServices implements KafkaQueueCalls {
  /** How long a report of offsets waits for a partition without a leader. */
  private static final long OFFSETS_MS = 1_000;

  private final Leaders leaders;
  private final NeededRecords holds;
  private final QueueLanes lanes;
  private final LocalLanes local;
  private final LaneCalls calls;
  private final JobHandler jobs;
  private final QueueLookup lookup;
  private final SettleHandler settling;
  private final ReceiveHandler receiving;
  private final LetterHandler letters;
  private final QueueAdmin admin;
  private final QueueReports reports;

  /** Starts the lanes of the partitions that this broker leads. */
  public QueueServices(
      PartitionReads reads,
      ControlParts parts,
      PositionLookup positions,
      TransactionServices transactions,
      GroupCalls groups) {
    this.leaders = reads.leaders();
    BrokerContext broker = leaders.broker();
    lanes = new QueueLanes(broker, parts.partitions(), transactions);
    lookup = new QueueLookup(broker);
    admin = new QueueAdmin(parts, lookup, positions);
    local = new LocalLanes(lanes, admin);
    calls = new LaneCalls(leaders, local);
    jobs = new JobHandler(leaders, calls, lookup);
    settling = new SettleHandler(leaders, calls, lookup, transactions.calls());
    receiving = new ReceiveHandler(leaders, calls, lookup, settling);
    LetterStore store = new LetterStore(reads, positions, groups);
    holds = new NeededRecords(broker, parts.partitions(), store);
    KeptJobs kept = new KeptJobs(broker, jobs, (request, call) -> reopen(request, true, call));
    var redrives =
        new LetterHandler.Parts(
            broker,
            store,
            (request, call) -> reopen(request, false, call),
            new Republisher(broker, transactions));
    letters = new LetterHandler(leaders, lookup, redrives, jobs, kept);
    reports = new QueueReports(broker, calls, lookup, new LetterCounts(broker, store));
    lanes.start();
  }

  /** Closes the lanes, after the broker's timers have ended. */
  public void close() {
    lanes.close();
  }

  @Override
  public Optional<QueueGroup> find(String group) {
    return Optional.ofNullable(leaders.broker().image().queueGroups().get(group))
        .map(stored -> QueueReports.describe(stored, topic -> true).build());
  }

  @Override
  public CompletableFuture<QueueGroup> subscribe(
      CreateQueueGroupRequest request, CallContext member) {
    return admin.subscribe(request, member);
  }

  @Override
  public MemoryBounds memory() {
    return leaders.broker().memory();
  }

  @Override
  public CompletableFuture<List<Integer>> awaitWork(ReceiveRequest request, CallContext call) {
    return receiving.awaitWork(request, call);
  }

  @Override
  public CompletableFuture<ReceiveResponse> receive(ReceiveRequest request, CallContext call) {
    return receiving.receive(request, call);
  }

  @Override
  public CompletableFuture<SettleResponse> settle(SettleRequest request, CallContext call) {
    return settling.settle(request, call);
  }

  @Override
  public CompletableFuture<SettleResponse> settleAllOrNone(
      SettleRequest request, CallContext call) {
    return settling.settleAllOrNone(request, call);
  }

  @Override
  public CompletableFuture<QueuePartition> report(
      String group, String topic, int partition, CallContext call) {
    return lookup
        .find(group, topic, List.of(partition), call)
        .thenCompose(queue -> calls.report(List.of(queue.lane(partition)), true, call, OFFSETS_MS))
        .thenApply(answers -> answers.get(0).value().getReport());
  }

  public CompletableFuture<ListQueueGroupsResponse> list(
      ListQueueGroupsRequest request, CallContext call) {
    return reports.list(request, call);
  }

  /** What retention has to spare. */
  public NeededRecords holds() {
    return holds;
  }

  /**
   * The oldest unfinished offsets of these lanes, from their leaders. A lane is missing if it has
   * no leader, or has not begun. The future never fails.
   */
  public CompletableFuture<Map<LaneName, Long>> oldestOffsets(List<LaneName> names) {
    return calls
        .report(names, false, CallContext.detached(Caller.SYSTEM, Context.ROOT), OFFSETS_MS)
        .thenApply(reports -> {
          Map<LaneName, Long> offsets = new HashMap<>();
          for (int i = 0; i < reports.size(); i++) {
            if (!reports.get(i).isRefused() && reports.get(i).value().hasOldestOffset()) {
              offsets.put(names.get(i), reports.get(i).value().getOldestOffset());
            }
          }
          return offsets;
        });
  }

  /**
   * It is not repeated after a lost answer, because a worker may have finished the records again.
   */
  private CompletableFuture<RedriveResponse> reopen(
      RedriveRequest request, boolean onlyKept, CallContext call) {
    // The lane's call is this broker's own, also if the redrive was forwarded to it. It ends with
    // the caller's rights.
    Context own = Context.ROOT.withValue(CallRights.KEY, CallRights.KEY.get(call.context()));
    return Async.ifAccepted(
            QueueChecks.check(request),
            ok ->
                lookup.find(
                    request.getGroup(), request.getTopic(), List.of(request.getPartition()), call))
        .thenCompose(queue ->
            calls.call(
                CallLaneRequest.newBuilder()
                    .setLane(queue.lane(request.getPartition()))
                    .setRedrive(request)
                    .setOnlyKept(onlyKept)
                    .build(),
                leaders.budget(call.deadline()),
                Retryable::is,
                own))
        .thenApply(CallLaneResponse::getRedriven);
  }

  public ServerServiceDefinition forClients() {
    return ServerServiceDefinition.builder(QueueServiceGrpc.getServiceDescriptor())
        .addMethod(QueueServiceGrpc.getReceiveMethod(), Answers.unary(receiving::receive))
        .addMethod(QueueServiceGrpc.getSettleMethod(), Answers.unary(settling::settle))
        .addMethod(QueueServiceGrpc.getCreateQueueGroupMethod(), Answers.unary(admin::create))
        .addMethod(QueueServiceGrpc.getUpdateQueueGroupMethod(), Answers.unary(admin::update))
        .addMethod(QueueServiceGrpc.getDeleteQueueGroupMethod(), Answers.unary(admin::delete))
        .addMethod(QueueServiceGrpc.getGetQueueGroupMethod(), Answers.unary(reports::get))
        .addMethod(QueueServiceGrpc.getListQueueGroupsMethod(), Answers.unary(reports::list))
        .addMethod(QueueServiceGrpc.getListDeadLettersMethod(), Answers.unary(letters::list))
        .addMethod(QueueServiceGrpc.getRedriveDeadLettersMethod(), Answers.unary(letters::redrive))
        .addMethod(QueueServiceGrpc.getResetQueueMethod(), Answers.unary(admin::reset))
        .addMethod(QueueServiceGrpc.getRedriveMethod(), Answers.unary(letters::redriveOffsets))
        .addMethod(QueueServiceGrpc.getListJobsMethod(), Answers.unary(jobs::list))
        .addMethod(QueueServiceGrpc.getChangeJobMethod(), Answers.unary(jobs::change))
        .build();
  }

  /** QueueLaneService, for the internal port only. */
  public ServerServiceDefinition forBrokers() {
    return ServerServiceDefinition.builder(QueueLaneServiceGrpc.getServiceDescriptor())
        .addMethod(
            QueueLaneServiceGrpc.getCallLaneMethod(),
            Answers.unary((request, call) -> local.call(request)))
        .addMethod(
            QueueLaneServiceGrpc.getReportLanesMethod(),
            Answers.unary((request, call) -> local.report(request)))
        .addMethod(QueueLaneServiceGrpc.getClaimQueueMethod(), Answers.unary(admin::serveClaim))
        .build();
  }
}
