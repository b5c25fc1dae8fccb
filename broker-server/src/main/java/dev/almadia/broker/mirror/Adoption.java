// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.ReplicationGoals;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.mirror.core.Adoptions;
import dev.almadia.broker.mirror.core.Adoptions.Counterpart;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.SourcePartition;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.CheckSourceResponse;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GetTopicResponse;
import dev.almadia.v1.ListMirrorsRequest;
import dev.almadia.v1.ListMirrorsResponse;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.MirrorServiceGrpc;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Hands topics that exist here to a mirror, with their records or without them. It runs in a turn
 * of the mirror, on the metadata leader. Timer thread only.
 */
record Adoption(MirrorContext context, StoredMirror stored, MirrorSource source) {
  /**
   * Adopts the selected topics that the source continues, and notes the others in the round.
   *
   * @param check asks the leaders of these topics
   */
  CompletableFuture<Decision.Ok> adopt(
      TopicRound round, Function<List<TopicImage>, CompletableFuture<CheckSourceResponse>> check) {
    Predicate<String> isSelected =
        MirrorSpecs.selection(stored.getMirror())
            .and(Predicate.not(Set.copyOf(stored.getPromotedTopicsList())::contains));
    return context
        .await(source.describe(null))
        .thenCompose(description -> {
          List<TopicImage> candidates =
              round.image().topics().values().stream()
                  .filter(topic ->
                      !topic.isMirrored()
                          && !TopicNames.isInternal(topic.name())
                          && description.topics().containsKey(topic.name())
                          && isSelected.test(topic.name()))
                  .toList();
          return check
              .apply(candidates)
              .thenCompose(
                  checked -> adoptChecked(round, candidates, description.topics(), checked));
        });
  }

  private CompletableFuture<Decision.Ok> adoptChecked(
      TopicRound round,
      List<TopicImage> candidates,
      Map<String, SourceTopic> sourceTopics,
      CheckSourceResponse checked) {
    Function<TopicImage, SourceTopic> sourceOf =
        topic -> Objects.requireNonNull(sourceTopics.get(topic.name()));
    List<TopicImage> adopted = new ArrayList<>();
    List<String> chained = new ArrayList<>();
    return Async.inTurn(
            context.broker(),
            candidates,
            topic ->
                counterpart(sourceOf.apply(topic))
                    .thenAccept(there -> {
                      String obstacle =
                          Adoptions.obstacle(
                              round.image().clusterId(), stored.getMirror(), topic, there, checked);
                      if (obstacle.isEmpty()) {
                        adopted.add(topic);
                        if (there.isMirrored()) {
                          chained.add(topic.name());
                        }
                      } else {
                        round.problems.put(topic.name(), MirrorCode.NOT_ADOPTED.note(obstacle));
                      }
                    }))
        .thenCompose(ok -> {
          if (!chained.isEmpty()) {
            round.differences.add(
                MirrorCode.NOT_COMPARED.note(
                    "a mirror that is not whole can hide a circle of mirrors; check that the"
                        + " adopted topics take writes on some cluster"));
          }
          return round.read(stored.getMirror(), adopted.stream().map(TopicImage::name).toList());
        })
        .thenCompose(settings ->
            Async.inTurn(
                context.broker(),
                adopted,
                topic ->
                    round.adopt(
                        topic, originOf(sourceOf.apply(topic)), settings.get(topic.name()))));
  }

  private CompletableFuture<Counterpart> counterpart(SourceTopic topic) {
    var request = GetTopicRequest.newBuilder().setTopic(topic.name()).build();
    var method = TopicServiceGrpc.getGetTopicMethod();
    var unknown = Decision.accept(GetTopicResponse.getDefaultInstance());
    return context
        .await(source.kind())
        .thenCompose(kind ->
            switch (kind) {
              case KAFKA -> CompletableFuture.completedFuture(unknown);
              case ALMADIA -> context.await(source.call(method, request));
            })
        .thenApply(shown ->
            new Counterpart(
                topic, shown, Decision.accept(ListMirrorsResponse.getDefaultInstance())))
        .thenCompose(this::withMirrors);
  }

  private CompletableFuture<Counterpart> withMirrors(Counterpart there) {
    var request = ListMirrorsRequest.getDefaultInstance();
    return there.needsMirrors()
        ? context
            .await(source.call(MirrorServiceGrpc.getListMirrorsMethod(), request))
            .thenApply(mirrors -> new Counterpart(there.topic(), there.shown(), mirrors))
        : CompletableFuture.completedFuture(there);
  }

  /** Replaces a topic with an empty, mirrored one that has its local settings and its queues. */
  CompletableFuture<Decision.Ok> copyAnew(String name) {
    TopicNames.check("copy_anew", name).require();
    return context
        .await(source.describe(List.of(name)))
        .thenCompose(description -> {
          SourceTopic found = description.topics().get(name);
          return found == null
              ? Async.refused(Adoptions.notReplaced(name, "the source does not show it").error())
              : Async.inTurn(context.broker(), found.partitions(), this::checkReadable)
                  .thenCompose(ok -> settingsOf(name))
                  .thenCompose(settings ->
                      counterpart(found).thenCompose(there -> replace(there, settings)));
        });
  }

  private CompletableFuture<TopicRound.Settings> settingsOf(String name) {
    return new TopicRound(context, source, true)
        .read(stored.getMirror(), List.of(name))
        .thenCompose(all ->
            all.containsKey(name)
                ? CompletableFuture.completedFuture(all.get(name))
                : Async.refused(Adoptions.notReplaced(name, TopicRound.HIDES_CONFIGS).error()));
  }

  /** A source may list a partition that has no leader, or that the mirror may not read. */
  private CompletableFuture<?> checkReadable(SourcePartition partition) {
    return context
        .await(source.fetch(List.of(new MirrorSource.Read(partition, 0)), 1, 0))
        .thenAccept(answers -> {
          if (answers.get(0) instanceof Fetched.Failed failed) {
            throw MirrorErrors.ofSource(failed.note());
          }
        });
  }

  /** Deletes nothing unless the new topic passes its checks. */
  private CompletableFuture<Decision.Ok> replace(Counterpart there, TopicRound.Settings settings) {
    MetadataImage before = context.image();
    TopicImage old = Adoptions.replaceable(before, stored, there).value();
    var request = DeleteTopicRequest.newBuilder().setTopic(old.name()).setEtag(Topics.etag(old));
    MetadataCommand deletion = TopicCommands.delete(before, request.build(), nowMs()).value();
    MetadataImage without = MetadataImages.apply(before, before.revision() + 1, deletion).image();
    MetadataCommand creation = creation(without, old, there.topic(), settings);
    List<StoredQueueGroup> groups =
        before.queueGroups().values().stream()
            .filter(group -> QueueImage.queueOf(group, old.name()) != null)
            .toList();
    return context
        .propose(deletion)
        .thenCompose(deleted -> context.propose(creation))
        .thenCompose(created ->
            Async.inTurn(
                context.broker(), groups, group -> addQueue(group.getGroup(), old.name())));
  }

  private MetadataCommand creation(
      MetadataImage image, TopicImage old, SourceTopic there, TopicRound.Settings settings) {
    var request = CreateTopicRequest.newBuilder();
    request
        .getTopicBuilder()
        .setTopic(old.name())
        .setPartitions(there.partitions().size())
        .setReplicationFactor(old.replicationFactor())
        .setConfig(old.config())
        .putAllLabels(old.labels());
    request.setTopic(settings.copy().apply(request.getTopic()));
    if (old.replicationGoal() > 0) {
      ReplicationGoals.ask(request.getTopicBuilder(), old.replicationGoal());
    }
    var limits =
        new TopicCommands.CreateLimits(
            context.parts().facts().maxPartitions(), context.broker()::isReachable);
    MetadataCommand.Builder command =
        TopicCommands.create(image, request.build(), limits, nowMs()).value().toBuilder();
    command
        .getCreateTopicBuilder()
        .getTopicBuilder()
        .getConfigBuilder()
        .setMirroredFrom(TopicRound.withScope(originOf(there).setRevision(1), settings));
    return command.build();
  }

  private CompletableFuture<MetadataImage> addQueue(String groupName, String topicName) {
    MetadataImage image = context.image();
    StoredQueueGroup group = image.queueGroups().get(groupName);
    TopicImage topic = image.topic(topicName);
    if (group == null || topic == null || QueueImage.queueOf(group, topicName) != null) {
      return CompletableFuture.completedFuture(image);
    }
    var queue = StoredQueue.newBuilder().setTopic(topicName).setTopicId(topic.topicId());
    return context.propose(
        MetadataCommand.newBuilder()
            .setTimeMs(nowMs())
            .setPutQueueGroup(group.toBuilder().addQueues(queue))
            .build());
  }

  private MirrorOrigin.Builder originOf(SourceTopic topic) {
    return MirrorSpecs.originOf(stored.getMirror(), topic).setAdoptedMs(nowMs());
  }

  private long nowMs() {
    return context.broker().wallMillis();
  }
}
