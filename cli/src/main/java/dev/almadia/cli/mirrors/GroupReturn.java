// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.common.Errors;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.GroupAdmin;
import dev.almadia.kafka.mirror.KafkaTarget;
import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.MirrorGroup;
import dev.almadia.v1.MirrorGroupState;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.TopicPartition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The way of one consumer group or share group back to Kafka. Kafka does not tell when an offset
 * was committed, so it only moves forward there.
 *
 * @param topics all that it reads here
 * @param offsets those that may return
 */
record GroupReturn(
    String name,
    boolean isShared,
    boolean runs,
    List<String> topics,
    List<GroupPartition> offsets) {
  /** The groups that read these topics. */
  static List<GroupReturn> of(
      AlmadiaClient client, DescribeMirrorResponse described, Consumer<String> say)
      throws IOException {
    Set<String> topics =
        described.getTopicsList().stream()
            .filter(GroupReturn::isCopy)
            .map(MirrorTopic::getTopic)
            .collect(Collectors.toSet());
    GroupAdmin groups = client.admin().groups();
    List<GroupReturn> all = new ArrayList<>();
    topics.stream()
        .flatMap(topic -> groups.reading(topic).stream())
        .map(GroupSummary::getGroup)
        .distinct()
        .sorted()
        .forEach(name -> all.add(ofConsumers(groups.get(name, false), topics)));
    for (QueueGroup queue : client.admin().queues().list("", false)) {
      Set<String> own = returningTopics(queue, described, say);
      if (!own.isEmpty()) {
        all.add(ofQueues(client.admin().queues().get(queue.getGroup()), own));
      }
    }
    all.removeIf(group -> group.offsets.isEmpty());
    return all;
  }

  /**
   * The topics in which a queue group's position returns. One that the mirror does not copy may
   * have started at the end here, so its position says nothing about Kafka's backlog.
   */
  static Set<String> returningTopics(
      QueueGroup group, DescribeMirrorResponse described, Consumer<String> say) {
    List<String> names = group.getQueuesList().stream().map(QueueInfo::getTopic).toList();
    List<MirrorTopic> read =
        described.getTopicsList().stream()
            .filter(topic -> isCopy(topic) && names.contains(topic.getTopic()))
            .toList();
    MirrorGroupState state =
        described.getGroupsList().stream()
            .filter(one -> one.getQueue() && one.getGroup().equals(group.getGroup()))
            .map(MirrorGroup::getState)
            .findFirst()
            .orElse(MirrorGroupState.MIRROR_GROUP_STATE_UNSPECIFIED);
    boolean isCopied =
        described.getMirror().getWhole() && state != MirrorGroupState.MIRROR_GROUP_STATE_NOT_COPIED;
    if (!isCopied && !read.isEmpty()) {
      say.accept(
          "queue group '"
              + Errors.oneLine(group.getGroup())
              + "' does not return: the mirror does not copy it, so its position here could skip jobs on Kafka; to move it yourself, use kafka-share-groups.sh --reset-offsets");
      return Set.of();
    }
    return read.stream()
        .filter(topic ->
            state == MirrorGroupState.MIRROR_GROUP_STATE_MOVED || MirrorView.isPromoted(topic))
        .map(MirrorTopic::getTopic)
        .collect(Collectors.toSet());
  }

  static boolean isCopy(MirrorTopic topic) {
    return topic.getState() != MirrorTopicState.MIRROR_TOPIC_STATE_SKIPPED;
  }

  /** A group without a commit here has nothing to return. */
  private static GroupReturn ofConsumers(Group group, Set<String> topics) {
    List<GroupPartition> all =
        group.getPartitionsList().stream().filter(GroupPartition::hasCommittedOffset).toList();
    List<GroupPartition> named =
        all.stream().filter(one -> topics.contains(one.getSource().getTopic())).toList();
    return new GroupReturn(
        group.getGroup(),
        false,
        group.getMembersCount() > 0,
        all.stream().map(one -> one.getSource().getTopic()).toList(),
        named.stream().allMatch(GroupPartition::getCopied) ? List.of() : named);
  }

  private static GroupReturn ofQueues(QueueGroup group, Set<String> topics) throws IOException {
    List<GroupPartition> starts = new ArrayList<>();
    for (QueueInfo queue :
        group.getQueuesList().stream().filter(one -> topics.contains(one.getTopic())).toList()) {
      for (QueuePartition one : queue.getPartitionsList()) {
        if (one.hasFailure()) {
          throw new IOException(one.getFailure().getMessage());
        }
        starts.add(
            GroupPartition.newBuilder()
                .setSource(
                    TopicPartition.newBuilder()
                        .setTopic(queue.getTopic())
                        .setPartition(one.getPartition()))
                .setCommittedOffset(one.getOldestOffset())
                .build());
      }
    }
    return new GroupReturn(
        group.getGroup(),
        true,
        group.getQueuesList().stream().anyMatch(queue -> queue.getStats().getLeased() > 0),
        group.getQueuesList().stream().map(QueueInfo::getTopic).toList(),
        starts);
  }

  /**
   * Sets the offsets that are further here, and returns whether there were any.
   *
   * @param behind the promoted topics that do not return. A group's offsets belong together
   */
  boolean maybeCopy(KafkaTarget kafka, Set<String> behind, boolean dryRun, Consumer<String> say)
      throws IOException {
    String subject = "group '" + Errors.oneLine(name) + "' ";
    String kept = subject + "keeps its offsets on Kafka: it ";
    Optional<String> other = topics.stream().filter(behind::contains).findFirst();
    if (other.isPresent()) {
      say.accept(kept + "also reads " + other.get() + ", which is not named");
      return false;
    }
    if (isShared && !kafka.shareGroups().contains(name)) {
      say.accept(subject + "stays here: Kafka has no share group of that name");
      return false;
    }
    List<Long> there = kafka.positions(name, isShared, offsets);
    List<GroupPartition> further = new ArrayList<>();
    for (int i = 0; i < offsets.size(); i++) {
      GroupPartition one = offsets.get(i);
      if (one.getCopied() && there.get(i) >= 0) {
        continue; // A copy may be stale, so it only replaces an offset that has expired.
      }
      if (one.getCommittedOffset() > there.get(i)) {
        further.add(one);
      } else if (one.getCommittedOffset() < there.get(i)) {
        say.accept(
            subject
                + "keeps offset "
                + there.get(i)
                + " of "
                + one.getSource().getTopic()
                + "/"
                + one.getSource().getPartition()
                + " on Kafka: it is only at "
                + one.getCommittedOffset()
                + " here");
      }
    }
    if (runs) {
      say.accept("warning: " + subject + "still runs here; stop it, and repeat this command");
    }
    if (!further.isEmpty() && !dryRun && !kafka.commit(name, isShared, further)) {
      say.accept(kept + "has members there");
      return false;
    }
    return !further.isEmpty();
  }
}
