// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.ConsumerConfigs;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.AssignPartitions;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.TopicTargets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Computes a group's assignment from its members, their current partitions and the existing topics.
 * A member that is away keeps its partitions and gets no new ones.
 */
final class AssignmentPlan {
  private final ConsumerGroup group;
  private final MetadataImage image;
  private final List<MemberRecord> members;
  private final Map<String, Integer> memberIndexes = new HashMap<>();

  /** Indexes of the members, one list per distinct subscription. */
  private final List<List<Integer>> membersBySubscription = new ArrayList<>();

  /** Topics that somebody reads, by id. */
  private final Map<Long, ReadTopic> topics = new TreeMap<>();

  private int leftOut;

  /**
   * A topic that is read.
   *
   * @param subscriptions numbers of those that it is in, ascending
   * @param targets for each partition the place of the member that is to have it
   */
  // The array is filled in step by step, and never leaves this class.
  @SuppressWarnings("ArrayRecordComponent")
  private record ReadTopic(TopicImage topic, List<Integer> subscriptions, int[] targets) {}

  /** All partitions of a pool have the same subscribers and the same zone. */
  private record PoolKey(List<Integer> subscriptions, String zone) {}

  /** A partition that may be given to anybody who reads it. */
  private record Open(ReadTopic topic, int number, int holder) {}

  private AssignmentPlan(ConsumerGroup group, MetadataImage image) {
    this.group = group;
    this.image = image;
    members = List.copyOf(group.nativeProtocol().members());
  }

  static AssignmentPlan of(ConsumerGroup group, MetadataImage image) {
    AssignmentPlan plan = new AssignmentPlan(group, image);
    plan.findReaders();
    if (ConsumerConfigs.assignorOf(plan.members).equals(ConsumerConfigs.RANGE)) {
      plan.chooseRanges();
    } else {
      plan.chooseMembers();
    }
    return plan;
  }

  /** The number of subscribed partitions beyond the group's limit. */
  int leftOut() {
    return leftOut;
  }

  /** Returns the assignment that the group should have; null if it has that one already. */
  @Nullable AssignPartitions change() {
    return isChanged() ? command() : null;
  }

  private void findReaders() {
    Map<Subscription, List<Integer>> readers = new LinkedHashMap<>();
    for (int position = 0; position < members.size(); position++) {
      MemberRecord member = members.get(position);
      memberIndexes.put(member.getJoin().getMemberId(), position);
      List<Integer> those =
          readers.computeIfAbsent(Subscription.of(member.getJoin()), _ -> new ArrayList<>());
      those.add(position);
    }
    readers.forEach((subscription, those) -> {
      int number = membersBySubscription.size();
      membersBySubscription.add(those);
      subscription.among(image).forEach(topic -> addTopic(topic, number));
    });
    keepWithinLimit();
  }

  private void addTopic(TopicImage topic, int subscription) {
    if (topic.awaitsOffsets()) {
      return;
    }
    topics
        .computeIfAbsent(
            topic.topicId(),
            _ -> new ReadTopic(topic, new ArrayList<>(), new int[topic.partitions().size()]))
        .subscriptions()
        .add(subscription);
  }

  private void keepWithinLimit() {
    var allowance = PartitionAllowance.of(topics.values().stream().map(ReadTopic::topic).toList());
    leftOut = allowance.leftOut();
    topics.keySet().retainAll(allowance.counts().keySet());
    topics.replaceAll((id, read) ->
        new ReadTopic(
            read.topic(), read.subscriptions(), new int[allowance.counts().getOrDefault(id, 0)]));
  }

  /**
   * Kafka's assignor "range". Topics with the same readers and partition counts are divided alike,
   * so a member can join them. A static member that is away keeps its place.
   */
  private void chooseRanges() {
    for (ReadTopic read : topics.values()) {
      List<Integer> readers =
          read.subscriptions().stream()
              .flatMap(number -> membersBySubscription.get(number).stream())
              .sorted()
              .toList();
      int next = 0;
      for (int place = 0; place < readers.size(); place++) {
        int share =
            read.targets().length / readers.size()
                + (place < read.targets().length % readers.size() ? 1 : 0);
        Arrays.fill(read.targets(), next, next + share, readers.get(place));
        next += share;
      }
    }
  }

  private void chooseMembers() {
    TreeSet<String> zones = new TreeSet<>();
    members.stream().filter(its -> !its.getAway()).forEach(its -> zones.add(zoneOf(its)));
    Map<PoolKey, List<Open>> pools = new LinkedHashMap<>();
    for (ReadTopic read : topics.values()) {
      for (int number = 0; number < read.targets().length; number++) {
        int holder = holderOf(read.topic().topicId(), number);
        read.targets()[number] = holder;
        if (!isAway(holder)) {
          String zone = zoneOf(read.topic().partitions().get(number));
          pools
              .computeIfAbsent(
                  new PoolKey(read.subscriptions(), zones.contains(zone) ? zone : ""),
                  _ -> new ArrayList<>())
              .add(new Open(read, number, holder));
        }
      }
    }
    List<Assignor.Pool> inputs = new ArrayList<>(pools.size());
    pools.forEach((key, open) -> inputs.add(poolOf(key, open)));
    int at = 0;
    List<int[]> chosen = Assignor.assign(members.size(), inputs);
    for (List<Open> open : pools.values()) {
      int[] those = chosen.get(at++);
      for (int i = 0; i < those.length; i++) {
        open.get(i).topic().targets()[open.get(i).number()] = those[i];
      }
    }
  }

  private Assignor.Pool poolOf(PoolKey key, List<Open> open) {
    TreeSet<Integer> readers = new TreeSet<>();
    key.subscriptions().forEach(number -> readers.addAll(membersBySubscription.get(number)));
    readers.removeIf(this::isAway);
    return new Assignor.Pool(
        List.copyOf(readers),
        readers.stream()
            .filter(position -> zoneOf(members.get(position)).equals(key.zone()))
            .toList(),
        open.stream().map(Open::holder).toList(),
        open.stream().map(one -> one.topic().topic().topicId()).toList());
  }

  private static String zoneOf(MemberRecord member) {
    return member.getJoin().getZone();
  }

  private String zoneOf(PartitionImage partition) {
    BrokerImage leader = image.brokers().get(partition.preferredLeader());
    return leader == null ? "" : leader.zone();
  }

  /** The member that keeps a partition if balance allows: its next owner, else its current one. */
  private int holderOf(long topicId, int number) {
    PartitionRecord partition = group.nativeProtocol().owner(new PartitionKey(topicId, number));
    if (partition == null) {
      return Assignor.NOBODY;
    }
    int next = memberIndexes.getOrDefault(partition.getNextMemberId(), Assignor.NOBODY);
    return next != Assignor.NOBODY && !isAway(next)
        ? next
        : memberIndexes.getOrDefault(partition.getMemberId(), Assignor.NOBODY);
  }

  private boolean isAway(int position) {
    return position != Assignor.NOBODY && members.get(position).getAway();
  }

  private boolean isChanged() {
    int wantedCount = 0;
    for (ReadTopic read : topics.values()) {
      for (int number = 0; number < read.targets().length; number++) {
        int target = read.targets()[number];
        PartitionRecord partition =
            group.nativeProtocol().owner(new PartitionKey(read.topic().topicId(), number));
        String present = partition == null ? "" : partition.getNextMemberId();
        if (!present.equals(target == Assignor.NOBODY ? "" : idOf(target))) {
          return true;
        }
        wantedCount += target == Assignor.NOBODY ? 0 : 1;
      }
    }
    Collection<PartitionRecord> all = group.nativeProtocol().owners();
    return wantedCount != all.stream().filter(its -> !its.getNextMemberId().isEmpty()).count();
  }

  private String idOf(int position) {
    return members.get(position).getJoin().getMemberId();
  }

  private AssignPartitions command() {
    AssignPartitions.Builder assignment =
        AssignPartitions.newBuilder()
            .setMembersRevision(group.nativeProtocol().membersRevision())
            .setMetadataRevision(image.revision())
            .addAllMemberIds(members.stream().map(its -> its.getJoin().getMemberId()).toList());
    for (ReadTopic read : topics.values()) {
      TopicTargets.Builder topic =
          TopicTargets.newBuilder()
              .setTopicId(read.topic().topicId())
              .setTopic(read.topic().name());
      for (int target : read.targets()) {
        topic.addMembers(target + 1);
      }
      assignment.addTopics(topic);
    }
    return assignment.build();
  }
}
