// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.MetadataResult;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.ReplicationGoals;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicInheritance;
import dev.almadia.broker.metadata.core.topics.TopicMirrors;
import dev.almadia.broker.metadata.core.topics.TopicMirrors.Scope;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.mirror.core.Compared;
import dev.almadia.broker.mirror.core.CopiedSettings;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.Topic;
import dev.almadia.v1.UpdateTopicRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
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

  /** The names that the source has shown. */
  Set<String> sourceTopics = Set.of();

  /** The topics whose partitions and settings this round has compared. */
  private final Set<String> comparedTopics = new TreeSet<>();

  /** The topics whose problem may pass by itself. */
  private final Set<String> delayed = new TreeSet<>();

  private final Set<MirrorGap> leftOut = new LinkedHashSet<>();

  static final String HIDES_CONFIGS =
      "the source does not show its configs; the mirror needs the permission DescribeConfigs";

  private final MirrorContext context;
  private final MirrorSource source;
  private final boolean isDry;
  private MetadataImage image;

  /**
   * The settings of one topic of the source.
   *
   * @param copy gives them to a topic
   * @param leftOutOf says what that topic then lacks
   */
  record Settings(
      Scope scope,
      String upstream,
      UnaryOperator<Topic> copy,
      Function<Topic, List<String>> leftOutOf) {}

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
    List<MirrorGap> gaps = new ArrayList<>(leftOut);
    problems.forEach((topic, note) ->
        gaps.add(
            MirrorGap.newBuilder()
                .setKind(
                    delayed.contains(topic)
                        ? MirrorGapKind.MIRROR_GAP_KIND_BEHIND
                        : MirrorGapKind.MIRROR_GAP_KIND_BLOCKED)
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
        .thenCompose(description -> {
          sourceTopics = description.topics().keySet();
          List<SourceTopic> topics = select(stored, description.topics().values(), copiesConfigs);
          return read(mirror, topics.stream().map(SourceTopic::name).toList())
              .thenCompose(settings ->
                  Async.inTurn(
                      context.broker(),
                      topics,
                      topic -> copy(mirror, topic, settings.get(topic.name()))));
        })
        .thenApply(ok -> this);
  }

  /**
   * Adopts a topic, and gives it the source's settings in the same command. A forced promotion
   * could otherwise come in between, and the old retention would remove what the source keeps.
   */
  CompletableFuture<?> adopt(
      TopicImage topic, MirrorOrigin.Builder origin, @Nullable Settings settings) {
    long nowMs = context.broker().wallMillis();
    if (settings == null) {
      return notAdopted(topic, HIDES_CONFIGS);
    }
    MetadataCommand bare =
        MirrorSpecs.setOrigins(List.of(topic), same -> withScope(origin, settings), nowMs);
    MetadataResult adopted = MetadataImages.apply(image, image.revision() + 1, bare);
    Decision<MetadataCommand> update =
        adopted.outcome().then(ok -> update(adopted.image(), topic, settings));
    if (update.isRefused()) {
      return notAdopted(topic, update.error().message());
    }
    tellChanges(Topics.toProto(topic), settings);
    return propose(MirrorSpecs.withSettings(bare, update.value().getUpdateTopic()));
  }

  private CompletableFuture<?> notAdopted(TopicImage topic, String why) {
    problems.put(topic.name(), MirrorCode.NOT_ADOPTED.note(why + ". Then repeat --adopt"));
    return CompletableFuture.completedFuture(image);
  }

  /** The settings of those topics that the source shows. */
  CompletableFuture<Map<String, Settings>> read(Mirror mirror, List<String> names) {
    return context.await(source.kind()).thenCompose(kind -> read(mirror, kind, names));
  }

  private CompletableFuture<Map<String, Settings>> read(
      Mirror mirror, MirrorSource.Kind kind, List<String> names) {
    long batchBytesMax = context.parts().facts().maxBatchBytes();
    if (kind == MirrorSource.Kind.ALMADIA && !names.isEmpty()) {
      return context
          .await(new SourceLists(source, Set.copyOf(names)).originals())
          .thenApply(all ->
              Maps.transformValues(
                  all, one -> settingsOf(new CopiedSettings(mirror, one, batchBytesMax))));
    }
    return context
        .await(source.configs(names))
        .thenApply(all -> Maps.transformValues(all, one -> settingsOf(one, batchBytesMax)));
  }

  private static Settings settingsOf(CopiedSettings copied) {
    return new Settings(copied.scope(), copied.upstream(), copied::applyTo, copied::leftOutOf);
  }

  private Settings settingsOf(MirrorSource.Configs configs, long batchBytesMax) {
    return new Settings(
        Scope.KAFKA,
        "",
        topic -> source.withConfigs(topic, configs, batchBytesMax),
        topic -> configs.differences());
  }

  private void leaveOut(String topic, String what) {
    if (leftOut.add(MirrorCode.DIFFERS.gap(MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT, topic, what))) {
      tell(topic, what);
    }
  }

  private void tell(String topic, String what) {
    differences.add(
        MirrorCode.DIFFERS.note(
            topic.isEmpty() ? what : "topic '" + SafeText.of(topic) + "': " + what));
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

  private CompletableFuture<?> copy(Mirror mirror, SourceTopic topic, @Nullable Settings settings) {
    String name = topic.name();
    comparedTopics.add(name);
    TopicImage before = image.topic(name);
    if (!TopicNames.isValid(name)) {
      return skip(
          name,
          "a topic's name cannot begin with a dot here; copy it under another name with MirrorMaker, and leave it out with '!"
              + SafeText.of(name)
              + "'");
    }
    if (settings == null) {
      return skip(name, HIDES_CONFIGS);
    }
    if (before != null
        && mirror.getWhole()
        && Scope.of(before) == Scope.WHOLE
        && settings.scope != Scope.WHOLE) {
      delayed.add(name);
      return skip(name, "the source's broker does not show all settings; it may be starting");
    }
    Topic present = before == null ? Topic.getDefaultInstance() : Topics.toProto(before);
    settings.leftOutOf.apply(present).forEach(what -> leaveOut(name, what));
    if (before == null) {
      return attempt(name, "", Async.ifAccepted(creation(mirror, topic, settings), this::propose));
    }
    tellChanges(present, settings);
    String notGrown =
        "it has "
            + present.getPartitions()
            + " of the source's "
            + topic.partitions().size()
            + " partitions: ";
    return attempt(name, notGrown, change(mirror, topic, here -> growth(here, topic)))
        .thenCompose(grown ->
            attempt(name, "", change(mirror, topic, here -> update(image, here, settings))));
  }

  private void tellChanges(Topic present, Settings settings) {
    List<String> changed =
        TopicMirrors.differences(present, settings.copy.apply(present), settings.scope);
    if (!changed.isEmpty()) {
      tell(
          present.getTopic(),
          "the source's values replace these settings: " + String.join(", ", changed));
    }
  }

  /** A step that fails becomes the topic's problem, and the round goes on. */
  private CompletableFuture<?> attempt(
      String topic, String prefix, CompletableFuture<MetadataImage> step) {
    return Async.decided(step)
        .thenAccept(outcome -> {
          if (outcome.isRefused() && !problems.containsKey(topic)) {
            BrokerError error = outcome.error();
            addProblem(topic, prefix + error.message());
            if (Retryable.isForRepeatable(error)
                || error.reason() == ErrorReason.ERROR_REASON_ETAG_MISMATCH) {
              delayed.add(topic);
            }
          }
        });
  }

  private CompletableFuture<?> skip(String topic, String why) {
    addProblem(topic, why);
    return CompletableFuture.completedFuture(image);
  }

  private void addProblem(String topic, String why) {
    boolean isNew = image.topic(topic) == null;
    problems.put(
        topic, (isNew ? MirrorCode.NOT_CREATED : MirrorCode.SETTINGS_NOT_COPIED).note(why));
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
                      || !command
                          .getUpdateTopic()
                          .getConfig()
                          .getMirroredFrom()
                          .equals(here.origin())
                  : command.getAddPartitions().getAssignmentsCount() > 0;
          return changes ? propose(command) : CompletableFuture.completedFuture(image);
        });
  }

  private Decision<MetadataCommand> creation(Mirror mirror, SourceTopic topic, Settings settings) {
    Topic bare =
        Topic.newBuilder().setTopic(topic.name()).setPartitions(topic.partitions().size()).build();
    var request = CreateTopicRequest.newBuilder().setTopic(settings.copy.apply(bare));
    CreateTopicRequest complete =
        ReplicationGoals.withDefault(
            TopicInheritance.ofMirrored(request.build(), image),
            image,
            context.parts().facts().defaultReplicationFactor());
    return TopicCommands.create(image, complete, limits(), context.broker().wallMillis())
        .map(command -> {
          MetadataCommand.Builder mirrored = command.toBuilder();
          // The new logs are at revision 0, so any higher one switches them on.
          mirrored
              .getCreateTopicBuilder()
              .getTopicBuilder()
              .getConfigBuilder()
              .setMirroredFrom(
                  withScope(MirrorSpecs.originOf(mirror, topic).setRevision(1), settings));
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

  private Decision<MetadataCommand> update(MetadataImage base, TopicImage here, Settings settings) {
    var request =
        UpdateTopicRequest.newBuilder().setTopic(settings.copy.apply(Topics.toProto(here)));
    request.getUpdateMaskBuilder().addAllPaths(settings.scope.settings()).addPaths("labels");
    return TopicCommands.update(base, request.build(), context.broker().wallMillis())
        .map(command -> {
          MetadataCommand.Builder scoped = command.toBuilder();
          scoped
              .getUpdateTopicBuilder()
              .getConfigBuilder()
              .setMirroredFrom(withScope(here.origin().toBuilder(), settings));
          return scoped.build();
        });
  }

  static MirrorOrigin.Builder withScope(MirrorOrigin.Builder origin, Settings settings) {
    return settings.scope == Scope.WHOLE
        ? origin.setAllSettings(true).setUpstreamClusterIds(settings.upstream)
        : origin.clearAllSettings().clearUpstreamClusterIds();
  }

  private TopicCommands.CreateLimits limits() {
    return new TopicCommands.CreateLimits(
        context.parts().facts().maxPartitions(), context.broker()::isReachable);
  }
}
