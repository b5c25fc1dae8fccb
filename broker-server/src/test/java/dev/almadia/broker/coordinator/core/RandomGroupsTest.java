// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static dev.almadia.broker.coordinator.core.ToyCoordinator.GROUP;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.ORDERS;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.command;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.offset;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.reader;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.DropGroup;
import dev.almadia.internal.v1.ForgetTopics;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.MemberAway;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.PauseDeliveries;
import dev.almadia.internal.v1.ReleasePartitions;
import dev.almadia.internal.v1.RemoveGroupMember;
import dev.almadia.internal.v1.ResetGroupOffsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random commands, late and senseless ones among them, on a coordinator and on a replica that is
 * restored from a checkpoint now and then. What must hold after each of them is said here in other
 * words than in the machine: by what members were told.
 */
class RandomGroupsTest {
  private static final int COMMANDS = 6_000;
  private static final int PARTITIONS = 4;
  private static final List<String> MEMBERS = List.of("a", "b", "c");

  private final ToyCoordinator toy = new ToyCoordinator();
  private ToyCoordinator replica = new ToyCoordinator();

  /** By session id: who was told that it has which partition, as "member/epoch/partition". */
  private final Map<Long, String> holders = new HashMap<>();

  private final Set<Long> ended = new HashSet<>();
  private final Map<Integer, Long> committed = new HashMap<>();
  private final Map<String, Long> epochs = new HashMap<>();
  private Random random = new Random(0);
  private int accepted;

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5, 6, 7, 8})
  @Tag("integration")
  void eachPartitionHasOneOwnerAndOnlyThatOneCommits(int seed) throws Exception {
    random = new Random(seed);
    for (int i = 0; i < COMMANDS; i++) {
      toy.timeMs++;
      GroupCommand command = anyCommand().toBuilder().setTimeMs(toy.timeMs).build();
      boolean mayGoBack = !command.hasCommit();
      GroupResult result = toy.apply(command);
      if (command.hasJoin()) {
        epochs.put(command.getJoin().getMemberId(), result.getMemberEpoch());
      } else if (command.hasCommit()) {
        checkCommit(command.getCommit(), result);
      }
      lookAround(mayGoBack);
      replicate(command, result);
    }
    assertThat(accepted).isGreaterThan(COMMANDS / 50);
  }

  @Test
  void eachPartitionHasOneOwnerAndOnlyThatOneCommitsForOneSeed() throws Exception {
    eachPartitionHasOneOwnerAndOnlyThatOneCommits(1);
  }

  private GroupCommand anyCommand() {
    String member = MEMBERS.get(random.nextInt(MEMBERS.size()));
    GroupCommand.Builder command = command();
    return switch (random.nextInt(32)) {
      case 0, 1, 2 -> command.setJoin(reader(member, "orders")).build();
      case 3 ->
          command
              .setAway(MemberAway.newBuilder().setMemberId(member).setMemberEpoch(epochOf(member)))
              .build();
      case 4 ->
          command
              .setRemove(
                  RemoveGroupMember.newBuilder()
                      .setMemberId(member)
                      .setMemberEpoch(random.nextBoolean() ? 0 : epochOf(member))
                      .setCause("left"))
              .build();
      case 5, 6, 7, 8, 9, 10 -> assignment();
      case 11, 12, 13, 14 -> command.setRelease(release(member)).build();
      case 15 ->
          command
              .setReset(
                  ResetGroupOffsets.newBuilder()
                      .addOffsets(offset(random.nextInt(PARTITIONS), 0, random.nextInt(50))))
              .build();
      case 16 ->
          command.setPause(PauseDeliveries.newBuilder().setUntilMs(random.nextInt(3))).build();
      case 17 -> command.setDrop(DropGroup.getDefaultInstance()).build();
      case 18 ->
          random.nextInt(10) > 0
              ? command.build()
              : command.setForgetTopics(ForgetTopics.newBuilder().addTopicIds(ORDERS)).build();
      default -> command.setCommit(commit(member)).build();
    };
  }

  private long epochOf(String member) {
    return Math.max(0, epochs.getOrDefault(member, 0L) - (random.nextInt(8) == 0 ? 1 : 0));
  }

  private GroupCommand assignment() {
    GroupRecord group = toy.machine.group(GROUP);
    if (group == null || group.getMembersCount() == 0) {
      return command().build();
    }
    ToyCoordinator.Assignment assignment = new ToyCoordinator.Assignment(group);
    for (int i = random.nextInt(PARTITIONS + 1); i > 0; i--) {
      assignment.add(random.nextInt(group.getMembersCount() + 1));
    }
    return assignment.command(random.nextInt(10) == 0 ? 1 : 0);
  }

  private ReleasePartitions release(String member) {
    ReleasePartitions.Builder release = ReleasePartitions.newBuilder().setMemberId(member);
    GroupRecord group = toy.machine.group(GROUP);
    if (group != null) {
      group.getPartitionsList().stream()
          .filter(partition -> random.nextBoolean())
          .forEach(partition -> release.addPartitionSessionIds(partition.getPartitionSessionId()));
    }
    return release.build();
  }

  /** Now and then with an id of a session that is over, or of another partition. */
  private CommitGroupOffsets commit(String member) {
    if (random.nextInt(8) == 0) {
      return CommitGroupOffsets.newBuilder()
          .addOffsets(offset(random.nextInt(PARTITIONS), 0, random.nextInt(100)))
          .build();
    }
    int partition = random.nextInt(PARTITIONS);
    GroupRecord group = toy.machine.group(GROUP);
    long sessionId = group == null ? 1 : toy.sessionOf(partition);
    long late = random.nextInt(4) == 0 ? random.nextInt(3) : 0;
    return CommitGroupOffsets.newBuilder()
        .setMemberId(member)
        .setMemberEpoch(epochOf(member))
        .addOffsets(offset(partition, Math.max(0, sessionId - late), random.nextInt(100)))
        .build();
  }

  private void checkCommit(CommitGroupOffsets commit, GroupResult result) {
    OffsetToCommit offset = commit.getOffsets(0);
    int partition = offset.getSource().getPartition();
    boolean isAccepted = !result.hasFailure() && !result.getOffsets(0).hasFailure();
    String holder = holders.get(offset.getPartitionSessionId());
    boolean isOwners =
        (commit.getMemberId() + "/" + commit.getMemberEpoch() + "/" + partition).equals(holder);
    boolean isOwned = holders.values().stream().anyMatch(its -> its.endsWith("/" + partition));
    assertThat(isAccepted)
        .as("%s %s", commit, holders)
        .isEqualTo(commit.getMemberId().isEmpty() ? !isOwned : isOwners);
    if (isAccepted) {
      accepted++;
      assertThat(result.getOffsets(0).getCommittedOffset())
          .isEqualTo(Math.max(committed.getOrDefault(partition, 0L), offset.getOffset()));
    }
  }

  /** Asks each member for what it has, as their brokers do. */
  private void lookAround(boolean mayGoBack) {
    Map<Long, String> now = new HashMap<>();
    Set<Integer> owned = new HashSet<>();
    GroupRecord group = toy.machine.group(GROUP);
    if (group != null) {
      group
          .getMembersList()
          .forEach(member -> {
            String id = member.getJoin().getMemberId();
            for (MemberPartition its : has(id)) {
              int partition = its.getSource().getPartition();
              assertThat(owned.add(partition)).as("%s has two owners", partition).isTrue();
              now.put(
                  its.getPartitionSessionId(),
                  id + "/" + member.getMemberEpoch() + "/" + partition);
            }
          });
    }
    holders.keySet().stream().filter(id -> !now.containsKey(id)).forEach(ended::add);
    assertThat(now.keySet()).as("no session begins again").noneMatch(ended::contains);
    holders.clear();
    holders.putAll(now);
    Map<Integer, Long> before = Map.copyOf(committed);
    committed.clear();
    if (group != null) {
      for (PartitionRecord partition : group.getPartitionsList()) {
        if (partition.hasCommittedOffset()) {
          committed.put(partition.getSource().getPartition(), partition.getCommittedOffset());
        }
      }
    }
    if (!mayGoBack) {
      before.forEach((partition, offset) ->
          assertThat(committed.get(partition)).isGreaterThanOrEqualTo(offset));
    }
  }

  /** What a member has, though it may be away. */
  private List<MemberPartition> has(String member) {
    return toy.record().getPartitionsList().stream()
        .filter(partition -> partition.getMemberId().equals(member))
        .map(partition ->
            MemberPartition.newBuilder()
                .setSource(partition.getSource())
                .setPartitionSessionId(partition.getPartitionSessionId())
                .build())
        .toList();
  }

  private void replicate(GroupCommand command, GroupResult result) {
    replica.timeMs = toy.timeMs;
    assertThat(replica.apply(command)).isEqualTo(result);
    assertThat(replica.machine.groupBytes()).isEqualTo(toy.machine.groupBytes());
    if (random.nextInt(50) == 0) {
      byte[] checkpoint = toy.machine.checkpoint();
      // The last session id belongs to no group.
      assertThat(toy.machine.groupBytes() + Long.BYTES).isGreaterThanOrEqualTo(checkpoint.length);
      assertThat(replica.machine.checkpoint()).isEqualTo(checkpoint);
      assertThat(replica.machine.canRestore(checkpoint)).isTrue();
      replica = replica.restart(checkpoint);
    }
  }
}
