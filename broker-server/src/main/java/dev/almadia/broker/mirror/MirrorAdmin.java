// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.core.Completeness;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.MirrorStatus;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.security.CallRights;
import dev.almadia.internal.v1.BrokerMirrorServiceGrpc;
import dev.almadia.internal.v1.CheckSourceRequest;
import dev.almadia.internal.v1.CheckSourceResponse;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.CreateMirrorRequest;
import dev.almadia.v1.CreateMirrorResponse;
import dev.almadia.v1.DeleteMirrorRequest;
import dev.almadia.v1.DeleteMirrorResponse;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import dev.almadia.v1.UpdateMirrorRequest;
import dev.almadia.v1.UpdateMirrorResponse;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Creates, changes and deletes mirrors, on the metadata leader. Timer thread only. */
final class MirrorAdmin {
  private static final long CHECK_MS = 60_000;

  private final MirrorContext context;
  private final MirrorController controller;

  MirrorAdmin(MirrorContext context, MirrorController controller) {
    this.context = context;
    this.controller = controller;
  }

  CompletableFuture<CreateMirrorResponse> create(CreateMirrorRequest request, Context call) {
    Mirror.Builder asked = request.getMirror().toBuilder();
    if (!asked.hasWhole()) {
      asked.setWhole(true);
    }
    Mirror wanted = MirrorSpecs.merge(Mirror.getDefaultInstance(), asked.build()).value();
    if (context.image().mirrors().containsKey(wanted.getMirror())) {
      return Async.refused(MirrorErrors.exists(wanted.getMirror()));
    }
    return checkEverywhere(wanted, List.of())
        .thenCompose(checked -> {
          Mirror mirror = wanted.toBuilder().setSourceClusterId(checked.getClusterId()).build();
          return context
              .sources()
              .once(
                  mirror,
                  source ->
                      context
                          .await(source.differences())
                          .thenCompose(differences ->
                              store(request.toBuilder().setMirror(mirror).build(), 0, source, call)
                                  .thenApply(response ->
                                      response.addAllDifferences(differences).build())));
        });
  }

  CompletableFuture<UpdateMirrorResponse> update(UpdateMirrorRequest request, Context call) {
    StoredMirror old = MirrorSpecs.find(context.image(), request.getMirror().getMirror()).value();
    Mirror mirror = MirrorSpecs.merge(old.getMirror(), request.getMirror()).value();
    var response = UpdateMirrorResponse.newBuilder().setMirror(mirror);
    boolean takesTopics = request.getAdopt() || request.hasCopyAnew();
    if (request.getMirror().getBootstrapServers().isEmpty()
        && request.getMirror().getSource().isEmpty()
        && !takesTopics) {
      // Rate and patterns can change while the source is away.
      return context.propose(put(mirror, old.getRevision())).thenApply(image -> response.build());
    }
    var whole =
        CreateMirrorRequest.newBuilder().setMirror(mirror).setAdopt(request.getAdopt()).build();
    return checkEverywhere(mirror, List.of())
        .thenCompose(checked ->
            context
                .sources()
                .once(
                    mirror,
                    source ->
                        copyAnew(request, old.toBuilder().setMirror(mirror).build(), source, call)
                            .thenCompose(ok -> store(whole, old.getRevision(), source, call))))
        .thenApply(stored ->
            response.addAllTopics(takesTopics ? stored.getTopicsList() : List.of()).build());
  }

  private CompletableFuture<Decision.Ok> copyAnew(
      UpdateMirrorRequest request, StoredMirror stored, MirrorSource source, Context call) {
    if (!request.hasCopyAnew()) {
      return CompletableFuture.completedFuture(Decision.Ok.OK);
    }
    MirrorSync sync = controller.syncOf(stored.getMirror().getMirror());
    return sync.turns.run(() ->
        Async.ifAccepted(
            CallRights.check(call),
            ok -> new Adoption(context, stored, source).copyAnew(request.getCopyAnew())));
  }

  CompletableFuture<DeleteMirrorResponse> delete(DeleteMirrorRequest request) {
    MirrorSpecs.find(context.image(), request.getMirror()).require();
    var known =
        DeleteMirrorRequest.newBuilder()
            .setMirror(request.getMirror())
            .setDeleteTopics(request.getDeleteTopics());
    return context
        .propose(command().setDeleteMirror(known).build())
        .thenApply(image -> DeleteMirrorResponse.getDefaultInstance());
  }

  private MetadataCommand.Builder command() {
    return MetadataCommand.newBuilder().setTimeMs(context.broker().wallMillis());
  }

  private MetadataCommand put(Mirror mirror, long revision) {
    return command()
        .setPutMirror(StoredMirror.newBuilder().setMirror(mirror).setRevision(revision))
        .build();
  }

  /** Stores a mirror, and runs its next round of topics. */
  private CompletableFuture<CreateMirrorResponse.Builder> store(
      CreateMirrorRequest request, long revision, MirrorSource source, Context call) {
    CallRights.check(call).require();
    String name = request.getMirror().getMirror();
    TopicRound first = new TopicRound(context, source, request.getValidateOnly());
    return first
        .propose(put(request.getMirror(), revision))
        .thenCompose(image -> {
          StoredMirror stored = MirrorSpecs.find(image, name).value();
          Function<TopicRound, CompletableFuture<TopicRound>> steps =
              round ->
                  (request.getAdopt()
                          ? new Adoption(context, stored, source)
                              .adopt(round, topics -> checkEverywhere(stored.getMirror(), topics))
                          : CompletableFuture.completedFuture(Decision.Ok.OK))
                      .thenCompose(adopted -> round.run(stored, topic -> true));
          if (request.getValidateOnly()) {
            return steps.apply(first).thenApply(round -> report(stored.getMirror(), round));
          }
          MirrorSync sync = controller.syncOf(name);
          return sync.turns
              .run(() ->
                  steps.apply(new TopicRound(context, source, false)).thenApply(sync::remember))
              .thenApply(round -> report(stored.getMirror(), round))
              // The mirror exists now, so the call must not say that it had no effect.
              .exceptionally(thrown ->
                  CreateMirrorResponse.newBuilder()
                      .setMirror(stored.getMirror())
                      .addDifferences(
                          MirrorErrors.noteOf(Async.errorOf(thrown), MirrorCode.NOT_CREATED)));
        });
  }

  private static CreateMirrorResponse.Builder report(Mirror mirror, TopicRound round) {
    SortedMap<String, MirrorTopic> topics = new TreeMap<>();
    round.problems.forEach((name, note) -> topics.put(name, MirrorStatus.skipped(name, note)));
    for (TopicImage topic : round.image().topicsOfMirror(mirror.getMirrorId())) {
      topics.put(
          topic.name(),
          topics.getOrDefault(topic.name(), MirrorTopic.getDefaultInstance()).toBuilder()
              .setTopic(topic.name())
              .setPartitionCount(topic.partitions().size())
              .setState(
                  topic.isMirrored()
                      ? MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING
                      : MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED)
              .build());
    }
    var response =
        CreateMirrorResponse.newBuilder().setMirror(mirror).addAllTopics(topics.values());
    Completeness.ofPatterns(
            MirrorSpecs.find(round.image(), mirror.getMirror()).value(),
            round.image().topicsOfMirror(mirror.getMirrorId()),
            round.sourceTopics)
        .forEach(gap -> response.addDifferences(gap.getNote()));
    return response.addAllDifferences(round.differences);
  }

  /** Fails unless all reachable brokers find the same source, and that is another cluster. */
  private CompletableFuture<CheckSourceResponse> checkEverywhere(
      Mirror mirror, List<TopicImage> adopted) {
    var request =
        CheckSourceRequest.newBuilder()
            .setMirror(mirror)
            .addAllAdoptedTopics(adopted.stream().map(TopicImage::name).toList())
            .build();
    String address = mirror.getBootstrapServers() + mirror.getSource();
    return context
        .askAll(BrokerMirrorServiceGrpc.getCheckSourceMethod(), request, this::checkHere, CHECK_MS)
        .thenApply(answers -> {
          CheckSourceResponse.Builder all = CheckSourceResponse.newBuilder();
          answers.forEach((id, answer) -> {
            if (answer.isRefused()) {
              throw MirrorErrors.ofSource(
                  MirrorErrors.noteOf(answer.error(), MirrorCode.SOURCE_UNREACHABLE).toBuilder()
                      .setMessage(
                          "Broker " + id + " cannot use the source: " + answer.error().message())
                      .build());
            }
            if (!all.getClusterId().isEmpty()
                && !all.getClusterId().equals(answer.value().getClusterId())) {
              throw new BrokerException(
                  Errors.invalid(
                      "source",
                      address,
                      "leads broker " + id + " to another cluster than the other brokers"));
            }
            all.mergeFrom(answer.value());
          });
          if (all.getClusterId().equals(context.image().clusterId())) {
            throw new BrokerException(
                Errors.invalid(
                    "source",
                    address,
                    "is this cluster itself; create the mirror on the cluster that gets the copy"));
          }
          return all.build();
        });
  }

  CompletableFuture<CheckSourceResponse> checkHere(CheckSourceRequest request) {
    return context
        .sources()
        .once(
            request.getMirror(),
            source ->
                context
                    .await(source.describe(request.getAdoptedTopicsList()))
                    .thenCompose(description -> {
                      var response =
                          CheckSourceResponse.newBuilder().setClusterId(description.clusterId());
                      List<AdoptionCheck> checks = new ArrayList<>();
                      for (long raftGroupId : LeaderReads.ledRaftGroups(context.broker())) {
                        MetadataImage.PartitionOfTopic placed =
                            context.image().partitionOf(raftGroupId);
                        SourceTopic topic =
                            placed == null ? null : description.topics().get(placed.topic().name());
                        if (placed != null && topic != null) {
                          checks.add(
                              new AdoptionCheck(
                                  context.broker(),
                                  context.parts().partitions().get(raftGroupId),
                                  source,
                                  topic.partition(placed.partition().partition())));
                        }
                      }
                      return Async.inTurn(
                              context.broker(),
                              checks,
                              check ->
                                  Async.decided(context.await(check.run()))
                                      .thenAccept(obstacle ->
                                          response.putObstacles(
                                              check.partition().raftGroupId(),
                                              obstacle.isRefused()
                                                  ? obstacle.error().message()
                                                  : obstacle.value())))
                          .thenApply(ok -> response.build());
                    }));
  }
}
