// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static dev.almadia.broker.coordinator.core.ToyCoordinator.GROUP;
import static dev.almadia.broker.coordinator.core.ToyCoordinator.command;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaCoordinator;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.coordinator.core.kafka.LateTopics;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.DropGroup;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaJoin;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;
import dev.almadia.internal.v1.KafkaProtocol;
import dev.almadia.internal.v1.KafkaSync;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.PauseDeliveries;
import dev.almadia.internal.v1.ResetGroupOffsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The rules that Kafka's own coordinator cannot vouch for: the log, gRPC members and limits. Module
 * kafka compares the rest with it.
 */
class KafkaCoordinatorTest {
  private final ToyCoordinator replica = new ToyCoordinator();
  private final Deque<KafkaCoordinator.Step> uncommitted = new ArrayDeque<>();
  private final Set<String> served = new HashSet<>();
  private long nowMs;
  private KafkaCoordinator leader =
      new KafkaCoordinator(replica.machine, served::contains, () -> nowMs);

  @Test
  void anAssignmentLeavesOnlyAfterItIsStored() {
    startGeneration("a", "b");
    var ofLeader = send(sync("a"));
    var ofFollower = send(sync("b"));
    assertThat(List.of(ofLeader, ofFollower)).noneMatch(CompletableFuture::isDone);

    commitLog();

    assertThat(List.of(codeOf(ofLeader), codeOf(ofFollower))).containsOnly(GroupCode.NONE);
  }

  @Test
  void aFailedAppendFailsLaterRepliesAndRestartsTheRebalance() {
    startGeneration("a", "b");
    var ofLeader = send(sync("a"));
    var ofFollower = send(sync("b"));

    uncommitted.remove().end(GroupCode.NOT_COORDINATOR.response());
    commitLog();

    assertThat(List.of(codeOf(ofLeader), codeOf(ofFollower)))
        .containsOnly(GroupCode.NOT_COORDINATOR);
    assertThat(call(from("b").setHeartbeat(true))).isEqualTo(GroupCode.REBALANCE_IN_PROGRESS);
  }

  @Test
  void aFailoverDuringARebalanceNeverReusesTheGeneration() {
    startGeneration("a", "b");
    var waiting = send(sync("b"));
    commitLog();

    leader.close();
    leader = new KafkaCoordinator(replica.machine, served::contains, () -> nowMs);
    var again = send(join("b").setSender(identity("b")));
    pass(6_000);

    assertThat(codeOf(waiting)).isEqualTo(GroupCode.NOT_COORDINATOR);
    assertThat(again.getNow(null).getGroup().getGeneration()).isEqualTo(2);
    assertThat(applyCommit("b", 1)).isEqualTo(GroupCode.ILLEGAL_GENERATION);
    assertThat(applyCommit("a", 2)).isEqualTo(GroupCode.UNKNOWN_MEMBER_ID);
    assertThat(applyCommit("", -1)).isEqualTo(GroupCode.UNKNOWN_MEMBER_ID);
    assertThat(applyCommit("b", 2)).isEqualTo(GroupCode.NONE);
  }

  @Test
  void aSessionThatIsStoredFirstKeepsTheGroup() {
    var early = send(join("a"));
    replica.join("session");
    pass(KafkaGroup.GATHER_MS);

    assertThat(List.of(codeOf(early), call(join("b"))))
        .containsOnly(GroupCode.INCONSISTENT_GROUP_PROTOCOL);
    assertThat(applyCommit("", -1)).isEqualTo(GroupCode.UNKNOWN_MEMBER_ID);
    assertThat(leader.names()).isEmpty();
  }

  @Test
  void kafkaMembersExcludeSessionsCommitsResetsAndPauses() {
    startGeneration("a");
    OffsetToCommit offset = ToyCoordinator.offset(0, 0, 7);

    assertThat(
            List.of(
                command().setJoin(ToyCoordinator.reader("session", "orders")),
                command().setCommit(CommitGroupOffsets.newBuilder().addOffsets(offset)),
                command().setReset(ResetGroupOffsets.newBuilder().addOffsets(offset)),
                pause(Long.MAX_VALUE)))
        .extracting(one -> replica.apply(one.build()).getFailure().getReason())
        .containsOnly("GROUP_KIND");
    assertThat(
            replica
                .apply(command().setDrop(DropGroup.getDefaultInstance()).build())
                .getFailure()
                .getReason())
        .isEqualTo("GROUP_NOT_EMPTY");
  }

  @Test
  void aPausedGroupMakesKafkaMembersRetry() {
    applyCommit("", -1);
    replica.apply(pause(Long.MAX_VALUE).build());

    assertThat(call(join("a"))).isEqualTo(GroupCode.COORDINATOR_LOAD_IN_PROGRESS);
  }

  @Test
  void anotherCommitDropsTheLeaderEpoch() {
    applyCommit("", -1);
    assertThat(replica.partition(0).getLeaderEpoch()).isEqualTo(3);

    replica.commit("", 0, ToyCoordinator.offset(0, 0, 9));

    assertThat(replica.partition(0).hasLeaderEpoch()).isFalse();
  }

  @Test
  void aNegativeOffsetKeepsItsNoteAcrossARestartUntilTheNextCommit() {
    applyCommit("", -1);
    commitNegative(true);

    PartitionRecord kept = replica.restart(replica.machine.checkpoint()).partition(0);
    assertThat(kept.hasCommittedOffset()).isFalse();
    assertThat(kept.getNegativeOffset()).isEqualTo(-1);
    assertThat(kept.getNote()).isEqualTo("note");

    replica.commit("", 0, ToyCoordinator.offset(0, 0, 9));
    assertThat(replica.partition(0).hasNegativeOffset()).isFalse();
  }

  @Test
  void aNegativeOffsetOfLevelTwoDeletesTheOffset() {
    applyCommit("", -1);
    commitNegative(false);

    assertThat(replica.machine.group(GROUP).getPartitionsList()).isEmpty();
  }

  private void commitNegative(boolean isKept) {
    var change = KafkaGroupChange.newBuilder().setGeneration(-1);
    change
        .getCommitBuilder()
        .addOffsetsBuilder()
        .setTopicId(ToyCoordinator.ORDERS)
        .setTopic("orders")
        .setOffset(-1)
        .setNote("note")
        .setKeepsNegative(isKept);
    replica.apply(command().setKafka(change).build());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anAbandonedGroupIsDeletedUnlessAnOffsetComesFirst(boolean commits) {
    startGeneration("a");
    pass(6_000);
    GroupReconciler reconciler = new GroupReconciler();
    assertThat(reconciler.turn(replica.machine, MetadataImage.EMPTY, new GroupReconciler.Now(0, 0)))
        .isEmpty();

    var due =
        reconciler.turn(
            replica.machine,
            MetadataImage.EMPTY,
            new GroupReconciler.Now(GroupTimers.ABANDONED_MS, 0));
    if (commits) {
      applyCommit("", -1);
    }
    due.forEach(replica::apply);

    assertThat(replica.machine.groupCount()).isEqualTo(commits ? 1 : 0);
  }

  @Test
  void offeredIdsCountAsMembersUntilTheyExpire() {
    for (int i = 0; i <= FrozenLimits.MEMBERS_OF_GROUP_MAX; i++) {
      var join = join("m" + i);
      join.getJoinBuilder().setCanRejoinWithId(true);
      assertThat(call(join))
          .isEqualTo(
              i < FrozenLimits.MEMBERS_OF_GROUP_MAX
                  ? GroupCode.MEMBER_ID_REQUIRED
                  : GroupCode.GROUP_MAX_SIZE_REACHED);
    }
    pass(6_000);

    assertThat(leader.names()).isEmpty();
  }

  @Test
  void theBytesOfAGroupAreBounded() {
    startGeneration("a");
    ByteString bytes = ByteString.copyFrom(new byte[KafkaGroup.BYTES_MAX]);
    var huge =
        KafkaSync.newBuilder()
            .putAssignments("a", KafkaAssignment.newBuilder().setData(bytes).build());
    assertThat(call(from("a").setSync(huge))).isEqualTo(GroupCode.GROUP_MAX_SIZE_REACHED);

    var large = join("b");
    large
        .getJoinBuilder()
        .getMemberBuilder()
        .getProtocolsBuilder(0)
        .setMetadata(bytes.substring(1_000));
    send(large.setGroup("one"));
    assertThat(call(large)).isEqualTo(GroupCode.GROUP_MAX_SIZE_REACHED);
  }

  @Test
  void theGroupsOfAFullCoordinatorStillRebalance() {
    var large = join("a");
    large
        .getJoinBuilder()
        .getMemberBuilder()
        .getProtocolsBuilder(0)
        .setMetadata(ByteString.copyFrom(new byte[KafkaGroup.BYTES_MAX - 1_000]));
    List.of("one", "two", GROUP).forEach(group -> send(large.setGroup(group)));
    pass(KafkaGroup.GATHER_MS);
    assertThat(call(sync("a"))).isEqualTo(GroupCode.NONE);

    assertThat(call(large.setSender(identity("a")))).isEqualTo(GroupCode.NONE);
    assertThat(call(sync("a").setGeneration(2))).isEqualTo(GroupCode.NONE);
  }

  @Test
  void overlappingRetriesDoNotKeepAGroupClosed() {
    startGeneration("a");
    send(sync("a"));
    var retry = send(from("a").setHeartbeat(true));
    uncommitted.remove().end(GroupCode.NOT_COORDINATOR.response());

    for (int i = 0; i < 3; i++) {
      retry = send(from("a").setHeartbeat(true));
      uncommitted.remove().end(GroupCode.NONE.response());
    }
    commitLog();

    assertThat(codeOf(retry)).isEqualTo(GroupCode.REBALANCE_IN_PROGRESS);
  }

  @Test
  void theProtocolTypeAndTheNumberOfProtocolsAreBounded() {
    var longType = join("a");
    longType.getJoinBuilder().setProtocolType("t".repeat(256));
    var many = join("a");
    many.getJoinBuilder()
        .getMemberBuilder()
        .addAllProtocols(Collections.nCopies(32, KafkaProtocol.getDefaultInstance()));

    assertThat(List.of(call(longType), call(many)))
        .containsOnly(GroupCode.INCONSISTENT_GROUP_PROTOCOL);
  }

  @Test
  @Tag("integration")
  void theResultsOfAShardTurnOfTheSmallestOffsetsAreKept() {
    applyCommit("", -1);
    var offsets =
        KafkaOffsets.newBuilder()
            .addAllOffsets(
                Collections.nCopies(
                    FrozenLimits.PARTITIONS_OF_GROUP_MAX,
                    KafkaOffset.newBuilder().setTopicId(99).setTopic("t").build()));
    var command =
        command().setKafka(KafkaGroupChange.newBuilder().setDeleteOffsets(offsets)).build();
    GroupResult first = replica.apply(command);
    long firstIndex = replica.machine.revisionOf(GROUP);

    for (int bytes = 0; bytes < 4 << 20; bytes += command.getSerializedSize()) {
      replica.apply(command);
    }

    assertThat(replica.machine.resultOf(firstIndex)).isSameAs(first);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aGroupRebalancesForATopicThatCameAfterItsAssignment(boolean failsOver) {
    subscribeAndAssign(List.of("orders"), List.of());
    if (failsOver) {
      leader.close();
      leader = new KafkaCoordinator(replica.machine, served::contains, () -> nowMs);
    }
    assertThat(staysStable(1)).isTrue();

    served.add("orders");

    assertThat(heartbeatAfter(0, 1)).isEqualTo(GroupCode.NONE);
    assertThat(heartbeatAfter(LateTopics.GRACE_MS - 1, 1)).isEqualTo(GroupCode.NONE);
    assertThat(heartbeatAfter(1, 1)).isEqualTo(GroupCode.REBALANCE_IN_PROGRESS);
  }

  @Test
  void aLateTopicThatTheAssignorLeavesOutCausesOneRebalance() {
    List<String> topics = List.of("orders", "never");
    subscribeAndAssign(topics, List.of());
    served.add("orders");
    assertThat(staysStable(1)).isFalse();

    call(subscription(topics).setSender(identity("a")));
    assertThat(call(sync("a").setGeneration(2))).isEqualTo(GroupCode.NONE);

    assertThat(staysStable(2)).isTrue();
  }

  @Test
  void anOlderTopicThatTheAssignorLeavesOutCausesNoRebalance() {
    served.add("orders");
    subscribeAndAssign(List.of("orders", "never"), List.of());

    assertThat(staysStable(1)).isTrue();
  }

  @Test
  void aLateTopicThatIsAssignedCausesNoRebalance() {
    subscribeAndAssign(List.of("orders", "never"), List.of("orders"));
    served.add("orders");

    assertThat(staysStable(1)).isTrue();
  }

  /** Forms the first generation, with the one member "a". */
  private void subscribeAndAssign(List<String> subscribed, List<String> assigned) {
    send(subscription(subscribed));
    pass(KafkaGroup.GATHER_MS);
    var assignment = KafkaAssignment.newBuilder();
    assigned.forEach(topic -> assignment.addTopicsBuilder().setTopic(topic).addPartitions(0));
    assertThat(
            call(from("a").setSync(KafkaSync.newBuilder().putAssignments("a", assignment.build()))))
        .isEqualTo(GroupCode.NONE);
  }

  private static KafkaGroupRequest.Builder subscription(List<String> topics) {
    var join = join("a");
    join.getJoinBuilder().getMemberBuilder().getProtocolsBuilder(0).addAllTopics(topics);
    return join;
  }

  private boolean staysStable(int generation) {
    heartbeatAfter(0, generation);
    return heartbeatAfter(LateTopics.GRACE_MS, generation) == GroupCode.NONE;
  }

  private GroupCode heartbeatAfter(long millis, int generation) {
    pass(millis);
    return call(from("a").setGeneration(generation).setHeartbeat(true));
  }

  private void startGeneration(String... memberIds) {
    Arrays.stream(memberIds).forEach(id -> send(join(id)));
    pass(KafkaGroup.GATHER_MS);
    pass(KafkaGroup.GATHER_MS);
  }

  private void pass(long millis) {
    nowMs += millis;
    leader.timeouts().forEach(request -> send(request.toBuilder()));
    commitLog();
  }

  private CompletableFuture<KafkaGroupResponse> send(KafkaGroupRequest.Builder request) {
    var answer = new CompletableFuture<KafkaGroupResponse>();
    uncommitted.add(leader.handle(request.build(), answer::complete));
    return answer;
  }

  private GroupCode call(KafkaGroupRequest.Builder request) {
    var answer = send(request);
    commitLog();
    return codeOf(answer);
  }

  private void commitLog() {
    for (var step = uncommitted.poll(); step != null; step = uncommitted.poll()) {
      step.end(
          step.change() == null
              ? GroupCode.NONE.response()
              : replica.apply(command().setKafka(step.change()).build()).getKafka());
    }
  }

  /** Applies a commit that no leader has checked. */
  private GroupCode applyCommit(String memberId, int generation) {
    var offset =
        KafkaOffset.newBuilder()
            .setTopicId(ToyCoordinator.ORDERS)
            .setTopic("orders")
            .setOffset(7)
            .setLeaderEpoch(3);
    var change =
        KafkaGroupChange.newBuilder()
            .setMemberId(memberId)
            .setGeneration(generation)
            .setCommit(KafkaOffsets.newBuilder().addOffsets(offset));
    return GroupCode.of(replica.apply(command().setKafka(change).build()).getKafka().getError());
  }

  private static GroupCode codeOf(CompletableFuture<KafkaGroupResponse> answer) {
    return GroupCode.of(answer.getNow(null).getError());
  }

  private static GroupCommand.Builder pause(long untilMs) {
    return command().setPause(PauseDeliveries.newBuilder().setUntilMs(untilMs));
  }

  private static KafkaIdentity identity(String memberId) {
    return KafkaIdentity.newBuilder().setMemberId(memberId).build();
  }

  private static KafkaGroupRequest.Builder from(String memberId) {
    return KafkaGroupRequest.newBuilder()
        .setGroup(GROUP)
        .setSender(identity(memberId))
        .setGeneration(1);
  }

  private static KafkaGroupRequest.Builder sync(String memberId) {
    return from(memberId).setSync(KafkaSync.getDefaultInstance());
  }

  private static KafkaGroupRequest.Builder join(String newId) {
    var member =
        KafkaMemberRecord.newBuilder()
            .setIdentity(identity(newId))
            .setSessionTimeoutMs(6_000)
            .setRebalanceTimeoutMs(60_000)
            .addProtocols(KafkaProtocol.newBuilder().setName("range"));
    return from("")
        .setJoin(KafkaJoin.newBuilder().setProtocolType(KafkaGroup.CONSUMER).setMember(member));
  }
}
