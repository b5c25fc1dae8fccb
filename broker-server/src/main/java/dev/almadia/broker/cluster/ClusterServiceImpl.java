// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.AdminPlanner;
import dev.almadia.broker.cluster.core.Operations;
import dev.almadia.broker.cluster.core.Upgrades;
import dev.almadia.broker.cluster.monitor.MonitorQueries;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.SetClusterConfig;
import dev.almadia.v1.Balancing;
import dev.almadia.v1.Blocker;
import dev.almadia.v1.CancelOperationRequest;
import dev.almadia.v1.ChangeReplicationFactorRequest;
import dev.almadia.v1.ClusterEvent;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.DecommissionBrokerRequest;
import dev.almadia.v1.DrainBrokerRequest;
import dev.almadia.v1.ExplainRequest;
import dev.almadia.v1.ExplainResponse;
import dev.almadia.v1.FinishUpgradeRequest;
import dev.almadia.v1.GetBalancingRequest;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.GetClusterRequest;
import dev.almadia.v1.GetClusterResponse;
import dev.almadia.v1.GetHistoryRequest;
import dev.almadia.v1.GetHistoryResponse;
import dev.almadia.v1.GetOperationRequest;
import dev.almadia.v1.GetServerInfoRequest;
import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.GetSettingsRequest;
import dev.almadia.v1.GetSettingsResponse;
import dev.almadia.v1.GetUpgradeRequest;
import dev.almadia.v1.GiveUpBatchesRequest;
import dev.almadia.v1.GiveUpBatchesResponse;
import dev.almadia.v1.ListBrokersRequest;
import dev.almadia.v1.ListBrokersResponse;
import dev.almadia.v1.ListOperationsRequest;
import dev.almadia.v1.ListOperationsResponse;
import dev.almadia.v1.MoveReplicasRequest;
import dev.almadia.v1.Operation;
import dev.almadia.v1.OperationResponse;
import dev.almadia.v1.RebalanceRequest;
import dev.almadia.v1.RecommissionBrokerRequest;
import dev.almadia.v1.RecommissionBrokerResponse;
import dev.almadia.v1.RestorePartitionRequest;
import dev.almadia.v1.RestorePartitionResponse;
import dev.almadia.v1.ServerLimits;
import dev.almadia.v1.SetBalancingRequest;
import dev.almadia.v1.TransferLeadershipRequest;
import dev.almadia.v1.TransferLeadershipResponse;
import dev.almadia.v1.UndrainBrokerRequest;
import dev.almadia.v1.UndrainBrokerResponse;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import dev.almadia.v1.Upgrade;
import dev.almadia.v1.WatchClusterRequest;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;

/**
 * Implements ClusterService: brokers, operations, upgrades and health, as this broker sees them.
 */
final class ClusterServiceImpl extends ClusterServiceGrpc.ClusterServiceImplBase {
  /** Names of what this server can do at any feature level. */
  private static final List<String> FEATURES =
      List.of(
          "produce",
          "produce-stream",
          "fetch",
          "subscribe",
          "verify",
          "quorum-buffered",
          "compression",
          "filters",
          "replica-reads",
          "subscribe-offsets",
          "monitoring",
          "require-all-parts");

  /** Blockers shown per operation when the full list would be too large. */
  private static final int BLOCKERS_IN_LONG_LIST = 5;

  private final ControlContext context;
  private final Router router;

  private final ControlParts.ServerFacts server;

  private final ClusterFactsCollector collector;
  private final MetadataChanges changes;
  private final AdminRequests admin;
  private final LeaderTransfer transfers;
  private final OperationWaits operations;
  private final BrokerViews brokers;
  private final ClusterWatches watches;
  private final Recoveries recoveries;
  private final HealthQueries health;
  private final MonitorQueries monitor;

  /** The ways out of a loss of disks or batches. */
  record Recoveries(UnsafeRecovery unsafe, PartitionRestore restore, BatchLosses losses) {}

  ClusterServiceImpl(
      ControlParts parts,
      Recoveries recoveries,
      ClusterFactsCollector collector,
      ClusterWatches watches,
      HealthQueries health) {
    this.context = parts.context();
    this.router = parts.router();

    this.server = parts.facts();

    this.collector = collector;
    this.changes = new MetadataChanges(parts);
    this.admin = new AdminRequests(parts, collector);
    this.transfers = new LeaderTransfer(parts);
    this.operations = new OperationWaits(parts, collector);
    this.brokers = new BrokerViews(parts, collector);
    this.watches = watches;
    this.health = health;
    this.monitor = new MonitorQueries(context, parts.forwarder(), parts.load(), server.settings());
    this.recoveries = recoveries;
  }

  @Override
  public void drainBroker(DrainBrokerRequest request, StreamObserver<OperationResponse> out) {
    Answers.sendWhenDone(
        out,
        admin.begin(
            new AdminRequests.Request<>(
                ClusterServiceGrpc.getDrainBrokerMethod(),
                request,
                request.getValidateOnly(),
                0,
                planner -> planner.drain(request.getBrokerId()))));
  }

  @Override
  public void decommissionBroker(
      DecommissionBrokerRequest request, StreamObserver<OperationResponse> out) {
    Answers.sendWhenDone(
        out,
        admin.begin(
            new AdminRequests.Request<>(
                ClusterServiceGrpc.getDecommissionBrokerMethod(),
                request,
                request.getValidateOnly(),
                request.getThrottleBytesPerSecond(),
                planner -> planner.decommission(request.getBrokerId()))));
  }

  @Override
  public void moveReplicas(MoveReplicasRequest request, StreamObserver<OperationResponse> out) {
    Answers.sendWhenDone(
        out,
        admin.begin(
            new AdminRequests.Request<>(
                ClusterServiceGrpc.getMoveReplicasMethod(),
                request,
                request.getValidateOnly(),
                request.getThrottleBytesPerSecond(),
                planner ->
                    planner.move(
                        request.getMovesList(), request.getAllowReplicationFactorChange()))));
  }

  @Override
  public void changeReplicationFactor(
      ChangeReplicationFactorRequest request, StreamObserver<OperationResponse> out) {
    Answers.sendWhenDone(
        out,
        admin.begin(
            new AdminRequests.Request<>(
                ClusterServiceGrpc.getChangeReplicationFactorMethod(),
                request,
                request.getValidateOnly(),
                request.getThrottleBytesPerSecond(),
                planner ->
                    planner.replication(request.getTopic(), request.getReplicationFactor()))));
  }

  @Override
  public void rebalance(RebalanceRequest request, StreamObserver<OperationResponse> out) {
    Answers.sendWhenDone(
        out,
        admin.begin(
            new AdminRequests.Request<>(
                ClusterServiceGrpc.getRebalanceMethod(),
                request,
                request.getValidateOnly(),
                request.getThrottleBytesPerSecond(),
                AdminPlanner::rebalance)));
  }

  @Override
  public void undrainBroker(
      UndrainBrokerRequest request, StreamObserver<UndrainBrokerResponse> out) {
    Answers.sendWhenDone(
        out,
        admin.change(
            ClusterServiceGrpc.getUndrainBrokerMethod(),
            request,
            image -> admin.plain(image, planner -> planner.undrain(request.getBrokerId())),
            image ->
                UndrainBrokerResponse.newBuilder()
                    .setBroker(brokers.one(image, request.getBrokerId()))
                    .build(),
            image -> image.isActive(request.getBrokerId())));
  }

  @Override
  public void recommissionBroker(
      RecommissionBrokerRequest request, StreamObserver<RecommissionBrokerResponse> out) {
    Answers.sendWhenDone(
        out,
        admin.change(
            ClusterServiceGrpc.getRecommissionBrokerMethod(),
            request,
            image -> admin.plain(image, planner -> planner.recommission(request.getBrokerId())),
            image ->
                RecommissionBrokerResponse.newBuilder()
                    .setBroker(brokers.one(image, request.getBrokerId()))
                    .build(),
            image -> image.isActive(request.getBrokerId())));
  }

  @Override
  public void transferLeadership(
      TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> out) {
    Answers.sendWhenDone(out, transfers.start(request));
  }

  @Override
  public void getBalancing(GetBalancingRequest request, StreamObserver<Balancing> out) {
    Answers.send(out, brokers.balancing(context.image()));
  }

  @Override
  public void setBalancing(SetBalancingRequest request, StreamObserver<Balancing> out) {
    Answers.sendWhenDone(
        out,
        admin.change(
            ClusterServiceGrpc.getSetBalancingMethod(),
            request,
            image ->
                Decision.accept(
                    MetadataCommand.newBuilder()
                        .setTimeMs(admin.nowMs())
                        .setSetClusterConfig(
                            SetClusterConfig.newBuilder()
                                .setLeaderBalancing(request.getLeaderBalancing()))
                        .build()),
            brokers::balancing,
            image -> image.leaderBalancing() == request.getLeaderBalancing()));
  }

  @Override
  public void getOperation(GetOperationRequest request, StreamObserver<Operation> out) {
    Answers.sendWhenDone(out, operations.get(request).thenApply(redaction()::redact));
  }

  @Override
  public void listOperations(
      ListOperationsRequest request, StreamObserver<ListOperationsResponse> out) {
    PageBytes.checkSize(request.getPageSize());
    ClusterRedaction redaction = redaction();
    long endId = Operations.endOf(request.getPageToken()).value();
    Answers.sendWhenDone(
        out,
        collector
            .gather()
            .thenApply(
                facts -> Operations.list(context.image(), facts, request.getRunningOnly(), endId))
            .thenApply(all -> all.stream().map(redaction::redact).toList())
            .thenApply(all ->
                request.getPageSize() == 0 ? fitting(all) : page(all, request.getPageSize())));
  }

  /** The token is the name of the last operation on the page. */
  private ListOperationsResponse page(List<Operation> all, int size) {
    int count = PageBytes.of(size, GrpcServers.SEND_BYTES_MAX).count(all, size);
    return ListOperationsResponse.newBuilder()
        .addAllOperations(all.subList(0, count))
        .setNextPageToken(count == all.size() ? "" : all.get(count - 1).getName())
        .build();
  }

  /** Clients in most languages refuse more than 4 MiB. {@code GetOperation} tells all blockers. */
  private ListOperationsResponse fitting(List<Operation> all) {
    ListOperationsResponse.Builder list = ListOperationsResponse.newBuilder().addAllOperations(all);
    ListOperationsResponse whole = list.build();
    if (whole.getSerializedSize() <= GrpcServers.SEND_BYTES_MAX) {
      return whole;
    }
    for (Operation.Builder operation : list.getOperationsBuilderList()) {
      List<Blocker> first =
          operation.getBlockersList().stream().limit(BLOCKERS_IN_LONG_LIST).toList();
      operation.clearBlockers().addAllBlockers(first);
    }
    return list.build();
  }

  @Override
  public void cancelOperation(CancelOperationRequest request, StreamObserver<Operation> out) {
    Answers.sendWhenDone(
        out,
        admin.change(
            ClusterServiceGrpc.getCancelOperationMethod(),
            request,
            image -> Operations.cancel(image, request.getName(), admin.nowMs()),
            image ->
                Operations.describe(
                    image, collector.now(), Operations.find(image, request.getName()).value()),
            image -> isEnded(image, request.getName())));
  }

  private static boolean isEnded(MetadataImage image, String name) {
    Decision<OperationImage> found = Operations.find(image, name);
    return found.isRefused() || !found.value().isRunning();
  }

  @Override
  public void unsafeRecover(
      UnsafeRecoverRequest request, StreamObserver<UnsafeRecoverResponse> out) {
    Answers.sendWhenDone(out, recoveries.unsafe().start(request));
  }

  @Override
  public void restorePartition(
      RestorePartitionRequest request, StreamObserver<RestorePartitionResponse> out) {
    Answers.sendWhenDone(out, recoveries.restore().start(CallContext.current(), request));
  }

  @Override
  public void giveUpBatches(
      GiveUpBatchesRequest request, StreamObserver<GiveUpBatchesResponse> out) {
    Answers.sendWhenDone(out, recoveries.losses().giveUp(request, CallContext.current()));
  }

  @Override
  public void getUpgrade(GetUpgradeRequest request, StreamObserver<Upgrade> out) {
    Answers.send(out, Upgrades.describe(context.image()));
  }

  @Override
  public void finishUpgrade(FinishUpgradeRequest request, StreamObserver<Upgrade> out) {
    MetadataImage present = context.image();
    int defaultFactor = server.defaultReplicationFactor();
    int leader = router.leaderOf(MetadataImage.METADATA_GROUP).brokerId();
    if (Upgrades.describe(present).getBehindBrokerIdsList().contains(leader)) {
      // The leader's version lacks the new level, so this broker gives the refusal.
      Upgrades.finish(present, defaultFactor, 0).require();
    }
    ClusterRedaction redaction = redaction();
    Answers.sendWhenDone(
        out,
        changes
            .start(
                new MetadataChange<>(
                    ClusterServiceGrpc.getFinishUpgradeMethod(),
                    request,
                    image -> Upgrades.finish(image, defaultFactor, admin.nowMs()),
                    request.getValidateOnly(),
                    true,
                    (image, command, index) -> Upgrades.describeFinish(image, defaultFactor),
                    (image, upgrade) -> image.featureLevel() >= upgrade.getFeatureLevel()))
            .thenApply(redaction::redact));
  }

  @Override
  public void watchCluster(WatchClusterRequest request, StreamObserver<ClusterEvent> out) {
    watches.add(request, redaction()::shows, (ServerCallStreamObserver<ClusterEvent>) out);
  }

  @Override
  public void getServerInfo(
      GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> out) {
    Answers.send(
        out,
        GetServerInfoResponse.newBuilder()
            .setVersion(server.version())
            .setClusterId(context.image().clusterId())
            .setBrokerId(context.brokerId())
            .setTimeMs(context.machineMillis())
            .addAllFeatures(FEATURES)
            .addAllFeatures(Features.namesOf(context.image()))
            .setLimits(
                ServerLimits.newBuilder()
                    .setMaxBatchBytes(server.maxBatchBytes())
                    .setMaxRecordBytes(server.maxBatchBytes())
                    .setMaxMessageBytes(GrpcServers.RECORDS_MESSAGE_BYTES_MAX)
                    .setMaxPartitions(server.maxPartitions())
                    .setMaxCallsPerConnection(server.maxCallsPerConnection()))
            .build());
  }

  @Override
  public void getCluster(GetClusterRequest request, StreamObserver<GetClusterResponse> out) {
    Answers.sendWhenDone(out, brokers.cluster(context.image()).thenApply(redaction()::redact));
  }

  @Override
  public void listBrokers(ListBrokersRequest request, StreamObserver<ListBrokersResponse> out) {
    Answers.sendWhenDone(
        out,
        brokers
            .cluster(context.image())
            .thenApply(GetClusterResponse::getBrokersList)
            .thenApply(all -> ListBrokersResponse.newBuilder().addAllBrokers(all).build()));
  }

  @Override
  public void getClusterHealth(
      GetClusterHealthRequest request, StreamObserver<GetClusterHealthResponse> out) {
    Answers.sendWhenDone(out, health.health(request).thenApply(redaction()::redact));
  }

  @Override
  public void getSettings(GetSettingsRequest request, StreamObserver<GetSettingsResponse> out) {
    Answers.sendWhenDone(out, monitor.settings(request));
  }

  @Override
  public void getHistory(GetHistoryRequest request, StreamObserver<GetHistoryResponse> out) {
    Answers.sendWhenDone(out, monitor.history(request));
  }

  @Override
  public void explain(ExplainRequest request, StreamObserver<ExplainResponse> out) {
    Answers.send(out, MonitorQueries.explain(request));
  }

  /** Must be called on the handler's thread. */
  private ClusterRedaction redaction() {
    return new ClusterRedaction(context.access().visibleTo(CallContext.current().caller()));
  }
}
