// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import com.google.common.collect.Lists;
import dev.almadia.broker.config.RoundMemory;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.metadata.core.topics.QueueChecks;
import dev.almadia.broker.mirror.core.Compared;
import dev.almadia.broker.mirror.core.MirrorReports;
import dev.almadia.broker.mirror.core.QueuePlan;
import dev.almadia.broker.mirror.core.SourceQueues;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.ListQueueGroupsRequest;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.QueueServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Copies Almadia's queue groups and Kafka's share groups, by a {@link QueuePlan} for each. Timer
 * thread only.
 */
final class QueueCopier implements Copier {
  private static final int GROUPS_AT_ONCE = 16;

  /** As many as a cluster can have. */
  private static final int GROUPS_MAX = 10_000;

  /** The heap of a group, a queue or a position, besides its strings. */
  private static final long ITEM_BYTES = 200;

  /** Refusals that the next round would get again. */
  private static final Set<ErrorReason> LASTING =
      Set.of(
          ErrorReason.ERROR_REASON_INVALID_ARGUMENT,
          ErrorReason.ERROR_REASON_ACCESS_DENIED,
          ErrorReason.ERROR_REASON_GROUP_LIMIT);

  private final MirrorContext context;

  /** The reports of the last round that saw the source's groups. */
  private MirrorReports earlier = new MirrorReports(List.of());

  QueueCopier(MirrorContext context) {
    this.context = context;
  }

  @Override
  public CompletableFuture<Compared> copy(Mirror mirror, List<TopicImage> topics) {
    return new Round(mirror, topics).run();
  }

  private static boolean isPassing(BrokerError error) {
    MirrorNote note = MirrorErrors.noteOf(error, MirrorCode.NOT_STORED);
    return !LASTING.contains(error.reason())
        && !MirrorCode.QUEUES_NOT_COPIED.isOf(note)
        && !MirrorCode.SOURCE_REFUSED.isOf(note);
  }

  private static void checkCount(int count, int max, String what) {
    if (count > max) {
      throw MirrorErrors.ofSource(
          MirrorCode.QUEUES_NOT_COPIED.note(
              "the source has more than " + max + " " + what + "; delete unused groups there"));
    }
  }

  private final class Round {
    private final Mirror mirror;
    private final MirrorSource source;
    private final Map<String, TopicImage> topics = new TreeMap<>();
    private final Set<String> names = new TreeSet<>();
    private final Map<String, Decision<SourceQueues>> answers = new TreeMap<>();
    private final List<QueuePlan> plans = new ArrayList<>();
    private final RoundMemory memory = new RoundMemory(context.broker().memory());
    private MirrorSource.Kind kind = MirrorSource.Kind.KAFKA;

    Round(Mirror mirror, List<TopicImage> all) {
      this.mirror = mirror;
      source = context.sources().of(mirror);
      // After a planned promotion, workers may still finish their backlog on the source.
      all.stream()
          .filter(topic -> !topic.origin().getForced())
          .forEach(topic -> topics.put(topic.name(), topic));
      // A list proves no deletion, so the source is also asked for the groups that follow it.
      MetadataImage image = context.image();
      for (StoredQueueGroup group : image.queueGroups().values()) {
        if (mirror.getWhole()
            && QueueImage.of(image, group).stream()
                .anyMatch(queue ->
                    topics.containsKey(queue.topic().name())
                        && (queue.isCopy() || queue.isAdopted()))) {
          names.add(group.getGroup());
        }
      }
    }

    CompletableFuture<Compared> run() {
      if (topics.isEmpty()) {
        return CompletableFuture.completedFuture(compared());
      }
      return context
          .reports(mirror)
          .thenCompose(this::listAndCopy)
          .whenComplete(Cleanup.of((compared, thrown) -> memory.close()))
          .exceptionallyCompose(thrown -> unlisted(Async.errorOf(thrown)));
    }

    /** The reports come first, so a group that the list lacks begins after their records. */
    private CompletableFuture<Compared> listAndCopy(MirrorReports reports) {
      return context
          .await(source.kind())
          .thenCompose(this::list)
          .thenCompose(listed ->
              names.isEmpty() ? CompletableFuture.completedFuture(compared()) : copyAll(reports))
          .thenApply(compared -> {
            earlier = reports;
            return compared;
          });
    }

    private Compared compared() {
      return QueuePlan.compared(topics.keySet(), plans);
    }

    /** Why no group follows; empty if they do. */
    private String whyLeftOut() {
      return mirror.getWhole()
          ? ""
          : "only a whole mirror copies it; run: almadia mirrors alter "
              + mirror.getMirror()
              + " --whole";
    }

    private CompletableFuture<Compared> unlisted(BrokerError error) {
      if (isPassing(error) && whyLeftOut().isEmpty()) {
        return Async.refused(error);
      }
      var gap =
          MirrorCode.QUEUES_NOT_COPIED.gap(
              MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT,
              "",
              "queue groups cannot be listed: " + error.message());
      return CompletableFuture.completedFuture(
          new Compared(topics.keySet(), List.of(gap), List.of()));
    }

    private CompletableFuture<Void> list(MirrorSource.Kind found) {
      kind = found;
      return kind == MirrorSource.Kind.ALMADIA
          ? listFrom("", 0)
          : context
              .await(source.shareGroups())
              .thenAccept(listed -> {
                checkCount(listed.size(), GROUPS_MAX, "share groups");
                memory
                    .grow(listed.stream().mapToLong(name -> ITEM_BYTES + name.length()).sum())
                    .require();
                names.addAll(listed);
              });
    }

    private CompletableFuture<Void> listFrom(String token, int seen) {
      var request = ListQueueGroupsRequest.newBuilder().setPageToken(token).build();
      return context
          .await(source.call(QueueServiceGrpc.getListQueueGroupsMethod(), request))
          .thenApply(Decision::value)
          .thenCompose(page -> {
            int count = seen + Math.max(1, page.getGroupsCount());
            checkCount(count, GROUPS_MAX, "queue groups");
            page.getGroupsList().stream()
                .filter(group -> !queuesOf(group).isEmpty())
                .forEach(group -> names.add(group.getGroup()));
            return page.getNextPageToken().isEmpty()
                ? CompletableFuture.completedFuture(null)
                : listFrom(page.getNextPageToken(), count);
          });
    }

    private List<QueueInfo> queuesOf(QueueGroup group) {
      return group.getQueuesList().stream()
          .filter(queue -> topics.containsKey(queue.getTopic()))
          .map(queue -> queue.toBuilder().clearWorkers().build())
          .toList();
    }

    /** The topics are identified after the positions are read, so none belongs to a newer topic. */
    private CompletableFuture<Compared> copyAll(MirrorReports reports) {
      return forEach(name ->
              Async.decided(context.await(read(name)).thenApply(this::narrowed))
                  .thenAccept(answer -> answers.put(name, answer)))
          .thenCompose(ok -> context.await(source.describe(List.copyOf(topics.keySet()))))
          .thenAccept(found ->
              topics
                  .values()
                  .removeIf(topic ->
                      SourceTopic.mismatch(topic, found.topics().get(topic.name())) != null))
          .thenCompose(same -> forEach(name -> copyGroup(name, reports)))
          .thenApply(ok -> compared());
    }

    private CompletableFuture<Decision.Ok> forEach(Function<String, CompletableFuture<Void>> step) {
      return Async.inTurn(
          context.broker(),
          Lists.partition(List.copyOf(names), GROUPS_AT_ONCE),
          some -> Async.all(some.stream().map(step).toList()));
    }

    private CompletableFuture<SourceQueues> read(String name) {
      if (kind != MirrorSource.Kind.ALMADIA) {
        return source.shareGroup(name);
      }
      return source
          .call(
              QueueServiceGrpc.getGetQueueGroupMethod(),
              GetQueueGroupRequest.newBuilder().setGroup(name).build())
          .thenApply(answer ->
              answer.isRefused()
                      && answer.error().reason() == ErrorReason.ERROR_REASON_QUEUE_NOT_FOUND
                  ? SourceQueues.ABSENT
                  : new SourceQueues(answer.value().getGroup(), false, ""));
    }

    private SourceQueues narrowed(SourceQueues all) {
      List<QueueInfo> queues = queuesOf(all.group());
      QueueGroup group = all.group().toBuilder().clearQueues().addAllQueues(queues).build();
      int items = 1 + queues.stream().mapToInt(queue -> 1 + queue.getPartitionsCount()).sum();
      memory.grow(ITEM_BYTES * items + group.getSerializedSize()).require();
      return new SourceQueues(group, all.hidesSettings(), all.lacking());
    }

    private CompletableFuture<Void> copyGroup(String name, MirrorReports reports) {
      List<LaneName> lanes = new ArrayList<>();
      MetadataImage image = context.image();
      StoredQueueGroup group =
          image.queueGroups().getOrDefault(name, StoredQueueGroup.getDefaultInstance());
      for (QueueImage queue : QueueImage.of(image, group)) {
        if (mirror.getWhole()
            && topics.containsKey(queue.topic().name())
            && QueuePlan.hasEarlierWork(queue)) {
          queue.topic().partitions().forEach(one -> lanes.add(queue.lane(one.partition())));
        }
      }
      return lanes.isEmpty()
          ? follow(name, reports, Map.of())
          : context
              .await(context.contents().oldestOffsets().apply(lanes))
              .thenCompose(offsets -> follow(name, reports, offsets));
    }

    private CompletableFuture<Void> follow(
        String name, MirrorReports reports, Map<LaneName, Long> oldestOffsets) {
      MetadataImage image = context.image();
      Decision<SourceQueues> answer = Objects.requireNonNull(answers.get(name));
      QueuePlan plan =
          new QueuePlan(
              image, topics, name, answer.isRefused() ? SourceQueues.ABSENT : answer.value());
      plans.add(plan);
      if (!whyLeftOut().isEmpty()) {
        if (plan.hasTopics() || answer.isRefused()) {
          plan.fail(false, whyLeftOut());
        }
        return CompletableFuture.completedFuture(null);
      }
      return Async.decided(
              Async.ifAccepted(
                  answer,
                  read ->
                      plan.follow(new QueuePlan.Here(reports, earlier, oldestOffsets))
                          .map(this::store)
                          .orElse(CompletableFuture.completedFuture(image))))
          .thenAccept(outcome -> {
            if (outcome.isRefused()) {
              plan.fail(isPassing(outcome.error()), outcome.error().message());
            }
          });
    }

    private CompletableFuture<MetadataImage> store(MetadataCommand command) {
      StoredQueueGroup group = command.getPutQueueGroup();
      return Async.ifAccepted(
          GroupNames.check("group", group.getGroup()).then(ok -> QueueChecks.check(group)),
          ok -> context.propose(command));
    }
  }
}
