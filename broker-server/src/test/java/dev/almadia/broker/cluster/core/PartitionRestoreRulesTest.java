// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static dev.almadia.broker.cluster.core.LostPartitions.givenUp;
import static dev.almadia.broker.cluster.core.LostPartitions.partition;
import static dev.almadia.broker.cluster.core.LostPartitions.restore;
import static dev.almadia.broker.cluster.core.LostPartitions.tiered;
import static dev.almadia.broker.cluster.core.LostPartitions.withQueue;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.QueueStart;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** When a partition may be restored in place, and what that changes in the metadata. */
class PartitionRestoreRulesTest {
  private static final ReplicaReport EMPTY =
      ReplicaReport.newBuilder()
          .setConfig(ByteString.copyFrom(GroupConfigCodec.encode(GroupConfig.UNKNOWN)))
          .build();

  private static Decision<Ok> check(MetadataImage image, Map<Integer, ReplicaReport> reports) {
    return PartitionRestoreRules.checkLost(image, partition(image, 0), reports::get);
  }

  @Test
  void aBrokerThatIsDownIsNotLostUntilItsDiskIsGivenUp() {
    MetadataImage image = tiered(3, 2, 3);

    assertThat(check(image, Map.of()).error().message()).contains("unsafe-recover --lost 2");
    assertThat(check(givenUp(image, 2), Map.of()).error().message())
        .contains("unsafe-recover --lost 3");
    assertThat(check(givenUp(image, 2, 3), Map.of()).isRefused()).isFalse();
  }

  @Test
  void aNewDiskMustSayThatItsReplicaIsEmpty() {
    MetadataImage image = Images.register(tiered(0, 3), 3, "new", "");
    ByteString members =
        ByteString.copyFrom(GroupConfigCodec.encode(GroupConfig.ofVoters(List.of(3))));

    assertThat(check(image, Map.of(3, EMPTY)).isRefused()).isFalse();
    assertThat(check(image, Map.of()).isRefused()).isTrue();
    assertThat(
            List.of(
                EMPTY.toBuilder().setLastIndex(1),
                EMPTY.toBuilder().setProblem("damaged"),
                EMPTY.toBuilder().setConfig(members)))
        .allMatch(report -> check(image, Map.of(3, report.build())).isRefused());
  }

  @Test
  void itNeedsLevelThreeAndATopicWithTiering() {
    MetadataImage image = Images.with(tiered(3, 3), "plain", 1, 1);

    assertThat(PartitionRestoreRules.find(image, "t", 1).value()).isEqualTo(partition(image, 1));
    assertThat(PartitionRestoreRules.find(image, "t", 2).isRefused()).isTrue();
    assertThat(PartitionRestoreRules.find(image, "plain", 0).error().message())
        .contains("never had tiering");
    assertThat(PartitionRestoreRules.find(tiered(2, 3), "t", 0).isRefused()).isTrue();
  }

  @Test
  void onlyRunningBrokersGetReplicas() {
    MetadataImage image = givenUp(tiered(3, 1, 2, 3), 3);

    assertThat(
            PartitionRestoreRules.place(image, partition(image, 0), id -> id != 2)
                .value()
                .getBrokerIdsList())
        .containsExactly(1);
    assertThat(PartitionRestoreRules.place(image, partition(image, 0), id -> false).isRefused())
        .isTrue();
  }

  @Test
  void aRestoreReplacesOneRaftGroupOnceAndKeepsTheTopic() {
    MetadataImage before = tiered(3, 3);
    long lost = partition(before, 0).partition().raftGroupId();
    MetadataCommand command = restore(before, 0, Map.of());

    MetadataImage after = Images.apply(before, command);

    TopicImage topic = partition(after, 0).topic();
    assertThat(topic.topicId()).isEqualTo(partition(before, 0).topic().topicId());
    assertThat(topic.partitions().get(1)).isEqualTo(partition(before, 1).partition());
    assertThat(after.isDeleted(lost)).isTrue();
    assertThat(after.partitionOf(before.nextRaftGroupId())).isEqualTo(partition(after, 0));
    assertThat(TopicTiering.sourceOf(topic.config(), 0))
        .isEqualTo(new TopicTiering.Source("c", lost));
    assertThat(TopicTiering.sourceOf(topic.config(), 1)).isNull();
    assertThat(MetadataImages.apply(after, after.revision() + 1, command).outcome().isRefused())
        .isTrue();
  }

  @Test
  void eachRestoreBeginsAboveTheTermsOfTheOneBefore() {
    MetadataImage before = tiered(3, 3);
    MetadataImage once = Images.apply(before, restore(before, 0, Map.of()));
    MetadataImage twice = Images.apply(once, restore(once, 0, Map.of()));

    assertThat(partition(twice, 0).topic().config().getRestoredFrom().getPartitionsList())
        .singleElement()
        .satisfies(
            source -> {
              assertThat(source.getGroupId())
                  .isEqualTo(partition(once, 0).partition().raftGroupId());
              assertThat(source.getStartTerm())
                  .isGreaterThan(
                      TopicTiering.restoreInPlace(partition(once, 0).topic().config(), 0)
                          .getStartTerm());
            });
  }

  @Test
  void queuesGoOnAtTheirSavedOffsetButNotBeyondTheEnd() {
    MetadataImage before = tiered(3, 3);
    for (String group : List.of("behind", "ahead", "unsaved")) {
      before = withQueue(before, StoredQueueGroup.newBuilder().setGroup(group));
    }

    MetadataImage after =
        Images.apply(before, restore(before, 1, Map.of("behind", 5L, "ahead", 99L)));

    assertThat(after.queueGroups().values())
        .map(
            group ->
                group.getQueues(0).getStartsList().stream().map(QueueStart::getOffset).toList())
        .containsExactly(List.of(2L, 10L), List.of(2L, 5L), List.of(2L, 2L));
  }

  private static RecoveryPlan planWithout3(MetadataImage image, List<RecoveryPlan.Replica> seen) {
    return RecoveryPlan.of(
        image,
        new TreeSet<>(List.of(3)),
        new TreeMap<>(Map.of(partition(image, 0).partition().raftGroupId(), seen)));
  }

  @Test
  void theRecoveryPlanNamesTheRestoreOfItsLevelAndNoDeletion() {
    RecoveryPlan inPlace = planWithout3(tiered(3, 3), List.of());
    RecoveryPlan asCopy = planWithout3(tiered(2, 3), List.of());

    assertThat(inPlace.raftGroups().get(1).loss())
        .contains("almadia partitions restore t/1")
        .doesNotContain("delete");
    assertThat(inPlace.hasEffect(tiered(3, 3))).isTrue();
    assertThat(asCopy.raftGroups().get(1).loss())
        .contains("topics create NEW --restore-from t")
        .doesNotContain("delete");
    assertThat(asCopy.hasEffect(tiered(2, 3))).isFalse();
  }

  @Test
  void anEmptyReplicaOnANewDiskIsNoSurvivor() {
    var empty =
        new RecoveryPlan.Replica(
            ReplicaId.of(2, 1), GroupConfig.UNKNOWN, 0, 0, 0, SegmentReport.getDefaultInstance());

    assertThat(planWithout3(tiered(3, 2, 3), List.of(empty)).raftGroups())
        .singleElement()
        .satisfies(group -> assertThat(group.loss()).contains("partitions restore t/0"));
  }
}
