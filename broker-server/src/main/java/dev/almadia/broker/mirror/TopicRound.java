// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import com.google.common.collect.Sets;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicMirrors;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.mirror.core.Compared;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.Topic;
import dev.almadia.v1.UpdateTopicRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One round in which a mirror creates topics, adds partitions and copies configs. A dry run applies
 * the same commands to an image of its own. Timer thread only.
 */
final class TopicRound {
  /** By topic: why it is skipped, or why its partitions or settings do not follow. */
  final SortedMap<String, MirrorNote> problems = new TreeMap<>();

  /** What a person should know before a move. */
  final List<MirrorNote> differences = new ArrayList<>();

  /** The topics whose partitions and settings this round has compared. */
  private final Set<String> comparedTopics = new TreeSet<>();

  private final MirrorContext context;
  private final MirrorSource source;
  private final boolean isDry;
  private MetadataImage image;

  TopicRound(MirrorContext context, MirrorSource source, boolean isDry) {
    this.context = context;
    this.source = source;
    this.isDry = isDry;
    image = context.image();
  }

  MetadataImage image() {
    return image;
  }

  /** The gaps of the topics that this round has compared, and of those that it has skipped. */
  Compared compared() {
    List<MirrorGap> gaps = new ArrayList<>();
    problems.forEach(
        (topic, note) ->
            gaps.add(
                MirrorGap.newBuilder()
                    .setKind(MirrorGapKind.MIRROR_GAP_KIND_BLOCKED)
                    .setTopic(topic)
                    .setNote(note)
                    .build()));
    return new Compared(
        Sets.union(comparedTopics, problems.keySet()).immutableCopy(), gaps, List.of());
  }

  CompletableFuture<MetadataImage> propose(MetadataCommand command) {
    if (!isDry) {
      return context.propose(command).thenApply(next -> image = next);
    }
    MetadataResult result = MetadataImages.apply(image, image.revision() + 1, command);
    return Async.ifAccepted(
            result.outcome(), ok -> CompletableFuture.completedFuture(result.image()))
        .thenApply(next -> image = next);
  }

  /**
   * Runs the round.
   *
   * @param copiesConfigs selects the existing topics whose configs are copied too
   */
  CompletableFuture<TopicRound> run(StoredMirror stored, Predicate<String> copiesConfigs) {
    Mirror mirror = stored.getMirror();
    return context
        .await(source.describe(null))
        .thenCompose(
            description -> {
              List<SourceTopic> topics =
                  select(stored, description.topics().values(), copiesConfigs);
              return context
                  .await(source.configs(topics.stream().map(SourceTopic::name).toList()))
                  .thenCompose(
                      configs ->
                          Async.inTurn(
                              context.broker(),
                              topics,
                              topic -> copy(mirror, topic, configs.get(topic.name()))));
            })
        .thenApply(ok -> this);
  }

  /** The topics that need work. */
  private List<SourceTopic> select(
      StoredMirror stored, Collection<SourceTopic> all, Predicate<String> copiesConfigs) {
    Mirror mirror = stored.getMirror();
    Predicate<String> isSelected = MirrorSpecs.selection(mirror);
    Set<String> promoted = Set.copyOf(stored.getPromotedTopicsList());
    List<SourceTopic> due = new ArrayList<>();
    for (SourceTopic topic : all) {
      TopicImage here = image.topic(topic.name());
      if (here != null && follows(here, mirror, topic)) {
        if (copiesConfigs.test(topic.name())
            || topic.partitions().size() > here.partitions().size()) {
          due.add(topic);
        }
      } else if (!promoted.contains(topic.name()) && isSelected.test(topic.name())) {
        if (here == null) {
          due.add(topic);
        } else if (here.origin().getMirrorId() != mirror.getMirrorId()) {
          problems.putIfAbsent(
              topic.name(),
              MirrorCode.NAME_TAKEN.note(
                  here.isMirrored()
                      ? "mirror '" + here.origin().getMirror() + "' has a topic of this name"
                      : "a topic of this name exists here; delete it, or continue it with --adopt"));
        }
      }
    }
    return due;
  }

  private static boolean follows(TopicImage here, Mirror mirror, SourceTopic topic) {
    return here.isMirrored()
        && here.origin().getMirrorId() == mirror.getMirrorId()
        && SourceTopic.mismatch(here, topic) == null;
  }

  private CompletableFuture<?> copy(
      Mirror mirror, SourceTopic topic, MirrorSource.@Nullable Configs configs) {
    String name = topic.name();
    comparedTopics.add(name);
    boolean isNew = image.topic(name) == null;
    MirrorCode code = isNew ? MirrorCode.NOT_CREATED : MirrorCode.SETTINGS_NOT_COPIED;
    if (configs == null) {
      problems.put(
          name,
          code.note(
              "the source does not show its configs; the mirror needs the right DescribeConfigs"));
      return CompletableFuture.completedFuture(image);
    }
    configs
        .differences()
        .forEach(
            text ->
                differences.add(
                    MirrorCode.DIFFERS.note("topic '" + SafeText.of(name) + "': " + text)));
    CompletableFuture<MetadataImage> done =
        isNew
            ? Async.ifAccepted(creation(mirror, topic, configs), this::propose)
            : change(mirror, topic, here -> growth(here, topic))
                .thenCompose(grown -> change(mirror, topic, here -> update(here, configs)));
    return Async.decided(done)
        .thenAccept(
            outcome -> {
              if (outcome.isRefused()) {
                problems.put(name, code.note(outcome.error().message()));
              }
            });
  }

  /** Proposes a command unless it changes nothing, or the topic no longer follows. */
  private CompletableFuture<MetadataImage> change(
      Mirror mirror, SourceTopic topic, Function<TopicImage, Decision<MetadataCommand>> commandOf) {
    TopicImage here = image.topic(topic.name());
    if (here == null || !follows(here, mirror, topic)) {
      return CompletableFuture.completedFuture(image);
    }
    return Async.ifAccepted(
        commandOf.apply(here),
        command -> {
          boolean changes =
              command.hasUpdateTopic()
                  ? TopicMirrors.changesCopied(here, command.getUpdateTopic())
                  : command.getAddPartitions().getAssignmentsCount() > 0;
          return changes ? propose(command) : CompletableFuture.completedFuture(image);
        });
  }

  private Decision<MetadataCommand> creation(
      Mirror mirror, SourceTopic topic, MirrorSource.Configs configs) {
    int factor =
        Math.min(context.parts().facts().defaultReplicationFactor(), image.brokers().size());
    Topic bare =
        Topic.newBuilder()
            .setTopic(topic.name())
            .setPartitions(topic.partitions().size())
            .setReplicationFactor(factor)
            .build();
    var request = CreateTopicRequest.newBuilder().setTopic(withConfigs(bare, configs)).build();
    return TopicCommands.create(image, request, limits(), context.broker().wallMillis())
        .map(
            command -> {
              MetadataCommand.Builder mirrored = command.toBuilder();
              // The new logs are at revision 0, so any higher one switches them on.
              mirrored
                  .getCreateTopicBuilder()
                  .getTopicBuilder()
                  .getConfigBuilder()
                  .setMirroredFrom(MirrorSpecs.originOf(mirror, topic).setRevision(1));
              return mirrored.build();
            });
  }

  private Decision<MetadataCommand> growth(TopicImage here, SourceTopic topic) {
    var request = UpdateTopicRequest.newBuilder();
    request
        .getTopicBuilder()
        .setTopic(here.name())
        .setPartitions(Math.max(here.partitions().size(), topic.partitions().size()));
    return TopicCommands.grow(image, request.build(), limits(), context.broker().wallMillis());
  }

  private Decision<MetadataCommand> update(TopicImage here, MirrorSource.Configs configs) {
    var request =
        UpdateTopicRequest.newBuilder().setTopic(withConfigs(Topics.toProto(here), configs));
    request.getUpdateMaskBuilder().addAllPaths(TopicMirrors.PATHS);
    return TopicCommands.update(image, request.build(), context.broker().wallMillis());
  }

  private Topic withConfigs(Topic topic, MirrorSource.Configs configs) {
    return source.withConfigs(topic, configs, context.parts().facts().maxBatchBytes(image));
  }

  private TopicCommands.CreateLimits limits() {
    return new TopicCommands.CreateLimits(
        context.parts().facts().maxPartitions(), context.broker()::isReachable);
  }
}
