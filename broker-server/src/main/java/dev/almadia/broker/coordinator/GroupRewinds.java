// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.cluster.GroupRewinder;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.MemberReport;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;

/**
 * Sets consumer groups back to the ends of partitions that are about to go on after a loss. The
 * partitions have no leader, so no member can move meanwhile. Any thread; nothing blocks.
 */
public final class GroupRewinds implements GroupRewinder {
  private final BrokerContext broker;
  private final GroupCalls groups;
  private final ForcedOffsets forced;

  public GroupRewinds(BrokerContext broker, GroupCalls groups) {
    this.broker = broker;
    this.groups = groups;
    this.forced = new ForcedOffsets(broker, groups);
  }

  @Override
  public CompletableFuture<Map<Long, Long>> highestOffsets(Collection<Long> raftGroupIds) {
    Map<GroupSource, Long> ids = bySource(raftGroupIds);
    Map<Long, Long> highest = new ConcurrentSkipListMap<>();
    return forEachGroup(
            ids.keySet(),
            (group, reports) -> {
              Map<Long, Long> delivered = new HashMap<>();
              reports.stream()
                  .flatMap(member -> member.getReportsList().stream())
                  .forEach(one -> delivered.put(one.getPartitionSessionId(), one.getNextOffset()));
              List<PartitionRecord> all = new ArrayList<>(group.getPartitionsList());
              group.getHeldList().forEach(held -> all.add(held.getOffset()));
              for (PartitionRecord one : all) {
                Long id = ids.get(one.getSource());
                if (id != null) {
                  long read = delivered.getOrDefault(one.getPartitionSessionId(), 0L);
                  highest.merge(id, Math.max(read, one.getCommittedOffset()), Math::max);
                }
              }
              return CompletableFuture.completedFuture(Ok.OK);
            })
        .thenApply(ok -> highest);
  }

  @Override
  public CompletableFuture<Integer> rewind(Map<Long, Long> endOffsets, boolean validateOnly) {
    Map<GroupSource, Long> ends = bySource(endOffsets.keySet());
    ends.replaceAll((source, id) -> endOffsets.getOrDefault(id, 0L));
    Set<String> ahead = ConcurrentHashMap.newKeySet();
    return forEachGroup(
            ends.keySet(),
            (group, reports) -> {
              if (group.getPartitionsList().stream().anyMatch(one -> isAhead(one, ends))) {
                ahead.add(group.getGroup());
              }
              return validateOnly || rewound(group, ends).isEmpty()
                  ? CompletableFuture.completedFuture(Ok.OK)
                  : forced.set(group.getGroup(), now -> rewound(now, ends));
            })
        .thenApply(ok -> ahead.size());
  }

  private static boolean isAhead(PartitionRecord one, Map<GroupSource, Long> ends) {
    return one.getCommittedOffset() > ends.getOrDefault(one.getSource(), Long.MAX_VALUE);
  }

  private static List<OffsetToCommit> rewound(GroupRecord group, Map<GroupSource, Long> ends) {
    List<OffsetToCommit> offsets = new ArrayList<>();
    for (PartitionRecord one : group.getPartitionsList()) {
      Long end = ends.get(one.getSource());
      // An owner may have read beyond its commit. After a reset it starts there again.
      if (end != null
          && one.hasCommittedOffset()
          && (isAhead(one, ends) || !one.getMemberId().isEmpty())) {
        offsets.add(
            OffsetToCommit.newBuilder()
                .setSource(one.getSource())
                .setOffset(Math.min(end, one.getCommittedOffset()))
                .setKeepsNote(true)
                .build());
      }
    }
    return offsets;
  }

  /** Leaves out the Raft groups that are gone. */
  private Map<GroupSource, Long> bySource(Collection<Long> raftGroupIds) {
    MetadataImage image = broker.image();
    Map<GroupSource, Long> ids = new LinkedHashMap<>();
    for (long id : raftGroupIds) {
      PartitionOfTopic placed = image.partitionOf(id);
      if (placed != null) {
        ids.put(GroupDescriptions.sourceOf(placed), id);
      }
    }
    return ids;
  }

  /** Reads each group that may have one of these partitions, one at a time. */
  private CompletableFuture<Ok> forEachGroup(
      Set<GroupSource> sources,
      BiFunction<GroupRecord, List<MemberReport>, CompletableFuture<?>> step) {
    if (sources.isEmpty() || broker.image().topic(TopicNames.GROUPS) == null) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    List<Long> topicIds = sources.stream().map(GroupSource::getTopicId).distinct().toList();
    return groups
        .readAll(topicIds.size() == 1 ? topicIds.get(0) : 0, null)
        .thenCompose(all ->
            Async.inTurn(
                broker,
                all.stream()
                    .flatMap(one -> one.getGroupsList().stream())
                    .map(GroupRecord::getGroup)
                    .toList(),
                name ->
                    groups
                        .read(name, null)
                        .thenCompose(read ->
                            Async.inTurn(
                                broker,
                                read.getGroupsList(),
                                group -> step.apply(group, read.getReportsList())))));
  }
}
