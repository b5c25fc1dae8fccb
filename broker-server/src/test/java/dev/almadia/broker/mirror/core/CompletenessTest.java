// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import static dev.almadia.broker.mirror.core.Completeness.Standard.EXACT;
import static dev.almadia.broker.mirror.core.Completeness.Standard.RECENT;
import static dev.almadia.broker.mirror.core.PromotionGateTest.PARTITION;
import static dev.almadia.broker.mirror.core.PromotionGateTest.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.cluster.core.health.MirrorFindings;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.Finding;
import dev.almadia.v1.MirrorCompleteness;
import dev.almadia.v1.MirrorNote;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class CompletenessTest {
  private final MirrorReport.Builder report =
      MirrorReport.newBuilder()
          .setGroupId(1024)
          .setVerified(true)
          .setLagMs(100)
          .setState(MirrorState.newBuilder().setRevision(1).setOn(true).setCopiedOffset(10));
  private final StoredMirror.Builder stored = StoredMirror.newBuilder();
  private final Map<String, SourceTopic> source =
      new TreeMap<>(Map.of("orders", new SourceTopic("orders", "id", List.of(PARTITION))));
  private List<TopicImage> topics = List.of(TOPIC);
  private SourceRange range = new SourceRange(0, 10, 10);
  private Map<String, String> transactions = Map.of();
  private Compared groups = new Compared(Set.of("orders"), List.of(), List.of());
  private MirrorNote failure;

  private MirrorCompleteness judge(Completeness.Standard standard, String... names) {
    var facts =
        new Completeness.Facts(
            source,
            Map.of(PARTITION, range),
            transactions,
            new MirrorReports(List.of(report.build())),
            failure);
    return new Completeness(
            stored.build(), topics, facts, Map.of(MirrorCode.GROUPS_NOT_COPIED, groups))
        .of(Set.of(names), standard);
  }

  private void assertFirstGap(Completeness.Standard standard, String kind, String text) {
    MirrorCompleteness judged = judge(standard);
    assertThat(judged.getComplete()).isEqualTo(kind.equals("LEFT_OUT"));
    assertThat(judged.getGaps(0).getKind().name()).endsWith(kind);
    assertThat(MirrorGaps.sentenceOf(judged.getGaps(0))).contains(text);
  }

  private String findingAfter(long lastedMs) {
    return MirrorFindings.of("old", judge(RECENT).getGaps(0), lastedMs)
        .map(Finding::getCode)
        .orElse("");
  }

  @Test
  void anEqualCopyHasNoGap() {
    assertThat(judge(EXACT)).isEqualTo(MirrorCompleteness.newBuilder().setComplete(true).build());
  }

  @Test
  void recentWritesAndTransactionsHoldUpOnlyAPromotion() {
    transactions = Map.of("orders", "a gRPC transaction is open");
    assertFirstGap(EXACT, "BEHIND", "gRPC");
    range = new SourceRange(0, 10, 12);
    assertFirstGap(EXACT, "BEHIND", "transaction is open on the source at offset 10");
    range = new SourceRange(0, 12, 12);
    assertFirstGap(EXACT, "BEHIND", "0:12, and this copy 0:10");
    assertThat(judge(RECENT).getComplete()).isTrue();
  }

  @Test
  void transactionsThatTheSourceHidesAreNamed() {
    transactions = Map.of("", "no right");
    assertFirstGap(EXACT, "LEFT_OUT", "no right");
  }

  @Test
  void equalEndsProveNothingWithoutARecentComparison() {
    report.setLagMs(5_000);
    assertFirstGap(RECENT, "BEHIND", "has not heard");
    report.setLagMs(0).setVerified(false);
    assertFirstGap(EXACT, "BEHIND", "has not heard");
  }

  @Test
  void aTopicThatCannotBeReadIsBlocked() {
    report.setNote(MirrorCode.SOURCE_REFUSED.note("no right Read"));
    assertFirstGap(RECENT, "BLOCKED", "no right Read");
  }

  @Test
  void aCopyThatStartsLaterIsBlocked() {
    report.getStateBuilder().setStartOffset(7);
    assertFirstGap(RECENT, "BLOCKED", "oldest offsets 0:7");
    assertThat(findingAfter(0)).isEqualTo("MIRROR_STOPPED");
  }

  @Test
  void newPartitionsAndTopicsOfTheSourceAreGaps() {
    source.put("bills", new SourceTopic("bills", "", List.of()));
    assertFirstGap(RECENT, "BEHIND", "bills");
    assertThat(judge(RECENT, "orders").getComplete()).isTrue();
    source.put("orders", new SourceTopic("orders", "id", List.of(PARTITION, PARTITION)));
    assertFirstGap(RECENT, "BEHIND", "number of partitions");
    assertThat(judge(RECENT).getGapsList()).noneMatch(MirrorGaps::isLag);
    source.put("orders", new SourceTopic("orders", "other", List.of(PARTITION)));
    assertFirstGap(RECENT, "BLOCKED", "created the topic again");
  }

  @Test
  void whatWasNotComparedIsNotEqual() {
    groups = new Compared(Set.of(), List.of(), List.of());
    assertFirstGap(RECENT, "BEHIND", "not compared");
    groups = MirrorGaps.afterFailure(groups, MirrorCode.GROUPS_NOT_COPIED.note("no coordinator"));
    assertFirstGap(RECENT, "BEHIND", "no coordinator");
    assertThat(findingAfter(0)).isEmpty();
    assertThat(findingAfter(3_600_000)).isEqualTo("MIRROR_LAGGING");
  }

  @Test
  void aMisspeltNameOrNoMatchAtAllIsBlocked() {
    stored.getMirrorBuilder().addTopics("later-*");
    assertFirstGap(RECENT, "LEFT_OUT", "'later-*' selects none");
    topics = List.of();
    assertFirstGap(RECENT, "BLOCKED", "has no topic");
    topics = List.of(TOPIC);
    stored.getMirrorBuilder().addTopics("bils");
    assertFirstGap(RECENT, "BLOCKED", "'bils' selects none");
  }

  @Test
  void topicsThatAreLeftOutAreNamed() {
    source.put("__offsets", new SourceTopic("__offsets", "", List.of()));
    assertFirstGap(EXACT, "LEFT_OUT", "__offsets");
  }

  @Test
  void missedRecordsAndTombstonesWarn() {
    report.getStateBuilder().setMissedOffsets(3);
    assertThat(findingAfter(0)).isEqualTo("MIRROR_DIFFERS");
    report.getStateBuilder().clearMissedOffsets().setMayLackTombstones(true);
    assertThat(findingAfter(0)).isEqualTo("MIRROR_DIFFERS");
    report.setWasCompacted(true).getStateBuilder().clearMayLackTombstones();
    assertThat(findingAfter(0)).isEqualTo("MIRROR_DIFFERS");
  }

  @Test
  void tombstonesAtRiskBlockACopyIfItsLeaderCanClearThem() {
    report.getStateBuilder().setMayLackTombstones(true);
    assertFirstGap(RECENT, "LEFT_OUT", "mirrors verify");

    report.setClearsTombstoneRisk(true);
    assertFirstGap(RECENT, "BLOCKED", "mirrors verify");
    assertThat(findingAfter(0)).isEqualTo("MIRROR_DIFFERS");
  }

  @Test
  void onlyAPromotedTopicNeedsNoSource() {
    failure = MirrorCode.SOURCE_UNREACHABLE.note("it is gone");
    assertFirstGap(RECENT, "BEHIND", "it is gone");
    var config = TOPIC.config().toBuilder();
    config.getMirroredFromBuilder().setPromoted(true);
    topics =
        List.of(
            new TopicImage(
                "orders",
                1,
                1,
                config.build(),
                Map.of(),
                TOPIC.partitions(),
                1,
                1,
                0,
                "",
                List.of()));
    assertFirstGap(RECENT, "LEFT_OUT", "it is gone");

    failure = null;
    report.getStateBuilder().setSourceEndOffset(15);
    assertFirstGap(RECENT, "LEFT_OUT", "without the source's last 5 offsets");
  }

  @Test
  void aHiddenGapKeepsItsKindAndLosesItsNames() {
    report.getStateBuilder().setStartOffset(7);
    assertThat(MirrorGaps.visible(judge(RECENT).getGapsList(), gap -> false))
        .singleElement()
        .matches(MirrorGaps::isBlocked)
        .asString()
        .doesNotContain("orders", "0:7");
  }

  @Test
  void anAnswerIsBounded() {
    MirrorNote large = MirrorCode.DIFFERS.note("x".repeat(100_000));
    assertThat(MirrorGaps.bounded(Collections.nCopies(9, large))).hasSize(5);
  }
}
