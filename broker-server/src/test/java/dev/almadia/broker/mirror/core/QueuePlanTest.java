// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.Failure;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorGroupState;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueuePartition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class QueuePlanTest {
  private final QueueGroup.Builder source = QueueGroup.newBuilder().setEtag("50");
  private final QueuePartition.Builder there =
      source.addQueuesBuilder().setTopic("jobs").addPartitionsBuilder().setOldestOffset(4);
  private MetadataImage image =
      Images.with(Images.with(Images.brokers(1), "jobs", 1, 1), "dead", 1, 1);
  private long copiedOffset = 10;
  private long lagMs;
  private MirrorReports earlier = new MirrorReports(List.of());
  private Map<LaneName, Long> oldestOffsets = Map.of();
  private boolean isVerified = true;
  private Compared compared;

  QueuePlanTest() {
    adoptBy("first", true);
  }

  @Test
  void aQueueFollowsBothWaysAndAnEqualOneCostsNoCommand() {
    source.getConfigBuilder().setPaused(true).setKeyOrder(true);
    assertThat(offsetAfterRound()).isEqualTo(4);
    assertThat(queue().group().getConfig()).isEqualTo(source.getConfig());
    assertThat(state()).isEqualTo(MirrorGroupState.MIRROR_GROUP_STATE_READY);
    assertThat(plan()).isEmpty();

    source.setEtag("51");
    there.setOldestOffset(1);
    assertThat(offsetAfterRound()).isEqualTo(1);
  }

  @Test
  void aPositionNeverPassesTheCopy() {
    there.setOldestOffset(15);
    assertThat(offsetAfterRound()).isEqualTo(10);
    assertThat(state()).isEqualTo(MirrorGroupState.MIRROR_GROUP_STATE_WAITING);
    assertThat(gapKinds()).isEmpty();

    lagMs = Completeness.RECENT_MS;
    assertThat(offsetAfterRound()).isEqualTo(10);
    assertThat(gapKinds()).containsExactly(MirrorGapKind.MIRROR_GAP_KIND_BEHIND);

    promote();
    assertThat(offsetAfterRound()).isEqualTo(10);
  }

  @Test
  void anUnknownPositionMovesNothing() {
    round();
    there.setOldestOffset(8);
    isVerified = false;
    assertThat(offsetAfterRound()).isEqualTo(4);

    isVerified = true;
    there.setFailure(Failure.getDefaultInstance());
    assertThat(offsetAfterRound()).isEqualTo(4);
    assertThat(gapKinds()).containsExactly(MirrorGapKind.MIRROR_GAP_KIND_BEHIND);
  }

  @Test
  void kafkasLagShowsJobsThatItsStartDoesNot() {
    source.clearEtag();
    there.getStatsBuilder().setBacklog(1);
    assertThat(offsetAfterRound()).as("any job may be the unfinished one").isEqualTo(4);

    there.getStatsBuilder().setBacklog(0);
    assertThat(offsetAfterRound()).isEqualTo(10);

    copiedOffset = 13;
    there.getStatsBuilder().setBacklog(3);
    assertThat(offsetAfterRound()).as("after three new jobs").isEqualTo(10);

    there.getStatsBuilder().setBacklog(9);
    assertThat(offsetAfterRound()).as("after a reset").isEqualTo(4);
  }

  @Test
  void aStartAtTheEndDoesNotPassLaterJobs() {
    there.setOldestOffset(SourceQueues.LATEST);
    assertThat(offsetAfterRound()).isEqualTo(10);
    copiedOffset = 20;
    assertThat(offsetAfterRound()).isEqualTo(10);
  }

  @Test
  void aNewGroupAtTheEndStartsWhereTheCopyEndedBeforeItAppeared() {
    source.clearEtag();
    plan();

    copiedOffset = 20;
    there.setOldestOffset(SourceQueues.LATEST);
    assertThat(offsetAfterRound()).isEqualTo(10);
    assertThat(offsetAfterRound()).isEqualTo(10);
  }

  @Test
  void aCopyThatLaggedDoesNotTellWhereANewGroupBegan() {
    lagMs = Completeness.RECENT_MS;
    plan();

    lagMs = 0;
    copiedOffset = 20;
    there.setOldestOffset(SourceQueues.LATEST);
    assertThat(offsetAfterRound()).isEqualTo(20);
  }

  @Test
  void aStartAtTheEndIsAGapWhileWorkersMayHoldEarlierJobs() {
    source.clearEtag();
    there.setOldestOffset(SourceQueues.LATEST);
    round();
    assertThat(gapKinds()).isEmpty();

    source.getQueuesBuilder(0).setWorkerCount(1);
    round();
    assertThat(gapKinds()).containsExactly(MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT);
  }

  @Test
  void aUsedQueueStaysUntilTheNextAdoption() {
    round();
    put(queue().groupWith(queue().claimed()));
    long usedId = queue().start(0).getId();
    there.setOldestOffset(8);
    assertThat(offsetAfterRound()).isEqualTo(4);
    assertThat(state()).isEqualTo(MirrorGroupState.MIRROR_GROUP_STATE_MOVED);

    adoptBy("second", true);
    there.setOldestOffset(4);
    round();
    assertThat(queue().start(0).getId()).as("the old progress is dropped").isGreaterThan(usedId);
  }

  @Test
  void anAdoptedQueueKeepsItsPositionUntilTheSourceRunsAJob() {
    adoptAfterWorkUntil(7);
    assertThat(offsetAfterRound()).isEqualTo(7);
    assertThat(gapKinds()).containsExactly(MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT);
    assertThat(plan()).isEmpty();

    there.getStatsBuilder().setDeliveries(1);
    assertThat(offsetAfterRound()).isEqualTo(4);
    assertThat(gapKinds()).isEmpty();
  }

  @Test
  void aSeekOnTheSourceMovesAnAdoptedQueueBack() {
    adoptAfterWorkUntil(7);
    round();

    source.setEtag("51");
    assertThat(offsetAfterRound()).isEqualTo(4);
  }

  private void adoptAfterWorkUntil(long offset) {
    round();
    put(queue().groupWith(queue().claimed()));
    adoptBy("second", true);
    oldestOffsets = Map.of(queue().lane(0), offset);
  }

  @Test
  void aUsedQueueThatAdvancesOnTheSourceIsAGap() {
    round();
    put(queue().groupWith(queue().claimed()));
    round();
    assertThat(gapKinds()).isEmpty();

    there.setOldestOffset(5);
    round();
    assertThat(gapKinds()).containsExactly(MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT);
  }

  @Test
  void aUsedQueueIsDetachedOnlyIfItGoesOnAtTheSource() {
    round();
    put(queue().groupWith(queue().claimed()));
    source.getConfigBuilder().setPaused(true);
    round();
    assertThat(MirrorGaps.detachedTopics(compared)).isEmpty();
    source.getQueuesBuilder(0).setWorkerCount(1);
    round();
    assertThat(MirrorGaps.detachedTopics(compared)).containsExactly("jobs");
    source.getQueuesBuilder(0).clearWorkerCount();
    there.setOldestOffset(5);
    round();
    assertThat(MirrorGaps.detachedTopics(compared)).containsExactly("jobs");
  }

  @Test
  void aClaimDefeatsAMoveOrDeletionThatWasPlannedBeforeIt() {
    round();
    there.setOldestOffset(8);
    MetadataCommand move = plan().orElseThrow();
    source.clear();
    MetadataCommand deletion = plan().orElseThrow();

    put(queue().groupWith(queue().claimed()));

    assertThat(List.of(move, deletion))
        .allMatch(
            late -> MetadataImages.apply(image, image.revision() + 1, late).outcome().isRefused());
  }

  @Test
  void aMirrorThatBecomesWholeLeavesExistingQueuesAlone() {
    adoptBy("old", false);
    put(
        StoredQueueGroup.newBuilder()
            .setGroup("mail")
            .addQueues(
                StoredQueue.newBuilder()
                    .setTopic("jobs")
                    .setTopicId(image.topic("jobs").topicId())));
    assertThat(queue().isUnclaimed(image)).isFalse();

    StoredMirror.Builder whole = image.mirrors().get("old").toBuilder();
    whole.getMirrorBuilder().setWhole(true);
    apply(MetadataCommand.newBuilder().setPutMirror(whole));

    assertThat(offsetAfterRound()).isZero();
  }

  @Test
  void onlyANewerAnswerProvesARemoval() {
    round();
    source.clearQueues().setEtag("49");
    assertThat(plan()).isEmpty();

    source.setEtag("51");
    round();
    assertThat(image.queueGroups()).isEmpty();
  }

  @Test
  void afterAPromotionOnlyThePositionFollows() {
    round();
    promote();
    there.setOldestOffset(8);
    source.getConfigBuilder().setPaused(true);
    assertThat(offsetAfterRound()).isEqualTo(8);
    assertThat(queue().config().getPaused()).isFalse();

    source.clear();
    assertThat(plan()).isEmpty();
  }

  @Test
  void anAdoptedQueueThatTheSourceLacksStaysAndIsNamed() {
    round();
    adoptBy("second", true);
    source.clear();
    assertThat(plan()).isEmpty();
    assertThat(gapKinds()).containsExactly(MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT);
  }

  @Test
  void aQueueOfATopicThatWasCopiedAnewIsNamedIfTheSourceLacksIt() {
    var queue = StoredQueue.newBuilder().setTopic("jobs").setTopicId(image.topic("jobs").topicId());
    put(StoredQueueGroup.newBuilder().setGroup("mail").addQueues(queue));
    source.clear();
    assertThat(plan()).isEmpty();
    assertThat(gapKinds()).containsExactly(MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT);
  }

  @Test
  void deadLettersGoOnlyToATopicOfTheMirror() {
    source.getConfigBuilder().setDeadLetterTopic("dead");
    round();
    assertThat(queue().group().getDeadLetterTopicId()).isZero();
    assertThat(gapKinds()).containsExactly(MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT);

    setOrigin("dead", image.topic("jobs").origin().toBuilder());
    round();
    assertThat(queue().group().getDeadLetterTopicId()).isEqualTo(image.topic("dead").topicId());
    assertThat(gapKinds()).isEmpty();
  }

  private Optional<MetadataCommand> plan() {
    TopicImage topic = image.topic("jobs");
    var report =
        MirrorReport.newBuilder()
            .setGroupId(topic.partitions().get(0).raftGroupId())
            .setVerified(isVerified)
            .setLagMs(lagMs)
            .setState(
                MirrorState.newBuilder()
                    .setRevision(topic.origin().getRevision())
                    .setOn(topic.isMirrored())
                    .setCopiedOffset(copiedOffset));
    var plan =
        new QueuePlan(
            image, Map.of("jobs", topic), "mail", new SourceQueues(source.build(), false, ""));
    var reports = new MirrorReports(List.of(report.build()));
    Optional<MetadataCommand> command =
        plan.follow(new QueuePlan.Here(reports, earlier, oldestOffsets));
    earlier = reports;
    compared = QueuePlan.compared(Set.of("jobs"), List.of(plan));
    return command;
  }

  private void round() {
    plan().ifPresent(command -> apply(command.toBuilder()));
  }

  private long offsetAfterRound() {
    round();
    return queue().start(0).getOffset();
  }

  private QueueImage queue() {
    return QueueImage.find(image, "mail", "jobs");
  }

  private MirrorGroupState state() {
    return compared.groups().get(0).getState();
  }

  private List<MirrorGapKind> gapKinds() {
    return compared.gaps().stream().map(MirrorGap::getKind).toList();
  }

  private void adoptBy(String mirror, boolean isWhole) {
    apply(
        MetadataCommand.newBuilder()
            .setPutMirror(
                StoredMirror.newBuilder()
                    .setMirror(Mirror.newBuilder().setMirror(mirror).setWhole(isWhole))));
    setOrigin(
        "jobs",
        MirrorOrigin.newBuilder().setMirror(mirror).setMirrorId(image.revision()).setAdoptedMs(1));
  }

  private void promote() {
    setOrigin("jobs", image.topic("jobs").origin().toBuilder().clearRevision().setPromoted(true));
  }

  private void setOrigin(String topic, MirrorOrigin.Builder origin) {
    apply(MirrorSpecs.setOrigins(List.of(image.topic(topic)), any -> origin, 1).toBuilder());
  }

  private void put(StoredQueueGroup.Builder group) {
    apply(MetadataCommand.newBuilder().setPutQueueGroup(group));
  }

  private void apply(MetadataCommand.Builder command) {
    image = Images.apply(image, command.build());
  }
}
