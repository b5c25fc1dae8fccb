// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.tier.Backups;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.security.AccessControl;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import dev.almadia.v1.RestoreSource;
import dev.almadia.v1.RestoredTopic;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Prepares topics that need the object store, and finds what a restore brings back. Any thread;
 * nothing blocks.
 */
public final class TopicRestores {
  private static final String FIELD = "restore_from";

  /** One request reads the manifests of this many partitions. */
  private static final int MANIFESTS_AT_ONCE = 16;

  private final ControlContext context;
  private final StoreMarking marking;
  private final Bucket bucket;

  /** A request for a new topic, and where its records come from; null for an empty topic. */
  public record Plan(
      CreateTopicRequest request, @Nullable RestoreSource source, RestoredTopic report) {
    public MetadataCommand finish(MetadataCommand create) {
      return source == null ? create : TopicTiering.restoring(create, source);
    }
  }

  public TopicRestores(ControlParts parts) {
    this.context = parts.context();
    this.marking = new StoreMarking(parts);
    this.bucket = parts.partitions().segments().bucket();
  }

  /** See {@link StoreMarking#checkStore}. */
  public CompletableFuture<Ok> checkStore() {
    return marking.checkStore();
  }

  /**
   * Plans a new topic. A restore can read any topic's records, so only an administrator may ask for
   * one.
   */
  CompletableFuture<Plan> plan(CreateTopicRequest request, CallContext call) {
    String from = request.getRestoreFrom();
    if (from.isEmpty()) {
      Plan empty = new Plan(request, null, RestoredTopic.getDefaultInstance());
      return TopicTiering.isOn(request.getTopic().getConfig()) && call.hop() != Hop.FORWARDED
          ? checkStore().thenApply(ok -> empty)
          : CompletableFuture.completedFuture(empty);
    }
    context
        .access()
        .check(
            call.caller(),
            Permission.PERMISSION_CLUSTER_ADMINISTER,
            "",
            new AccessControl.Origin(
                null, TopicServiceGrpc.getCreateTopicMethod().getFullMethodName()))
        .require();
    Features.check(Feature.OBJECT_STORE, context.image()).require();
    int slash = from.indexOf('/');
    String clusterId = slash < 0 ? context.image().clusterId() : from.substring(0, slash);
    CompletableFuture<Catalog> saved =
        slash < 0
            ? readable(
                bucket.callUnchecked(
                    Lane.UPKEEP, store -> Backups.newestCatalog(store, bucket.keys())))
            : catalog(FIELD, clusterId);
    return saved
        .thenCompose(
            catalog ->
                plan(
                    request, clusterId, Backups.topicOf(catalog, FIELD, from.substring(slash + 1))))
        .thenCompose(
            plan -> {
              if (plan.report().getNewestAppendMs() == 0) {
                throw Backups.notSaved(from);
              }
              return checkStore().thenApply(ok -> plan);
            });
  }

  /** The newest catalog of a cluster that a request names. */
  public CompletableFuture<Catalog> catalog(String field, String clusterId) {
    return readable(
        bucket.callUnchecked(Lane.UPKEEP, store -> Backups.catalogOf(store, field, clusterId)));
  }

  /** Plans the restore of a catalog's topic. The request's settings override the saved ones. */
  public CompletableFuture<Plan> plan(
      CreateTopicRequest request, String clusterId, CatalogTopic saved) {
    Topic asked = request.getTopic();
    int partitions = saved.getGroupIdsCount();
    if (asked.getPartitions() != 0 && asked.getPartitions() != partitions) {
      return Async.refused(
          Errors.invalid(
              "topic.partitions",
              String.valueOf(asked.getPartitions()),
              "must be " + partitions + " as in the restored topic, or 0"));
    }
    Topic.Builder topic = saved.getTopic().toBuilder().mergeFrom(asked);
    if (asked.getReplicationFactor() == 0 && request.getAssignmentsCount() == 0) {
      topic.setReplicationFactor(
          Math.min(
              topic.getReplicationFactor(),
              ReplicaPlacement.activeBrokers(context.image()).size()));
    }
    RestoreSource source =
        RestoreSource.newBuilder()
            .setClusterId(clusterId)
            .addAllGroupIds(saved.getGroupIdsList())
            .build();
    RestoredTopic.Builder report =
        RestoredTopic.newBuilder().setTopic(topic.getTopic()).setPartitions(partitions);
    if (!TopicTiering.wasEverOn(saved.getTopic().getConfig())) {
      return CompletableFuture.completedFuture(
          new Plan(request.toBuilder().setTopic(topic).build(), null, report.build()));
    }
    List<CompletableFuture<List<RestoredTopic>>> reads =
        Lists.partition(IntStream.range(0, partitions).boxed().toList(), MANIFESTS_AT_ONCE).stream()
            .map(
                some ->
                    readable(
                        bucket.callUnchecked(
                            Lane.UPKEEP,
                            store ->
                                some.stream()
                                    .map(
                                        number ->
                                            reportOf(
                                                number,
                                                Backups.manifest(
                                                        store,
                                                        new ObjectKeys(clusterId),
                                                        source.getGroupIds(number),
                                                        "")
                                                    .list()))
                                    .toList())))
            .toList();
    return Async.all(reads)
        .thenApply(
            all -> {
              all.stream()
                  .flatMap(List::stream)
                  .forEach(
                      one ->
                          report
                              .setRecords(report.getRecords() + one.getRecords())
                              .setBytes(report.getBytes() + one.getBytes())
                              .setNewestAppendMs(
                                  Math.max(report.getNewestAppendMs(), one.getNewestAppendMs()))
                              .addAllIncompletePartitions(one.getIncompletePartitionsList()));
              return new Plan(request.toBuilder().setTopic(topic).build(), source, report.build());
            });
  }

  private static RestoredTopic reportOf(int partition, SegmentList manifest) {
    List<Segment> uploaded = manifest.uploadedPart().segments();
    long trimmed =
        uploaded.isEmpty()
            ? 0
            : Math.min(
                uploaded.get(0).getRecords(),
                Math.max(0, manifest.state().getStartOffset() - uploaded.get(0).getFirstOffset()));
    return RestoredTopic.newBuilder()
        .setRecords(uploaded.stream().mapToLong(Segment::getRecords).sum() - trimmed)
        .setBytes(manifest.uploadedBytes())
        .setNewestAppendMs(uploaded.stream().mapToLong(Segment::getLastAppendMs).max().orElse(0))
        .addAllIncompletePartitions(
            manifest.mayRestoreWithoutKeys() ? List.of(partition) : List.of())
        .build();
  }

  private static <T> CompletableFuture<T> readable(CompletableFuture<T> read) {
    return read.exceptionallyCompose(TopicRestores::refusal);
  }

  /**
   * A person waits for these calls, and the cause is mostly a setting. So clients do not repeat
   * them.
   */
  static <T> CompletableFuture<T> refusal(Throwable thrown) {
    Throwable cause = Statuses.unwrap(thrown);
    if (cause instanceof StoreException) {
      return Async.refused(
          BrokerError.of(
              ErrorReason.ERROR_REASON_DATA_CORRUPTION,
              "The restore cannot go on: "
                  + cause.getMessage()
                  + "; without that object, the one before it is used"));
    }
    return cause instanceof BrokerException e && Retryable.isOfObjectStore(e.error())
        ? Async.refused(
            BrokerError.of(ErrorReason.ERROR_REASON_OBJECT_STORE_UNUSABLE, e.error().message()))
        : CompletableFuture.failedFuture(thrown);
  }
}
