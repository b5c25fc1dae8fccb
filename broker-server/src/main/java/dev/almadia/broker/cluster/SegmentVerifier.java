// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.ReplicaReports.Reports;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.partition.segment.SegmentJobs;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.CheckSegmentsRequest;
import dev.almadia.internal.v1.CheckSegmentsResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ReplicaDigest;
import dev.almadia.v1.VerifyPartitionResponse;
import io.grpc.Deadline;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Has each replica of a partition check its segments, and compares their lists. Any thread. */
final class SegmentVerifier {
  private final BrokerContext context;
  private final Forwarder forwarder;
  private final Router router;
  private final SegmentJobs own;

  SegmentVerifier(ControlParts parts, SegmentJobs own) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
    this.router = parts.router();
    this.own = own;
  }

  /** Adds the result for the segments to that for the logs. */
  CompletableFuture<VerifyPartitionResponse> verify(
      PartitionOfTopic partition,
      Reports reports,
      VerifyPartitionResponse logs,
      boolean readsObjects,
      Deadline deadline) {
    long raftGroupId = partition.partition().raftGroupId();
    boolean hasSegments =
        partition.partition().replicas().stream()
            .map(broker -> reports.of(broker, raftGroupId))
            .anyMatch(report -> report != null && report.getSegments().getSegments() > 0);
    if (!hasSegments) {
      return CompletableFuture.completedFuture(logs);
    }
    VerifyPartitionResponse.Builder answer = logs.toBuilder();
    var request =
        CheckSegmentsRequest.newBuilder().setGroupId(raftGroupId).setReadsObjects(readsObjects);
    List<ReplicaDigest.Builder> replicas =
        answer.getReplicasBuilderList().stream().filter(replica -> !replica.hasFailure()).toList();
    // A follower's list may lack the newest objects.
    int leader = router.leaderOf(raftGroupId).brokerId();
    int checker =
        replicas.isEmpty() || replicas.stream().anyMatch(replica -> replica.getBrokerId() == leader)
            ? leader
            : replicas.get(0).getBrokerId();
    return Async.all(
            replicas.stream()
                // The objects are the same for all, so one replica checks them.
                .map(replica ->
                    Async.decided(
                        check(
                            replica.getBrokerId(),
                            request.setListsObjects(replica.getBrokerId() == checker).build(),
                            deadline)))
                .toList())
        .thenApply(checks -> {
          Map<List<Long>, String> digests = new HashMap<>();
          for (int i = 0; i < checks.size(); i++) {
            BrokerError error =
                errorOf(partition, replicas.get(i).getBrokerId(), checks.get(i), digests);
            if (error != null) {
              replicas.get(i).setFailure(Statuses.toFailure(error));
              answer.setEqual(false);
            } else {
              answer
                  .setSegments(checks.get(i).value().getSegments())
                  .setSegmentRecords(checks.get(i).value().getRecords());
            }
          }
          return answer.build();
        });
  }

  private CompletableFuture<CheckSegmentsResponse> check(
      int broker, CheckSegmentsRequest request, Deadline deadline) {
    return broker == context.brokerId()
        ? own.check(request)
        : forwarder.unary(
            Forwarder.Destination.of(broker),
            BrokerServiceGrpc.getCheckSegmentsMethod(),
            request,
            Forwarder.Effect.READ,
            deadline);
  }

  /** Lists must be equal if they have the same version and start. */
  private static @Nullable BrokerError errorOf(
      PartitionOfTopic partition,
      int broker,
      Decision<CheckSegmentsResponse> check,
      Map<List<Long>, String> digests) {
    if (check.isRefused()) {
      return check.error();
    }
    CheckSegmentsResponse found = check.value();
    String first =
        digests.computeIfAbsent(
            List.of(found.getVersion(), found.getStartOffset()), _ -> found.getDigest());
    String problem =
        first.equals(found.getDigest())
            ? found.getProblem()
            : "its list of segments differs from another replica's";
    return problem.isEmpty()
        ? null
        : BrokerError.of(
            ErrorReason.ERROR_REASON_DATA_CORRUPTION,
            "Broker " + broker + " has found damage: " + problem,
            "broker_id",
            broker,
            "topic",
            partition.topic().name(),
            "partition",
            partition.partition().partition());
  }
}
