// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.FieldMask;
import dev.almadia.v1.Balancing;
import dev.almadia.v1.Broker;
import dev.almadia.v1.CancelOperationRequest;
import dev.almadia.v1.ChangeReplicationFactorRequest;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.CompactPartitionResponse;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.DecommissionBrokerRequest;
import dev.almadia.v1.DeleteProducersRequest;
import dev.almadia.v1.DeleteProducersResponse;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.DiscardOtherHistoriesRequest;
import dev.almadia.v1.DiscardOtherHistoriesResponse;
import dev.almadia.v1.DrainBrokerRequest;
import dev.almadia.v1.FenceProducerRequest;
import dev.almadia.v1.FenceProducerResponse;
import dev.almadia.v1.FinishUpgradeRequest;
import dev.almadia.v1.GetBalancingRequest;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.GetClusterRequest;
import dev.almadia.v1.GetClusterResponse;
import dev.almadia.v1.GetOperationRequest;
import dev.almadia.v1.GetPartitionRequest;
import dev.almadia.v1.GetProducerRequest;
import dev.almadia.v1.GetProducerResponse;
import dev.almadia.v1.GetServerInfoRequest;
import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.GetTopicDefaultsRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GetUpgradeRequest;
import dev.almadia.v1.GiveUpBatchesRequest;
import dev.almadia.v1.GiveUpBatchesResponse;
import dev.almadia.v1.ListBrokersRequest;
import dev.almadia.v1.ListOperationsRequest;
import dev.almadia.v1.ListOperationsResponse;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.ListPartitionsResponse;
import dev.almadia.v1.ListProducersRequest;
import dev.almadia.v1.ListProducersResponse;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.MarkObjectStoreRequest;
import dev.almadia.v1.MarkObjectStoreResponse;
import dev.almadia.v1.MoveReplicasRequest;
import dev.almadia.v1.Operation;
import dev.almadia.v1.OperationResponse;
import dev.almadia.v1.OperationState;
import dev.almadia.v1.Partition;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProducerInfo;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.ProducerToDelete;
import dev.almadia.v1.RebalanceRequest;
import dev.almadia.v1.RecommissionBrokerRequest;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.RestoreClusterRequest;
import dev.almadia.v1.RestoreClusterResponse;
import dev.almadia.v1.RestorePartitionRequest;
import dev.almadia.v1.RestorePartitionResponse;
import dev.almadia.v1.SetBalancingRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicDefaults;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransferLeadershipRequest;
import dev.almadia.v1.TransferLeadershipResponse;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.TrimPartitionResponse;
import dev.almadia.v1.UndrainBrokerRequest;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import dev.almadia.v1.UpdateTopicDefaultsResponse;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.UpdateTopicResponse;
import dev.almadia.v1.Upgrade;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import dev.almadia.v1.WatchClusterRequest;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Administers topics and the cluster. Thread-safe. Each call blocks for at most the client's
 * timeout, and throws {@link AlmadiaException} on failure.
 */
public final class Admin {
  private static final int PAGE_SIZE = 1_000;

  /** Large, because the surviving brokers recompute the whole plan for each page. */
  private static final int RECOVERY_PAGE_SIZE = 10_000;

  private static final Duration ATTEMPT = Duration.ofSeconds(5);

  /** How long a broker is asked to wait for the end of an operation before it tells its state. */
  private static final int OPERATION_WAIT_MS = 1_000;

  private static final Duration OPERATION_SILENCE_MAX = Duration.ofMinutes(1);

  private final BrokerConnections brokers;
  private final UnaryCalls calls;
  private final Duration timeout;

  Admin(BrokerConnections brokers, UnaryCalls calls, Duration timeout) {
    this.brokers = brokers;
    this.calls = calls;
    this.timeout = timeout;
  }

  /** Returns the API for administering consumer groups. */
  public GroupAdmin groups() {
    return new GroupAdmin(calls, timeout);
  }

  /** Returns the API for administering queue groups. */
  public QueueAdmin queues() {
    return new QueueAdmin(calls, timeout);
  }

  /** Returns the API for traffic, lag, history and settings. */
  public Monitoring monitoring() {
    return new Monitoring(calls, timeout);
  }

  /** Creates a topic, or with {@code validate_only} only checks. */
  public Topic createTopic(CreateTopicRequest request) {
    return calls.write(TopicServiceGrpc.getCreateTopicMethod(), request, timeout).getTopic();
  }

  /** Creates a topic from the object store, as {@code restore_from} says. */
  public CreateTopicResponse restoreTopic(CreateTopicRequest request) {
    return calls.write(TopicServiceGrpc.getCreateTopicMethod(), request, timeout);
  }

  /**
   * Restores another cluster from the object store, and waits for the end. A repeated call adds
   * what is missing.
   */
  public RestoreClusterResponse restoreCluster(RestoreClusterRequest request, Duration deadline) {
    return calls.read(TopicServiceGrpc.getRestoreClusterMethod(), request, deadline, deadline);
  }

  /** Makes the brokers' object store this cluster's, after it has lost the marker. */
  public MarkObjectStoreResponse markObjectStore(
      MarkObjectStoreRequest request, Duration deadline) {
    return calls.read(TopicServiceGrpc.getMarkObjectStoreMethod(), request, deadline, deadline);
  }

  /** Deletes the objects that another copy of this cluster has written to the object store. */
  public DiscardOtherHistoriesResponse discardOtherHistories(
      DiscardOtherHistoriesRequest request, Duration deadline) {
    return calls.read(
        TopicServiceGrpc.getDiscardOtherHistoriesMethod(), request, deadline, deadline);
  }

  /** Describes a topic. */
  public Topic getTopic(String topic) {
    GetTopicRequest request = GetTopicRequest.newBuilder().setTopic(topic).build();
    return calls.read(TopicServiceGrpc.getGetTopicMethod(), request, timeout, ATTEMPT).getTopic();
  }

  /**
   * Lists the topics whose name contains the filter (empty: all), sorted by name. Reads all pages.
   */
  public List<Topic> listTopics(String filter) {
    ListTopicsRequest.Builder request =
        ListTopicsRequest.newBuilder().setFilter(filter).setPageSize(PAGE_SIZE);
    return Pages.readAll(
        token ->
            calls.read(
                TopicServiceGrpc.getListTopicsMethod(),
                request.setPageToken(token).build(),
                timeout,
                ATTEMPT),
        ListTopicsResponse::getTopicsList,
        ListTopicsResponse::getNextPageToken);
  }

  /** Updates the fields in the request's update mask. */
  public Topic updateTopic(UpdateTopicRequest request) {
    return calls.write(TopicServiceGrpc.getUpdateTopicMethod(), request, timeout).getTopic();
  }

  /** Raises a topic's number of partitions to this total. Keys then move to other partitions. */
  public Topic growTopic(String topic, int partitions) {
    return updateTopic(
        UpdateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(topic).setPartitions(partitions))
            .setUpdateMask(FieldMask.newBuilder().addPaths("partitions"))
            .build());
  }

  /** Validates an update without applying it. Reports what new retention limits would remove. */
  public UpdateTopicResponse planTopicUpdate(UpdateTopicRequest request) {
    return calls.read(
        TopicServiceGrpc.getUpdateTopicMethod(),
        request.toBuilder().setValidateOnly(true).build(),
        timeout,
        ATTEMPT);
  }

  /** Returns the defaults that new topics take. */
  public TopicDefaults topicDefaults() {
    return calls
        .read(
            TopicServiceGrpc.getGetTopicDefaultsMethod(),
            GetTopicDefaultsRequest.getDefaultInstance(),
            timeout,
            ATTEMPT)
        .getDefaults();
  }

  /** Changes the defaults in the request's update mask. Existing topics stay as they are. */
  public UpdateTopicDefaultsResponse updateTopicDefaults(UpdateTopicDefaultsRequest request) {
    return calls.write(TopicServiceGrpc.getUpdateTopicDefaultsMethod(), request, timeout);
  }

  /** Removes the oldest records of a partition; {@code validate_only} only reports them. */
  public TrimPartitionResponse trimPartition(TrimPartitionRequest request) {
    return calls.write(TopicServiceGrpc.getTrimPartitionMethod(), request, timeout);
  }

  /** Deletes a topic and its records. */
  public void deleteTopic(DeleteTopicRequest request) {
    var unused = calls.write(TopicServiceGrpc.getDeleteTopicMethod(), request, timeout);
  }

  /** Lists a topic's producers, sorted by id. Reads all pages. */
  public List<ProducerInfo> listProducers(String topic) {
    ListProducersRequest.Builder request =
        ListProducersRequest.newBuilder().setTopic(topic).setPageSize(PAGE_SIZE);
    return Pages.readAll(
        token ->
            calls.read(
                ProducerServiceGrpc.getListProducersMethod(),
                request.setPageToken(token).build(),
                timeout,
                ATTEMPT),
        ListProducersResponse::getProducersList,
        ListProducersResponse::getNextPageToken);
  }

  /** Returns a producer's position in each partition that knows it, which may be none. */
  public GetProducerResponse getProducer(String topic, String producerId) {
    GetProducerRequest request =
        GetProducerRequest.newBuilder().setTopic(topic).setProducerId(producerId).build();
    return calls.read(ProducerServiceGrpc.getGetProducerMethod(), request, timeout, ATTEMPT);
  }

  /** Fences the running instance of a producer. Safe to retry. */
  public FenceProducerResponse fenceProducer(String topic, String producerId) {
    FenceProducerRequest request =
        FenceProducerRequest.newBuilder().setTopic(topic).setProducerId(producerId).build();
    return calls.write(ProducerServiceGrpc.getFenceProducerMethod(), request, timeout);
  }

  /**
   * Makes a topic forget named producers; their records stay. A deleted name is new afterwards, and
   * its running instance is refused. Safe to retry: a failed call may have deleted some of them.
   *
   * @param producers any number; they are sent in several requests
   * @return which of them were deleted or kept; unknown names are left out
   */
  public DeleteProducersResponse deleteProducers(String topic, List<ProducerToDelete> producers) {
    DeleteProducersResponse.Builder all = DeleteProducersResponse.newBuilder();
    for (List<ProducerToDelete> part : Pages.split(producers)) {
      var request = DeleteProducersRequest.newBuilder().setTopic(topic).addAllProducers(part);
      all.mergeFrom(
          calls.write(ProducerServiceGrpc.getDeleteProducersMethod(), request.build(), timeout));
    }
    return all.build();
  }

  /** Lists the partitions of a topic (empty: all topics), sorted by topic and number. */
  public List<Partition> listPartitions(String topic) {
    ListPartitionsRequest.Builder request =
        ListPartitionsRequest.newBuilder().setTopic(topic).setPageSize(PAGE_SIZE);
    return Pages.readAll(
        token ->
            calls.read(
                TopicServiceGrpc.getListPartitionsMethod(),
                request.setPageToken(token).build(),
                timeout,
                timeout),
        ListPartitionsResponse::getPartitionsList,
        ListPartitionsResponse::getNextPageToken);
  }

  /** Describes a partition. */
  public Partition getPartition(String topic, int partition) {
    GetPartitionRequest request =
        GetPartitionRequest.newBuilder().setTopic(topic).setPartition(partition).build();
    return calls
        .read(TopicServiceGrpc.getGetPartitionMethod(), request, timeout, ATTEMPT)
        .getPartition();
  }

  /** Compares the replicas of a partition. Reads the whole partition, so give it time. */
  public VerifyPartitionResponse verifyPartition(String topic, int partition, Duration deadline) {
    return verifyPartition(
        VerifyPartitionRequest.newBuilder().setTopic(topic).setPartition(partition).build(),
        deadline);
  }

  /** The same with all options. */
  public VerifyPartitionResponse verifyPartition(
      VerifyPartitionRequest request, Duration deadline) {
    return calls.read(TopicServiceGrpc.getVerifyPartitionMethod(), request, deadline, deadline);
  }

  /** Compacts a partition now, and waits for the end. That goes on if the deadline passes. */
  public CompactPartitionResponse compactPartition(String topic, int partition, Duration deadline) {
    CompactPartitionRequest request =
        CompactPartitionRequest.newBuilder().setTopic(topic).setPartition(partition).build();
    return calls.read(TopicServiceGrpc.getCompactPartitionMethod(), request, deadline, deadline);
  }

  /** Turns a position into offsets; no partitions means all. */
  public List<ResolvedOffset> resolveOffsets(
      String topic, Collection<Integer> partitions, Position position) {
    ResolveOffsetsRequest request =
        ResolveOffsetsRequest.newBuilder()
            .setTopic(topic)
            .addAllPartitions(partitions)
            .setPosition(position)
            .build();
    return calls
        .read(ConsumerServiceGrpc.getResolveOffsetsMethod(), request, timeout, ATTEMPT)
        .getOffsetsList();
  }

  /** Describes the broker that answers. */
  public GetServerInfoResponse serverInfo() {
    return calls.read(
        ClusterServiceGrpc.getGetServerInfoMethod(),
        GetServerInfoRequest.getDefaultInstance(),
        timeout,
        ATTEMPT);
  }

  /** Describes the cluster. */
  public GetClusterResponse cluster() {
    return calls.read(
        ClusterServiceGrpc.getGetClusterMethod(),
        GetClusterRequest.getDefaultInstance(),
        timeout,
        ATTEMPT);
  }

  /** Returns the progress of a rolling upgrade. */
  public Upgrade upgrade() {
    return calls.read(
        ClusterServiceGrpc.getGetUpgradeMethod(),
        GetUpgradeRequest.getDefaultInstance(),
        timeout,
        ATTEMPT);
  }

  /**
   * Finishes an upgrade once all brokers run the new version. This cannot be undone.
   *
   * @param validateOnly only checks whether it can be finished
   */
  public Upgrade finishUpgrade(boolean validateOnly) {
    FinishUpgradeRequest request =
        FinishUpgradeRequest.newBuilder().setValidateOnly(validateOnly).build();
    return order(ClusterServiceGrpc.getFinishUpgradeMethod(), request, validateOnly);
  }

  /** Checks the cluster's health and returns the findings. */
  public GetClusterHealthResponse health() {
    return calls.read(
        ClusterServiceGrpc.getGetClusterHealthMethod(),
        GetClusterHealthRequest.getDefaultInstance(),
        timeout,
        ATTEMPT);
  }

  /** Lists the brokers, sorted by id. */
  public List<Broker> listBrokers() {
    return calls
        .read(
            ClusterServiceGrpc.getListBrokersMethod(),
            ListBrokersRequest.getDefaultInstance(),
            timeout,
            ATTEMPT)
        .getBrokersList();
  }

  /** Retries a dry run like a read, and a real change only if it was not applied. */
  private <Q, R> R order(MethodDescriptor<Q, R> method, Q request, boolean validateOnly) {
    return validateOnly
        ? calls.read(method, request, timeout, ATTEMPT)
        : calls.write(method, request, timeout);
  }

  /**
   * Moves all leaders off a broker and keeps them off.
   *
   * @param validateOnly only checks
   */
  public OperationResponse drainBroker(int brokerId, boolean validateOnly) {
    DrainBrokerRequest request =
        DrainBrokerRequest.newBuilder().setBrokerId(brokerId).setValidateOnly(validateOnly).build();
    return order(ClusterServiceGrpc.getDrainBrokerMethod(), request, validateOnly);
  }

  /** Lets a drained broker lead again. Returns the updated broker. */
  public Broker undrainBroker(int brokerId) {
    UndrainBrokerRequest request = UndrainBrokerRequest.newBuilder().setBrokerId(brokerId).build();
    return calls.write(ClusterServiceGrpc.getUndrainBrokerMethod(), request, timeout).getBroker();
  }

  /** Moves all replicas off a broker and removes it; {@code validate_only} returns the plan. */
  public OperationResponse decommissionBroker(DecommissionBrokerRequest request) {
    return order(
        ClusterServiceGrpc.getDecommissionBrokerMethod(), request, request.getValidateOnly());
  }

  /** Cancels a decommission. Returns the updated broker. */
  public Broker recommissionBroker(int brokerId) {
    RecommissionBrokerRequest request =
        RecommissionBrokerRequest.newBuilder().setBrokerId(brokerId).build();
    return calls
        .write(ClusterServiceGrpc.getRecommissionBrokerMethod(), request, timeout)
        .getBroker();
  }

  /**
   * Transfers leadership of a partition. Returns when the new leader has taken over.
   *
   * @param toBrokerId the new leader; 0 chooses the best follower
   */
  public TransferLeadershipResponse transferLeadership(
      String topic, int partition, int toBrokerId) {
    TransferLeadershipRequest request =
        TransferLeadershipRequest.newBuilder()
            .setTopic(topic)
            .setPartition(partition)
            .setToBrokerId(toBrokerId)
            .build();
    return calls.write(ClusterServiceGrpc.getTransferLeadershipMethod(), request, timeout);
  }

  /** Moves replicas to other brokers; {@code validate_only} returns the plan. */
  public OperationResponse moveReplicas(MoveReplicasRequest request) {
    return order(ClusterServiceGrpc.getMoveReplicasMethod(), request, request.getValidateOnly());
  }

  /** Changes a topic's replication factor; {@code validate_only} returns the plan. */
  public OperationResponse changeReplicationFactor(ChangeReplicationFactorRequest request) {
    return order(
        ClusterServiceGrpc.getChangeReplicationFactorMethod(), request, request.getValidateOnly());
  }

  /** Balances replicas across brokers and zones; {@code validate_only} returns the plan. */
  public OperationResponse rebalance(RebalanceRequest request) {
    return order(ClusterServiceGrpc.getRebalanceMethod(), request, request.getValidateOnly());
  }

  /** Returns whether leader balancing is on, and each broker's load. */
  public Balancing balancing() {
    return calls.read(
        ClusterServiceGrpc.getGetBalancingMethod(),
        GetBalancingRequest.getDefaultInstance(),
        timeout,
        ATTEMPT);
  }

  /** Pauses or resumes the balancing of leaders. */
  public Balancing setLeaderBalancing(boolean on) {
    SetBalancingRequest request = SetBalancingRequest.newBuilder().setLeaderBalancing(on).build();
    return calls.write(ClusterServiceGrpc.getSetBalancingMethod(), request, timeout);
  }

  /**
   * Lets the surviving replicas continue where a majority is permanently lost. Loses data.
   *
   * @param request has either {@code validate_only}, or the {@code confirm} text that such a call
   *     returned
   * @return with {@code validate_only}, all pages of the plan. Otherwise the operation and the
   *     first page of partitions, starting with those that could not be forced
   */
  public UnsafeRecoverResponse unsafeRecover(UnsafeRecoverRequest request) {
    UnsafeRecoverRequest asked =
        request.getPageSize() > 0
            ? request
            : request.toBuilder().setPageSize(RECOVERY_PAGE_SIZE).build();
    UnsafeRecoverResponse page = unsafeRecoverPage(asked);
    UnsafeRecoverResponse.Builder whole = page.toBuilder().clearNextPageToken();
    while (!page.getNextPageToken().isEmpty()) {
      page = unsafeRecoverPage(asked.toBuilder().setPageToken(page.getNextPageToken()).build());
      whole.addAllPartitions(page.getPartitionsList());
    }
    return whole.build();
  }

  private UnsafeRecoverResponse unsafeRecoverPage(UnsafeRecoverRequest request) {
    return order(ClusterServiceGrpc.getUnsafeRecoverMethod(), request, request.getValidateOnly());
  }

  /**
   * Restores one partition from the object store, after all its replicas are lost for good. Records
   * that were not uploaded are lost.
   */
  public RestorePartitionResponse restorePartition(
      RestorePartitionRequest request, Duration deadline) {
    var method = ClusterServiceGrpc.getRestorePartitionMethod();
    return request.getValidateOnly()
        ? calls.read(method, request, deadline, deadline)
        : calls.write(method, request, deadline);
  }

  /**
   * Gives up the damaged batches of a partition that no replica can read. Their records are lost.
   * Call it with {@code validate_only} first, and then with the {@code confirm} of that plan.
   */
  public GiveUpBatchesResponse giveUpBatches(GiveUpBatchesRequest request, Duration deadline) {
    var method = ClusterServiceGrpc.getGiveUpBatchesMethod();
    return request.getValidateOnly()
        ? calls.read(method, request, deadline, deadline)
        : calls.write(method, request, deadline);
  }

  /** Describes an operation. */
  public Operation getOperation(String name) {
    GetOperationRequest request = GetOperationRequest.newBuilder().setName(name).build();
    return calls.read(ClusterServiceGrpc.getGetOperationMethod(), request, timeout, ATTEMPT);
  }

  /** Lists operations, newest first. Reads all pages. */
  public List<Operation> listOperations(boolean runningOnly) {
    ListOperationsRequest.Builder request =
        ListOperationsRequest.newBuilder().setRunningOnly(runningOnly).setPageSize(PAGE_SIZE);
    return Pages.readAll(
        token ->
            calls.read(
                ClusterServiceGrpc.getListOperationsMethod(),
                request.setPageToken(token).build(),
                timeout,
                ATTEMPT),
        ListOperationsResponse::getOperationsList,
        ListOperationsResponse::getNextPageToken);
  }

  /** Cancels an operation and returns it. Replicas that have not moved yet stay where they are. */
  public Operation cancelOperation(String name) {
    CancelOperationRequest request = CancelOperationRequest.newBuilder().setName(name).build();
    return calls.write(ClusterServiceGrpc.getCancelOperationMethod(), request, timeout);
  }

  /**
   * Waits for an operation to end. Tolerates up to a minute without a reachable broker, because
   * operations survive outages.
   *
   * @param atMost maximum wait
   * @param progress receives the operation about once a second, on the calling thread
   * @return the operation; still running if the wait timed out or was interrupted
   */
  public Operation waitOperation(String name, Duration atMost, Consumer<Operation> progress) {
    long endNanos = System.nanoTime() + atMost.toNanos();
    long silentSinceNanos = System.nanoTime();
    Operation last = getOperation(name);
    while (last.getState() == OperationState.OPERATION_STATE_RUNNING) {
      progress.accept(last);
      long leftMs = TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
      if (leftMs <= 0 || Thread.currentThread().isInterrupted()) {
        return last;
      }
      GetOperationRequest request =
          GetOperationRequest.newBuilder()
              .setName(name)
              .setWaitMs((int) Math.min(leftMs, OPERATION_WAIT_MS))
              .build();
      Duration attempt = ATTEMPT.plusMillis(OPERATION_WAIT_MS);
      try {
        last = calls.read(ClusterServiceGrpc.getGetOperationMethod(), request, attempt, attempt);
        silentSinceNanos = System.nanoTime();
      } catch (AlmadiaException e) {
        long silentNanos = System.nanoTime() - silentSinceNanos;
        if (!e.isTransient() || silentNanos > OPERATION_SILENCE_MAX.toNanos()) {
          throw e;
        }
      }
    }
    return last;
  }

  /**
   * Watches cluster events. See {@link ClusterWatch}.
   *
   * @param includePresent whether to start with an event for each broker and running operation
   * @param recentEvents how many past events come first; at most 1,000
   */
  public ClusterWatch watchCluster(boolean includePresent, int recentEvents) {
    return new ClusterWatch(
        brokers,
        timeout,
        WatchClusterRequest.newBuilder()
            .setIncludePresent(includePresent)
            .setRecentEvents(recentEvents)
            .build());
  }
}
