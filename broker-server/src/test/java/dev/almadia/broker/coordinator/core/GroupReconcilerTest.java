// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static dev.almadia.broker.coordinator.core.ToyCoordinator.GROUP;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.command;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.reader;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Commands;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.AddPartitions;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.MemberAway;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.PauseDeliveries;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Deadlines and topics, with a toy clock. */
class GroupReconcilerTest {
  private static final long WALL_CLOCK_AHEAD_MS = 1_000_000;

  private final ToyCoordinator toy = new ToyCoordinator();
  private GroupReconciler keeper = new GroupReconciler();
  private MetadataImage image = Images.with(Images.brokers(3), "orders", 6, 3);
  private long nowMs = 50_000;

  @Test
  void sharesPartitionsAmongMembers() {
    toy.join("a");
    toy.join("b");

    settle();

    assertThat(countOf("a")).isEqualTo(3);
    assertThat(countOf("b")).isEqualTo(3);
    assertThat(turn()).isEmpty();
  }

  @Test
  void asksWhoHasTooMuchToLetGoOfIt() {
    toy.join("a");
    settle();

    toy.join("b");
    settle();

    assertThat(countOf("a")).isEqualTo(6);
    assertThat(toy.record().getBalancing()).isTrue();
  }

  @Test
  void followsNewTopicsThatFitThePattern() {
    toy.apply(command().setJoin(reader("a").setTopicGlob("or*")).build());
    settle();

    image = Images.with(Images.with(image, "orders-2", 2, 3), "returns", 2, 3);
    settle();

    assertThat(countOf("a")).isEqualTo(8);
  }

  @Test
  @Tag("integration")
  void aGrowthBeyondTheLimitTakesNothingAwayAndIsReported() {
    int limit = FrozenLimits.PARTITIONS_OF_GROUP_MAX;
    image = Images.with(Images.with(image, "orders-2", limit / 2, 1), "orders-3", limit / 2 - 6, 1);
    toy.apply(command().setJoin(reader("a").setTopicGlob("or*")).build());
    settle();

    var growth =
        AddPartitions.newBuilder()
            .setTopic("orders")
            .addAssignments(Assignment.newBuilder().addAllBrokerIds(List.of(1, 2, 3)));
    image = Images.apply(image, MetadataCommand.newBuilder().setAddPartitions(growth).build());

    assertThat(turn()).isEmpty();
    assertThat(keeper.overLimit().values()).containsExactly(1);
    assertThat(countOf("a")).isEqualTo(limit);
  }

  @Test
  void forgetsTopicsThatAreGone() {
    toy.join("a");
    settle();

    image =
        Images.apply(
            image,
            MetadataCommand.newBuilder()
                .setDeleteTopic(DeleteTopic.newBuilder().setTopic("orders"))
                .build());
    settle();

    assertThat(toy.record().getPartitionsCount()).isZero();
  }

  @Test
  void takesNothingFromAnybodyWhileItsMetadataAreBehind() {
    MetadataImage behind = Images.brokers(3);
    toy.join("a");
    settle();
    MetadataImage present = image;
    keeper = new GroupReconciler();

    image = behind;
    assertThat(turn()).isEmpty();
    toy.join("b");
    assertThat(turn()).isEmpty();
    image = present;
    nowMs += GroupReconciler.METADATA_CHECK_MS;
    settle();
    assertThat(toy.record().getBalancing()).isTrue();
  }

  @Test
  void keepsOffsetsOfATopicThatItHasNotHeardOfYet() {
    toy.commit("", 0, ToyCoordinator.offset(0, 0, 7));
    assertThat(ToyCoordinator.ORDERS).isGreaterThan(image.revision());

    settle();

    assertThat(toy.partition(0).getCommittedOffset()).isEqualTo(7);
  }

  @Test
  void whoIsSilentForTooLongIsAwayAndThenGone() {
    JoinGroup.Builder patient = reader("a", "orders").setResumeWindowMs(9_000);
    long epoch = toy.apply(command().setJoin(patient).build()).getMemberEpoch();
    settle();
    nowMs += GroupReconciler.MEMBER_LEASE_MS - 1;
    keeper.renewLease(GROUP, "a", epoch, nowMs);

    nowMs += GroupReconciler.MEMBER_LEASE_MS - 1;
    settle();
    assertThat(toy.record().getMembersList()).noneMatch(MemberRecord::getAway);
    nowMs++;
    settle();
    assertThat(toy.record().getMembersList()).allMatch(MemberRecord::getAway);

    // Away since it was heard last, not since that was noticed.
    nowMs += 9_000 - GroupReconciler.MEMBER_LEASE_MS - 1;
    settle();
    assertThat(countOf("a")).isEqualTo(6);
    nowMs++;
    settle();
    assertThat(toy.record().getMembersCount()).isZero();
  }

  @Test
  void aNewLeaderGivesEverybodyItsWholeTime() {
    toy.join("a");
    settle();
    nowMs += GroupReconciler.MEMBER_LEASE_MS - 1;

    keeper = new GroupReconciler();
    settle();
    nowMs += GroupReconciler.MEMBER_LEASE_MS - 1;
    settle();

    assertThat(toy.record().getMembersList()).noneMatch(MemberRecord::getAway);
  }

  @Test
  void whoIsAwayKeepsWhatItHasAndGetsNothingMore() {
    long epoch = toy.join("a");
    settle();
    toy.apply(
        command().setAway(MemberAway.newBuilder().setMemberId("a").setMemberEpoch(epoch)).build());
    image = Images.with(image, "returns", 4, 3);
    toy.apply(command().setJoin(reader("b").setTopicGlob("*")).build());

    settle();

    assertThat(countOf("a")).isEqualTo(6);
    assertThat(countOf("b")).isEqualTo(4);
    assertThat(toy.record().getBalancing()).isFalse();
  }

  @Test
  void whatWasPromisedToWhoIsAwayStaysWhereItIs() {
    toy.join("a");
    settle();
    long b = toy.join("b");
    settle();

    toy.apply(
        command().setAway(MemberAway.newBuilder().setMemberId("b").setMemberEpoch(b)).build());
    settle();

    assertThat(countOf("a")).isEqualTo(6);
    assertThat(toy.record().getBalancing()).isFalse();
  }

  @Test
  void whoJoinsAgainHasItsWholeTime() {
    toy.join("a");
    settle();
    nowMs += GroupReconciler.MEMBER_LEASE_MS - 1;

    toy.join("a");
    settle();
    nowMs += GroupReconciler.MEMBER_LEASE_MS - 1;
    settle();

    assertThat(toy.record().getMembersList()).noneMatch(MemberRecord::getAway);
  }

  @Test
  void takesWhatIsNotLetGoInTime() {
    JoinGroup.Builder slow = reader("a", "orders").setRevokeTimeoutMs(500);
    long a = toy.apply(command().setJoin(slow).build()).getMemberEpoch();
    settle();
    long b = toy.join("b");
    settle();

    nowMs += 499 + GroupReconciler.REVOKE_MARGIN_MS;
    keeper.renewLease(GROUP, "a", a, nowMs - 1);
    keeper.renewLease(GROUP, "b", b, nowMs - 1);
    settle();
    assertThat(countOf("b")).isZero();
    nowMs++;
    settle();

    assertThat(countOf("a")).isEqualTo(3);
    assertThat(countOf("b")).isEqualTo(3);
  }

  @Test
  void aRevocationTimesOutFromTheLastWatchThatNamedIt() {
    JoinGroup.Builder slow = reader("a", "orders").setRevokeTimeoutMs(500);
    long a = toy.apply(command().setJoin(slow).build()).getMemberEpoch();
    settle();
    long b = toy.join("b");
    settle();
    List<Long> named = toy.view("a", a).stream().map(one -> one.getPartitionSessionId()).toList();
    keeper.renewRevocations(GROUP, named, nowMs + 100);

    nowMs += 599 + GroupReconciler.REVOKE_MARGIN_MS;
    keeper.renewLease(GROUP, "a", a, nowMs - 1);
    keeper.renewLease(GROUP, "b", b, nowMs - 1);
    settle();
    assertThat(countOf("b")).isZero();
    nowMs++;
    settle();

    assertThat(countOf("b")).isEqualTo(3);
  }

  @Test
  void resumesAGroupWhenItsPauseIsOver() {
    toy.join("a");
    toy.apply(
        command()
            .setPause(PauseDeliveries.newBuilder().setUntilMs(WALL_CLOCK_AHEAD_MS + nowMs + 5_000))
            .build());
    settle();

    nowMs += 4_999;
    settle();
    assertThat(toy.record().getPausedUntilMs()).isPositive();
    nowMs++;
    settle();
    assertThat(toy.record().getPausedUntilMs()).isZero();
  }

  @Test
  void repeatsOnlyWhatNeverCameToBe() {
    toy.join("a");

    assertThat(turn()).hasSize(1);
    assertThat(turn()).isEmpty();
    keeper.groupChanged(GROUP);
    assertThat(turn()).isEmpty();

    nowMs += GroupReconciler.REPEAT_MS;
    assertThat(turn()).hasSize(1);
  }

  @Test
  void leavesInternalTopicsAlone() {
    image = Images.apply(image, Commands.create(".groups", List.of(1)).build());
    toy.apply(command().setJoin(reader("a", ".groups").setTopicGlob("*")).build());

    settle();

    assertThat(countOf("a")).isEqualTo(6);
  }

  private List<GroupCommand> turn() {
    toy.changes.forEach(keeper::groupChanged);
    toy.changes.clear();
    return keeper.turn(
        toy.machine, image, new GroupReconciler.Now(nowMs, nowMs + WALL_CLOCK_AHEAD_MS));
  }

  /** Does what the keeper wants until it wants nothing. */
  private void settle() {
    List<GroupCommand> commands = turn();
    while (!commands.isEmpty()) {
      commands.forEach(toy::apply);
      commands = turn();
    }
  }

  private long countOf(String memberId) {
    return toy.record().getPartitionsList().stream()
        .filter(partition -> partition.getMemberId().equals(memberId))
        .count();
  }
}
