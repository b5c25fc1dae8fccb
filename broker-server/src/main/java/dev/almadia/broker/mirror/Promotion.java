// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.core.Completeness;
import dev.almadia.broker.mirror.core.KeptCopies;
import dev.almadia.broker.mirror.core.MirrorGaps;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.MirrorStatus;
import dev.almadia.broker.mirror.core.PromotionGate;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.security.Visibility;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.codec.text.Quantities;
import dev.almadia.codec.text.TopicWarnings;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.MirrorCompleteness;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import dev.almadia.v1.PromoteTopicsRequest;
import dev.almadia.v1.PromoteTopicsResponse;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One call of PromoteTopics, on the metadata leader. Timer thread only.
 *
 * <ol>
 *   <li>The topics get a deadline. Until then their writers are told to retry.
 *   <li>It waits until the source stands still and the logs are complete, runs a round, and judges
 *       again.
 *   <li>One command promotes all topics. A forced promotion begins here.
 *   <li>It waits until the partitions' leaders have switched their logs.
 * </ol>
 */
final class Promotion {
  private static final long POLL_MS = 250;
  private static final long SWITCH_MS = 20_000;

  /** Writers keep retrying while a last step that began in time ends. */
  private static final long LAST_STEP_MS = 30_000;

  /** An election can make a copy look blocked. After this time, waiting is in vain. */
  private static final long BLOCKED_MS = 10_000;

  private static final int OBSTACLES_NAMED_MAX = 4;
  private static final int WARNINGS_MAX = 100;

  /**
   * One look at both sides.
   *
   * @param judged without the skipped topics, which hold back no others
   * @param unrest why the source is not quiet; null if it is
   * @param hasSettled the source is quiet, and the logs lack nothing
   */
  private record Look(
      List<TopicImage> topics,
      MirrorCompleteness judged,
      List<MirrorGap> skipped,
      @Nullable String unrest,
      boolean hasSettled) {
    boolean isBlocked() {
      return judged.getGapsList().stream().anyMatch(MirrorGaps::isBlocked);
    }
  }

  private final MirrorContext context;
  private final MirrorSync sync;
  private final PromoteTopicsRequest request;
  private final Context call;
  private final Visibility visible;
  private final long waitMs;
  private final Deadline deadline;

  /** Empty if the request is for all. */
  private final List<TopicImage> named;

  private final PromotionGate gate = new PromotionGate();
  private final CompletableFuture<PromoteTopicsResponse> done = new CompletableFuture<>();
  private final List<String> warnings = new ArrayList<>();
  private final Map<String, MirrorTopic> skipped = new TreeMap<>();
  private Deadline unblockBy;

  /** Throws if the request is wrong. */
  Promotion(
      MirrorContext context, MirrorSync sync, PromoteTopicsRequest request, CallContext call) {
    this.context = context;
    this.sync = sync;
    this.request = request;
    this.call = call.context();
    visible = context.broker().access().visibleTo(call.caller());
    unblockBy = context.broker().deadlineAfter(BLOCKED_MS);
    waitMs = PromotionGate.waitMsOf(request).value();
    deadline = context.broker().deadlineAfter(waitMs);
    MetadataImage image = context.image();
    named =
        request.getTopicsList().stream()
            .distinct()
            .map(name -> MirrorSpecs.topicOf(image, sync.mirror(), name).value())
            .toList();
  }

  CompletableFuture<PromoteTopicsResponse> start() {
    long untilMs = context.broker().wallMillis() + waitMs + LAST_STEP_MS + PromotionGate.GRACE_MS;
    if (request.getForce() || mirrored().isEmpty()) {
      promote(lookAt(sync.latest(), Completeness.Standard.RECENT, null, false));
    } else {
      then(
          () -> setOrigins(topics(), origin -> origin.setPromotingUntilMs(untilMs)),
          held -> poll());
    }
    return done;
  }

  private <T> void then(Supplier<CompletableFuture<T>> step, Consumer<T> next) {
    Async.whenDone(
        Async.startOn(context.timer(), step).thenAccept(next),
        (_, thrown) -> {
          if (thrown != null) {
            done.completeExceptionally(thrown);
          }
        });
  }

  /** All topics include those that the source creates during the wait. */
  private List<TopicImage> topics() {
    return request.getAll()
        ? context.image().topicsOfMirror(sync.mirror().getMirrorId())
        : newest(named);
  }

  private List<TopicImage> newest(List<TopicImage> known) {
    return known.stream().map(context.image()::newest).toList();
  }

  private List<TopicImage> mirrored() {
    return topics().stream().filter(TopicImage::isMirrored).toList();
  }

  /** A round may change a topic's settings in between, so a race is repeated. */
  private CompletableFuture<MetadataImage> setOrigins(
      List<TopicImage> known, UnaryOperator<MirrorOrigin.Builder> change) {
    List<TopicImage> topics = newest(known).stream().filter(TopicImage::isMirrored).toList();
    if (topics.isEmpty()) {
      return CompletableFuture.completedFuture(context.image());
    }
    return context
        .propose(
            MirrorSpecs.setOrigins(
                topics,
                topic -> change.apply(topic.origin().toBuilder()),
                context.broker().wallMillis()))
        .exceptionallyCompose(thrown ->
            Async.errorOf(thrown).reason() == ErrorReason.ERROR_REASON_ETAG_MISMATCH
                    && !newest(topics).equals(topics)
                ? setOrigins(topics, change)
                : CompletableFuture.failedFuture(thrown));
  }

  private Set<String> names() {
    return Set.copyOf(request.getTopicsList());
  }

  /** Groups, settings and schemas count only if they were copied after the logs had settled. */
  private void poll() {
    then(
        this::look,
        first -> {
          if (first.hasSettled) {
            then(
                () -> sync.freshRound().thenCompose(ok -> look()),
                last -> decide(last, last.hasSettled && last.judged.getComplete()));
          } else {
            decide(first, false);
          }
        });
  }

  private CompletableFuture<Look> look() {
    return context
        .facts(sync.mirror(), names())
        .thenApply(facts -> {
          Completeness copy = sync.latestWith(facts);
          String unrest =
              gate.obstacle(
                  mirrored(), facts, TimeUnit.NANOSECONDS.toMillis(context.broker().nanoTime()));
          boolean hasLogs =
              mirrored().stream()
                  .flatMap(topic -> copy.ofLogs(topic, Completeness.Standard.EXACT).stream())
                  .noneMatch(MirrorGaps::counts);
          return lookAt(copy, Completeness.Standard.EXACT, unrest, unrest == null && hasLogs);
        });
  }

  private Look lookAt(
      Completeness copy,
      Completeness.Standard standard,
      @Nullable String unrest,
      boolean hasSettled) {
    List<MirrorGap> gaps = copy.of(names(), standard).getGapsList();
    Predicate<MirrorGap> isSkipped = copy.isSkipped().and(gap -> request.getAll());
    return new Look(
        request.getAll() ? copy.topics() : topics(),
        MirrorGaps.sumOf(gaps.stream().filter(isSkipped.negate()).toList()),
        gaps.stream().filter(isSkipped).toList(),
        unrest,
        hasSettled);
  }

  private void decide(Look look, boolean isReady) {
    if (!look.isBlocked()) {
      unblockBy = context.broker().deadlineAfter(BLOCKED_MS);
    }
    boolean isOver = call.isCancelled() || CallRights.check(call).isRefused();
    if (isReady && !isOver) {
      promote(look);
    } else if (isOver || deadline.isExpired() || unblockBy.isExpired()) {
      giveUp(look);
    } else {
      Async.schedule(context.broker(), this::poll, POLL_MS);
    }
  }

  private void giveUp(Look look) {
    List<String> obstacles =
        MirrorDescription.gapsOf(look.judged, visible).stream()
            .filter(MirrorGaps::counts)
            .map(MirrorGaps::sentenceOf)
            .toList();
    String why =
        Stream.of(
                MirrorStatus.listOf(obstacles, OBSTACLES_NAMED_MAX, ". "),
                look.unrest,
                "Producers that have moved here keep retrying until their delivery timeout, for 15 minutes at most")
            .filter(text -> text != null && !text.isEmpty())
            .collect(Collectors.joining(". "));
    Decision<?> rights = CallRights.check(call);
    BrokerError error =
        rights.isRefused() ? rights.error() : MirrorErrors.notReady(request.getMirror(), why);
    long untilMs = context.broker().wallMillis() + PromotionGate.GRACE_MS;
    then(
        () -> setOrigins(topics(), origin -> origin.setPromotingUntilMs(untilMs)),
        image -> done.completeExceptionally(new BrokerException(error)));
  }

  /** Names what the promoted topics will lack. */
  private void warnOf(MirrorCompleteness judged) {
    List<String> gaps =
        MirrorDescription.gapsOf(judged, visible).stream()
            .map(MirrorGaps::warningOf)
            .distinct()
            .toList();
    gaps.stream().limit(WARNINGS_MAX).forEach(warnings::add);
    if (gaps.size() > WARNINGS_MAX) {
      warnings.add("the copy has " + Quantities.count(gaps.size() - WARNINGS_MAX, "more gap"));
    }
    if (request.getForce()
        && mirrored().stream().anyMatch(topic -> topic.origin().getAllSettings())) {
      warnings.add(
          "a record whose schema was not copied yet cannot be decoded here; new schema ids leave a margin behind the copied ones");
    }
  }

  private void promote(Look look) {
    List<TopicImage> topics = look.topics;
    warnOf(look.judged);
    for (MirrorGap gap : look.skipped) {
      skipped.put(SafeText.of(gap.getTopic()), MirrorStatus.skipped(gap.getTopic(), gap.getNote()));
    }
    if (request.getAll()) {
      // A creation or an adoption may know more than the latest round.
      sync.skipped().forEach(topic -> skipped.put(topic.getTopic(), topic));
    }
    then(
        () ->
            setOrigins(
                topics,
                origin ->
                    origin
                        .clearRevision()
                        .clearPromotingUntilMs()
                        .setPromoted(true)
                        .setForced(request.getForce())
                        .setSkipOffsets(request.getSkipOffsets())),
        promoted -> awaitSwitch(topics, context.broker().deadlineAfter(SWITCH_MS)));
  }

  private void awaitSwitch(List<TopicImage> promoted, Deadline until) {
    then(
        () -> context.reports(sync.mirror()),
        reports -> {
          List<MirrorTopic> topics =
              newest(promoted).stream()
                  .map(topic -> sync.statusOf(topic, reports, false).build())
                  .toList();
          if (until.isExpired()
              || topics.stream()
                  .allMatch(
                      topic -> topic.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED)) {
            done.complete(
                PromoteTopicsResponse.newBuilder()
                    .addAllTopics(topics)
                    .addAllWarnings(TopicWarnings.ofPromotion(request.getForce()))
                    .addAllWarnings(KeptCopies.warnings(sync.mirror(), newest(promoted)))
                    .addAllWarnings(warnings)
                    .addAllTopics(skipped.values())
                    .build());
          } else {
            Async.schedule(context.broker(), () -> awaitSwitch(promoted, until), POLL_MS);
          }
        });
  }
}
