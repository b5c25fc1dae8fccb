// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import dev.almadia.broker.cluster.core.health.MirrorFindings;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.mirror.core.MirrorReports;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.MirrorStatus;
import dev.almadia.broker.mirror.core.OffsetRound;
import dev.almadia.broker.mirror.core.SourceGroups;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Turns;
import dev.almadia.broker.security.Visibility;
import dev.almadia.internal.v1.CopyOffsets;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.DescribeMirrorRequest;
import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata leader's work for one mirror in one term. Each round copies topics and the groups'
 * offsets, and watches the sources of promoted topics. The next leader needs none of its state.
 * Timer thread only.
 */
final class MirrorSync {
  private static final Logger LOG = LoggerFactory.getLogger(MirrorSync.class);
  private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Configs are copied in every so many rounds. */
  private static final int CONFIG_ROUNDS = 6;

  private static final int GROUPS_AT_ONCE = 16;

  /** Each waiting promotion holds its call in memory. */
  private static final int JOBS_MAX = 10_000;

  private final MirrorContext context;
  final String name;
  private final LongSupplier roundNumbers;

  /** Rounds, creations and promotions take turns. */
  final Turns turns;

  private long nextRoundNanos;
  private long rounds;
  private SortedMap<String, MirrorNote> topicProblems = new TreeMap<>();
  private @Nullable OffsetRound offsets;
  private Set<String> sourceGroups = Set.of();

  /** The failures of the latest round, by its step. */
  private final Map<MirrorCode, MirrorNote> failures = new EnumMap<>(MirrorCode.class);

  /** By topic id. A note stays when the source goes away. */
  private final Map<Long, MirrorNote> written = new HashMap<>();

  private List<Finding> findings = List.of();

  MirrorSync(MirrorContext context, String name, LongSupplier roundNumbers) {
    this.context = context;
    this.name = name;
    this.roundNumbers = roundNumbers;
    turns = new Turns("queue of a mirror", context.timer(), 1, JOBS_MAX);
    nextRoundNanos = context.broker().nanoTime();
  }

  StoredMirror stored() {
    return MirrorSpecs.find(context.image(), name).value();
  }

  Mirror mirror() {
    return stored().getMirror();
  }

  private List<TopicImage> topics() {
    return context.image().topicsOfMirror(mirror().getMirrorId());
  }

  List<Finding> findings() {
    return findings;
  }

  /** Starts a round if one is due. */
  void tick() {
    long nowNanos = context.broker().nanoTime();
    if (turns.isIdle() && nowNanos - nextRoundNanos >= 0) {
      nextRoundNanos = nowNanos + ROUND_NANOS;
      boolean withConfigs = rounds++ % CONFIG_ROUNDS == 0;
      step(
          MirrorCode.SETTINGS_NOT_COPIED,
          () -> copyTopics(topic -> withConfigs || topicProblems.containsKey(topic)));
      step(MirrorCode.GROUPS_NOT_COPIED, this::copyOffsets);
      step(MirrorCode.SOURCE_UNREACHABLE, this::watchPromoted);
      step(MirrorCode.NOT_STORED, () -> context.reports(mirror()).thenApply(this::judge));
    }
  }

  private <T> void step(MirrorCode code, Supplier<CompletableFuture<T>> work) {
    Async.whenDone(
        turns.run(work),
        done -> failures.remove(code),
        error -> {
          if (failures.put(code, MirrorErrors.noteOf(error, code)) == null
              && failures.size() == 1) {
            LOG.warn("Mirror {}: {}", name, error.message());
          }
        });
  }

  CompletableFuture<TopicRound> copyTopics(Predicate<String> copiesConfigs) {
    return new TopicRound(context, context.sources().of(mirror()), false)
        .run(stored(), copiesConfigs)
        .thenApply(this::remember);
  }

  /** Keeps a round's problems. Only the round that tried an adoption knows why it failed. */
  TopicRound remember(TopicRound round) {
    round.problems.replaceAll(
        (topic, note) -> {
          MirrorNote before = topicProblems.getOrDefault(topic, note);
          return MirrorCode.NAME_TAKEN.isOf(note) && MirrorCode.NOT_ADOPTED.isOf(before)
              ? before
              : note;
        });
    topicProblems = round.problems;
    return round;
  }

  /** Copies what it can, and then fails if some group was left out. */
  CompletableFuture<OffsetRound> copyOffsets() {
    Mirror mirror = mirror();
    MirrorSource source = context.sources().of(mirror);
    List<TopicImage> topics = topics().stream().filter(OffsetRound::follows).toList();
    CopyOffsets template =
        CopyOffsets.newBuilder()
            .setRound(roundNumbers.getAsLong())
            .setMetadataRevision(context.image().revision())
            .build();
    Set<String> names =
        topics.stream().map(TopicImage::name).collect(Collectors.toCollection(TreeSet::new));
    // The topics are identified after the offsets are read, so none belongs to a newer topic.
    return context
        .await(source.groups(names))
        .thenCompose(
            groups ->
                context
                    .await(source.describe(names))
                    .thenCompose(
                        found ->
                            context
                                .reports(mirror)
                                .thenCompose(
                                    reports -> {
                                      List<TopicImage> same =
                                          topics.stream()
                                              .filter(
                                                  topic ->
                                                      SourceTopic.mismatch(
                                                              topic,
                                                              found.topics().get(topic.name()))
                                                          == null)
                                              .toList();
                                      return copyGroups(
                                          groups, new OffsetRound(same, reports, template));
                                    })));
  }

  private CompletableFuture<OffsetRound> copyGroups(SourceGroups groups, OffsetRound round) {
    List<String> problems =
        new ArrayList<>(groups.problem().isEmpty() ? List.of() : List.of(groups.problem()));
    Map<String, List<OffsetToCommit>> wanted =
        new TreeMap<>(Maps.transformValues(groups.offsets(), round::wanted));
    wanted.values().removeIf(List::isEmpty);
    // A group that moves to another coordinator can be missing from the lists of both.
    sourceGroups.stream()
        .filter(group -> !groups.offsets().containsKey(group))
        .findFirst()
        .ifPresent(
            group -> problems.add("the source no longer lists group '" + SafeText.of(group) + "'"));
    sourceGroups = wanted.keySet();
    Function<Map.Entry<String, List<OffsetToCommit>>, CompletableFuture<Void>> copy =
        one ->
            Async.decided(copyGroup(one.getKey(), one.getValue(), round))
                .thenAccept(
                    outcome -> {
                      if (outcome.isRefused()) {
                        problems.add(
                            "group '"
                                + SafeText.of(one.getKey())
                                + "' cannot be copied: "
                                + outcome.error().message());
                      }
                    });
    return Async.inTurn(
            context.broker(),
            Lists.partition(List.copyOf(wanted.entrySet()), GROUPS_AT_ONCE),
            some -> Async.all(some.stream().map(copy).toList()))
        .thenApply(
            ok -> {
              offsets = round;
              if (!problems.isEmpty()) {
                throw MirrorErrors.ofSource(MirrorCode.GROUPS_NOT_COPIED.note(problems.get(0)));
              }
              return round;
            });
  }

  private CompletableFuture<Decision.Ok> copyGroup(
      String group, List<OffsetToCommit> wanted, OffsetRound round) {
    GroupCalls calls = context.groups();
    return Async.ifAccepted(
            GroupNames.check("group", group), ok -> context.await(calls.read(group, null)))
        .thenCompose(
            read -> {
              GroupRecord here =
                  read.getGroupsCount() > 0
                      ? read.getGroups(0)
                      : GroupRecord.newBuilder().setGroup(group).build();
              return Async.inTurn(
                  context.broker(),
                  round.commands(here, wanted),
                  command ->
                      context
                          .await(calls.change(command, null))
                          .thenAccept(
                              result -> {
                                if (result.hasFailure()) {
                                  throw new BrokerException(Failures.errorOf(result.getFailure()));
                                }
                              }));
            });
  }

  private CompletableFuture<Decision.Ok> watchPromoted() {
    List<TopicImage> promoted = topics().stream().filter(topic -> !topic.isMirrored()).toList();
    written
        .keySet()
        .retainAll(promoted.stream().map(TopicImage::topicId).collect(Collectors.toSet()));
    if (promoted.isEmpty()) {
      return CompletableFuture.completedFuture(Decision.Ok.OK);
    }
    return context
        .facts(mirror(), promoted)
        .thenApply(
            facts -> {
              for (TopicImage topic : promoted) {
                SourceTopic source = facts.source().get(topic.name());
                MirrorNote note =
                    source == null
                        ? null
                        : MirrorStatus.written(topic, source, facts.reports(), facts.ranges());
                if (note != null && written.put(topic.topicId(), note) == null) {
                  LOG.warn("Topic {} is promoted, but {}", topic.name(), note.getMessage());
                }
              }
              return Decision.Ok.OK;
            });
  }

  private Decision.Ok judge(MirrorReports reports) {
    long nowMs = context.broker().wallMillis();
    Stream<Finding> ofSkipped =
        skipped().stream().flatMap(topic -> MirrorFindings.of(name, topic, 0).stream());
    Stream<Finding> ofMirrored =
        topics().stream()
            .flatMap(
                topic ->
                    MirrorFindings.of(
                        name, statusOf(topic, reports, false), MirrorStatus.ageMs(topic, nowMs))
                        .stream());
    findings = Stream.concat(ofMirrored, ofSkipped).toList();
    return Decision.Ok.OK;
  }

  /** A topic's state from these reports and from the latest round. */
  MirrorTopic.Builder statusOf(TopicImage topic, MirrorReports reports, boolean namesGroups) {
    MirrorTopic.Builder status = MirrorStatus.of(topic, reports, context.broker().wallMillis());
    Optional.ofNullable(topicProblems.get(topic.name())).ifPresent(status::addNotes);
    Optional.ofNullable(written.get(topic.topicId())).ifPresent(status::addNotes);
    if (offsets != null) {
      offsets.describe(status, namesGroups);
    }
    return status;
  }

  /** The topics that match, and that the latest round could not mirror. */
  List<MirrorTopic> skipped() {
    return topicProblems.entrySet().stream()
        .filter(one -> !isOwn(one.getKey()))
        .map(one -> statusOfSkipped(one.getKey(), one.getValue()))
        .toList();
  }

  private boolean isOwn(String topic) {
    MetadataImage image = context.image();
    return !MirrorSpecs.find(image, name)
        .then(stored -> MirrorSpecs.topicOf(image, stored.getMirror(), topic))
        .isRefused();
  }

  /** A topic whose name has just become free follows with the next round. */
  private MirrorTopic statusOfSkipped(String topic, MirrorNote why) {
    return !MirrorCode.NOT_CREATED.isOf(why) && context.image().topic(topic) == null
        ? MirrorTopic.newBuilder()
            .setTopic(topic)
            .setState(MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING)
            .build()
        : MirrorStatus.skipped(topic, why);
  }

  CompletableFuture<DescribeMirrorResponse> describe(
      DescribeMirrorRequest request, Visibility visible) {
    return context
        .reports(mirror())
        .thenApply(
            reports -> {
              SortedMap<String, MirrorTopic> all = new TreeMap<>();
              skipped().forEach(topic -> all.put(topic.getTopic(), topic));
              for (TopicImage topic : topics()) {
                MirrorTopic.Builder status =
                    statusOf(topic, reports, topic.isMirrored() && visible.seesAllTopics());
                all.put(
                    topic.name(),
                    (request.getPartitions() ? status : status.clearPartitions()).build());
              }
              all.keySet().removeIf(topic -> !visible.seesTopic(topic));
              for (String topic : request.getTopicsList()) {
                if (!all.containsKey(topic)) {
                  throw new BrokerException(MirrorSpecs.noSuchTopic(mirror(), topic));
                }
              }
              if (request.getTopicsCount() > 0) {
                all.keySet().retainAll(Set.copyOf(request.getTopicsList()));
              }
              return DescribeMirrorResponse.newBuilder()
                  .setMirror(mirror())
                  .addAllTopics(all.values())
                  .addAllNotes(
                      visible.seesAllTopics() ? new LinkedHashSet<>(failures.values()) : Set.of())
                  .build();
            });
  }
}
