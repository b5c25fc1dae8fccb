// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.coordinator.core.GroupErrors;
import dev.almadia.broker.coordinator.core.NeededDeletes;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.metadata.core.topics.NamePattern;
import dev.almadia.broker.metadata.core.topics.RedriveGroups;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.partition.read.Positions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ResetGroupOffsets;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.OffsetChange;
import dev.almadia.v1.Permission;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.ResetOffsetsResponse;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles ResetOffsets: finds the partitions, resolves the targets at their leaders, and has the
 * coordinator set all offsets or none. Any thread; nothing blocks.
 */
final class OffsetResets {
  private static final long BUDGET_MS = 5_000;
  private static final int REQUEST_ID_CHARS_MAX = 128;

  private final BrokerContext broker;
  private final CheckedGroupCalls groups;
  private final PositionLookup lookup;
  private final CallContext client = CallContext.current();

  /** Call it on the thread of the call's handler. */
  OffsetResets(BrokerContext broker, CheckedGroupCalls groups, PositionLookup lookup) {
    this.broker = broker;
    this.groups = groups;
    this.lookup = lookup;
  }

  /** A partition whose offset is to be reset. */
  private record Move(PartitionOfTopic partition, @Nullable Long committed, Position target) {}

  /** Resets the offsets, or only reports the changes in a dry run. */
  CompletableFuture<ResetOffsetsResponse> reset(ResetOffsetsRequest request, Context call) {
    check(request);
    RedriveGroups.checkOrdinary(request.getGroup(), broker.image()).require();
    groups.show(request.getTopicsList());
    boolean isNew = request.getTopicsCount() > 0 || request.hasFromGroup();
    CompletableFuture<GroupRecord> group =
        isNew
            ? groups.readOrNew(request.getGroup(), call.getDeadline())
            : groups
                .read(request.getGroup(), call.getDeadline())
                .thenApply(read -> read.getGroups(0));
    CompletableFuture<GroupRecord> other =
        request.hasFromGroup()
            ? groups
                .read(request.getFromGroup(), call.getDeadline())
                .thenApply(read -> read.getGroups(0))
            : CompletableFuture.completedFuture(GroupRecord.getDefaultInstance());
    return Async.inCall(
            broker.imageWith(image -> matchesAll(image, request), call.getDeadline()),
            image -> topics(request))
        .thenCombine(withTopics(group, call), (named, record) -> Map.entry(named, record))
        .thenCombine(
            withTopics(other, call),
            (known, followed) -> moves(request, known.getKey(), known.getValue(), followed))
        .thenCompose(moves -> changes(request, moves, call));
  }

  private CompletableFuture<GroupRecord> withTopics(
      CompletableFuture<GroupRecord> read, Context call) {
    return read.thenCompose(
        group -> GroupDescriptions.imageFor(group, broker, call).thenApply(image -> group));
  }

  private static void check(ResetOffsetsRequest request) {
    CheckedGroupCalls.checkName("group", request.getGroup());
    if (request.getToCase() == ResetOffsetsRequest.ToCase.TO_NOT_SET) {
      throw refused("to", "", "must be one of position, from_group and shift");
    }
    if (request.hasFromGroup()) {
      CheckedGroupCalls.checkName("from_group", request.getFromGroup());
    }
    Positions.check("position", request.getPosition()).require();
    if (request.getPartitionsCount() > 0
        && (request.getTopicsCount() != 1 || NamePattern.isPattern(request.getTopics(0)))) {
      throw refused(
          "partitions",
          request.getPartitionsCount() + " partitions",
          "may be given only if exactly one topic is named");
    }
    if (new HashSet<>(request.getPartitionsList()).size() < request.getPartitionsCount()) {
      throw refused("partitions", request.getPartitionsCount() + " partitions", "must differ");
    }
    if (request.getRequestId().length() > REQUEST_ID_CHARS_MAX) {
      throw refused(
          "request_id",
          request.getRequestId(),
          "must be at most " + REQUEST_ID_CHARS_MAX + " characters");
    }
    if (request.getTopicsCount() > NamedPartitions.PARTITIONS_MAX) {
      throw refused(
          "topics",
          request.getTopicsCount() + " topics",
          "must be at most " + NamedPartitions.PARTITIONS_MAX);
    }
  }

  private static BrokerException refused(String field, String value, String rule) {
    return new BrokerException(Errors.invalid(field, value, rule));
  }

  /** Topics that the request names, by name; none if it names none. */
  private CompletableFuture<Map<String, TopicImage>> topics(ResetOffsetsRequest request) {
    Map<String, TopicImage> found = new TreeMap<>();
    List<CompletableFuture<Decision<TopicImage>>> named = new ArrayList<>();
    int highest = request.getPartitionsList().stream().reduce(0, Math::max);
    for (String name : request.getTopicsList()) {
      if (!NamePattern.isPattern(name)) {
        Decision<Ok> nameCheck = TopicNames.check("topics", name);
        named.add(
            !nameCheck.isRefused()
                ? lookup.topic(name, highest)
                : CompletableFuture.completedFuture(Decision.refuse(nameCheck.error())));
      } else if (!addMatches(name, found)) {
        throw refused("topics", name, "matches no topic");
      }
    }
    return CompletableFuture.allOf(named.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> {
          for (CompletableFuture<Decision<TopicImage>> one : named) {
            TopicImage topic = one.join().value();
            found.put(topic.name(), topic);
          }
          return found;
        });
  }

  /** Whether each pattern of the request matches a topic. */
  private boolean matchesAll(MetadataImage image, ResetOffsetsRequest request) {
    return request.getTopicsList().stream()
        .filter(NamePattern::isPattern)
        .allMatch(pattern -> matches(image, pattern).findAny().isPresent());
  }

  private boolean addMatches(String pattern, Map<String, TopicImage> found) {
    List<TopicImage> matches = matches(broker.image(), pattern).toList();
    matches.forEach(topic -> found.put(topic.name(), topic));
    return !matches.isEmpty();
  }

  private Stream<TopicImage> matches(MetadataImage image, String pattern) {
    return image.topics().values().stream()
        // Internal topics fail the name check.
        .filter(topic -> TopicNames.isValid(topic.name()) && groups.seesTopic(topic.name()))
        .filter(topic -> NamePattern.matches(pattern, topic.name()));
  }

  /** Partitions that have a reset target, sorted by topic and number. */
  private List<Move> moves(
      ResetOffsetsRequest request,
      Map<String, TopicImage> named,
      GroupRecord group,
      GroupRecord other) {
    Map<Long, Committed> committed = committed(group);
    Map<Long, Committed> followed = committed(other);
    if (group.getKafka().getMembersCount() > 0) {
      throw new BrokerException(GroupErrors.groupKind(group.getGroup()));
    }
    Collection<PartitionOfTopic> partitions =
        partitionsOf(
            request,
            request.getTopicsCount() > 0
                ? named.values()
                : topicsOf(request.hasFromGroup() ? other : group));
    List<Move> moves = new ArrayList<>();
    for (PartitionOfTopic partition : partitions) {
      long raftGroupId = partition.partition().raftGroupId();
      Long at = offsetOf(committed.get(raftGroupId));
      Position target = OffsetChanges.target(request, at, offsetOf(followed.get(raftGroupId)));
      if (target != null) {
        moves.add(new Move(partition, at, target));
      }
    }
    if (moves.isEmpty()) {
      String whose = request.hasFromGroup() ? request.getFromGroup() : request.getGroup();
      throw refused(
          request.hasFromGroup() ? "from_group" : "group",
          whose,
          "has no committed offsets for the selected partitions");
    }
    if (moves.size() > NamedPartitions.PARTITIONS_MAX) {
      throw refused(
          "topics",
          moves.size() + " partitions",
          "must have at most " + NamedPartitions.PARTITIONS_MAX + " partitions in all");
    }
    checkRoom(group, moves);
    return moves;
  }

  /** The coordinator would set the offsets that fit, and refuse the rest. */
  private static void checkRoom(GroupRecord group, List<Move> moves) {
    Set<GroupSource> all = new HashSet<>();
    group.getPartitionsList().forEach(one -> all.add(one.getSource()));
    int before = all.size();
    moves.forEach(move -> all.add(GroupDescriptions.sourceOf(move.partition())));
    if (all.size() > Math.max(before, FrozenLimits.PARTITIONS_OF_GROUP_MAX)) {
      throw new BrokerException(
          GroupErrors.limit(group.getGroup(), "partitions", FrozenLimits.PARTITIONS_OF_GROUP_MAX));
    }
  }

  /** The topics in which a group has a committed offset or an owner, by name. */
  private List<TopicImage> topicsOf(GroupRecord group) {
    MetadataImage image = broker.image();
    Map<String, TopicImage> topics = new TreeMap<>();
    for (PartitionRecord one : group.getPartitionsList()) {
      PartitionOfTopic partition = GroupDescriptions.partitionOf(one.getSource(), image);
      if (partition != null) {
        topics.put(partition.topic().name(), partition.topic());
      }
    }
    return List.copyOf(topics.values());
  }

  /** A group's committed offset in a partition. */
  private record Committed(PartitionOfTopic partition, long offset) {}

  private static @Nullable Long offsetOf(@Nullable Committed committed) {
    return committed == null ? null : committed.offset();
  }

  /** Returns the committed offsets by their partitions' Raft group ids, which are never reused. */
  private Map<Long, Committed> committed(GroupRecord group) {
    Map<Long, Committed> offsets = new LinkedHashMap<>();
    for (PartitionRecord one : GroupDescriptions.partitionsOf(group, broker.image())) {
      PartitionOfTopic partition = GroupDescriptions.partitionOf(one.getSource(), broker.image());
      if (one.hasCommittedOffset() && partition != null) {
        offsets.put(
            partition.partition().raftGroupId(),
            new Committed(partition, one.getCommittedOffset()));
      }
    }
    return offsets;
  }

  private static List<PartitionOfTopic> partitionsOf(
      ResetOffsetsRequest request, Collection<TopicImage> topics) {
    List<PartitionOfTopic> partitions = new ArrayList<>();
    for (TopicImage topic : topics) {
      int count = topic.partitions().size();
      List<Integer> numbers =
          request.getPartitionsCount() > 0
              ? request.getPartitionsList().stream().sorted().toList()
              : IntStream.range(0, count).boxed().toList();
      for (int number : numbers) {
        if (number < 0 || number >= count) {
          throw new BrokerException(Errors.partitionNotFound(topic.name(), number, count));
        }
        partitions.add(new PartitionOfTopic(topic, topic.partitions().get(number)));
      }
    }
    return partitions;
  }

  private CompletableFuture<ResetOffsetsResponse> changes(
      ResetOffsetsRequest request, List<Move> moves, Context call) {
    List<PositionLookup.Query> wanted =
        moves.stream()
            .map(move -> new PositionLookup.Query(move.partition(), move.target(), false))
            .toList();
    return lookup
        .find(wanted, call, BUDGET_MS)
        .thenCompose(found -> {
          checkTopics(Set.copyOf(request.getTopicsList()), moves);
          ResetOffsetsResponse.Builder planned = ResetOffsetsResponse.newBuilder();
          for (int i = 0; i < moves.size(); i++) {
            planned.addChanges(change(request, moves.get(i), found.get(i)));
          }
          return request.getValidateOnly()
              ? CompletableFuture.completedFuture(planned.build())
              : groups
                  .change(command(request, moves, found, planned), call.getDeadline())
                  .thenApply(result -> done(planned, result));
        });
  }

  /** The gate knows only the topics that the request names in full. */
  private void checkTopics(Set<String> named, List<Move> moves) {
    var origin = client.origin(GroupServiceGrpc.getResetOffsetsMethod());
    moves.stream()
        .map(move -> move.partition().topic().name())
        .distinct()
        .filter(topic -> !named.contains(topic))
        .forEach(topic ->
            broker
                .access()
                .check(client.caller(), Permission.PERMISSION_TOPIC_DESCRIBE, topic, origin)
                .require());
  }

  private static OffsetChange change(ResetOffsetsRequest request, Move move, FoundPlace resolved) {
    if (resolved.hasFailure()) {
      throw new BrokerException(Statuses.errorOf(resolved.getFailure()));
    }
    return OffsetChanges.of(request, move.partition(), move.committed(), resolved).value();
  }

  private GroupCommand command(
      ResetOffsetsRequest request,
      List<Move> moves,
      List<FoundPlace> found,
      ResetOffsetsResponse.Builder planned) {
    ResetGroupOffsets.Builder reset =
        ResetGroupOffsets.newBuilder()
            .setMetadataRevision(broker.image().revision())
            .setRequestId(request.getRequestId());
    for (int i = 0; i < moves.size(); i++) {
      OffsetToCommit.Builder offset =
          OffsetToCommit.newBuilder()
              .setSource(GroupDescriptions.sourceOf(moves.get(i).partition()))
              .setOffset(planned.getChanges(i).getToOffset());
      // Whoever places a group accepts the tombstones that are gone by then.
      reset.addOffsets(
          new NeededDeletes(found.get(i).getHighWatermark()).addTo(offset, broker.image()));
    }
    return GroupCommand.newBuilder().setGroup(request.getGroup()).setReset(reset).build();
  }

  private static ResetOffsetsResponse done(
      ResetOffsetsResponse.Builder planned, GroupResult result) {
    for (int i = 0; i < result.getOffsetsCount(); i++) {
      OffsetResult offset = result.getOffsets(i);
      if (offset.hasFailure()) {
        throw new BrokerException(Statuses.errorOf(offset.getFailure()));
      }
      if (result.getDoneBefore()) {
        planned.setChanges(i, unchanged(planned.getChanges(i), offset));
      }
    }
    return planned.setDoneBefore(result.getDoneBefore()).build();
  }

  /** The change was planned from where the group is since an earlier call. */
  private static OffsetChange unchanged(OffsetChange planned, OffsetResult present) {
    OffsetChange.Builder change = OffsetChange.newBuilder().setSource(planned.getSource());
    return present.hasCommittedOffset()
        ? change
            .setFromOffset(present.getCommittedOffset())
            .setToOffset(present.getCommittedOffset())
            .build()
        : change.build();
  }
}
