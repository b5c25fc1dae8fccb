// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import dev.almadia.broker.coordinator.core.CopiedOffsets;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.mirror.core.Compared;
import dev.almadia.broker.mirror.core.GroupSides;
import dev.almadia.broker.mirror.core.OffsetRound;
import dev.almadia.broker.mirror.core.SourceGroups;
import dev.almadia.broker.mirror.core.SourceTopic;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.CopyOffsets;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorTopic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads consumer groups on both sides, and does what {@link OffsetRound} decides. Timer thread
 * only.
 */
final class GroupCopier implements Copier {
  private static final int GROUPS_AT_ONCE = 16;

  /** Every so many rounds read all groups here, and so find a deposed leader's late copy. */
  private static final int SEARCH_ROUNDS = 12;

  private final MirrorContext context;
  private final LongSupplier roundNumbers;
  private final NoteCopier notes;

  /** The groups that may have offsets to remove. They are read even if the source lists none. */
  private final Set<String> watched = new TreeSet<>();

  private Set<Long> searchedTopics = Set.of();
  private long rounds;
  private @Nullable OffsetRound latest;

  GroupCopier(MirrorContext context, LongSupplier roundNumbers) {
    this.context = context;
    this.roundNumbers = roundNumbers;
    notes = new NoteCopier(context, roundNumbers);
  }

  @Override
  public CompletableFuture<Compared> copy(Mirror mirror, List<TopicImage> topics) {
    return new Run(mirror, topics.stream().filter(OffsetRound::follows).toList()).start(topics);
  }

  /** As {@link OffsetRound#describe}, for the latest round. */
  void describe(MirrorTopic.Builder status, boolean namesKept) {
    if (latest != null) {
      latest.describe(status, namesKept);
    }
  }

  private long monotonicMs() {
    return TimeUnit.NANOSECONDS.toMillis(context.broker().nanoTime());
  }

  /** The calls of one round. */
  private final class Run {
    private final Mirror mirror;
    private final MirrorSource source;
    private final List<TopicImage> topics;
    private final Set<String> names = new TreeSet<>();

    /** For each topic that is still mirrored, by id. */
    private final Map<Long, Long> adoptedMs = new HashMap<>();

    private final CopyOffsets template =
        CopyOffsets.newBuilder()
            .setRound(roundNumbers.getAsLong())
            .setMetadataRevision(context.image().revision())
            .build();
    private final Map<String, GroupSides> sides = new TreeMap<>();
    private final Map<String, BrokerError> failures = new TreeMap<>();
    private final List<MirrorGap> gaps = new ArrayList<>();
    private SourceGroups listed = new SourceGroups(new TreeMap<>(), "");
    private MirrorSource.Kind kind = MirrorSource.Kind.KAFKA;

    Run(Mirror mirror, List<TopicImage> topics) {
      this.mirror = mirror;
      this.topics = topics;
      source = context.sources().of(mirror);
      topics.forEach(topic -> names.add(topic.name()));
      topics.stream()
          .filter(TopicImage::isMirrored)
          .forEach(topic -> adoptedMs.put(topic.topicId(), topic.origin().getAdoptedMs()));
    }

    CompletableFuture<Compared> start(List<TopicImage> all) {
      return context
          .await(source.kind())
          .thenAccept(found -> kind = found)
          .thenCompose(done ->
              kind == MirrorSource.Kind.ALMADIA && !adoptedMs.isEmpty()
                  ? notes.copy(mirror, all)
                  : CompletableFuture.completedFuture(List.<MirrorGap>of()))
          .thenAccept(gaps::addAll)
          .thenCompose(done -> search())
          .thenCompose(done -> context.await(source.groups(names)))
          .thenCompose(this::readAll)
          .thenCompose(done -> context.await(source.describe(names)))
          .thenCompose(found -> logs(found.topics()))
          .thenCompose(logs -> change(new OffsetRound(mirror, topics, logs, template, latest)));
    }

    private CompletableFuture<OffsetRound.Logs> logs(Map<String, SourceTopic> found) {
      return context
          .await(
              source.ranges(
                  found.values().stream().flatMap(one -> one.partitions().stream()).toList()))
          .thenCompose(ranges ->
              context
                  .reports(mirror)
                  .thenApply(
                      reports -> new OffsetRound.Logs(found, ranges, reports, monotonicMs())));
    }

    private void lack(MirrorGapKind gap, String why) {
      gaps.add(MirrorCode.GROUPS_NOT_COPIED.gap(gap, "", why));
    }

    /** Only the stored groups tell what an earlier leader has copied, or an adoption has found. */
    private CompletableFuture<Void> search() {
      if (rounds++ % SEARCH_ROUNDS == 0) {
        searchedTopics = Set.of();
      }
      if (searchedTopics.containsAll(adoptedMs.keySet())) {
        return CompletableFuture.completedFuture(null);
      }
      return Async.decided(context.await(context.groups().readAll(0, null)))
          .thenAccept(all -> {
            if (all.isRefused()) {
              lack(
                  MirrorGapKind.MIRROR_GAP_KIND_BEHIND,
                  "the groups here cannot be listed: " + all.error().message());
              return;
            }
            all.value()
                .forEach(some -> some.getGroupsList().forEach(one -> watched.add(one.getGroup())));
            searchedTopics = adoptedMs.keySet();
          });
    }

    private CompletableFuture<Decision.Ok> readAll(SourceGroups found) {
      listed = found;
      if (!found.problem().isEmpty()) {
        lack(MirrorGapKind.MIRROR_GAP_KIND_BEHIND, found.problem());
      }
      watched.addAll(Maps.filterValues(found.offsets(), offsets -> !offsets.isEmpty()).keySet());
      watched.addAll(found.unreadable().keySet());
      List<String> all = List.copyOf(watched);
      watched.removeIf(name -> !GroupNames.isValid(name));
      return forEach(
          all,
          name ->
              Async.ifAccepted(
                      GroupNames.check("group", name),
                      ok -> context.await(context.groups().read(name, null)))
                  .thenCompose(read ->
                      readSource(
                          read.getGroupsCount() > 0
                              ? read.getGroups(0)
                              : GroupRecord.newBuilder().setGroup(name).build())));
    }

    private CompletableFuture<Void> readSource(GroupRecord here) {
      String name = here.getGroup();
      if (here.getPartitionsList().stream().noneMatch(this::follows)
          && offsetsOf(name).isEmpty()
          && !listed.unreadable().containsKey(name)) {
        watched.remove(name);
        return CompletableFuture.completedFuture(null);
      }
      // While the list is incomplete, each further question might wait for a broker that is down.
      boolean asks = !listed.knows(name) && listed.problem().isEmpty();
      return (asks
              ? context.await(source.group(name, names))
              : CompletableFuture.completedFuture(listed))
          .thenCompose(there -> {
            if (!there.knows(name)) {
              throw MirrorErrors.ofSource(
                  MirrorCode.GROUPS_NOT_COPIED.note(
                      "its coordinator on the source does not answer"));
            }
            if (kind != MirrorSource.Kind.ALMADIA || there.unreadable().containsKey(name)) {
              return CompletableFuture.completedFuture(new GroupSides(here, there, null));
            }
            return details(
                    name,
                    here.getPartitionsList().stream()
                        .anyMatch(one -> CopiedOffsets.isLocal(one, 0)))
                .thenApply(details -> new GroupSides(here, there, details));
          })
          .thenAccept(both -> sides.put(name, both));
    }

    private boolean follows(PartitionRecord offset) {
      Long sinceMs = adoptedMs.get(offset.getSource().getTopicId());
      return sinceMs != null
          && offset.hasCommittedOffset()
          && !CopiedOffsets.isLocal(offset, sinceMs);
    }

    private CompletableFuture<Group> details(String name, boolean withCommits) {
      var request = GetGroupRequest.newBuilder().setGroup(name).setPageSize(withCommits ? 0 : 1);
      return context
          .await(source.call(GroupServiceGrpc.getGetGroupMethod(), request.build()))
          .thenApply(answer ->
              answer.isRefused()
                      && answer.error().reason() == ErrorReason.ERROR_REASON_GROUP_NOT_FOUND
                  ? Group.getDefaultInstance()
                  : answer.value().getGroup());
    }

    private List<OffsetToCommit> offsetsOf(String group) {
      return listed.offsets().getOrDefault(group, List.of());
    }

    private CompletableFuture<Compared> change(OffsetRound round) {
      return forEach(
              List.copyOf(sides.keySet()),
              name ->
                  Async.inTurn(
                      context.broker(),
                      round.commands(Objects.requireNonNull(sides.get(name))),
                      this::send))
          .thenApply(done -> {
            failures.forEach((name, error) -> round.failed(name, offsetsOf(name), error));
            latest = round;
            return round.compared(gaps);
          });
    }

    private CompletableFuture<Void> send(GroupCommand command) {
      return context
          .await(context.groups().change(command, null))
          .thenAccept(result -> {
            if (result.hasFailure()) {
              throw new BrokerException(Failures.errorOf(result.getFailure()));
            }
          });
    }

    /** A group's failure is noted, and the others go on. */
    private CompletableFuture<Decision.Ok> forEach(
        List<String> groups, Function<String, CompletableFuture<?>> step) {
      Function<String, CompletableFuture<Decision.Ok>> noting =
          name ->
              step.apply(name)
                  .handle((done, thrown) -> {
                    if (thrown != null) {
                      failures.put(name, Async.errorOf(thrown));
                    }
                    return Decision.Ok.OK;
                  });
      return Async.inTurn(
          context.broker(),
          Lists.partition(groups, GROUPS_AT_ONCE),
          some -> Async.all(some.stream().map(noting).toList()));
    }
  }
}
