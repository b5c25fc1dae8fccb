// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static dev.almadia.broker.coordinator.core.ToyCoordinator.GROUP;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.ORDERS;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.command;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.offset;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.reader;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.AssignPartitions;
import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.DropGroup;
import dev.almadia.internal.v1.ForgetTopics;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupsState;
import dev.almadia.internal.v1.MemberAway;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PauseDeliveries;
import dev.almadia.internal.v1.ResetGroupOffsets;
import dev.almadia.v1.Failure;
import dev.almadia.v1.RevokeReason;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** The rules one by one; {@link RandomGroupsTest} tries them together. */
class CoordinatorMachineTest {
  private final ToyCoordinator toy = new ToyCoordinator();

  @Test
  void aGroupBeginsWithItsFirstMember() {
    GroupResult joined = toy.apply(command().setJoin(reader("a", "orders")).build());

    assertThat(joined.getMemberEpoch()).isPositive();
    assertThat(joined.getGroupRevision()).isEqualTo(3);
    assertThat(toy.record().getCreateTimeMs()).isEqualTo(1_000);
    assertThat(toy.changes).containsExactly(GROUP);
  }

  @Test
  void whoComesBackHasWhatItHad() {
    long first = toy.join("a");
    toy.assign("a", "a");
    long sessionId = toy.sessionOf(1);
    toy.apply(away("a", first));
    long membersRevision = toy.record().getMembersRevision();

    long second = toy.join("a");

    assertThat(second).isGreaterThan(first);
    assertThat(toy.view("a", second)).hasSize(2);
    assertThat(toy.sessionOf(1)).isEqualTo(sessionId);
    assertThat(toy.record().getMembersRevision()).isEqualTo(membersRevision);
    assertThat(toy.record().getMembers(0).getAway()).isFalse();
    assertThat(causeOf("a", first)).isEqualTo("replaced");
  }

  @Test
  void whoReadsOtherTopicsCountsAsAnotherMember() {
    toy.join("a");
    long membersRevision = toy.record().getMembersRevision();

    toy.apply(command().setJoin(reader("a", "orders", "returns")).build());

    assertThat(toy.record().getMembersRevision()).isGreaterThan(membersRevision);
  }

  @Test
  void aLateAwayIsNoneOfTheNewMembership() {
    long first = toy.join("a");
    toy.join("a");

    toy.apply(away("a", first));

    assertThat(toy.record().getMembers(0).getAway()).isFalse();
  }

  @Test
  void aPartitionChangesHandsWhenItsOwnerHasLetItGo() {
    long a = toy.join("a");
    toy.assign("a", "a");
    long b = toy.join("b");
    long stays = toy.sessionOf(0);
    long goes = toy.sessionOf(1);

    toy.assign("a", "b");

    assertThat(toy.view("b", b)).isEmpty();
    assertThat(toy.view("a", a))
        .extracting(MemberPartition::getRevoking)
        .containsExactly(false, true);
    assertThat(toy.view("a", a))
        .last()
        .extracting(MemberPartition::getReason)
        .isEqualTo(RevokeReason.REVOKE_REASON_BALANCE);
    assertThat(toy.record().getBalancing()).isTrue();

    toy.release("a", goes);

    assertThat(toy.sessionOf(0)).isEqualTo(stays);
    assertThat(toy.sessionOf(1)).isGreaterThan(goes);
    assertThat(toy.view("b", b)).hasSize(1);
    assertThat(toy.record().getBalancing()).isFalse();
  }

  @Test
  void whatIsLetGoAndIsToStayComesBackAnew() {
    long a = toy.join("a");
    toy.assign("a");
    long sessionId = toy.sessionOf(0);

    toy.release("a", sessionId);

    assertThat(toy.view("a", a)).hasSize(1);
    assertThat(toy.sessionOf(0)).isGreaterThan(sessionId);
  }

  @Test
  void nobodyLetsGoWhatItHasNoMore() {
    toy.join("a");
    toy.assign("a");
    long old = toy.sessionOf(0);
    toy.release("a", old);
    long present = toy.sessionOf(0);

    toy.release("a", old);

    assertThat(toy.sessionOf(0)).isEqualTo(present);
  }

  @Test
  void whatAMemberLeavesBehindGoesAtOnceToWhoWasPromisedIt() {
    long a = toy.join("a");
    toy.assign("a", "a");
    long b = toy.join("b");
    toy.assign("a", "b");

    toy.remove("a", "removed");

    assertThat(toy.view("b", b)).hasSize(1);
    assertThat(toy.record().getPartitionsCount()).isOne();
    assertThat(causeOf("a", a)).isEqualTo("removed");
  }

  @Test
  void whatWasPromisedToWhoLeavesIsStillLetGo() {
    toy.join("a");
    toy.assign("a");
    toy.join("b");
    toy.assign("b");

    toy.remove("b", "left");

    assertThat(toy.partition(0).getNextMemberId()).isEmpty();
    assertThat(toy.record().getBalancing()).isTrue();
  }

  @Test
  void anAssignmentForOtherMembersIsIgnored() {
    toy.join("a");
    GroupCommand late =
        command()
            .setAssign(
                AssignPartitions.newBuilder()
                    .setMembersRevision(toy.record().getMembersRevision())
                    .setMetadataRevision(ORDERS))
            .build();
    toy.join("b");
    toy.assign("a", "b");
    long revision = toy.machine.revisionOf(GROUP);

    GroupResult result = toy.apply(late);

    assertThat(result.hasFailure()).isFalse();
    assertThat(toy.machine.revisionOf(GROUP)).isEqualTo(revision);
    assertThat(toy.record().getPartitionsCount()).isEqualTo(2);
  }

  @Test
  void anAssignmentForOlderMetadataIsIgnored() {
    toy.join("a");
    toy.assign("a", "a");

    toy.apply(
        command()
            .setAssign(
                AssignPartitions.newBuilder()
                    .setMembersRevision(toy.record().getMembersRevision())
                    .setMetadataRevision(ORDERS - 1))
            .build());

    assertThat(toy.record().getBalancing()).isFalse();
  }

  @Test
  void whatIsNoLongerAmongTheTargetsIsRevoked() {
    long a = toy.join("a");
    toy.assign("a", "a");

    toy.assign("a");

    assertThat(toy.view("a", a))
        .last()
        .extracting(MemberPartition::getReason)
        .isEqualTo(RevokeReason.REVOKE_REASON_UNSUBSCRIBED);
    toy.release("a", toy.sessionOf(1));
    assertThat(toy.record().getPartitionsCount()).isOne();
  }

  @Test
  void onlyTheOwnerCommits() {
    long a = toy.join("a");
    toy.assign("a");
    long sessionId = toy.sessionOf(0);
    long revision = toy.machine.revisionOf(GROUP);

    assertThat(toy.commit("a", a, offset(0, sessionId, 7)).getOffsets(0).getCommittedOffset())
        .isEqualTo(7);
    assertThat(reasonOf(toy.commit("a", a, offset(0, sessionId + 1, 8)))).isEqualTo("COMMIT_STALE");
    assertThat(reasonOf(toy.commit("", 0, offset(0, 0, 8)))).isEqualTo("COMMIT_STALE");
    assertThat(toy.commit("a", a - 1, offset(0, sessionId, 8)).getFailure().getReason())
        .isEqualTo("MEMBER_FENCED");
    assertThat(toy.partition(0).getCommittedOffset()).isEqualTo(7);
    assertThat(toy.machine.revisionOf(GROUP)).isEqualTo(revision);
  }

  @Test
  void aStaleCommitNamesWhoHasThePartition() {
    toy.join("a");
    toy.assign("a");

    Failure failure = toy.commit("", 0, offset(0, 0, 8)).getOffsets(0).getFailure();

    assertThat(failure.getMetadataMap())
        .containsEntry("group", GROUP)
        .containsEntry("topic", "orders")
        .containsEntry("partition", "0")
        .containsEntry("member_id", "a");
  }

  @Test
  void committedOffsetsNeverGoBack() {
    toy.commit("", 0, offset(0, 0, 7));

    OffsetResult late = toy.commit("", 0, offset(0, 0, 5)).getOffsets(0);

    assertThat(late.getCommittedOffset()).isEqualTo(7);
    assertThat(late.hasFailure()).isFalse();
  }

  @Test
  void offsetsBelongToATopicsLifeAndNotToItsName() {
    toy.commit("", 0, offset(0, 0, 7));
    OffsetToCommit.Builder anew = offset(0, 0, 1).toBuilder();
    anew.getSourceBuilder().setTopicId(ORDERS + 1);

    OffsetResult committed = toy.commit("", 0, anew.build()).getOffsets(0);

    assertThat(committed.getCommittedOffset()).isEqualTo(1);
    toy.apply(command().setForgetTopics(ForgetTopics.newBuilder().addTopicIds(ORDERS)).build());
    assertThat(toy.record().getPartitionsCount()).isOne();
    assertThat(toy.record().getPartitions(0).getCommittedOffset()).isEqualTo(1);
  }

  @Test
  void aResetGoesAnywhereAndBeginsAnewWithTheOwner() {
    long a = toy.join("a");
    toy.assign("a");
    long sessionId = toy.sessionOf(0);
    toy.commit("a", a, offset(0, sessionId, 7));

    GroupResult reset =
        toy.apply(
            command().setReset(ResetGroupOffsets.newBuilder().addOffsets(offset(0, 0, 2))).build());

    assertThat(reset.getOffsets(0).getCommittedOffset()).isEqualTo(2);
    assertThat(toy.sessionOf(0)).isGreaterThan(sessionId);
    assertThat(reasonOf(toy.commit("a", a, offset(0, sessionId, 8)))).isEqualTo("COMMIT_STALE");
    assertThat(toy.view("a", a))
        .first()
        .extracting(MemberPartition::getCommittedOffset)
        .isEqualTo(2L);
  }

  private GroupResult reset(String requestId, long timeMs, long offset) {
    toy.timeMs = timeMs;
    return toy.apply(
        command()
            .setReset(
                ResetGroupOffsets.newBuilder()
                    .setRequestId(requestId)
                    .addOffsets(offset(0, 0, offset)))
            .build());
  }

  @Test
  void aResetIsDoneOnceForEachRequestIdAlsoByTheNextCoordinator() {
    assertThat(reset("id", 1_000, 5).getDoneBefore()).isFalse();
    toy.machine.restore(toy.machine.checkpoint());

    GroupResult again = reset("id", 2_000, 9);

    assertThat(again.getDoneBefore()).isTrue();
    assertThat(again.getOffsets(0).getCommittedOffset()).isEqualTo(5);
    assertThat(toy.partition(0).getCommittedOffset()).isEqualTo(5);
    assertThat(reset("", 2_000, 6).getDoneBefore()).isFalse();
    assertThat(reset("", 2_000, 7).getOffsets(0).getCommittedOffset()).isEqualTo(7);
  }

  @Test
  void theRequestIdsOfResetsAreBoundedByNumberAndTime() {
    for (int i = 0; i <= FrozenLimits.RESETS_OF_GROUP_MAX; i++) {
      assertThat(reset("id-" + i, 1_000 + i, i).getDoneBefore()).isFalse();
    }
    assertThat(toy.record().getResetsCount()).isEqualTo(FrozenLimits.RESETS_OF_GROUP_MAX);
    assertThat(reset("id-1", 2_000, 99).getDoneBefore()).isTrue();
    assertThat(reset("id-0", 2_000, 99).getDoneBefore()).as("the oldest").isFalse();

    long later = 2_000 + FrozenLimits.RESET_KNOWN_MS;
    assertThat(reset("id-0", later - 1, 100).getDoneBefore()).isTrue();
    assertThat(reset("id-0", later, 100).getDoneBefore()).isFalse();
    assertThat(toy.record().getResetsCount()).as("the others are as old").isOne();
  }

  @Test
  void aResetThatWasRefusedMayBeTriedAgain() {
    reset("", 1_000, 5);
    assertThat(reasonOf(reset("id", 1_000, -1))).isEqualTo("INVALID_ARGUMENT");
    assertThat(reset("id", 1_000, 6).getOffsets(0).getCommittedOffset()).isEqualTo(6);
  }

  @Test
  void aGroupWithMembersIsNotDeleted() {
    toy.join("a");
    GroupCommand drop = command().setDrop(DropGroup.getDefaultInstance()).build();

    assertThat(toy.apply(drop).getFailure().getReason()).isEqualTo("GROUP_NOT_EMPTY");
    toy.remove("a", "left");
    assertThat(toy.apply(drop).hasFailure()).isFalse();

    assertThat(toy.machine.revisionOf(GROUP)).isZero();
    assertThat(toy.changes).hasSize(3);
    assertThat(causeOf("a", 1)).isEqualTo("removed");
    assertThat(toy.apply(drop).getFailure().getReason()).isEqualTo("GROUP_NOT_FOUND");
  }

  @Test
  void remembersOnlyTheLastWhoWent() {
    long first = toy.join("m0");
    toy.remove("m0", "removed");
    for (int i = 1; i <= FrozenLimits.DEPARTED_MEMBERS_MAX; i++) {
      toy.join("m" + i);
      toy.remove("m" + i, "left");
    }

    assertThat(toy.record().getDepartedCount()).isEqualTo(FrozenLimits.DEPARTED_MEMBERS_MAX);
    assertThat(causeOf("m0", first)).isEqualTo("expired");
  }

  @Test
  void aPausedGroupKeepsItsPartitions() {
    long a = toy.join("a");
    toy.assign("a");

    toy.apply(command().setPause(PauseDeliveries.newBuilder().setUntilMs(9_000)).build());

    assertThat(toy.machine.memberView(GROUP, "a", a).getPaused()).isTrue();
    assertThat(toy.view("a", a)).hasSize(1);
  }

  @Test
  void aGroupHasSoManyMembersAndNotesAreShort() {
    for (int i = 0; i < FrozenLimits.MEMBERS_OF_GROUP_MAX; i++) {
      toy.join("m" + i);
    }
    OffsetToCommit talkative =
        offset(0, 0, 1).toBuilder().setNote("x".repeat(FrozenLimits.NOTE_CHARS_MAX + 1)).build();

    Failure failure =
        toy.apply(command().setJoin(reader("one-more", "orders")).build()).getFailure();

    assertThat(failure.getReason()).isEqualTo("GROUP_LIMIT");
    assertThat(failure.getMetadataMap()).containsEntry("limit", "1000");
    assertThat(toy.apply(command().setJoin(reader("m1", "orders")).build()).hasFailure()).isFalse();
    assertThat(reasonOf(toy.commit("", 0, talkative))).isEqualTo("GROUP_LIMIT");
  }

  @Test
  void nothingBeginsWithACommitThatIsRefused() {
    toy.commit("", 0, offset(0, 0, -1));

    assertThat(toy.machine.groupCount()).isZero();
    assertThat(toy.changes).isEmpty();
  }

  @Test
  void bytesThatAreNoCommandAreRefused() {
    byte[] foreign = "no command at all".getBytes(StandardCharsets.UTF_8);

    assertThat(toy.applyBytes(foreign).getFailure().getReason()).isEqualTo("INVALID_ARGUMENT");
    assertThat(toy.apply(command().build()).getFailure().getReason()).isEqualTo("INVALID_ARGUMENT");
    assertThat(toy.machine.canRestore(foreign)).isFalse();
  }

  @Test
  void onlyWhatAMachineMadeIsRestored() throws Exception {
    toy.join("a");
    toy.assign("a");
    GroupsState.Builder state = GroupsState.parseFrom(toy.machine.checkpoint()).toBuilder();
    assertThat(toy.machine.canRestore(state.build().toByteArray())).isTrue();

    state.getGroupsBuilder(0).getPartitionsBuilder(0).setMemberId("nobody-knows");

    assertThat(toy.machine.canRestore(state.build().toByteArray())).isFalse();
  }

  @Test
  void summariesCountWhatGroupsHave() {
    toy.join("a");
    toy.assign("a", "a", "a");
    toy.apply(
        GroupCommand.newBuilder()
            .setGroup("audit")
            .setCommit(CommitGroupOffsets.newBuilder().addOffsets(offset(0, 0, 1)))
            .build());

    assertThat(toy.machine.summaries())
        .extracting(
            its -> its.getGroup() + " " + its.getMemberCount() + " " + its.getPartitionCount())
        .containsExactly("audit 0 1", "billing 1 3");
  }

  private String causeOf(String memberId, long memberEpoch) {
    return toy.machine
        .memberView(GROUP, memberId, memberEpoch)
        .getFailure()
        .getMetadataOrThrow("cause");
  }

  private static GroupCommand away(String memberId, long memberEpoch) {
    return command()
        .setAway(MemberAway.newBuilder().setMemberId(memberId).setMemberEpoch(memberEpoch))
        .build();
  }

  private static String reasonOf(GroupResult result) {
    return result.getOffsets(0).getFailure().getReason();
  }
}
