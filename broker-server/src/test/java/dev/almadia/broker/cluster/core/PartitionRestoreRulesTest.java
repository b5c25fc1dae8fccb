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
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCommands;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.QueueStart;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.StartEmpty;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import java.util.List;
import java.util.Map;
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
  void itNeedsATopicWithTiering() {
    MetadataImage image = Images.with(tiered(3, 3), "plain", 1, 1);

    assertThat(PartitionRestoreRules.find(image, "t", 1).value()).isEqualTo(partition(image, 1));
    assertThat(PartitionRestoreRules.find(image, "t", 2).isRefused()).isTrue();
    assertThat(PartitionRestoreRules.find(image, "plain", 0).error().message())
        .contains("never had tiering");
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
        .satisfies(source -> {
          assertThat(source.getGroupId()).isEqualTo(partition(once, 0).partition().raftGroupId());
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
        .map(group ->
            group.getQueues(0).getStartsList().stream().map(QueueStart::getOffset).toList())
        .containsExactly(List.of(2L, 10L), List.of(2L, 5L), List.of(2L, 2L));
  }

  private static MetadataCommand startEmpty(
      MetadataImage image, long offset, PartitionOfTopic... lost) {
    StartEmpty.Builder command = StartEmpty.newBuilder();
    List<Assignment> places =
        PartitionRestoreRules.placeEmpty(image, List.of(lost), id -> true).value();
    for (PartitionOfTopic one : lost) {
      command.addPartitions(
          PartitionRestoreRules.emptyStart(one, offset, 7)
              .setAssignment(places.get(command.getPartitionsCount())));
    }
    return MetadataCommand.newBuilder().setStartEmpty(command).build();
  }

  @Test
  void anEmptyStartTakesQueuesToItsOffsetAndNeedsNoObjectStore() {
    MetadataImage before =
        withQueue(LostPartitions.plain(3, 3), StoredQueueGroup.newBuilder().setGroup("q"));
    MetadataCommand command = startEmpty(before, 40, partition(before, 0), partition(before, 1));

    MetadataImage after = Images.apply(before, command);

    TopicImage topic = partition(after, 0).topic();
    assertThat(topic.partitions())
        .map(PartitionImage::raftGroupId)
        .containsExactly(before.nextRaftGroupId(), before.nextRaftGroupId() + 1);
    assertThat(topic.partitions()).allMatch(one -> one.replicas().equals(List.of(3)));
    assertThat(after.queueGroups().get("q").getQueues(0).getStartsList())
        .map(QueueStart::getOffset)
        .containsExactly(40L, 40L);
    assertThat(TopicTiering.wasEverOn(topic.config())).isFalse();
    assertThat(TopicTiering.adopts(topic.config(), 1)).isTrue();
    assertThat(Images.apply(after, command).topics()).isEqualTo(after.topics());
  }

  @Test
  void aCoordinatorStartsEmptyOnceWithNewLivesInItsRaftGroup() {
    MetadataImage formed = Images.upgraded(Images.formed(3), 3);
    MetadataImage before =
        givenUp(
            Images.apply(formed, TopicCommands.createCoordinators(formed, id -> true, 0).value()),
            3);
    PartitionOfTopic lost = before.partitionOf(MetadataImage.FIRST_COORDINATOR_RAFT_GROUP);
    MetadataCommand command = startEmpty(before, 0, lost);

    MetadataImage after = Images.apply(before, command);

    PartitionImage anew = after.partitionOf(lost.partition().raftGroupId()).partition();
    assertThat(anew.replicas()).containsExactlyInAnyOrder(1, 2);
    assertThat(anew.createdWith())
        .isEqualTo(anew.target())
        .doesNotContainAnyElementsOf(lost.partition().present());
    assertThat(Images.apply(after, command).topics()).isEqualTo(after.topics());
  }
}
