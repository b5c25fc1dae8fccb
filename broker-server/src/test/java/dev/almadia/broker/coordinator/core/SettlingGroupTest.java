// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static dev.almadia.broker.coordinator.core.ToyCoordinator.GROUP;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.command;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.reader;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.MemberAway;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.RemoveGroupMember;
import dev.almadia.internal.v1.WatchMemberResponse;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Members come, go, hang and read other topics; topics come and go; commands are lost, and leaders
 * change, some with old metadata. Whatever happened: when it is over, each partition that somebody
 * reads has a member, evenly, and the keeper has nothing more to do.
 */
class SettlingGroupTest {
  private static final int ROUNDS = 40;
  private static final int EVENTS = 12;
  private static final long STEP_MS = 250;
  private static final String[][] SUBSCRIPTIONS = {{"t1"}, {"t1", "t2"}, {"t2", "t3", "t4"}};

  private final ToyCoordinator toy = new ToyCoordinator();
  private GroupReconciler keeper = new GroupReconciler();

  /** Epochs of the members whose sessions live. */
  private final Map<String, Long> sessions = new LinkedHashMap<>();

  private final List<MetadataImage> images = new ArrayList<>(List.of(Images.brokers(3)));
  private Random random = new Random(0);
  private long nowMs;
  private boolean isCalm;

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5, 6, 7, 8, 9, 10})
  @Tag("integration")
  void settlesWithEachPartitionOwned(int seed) {
    random = new Random(seed);
    for (int round = 0; round < ROUNDS; round++) {
      isCalm = false;
      for (int i = random.nextInt(EVENTS); i >= 0; i--) {
        happens(random.nextInt(12));
        pass(random.nextInt(10));
      }
      isCalm = true;
      pass((int) (60_000 / STEP_MS));
      checkSettled();
    }
  }

  @Test
  void settlesWithEachPartitionOwnedForOneSeed() {
    settlesWithEachPartitionOwned(1);
  }

  private void happens(int what) {
    String member = "m" + random.nextInt(6);
    String topic = "t" + (1 + random.nextInt(4));
    MetadataImage image = images.get(images.size() - 1);
    switch (what) {
      case 0, 1, 2, 3 -> join(member);
      case 4 -> leave(member);
      case 5 -> sessions.remove(member); // its broker died
      case 6 -> breakOff(member);
      case 7 -> keeper = new GroupReconciler();
      case 8, 9, 10 -> {
        if (image.topic(topic) == null) {
          images.add(Images.with(image, topic, 1 + random.nextInt(9), 3));
        }
      }
      default -> {
        if (image.topic(topic) != null) {
          DeleteTopic delete = DeleteTopic.newBuilder().setTopic(topic).build();
          images.add(
              Images.apply(image, MetadataCommand.newBuilder().setDeleteTopic(delete).build()));
        }
      }
    }
  }

  private void join(String member) {
    int choice = random.nextInt(SUBSCRIPTIONS.length + 1);
    JoinGroup.Builder join =
        choice == SUBSCRIPTIONS.length
            ? reader(member).setTopicGlob("t*")
            : reader(member, SUBSCRIPTIONS[choice]);
    join.setResumeWindowMs(random.nextInt(3) * 2_000).setRevokeTimeoutMs(random.nextInt(5_000));
    sessions.put(member, toy.apply(command().setJoin(join).build()).getMemberEpoch());
  }

  private void leave(String member) {
    sessions.remove(member);
    toy.apply(
        command()
            .setRemove(RemoveGroupMember.newBuilder().setMemberId(member).setCause("left"))
            .build());
  }

  private void breakOff(String member) {
    Long epoch = sessions.remove(member);
    if (epoch != null) {
      toy.apply(
          command()
              .setAway(MemberAway.newBuilder().setMemberId(member).setMemberEpoch(epoch))
              .build());
    }
  }

  /** Lets time pass, in which members watch and the keeper looks. */
  private void pass(int steps) {
    for (int i = 0; i < steps; i++) {
      nowMs += STEP_MS;
      List.copyOf(sessions.keySet()).forEach(this::watch);
      toy.changes.forEach(keeper::groupChanged);
      toy.changes.clear();
      int behind = isCalm ? 0 : random.nextInt(Math.min(3, images.size()));
      MetadataImage image = images.get(images.size() - 1 - behind);
      for (GroupCommand command :
          keeper.turn(toy.machine, image, new GroupReconciler.Now(nowMs, nowMs))) {
        if (isCalm || random.nextInt(4) > 0) {
          toy.apply(command);
        }
      }
    }
  }

  /** A session: renews, and lets go what it is asked for; while it hangs it does neither. */
  private void watch(String member) {
    if (!isCalm && random.nextInt(3) == 0) {
      return;
    }
    long epoch = sessions.get(member);
    WatchMemberResponse view = toy.machine.memberView(GROUP, member, epoch);
    if (view.hasFailure()) {
      sessions.remove(member);
      return;
    }
    keeper.renewLease(GROUP, member, epoch, nowMs);
    for (MemberPartition partition : view.getPartitionsList()) {
      if (partition.getRevoking() && random.nextInt(4) == 0) {
        toy.release(member, partition.getPartitionSessionId());
      }
    }
  }

  private void checkSettled() {
    if (toy.machine.group(GROUP) == null) {
      return;
    }
    assertThat(toy.record().getBalancing()).isFalse();
    assertThat(toy.record().getMembersList())
        .extracting(member -> member.getJoin().getMemberId())
        .containsExactlyInAnyOrderElementsOf(sessions.keySet());
    assertThat(keeper.turn(toy.machine, images.get(images.size() - 1), now())).isEmpty();
    Map<String, String> owners = new TreeMap<>();
    for (PartitionRecord partition : toy.record().getPartitionsList()) {
      owners.put(
          partition.getSource().getTopicId() + "/" + partition.getSource().getPartition(),
          partition.getMemberId());
    }
    Map<String, Integer> counts = new HashMap<>();
    int wanted = 0;
    for (TopicImage topic : images.get(images.size() - 1).topics().values()) {
      List<String> readers = readersOf(topic.name());
      for (int number = 0; number < topic.partitions().size() && !readers.isEmpty(); number++) {
        wanted++;
        String owner = owners.get(topic.topicId() + "/" + number);
        assertThat(readers).contains(owner);
        counts.merge(owner, 1, Integer::sum);
      }
    }
    assertThat(owners).hasSize(wanted);
    checkEven(counts);
  }

  private GroupReconciler.Now now() {
    return new GroupReconciler.Now(nowMs, nowMs);
  }

  private List<String> readersOf(String topic) {
    return toy.record().getMembersList().stream()
        .map(member -> member.getJoin())
        .filter(join -> !join.getTopicGlob().isEmpty() || join.getTopicsList().contains(topic))
        .map(JoinGroup::getMemberId)
        .toList();
  }

  private void checkEven(Map<String, Integer> counts) {
    for (String[] topics : SUBSCRIPTIONS) {
      int[] same =
          toy.record().getMembersList().stream()
              .map(member -> member.getJoin())
              .filter(join -> join.getTopicsList().equals(Arrays.asList(topics)))
              .mapToInt(join -> counts.getOrDefault(join.getMemberId(), 0))
              .sorted()
              .toArray();
      assertThat(same.length == 0 ? 0 : same[same.length - 1] - same[0]).isLessThanOrEqualTo(1);
    }
  }
}
