// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.cluster.MetadataChanges;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.core.KeptCopies;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.mirror.core.PromotionGate;
import dev.almadia.broker.routing.Async;
import dev.almadia.codec.text.TopicWarnings;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import dev.almadia.v1.PromoteTopicsRequest;
import dev.almadia.v1.PromoteTopicsResponse;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One call of PromoteTopics, on the metadata leader. Timer thread only.
 *
 * <ol>
 *   <li>The topics get a deadline. Until then their writers are told to retry.
 *   <li>It waits for the {@link PromotionGate}, copies configs and offsets, and asks the gate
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

  private final MirrorContext context;
  private final MirrorSync sync;
  private final PromoteTopicsRequest request;
  private final Context call;
  private final long waitMs;
  private final Deadline deadline;

  /** Empty if the request is for all. */
  private final List<TopicImage> named;

  private final PromotionGate gate = new PromotionGate();
  private final CompletableFuture<PromoteTopicsResponse> done = new CompletableFuture<>();

  /** Throws if the request is wrong. */
  Promotion(MirrorContext context, MirrorSync sync, PromoteTopicsRequest request, Context call) {
    this.context = context;
    this.sync = sync;
    this.request = request;
    this.call = call;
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
    long untilMs = context.broker().wallMillis() + waitMs + LAST_STEP_MS;
    if (request.getForce() || mirrored().isEmpty()) {
      promote(topics());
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
        (unused, thrown) -> {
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
        .exceptionallyCompose(
            thrown ->
                Async.errorOf(thrown).reason() == ErrorReason.ERROR_REASON_ETAG_MISMATCH
                        && !newest(topics).equals(topics)
                    ? setOrigins(topics, change)
                    : CompletableFuture.failedFuture(thrown));
  }

  private void poll() {
    then(
        () ->
            Async.decided(
                checkGate()
                    .thenCompose(ok -> sync.turns.run(this::copyLast))
                    .thenCompose(ok -> checkGate())),
        ready -> {
          if (!ready.isRefused() && !call.isCancelled()) {
            promote(ready.value());
          } else if (deadline.isExpired() || call.isCancelled()) {
            BrokerError error =
                MirrorErrors.notReady(
                    request.getMirror(),
                    ready.isRefused() ? ready.error().message() : "the call was cancelled");
            then(
                () ->
                    setOrigins(topics(), MirrorOrigin.Builder::clearPromotingUntilMs)
                        .thenCompose(
                            released -> new MetadataChanges(context.parts()).awaitPropagation()),
                known -> done.completeExceptionally(new BrokerException(error)));
          } else {
            Async.schedule(context.broker(), this::poll, POLL_MS);
          }
        });
  }

  /** Completes with the topics that have passed. */
  private CompletableFuture<List<TopicImage>> checkGate() {
    List<TopicImage> all = topics();
    List<TopicImage> topics = mirrored();
    return context
        .facts(sync.mirror(), topics)
        .thenApply(
            facts ->
                refuseFor(
                    gate.obstacle(
                        topics, facts, TimeUnit.NANOSECONDS.toMillis(context.broker().nanoTime()))))
        .thenApply(ok -> all);
  }

  private CompletableFuture<Decision.Ok> copyLast() {
    Set<String> names =
        mirrored().stream().map(TopicImage::name).collect(Collectors.toCollection(TreeSet::new));
    return sync.copyTopics(names::contains)
        .thenApply(
            round ->
                refuseFor(
                    round.problems.entrySet().stream()
                        .filter(one -> names.contains(one.getKey()))
                        .map(one -> one.getKey() + ": " + one.getValue().getMessage())
                        .findFirst()
                        .orElse(null)))
        .thenCompose(ok -> sync.copyOffsets())
        .thenApply(
            round ->
                refuseFor(
                    names.stream().allMatch(round::covers)
                        ? null
                        : "some offsets of groups are not copied yet"));
  }

  private static Decision.Ok refuseFor(@Nullable String obstacle) {
    if (obstacle != null) {
      throw new BrokerException(
          BrokerError.of(ErrorReason.ERROR_REASON_MIRROR_NOT_READY, obstacle));
    }
    return Decision.Ok.OK;
  }

  private void promote(List<TopicImage> topics) {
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
                  .map(topic -> sync.statusOf(topic, reports, true).build())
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
                    .addAllTopics(request.getAll() ? sync.skipped() : List.of())
                    .build());
          } else {
            Async.schedule(context.broker(), () -> awaitSwitch(promoted, until), POLL_MS);
          }
        });
  }
}
