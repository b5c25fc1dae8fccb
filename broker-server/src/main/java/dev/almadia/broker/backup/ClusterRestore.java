// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.MetadataChanges;
import dev.almadia.broker.cluster.MetadataLeaderCall;
import dev.almadia.broker.cluster.TopicRestores;
import dev.almadia.broker.coordinator.ForcedOffsets;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.TopicQuotas;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicDefaultsCommands;
import dev.almadia.broker.metadata.core.topics.TopicQueries;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.partition.tier.Pins;
import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.schema.SchemaLog;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.codec.text.TopicWarnings;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogGroup;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.RestoreClusterRequest;
import dev.almadia.v1.RestoreClusterResponse;
import dev.almadia.v1.RestoreSource;
import dev.almadia.v1.RestoredTopic;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.StoreHistory;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Serves RestoreCluster on the metadata leader: schemas, access rules and defaults first, then
 * topics, and offsets once the partitions have their records. Groups wait for a new topic until the
 * last step removes its label ({@link TopicImage#awaitsOffsets}). A repeated call adds what is
 * missing. Any thread; nothing blocks.
 */
public final class ClusterRestore {
  private static final String FIELD = "cluster_id";

  private static final long RESTORE_MS = TimeUnit.HOURS.toMillis(1);

  private final ControlParts parts;
  private final ControlContext context;
  private final TopicRestores restores;
  private final ForcedOffsets offsets;
  private final PositionLookup positions;
  private final SchemaLog schemas;

  public ClusterRestore(
      ControlParts parts, GroupCalls groups, PositionLookup positions, SchemaLog schemas) {
    this.parts = parts;
    this.context = parts.context();
    this.restores = new TopicRestores(parts);
    this.offsets = new ForcedOffsets(context, groups);
    this.positions = positions;
    this.schemas = schemas;
  }

  /** Call it on the thread of the call's handler. */
  public CompletableFuture<RestoreClusterResponse> start(RestoreClusterRequest request) {
    CallContext call = CallContext.current();
    if (request.getClusterId().equals(context.image().clusterId())) {
      return Async.refused(
          Errors.invalid(
              FIELD,
              request.getClusterId(),
              "is this cluster; restore one of its topics with restore_from"));
    }
    TopicConfigs.checkKnownSettings(request.getConfig()).require();
    TopicConfigs.check(request.getConfig()).require();
    return new MetadataLeaderCall<>(parts, TopicServiceGrpc.getRestoreClusterMethod(), RESTORE_MS)
        .start(call, request, Forwarder.Effect.READ, () -> run(request, call.context()))
        .thenCompose(answer -> new MetadataChanges(parts).whenCaughtUp(answer, call));
  }

  private CompletableFuture<RestoreClusterResponse> run(
      RestoreClusterRequest request, Context call) {
    return restores
        .cluster(FIELD, request.getClusterId(), request.getHistory())
        .thenCompose(cluster ->
            restores
                .read(cluster::catalog)
                .thenCompose(catalog -> new Run(request, cluster, catalog, call).run()));
  }

  /** A topic of the catalog, and how it is restored. */
  private record Planned(CatalogTopic saved, TopicRestores.Plan plan) {
    String name() {
      return saved.getTopic().getTopic();
    }
  }

  /** One restore. Its steps run one at a time. */
  private final class Run {
    private final RestoreClusterRequest request;
    private final SavedCluster cluster;
    private final Catalog catalog;
    private final Context call;
    private final RegistryRestore registry = new RegistryRestore(context, schemas, restores);

    /** The topics that are restored, by their ids in the catalog. */
    private final Map<Long, Planned> topics = new LinkedHashMap<>();

    private final List<String> problems = new ArrayList<>();

    /** The restored partitions' ends, by Raft group. */
    private final Map<Long, Long> ends = new HashMap<>();

    Run(RestoreClusterRequest request, SavedCluster cluster, Catalog catalog, Context call) {
      this.request = request;
      this.cluster = cluster;
      this.catalog = catalog;
      this.call = call;
    }

    CompletableFuture<RestoreClusterResponse> run() {
      List<CatalogTopic> saved =
          catalog.getTopicsList().stream().filter(topic -> topic.getDeletedMs() == 0).toList();
      return restores
          .read(store -> problems.addAll(cluster.problems(store)))
          .thenCompose(ok -> Async.inTurn(context, saved, this::plan))
          .thenCompose(ok -> registry.plan(cluster.clusterId(), catalog))
          .thenCompose(ok -> {
            cluster.checkHistory(histories());
            return request.getValidateOnly() ? CompletableFuture.completedFuture(ok) : carryOut();
          })
          .thenApply(ok ->
              RestoreClusterResponse.newBuilder()
                  .setCatalogTimeMs(catalog.getTimeMs())
                  .addAllTopics(reports())
                  .addAllWarnings(TopicWarnings.ofRestore(reports()))
                  .addAllWarnings(warnings())
                  .addAllProblems(problems)
                  .addAllProblems(registry.problems())
                  .setSchemas(registry.newSchemas())
                  .setHistory(cluster.history())
                  .addAllHistories(histories())
                  .setGroups(SavedGroups.countOf(catalog))
                  .setQueueGroups(catalog.getQueueGroupsCount())
                  .setSecurityWasEnforced(
                      catalog.getAccess().getMode() == SecurityMode.SECURITY_MODE_ENFORCED
                          && !context.access().isEnforced())
                  .build());
    }

    private List<RestoredTopic> reports() {
      return topics.values().stream().map(topic -> topic.plan().report()).toList();
    }

    /** Names the consumers that the restore cannot make wait. */
    private List<String> warnings() {
      if (SavedGroups.countOf(catalog) + catalog.getQueueGroupsCount() == 0) {
        return List.of();
      }
      return List.of(
          "a Kafka consumer that has called assign() here before its topic was restored follows auto.offset.reset, and not its saved offset");
    }

    private List<StoreHistory> histories() {
      return cluster.histories(reports().stream().map(RestoredTopic::getHistoriesList));
    }

    /** Plans one topic. The restore fails unchanged if another topic has a tiered topic's name. */
    private CompletableFuture<?> plan(CatalogTopic saved) {
      TopicImage present = context.image().topic(saved.getTopic().getTopic());
      CreateTopicRequest.Builder create = CreateTopicRequest.newBuilder();
      if (isTaken(saved)) {
        return Async.refused(taken(saved));
      }
      if (TopicTiering.wasEverOn(saved.getTopic().getConfig())) {
        create
            .getTopicBuilder()
            .setConfig(present == null ? request.getConfig() : present.config());
      }
      return restores
          .plan(create.build(), cluster, saved, catalog.getQueueGroupsList())
          .thenAccept(plan -> topics.put(saved.getTopic().getTopicId(), new Planned(saved, plan)))
          .exceptionallyCompose(thrown -> leaveOut(saved, thrown));
    }

    /** Whether another topic has the name of a topic with records. */
    private boolean isTaken(CatalogTopic saved) {
      TopicImage present = context.image().topic(saved.getTopic().getTopic());
      return present != null
          && TopicTiering.wasEverOn(saved.getTopic().getConfig())
          && !isFrom(present.config().getRestoredFrom(), saved);
    }

    private BrokerError taken(CatalogTopic saved) {
      String name = saved.getTopic().getTopic();
      return BrokerError.of(
          ErrorReason.ERROR_REASON_TOPIC_EXISTS,
          "Topic '"
              + name
              + "' exists and is not from this restore; delete it, or restore topics one by one under other names; if a client has created it, first stop that client or turn automatic creation off",
          "topic",
          name);
    }

    private boolean isFrom(RestoreSource source, CatalogTopic saved) {
      return Pins.clusterOf(source.getClusterId()).equals(cluster.clusterId())
          && source.getGroupIdsList().equals(saved.getGroupIdsList())
          && (source.getHistory() == 0 || source.getHistory() == cluster.history());
    }

    /**
     * Leaves out a topic that the store refuses, provided that the store still serves the catalogs.
     */
    private CompletableFuture<Void> leaveOut(CatalogTopic saved, Throwable thrown) {
      if (!(Statuses.unwrap(thrown) instanceof BrokerException e)
          || e.error().reason() != ErrorReason.ERROR_REASON_OBJECT_STORE_UNUSABLE) {
        return CompletableFuture.failedFuture(thrown);
      }
      return restores
          .cluster(FIELD, cluster.clusterId(), cluster.history())
          .thenAccept(_ -> leaveOut(saved, e.error()));
    }

    private void leaveOut(CatalogTopic saved, BrokerError why) {
      topics.remove(saved.getTopic().getTopicId());
      problems.add(
          "topic '"
              + saved.getTopic().getTopic()
              + "' is left out until you repeat the command: "
              + why.message());
    }

    private CompletableFuture<Ok> carryOut() {
      return restores
          .checkStore()
          .thenRun(() -> CallRights.check(call).require())
          .thenCompose(ok -> registry.carryOut())
          .thenCompose(ok -> restoreAccess())
          .thenCompose(ok -> restoreTopicDefaults())
          .thenCompose(ok -> restoreTopics().exceptionallyCompose(ClusterRestore::unfinished));
    }

    private CompletableFuture<Ok> restoreTopics() {
      return forEachTopic(this::create)
          .thenCompose(ok -> forEachTopic(this::awaitEnds))
          .thenCompose(ok ->
              Async.inTurn(
                  context,
                  catalog.getPackedGroupsList(),
                  part -> Async.inTurn(context, SavedGroups.unpack(part), this::restoreOffsets)))
          .thenCompose(ok -> Async.inTurn(context, catalog.getGroupsList(), this::restoreOffsets))
          .thenRun(() -> CallRights.check(call).require())
          .thenCompose(ok -> QueueBackups.restore(context, catalog, ends))
          .thenCompose(ok -> forEachTopic(this::release))
          .thenCompose(ok -> new MetadataChanges(parts).awaitPropagation())
          .thenApply(known -> Ok.OK);
    }

    private CompletableFuture<Ok> forEachTopic(Function<Planned, CompletableFuture<?>> step) {
      return Async.inTurn(context, List.copyOf(topics.values()), step);
    }

    /**
     * Restores the access rules, but not in a repeated call, which would undo later revocations.
     */
    private CompletableFuture<Ok> restoreAccess() {
      MetadataImage image = context.image();
      ChangeAccess rules = catalog.getAccess().toBuilder().clearMode().build();
      boolean hasBegun =
          image.topics().values().stream()
              .anyMatch(topic ->
                  Pins.clusterOf(topic.config().getRestoredFrom().getClusterId())
                      .equals(request.getClusterId()));
      return hasBegun || rules.equals(ChangeAccess.getDefaultInstance())
          ? CompletableFuture.completedFuture(Ok.OK)
          : propose(
              MetadataCommand.newBuilder()
                  .setTimeMs(context.wallMillis())
                  .setChangeAccess(rules.toBuilder().setExpectedRevision(image.access().revision()))
                  .build());
    }

    /** Restores the defaults of new topics, unless this cluster has ever set its own. */
    private CompletableFuture<Ok> restoreTopicDefaults() {
      if (!catalog.hasTopicDefaults() || context.image().hasTopicDefaults()) {
        return CompletableFuture.completedFuture(Ok.OK);
      }
      var update = UpdateTopicDefaultsRequest.newBuilder().setDefaults(catalog.getTopicDefaults());
      update.getUpdateMaskBuilder().addAllPaths(TopicDefaultsCommands.ALL);
      Decision<MetadataCommand> command =
          TopicDefaultsCommands.update(
              context.image(), update.build(), parts.facts().maxPartitions(), context.wallMillis());
      if (command.isRefused()) {
        problems.add(
            "the defaults of new topics are left out until you repeat the command: "
                + command.error().message());
        return CompletableFuture.completedFuture(Ok.OK);
      }
      return propose(command.value());
    }

    /** Creates a topic unless it exists. A client may have taken its name since the plan. */
    private CompletableFuture<?> create(Planned topic) {
      CompletableFuture<Ok> created =
          context.image().topic(topic.name()) != null
              ? CompletableFuture.completedFuture(Ok.OK)
              : restores.pin(topic.plan()).thenCompose(ok -> propose(creationOf(topic)));
      return created
          .exceptionallyCompose(thrown ->
              Statuses.unwrap(thrown) instanceof BrokerException e
                      && e.error().reason() == ErrorReason.ERROR_REASON_TOPIC_EXISTS
                  ? CompletableFuture.completedFuture(Ok.OK)
                  : CompletableFuture.failedFuture(thrown))
          .thenRun(() -> {
            if (isTaken(topic.saved())) {
              leaveOut(topic.saved(), taken(topic.saved()));
            }
          });
    }

    private MetadataCommand creationOf(Planned topic) {
      var limits =
          new TopicCommands.CreateLimits(parts.facts().maxPartitions(), context::isReachable);
      TopicRestores.Plan plan = topic.plan();
      MetadataCommand.Builder create =
          plan
              .finish(
                  TopicCommands.create(
                          context.image(), plan.request(), limits, context.wallMillis())
                      .value())
              .toBuilder();
      create
          .getCreateTopicBuilder()
          .setCreatedBy(creatorOf(topic))
          .getTopicBuilder()
          .putLabels(TopicImage.AWAITS_OFFSETS, cluster.clusterId());
      return create.build();
    }

    /** Lets groups start in a topic. */
    private CompletableFuture<Ok> release(Planned planned) {
      TopicImage topic = context.image().topic(planned.name());
      if (topic == null || !topic.awaitsOffsets()) {
        return CompletableFuture.completedFuture(Ok.OK);
      }
      return propose(
          MetadataCommand.newBuilder()
              .setTimeMs(context.wallMillis())
              .setUpdateTopic(
                  UpdateTopic.newBuilder()
                      .setTopic(topic.name())
                      .setExpectedRevision(topic.revision())
                      .setConfig(topic.config())
                      .putAllLabels(topic.labels())
                      .removeLabels(TopicImage.AWAITS_OFFSETS))
              .build());
    }

    /**
     * Charges a topic to its creator's quota, unless that is exceeded. The restore goes on anyway.
     */
    private String creatorOf(Planned topic) {
      String creator = topic.saved().getCreatedBy();
      int partitions = topic.plan().report().getPartitions();
      if (TopicQuotas.check(context.image(), creator, 1, partitions).isRefused()) {
        problems.add(
            "topic '"
                + topic.name()
                + "' is restored, but counts for no quota because it would exceed that of "
                + SafeText.of(creator));
        return "";
      }
      return creator;
    }

    private CompletableFuture<Ok> propose(MetadataCommand command) {
      CallRights.check(call).require();
      return context.proposeMetadata(command).thenApply(result -> result.outcome().value());
    }

    /**
     * Waits until a topic's partitions are restored, and records where their restored records end.
     * Producers may have written more, which no saved offset may skip.
     */
    private CompletableFuture<?> awaitEnds(Planned planned) {
      TopicImage topic = TopicQueries.topic(context.image(), planned.name()).value();
      Position latest = Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();
      return positions
          .find(
              topic.partitions().stream()
                  .map(one ->
                      new PositionLookup.Query(new PartitionOfTopic(topic, one), latest, false))
                  .toList(),
              call,
              RESTORE_MS)
          .thenAccept(found -> {
            for (int number = 0; number < found.size(); number++) {
              if (found.get(number).hasFailure()) {
                throw new BrokerException(Statuses.errorOf(found.get(number).getFailure()));
              }
              ends.put(
                  topic.partitions().get(number).raftGroupId(),
                  Math.min(planned.plan().endOf(number), found.get(number).getHighWatermark()));
            }
          });
    }

    private CompletableFuture<?> restoreOffsets(CatalogGroup saved) {
      return offsets.set(
          saved.getGroup(),
          present -> {
            CallRights.check(call).require();
            return missingOffsets(saved, present);
          });
    }

    /** A group's saved offsets in this cluster's topics, except those that it has here. */
    private List<OffsetToCommit> missingOffsets(CatalogGroup saved, GroupRecord present) {
      MetadataImage image = context.image();
      Set<GroupSource> committed =
          present.getPartitionsList().stream()
              .filter(PartitionRecord::hasCommittedOffset)
              .map(PartitionRecord::getSource)
              .collect(Collectors.toSet());
      List<OffsetToCommit> missing = new ArrayList<>();
      for (OffsetToCommit offset : saved.getOffsetsList()) {
        TopicImage topic = image.topic(offset.getSource().getTopic());
        int number = offset.getSource().getPartition();
        if (topic == null
            || number >= topic.partitions().size()
            || !topics.containsKey(offset.getSource().getTopicId())) {
          continue;
        }
        Long end = ends.get(topic.partitions().get(number).raftGroupId());
        GroupSource source = offset.getSource().toBuilder().setTopicId(topic.topicId()).build();
        if (end != null && !committed.contains(source)) {
          missing.add(
              offset.toBuilder()
                  .setSource(source)
                  .setOffset(Math.min(end, offset.getOffset()))
                  .build());
        }
      }
      return missing;
    }
  }

  /** Adds what to do after a failure that may have left topics without their offsets. */
  private static CompletableFuture<Ok> unfinished(Throwable thrown) {
    return Statuses.unwrap(thrown) instanceof BrokerException e
        ? Async.refused(
            e.error()
                .withAdvice(
                    "then repeat the restore, because groups wait for its topics until it ends"))
        : CompletableFuture.failedFuture(thrown);
  }
}
