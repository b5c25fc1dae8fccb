// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.coordinator.CoordinatorCapacities;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaCoordinator;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.transaction.Handles;
import dev.almadia.internal.v1.CloseTransactions;
import dev.almadia.internal.v1.DropGroup;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.RemoveGroupMember;
import dev.almadia.internal.v1.TransactionalIdRecord;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AdmissionTest {
  private static final String NOTE = "n".repeat(400);

  private MemoryBounds memory;
  private CoordinatorCapacities capacities;
  private CoordinatorMachine machine;
  private long index;
  private long nowMs = 1_000_000;

  AdmissionTest() {
    start(1 << 20, new byte[0]);
  }

  private void start(long bytes, byte[] checkpoint) {
    start(
        2L << 30,
        Map.of(Bound.GROUPS.setting().key(), bytes, Bound.TRANSACTIONS.setting().key(), bytes),
        checkpoint);
  }

  private void start(long heapBytes, Map<String, Long> settings, byte[] checkpoint) {
    memory = new MemoryBounds(1, new BrokerConfig.Memory(0, 0, 0, 0, 0, 1, heapBytes, settings));
    capacities = new CoordinatorCapacities(memory);
    machine = new CoordinatorMachine(new ToyCoordinator(), capacities.open(1));
    machine.restore(checkpoint);
  }

  @Test
  void theLargestIsRefusedFirstAndCanMakeRoom() {
    fill(n -> passes("ads", commit("run-" + n, 10, NOTE)));

    assertThat(run("ads", commit("new", 10, NOTE)).getFailure().getMessage())
        .contains("ads holds", "group-memory-bytes");
    assertThat(passes("shop", commit("billing", 10, NOTE))).isTrue();
    for (int n = 0; n < 3; n++) {
      assertThat(passes("ads", drop("run-" + n))).isTrue();
    }
    assertThat(passes("ads", commit("new", 10, NOTE))).isTrue();
  }

  @Test
  void groupsStoredAboveTheBoundRejoinCommitAndGrowALittle() {
    fill(n -> passes("", commit("run-" + n, 10, NOTE)));
    start(256 << 10, machine.checkpoint());

    assertThat(passes("ads", commit("run-0", 12, NOTE))).isTrue();
    assertThat(passes("ads", commit("run-0", 500, NOTE))).isFalse();
    assertThat(passes("ads", join("run-1", "a"))).isTrue();
    assertThat(passes("ads", assign("run-1", 10))).isTrue();
    assertThat(run("ads", heartbeat("run-2", "a")).getKafka().getError()).isZero();
    assertThat(run("ads", heartbeat("new", "a")).getKafka().getError())
        .isEqualTo(GroupCode.GROUP_MAX_SIZE_REACHED.number());
    KafkaCoordinator leader = new KafkaCoordinator(machine, topic -> true, () -> nowMs);
    assertThat(joinClassic(leader, "ads", "run-3", 100)).isEmpty();
    assertThat(joinClassic(leader, "ads", "new", 100))
        .containsExactly(GroupCode.GROUP_MAX_SIZE_REACHED);
    assertThat(passes("ads", drop("run-4"))).isTrue();
  }

  @Test
  void growingExistingGroupsLeavesRoomForOthers() {
    int groups = fill(n -> passes("ads", commit("run-" + n, 10, "")));
    fill(n -> passes("ads", commit("run-" + n % groups, 11 + n / groups, "")));
    fill(n -> passes("ads", join("run-" + n % groups, "m" + n)));

    assertThat(passes("ads", commit("run-0", 10, "a short note"))).isTrue();
    assertThat(passes("shop", commit("billing", 10, NOTE))).isTrue();
    assertThat(passes("shop", join("billing", "a"))).isTrue();
  }

  @Test
  void proposalsInFlightAndUnstoredMembersCountUntilTheyEnd() {
    List<Admission> inFlight = new ArrayList<>();
    fill(n ->
        inFlight.add(machine.admit(commit("run-" + n, 10, NOTE).build()))
            && inFlight.get(n).draft(0, 0) != null);
    inFlight.forEach(Admission::end);
    KafkaCoordinator leader = new KafkaCoordinator(machine, topic -> true, () -> nowMs);

    assertThat(fill(n -> joinClassic(leader, "ads", "run-" + n, 10_000).isEmpty()))
        .isBetween(10, 50);
    assertThat(joinClassic(leader, "shop", "billing", 100)).isEmpty();
    leader.close();
    assertThat(usages()).allMatch(usage -> usage.used() == 0);
  }

  @Test
  void kafkasLimitsOfBytesNoLongerApplyToTheWholeCoordinator() {
    start(1 << 30, new byte[0]);
    fill(n ->
        passes("ads", commit("run-" + n, 1_000, NOTE))
            && machine.groupBytes() < FrozenLimits.KAFKA_JOIN_BYTES_MAX);

    assertThat(run("shop", heartbeat("billing", "a")).getKafka().getError()).isZero();
    assertThat(
            joinClassic(
                new KafkaCoordinator(machine, topic -> true, () -> nowMs), "shop", "old", 100))
        .isEmpty();
  }

  @Test
  void frozenCountsAreSharedAmongPrincipals() {
    start(1 << 30, new byte[0]);

    assertThat(fill(n -> passes("ads", commit("run-" + n, 1, "")))).isEqualTo(8_750);
    assertThat(fill(n -> passes("ads", takeOver("run-" + n)))).isEqualTo(1_750);
    assertThat(IntStream.range(0, 19_000)).allMatch(n -> passes("ads", init(idOf(n))));
    assertThat(ids()).hasSize(17_500);
    assertThat(fill(n -> passes("ads", add(idOf(1_500 + n), 1_000)))).isEqualTo(87);
    assertThat(List.of(commit("shop", 1, ""), takeOver("shop"), init("shop"), add("shop", 1_000)))
        .allMatch(command -> passes("shop", command));
    assertThat(fill(n -> passes("", takeOver("other-" + n)))).isEqualTo(249);
  }

  @Test
  void aPrincipalReplacesOnlyItsOwnIdleProducers() {
    assertThat(passes("shop", takeOver("shop")) && passes("ads", takeOver("old"))).isTrue();
    fill(n -> passes("ads", takeOver("run-" + n)));
    nowMs += FrozenLimits.PRODUCER_IDLE_MS;

    assertThat(passes("ads", takeOver("new"))).isTrue();
    assertThat(machine.transactions().producer("old").getEpoch()).isZero();
    assertThat(machine.transactions().producer("shop").getEpoch()).isOne();
  }

  @Test
  void aNewIdReplacesTheLongestIdleIdOfTheLargestOwner() {
    assertThat(passes("shop", init("shop")) && passes("ads", init("open"))).isTrue();
    assertThat(passes("ads", add("open", 3))).isTrue();

    startIdsOneASecond(5_000);
    List<String> before = ids();
    assertThat(before)
        .startsWith("shop", "open")
        .endsWith(idOf(4_999))
        .hasSizeBetween(1_000, 1_500);
    assertThat(memory.of(Bound.TRANSACTIONS).admits("ads", 50_000)).isTrue();

    memory.of(Bound.TRANSACTIONS).add("topic orders", 1 << 20);
    assertThat(passes("shop", init("shop-2"))).isTrue();
    assertThat(ids()).contains("shop", "open", "shop-2").doesNotContain(before.get(2));
  }

  @Test
  void idsThatMayBeInUseStayUntilANewOneDoesNotFit() {
    assertThat(IntStream.range(0, 1_800)).allMatch(n -> passes("ads", init(idOf(n))));
    assertThat(ids()).hasSize(1_800);

    assertThat(IntStream.range(1_800, 5_000)).allMatch(n -> passes("ads", init(idOf(n))));

    assertThat(ids()).endsWith(idOf(4_999)).hasSizeBetween(1_800, 2_500);
    assertThat(passes("ads", add(idOf(4_999), 3))).isTrue();
  }

  private void startIdsOneASecond(int count) {
    for (int n = 0; n < count; n++) {
      nowMs += 1_000;
      assertThat(passes("ads", init(idOf(n)))).isTrue();
    }
  }

  @Test
  void aTeamWhoseIdsAreAllBusyDisplacesNoSmallerTeam() {
    assertThat(passes("shop", init("shop"))).isTrue();

    for (int n = 0; n < 3_000 && passes("ads", init(idOf(n))); n++) {
      boolean unused = passes("ads", add(idOf(n), 3));
    }

    assertThat(ids()).contains("shop").hasSizeBetween(500, 2_999);
  }

  @Test
  void aFullTableReplacesAnIdOfTheLargestOwnerForACallerWithoutCredentials() {
    start(1 << 30, new byte[0]);
    assertThat(passes("shop", init("shop"))).isTrue();

    assertThat(IntStream.range(0, 21_000)).allMatch(n -> passes("", init(idOf(n))));

    assertThat(ids()).hasSize(FrozenLimits.TRANSACTIONAL_IDS_MAX).contains("shop");
  }

  @Test
  void aFewIdsStayAlthoughOtherStateFillsTheMemory() {
    memory.of(Bound.TRANSACTIONS).add("topic orders", 1 << 20);

    assertThat(IntStream.range(0, 500)).allMatch(n -> passes("", init(idOf(n))));
    nowMs += FrozenLimits.PRODUCER_IDLE_MS;
    var close = GroupCommand.newBuilder().setClose(CloseTransactions.newBuilder().setTimeMs(nowMs));

    assertThat(machine.transactions().hasEvictable(nowMs)).isFalse();
    assertThat(passes("", close)).isTrue();
    assertThat(ids()).hasSize(500);
  }

  @Test
  void pendingIdsReplaceDifferentOnesAndSpareOneThatBecameBusy() {
    startIdsOneASecond(2_000);
    List<String> before = ids();
    Admission failed = machine.admit(init(idOf(2_000)).setOwner("ads").build());
    failed.end();
    List<Admission> pending =
        Stream.of(add(before.get(0), 1), init(idOf(2_001)), init(idOf(2_002)))
            .map(command -> machine.admit(command.setOwner("ads").build()))
            .toList();

    for (Admission one : pending) {
      machine.apply(Entry.seal(1, new EntryId(1, ++index), one.draft(0, 0)));
      assertThat(one.applied(index).getKafkaTransaction().getError()).isZero();
    }

    assertThat(ids()).contains(before.get(0), before.get(2)).doesNotContain(before.get(1));
  }

  @Test
  void aNewIdMustRetryOnlyWhileAllIdsAreBusy() {
    fill(n -> passes("ads", init(idOf(n))) && passes("ads", add(idOf(n), 0)));

    assertThat(run("ads", init("new")).getKafkaTransaction().getError())
        .isEqualTo(GroupCode.CONCURRENT_TRANSACTIONS.number());
    assertThat(passes("ads", init(idOf(0))) && passes("ads", init("new"))).isTrue();
  }

  @Test
  void aDeletedProducerLosesItsPlaceUnlessItWasUsedMeanwhile() {
    var gone = run("ads", takeOver("gone")).getProducer();
    var used = run("ads", takeOver("used")).getProducer();
    assertThat(passes("ads", takeOver("used"))).isTrue();
    GroupCommand.Builder delete = GroupCommand.newBuilder();
    delete.getDeleteProducersBuilder().addProducers(gone).addProducers(used);

    assertThat(passes("ads", delete) && passes("ads", delete)).isTrue();

    assertThat(machine.transactions().producers()).hasSize(1);
    assertThat(memory.of(Bound.TRANSACTIONS).heldBy("ads")).isEqualTo(HeapBytes.ofProducer("used"));
    assertThat(run("ads", takeOver("gone")).getProducer().getEpoch())
        .isGreaterThan(gone.getEpoch());
  }

  private static String idOf(int number) {
    return "run-" + (100_000 + number);
  }

  private List<String> ids() {
    return machine.transactions().kafka().ids().all().map(TransactionalIdRecord::getName).toList();
  }

  @Test
  void idleIdsThatAnOldLogHoldsAboveTheBoundGo() {
    IntStream.range(0, 5_000).forEach(n -> replay(init("run-" + n)));
    assertThat(machine.transactions().hasEvictable(nowMs)).isFalse();
    nowMs += FrozenLimits.CASUAL_ID_IDLE_MS;
    assertThat(machine.transactions().hasEvictable(nowMs)).isTrue();

    var close = GroupCommand.newBuilder().setClose(CloseTransactions.newBuilder().setTimeMs(nowMs));
    fill(n ->
        machine.isShortOfOutcomes()
            && machine.transactions().hasEvictable(nowMs)
            && passes("", close));

    assertThat(memory.of(Bound.TRANSACTIONS).admits("topic orders", 50_000)).isTrue();
    assertThat(machine.transactions().kafka().ids().find("run-4999")).isNotNull();
  }

  @Test
  void outcomesCountForTheirPrincipalUntilTheirDeadlines() {
    fill(n -> passes("ads", decide(n)));
    assertThat(passes("ads", decide(0)) && passes("shop", decide(-1))).isTrue();

    nowMs += 70_000;
    assertThat(machine.transactions().hasOverdueOutcomes(nowMs)).isTrue();
    for (int n = 0; n < 2; n++) {
      assertThat(
              passes(
                  "",
                  GroupCommand.newBuilder()
                      .setClose(CloseTransactions.newBuilder().setTimeMs(nowMs))))
          .isTrue();
    }

    assertThat(usages()).allMatch(usage -> usage.used() == 0);
  }

  @Test
  void aHeapOfOneGibHoldsTheStatedCommittedBatches() {
    start(1L << 30, Map.of(), new byte[0]);

    int commits =
        fill(n -> {
          GroupCommand.Builder command = decide(n);
          var part = command.getCommitTransactionBuilder().addPartsBuilder().setParticipant(7);
          for (int batch = 0; batch < 100; batch++) {
            part.addRangesBuilder().setTerm(1).setIndex(100L * n + batch).setRecordCount(1);
          }
          return passes("", command);
        });

    assertThat(100 * commits).isEqualTo(50_000);
  }

  @Test
  void theRunningCountsEqualThoseOfARestoredReplica() {
    Random random = new Random(1);
    for (int step = 1; step <= 3_000; step++) {
      String name = "name-" + random.nextInt(40);
      String member = "m" + random.nextInt(2);
      List<GroupCommand.Builder> commands =
          List.of(
              commit(name, random.nextInt(30), NOTE.substring(random.nextInt(401))),
              drop(name),
              join(name, member),
              heartbeat(name, member),
              assign(name, random.nextInt(30)),
              GroupCommand.newBuilder()
                  .setGroup(name)
                  .setRemove(RemoveGroupMember.newBuilder().setMemberId(member)),
              init(name),
              takeOver(name));
      var unused =
          run(
              List.of("", "ads", "shop").get(random.nextInt(3)),
              commands.get(random.nextInt(commands.size())));
      if (step % 100 == 0) {
        List<FairShares.Usage> running = usages();
        machine.restore(machine.checkpoint());
        assertThat(usages()).isEqualTo(running);
      }
    }
    capacities.close(1);
    assertThat(usages()).allMatch(usage -> usage.used() == 0);
  }

  private List<FairShares.Usage> usages() {
    return Stream.concat(
            Stream.of(Bound.GROUPS, Bound.TRANSACTIONS).map(bound -> memory.of(bound).usage()),
            memory.watched().stream().map(one -> one.usage().get()))
        .toList();
  }

  /** The number of steps that pass before the first refusal. */
  private static int fill(IntPredicate passes) {
    return IntStream.range(0, 30_000).filter(passes.negate()).findFirst().orElseThrow();
  }

  private boolean passes(String principal, GroupCommand.Builder command) {
    GroupResult result = run(principal, command);
    return !result.hasFailure() && result.getKafkaTransaction().getError() == 0;
  }

  /** Applies an entry that no leader has admitted, as old logs have them. */
  private void replay(GroupCommand.Builder command) {
    byte[] payload = command.setTimeMs(nowMs).build().toByteArray();
    machine.apply(
        Entry.seal(1, new EntryId(1, ++index), new EntryDraft(EntryKind.CONTROL, 0, 0, payload)));
  }

  private GroupResult run(String principal, GroupCommand.Builder command) {
    Admission admission = machine.admit(command.setOwner(principal).setTimeMs(nowMs).build());
    EntryDraft draft = admission.draft(0, 0);
    if (draft == null) {
      return admission.refused();
    }
    machine.apply(Entry.seal(1, new EntryId(1, ++index), draft));
    return admission.applied(index);
  }

  /** The replies so far. An admitted join waits. */
  private static List<GroupCode> joinClassic(
      KafkaCoordinator leader, String principal, String group, int bytes) {
    var request = KafkaGroupRequest.newBuilder().setGroup(group).setPrincipal(principal);
    request
        .getJoinBuilder()
        .setProtocolType("consumer")
        .getMemberBuilder()
        .setIdentity(KafkaIdentity.newBuilder().setMemberId("a"))
        .setSessionTimeoutMs(10_000)
        .addProtocolsBuilder()
        .setName("range")
        .setMetadata(ByteString.copyFrom(new byte[bytes]));
    List<GroupCode> replies = new ArrayList<>();
    leader
        .handle(request.build(), reply -> replies.add(GroupCode.of(reply.getError())))
        .end(GroupCode.NONE.response());
    return replies;
  }

  private static GroupCommand.Builder commit(String group, int partitions, String note) {
    GroupCommand.Builder command = GroupCommand.newBuilder().setGroup(group);
    IntStream.range(0, partitions)
        .forEach(n ->
            command
                .getCommitBuilder()
                .addOffsets(ToyCoordinator.offset(n, 0, 1).toBuilder().setNote(note)));
    return command;
  }

  private static GroupCommand.Builder drop(String group) {
    return GroupCommand.newBuilder().setGroup(group).setDrop(DropGroup.getDefaultInstance());
  }

  private static GroupCommand.Builder join(String group, String member) {
    return GroupCommand.newBuilder()
        .setGroup(group)
        .setJoin(ToyCoordinator.reader(member, "orders"));
  }

  private GroupCommand.Builder assign(String group, int partitions) {
    var assignment =
        new ToyCoordinator.Assignment(
            Objects.requireNonNullElse(machine.group(group), GroupRecord.getDefaultInstance()));
    IntStream.range(0, partitions).forEach(n -> assignment.add(1));
    return assignment.command(0).toBuilder().setGroup(group);
  }

  private static GroupCommand.Builder heartbeat(String group, String member) {
    GroupCommand.Builder command = GroupCommand.newBuilder().setGroup(group);
    command
        .getKafkaBuilder()
        .getMemberBuilder()
        .setSender(KafkaIdentity.newBuilder().setMemberId(member))
        .getConsumerHeartbeatBuilder()
        .setHasTopics(true)
        .addTopics("orders");
    return command;
  }

  private static GroupCommand.Builder takeOver(String name) {
    return GroupCommand.newBuilder().setTakeOver(name);
  }

  private GroupCommand.Builder init(String name) {
    return GroupCommand.newBuilder()
        .setKafkaTransaction(
            KafkaTransactionRequest.newBuilder()
                .setName(name)
                .setProducerId(-1)
                .setEpochMax(100)
                .setLog(1)
                .setTimeMs(nowMs)
                .setInit(60_000));
  }

  private GroupCommand.Builder add(String name, int partitions) {
    GroupCommand.Builder command = init(name);
    LongStream.range(0, partitions)
        .forEach(
            command.getKafkaTransactionBuilder().setProducerId(0).getAddBuilder()::addGroupIds);
    return command;
  }

  private GroupCommand.Builder decide(int number) {
    GroupCommand.Builder command = GroupCommand.newBuilder();
    command
        .getCommitTransactionBuilder()
        .setFingerprint(1)
        .setTimeMs(nowMs)
        .getHandleBuilder()
        .setId(
            Handles.idOf(nowMs + 60_000, 1, ByteString.copyFromUtf8("secret " + number))
                .toString());
    return command;
  }
}
