// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.cluster.core.health.MirrorFindings;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.core.Compared;
import dev.almadia.broker.mirror.core.Completeness;
import dev.almadia.broker.mirror.core.MirrorGaps;
import dev.almadia.broker.mirror.core.MirrorReports;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.MirrorStatus;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Turns;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGroup;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata leader's work for one mirror in one term. Each round copies topics, groups, queues
 * and schemas, and gathers what {@link Completeness} needs. The next leader needs none of its
 * state. Timer thread only.
 */
final class MirrorSync {
  private static final Logger LOG = LoggerFactory.getLogger(MirrorSync.class);
  private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Configs are copied in every so many rounds. */
  private static final int CONFIG_ROUNDS = 6;

  /** An older look at the source proves nothing. */
  private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final Completeness.Facts NO_FACTS =
      Completeness.Facts.unknown(
          MirrorCode.NOT_COMPARED.note("the copy has not been compared with the source lately"));
  private static final Compared NOTHING = new Compared(Set.of(), List.of(), List.of());

  /** Each waiting promotion holds its call in memory. */
  private static final int JOBS_MAX = 10_000;

  private final MirrorContext context;
  final String name;
  private final GroupCopier groupCopier;
  private final Map<MirrorCode, Copier> copiers = new EnumMap<>(MirrorCode.class);

  /** Rounds, creations and promotions take turns. */
  final Turns turns;

  private long nextRoundNanos;
  private long rounds;
  private SortedMap<String, MirrorNote> topicProblems = new TreeMap<>();
  private Completeness.Facts facts = NO_FACTS;
  private long factsNanos;

  /** A round that has not begun, which all who ask for one share. */
  private @Nullable CompletableFuture<Decision.Ok> fresh;

  /** The latest result of each step. */
  private final Map<MirrorCode, Compared> results = new EnumMap<>(MirrorCode.class);

  /** The failures of the latest round, by its step. */
  private final Map<MirrorCode, MirrorNote> failures = new EnumMap<>(MirrorCode.class);

  /** By topic id. A note stays when the source goes away. */
  private final Map<Long, MirrorNote> written = new HashMap<>();

  private List<Finding> findings = List.of();
  private Map<MirrorMeters.Name, MirrorMeters.Lack> lacks = Map.of();

  MirrorSync(MirrorContext context, String name, LongSupplier roundNumbers) {
    this.context = context;
    this.name = name;
    groupCopier = new GroupCopier(context, roundNumbers);
    copiers.put(MirrorCode.GROUPS_NOT_COPIED, groupCopier);
    copiers.put(MirrorCode.QUEUES_NOT_COPIED, new QueueCopier(context));
    copiers.put(MirrorCode.SCHEMAS_NOT_COPIED, new SchemaCopier(context));
    copiers.keySet().forEach(code -> results.put(code, NOTHING));
    results.put(MirrorCode.SETTINGS_NOT_COPIED, NOTHING);
    turns = new Turns("queue of a mirror", context.timer(), 1, JOBS_MAX);
    nextRoundNanos = context.broker().nanoTime();
  }

  StoredMirror stored() {
    return MirrorSpecs.find(context.image(), name).value();
  }

  Mirror mirror() {
    return stored().getMirror();
  }

  List<TopicImage> topics() {
    return context.image().topicsOfMirror(mirror().getMirrorId());
  }

  List<Finding> findings() {
    return findings;
  }

  Map<MirrorMeters.Name, MirrorMeters.Lack> lacks() {
    return lacks;
  }

  Set<MirrorNote> failures() {
    return new LinkedHashSet<>(failures.values());
  }

  private Map<MirrorCode, Compared> compared() {
    Map<MirrorCode, Compared> all = new EnumMap<>(results);
    failures.forEach((code, why) ->
        all.put(code, MirrorGaps.afterFailure(results.getOrDefault(code, NOTHING), why)));
    return all;
  }

  List<MirrorGroup> groups() {
    return compared().values().stream().flatMap(part -> part.groups().stream()).toList();
  }

  /** Judges by the latest round. */
  Completeness latest() {
    return latestWith(
        facts.failure() != null || context.broker().nanoTime() - factsNanos < STALE_NANOS
            ? facts
            : NO_FACTS);
  }

  Completeness latestWith(Completeness.Facts newer) {
    return new Completeness(stored(), topics(), newer, compared());
  }

  /** Starts a round if one is due. */
  void tick() {
    if (turns.isIdle() && context.broker().nanoTime() - nextRoundNanos >= 0) {
      Async.detach(turns.run(() -> round(rounds++ % CONFIG_ROUNDS == 0)));
    }
  }

  /** Completes after a round that began after this call, and has read all configs. */
  CompletableFuture<Decision.Ok> freshRound() {
    if (fresh == null || fresh.isDone()) {
      fresh =
          turns.run(() -> {
            fresh = null;
            return round(true);
          });
    }
    return fresh.copy();
  }

  /** The copiers run side by side, so a source that is away costs their timeout once. */
  private CompletableFuture<Decision.Ok> round(boolean withConfigs) {
    nextRoundNanos = context.broker().nanoTime() + ROUND_NANOS;
    return step(MirrorCode.SETTINGS_NOT_COPIED, () -> copyTopics(withConfigs))
        .thenCompose(ok ->
            Async.all(
                copiers.entrySet().stream()
                    .map(one -> step(one.getKey(), () -> one.getValue().copy(mirror(), topics())))
                    .toList()))
        .thenCompose(all -> context.facts(mirror(), Set.of()))
        .thenCompose(found -> {
          facts = found;
          factsNanos = context.broker().nanoTime();
          watchPromoted();
          return found.failure() == null
              ? CompletableFuture.completedFuture(found.reports())
              : context.reports(mirror());
        })
        .thenApply(this::judge);
  }

  private CompletableFuture<Decision.Ok> step(
      MirrorCode code, Supplier<CompletableFuture<Compared>> work) {
    return Async.decided(context.await(Async.startOn(context.timer(), work)))
        .thenApply(outcome -> {
          if (!outcome.isRefused()) {
            failures.remove(code);
            results.put(code, outcome.value());
          } else if (failures.put(code, MirrorErrors.noteOf(outcome.error(), code)) == null
              && failures.size() == 1) {
            LOG.warn("Mirror {}: {}", name, outcome.error().message());
          }
          return Decision.Ok.OK;
        });
  }

  private CompletableFuture<Compared> copyTopics(boolean withConfigs) {
    MirrorCode code = MirrorCode.SETTINGS_NOT_COPIED;
    Compared before =
        withConfigs || failures.containsKey(code) ? NOTHING : results.getOrDefault(code, NOTHING);
    return new TopicRound(context, context.sources().of(mirror()), false)
        .run(
            stored(), topic -> !before.topics().contains(topic) || topicProblems.containsKey(topic))
        .thenApply(round -> MirrorGaps.afterPartOf(before, remember(round).compared()));
  }

  /** Keeps a round's problems. Only the round that tried an adoption knows why it failed. */
  TopicRound remember(TopicRound round) {
    round.problems.replaceAll((topic, note) -> {
      MirrorNote before = topicProblems.getOrDefault(topic, note);
      return MirrorCode.NAME_TAKEN.isOf(note) && MirrorCode.NOT_ADOPTED.isOf(before)
          ? before
          : note;
    });
    topicProblems = round.problems;
    // An adoption ends the gaps that the round before it has found.
    results.computeIfPresent(
        MirrorCode.SETTINGS_NOT_COPIED,
        (code, before) -> MirrorGaps.afterPartOf(before, round.compared()));
    return round;
  }

  private void watchPromoted() {
    List<TopicImage> promoted = topics().stream().filter(topic -> !topic.isMirrored()).toList();
    written
        .keySet()
        .retainAll(promoted.stream().map(TopicImage::topicId).collect(Collectors.toSet()));
    Completeness latest = latest();
    for (TopicImage topic : promoted) {
      for (MirrorGap gap : latest.ofLogs(topic, Completeness.Standard.RECENT)) {
        if (MirrorCode.SOURCE_WRITTEN.isOf(gap.getNote())
            && written.put(topic.topicId(), gap.getNote()) == null) {
          LOG.warn("Topic {} is promoted, but {}", topic.name(), gap.getNote().getMessage());
        }
      }
    }
  }

  /** Turns the round's gaps into findings and metrics. */
  private Decision.Ok judge(MirrorReports reports) {
    long nowMs = context.broker().wallMillis();
    Set<String> detached =
        compared().values().stream()
            .flatMap(MirrorGaps::detachedTopics)
            .collect(Collectors.toSet());
    List<Finding> found = new ArrayList<>();
    skipped().forEach(topic -> MirrorFindings.of(name, topic, 0).ifPresent(found::add));
    for (TopicImage topic : topics()) {
      MirrorFindings.of(name, statusOf(topic, reports, false), MirrorStatus.ageMs(topic, nowMs))
          .ifPresent(found::add);
      if (topic.isMirrored() && detached.contains(topic.name())) {
        found.add(MirrorFindings.ofGroups(name, topic.name()));
      }
    }
    Map<MirrorMeters.Name, MirrorMeters.Lack> lacking = new LinkedHashMap<>();
    for (MirrorGap gap : latest().of(Set.of(), Completeness.Standard.RECENT).getGapsList()) {
      if (MirrorGaps.isLag(gap)) {
        continue; // It has its own limit. Long transactions keep a sound copy behind for ever.
      }
      var series = MirrorMeters.Name.of(name, gap);
      MirrorMeters.Lack before = lacks.get(series);
      long sinceMs = before == null ? nowMs : before.sinceMs();
      if (MirrorGaps.counts(gap)) {
        lacking.putIfAbsent(series, new MirrorMeters.Lack(gap, sinceMs));
      }
      MirrorFindings.of(name, gap, nowMs - sinceMs).ifPresent(found::add);
    }
    lacks = lacking;
    findings = found;
    return Decision.Ok.OK;
  }

  /** A topic's state from these reports and from the latest round. */
  MirrorTopic.Builder statusOf(TopicImage topic, MirrorReports reports, boolean namesGroups) {
    MirrorTopic.Builder status = MirrorStatus.of(topic, reports, context.broker().wallMillis());
    Optional.ofNullable(topicProblems.get(topic.name())).ifPresent(status::addNotes);
    Optional.ofNullable(written.get(topic.topicId())).ifPresent(status::addNotes);
    groupCopier.describe(status, namesGroups);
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
}
