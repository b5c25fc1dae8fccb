// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.internal.v1.CopyOffsets;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorOrigin;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class OffsetRoundTest {
  private static final SourcePartition PARTITION =
      new SourcePartition("orders", "id", 0, "kafka:9092", 0);
  private static final SourceTopic ORDERS = new SourceTopic("orders", "id", List.of(PARTITION));
  private static final GroupSource PLACE = GroupSource.newBuilder().setTopic("orders").build();
  private static final MirrorReports COPIED_100 =
      new MirrorReports(
          List.of(
              MirrorReport.newBuilder()
                  .setGroupId(1024)
                  .setVerified(true)
                  .setState(
                      MirrorState.newBuilder().setRevision(1).setOn(true).setCopiedOffset(100))
                  .build()));

  private final Mirror.Builder mirror = Mirror.newBuilder().setWhole(true);
  private final MirrorOrigin.Builder origin =
      MirrorOrigin.newBuilder().setRevision(1).setSourceUuid("id");
  private final GroupRecord.Builder here = GroupRecord.newBuilder().setGroup("billing");
  private final Set<String> running = new HashSet<>();
  private Map<String, SourceTopic> source = Map.of("orders", ORDERS);
  private long sourceEnd = 100;
  private long nowMs;
  private Group details;
  private OffsetRound round;

  private List<TopicImage> topics() {
    return List.of(
        new TopicImage(
            "orders",
            1,
            1,
            TopicConfig.newBuilder().setMirroredFrom(origin).build(),
            Map.of(),
            Images.with(Images.brokers(1), "orders", 1, 1).topic("orders").partitions(),
            1,
            1,
            0,
            "",
            List.of()));
  }

  private Map<SourcePartition, SourceRange> ranges() {
    return Map.of(PARTITION, new SourceRange(0, sourceEnd, sourceEnd));
  }

  private PartitionRecord.Builder hasHere(long offset) {
    return here.addPartitionsBuilder()
        .setSource(PLACE.toBuilder().setTopicId(1))
        .setCommittedOffset(offset)
        .setCommitTimeMs(5_000);
  }

  private void committedThere(long seconds, boolean isCopy) {
    details =
        Group.newBuilder()
            .addPartitions(
                GroupPartition.newBuilder()
                    .setSource(TopicPartition.newBuilder().setTopic("orders"))
                    .setCommitTime(Timestamp.newBuilder().setSeconds(seconds))
                    .setCopied(isCopy))
            .build();
  }

  /** The commands, gaps and states of a round in which the source has this offset; -1 for none. */
  private String roundWith(long offset) {
    round =
        new OffsetRound(
            mirror.build(),
            topics(),
            new OffsetRound.Logs(source, ranges(), COPIED_100, nowMs),
            CopyOffsets.getDefaultInstance(),
            round);
    var offsets = List.of(OffsetToCommit.newBuilder().setSource(PLACE).setOffset(offset).build());
    var there = new SourceGroups(new TreeMap<>(Map.of("billing", offsets)), running, Map.of(), "");
    List<String> words = new ArrayList<>();
    for (GroupCommand command : round.commands(new GroupSides(here.build(), there, details))) {
      command.getCopy().getOffsetsList().forEach(one -> words.add("set " + one.getOffset()));
      command.getCopy().getRemovedList().forEach(one -> words.add("remove"));
    }
    round.compared(List.of()).gaps().forEach(gap -> words.add(gap.getKind().name()));
    round.compared(List.of()).groups().forEach(group -> words.add(group.getState().name()));
    return String.join(" ", words).replaceAll("MIRROR_(GAP_KIND|GROUP_STATE)_", "");
  }

  @Test
  void aGroupCanMoveOnceItsMembersHaveStopped() {
    running.add("billing");
    assertThat(roundWith(50)).isEqualTo("set 50 WAITING");
    running.clear();
    assertThat(roundWith(60)).isEqualTo("set 60 READY");
  }

  private String firstRoundWith(long offset) {
    round = null;
    return roundWith(offset);
  }

  @Test
  void aGroupWithoutMembersWaitsUntilItsCommitsEnd() {
    roundWith(50);
    assertThat(List.of(roundWith(60), roundWith(60))).containsOnly("set 60 WAITING");
    nowMs += 12_000;
    assertThat(roundWith(60)).isEqualTo("set 60 READY");
  }

  @Test
  void anOffsetWaitsOnlyForRecordsThatExist() {
    assertThat(roundWith(150)).isEqualTo("set 100 LEFT_OUT NOT_COPIED");
    sourceEnd = 150;
    assertThat(roundWith(150)).isEqualTo("set 100 BEHIND WAITING");
  }

  @Test
  void aDeletionFollowsInTheSecondRoundOfAWholeMirror() {
    hasHere(90).setCopiedRound(1);
    assertThat(roundWith(-1)).isEqualTo("BEHIND WAITING");
    assertThat(roundWith(-1)).isEqualTo("remove READY");
    mirror.clearWhole();
    assertThat(roundWith(-1)).isEqualTo("LEFT_OUT NOT_COPIED");
  }

  @Test
  void anOffsetOutlivesTheSourcesAfterAPromotionAMoveOrTheTopicsDeletion() {
    hasHere(90).setCopiedRound(1);
    origin.setPromoted(true);
    assertThat(roundWith(-1)).isEmpty();
    origin.clearPromoted();
    here.addMembersBuilder();
    assertThat(roundWith(-1)).isEmpty();
    here.clearMembers();
    source = Map.of();
    assertThat(roundWith(-1)).isEmpty();
  }

  @Test
  void aMovedGroupThatAdvancesOnTheSourceIsAGap() {
    hasHere(50);
    assertThat(roundWith(40)).isEqualTo("MOVED");
    assertThat(roundWith(60)).isEqualTo("LEFT_OUT NOT_COPIED");
  }

  @Test
  void aGroupThatIsFurtherHereIsDetachedWhileItHasMembersThere() {
    hasHere(50);
    running.add("billing");
    assertThat(roundWith(40)).isEqualTo("LEFT_OUT MOVED");
    assertThat(MirrorGaps.detachedTopics(round.compared(List.of()))).containsExactly("orders");
    running.clear();
    roundWith(40);
    assertThat(MirrorGaps.detachedTopics(round.compared(List.of()))).isEmpty();
  }

  @Test
  void aCommitFromBeforeAnAdoptionYieldsOnlyToANewerOne() {
    hasHere(50);
    origin.setAdoptedMs(9_000);
    assertThat(List.of(firstRoundWith(40), firstRoundWith(50), firstRoundWith(60)))
        .containsExactly("READY", "set 50 READY", "set 60 READY");
    committedThere(6, true);
    assertThat(firstRoundWith(40)).isEqualTo("READY");
    committedThere(4, true);
    assertThat(roundWith(60)).doesNotContain("set");
    committedThere(6, false);
    assertThat(firstRoundWith(40)).isEqualTo("set 40 READY");
    assertThat(List.of(roundWith(-1), roundWith(-1))).containsOnly("LEFT_OUT NOT_COPIED");
  }

  @Test
  void anOddGroupIsNamedAndBlocksNothing() {
    roundWith(50);
    round.failed("odd\n", List.of(), GroupNames.check("group", "odd\n").error());

    assertThat(round.compared(List.of()).gaps())
        .singleElement()
        .matches(gap -> gap.getKind() == MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT)
        .matches(gap -> gap.getNote().getMessage().startsWith("group 'odd"));
  }

  private MirrorGap obstacleOfNotes() {
    return new SourceNotes(List.of(), List.of(ORDERS), ranges())
        .obstacle(mirror.build(), topics(), COPIED_100);
  }

  @Test
  void aProducersNoteNeverArrivesBeforeItsRecords() {
    assertThat(obstacleOfNotes()).isNull();
    sourceEnd = 101;
    assertThat(obstacleOfNotes().getKind()).isEqualTo(MirrorGapKind.MIRROR_GAP_KIND_BEHIND);
    sourceEnd = 100;
    mirror.addTopics("orders");
    assertThat(obstacleOfNotes().getKind()).isEqualTo(MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT);
  }
}
