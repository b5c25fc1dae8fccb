// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import com.google.common.collect.Lists;
import dev.almadia.broker.cluster.membership.SecurityState;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.ReplicationGoals;
import dev.almadia.broker.metadata.core.topics.TopicSources;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.tier.Backups;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.Pins;
import dev.almadia.broker.partition.tier.RestoreWarning;
import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.partition.tier.SavedPartition;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import dev.almadia.v1.RestoreSource;
import dev.almadia.v1.RestoredTopic;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prepares topics that need the object store, and finds what a restore brings back. Any thread;
 * nothing blocks.
 */
public final class TopicRestores {
  private static final String FIELD = "restore_from";

  /** One request reads the manifests of this many partitions. */
  private static final int MANIFESTS_AT_ONCE = 16;

  /** A rebuild takes long, so a restore leaves half of its lane to the manifests of others. */
  private static final int REQUESTS_AT_ONCE = Lane.UPKEEP.threads() / 2;

  private static final int GAPS_MAX = 1000;

  private final ControlContext context;
  private final int defaultFactor;
  private final SecurityState security;
  private final StoreMarking marking;
  private final Bucket bucket;

  /**
   * A request for a new topic.
   *
   * @param pins the lists that it adopts; null for an empty topic
   * @param ends the offsets at which those lists end, by partition
   */
  public record Plan(
      CreateTopicRequest request, @Nullable Pins pins, List<Long> ends, RestoredTopic report) {
    /** The offset after a partition's restored records. */
    public long endOf(int partition) {
      return partition < ends.size() ? ends.get(partition) : 0;
    }

    /** Where its records come from; null for an empty topic. */
    public @Nullable RestoreSource source() {
      return pins == null ? null : pins.source(report.getHistory());
    }

    public MetadataCommand finish(MetadataCommand create) {
      RestoreSource source = source();
      return source == null ? create : TopicTiering.restoring(create, source);
    }
  }

  private record Planned(
      Pins.Pin pin, long end, RestoredTopic report, Set<RestoreWarning> warnings) {}

  public TopicRestores(ControlParts parts) {
    this.context = parts.context();
    this.defaultFactor = parts.facts().defaultReplicationFactor();
    this.security = parts.security();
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
    if (from.isEmpty() && request.getRestoreHistory() != 0) {
      return Async.refused(
          Errors.invalid(
              "restore_history", String.valueOf(request.getRestoreHistory()), "needs " + FIELD));
    }
    if (from.isEmpty()) {
      Plan empty = new Plan(request, null, List.of(), RestoredTopic.getDefaultInstance());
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
            call.origin(TopicServiceGrpc.getCreateTopicMethod()))
        .require();
    int slash = from.indexOf('/');
    String clusterId = slash < 0 ? context.image().clusterId() : from.substring(0, slash);
    return cluster(FIELD, clusterId, request.getRestoreHistory())
        .thenCompose(cluster -> plan(request, cluster, from.substring(slash + 1)))
        .thenCompose(plan ->
            checkStore()
                .thenCompose(ok ->
                    request.getValidateOnly() ? CompletableFuture.completedFuture(ok) : pin(plan))
                .thenApply(ok -> plan));
  }

  /** Reads the catalogs of a cluster that a request names, if this cluster may restore it. */
  public CompletableFuture<SavedCluster> cluster(String field, String clusterId, int history) {
    boolean isOwn = clusterId.equals(context.image().clusterId());
    return read(store ->
            SavedCluster.read(
                store, field, clusterId, history, isOwn ? () -> context.image().catalogs() : null))
        .thenApply(cluster -> {
          if (!isOwn) {
            checkSecurity(cluster);
          }
          return cluster;
        });
  }

  /** A restore does not change the mode, so it would show a secured cluster's records to anyone. */
  private void checkSecurity(SavedCluster source) {
    if (source.newestCatalog().getAccess().getMode() == SecurityMode.SECURITY_MODE_ENFORCED
        && security.isOpenWithoutConsent()) {
      throw new BrokerException(
          BrokerError.of(
              ErrorReason.ERROR_REASON_ACCESS_CHANGE_REFUSED,
              "Cluster "
                  + source.clusterId()
                  + " enforced security, and this one would let anyone read its records; enforce security here first, or restart the brokers with the setting insecure",
              "cause",
              "not_enforced"));
    }
  }

  private CompletableFuture<Plan> plan(
      CreateTopicRequest request, SavedCluster cluster, String name) {
    return read(store -> cluster.topic(store, name))
        .thenCompose(saved ->
            plan(request, cluster, saved, List.of())
                .thenCombine(
                    read(store -> cluster.problems(store, saved)),
                    (plan, problems) -> {
                      cluster.checkHistory(plan.report().getHistoriesList());
                      RestoredTopic report =
                          plan.report().toBuilder()
                              .addAllProblems(problems)
                              .addAllWarnings(warnings(cluster))
                              .addAllWarnings(warnings(request, saved))
                              .build();
                      checkNotEmpty(request.getRestoreFrom(), plan, report);
                      return new Plan(plan.request(), plan.pins(), plan.ends(), report);
                    }));
  }

  private List<String> warnings(SavedCluster cluster) {
    return cluster.newestCatalog().hasRegistry()
            && !cluster.clusterId().equals(context.image().clusterId())
        ? List.of(
            "schema ids differ between clusters, and the records keep those of cluster "
                + cluster.clusterId()
                + "; 'almadia cluster restore' and 'almadia schemas import' copy schemas with their ids")
        : List.of();
  }

  /** Consumers that still run find a topic again if it has its old name. */
  private static List<String> warnings(CreateTopicRequest request, CatalogTopic saved) {
    return request.getTopic().getTopic().equals(saved.getTopic().getTopic())
        ? List.of(
            "groups have no offsets in the restored topic, so a consumer that starts at the end skips its records; set them with 'almadia groups seek'")
        : List.of();
  }

  private static void checkNotEmpty(String from, Plan plan, RestoredTopic report) {
    if (plan.pins() == null) {
      throw Backups.notSaved(from);
    }
    // A lost object can be put back, so its topic is restored even if nothing else is left.
    if (report.getNewestAppendMs() == 0
        && report.getGapsList().stream().allMatch(gap -> gap.getToOffset() == 0)) {
      throw Backups.notSaved(
          from,
          (report.getGapsCount() == 0
                  ? "they are uploaded after tiering.lag, and stay as long as retention keeps them"
                  : "partition "
                      + report.getGaps(0).getPartition()
                      + " "
                      + report.getGaps(0).getMessage())
              + (report.getHistoriesCount() > 1
                  ? "; try another of its " + report.getHistoriesCount() + " timelines"
                  : ""));
    }
  }

  /** As the next method, in the history that the request names. */
  public CompletableFuture<Plan> plan(
      CreateTopicRequest request, String clusterId, CatalogTopic saved) {
    return cluster(FIELD, clusterId, request.getRestoreHistory())
        .thenCompose(cluster -> plan(request, cluster, saved, List.of()));
  }

  /**
   * Plans the restore of a catalog's topic, and writes nothing. The request's settings override the
   * saved ones.
   *
   * @param queueGroups those that are restored with the topic
   */
  public CompletableFuture<Plan> plan(
      CreateTopicRequest request,
      SavedCluster cluster,
      CatalogTopic saved,
      List<StoredQueueGroup> queueGroups) {
    Topic asked = request.getTopic();
    int partitions = saved.getGroupIdsCount();
    if (asked.getPartitions() != 0 && asked.getPartitions() != partitions) {
      return Async.refused(
          Errors.invalid(
              "topic.partitions",
              String.valueOf(asked.getPartitions()),
              "must be " + partitions + " as in the restored topic, or 0"));
    }
    Topic.Builder topic =
        saved.getTopic().toBuilder().removeLabels(TopicImage.AWAITS_OFFSETS).mergeFrom(asked);
    topic.setSources(TopicSources.kept(saved.getTopic(), topic.build()));
    if (asked.getReplicationFactor() == 0 && request.getAssignmentsCount() == 0) {
      ReplicationGoals.ask(topic, ReplicationGoals.ofRestored(saved.getTopic(), defaultFactor));
    } else {
      topic.setSources(TopicSources.withOwn(topic.getSources(), TopicImage.REPLICATION_FACTOR));
    }
    CreateTopicRequest create = request.toBuilder().setTopic(topic).build();
    RestoredTopic.Builder report =
        RestoredTopic.newBuilder()
            .setTopic(topic.getTopic())
            .setPartitions(partitions)
            .setHistory(cluster.history());
    if (!TopicTiering.wasEverOn(saved.getTopic().getConfig())) {
      report.addAllHistories(cluster.histories(Stream.of()));
      return CompletableFuture.completedFuture(new Plan(create, null, List.of(), report.build()));
    }
    RestoredLimits limits = new RestoredLimits(create.getTopic(), queueGroups);
    return readPartitions(cluster, saved, limits)
        .thenApply(all -> {
          all.forEach(one -> add(one.report, report));
          report.addAllWarnings(
              RestoreWarning.sentences(
                  report.getTopic(), all.stream().flatMap(one -> one.warnings.stream())));
          report.addAllHistories(
              cluster.histories(all.stream().map(one -> one.report.getHistoriesList())));
          Pins pins =
              new Pins(bucket.keys(), cluster.clusterId(), all.stream().map(Planned::pin).toList());
          return new Plan(create, pins, all.stream().map(Planned::end).toList(), report.build());
        });
  }

  private CompletableFuture<List<Planned>> readPartitions(
      SavedCluster cluster, CatalogTopic saved, RestoredLimits limits) {
    long nowMs = context.wallMillis();
    Function<List<Integer>, CompletableFuture<List<Planned>>> readSome =
        numbers ->
            read(store -> {
              List<Planned> some = new ArrayList<>();
              for (int number : numbers) {
                SavedPartition one = cluster.partition(store, saved, number);
                some.add(
                    new Planned(
                        Pins.Pin.of(one),
                        TieringRules.restoredEnd(one.manifest().list()),
                        one.report(number, limits.of(number), nowMs),
                        one.warnings()));
              }
              return some;
            });
    List<Integer> numbers = IntStream.range(0, saved.getGroupIdsCount()).boxed().toList();
    List<Planned> all = new ArrayList<>();
    return Async.inTurn(
            context,
            Lists.partition(Lists.partition(numbers, MANIFESTS_AT_ONCE), REQUESTS_AT_ONCE),
            requests ->
                Async.all(requests.stream().map(readSome).toList())
                    .thenAccept(read -> read.forEach(all::addAll)))
        .thenApply(ok -> all);
  }

  private static void add(RestoredTopic partition, RestoredTopic.Builder sum) {
    sum.setRecords(sum.getRecords() + partition.getRecords())
        .setBytes(sum.getBytes() + partition.getBytes())
        .setNewestAppendMs(Math.max(sum.getNewestAppendMs(), partition.getNewestAppendMs()))
        .setExpiredRecords(sum.getExpiredRecords() + partition.getExpiredRecords())
        .addAllIncompletePartitions(partition.getIncompletePartitionsList())
        .addAllRebuiltPartitions(partition.getRebuiltPartitionsList());
    partition.getGapsList().stream().limit(GAPS_MAX - sum.getGapsCount()).forEach(sum::addGaps);
    partition.getExpiredByList().stream()
        .filter(key -> !sum.getExpiredByList().contains(key))
        .forEach(sum::addExpiredBy);
  }

  /** Saves the lists that a plan's source names. Call it after {@link #checkStore}. */
  public CompletableFuture<Ok> pin(Plan plan) {
    Pins pins = plan.pins();
    return pins == null || !pins.needsSaving()
        ? CompletableFuture.completedFuture(Ok.OK)
        : bucket.run(Lane.UPKEEP, pins::save).exceptionallyCompose(TopicRestores::refusal);
  }

  /** Reads a source, which may lie in a store that does not have this cluster's marker yet. */
  public <T> CompletableFuture<T> read(Function<ObjectStore, T> request) {
    return bucket.callUnchecked(Lane.UPKEEP, request).exceptionallyCompose(TopicRestores::refusal);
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
              "The object store has changed during the call: "
                  + cause.getMessage()
                  + "; repeat the command"));
    }
    return cause instanceof BrokerException e && Retryable.isOfObjectStore(e.error())
        ? Async.refused(
            BrokerError.of(ErrorReason.ERROR_REASON_OBJECT_STORE_UNUSABLE, e.error().message()))
        : CompletableFuture.failedFuture(thrown);
  }
}
