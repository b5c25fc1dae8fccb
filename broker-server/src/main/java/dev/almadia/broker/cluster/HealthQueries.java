// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.Operations;
import dev.almadia.broker.cluster.core.health.AdvisoryRules;
import dev.almadia.broker.cluster.core.health.ConfigRules;
import dev.almadia.broker.cluster.core.health.HealthFacts;
import dev.almadia.broker.cluster.core.health.MirrorFindings;
import dev.almadia.broker.cluster.core.health.QueueRules;
import dev.almadia.broker.cluster.core.health.ReplicationRules;
import dev.almadia.broker.cluster.core.health.WarningRules;
import dev.almadia.broker.cluster.core.health.ZoneRules;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.BuiltInRetention;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetClusterHealthResponse;
import dev.almadia.v1.ListQueueGroupsRequest;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.ListTransactionsResponse;
import dev.almadia.v1.Operation;
import dev.almadia.v1.QueueGroup;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Serves GetClusterHealth. It gathers all facts in parallel, so a frozen broker costs one timeout.
 * Any thread; nothing blocks.
 */
final class HealthQueries {
  private static final long LISTING_MS = 1_500;

  /** Ten pages. Further transactions are not examined. */
  private static final int TRANSACTIONS_MAX = 5_000;

  /** Ten full pages. Further queue groups are not examined. */
  private static final int QUEUE_GROUPS_MAX = 1_000;

  /**
   * In a large cluster, callers share one run for this long, so ten consoles cost as much as one.
   */
  private static final long SHARED_MS = 2_000;

  private final ControlContext context;
  private final Router router;
  private final DiskGuard disk;
  private final ReplicaReports reports;
  private final BrokerStatuses statuses;
  private final BrokerViews brokers;
  private final ClusterFactsCollector collector;
  private final ClusterWatches watches;
  private final TransactionLister transactions;
  private final QueueLister queues;
  private final int defaultFactor;

  /** The last run of all checks in a large cluster. Guarded by this. */
  private @Nullable Run shared;

  private record Run(CompletableFuture<GetClusterHealthResponse> result, Deadline freshUntil) {}

  HealthQueries(
      ControlParts parts,
      ClusterFactsCollector collector,
      ClusterWatches watches,
      TransactionLister transactions,
      QueueLister queues) {
    this.context = parts.context();
    this.router = parts.router();
    this.disk = parts.disk();
    this.reports = new ReplicaReports(parts);
    this.statuses = new BrokerStatuses(parts);
    this.brokers = new BrokerViews(parts, collector);
    this.collector = collector;
    this.watches = watches;
    this.transactions = transactions;
    this.queues = queues;
    this.defaultFactor = parts.facts().defaultReplicationFactor();
  }

  CompletableFuture<GetClusterHealthResponse> health(GetClusterHealthRequest request) {
    boolean isLarge =
        context.image().partitionsByRaftGroup().size() >= PartitionScans.LARGE_PARTITIONS;
    return isLarge && request.getAllChecks() ? share(request) : check(request);
  }

  private synchronized CompletableFuture<GetClusterHealthResponse> share(
      GetClusterHealthRequest request) {
    Run run = shared;
    if (run == null || run.freshUntil().isExpired()) {
      // A caller that hangs up must not cancel the queries that others wait for.
      Executor detached = Context.ROOT.fixedContextExecutor(Runnable::run);
      run =
          new Run(
              CompletableFuture.completedFuture(request).thenComposeAsync(this::check, detached),
              context.deadlineAfter(SHARED_MS));
      shared = run;
    }
    return run.result();
  }

  private CompletableFuture<GetClusterHealthResponse> check(GetClusterHealthRequest request) {
    MetadataImage image = context.image();
    Executor scans = PartitionScans.executor(context, image.partitionsByRaftGroup().size());
    Set<Integer> asked = new TreeSet<>(image.brokers().keySet());
    asked.add(context.brokerId()); // it may not be a member yet
    var readings = statuses.read(List.of());
    var health =
        reports
            .ask(asked, List.of())
            .thenCombineAsync(
                readings,
                (found, read) -> new HealthCheck(context, router, disk, image, found).run(read),
                scans);
    if (!request.getAllChecks()) {
      return health;
    }
    var running = running(image);
    var unfinished = unfinished();
    return CompletableFuture.allOf(health, running, unfinished)
        .thenApplyAsync(
            done ->
                judge(
                    new HealthFacts(
                        brokers.cluster(image, readings.join()),
                        health.join(),
                        readings.join(),
                        brokers.balancing(image),
                        running.join(),
                        unfinished.join())),
            scans)
        .thenCombine(
            checkQueues(image), (judged, more) -> judged.toBuilder().mergeFrom(more).build());
  }

  private GetClusterHealthResponse judge(HealthFacts facts) {
    return MirrorFindings.addTo(
            WarningRules.apply(facts).toBuilder(),
            facts.readings().values(),
            context.image().mirrors().size())
        .addAllAdvisories(AdvisoryRules.apply(facts.readings(), watches.flapping()))
        .addAllAdvisories(AdvisoryRules.ofSecurityMode(context.image()))
        .addAllAdvisories(ReplicationRules.apply(context.image(), defaultFactor))
        .addAllAdvisories(ZoneRules.ofPartitions(context.image()))
        .addAllAdvisories(QueueRules.ofCompactedTopics(context.image()))
        .addAllAdvisories(ConfigRules.apply(context.image()))
        .build();
  }

  private CompletableFuture<List<Operation>> running(MetadataImage image) {
    return image.runningOperations().isEmpty()
        ? CompletableFuture.completedFuture(List.of())
        : collector
            .gather()
            .thenApply(facts -> Operations.list(image, facts, true, Long.MAX_VALUE));
  }

  /** If a page fails, the earlier ones are judged, and the summary counts what is missing. */
  private CompletableFuture<GetClusterHealthResponse> checkQueues(MetadataImage image) {
    if (image.queueGroups().isEmpty()) {
      return CompletableFuture.completedFuture(GetClusterHealthResponse.getDefaultInstance());
    }
    Context.CancellableContext limited =
        Context.ROOT.withDeadline(context.deadlineAfter(LISTING_MS), context.timers());
    List<QueueGroup> listed = new ArrayList<>();
    return Async.watched(listQueues(listed, "", CallContext.detached(Caller.SYSTEM, limited)))
        .handle((done, thrown) -> {
          limited.close();
          return QueueRules.apply(
              listed,
              image.queueGroups().size(),
              name ->
                  Optional.ofNullable(image.topic(name)).filter(BuiltInRetention::isOf).isPresent(),
              context.wallMillis());
        });
  }

  private CompletableFuture<List<QueueGroup>> listQueues(
      List<QueueGroup> listed, String token, CallContext call) {
    return queues
        .list(
            ListQueueGroupsRequest.newBuilder().setWithStats(true).setPageToken(token).build(),
            call)
        .thenCompose(page -> {
          listed.addAll(page.getGroupsList());
          boolean isDone =
              page.getNextPageToken().isEmpty()
                  || listed.size() >= QUEUE_GROUPS_MAX
                  || call.context().isCancelled();
          return isDone
              ? CompletableFuture.completedFuture(listed)
              : listQueues(listed, page.getNextPageToken(), call);
        });
  }

  private CompletableFuture<Optional<HealthFacts.Unfinished>> unfinished() {
    long nowMs = context.wallMillis();
    Context.CancellableContext limited =
        Context.ROOT.withDeadline(context.deadlineAfter(LISTING_MS), context.timers());
    return Async.watched(
            listRest(
                ListTransactionsResponse.newBuilder(),
                CallContext.detached(Caller.SYSTEM, limited)))
        .handle((listed, thrown) -> {
          limited.close();
          return Optional.of(new HealthFacts.Unfinished(Optional.ofNullable(listed), nowMs));
        });
  }

  private CompletableFuture<ListTransactionsResponse> listRest(
      ListTransactionsResponse.Builder listed, CallContext call) {
    return transactions
        .list(
            ListTransactionsRequest.newBuilder().setPageToken(listed.getNextPageToken()).build(),
            call)
        .thenCompose(page -> {
          listed.clearNextPageToken().mergeFrom(page);
          boolean isDone =
              page.getNextPageToken().isEmpty()
                  || listed.getTransactionsCount() >= TRANSACTIONS_MAX
                  || call.context().isCancelled();
          return isDone
              ? CompletableFuture.completedFuture(listed.build())
              : listRest(listed, call);
        });
  }
}
