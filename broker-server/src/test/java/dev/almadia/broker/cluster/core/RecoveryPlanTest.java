// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static dev.almadia.broker.cluster.core.LostPartitions.plain;
import static dev.almadia.broker.cluster.core.LostPartitions.tiered;
import static dev.almadia.v1.RecoverAction.RECOVER_ACTION_FORCE;
import static dev.almadia.v1.RecoverAction.RECOVER_ACTION_NONE;
import static dev.almadia.v1.RecoverAction.RECOVER_ACTION_RESTORE;
import static dev.almadia.v1.RecoverAction.RECOVER_ACTION_START_EMPTY;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.ReplacedLog;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.DamagedRange;
import dev.almadia.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** What unsafe recovery would do and lose. */
class RecoveryPlanTest {
  private static final long GROUP = MetadataImage.FIRST_PARTITION_RAFT_GROUP;
  private static final GroupConfig FIVE = voters(1, 2, 3, 4, 5);
  private static final GroupConfig THREE = voters(1, 2, 3);
  private static final int NEW_3 = ReplicaId.of(3, 1);

  private MetadataImage image = Images.with(Images.formed(5), "t", 1, 3);
  private final Map<Integer, Map<Long, ReplicaReport>> reports = new TreeMap<>();

  /** Named brokers that run, with their disks. */
  private final Map<Integer, String> running = new TreeMap<>();

  @Test
  void aGroupThatHasAQuorumIsLeftAloneAndItsDisksAreKept() {
    List.of(1, 2, 5).forEach(id -> has(0, id, FIVE, 3, 10));
    List.of(1, 2).forEach(id -> has(GROUP, id, THREE, 1, 1));

    assertThat(plan(3, 4).raftGroups()).isEmpty();
    assertThat(plan(3, 4).hasEffect()).isFalse();
  }

  @Test
  void theReplicaWithTheGreatestLastEntryGoesOnWithAllThatAreLeft() {
    has(0, 1, FIVE, 3, 90);
    has(0, 2, FIVE, 4, 10);

    RaftGroupRecovery group = plan(3, 4, 5).raftGroups().get(0);

    assertThat(group.raftGroupId()).isZero();
    assertThat(group.survivor().replicaId()).isEqualTo(2);
    assertThat(group.voters()).containsExactly(1, 2);
    assertThat(group.loss())
        .contains("[3, 4, 5]", "broker 2 has not got", "index 10 of term 4")
        .doesNotContain("\n");
    has(0, 1, FIVE, 4, 90);
    assertThat(plan(3, 4, 5).raftGroups().get(0).survivor().replicaId()).isEqualTo(1);
  }

  @Test
  void bothQuorumsOfAJointConfigurationAreNeeded() {
    GroupConfig joint = new GroupConfig(List.of(1, 2, 4), List.of(1, 2, 3), List.of(), 7);
    List.of(1, 4).forEach(id -> has(GROUP, id, joint, 2, 5));

    assertThat(first(2, 3).voters()).containsExactly(1, 4);
  }

  @Test
  void whoWasNeverAMemberIsNoReplicaToGoOnWith() {
    has(GROUP, 4, GroupConfig.UNKNOWN, 9, 99);
    has(GROUP, 5, THREE, 9, 99);
    has(GROUP, 3, THREE, 2, 5);

    assertThat(first(1, 2).voters()).containsExactly(3);
  }

  @Test
  void anOlderLifeIsNotTheReplicaThatVotes() {
    has(GROUP, 1, voters(1, ReplicaId.of(2, 1), 3), 2, 5);
    has(GROUP, 2, THREE, 1, 50);

    assertThat(first(3).voters()).containsExactly(1);
  }

  @Test
  void theConfirmationFitsThisPlanAndTheseDisksAlone() {
    has(0, 1, FIVE, 3, 90);
    has(0, 2, FIVE, 4, 10);
    String confirm = plan(3, 4, 5).confirm();

    assertThat(confirm).startsWith("lose-3-4-5-").isEqualTo(plan(3, 4, 5).confirm());
    has(0, 2, FIVE, 4, 11);
    assertThat(plan(3, 4, 5).confirm()).isNotEqualTo(confirm);
    has(0, 2, FIVE, 4, 10);
    image = Images.register(image, 3, "new", "");
    assertThat(plan(3, 4, 5).confirm()).isNotEqualTo(confirm);
  }

  @Test
  void withoutASurvivorAPartitionIsRestoredOrStartsEmpty() {
    image = tiered(3, 3);
    assertThat(first(3).action()).isEqualTo(RECOVER_ACTION_RESTORE);
    image = plain(3, 3);
    assertThat(first(3).action()).isEqualTo(RECOVER_ACTION_START_EMPTY);
    assertThat(first(3).loss()).contains("all its records", "[3]");
  }

  @Test
  void aRunningBrokerKeepsItsDiskAndLosesTheFormerOne() {
    replace3(plain(3, 3, 1));
    has(GROUP, 1, voters(1, 3), 1, 5);
    String former = image.formerDisks().get(0).incarnation();

    MetadataImage after = applied(plan(3));

    assertThat(first(3).action()).isEqualTo(RECOVER_ACTION_FORCE);
    assertThat(after.wasGivenUp(3, former)).isTrue();
    assertThat(after.wasGivenUp(3, "new")).isFalse();
    assertThat(after.partitionOf(GROUP).partition().target()).containsExactly(NEW_3, 1);
  }

  @Test
  void aRecoveryThatBrokeOffGoesOnWhileTheBrokerRunsOnItsNewDisk() {
    image = plain(3, 3);
    image = Images.register(applied(plan(3)), 3, "new", "");
    running.put(3, "new");

    assertThat(first(3).loss()).contains("has not opened its replica");
    has(GROUP, ReplicaId.of(3, 2), GroupConfig.UNKNOWN, 0, 0);
    assertThat(first(3).action()).isEqualTo(RECOVER_ACTION_START_EMPTY);
  }

  @Test
  void aRunningBrokerIsRefusedIfItHasLostNothingOrIsOnAFormerDisk() {
    image = plain(3, 3);
    running.put(3, image.brokers().get(3).incarnation());
    assertThat(decide(3).error().message()).contains("Broker 3 is alive, and no partition");

    image = Images.register(image, 3, "new", "");
    assertThat(decide(3).error().message()).contains("on a disk that it ran on before");
  }

  @Test
  void theCommandIsRefusedIfADiskHasReturnedSinceThePlan() {
    String real = plain(3, 3).brokers().get(3).incarnation();
    replace3(plain(3, 3));
    MetadataCommand command =
        MetadataCommand.newBuilder().setStartRecovery(plan(3).start("ann")).build();
    MetadataImage returned = Images.register(image, 3, real, "");

    assertThat(
            MetadataImages.apply(returned, returned.revision() + 1, command)
                .outcome()
                .error()
                .reason())
        .isEqualTo(ErrorReason.ERROR_REASON_CONFIRMATION_NEEDED);
  }

  @Test
  void aReplicaThatIsSlowOrMayReturnIsNotLost() {
    image = plain(3, 2, 3);
    assertThat(first(3).loss()).contains("broker 2 has not opened its replica");

    has(GROUP, 2, voters(2, 3), 1, 5);
    reportsOf(2).put(GROUP, reports.get(2).get(GROUP).toBuilder().setDurableIndex(4).build());
    assertThat(first(3).loss()).contains("broker 2 is still writing");

    image = Images.register(image, 2, "new", "");
    has(GROUP, ReplicaId.of(2, 1), GroupConfig.UNKNOWN, 0, 0);
    assertThat(first(3).action()).isEqualTo(RECOVER_ACTION_NONE);
    assertThat(first(3).loss()).contains("a disk that broker 2 ran on before");
  }

  @Test
  void aDamagedReplicaIsLostOnlyIfItsBrokerIsNamedAndThenGetsANewLife() {
    image = plain(3, 1, 2, 3);
    has(GROUP, 1, THREE, 1, 5);
    damaged(3, 0);
    assertThat(first(2).loss()).contains("broker 3 has a damaged replica");

    running.put(3, image.brokers().get(3).incarnation());

    assertThat(first(2, 3).voters()).containsExactly(1);
    assertThat(applied(plan(2, 3)).partitionOf(GROUP).partition().target()).contains(NEW_3);
    assertThat(applied(plan(2, 3)).wasGivenUp(3, running.get(3))).isFalse();
  }

  @Test
  void queuesAndDamagedReplicasTellHowFarAPartitionHadCome() {
    image = LostPartitions.withQueue(plain(3, 3), StoredQueueGroup.newBuilder().setGroup("q"));
    assertThat(plan(3).knownEnd(first(3))).isEqualTo(2);

    running.put(3, image.brokers().get(3).incarnation());
    damaged(3, 70);
    assertThat(plan(3).knownEnd(first(3))).isEqualTo(70);
  }

  @Test
  void aLifeThatOnlyTheLostMetadataKnewIsNotGivenAgain() {
    image = plain(3, 1, 2, 3);
    has(0, 1, THREE, 1, 5);
    has(GROUP, 1, voters(1, 2, NEW_3), 1, 5);

    assertThat(applied(plan(2, 3)).partitionOf(GROUP).partition().target())
        .contains(ReplicaId.of(3, 2));
  }

  @Test
  void aRepairedLogThatIsAheadWinsAndTheOtherRepairedOneStays() {
    image = plain(3, 1, 2, 3);
    repaired(1, 1, 200);
    repaired(2, 1, 190);
    has(GROUP, 3, THREE, 1, 10);

    assertThat(first(1, 2).survivor().replicaId()).isEqualTo(1);
    assertThat(first(1, 2).voters()).containsExactly(1, 3);
    assertThat(first(1, 2).unusable()).isEmpty();
    assertThat(first(1, 2).replaced()).isEmpty();
  }

  @Test
  void aRepairedTailOfAnOlderTermIsSetAside() {
    image = plain(3, 1, 3);
    repaired(1, 1, 20);
    has(GROUP, 3, THREE, 2, 10);
    change(3, report -> report.setCommitIndex(7));

    assertThat(first(1).replaced()).extracting(ReplacedLog::getFromIndex).containsExactly(8L);
  }

  @Test
  void damageDecidesOnlyBetweenEqualLogs() {
    image = plain(3, 1, 2, 3);
    has(GROUP, 1, THREE, 1, 20);
    change(1, report -> report.addDamage(DamagedRange.newBuilder().setFirstIndex(5)));
    repaired(2, 1, 19);
    assertThat(first(2, 3).survivor().replicaId()).isEqualTo(1);

    repaired(2, 1, 20);
    assertThat(first(2, 3).survivor().replicaId()).isEqualTo(2);
  }

  @Test
  void aDamagedSurvivorOfAnEarlierVersionGoesOn() {
    image = plain(3, 1, 2, 3);
    has(GROUP, 1, THREE, 1, 251);
    change(1, report -> report.setProblem("a bit").setHighWatermark(250));

    assertThat(first(2, 3).survivor().endOffset()).isEqualTo(250);
  }

  @Test
  void recordsOfAReplicaThatDidNotStartForbidAnEmptyStart() {
    image = plain(3, 3);
    running.put(3, image.brokers().get(3).incarnation());
    damaged(3, 0);
    assertThat(first(3).action()).isEqualTo(RECOVER_ACTION_START_EMPTY);

    change(3, report -> report.setLastIndex(9).setEndOffset(8));
    assertThat(first(3).action()).isEqualTo(RECOVER_ACTION_NONE);
    assertThat(first(3).loss()).contains("before offset 8", "almadia repair");
  }

  @Test
  void aWinnerWithARemadeStateKeepsNoOtherState() {
    image = plain(3, 1, 2, 3);
    repaired(1, 1, 200);
    change(1, report -> report.setSegments(SegmentReport.newBuilder().setRemade(true)));
    has(GROUP, 3, THREE, 1, 10);

    assertThat(first(1, 2).voters()).containsExactly(1);
    assertThat(first(1, 2).unusable()).containsExactly(3);
  }

  @Test
  void aRefusalNamesAllBrokersWithRepairedReplicas() {
    image = plain(3, 1, 2, 3);
    List.of(1, 2, 3).forEach(broker -> repaired(broker, 1, 9));

    assertThat(first(1).loss())
        .endsWith("almadia partitions unsafe-recover --lost 1,2,3 --dry-run");
  }

  private void repaired(int broker, long term, long index) {
    running.put(broker, image.brokers().get(broker).incarnation());
    has(GROUP, broker, THREE, term, index);
    change(broker, report -> report.setProblem("repaired").setHeld(true));
  }

  private void change(int broker, UnaryOperator<ReplicaReport.Builder> change) {
    reportsOf(broker).compute(GROUP, (id, report) -> change.apply(report.toBuilder()).build());
  }

  /** Broker 3 has registered a new disk, and has opened an empty replica there. */
  private void replace3(MetadataImage before) {
    image = Images.register(before, 3, "new", "");
    running.put(3, "new");
    has(GROUP, NEW_3, GroupConfig.UNKNOWN, 0, 0);
  }

  private MetadataImage applied(RecoveryPlan plan) {
    return Images.apply(
        image, MetadataCommand.newBuilder().setStartRecovery(plan.start("ann")).build());
  }

  /** The plan for the first partition. */
  private RaftGroupRecovery first(Integer... named) {
    return plan(named).raftGroups().stream()
        .filter(one -> one.raftGroupId() == GROUP)
        .findFirst()
        .orElseThrow();
  }

  private RecoveryPlan plan(Integer... named) {
    return decide(named).value();
  }

  private Decision<RecoveryPlan> decide(Integer... named) {
    Map<Integer, String> linked = new TreeMap<>();
    image.brokers().forEach((id, broker) -> linked.put(id, broker.incarnation()));
    List.of(named).forEach(linked::remove);
    linked.putAll(running);
    Map<Integer, Map<Long, ReplicaReport>> answers = new TreeMap<>();
    linked.keySet().forEach(id -> answers.put(id, reports.getOrDefault(id, Map.of())));
    return RecoveryPlan.of(new LostDisks(image, new TreeSet<>(List.of(named)), linked, answers));
  }

  private void damaged(int broker, long end) {
    reportsOf(broker)
        .put(GROUP, ReplicaReport.newBuilder().setProblem("damaged").setHighWatermark(end).build());
  }

  private Map<Long, ReplicaReport> reportsOf(int broker) {
    return reports.computeIfAbsent(broker, id -> new TreeMap<>());
  }

  private void has(long raftGroupId, int replicaId, GroupConfig config, long term, long index) {
    reportsOf(ReplicaId.broker(replicaId))
        .put(
            raftGroupId,
            ReplicaReport.newBuilder()
                .setLife(ReplicaId.life(replicaId))
                .setConfig(ByteString.copyFrom(GroupConfigCodec.encode(config)))
                .setLastTerm(term)
                .setLastIndex(index)
                .setDurableIndex(index)
                .build());
  }

  private static GroupConfig voters(Integer... replicaIds) {
    return GroupConfig.ofVoters(List.of(replicaIds));
  }
}
