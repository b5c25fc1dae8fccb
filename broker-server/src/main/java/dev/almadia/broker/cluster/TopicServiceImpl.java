// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.Page;
import dev.almadia.broker.metadata.core.topics.ReplicationGoals;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.metadata.core.topics.TopicInheritance;
import dev.almadia.broker.metadata.core.topics.TopicMirrors;
import dev.almadia.broker.metadata.core.topics.TopicQueries;
import dev.almadia.broker.metadata.core.topics.TopicSources;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.metadata.core.topics.UnmetConfigs;
import dev.almadia.broker.partition.retention.PartitionTrims;
import dev.almadia.broker.partition.retention.RetentionImpacts;
import dev.almadia.broker.partition.segment.CompactionCalls;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.security.Visibility;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.codec.text.TopicWarnings;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.CompactPartitionResponse;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.DeleteTopicResponse;
import dev.almadia.v1.DiscardOtherHistoriesRequest;
import dev.almadia.v1.DiscardOtherHistoriesResponse;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetPartitionRequest;
import dev.almadia.v1.GetPartitionResponse;
import dev.almadia.v1.GetTopicDefaultsRequest;
import dev.almadia.v1.GetTopicDefaultsResponse;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GetTopicResponse;
import dev.almadia.v1.ListPartitionsRequest;
import dev.almadia.v1.ListPartitionsResponse;
import dev.almadia.v1.ListTopicsRequest;
import dev.almadia.v1.ListTopicsResponse;
import dev.almadia.v1.MarkObjectStoreRequest;
import dev.almadia.v1.MarkObjectStoreResponse;
import dev.almadia.v1.Partition;
import dev.almadia.v1.RestoreClusterRequest;
import dev.almadia.v1.RestoreClusterResponse;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.TrimPartitionResponse;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import dev.almadia.v1.UpdateTopicDefaultsResponse;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.UpdateTopicResponse;
import dev.almadia.v1.VerifyPartitionRequest;
import dev.almadia.v1.VerifyPartitionResponse;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements TopicService. Reads use the local metadata, and changes go to the metadata leader. A
 * change made through this broker is visible here when the response is sent.
 */
public final class TopicServiceImpl extends TopicServiceGrpc.TopicServiceImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(TopicServiceImpl.class);

  private final BrokerContext context;
  private final ControlParts.ServerFacts server;
  private final MetadataChanges changes;
  private final ReplicaReports reports;
  private final PartitionVerifier verifier;
  private final PartitionTrims trims;
  private final RetentionImpacts impacts;
  private final TopicSums sums;
  private final TopicLookup topics;
  private final CompactionCalls compaction;

  private final TopicRestores restores;
  private final StoreMarking marking;
  private final BackupCalls backup;
  private final SubjectBindings bindings;
  private final TopicDefaultsCalls defaults;

  public TopicServiceImpl(
      ControlParts parts,
      CompactionCalls compaction,
      BackupCalls backup,
      RetentionImpacts impacts) {
    this.restores = new TopicRestores(parts);
    this.marking = new StoreMarking(parts);
    this.backup = backup;
    this.defaults = new TopicDefaultsCalls(parts);
    this.bindings = new SubjectBindings(parts.context().access());
    this.compaction = compaction;
    this.context = parts.context();
    this.server = parts.facts();
    this.changes = new MetadataChanges(parts);
    this.reports = new ReplicaReports(parts);
    this.verifier = new PartitionVerifier(parts, reports, compaction.jobs());
    this.trims =
        new PartitionTrims(parts.context(), parts.router(), parts.forwarder(), parts.partitions());
    this.impacts = impacts;
    this.sums = new TopicSums(parts);
    this.topics = new TopicLookup(context);
  }

  /**
   * Checks here too, because the metadata leader may run a version that ignores unknown settings.
   */
  private static void refuseUnknownSettings(Topic topic) {
    TopicConfigs.checkKnownSettings(topic.getConfig()).require();
  }

  @Override
  public void createTopic(CreateTopicRequest request, StreamObserver<CreateTopicResponse> out) {
    refuseUnknownSettings(request.getTopic());
    TopicSources.check(request.getSources()).require();
    bindings.refuseHidden(request.getTopic(), TopicServiceGrpc.getCreateTopicMethod());
    Answers.sendWhenDone(out, startCreation(request));
  }

  @Override
  public void restoreCluster(
      RestoreClusterRequest request, StreamObserver<RestoreClusterResponse> out) {
    Answers.sendWhenDone(out, backup.restoreCluster(request));
  }

  @Override
  public void markObjectStore(
      MarkObjectStoreRequest request, StreamObserver<MarkObjectStoreResponse> out) {
    Answers.sendWhenDone(out, marking.mark(request));
  }

  @Override
  public void discardOtherHistories(
      DiscardOtherHistoriesRequest request, StreamObserver<DiscardOtherHistoriesResponse> out) {
    Answers.sendWhenDone(out, backup.discardOtherHistories(request));
  }

  @Override
  public void getTopicDefaults(
      GetTopicDefaultsRequest request, StreamObserver<GetTopicDefaultsResponse> out) {
    Answers.send(
        out, GetTopicDefaultsResponse.newBuilder().setDefaults(image().topicDefaults()).build());
  }

  @Override
  public void updateTopicDefaults(
      UpdateTopicDefaultsRequest request, StreamObserver<UpdateTopicDefaultsResponse> out) {
    checkBatchLimit(request.getDefaults().getConfig()).require();
    Answers.sendWhenDone(out, defaults.update(request));
  }

  /** Creates a topic with the defaults. The cluster's number of partitions overrides this one. */
  public CompletableFuture<?> createAtFirstUse(String name, int partitions) {
    return Async.watched(
            startCreation(
                CreateTopicRequest.newBuilder()
                    .setTopic(Topic.newBuilder().setTopic(name).setPartitions(partitions))
                    .setSources(SettingSources.newBuilder().addCluster(TopicImage.PARTITIONS))
                    .build()))
        .whenComplete((created, thrown) -> {
          BrokerError error = thrown == null ? null : Statuses.errorOf(thrown);
          if (thrown == null) {
            LOG.info("created topic {} at its first use", name);
          } else if (error != null && error.reason() != ErrorReason.ERROR_REASON_TOPIC_EXISTS) {
            LOG.warn("cannot create topic {} at its first use: {}", name, error.message());
          }
        });
  }

  private CompletableFuture<CreateTopicResponse> startCreation(CreateTopicRequest request) {
    return Async.inCall(
            restores.plan(request, CallContext.current()), plan -> startCreation(request, plan))
        .thenApply(TopicServiceImpl::withWarnings);
  }

  /** Replaces the warnings, because the answer to a forwarded call has those of the leader. */
  private static CreateTopicResponse withWarnings(CreateTopicResponse created) {
    return created.toBuilder()
        .clearWarnings()
        .addAllWarnings(TopicWarnings.ofCreation(created.getTopic()))
        .addAllWarnings(TopicWarnings.ofRestore(List.of(created.getRestored())))
        .build();
  }

  private static UpdateTopicResponse withWarnings(
      UpdateTopicRequest request, UpdateTopicResponse updated) {
    var warnings = new TopicWarnings(updated.getTopic(), request.getUpdateMask().getPathsList());
    return updated.toBuilder().clearWarnings().addAllWarnings(warnings.all()).build();
  }

  private CompletableFuture<CreateTopicResponse> startCreation(
      CreateTopicRequest request, TopicRestores.Plan plan) {
    CallContext call = CallContext.current();
    return changes.start(
        new MetadataChange<>(
            TopicServiceGrpc.getCreateTopicMethod(),
            request,
            image ->
                create(image, plan.request())
                    .then(command -> bindings.check(image, command, call))
                    .map(plan::finish)
                    .then(command -> TopicCommands.chargeTo(call.caller(), image, command)),
            request.getValidateOnly(),
            false,
            (image, command, index) -> {
              Topic topic =
                  topicOr(
                      image, request.getTopic().getTopic(), command.getCreateTopic().getTopic());
              return (plan.source() == null
                      ? CreateTopicResponse.newBuilder()
                      : CreateTopicResponse.newBuilder().setRestored(plan.report()))
                  .setTopic(topic)
                  .build();
            },
            (image, answer) -> shows(image, answer.getTopic())));
  }

  @Override
  public void updateTopic(UpdateTopicRequest request, StreamObserver<UpdateTopicResponse> out) {
    refuseUnknownSettings(request.getTopic());
    TopicSources.check(request.getSources()).require();
    bindings.refuseHidden(request.getTopic(), TopicServiceGrpc.getUpdateTopicMethod());
    boolean needsStore =
        TopicTiering.isOn(request.getTopic().getConfig())
            && CallContext.current().hop() != Hop.FORWARDED;
    CompletableFuture<UpdateTopicResponse> updated =
        needsStore
            ? Async.inCall(restores.checkStore(), ok -> startUpdate(request))
            : startUpdate(request);
    Answers.sendWhenDone(out, updated.thenApply(answer -> withWarnings(request, answer)));
  }

  private CompletableFuture<UpdateTopicResponse> startUpdate(UpdateTopicRequest request) {
    CallContext call = CallContext.current();
    CompletableFuture<UpdateTopicResponse> answer =
        changes.start(
            new MetadataChange<>(
                TopicServiceGrpc.getUpdateTopicMethod(),
                request,
                image ->
                    update(image, request).then(command -> bindings.check(image, command, call)),
                request.getValidateOnly(),
                request.getEtag().isEmpty(),
                (image, command, index) -> {
                  Topic topic =
                      command.hasAddPartitions()
                          ? grown(image, request.getTopic())
                          : updated(image, command);
                  return UpdateTopicResponse.newBuilder().setTopic(topic).build();
                },
                (image, changed) -> shows(image, changed.getTopic())));
    boolean isAsked = request.getValidateOnly() && TopicCommands.changesRetention(request);
    // Once, by the broker that took the call from the client.
    return isAsked && CallContext.current().hop() != Hop.FORWARDED
        ? answer.thenCompose(this::withImpact)
        : answer;
  }

  private CompletableFuture<UpdateTopicResponse> withImpact(UpdateTopicResponse planned) {
    TopicImage topic = image().topic(planned.getTopic().getTopic());
    return topic == null
        ? CompletableFuture.completedFuture(planned)
        : impacts
            .of(topic, planned.getTopic())
            .thenApply(impact -> planned.toBuilder().setRetentionImpact(impact).build());
  }

  @Override
  public void deleteTopic(DeleteTopicRequest request, StreamObserver<DeleteTopicResponse> out) {
    TopicImage before = context.image().topic(request.getTopic());
    long deletedId = before == null ? 0 : before.topicId();
    boolean takesDeadLetters =
        before != null
            && context.image().queueGroups().values().stream()
                .anyMatch(group -> group.getDeadLetterTopicId() == deletedId);
    CompletableFuture<DeleteTopicResponse> deleted =
        changes.start(
            new MetadataChange<>(
                TopicServiceGrpc.getDeleteTopicMethod(),
                request,
                image -> TopicCommands.delete(image, request, now()),
                request.getValidateOnly(),
                false,
                (image, command, index) -> DeleteTopicResponse.getDefaultInstance(),
                (image, answer) -> {
                  TopicImage topic = image.topic(request.getTopic());
                  return topic == null || topic.topicId() != deletedId;
                }));
    // A broker that has not heard of the deletion would still write dead letters to the topic.
    Answers.sendWhenDone(
        out,
        takesDeadLetters
            ? deleted.thenCompose(answer -> changes.awaitPropagation().thenApply(known -> answer))
            : deleted);
  }

  @Override
  public void getTopic(GetTopicRequest request, StreamObserver<GetTopicResponse> out) {
    Answers.sendWhenDone(
        out,
        imageWith(request.getTopic(), 0)
            .thenApply(image ->
                TopicSources.described(TopicQueries.topic(image, request.getTopic()).value()))
            .thenApply(topic -> GetTopicResponse.newBuilder().setTopic(topic).build()));
  }

  private CompletableFuture<MetadataImage> imageWith(String topic, int partition) {
    return topics.imageWith(topic, partition, CallContext.current());
  }

  private CompletableFuture<PartitionOfTopic> partition(String topic, int partition) {
    return imageWith(topic, partition)
        .thenApply(image -> TopicQueries.partition(image, topic, partition).value());
  }

  @Override
  public void listTopics(ListTopicsRequest request, StreamObserver<ListTopicsResponse> out) {
    Page<TopicImage> page = TopicQueries.list(image(), request, visibility()::seesTopic).value();
    if (!request.getOrderBy().isEmpty()) {
      Answers.sendWhenDone(out, TopicRanking.list(request, page.items(), sums));
      return;
    }
    ListTopicsResponse.Builder answer =
        ListTopicsResponse.newBuilder().setNextPageToken(page.nextPageToken());
    PageBytes bytes = new PageBytes(GrpcServers.SEND_BYTES_MAX);
    for (TopicImage topic : page.items()) {
      Topic listed = Topics.toProto(topic);
      if (!bytes.fits(listed, request.getIncludeStats() ? TopicSums.ENTRY_BYTES_MAX : 0)) {
        // Labels may be long. The page is over here, and the next one begins with this topic.
        answer.setNextPageToken(answer.getTopics(answer.getTopicsCount() - 1).getTopic());
        break;
      }
      answer.addTopics(listed);
    }
    if (request.getIncludeStats()) {
      Answers.sendWhenDone(
          out,
          sums.of(page.items().subList(0, answer.getTopicsCount()))
              .thenApply(stats -> answer.putAllStats(stats).build()));
    } else {
      Answers.send(out, answer.build());
    }
  }

  @Override
  public void listPartitions(
      ListPartitionsRequest request, StreamObserver<ListPartitionsResponse> out) {
    Visibility visible = visibility();
    Answers.sendWhenDone(
        out,
        imageWith(request.getTopic(), 0)
            .thenApply(
                image -> TopicQueries.listPartitions(image, request, visible::seesTopic).value())
            .thenCompose(page ->
                reported(
                    page.items(),
                    found ->
                        request.getOrderBy().isEmpty()
                            ? list(page, found)
                            : PartitionRanking.list(request, page.items(), found))));
  }

  private ListPartitionsResponse list(Page<PartitionOfTopic> page, ReplicaReports.Reports reports) {
    ListPartitionsResponse.Builder answer =
        ListPartitionsResponse.newBuilder().setNextPageToken(page.nextPageToken());
    PageBytes bytes = new PageBytes(GrpcServers.SEND_BYTES_MAX);
    for (PartitionOfTopic one : page.items()) {
      Partition listed = Partitions.toProto(one, reports);
      if (!bytes.fits(listed)) {
        PartitionOfTopic last = page.items().get(answer.getPartitionsCount() - 1);
        return answer.setNextPageToken(TopicQueries.tokenAfter(last)).build();
      }
      answer.addPartitions(listed);
    }
    return answer.build();
  }

  @Override
  public void getPartition(GetPartitionRequest request, StreamObserver<GetPartitionResponse> out) {
    Answers.sendWhenDone(
        out,
        partition(request.getTopic(), request.getPartition())
            .thenCompose(one -> reported(List.of(one), found -> Partitions.toProto(one, found)))
            .thenApply(one -> GetPartitionResponse.newBuilder().setPartition(one).build()));
  }

  @Override
  public void trimPartition(
      TrimPartitionRequest request, StreamObserver<TrimPartitionResponse> out) {
    Answers.sendWhenDone(out, trims.start(request));
  }

  @Override
  public void compactPartition(
      CompactPartitionRequest request, StreamObserver<CompactPartitionResponse> out) {
    Answers.sendWhenDone(out, compaction.compact(request, CallContext.current()));
  }

  @Override
  public void verifyPartition(
      VerifyPartitionRequest request, StreamObserver<VerifyPartitionResponse> out) {
    Answers.sendWhenDone(
        out,
        Async.inCall(
            partition(request.getTopic(), request.getPartition()),
            partition -> verifier.verify(partition, request.getReadsObjects())));
  }

  private <R> CompletableFuture<R> reported(
      List<PartitionOfTopic> partitions, Function<ReplicaReports.Reports, R> answer) {
    List<Long> raftGroups = partitions.stream().map(one -> one.partition().raftGroupId()).toList();
    if (raftGroups.isEmpty()) {
      return CompletableFuture.completedFuture(answer.apply(ReplicaReports.Reports.NONE));
    }
    return reports.ask(Partitions.brokersOf(partitions), raftGroups).thenApply(answer);
  }

  private Decision<MetadataCommand> create(MetadataImage image, CreateTopicRequest asked) {
    CreateTopicRequest request =
        asked.getRestoreFrom().isEmpty()
            ? ReplicationGoals.withDefault(
                TopicInheritance.ofNew(asked, image), image, server.defaultReplicationFactor())
            : asked;
    // A restore must bring back the configs that an earlier version has accepted.
    boolean isRestore = !asked.getRestoreFrom().isEmpty();
    return checkBatchLimit(request.getTopic().getConfig())
        .then(ok -> TopicCommands.create(image, request, limits(), now()))
        .then(made -> isRestore ? Decision.accept(made) : UnmetConfigs.check(image, made));
  }

  private TopicCommands.CreateLimits limits() {
    return new TopicCommands.CreateLimits(server.maxPartitions(), context::isReachable);
  }

  private Decision<MetadataCommand> update(MetadataImage image, UpdateTopicRequest request) {
    return commandOf(image, request)
        .then(command -> TopicMirrors.checkChange(image, command))
        .then(command -> UnmetConfigs.check(image, command));
  }

  private Decision<MetadataCommand> commandOf(MetadataImage image, UpdateTopicRequest request) {
    if (TopicCommands.changesPartitions(request)) {
      return TopicCommands.grow(image, request, limits(), now());
    }
    return checkBatchLimit(request.getTopic().getConfig())
        .then(ok -> TopicCommands.update(image, request, now()));
  }

  /** Checks against this broker's max-batch-bytes, which may be below the general limit. */
  private Decision<Ok> checkBatchLimit(TopicConfig config) {
    long max = server.maxBatchBytes();
    return config.getMaxBatchBytes() > max
        ? Decision.refuse(
            Errors.invalid(
                "topic.config.max_batch_bytes",
                String.valueOf(config.getMaxBatchBytes()),
                "must be at most " + max + " (setting max-batch-bytes of the broker)"))
        : Decision.ok();
  }

  private Visibility visibility() {
    return context.access().visibleTo(CallContext.current().caller());
  }

  private MetadataImage image() {
    return context.image();
  }

  private long now() {
    return context.wallMillis();
  }

  private static boolean shows(MetadataImage image, Topic topic) {
    TopicImage found = image.topic(topic.getTopic());
    return image.revision() >= topic.getTopicId()
        && (found == null || Topics.etag(found).equals(topic.getEtag()) || isNewer(found, topic));
  }

  private static boolean isNewer(TopicImage found, Topic topic) {
    return found.topicId() > topic.getTopicId()
        || (!topic.getEtag().isEmpty() && found.revision() > Long.parseLong(topic.getEtag()));
  }

  private static Topic topicOr(MetadataImage image, String name, Topic planned) {
    TopicImage topic = image.topic(name);
    return topic == null ? planned : Topics.toProto(topic);
  }

  private static Topic grown(MetadataImage image, Topic wanted) {
    Topic now =
        topicOr(image, wanted.getTopic(), Topic.newBuilder().setTopic(wanted.getTopic()).build());
    return now.toBuilder()
        .setPartitions(Math.max(now.getPartitions(), wanted.getPartitions()))
        .build();
  }

  private static Topic updated(MetadataImage image, MetadataCommand command) {
    TopicImage topic = image.topic(command.getUpdateTopic().getTopic());
    if (topic == null) {
      return Topic.newBuilder().setTopic(command.getUpdateTopic().getTopic()).build();
    }
    Topic.Builder updated = Topics.toProto(topic).toBuilder();
    if (command.getUpdateTopic().hasSources()) {
      updated.setSources(command.getUpdateTopic().getSources());
    }
    return updated
        .setConfig(command.getUpdateTopic().getConfig())
        .clearLabels()
        .putAllLabels(command.getUpdateTopic().getLabelsMap())
        .build();
  }
}
