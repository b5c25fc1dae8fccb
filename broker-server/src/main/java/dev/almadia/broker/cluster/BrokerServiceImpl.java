// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.partition.log.DamagedLogs;
import dev.almadia.broker.partition.log.EntryDonor;
import dev.almadia.broker.partition.log.ReplicaDigests;
import dev.almadia.broker.partition.retention.RetentionImpacts;
import dev.almadia.broker.partition.segment.SegmentJobs;
import dev.almadia.broker.security.tls.PeerIdentity;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.internal.v1.AskClusterRequest;
import dev.almadia.internal.v1.AskClusterResponse;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.CheckObjectStoreRequest;
import dev.almadia.internal.v1.CheckObjectStoreResponse;
import dev.almadia.internal.v1.CheckSegmentsRequest;
import dev.almadia.internal.v1.CheckSegmentsResponse;
import dev.almadia.internal.v1.ConfirmObjectRequest;
import dev.almadia.internal.v1.ConfirmObjectResponse;
import dev.almadia.internal.v1.CreateCoordinatorsRequest;
import dev.almadia.internal.v1.CreateCoordinatorsResponse;
import dev.almadia.internal.v1.DigestReplicaRequest;
import dev.almadia.internal.v1.DigestReplicaResponse;
import dev.almadia.internal.v1.DiscardObjectsRequest;
import dev.almadia.internal.v1.DiscardObjectsResponse;
import dev.almadia.internal.v1.ForceGroupsRequest;
import dev.almadia.internal.v1.ForceGroupsResponse;
import dev.almadia.internal.v1.GetBrokerStatusRequest;
import dev.almadia.internal.v1.GetBrokerStatusResponse;
import dev.almadia.internal.v1.GetReplicasRequest;
import dev.almadia.internal.v1.GetReplicasResponse;
import dev.almadia.internal.v1.HandOverGroupsRequest;
import dev.almadia.internal.v1.HandOverGroupsResponse;
import dev.almadia.internal.v1.ListSourcesRequest;
import dev.almadia.internal.v1.ListSourcesResponse;
import dev.almadia.internal.v1.MeasureRetentionRequest;
import dev.almadia.internal.v1.MeasureRetentionResponse;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.PrepareSegmentRequest;
import dev.almadia.internal.v1.PrepareSegmentResponse;
import dev.almadia.internal.v1.ReadEntriesRequest;
import dev.almadia.internal.v1.ReadEntriesResponse;
import dev.almadia.internal.v1.ReadSegmentRequest;
import dev.almadia.internal.v1.ReadSegmentResponse;
import dev.almadia.internal.v1.RecordRecoveryRequest;
import dev.almadia.internal.v1.RecordRecoveryResponse;
import dev.almadia.internal.v1.RegisterBrokerRequest;
import dev.almadia.internal.v1.RegisterBrokerResponse;
import dev.almadia.internal.v1.RepairObjectRequest;
import dev.almadia.internal.v1.RepairObjectResponse;
import dev.almadia.internal.v1.ReportDamageRequest;
import dev.almadia.internal.v1.ReportDamageResponse;
import dev.almadia.internal.v1.SettleGroups;
import dev.almadia.internal.v1.SettleReplicasRequest;
import dev.almadia.internal.v1.SettleReplicasResponse;
import io.grpc.stub.StreamObserver;

/** Serves the calls that brokers make to each other. Internal port only. */
final class BrokerServiceImpl extends BrokerServiceGrpc.BrokerServiceImplBase {
  private final ControlContext context;

  private final HandOvers handOvers;

  private final MetadataChanges changes;
  private final ReplicaReports reports;
  private final ReplicaDigests digests;
  private final EntryDonor donor;
  private final DamagedLogs logs;
  private final BrokerStatuses statuses;
  private final ForcedRaftGroups forced;
  private final DamagedReplicas damaged;
  private final RecoveryRecords records;
  private final CoordinatorTopic coordinators;
  private final RetentionImpacts impacts;
  private final JoinRequests joinRequests;
  private final SegmentJobs segments;
  private final StoreMarking marking;

  BrokerServiceImpl(ControlParts parts, SegmentJobs segments, RetentionImpacts impacts) {
    this.segments = segments;
    this.marking = new StoreMarking(parts);
    this.context = parts.context();

    this.handOvers = new HandOvers(parts);

    this.changes = new MetadataChanges(parts);
    this.reports = new ReplicaReports(parts);
    this.digests = new ReplicaDigests(parts.partitions());
    this.logs = parts.partitions().damage();
    this.donor = new EntryDonor(parts.partitions());
    this.statuses = new BrokerStatuses(parts);
    this.forced = new ForcedRaftGroups(parts);
    this.damaged = new DamagedReplicas(parts);
    this.records = new RecoveryRecords(parts);
    this.coordinators = new CoordinatorTopic(parts);
    this.impacts = impacts;
    this.joinRequests = new JoinRequests(parts);
  }

  @Override
  public void registerBroker(
      RegisterBrokerRequest request, StreamObserver<RegisterBrokerResponse> out) {
    PeerIdentity.checkCaller(request.getBroker().getBrokerId()).require();
    // A broker with damaged metadata never sees its registration, and keeps repeating it.
    BrokerImage present = context.image().brokers().get(request.getBroker().getBrokerId());
    boolean isRepeated = present != null && present.matches(request.getBroker());

    Answers.sendWhenDone(
        out,
        changes.start(
            new MetadataChange<>(
                BrokerServiceGrpc.getRegisterBrokerMethod(),
                request,
                image -> joinRequests.register(image, request.getBroker()),
                isRepeated,
                false,
                (image, command, index) ->
                    JoinRequests.responseTo(request.getBroker(), command, image),
                (image, answer) -> {
                  BrokerImage known = image.brokers().get(request.getBroker().getBrokerId());
                  return known != null
                      && known.endpoint().equals(request.getBroker().getEndpoint());
                })));
  }

  @Override
  public void settleReplicas(
      SettleReplicasRequest request, StreamObserver<SettleReplicasResponse> out) {
    Answers.sendWhenDone(
        out,
        changes.start(
            new MetadataChange<>(
                BrokerServiceGrpc.getSettleReplicasMethod(),
                request,
                image ->
                    Decision.accept(
                        MetadataCommand.newBuilder()
                            .setTimeMs(context.wallMillis())
                            .setSettleGroups(
                                SettleGroups.newBuilder().addAllGroups(request.getGroupsList()))
                            .build()),
                false,
                false,
                (image, command, index) -> SettleReplicasResponse.getDefaultInstance(),
                (image, answer) -> true)));
  }

  @Override
  public void reportDamage(ReportDamageRequest request, StreamObserver<ReportDamageResponse> out) {
    Answers.sendWhenDone(out, damaged.giveUp(request));
  }

  @Override
  public void createCoordinators(
      CreateCoordinatorsRequest request, StreamObserver<CreateCoordinatorsResponse> out) {
    Answers.sendWhenDone(out, request.getOnlyAsk() ? coordinators.ask() : coordinators.create());
  }

  /** Hands over the Raft groups that this broker still leads, and ignores the others. */
  @Override
  public void handOverGroups(
      HandOverGroupsRequest request, StreamObserver<HandOverGroupsResponse> out) {
    request.getGroupsList().forEach(handOvers::begin);
    Answers.send(out, HandOverGroupsResponse.getDefaultInstance());
  }

  @Override
  public void askCluster(AskClusterRequest request, StreamObserver<AskClusterResponse> out) {
    PeerIdentity.checkCaller(request.getBrokerId()).require();
    Answers.send(out, joinRequests.answer(request));
  }

  @Override
  public void getReplicas(GetReplicasRequest request, StreamObserver<GetReplicasResponse> out) {
    Answers.sendWhenDone(out, reports.local(request));
  }

  @Override
  public void forceGroups(ForceGroupsRequest request, StreamObserver<ForceGroupsResponse> out) {
    Answers.sendWhenDone(out, forced.force(request));
  }

  @Override
  public void recordRecovery(
      RecordRecoveryRequest request, StreamObserver<RecordRecoveryResponse> out) {
    Answers.sendWhenDone(out, records.record(request));
  }

  @Override
  public void getBrokerStatus(
      GetBrokerStatusRequest request, StreamObserver<GetBrokerStatusResponse> out) {
    Answers.send(out, statuses.local(request));
  }

  @Override
  public void measureRetention(
      MeasureRetentionRequest request, StreamObserver<MeasureRetentionResponse> out) {
    Answers.sendWhenDone(out, impacts.measureLocally(request));
  }

  @Override
  public void readEntries(ReadEntriesRequest request, StreamObserver<ReadEntriesResponse> out) {
    Answers.sendWhenDone(out, donor.read(request));
  }

  @Override
  public void readSegment(ReadSegmentRequest request, StreamObserver<ReadSegmentResponse> out) {
    Answers.sendWhenDone(
        out,
        request.getSegment().isEmpty()
            ? StateTransfers.serve(context.raft(), request)
            : segments.copies().read(request));
  }

  @Override
  public void prepareSegment(
      PrepareSegmentRequest request, StreamObserver<PrepareSegmentResponse> out) {
    Answers.sendWhenDone(out, segments.copies().prepare(request));
  }

  @Override
  public void checkSegments(
      CheckSegmentsRequest request, StreamObserver<CheckSegmentsResponse> out) {
    Answers.sendWhenDone(out, segments.check(request));
  }

  @Override
  public void confirmObject(
      ConfirmObjectRequest request, StreamObserver<ConfirmObjectResponse> out) {
    Answers.sendWhenDone(out, segments.copies().confirmObject(request));
  }

  @Override
  public void repairObject(RepairObjectRequest request, StreamObserver<RepairObjectResponse> out) {
    Answers.sendWhenDone(out, segments.copies().repairObject(request));
  }

  @Override
  public void listSources(ListSourcesRequest request, StreamObserver<ListSourcesResponse> out) {
    Answers.sendWhenDone(out, segments.sources().serve(request));
  }

  @Override
  public void discardObjects(
      DiscardObjectsRequest request, StreamObserver<DiscardObjectsResponse> out) {
    Answers.sendWhenDone(out, segments.discard(request));
  }

  @Override
  public void checkObjectStore(
      CheckObjectStoreRequest request, StreamObserver<CheckObjectStoreResponse> out) {
    Answers.sendWhenDone(out, marking.readProbe(request));
  }

  @Override
  public void digestReplica(
      DigestReplicaRequest request, StreamObserver<DigestReplicaResponse> out) {
    Answers.sendWhenDone(out, logs.withAllDamage(request, digests.digestLocally(request)));
  }
}
