// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupState;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What Kafka clients add to a coordinator must leave its checkpoint small enough for a message. */
@Tag("integration")
class CoordinatorBytesTest {
  /** Each of these characters takes three bytes. */
  private static final String LONGEST_NOTE = "€".repeat(4_096);

  private final ToyCoordinator toy = new ToyCoordinator();

  @Test
  void offsetsAndMembersTogetherStayWithinTheBudget() {
    fillWithOffsets(toy);
    assertThat(toy.machine.checkpoint().length)
        .isBetween(9 << 20, (int) FrozenLimits.KAFKA_COMMIT_BYTES_MAX);

    assertThat(IntStream.range(0, 8).mapToObj(i -> apply(toy, "g" + i, store(1, 1_000_000, "a"))))
        .startsWith(GroupCode.NONE, GroupCode.NONE, GroupCode.COORDINATOR_NOT_AVAILABLE);
    assertThat(toy.machine.checkpoint().length).isLessThan((int) FrozenLimits.KAFKA_JOIN_BYTES_MAX);
  }

  @Test
  void aFullCoordinatorRefusesNewGroupsOffsetsAndLongerMetadata() {
    apply(toy, "old", commit(offset(0, 1, "note")));
    fillWithOffsets(toy);
    byte[] before = toy.machine.checkpoint();

    assertThat(
            List.of(
                apply(toy, "new", commit(offset(0, 1, ""))),
                apply(toy, "old", commit(offset(0, 2, "note"), offset(1, 1, ""))),
                apply(toy, "old", commit(offset(0, 2, "note".repeat(20))))))
        .containsOnly(GroupCode.INVALID_COMMIT_OFFSET_SIZE);
    assertThat(toy.machine.checkpoint()).isEqualTo(before);
  }

  @Test
  void commitsThatAddNothingPassBeyondTheBudget() {
    apply(toy, "old", commit(offset(0, 1, "note"), offset(1, 1, "")));
    overfill();
    var highest = offset(0, Long.MAX_VALUE, "more").toBuilder().setLeaderEpoch(Integer.MAX_VALUE);

    assertThat(
            List.of(
                apply(toy, "old", commit(highest.build())),
                apply(toy, "old", commit(offset(1, -1, ""), offset(2, 1, ""))),
                apply(toy, "old", commit(offset(0, 1, ""), offset(9, -1, "")))))
        .containsOnly(GroupCode.NONE);
  }

  @Test
  void aGroupRebalancesAndLosesMembersBeyondTheBudget() {
    String longId = "b".repeat(200);
    apply(toy, "old", store(127, 10, "a", longId));
    overfill();

    assertThat(
            List.of(
                apply(toy, "old", store(128, 10, longId, "a")),
                apply(toy, "old", store(129, 10, longId)),
                apply(toy, "old", store(130, 0))))
        .containsOnly(GroupCode.NONE);
  }

  @Test
  void deletionsMakeRoom() {
    apply(toy, "one", commit(offset(0, 1, LONGEST_NOTE)));
    apply(toy, "two", commit(offset(0, 1, LONGEST_NOTE)));
    fillWithOffsets(toy);
    var large = commit(offset(0, 1, LONGEST_NOTE), offset(1, 1, "x".repeat(4_096)));

    apply(toy, "one", KafkaGroupChange.newBuilder().setDeleteOffsets(offsets(offset(0, 0, ""))));
    assertThat(apply(toy, "new", large)).isEqualTo(GroupCode.INVALID_COMMIT_OFFSET_SIZE);
    apply(toy, "two", KafkaGroupChange.newBuilder().setDeleteGroup(true));
    assertThat(apply(toy, "new", large)).isEqualTo(GroupCode.NONE);
  }

  @Test
  void aRepeatedPartitionFreesItsBytesOnlyOnce() {
    apply(toy, "old", commit(offset(0, 1, LONGEST_NOTE)));
    fillWithOffsets(toy);
    KafkaOffset deletion = offset(0, -1, "");

    assertThat(
            apply(
                toy,
                "old",
                commit(deletion, deletion, offset(1, 1, LONGEST_NOTE), offset(2, 1, LONGEST_NOTE))))
        .isEqualTo(GroupCode.INVALID_COMMIT_OFFSET_SIZE);
  }

  @Test
  void aGroupWithAllItsOffsetsCanStillDeleteAndReplaceThem() {
    int last = FrozenLimits.PARTITIONS_OF_GROUP_MAX - 1;
    apply(toy, "wide", commitFirst(last + 1, ""));

    assertThat(apply(toy, "wide", commit(offset(last + 1, 1, ""))))
        .isEqualTo(GroupCode.INVALID_COMMIT_OFFSET_SIZE);
    assertThat(apply(toy, "wide", commit(offset(last, 2, ""), offset(last + 1, -1, ""))))
        .isEqualTo(GroupCode.NONE);
  }

  @Test
  void oneCoordinatorHoldsThousandsOfOrdinaryGroups() {
    for (int i = 0; i < 3_000; i++) {
      assertThat(apply(toy, "group-" + i, commitFirst(30, "AgAAAYzQ1x2k")))
          .isEqualTo(GroupCode.NONE);
      assertThat(apply(toy, "group-" + i, store(1, 200, "a", "b", "c"))).isEqualTo(GroupCode.NONE);
    }
  }

  @Test
  void grpcCommitsPassBeyondTheBudget() {
    overfill();

    assertThat(toy.commit("", 0, ToyCoordinator.offset(0, 0, 7)).getOffsets(0).hasFailure())
        .isFalse();
    assertThat(toy.partition(0).getCommittedOffset()).isEqualTo(7);
  }

  @Test
  void theSumBoundsTheCheckpointAndEqualsThatOfARestoredReplica() {
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      apply(toy, "g" + random.nextInt(4), randomChange(random));

      byte[] checkpoint = toy.machine.checkpoint();
      CoordinatorMachine restored = toy.restart(checkpoint).machine;
      assertThat(toy.machine.groupBytes())
          .isGreaterThanOrEqualTo(checkpoint.length)
          .isEqualTo(restored.groupBytes());
    }
  }

  private static KafkaGroupChange.Builder randomChange(Random random) {
    long number = random.nextInt(4) == 0 ? -1 : Long.MAX_VALUE >> random.nextInt(63);
    KafkaOffset offset = offset(random.nextInt(5), number, "€".repeat(random.nextInt(100)));
    return switch (random.nextInt(10)) {
      case 0 -> KafkaGroupChange.newBuilder().setDeleteGroup(true);
      case 1 -> KafkaGroupChange.newBuilder().setExpire(true);
      case 2 -> KafkaGroupChange.newBuilder().setDeleteOffsets(offsets(offset));
      case 3 -> store(Integer.MAX_VALUE, random.nextInt(20_000), "a", "bb");
      case 4, 5 -> store(1, 0);
      case 6 ->
          commit(
              offset.toBuilder().setOffset(-1).setKeepsNegative(true).setLeaderEpoch(-2).build());
      default -> commit(offset.toBuilder().setLeaderEpoch(Integer.MAX_VALUE).build());
    };
  }

  /** Commits ever smaller offsets until none fits, or until they would exceed a whole message. */
  static void fillWithOffsets(ToyCoordinator toy) {
    int partition = 0;
    for (String note : List.of(LONGEST_NOTE, "")) {
      for (int i = 0; i < 1_500; i++) {
        apply(toy, "filler-" + i % 10, commit(offset(partition++, 1, note)));
      }
    }
  }

  /** Takes the coordinator beyond both limits, as only gRPC clients can. */
  private void overfill() {
    fillWithOffsets(toy);
    var session = ToyCoordinator.reader("session", "t".repeat(3 << 20));
    toy.apply(GroupCommand.newBuilder().setGroup("sessions").setJoin(session).build());
    assertThat(toy.machine.groupBytes()).isGreaterThan(FrozenLimits.KAFKA_JOIN_BYTES_MAX);
  }

  private static GroupCode apply(
      ToyCoordinator toy, String group, KafkaGroupChange.Builder change) {
    var command = GroupCommand.newBuilder().setGroup(group).setKafka(change).build();
    return GroupCode.of(toy.apply(command).getKafka().getError());
  }

  private static KafkaGroupChange.Builder commitFirst(int count, String note) {
    return commit(
        IntStream.range(0, count)
            .mapToObj(partition -> offset(partition, 1, note))
            .toArray(KafkaOffset[]::new));
  }

  private static KafkaGroupChange.Builder commit(KafkaOffset... offsets) {
    return KafkaGroupChange.newBuilder().setGeneration(-1).setCommit(offsets(offsets));
  }

  private static KafkaOffsets offsets(KafkaOffset... offsets) {
    return KafkaOffsets.newBuilder().addAllOffsets(Arrays.asList(offsets)).build();
  }

  private static KafkaOffset offset(int partition, long offset, String note) {
    return KafkaOffset.newBuilder()
        .setTopicId(ToyCoordinator.ORDERS)
        .setTopic("payments.orders.v1")
        .setPartition(partition)
        .setOffset(offset)
        .setNote(note)
        .build();
  }

  /** A generation whose first member leads. */
  private static KafkaGroupChange.Builder store(
      int generation, int assignmentBytes, String... memberIds) {
    var record =
        KafkaGroupRecord.newBuilder()
            .setState(KafkaGroupState.KAFKA_GROUP_STATE_STABLE)
            .setGeneration(generation)
            .setProtocolType(KafkaGroup.CONSUMER)
            .setLeaderId(memberIds.length == 0 ? "" : memberIds[0]);
    for (String id : memberIds) {
      record.addMembers(
          KafkaMemberRecord.newBuilder()
              .setIdentity(KafkaIdentity.newBuilder().setMemberId(id))
              .setAssignment(
                  KafkaAssignment.newBuilder()
                      .setData(ByteString.copyFrom(new byte[assignmentBytes]))));
    }
    return KafkaGroupChange.newBuilder().setStore(record);
  }
}
