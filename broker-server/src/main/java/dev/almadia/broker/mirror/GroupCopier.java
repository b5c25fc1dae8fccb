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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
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

  /**
   * The groups of one round.
   *
   * @param listed the source's listing
   * @param sides the groups that were read on both sides
   * @param failures the groups that could not be read
   */
  private record Groups(
      SourceGroups listed, Map<String, GroupSides> sides, Map<String, BrokerError> failures) {}

  private static List<MirrorGap> behind(String why) {
    return List.of(MirrorCode.GROUPS_NOT_COPIED.gap(MirrorGapKind.MIRROR_GAP_KIND_BEHIND, "", why));
  }

  private static List<MirrorGap> concat(List<MirrorGap> first, List<MirrorGap> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private static List<OffsetToCommit> offsetsOf(SourceGroups listed, String group) {
    return listed.offsets().getOrDefault(group, List.of());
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
          .thenCompose(kind -> prepare(kind, all).thenCompose(gaps -> copyOffsets(kind, gaps)));
    }

    /** Copies the producers' notes, and finds the groups to watch. It returns the gaps of both. */
    private CompletableFuture<List<MirrorGap>> prepare(
        MirrorSource.Kind kind, List<TopicImage> all) {
      return copyNotes(kind, all)
          .thenCompose(gaps -> search().thenApply(more -> concat(gaps, more)));
    }

    private CompletableFuture<List<MirrorGap>> copyNotes(
        MirrorSource.Kind kind, List<TopicImage> all) {
      return kind == MirrorSource.Kind.ALMADIA && !adoptedMs.isEmpty()
          ? notes.copy(mirror, all)
          : CompletableFuture.completedFuture(List.of());
    }

    private CompletableFuture<Compared> copyOffsets(MirrorSource.Kind kind, List<MirrorGap> gaps) {
      return context
          .await(source.groups(names))
          .thenCompose(listed -> readGroups(kind, listed))
          .thenCompose(groups -> readLogs().thenCompose(logs -> change(groups, logs, gaps)));
    }

    private CompletableFuture<OffsetRound.Logs> readLogs() {
      return context.await(source.describe(names)).thenCompose(found -> logsOf(found.topics()));
    }

    private CompletableFuture<OffsetRound.Logs> logsOf(Map<String, SourceTopic> found) {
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

    /** Only the stored groups tell what an earlier leader has copied, or an adoption has found. */
    private CompletableFuture<List<MirrorGap>> search() {
      if (rounds++ % SEARCH_ROUNDS == 0) {
        searchedTopics = Set.of();
      }
      if (searchedTopics.containsAll(adoptedMs.keySet())) {
        return CompletableFuture.completedFuture(List.of());
      }
      return Async.decided(context.await(context.groups().readAll(0, null)))
          .thenApply(all -> {
            if (all.isRefused()) {
              return behind("the groups here cannot be listed: " + all.error().message());
            }
            all.value()
                .forEach(some -> some.getGroupsList().forEach(one -> watched.add(one.getGroup())));
            searchedTopics = adoptedMs.keySet();
            return List.of();
          });
    }

    private CompletableFuture<Groups> readGroups(MirrorSource.Kind kind, SourceGroups listed) {
      watched.addAll(Maps.filterValues(listed.offsets(), offsets -> !offsets.isEmpty()).keySet());
      watched.addAll(listed.unreadable().keySet());
      List<String> all = List.copyOf(watched);
      watched.removeIf(name -> !GroupNames.isValid(name));
      Map<String, GroupSides> sides = new TreeMap<>();
      return forEach(
              all,
              name ->
                  readHere(name)
                      .thenCompose(here -> readSource(kind, listed, here))
                      .thenAccept(read -> read.ifPresent(both -> sides.put(name, both))))
          .thenApply(failures -> new Groups(listed, sides, failures));
    }

    private CompletableFuture<GroupRecord> readHere(String name) {
      return Async.ifAccepted(
              GroupNames.check("group", name),
              ok -> context.await(context.groups().read(name, null)))
          .thenApply(read ->
              read.getGroupsCount() > 0
                  ? read.getGroups(0)
                  : GroupRecord.newBuilder().setGroup(name).build());
    }

    /** Empty if the group has nothing to copy or to remove; it is then no longer watched. */
    private CompletableFuture<Optional<GroupSides>> readSource(
        MirrorSource.Kind kind, SourceGroups listed, GroupRecord here) {
      String name = here.getGroup();
      if (here.getPartitionsList().stream().noneMatch(this::follows)
          && offsetsOf(listed, name).isEmpty()
          && !listed.unreadable().containsKey(name)) {
        watched.remove(name);
        return CompletableFuture.completedFuture(Optional.empty());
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
          .thenApply(Optional::of);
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

    private CompletableFuture<Compared> change(
        Groups groups, OffsetRound.Logs logs, List<MirrorGap> gaps) {
      OffsetRound round = new OffsetRound(mirror, topics, logs, template, latest);
      SourceGroups listed = groups.listed();
      return forEach(
              List.copyOf(groups.sides().keySet()),
              name ->
                  Async.inTurn(
                      context.broker(),
                      round.commands(Objects.requireNonNull(groups.sides().get(name))),
                      this::send))
          .thenApply(failures -> {
            failures.putAll(groups.failures());
            failures.forEach((name, error) -> round.failed(name, offsetsOf(listed, name), error));
            latest = round;
            return round.compared(
                listed.problem().isEmpty() ? gaps : concat(gaps, behind(listed.problem())));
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

    /** Returns the failures by group. One group's failure does not stop the others. */
    private CompletableFuture<Map<String, BrokerError>> forEach(
        List<String> groups, Function<String, CompletableFuture<?>> step) {
      Map<String, BrokerError> failures = new TreeMap<>();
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
              some -> Async.all(some.stream().map(noting).toList()))
          .thenApply(done -> failures);
    }
  }
}
