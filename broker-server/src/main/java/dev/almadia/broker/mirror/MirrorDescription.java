// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.mirror.core.Completeness;
import dev.almadia.broker.mirror.core.MirrorGaps;
import dev.almadia.broker.mirror.core.MirrorReports;
import dev.almadia.broker.mirror.core.MirrorSpecs;
import dev.almadia.broker.security.Visibility;
import dev.almadia.v1.DescribeMirrorRequest;
import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.MirrorCompleteness;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGroup;
import dev.almadia.v1.MirrorTopic;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** One call of DescribeMirror. It shows only what the caller may see. Timer thread only. */
record MirrorDescription(
    MirrorContext context, MirrorSync sync, DescribeMirrorRequest request, Visibility visible) {
  CompletableFuture<DescribeMirrorResponse> start() {
    return (request.getFresh()
            ? sync.freshRound()
            : CompletableFuture.completedFuture(Decision.Ok.OK))
        .thenCompose(ok -> context.reports(sync.mirror()))
        .thenApply(this::answer);
  }

  private DescribeMirrorResponse answer(MirrorReports reports) {
    SortedMap<String, MirrorTopic> all = new TreeMap<>();
    sync.skipped().forEach(topic -> all.put(topic.getTopic(), topic));
    for (TopicImage topic : sync.topics()) {
      MirrorTopic.Builder status =
          sync.statusOf(topic, reports, topic.isMirrored() && visible.seesGroup(""));
      all.put(topic.name(), (request.getPartitions() ? status : status.clearPartitions()).build());
    }
    all.keySet().removeIf(topic -> !visible.seesTopic(topic));
    for (String topic : request.getTopicsList()) {
      if (!all.containsKey(topic)) {
        throw new BrokerException(MirrorSpecs.noSuchTopic(sync.mirror(), topic));
      }
    }
    Set<String> names = Set.copyOf(request.getTopicsList());
    if (!names.isEmpty()) {
      all.keySet().retainAll(names);
    }
    MirrorCompleteness judged = sync.latest().of(names, Completeness.Standard.RECENT);
    List<MirrorGap> gaps = gapsOf(judged, visible);
    List<MirrorGroup> groups = groupsOf(all.keySet());
    var response =
        DescribeMirrorResponse.newBuilder()
            .setMirror(sync.mirror())
            .addAllTopics(all.values())
            .addAllNotes(visible.seesAllTopics() ? sync.failures() : Set.of())
            .addAllGroups(MirrorGaps.bounded(groups));
    List<MirrorGap> shown = MirrorGaps.bounded(gaps);
    response
        .getCompletenessBuilder()
        .setComplete(judged.getComplete())
        .addAllGaps(shown)
        .setOmitted(gaps.size() - shown.size() + groups.size() - response.getGroupsCount());
    return response.build();
  }

  /** A gap of the whole mirror may name any topic, so it needs the right to see them all. */
  static List<MirrorGap> gapsOf(MirrorCompleteness judged, Visibility visible) {
    return MirrorGaps.visible(
        judged.getGapsList(),
        gap ->
            visible.seesTopic(gap.getTopic())
                && (gap.getGroup().isEmpty() || visible.seesGroup(gap.getGroup())));
  }

  private List<MirrorGroup> groupsOf(Set<String> topics) {
    return sync.groups().stream()
        .filter(group -> visible.seesGroup(group.getGroup()))
        .filter(group -> group.getTopicsList().stream().anyMatch(topics::contains))
        .sorted(Comparator.comparing(MirrorGroup::getGroup))
        .map(this::withoutHiddenTopics)
        .toList();
  }

  /** The reason may name any of the group's topics. */
  private MirrorGroup withoutHiddenTopics(MirrorGroup group) {
    List<String> seen = group.getTopicsList().stream().filter(visible::seesTopic).toList();
    return seen.size() == group.getTopicsCount()
        ? group
        : group.toBuilder()
            .clearTopics()
            .addAllTopics(seen)
            .setReason("it also reads topics that you may not describe")
            .build();
  }
}
