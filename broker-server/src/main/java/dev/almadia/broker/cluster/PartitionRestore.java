// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.PartitionRestoreRules;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metadata.core.topics.TopicTiering.Source;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.ReplacedPartitions;
import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.partition.tier.SavedPartition;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.codec.text.TopicWarnings;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.RestorePartition;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.RestorePartitionRequest;
import dev.almadia.v1.RestorePartitionResponse;
import dev.almadia.v1.RestoredTopic;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Serves RestorePartition on the metadata leader. Any thread; nothing blocks.
 *
 * <ol>
 *   <li>Each broker that may hold a replica must say that it is empty.
 *   <li>The manifest gives the end of the restored records.
 *   <li>Consumer groups go back to that end. Afterwards, new records could take their offsets
 *       before they read again.
 *   <li>One command gives the partition a new Raft group, which adopts the records as in any
 *       restore.
 * </ol>
 *
 * <p>If the call fails midway, the operator repeats it.
 */
final class PartitionRestore {

  private static final long RESTORE_MS = TimeUnit.MINUTES.toMillis(10);

  private final ControlParts parts;
  private final ControlContext context;
  private final ReplicaReports reports;
  private final GroupRewinder groups;
  private final TopicRestores restores;
  private final MetadataChanges changes;
  private final Bucket bucket;

  /** What the store has of the lost partition. */
  private record Backup(Source source, SavedPartition saved) {}

  PartitionRestore(ControlParts parts, ReplicaReports reports, GroupRewinder groups) {
    this.parts = parts;
    this.context = parts.context();
    this.reports = reports;
    this.groups = groups;
    this.restores = new TopicRestores(parts);
    this.changes = new MetadataChanges(parts);
    this.bucket = parts.partitions().segments().bucket();
  }

  CompletableFuture<RestorePartitionResponse> start(
      CallContext call, RestorePartitionRequest request) {
    return new MetadataLeaderCall<>(
            parts, ClusterServiceGrpc.getRestorePartitionMethod(), RESTORE_MS)
        .start(
            call,
            request,
            request.getValidateOnly() ? Forwarder.Effect.READ : Forwarder.Effect.WRITE,
            () ->
                context
                    .metadataBarrier(call.deadline())
                    .thenCompose(ok -> new Run(request, call).run()));
  }

  /** The offset at which a restore of the partition would end. Any broker may ask. */
  CompletableFuture<Long> savedEnd(PartitionOfTopic lost) {
    return bucket.call(
        Lane.UPKEEP,
        store -> TieringRules.restoredEnd(readBackup(store, lost).saved().manifest().list()));
  }

  private Backup readBackup(ObjectStore store, PartitionOfTopic lost) {
    Source source =
        ReplacedPartitions.backupOf(
            store,
            new Source(context.image().clusterId(), lost.partition().raftGroupId()),
            TopicTiering.sourceOf(lost.topic().config(), lost.partition().partition()));
    return new Backup(
        source, savedCluster(store, source.clusterId()).partition(store, source.raftGroupId()));
  }

  /** The history that the new Raft group will adopt from. */
  private SavedCluster savedCluster(ObjectStore store, String clusterId) {
    return SavedCluster.read(
        store,
        "topic",
        clusterId,
        1,
        clusterId.equals(context.image().clusterId()) ? () -> context.image().catalogs() : null);
  }

  /** One restore. Its steps run one at a time. */
  private final class Run {
    private final RestorePartitionRequest request;
    private final CallContext call;
    private final MetadataImage image = context.image();
    private final PartitionOfTopic lost;
    private final long raftGroupId;
    private final RestorePartition.Builder command = RestorePartition.newBuilder();
    private final RestorePartitionResponse.Builder response = RestorePartitionResponse.newBuilder();

    Run(RestorePartitionRequest request, CallContext call) {
      this.call = call;
      this.request = request;
      this.lost =
          PartitionRestoreRules.find(image, request.getTopic(), request.getPartition()).value();
      this.raftGroupId = lost.partition().raftGroupId();
      command.setGroupId(raftGroupId).setRequestedBy(call.requestedBy());
    }

    CompletableFuture<RestorePartitionResponse> run() {
      return reports
          .ask(PartitionRestoreRules.holders(image, lost.partition()), List.of(raftGroupId))
          .thenAccept(found -> {
            PartitionRestoreRules.checkLost(image, lost, broker -> found.of(broker, raftGroupId))
                .require();
            command.setAssignment(
                PartitionRestoreRules.place(image, lost, context::isReachable).value());
          })
          .thenCompose(checked ->
              bucket
                  .call(Lane.UPKEEP, store -> readBackup(store, lost))
                  .exceptionallyCompose(TopicRestores::refusal))
          .thenCompose(this::plan)
          .thenCompose(planned -> planQueues())
          .thenCompose(planned ->
              groups.rewind(Map.of(raftGroupId, command.getEndOffset()), request.getValidateOnly()))
          .thenCompose(rewound -> {
            response
                .setRewoundGroups(rewound)
                .setEndOffset(command.getEndOffset())
                .addAllBrokerIds(command.getAssignment().getBrokerIdsList())
                .setQueueGroups(command.getQueueOffsetsCount());
            return request.getValidateOnly()
                ? CompletableFuture.completedFuture(response.build())
                : propose();
          });
    }

    private CompletableFuture<Void> plan(Backup backup) {
      Source source = backup.source();
      SegmentList list = backup.saved().manifest().list();
      long knownTerm =
          Math.max(list.state().getTerm(), parts.router().leaderOf(raftGroupId).term());
      command
          .setEndOffset(TieringRules.restoredEnd(list))
          .getSourceBuilder()
          .setClusterId(source.clusterId())
          .setGroupId(source.raftGroupId())
          .setStartTerm(PartitionRestoreRules.startTerm(lost, knownTerm));
      return restores
          .plan(
              CreateTopicRequest.getDefaultInstance(),
              source.clusterId(),
              ReplacedPartitions.asTopic(lost.topic(), source.raftGroupId()).build())
          .thenAccept(plan -> {
            RestoredTopic.Builder report = plan.report().toBuilder();
            if (backup.saved().manifest().key().isEmpty() && report.getBytes() == 0) {
              // The store has the marker, and the operator confirms the plan.
              report.addProblems(
                  "the object store has no records of "
                      + request.getTopic()
                      + "/"
                      + request.getPartition()
                      + ", so it goes on empty");
            }
            if (report.getIncompletePartitionsCount() > 0) {
              report.clearIncompletePartitions().addIncompletePartitions(request.getPartition());
            }
            if (report.getRebuiltPartitionsCount() > 0) {
              report.clearRebuiltPartitions().addRebuiltPartitions(request.getPartition());
            }
            report.getGapsBuilderList().forEach(gap -> gap.setPartition(request.getPartition()));
            response
                .setRestored(report)
                .addAllWarnings(TopicWarnings.ofRestore(List.of(plan.report())));
          });
    }

    private CompletableFuture<Void> planQueues() {
      CompletableFuture<Catalog> saved =
          image.queueGroups().isEmpty()
              ? CompletableFuture.completedFuture(Catalog.getDefaultInstance())
              : bucket
                  .call(
                      Lane.UPKEEP, store -> savedCluster(store, image.clusterId()).newestCatalog())
                  .exceptionallyCompose(TopicRestores::refusal);
      return saved.thenAccept(catalog ->
          command.putAllQueueOffsets(PartitionRestoreRules.queueOffsets(image, lost, catalog)));
    }

    private CompletableFuture<RestorePartitionResponse> propose() {
      CallRights.check(call.context()).require();
      return context
          .proposeMetadata(
              MetadataCommand.newBuilder()
                  .setTimeMs(context.wallMillis())
                  .setRestorePartition(command)
                  .build())
          .thenAccept(result -> result.outcome().require())
          .thenCompose(applied -> changes.awaitPropagation())
          .thenApply(known -> response.build());
    }
  }
}
