// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static dev.almadia.broker.partition.core.segment.CompactionRules.DIRTY_RATIO_DEFAULT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.retention.RetentionLimits.LogEnd;
import dev.almadia.broker.partition.core.segment.CompactionRules.Moment;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each segment here has ten offsets. */
class CompactionRulesTest {
  private static final long NEVER = Long.MAX_VALUE;
  private static final long MIN_AGE_MS = 1_000;
  private static final long MAX_AGE_MS = 10_000;
  private static final long DELETES_MS = 3_000;

  /** A segment is full at 10,000 bytes or 1,000 records, and 500 bytes are worth a pass. */
  private static final SegmentLimits LIMITS =
      new SegmentLimits(10_000, 1_000, 100, 100, 500, 4, 0, 0, 0, 0, 0);

  private static final CompactionRules RULES = rules(MIN_AGE_MS, NEVER, DIRTY_RATIO_DEFAULT);

  private final SegmentListState.Builder state = SegmentListState.newBuilder();

  @ParameterizedTest
  @CsvSource({"0.01, 0.01", "2,", "NaN,", "soon,"})
  void theMaximumAgeWinsOverTheMinimumAndKafkasLabelsCount(String label, Double ratio) {
    TopicConfig config =
        TopicConfig.newBuilder()
            .setCompactionMinAgeMs(9)
            .setCompactionMaxAgeMs(5)
            .setCompactionDeletesMs(3)
            .build();
    Map<String, String> labels =
        Map.of("kafka.segment.ms", "7", "kafka.min.cleanable.dirty.ratio", label);
    var topic = new TopicImage("t", 1, 3, config, labels, List.of(), 1, 1, 0, "", List.of());

    assertThat(CompactionRules.of(topic, LIMITS))
        .isEqualTo(
            new CompactionRules(
                5, 5, 3, false, 7, ratio == null ? DIRTY_RATIO_DEFAULT : ratio, LIMITS));
  }

  @ParameterizedTest
  @CsvSource({
    // listed bytes, new bytes, new records, low disk, due
    "    0,   499,    1, false, false",
    "    0,   500,    1, false, true",
    " 4000,  1999,    1, false, false",
    " 4000,  2000,    1, false, true",
    " 4000,   499,    1, true,  false",
    " 4000,   500,    1, true,  true",
    "90000,  9999,  999, false, false",
    "90000, 10000,    1, false, true",
    "90000,     1, 1000, false, true"
  })
  void rollsWhatFillsASegmentOrIsWorthAPass(
      long listedBytes, long bytes, long records, boolean isDiskLow, boolean isDue) {
    add(listedBytes, 0);
    var first = new LoggedBatch(1, 10, 11, 0, listedBytes, listedBytes + 1);
    var end = new LogEnd(10 + records, listedBytes + bytes, 0);

    assertThat(
            RULES.isRollDue(
                list(), first, new Moment(0, age -> 0, RetentionHold.NONE, end, isDiskLow)))
        .isEqualTo(isDue);
  }

  @ParameterizedTest
  @CsvSource({
    // minimum age, interval, age of the roll
    "1000, 99999, 9000",
    "8000, 99999, 5000",
    "1000,   200,  200",
    "8000,   200, 1000"
  })
  void rollsEarlyEnoughForTheMaximumAge(long minAgeMs, long intervalMs, long dueMs) {
    var rules = rules(minAgeMs, intervalMs, DIRTY_RATIO_DEFAULT);
    var first = new LoggedBatch(1, 0, 1, 0, 0, 1);

    assertThat(rules.isRollDue(list(), first, withLog(1, dueMs - 1))).isFalse();
    assertThat(rules.isRollDue(list(), first, withLog(1, dueMs))).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    // segments that wait for a pass, bytes of each, bytes in the log, due
    " 0,  1,  99, false",
    " 0,  1, 100, true",
    "15, 10,   1, true",
    "16, 10, 300, false",
    "16,  1,  83, false",
    "16,  1,  84, true"
  })
  void theIntervalRollsOnlyForAPassAndLeavesFewSegmentsWaiting(
      int waiting, long waitingBytes, long bytes, boolean isDue) {
    add(9_900, 0);
    mark(10, 0);
    for (int i = 0; i < waiting; i++) {
      add(waitingBytes, 0);
    }
    var first = new LoggedBatch(1, 999, 1_000, 0, state.getEndBytes(), state.getEndBytes() + 1);

    assertThat(rules(0, 100, 0.01).isRollDue(list(), first, withLog(bytes, 100))).isEqualTo(isDue);
  }

  @ParameterizedTest
  @CsvSource({"1900, 99, false", "1900, 100, true", "2000, 100, false"})
  void rollsWhatCompletesTheShareOfAPass(long waitingBytes, long bytes, boolean isDue) {
    add(4_000, 0);
    mark(10, 0);
    add(waitingBytes, 0);
    var first = new LoggedBatch(1, 20, 21, 0, state.getEndBytes(), state.getEndBytes() + 1);

    assertThat(RULES.isRollDue(list(), first, withLog(bytes, MIN_AGE_MS))).isEqualTo(isDue);
  }

  @Test
  void aRollEndsWithItsOldRecordsUnlessTheLastSegmentEndsNearThem() {
    assertThat(RULES.rollEndMs(list(), at(MIN_AGE_MS + 500))).isEqualTo(500);

    add(1, 500);
    assertThat(RULES.rollEndMs(list(), at(MIN_AGE_MS + 624))).isEqualTo(NEVER);
    assertThat(RULES.rollEndMs(list(), at(MIN_AGE_MS + 625))).isEqualTo(625);
  }

  @Test
  void aPassCoversOnlySegmentsOfTheMinimumAge() {
    add(1, 100);
    add(1, 200);

    assertThat(RULES.pass(list(), at(MIN_AGE_MS + 99), true)).isNull();
    assertThat(RULES.pass(list(), at(MIN_AGE_MS + 199), true).segments()).hasSize(1);
    assertThat(RULES.pass(list(), at(MIN_AGE_MS + 200), true).segments()).hasSize(2);
  }

  @Test
  void aSegmentThatAWrongClockDatedAheadHoldsNoLaterOneBack() {
    add(1, 999_999);
    add(1, 0);

    assertThat(RULES.pass(list(), at(MIN_AGE_MS), true).segments()).hasSize(2);
  }

  @Test
  void nothingAgesWhileTheClocksAreUncertain() {
    add(1, 100);
    mark(10, 100);
    var uncertain = new Moment(999_999, age -> 0, RetentionHold.NONE, end(), false);
    var withoutMinAge = rules(0, NEVER, DIRTY_RATIO_DEFAULT);

    assertThat(RULES.pass(list(), uncertain, true)).isNull();
    assertThat(withoutMinAge.pass(list(), uncertain, true).expiredBefore()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    // committed offset, most bytes that are held, covered segments
    "19, 9999, 1",
    "20, 9999, 2",
    "30, 9999, 3",
    " 0,  101, 1",
    " 0,  100, 2"
  })
  void aPassStopsBeforeWhatAGroupHolds(long offset, long bytesMax, int covered) {
    add(100, 0);
    add(100, 0);
    add(100, 0);
    var hold = new RetentionHold(offset, bytesMax);

    assertThat(
            RULES
                .pass(list(), new Moment(5_000, age -> 5_000, hold, end(), false), true)
                .segments())
        .hasSize(covered);
  }

  @Test
  void aPassIsDueWhenTheTableHasGrownByHalf() {
    add(4_000, 0);
    mark(10, 0);
    add(1_999, 0);
    assertThat(RULES.pass(list(), at(MIN_AGE_MS), false)).isNull();

    add(1, 0);
    assertThat(RULES.pass(list(), at(MIN_AGE_MS), false).isThorough()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"0.01, 99, false", "0.01, 100, true", "0.5, 9899, false", "0.5, 9900, true"})
  void theIntervalStartsNoPassBelowTheShareOfNewBytes(double ratio, long bytes, boolean isDue) {
    add(9_900, 0);
    mark(10, 0);
    add(bytes, 0);

    assertThat(rules(0, 100, ratio).pass(list(), at(MAX_AGE_MS - 1), false) != null)
        .isEqualTo(isDue);
  }

  @Test
  void fewNewBytesCountFromTheIntervalOnAndThePassIsThoroughAtTheMaximumAge() {
    add(1, 100);
    var rules = rules(MIN_AGE_MS, 2_000, DIRTY_RATIO_DEFAULT);

    assertThat(rules.pass(list(), at(2_099), false)).isNull();
    assertThat(rules.pass(list(), at(2_100), false)).isNotNull();
    assertThat(rules.pass(list(), at(MAX_AGE_MS + 99), false).isThorough()).isFalse();
    assertThat(rules.pass(list(), at(MAX_AGE_MS + 100), false).isThorough()).isTrue();

    mark(10, 2_100);
    assertThat(rules.pass(list(), at(999_999), false)).isNull();
  }

  @Test
  void whatAPassHasLeftGoesAtTheMaximumAgeIfAPassCanReachAllOfIt() {
    add(1, 0);
    add(1, 0);
    mark(20, 5_000);
    state.getCompactionBuilder().setSupersededSinceMs(100);
    long dueMs = MAX_AGE_MS + 100;
    var held = new Moment(dueMs, age -> dueMs, new RetentionHold(10, NEVER), end(), false);

    assertThat(RULES.pass(list(), at(dueMs - 1), false)).isNull();
    assertThat(RULES.pass(list(), at(dueMs), false).isThorough()).isTrue();
    assertThat(RULES.pass(list(), held, false)).isNull();
  }

  @Test
  void aTombstoneExpiresByTheAgeOfTheMarkAboveIt() {
    add(1, 0);
    add(1, 0).getKeysBuilder().setFirstTombstoneOffset(10);
    add(1, 0);
    mark(10, 1_000);
    mark(20, 2_000);
    mark(30, 4_000);

    assertThat(RULES.pass(list(), at(2_000 + DELETES_MS - 1), true).expiredBefore()).isEqualTo(10);
    assertThat(RULES.pass(list(), at(2_000 + DELETES_MS), true).expiredBefore()).isEqualTo(20);
  }

  @Test
  void anExpiredTombstoneStartsAPassOnlyAfterTheMaximumAge() {
    add(1, 0).getKeysBuilder().setFirstTombstoneOffset(0);
    mark(10, 1_000);
    long dueMs = 1_000 + DELETES_MS + MAX_AGE_MS;

    assertThat(RULES.pass(list(), at(dueMs - 1), false)).isNull();
    assertThat(RULES.pass(list(), at(dueMs), false).expiredBefore()).isEqualTo(9);
  }

  @Test
  void aKeptTombstoneStartsNoPassAndSurvivesOne() {
    add(1, 0).getKeysBuilder().setFirstTombstoneOffset(0);
    mark(10, 1_000);
    var rules =
        new CompactionRules(
            MIN_AGE_MS, MAX_AGE_MS, DELETES_MS, true, NEVER, DIRTY_RATIO_DEFAULT, LIMITS);

    assertThat(rules.pass(list(), at(999_999), false)).isNull();
    assertThat(rules.pass(list(), at(999_999), true).tombstonesBefore()).isZero();
    assertThat(rules.pass(list(), at(999_999), true).expiredBefore()).isEqualTo(9);
  }

  @ParameterizedTest
  @CsvSource({"false, 86400000, false", "true, 86400000, true", "true, 5000, false"})
  void aGrownTopicKeepsItsTombstonesUnlessTheUserSaysHowLong(
      boolean hasGrown, long deletesMs, boolean keeps) {
    TopicConfig config =
        TopicConfig.newBuilder()
            .setCompaction(Compaction.COMPACTION_ON)
            .setCompactionDeletesMs(deletesMs)
            .build();
    List<TopicImage.Growth> growths = hasGrown ? List.of(new TopicImage.Growth(1, 2)) : List.of();
    var topic = new TopicImage("t", 1, 3, config, Map.of(), List.of(), 2, 2, 0, "", growths);

    assertThat(CompactionRules.of(topic, LIMITS).keepsTombstones()).isEqualTo(keeps);
  }

  @Test
  void aPassTakesFewerSegmentsAtOnceIfOneHasTheKeysOfSeveral() {
    add(1, 0).getKeysBuilder().setKeys(LIMITS.records());
    assertThat(PassPlan.windowSize(list().segments(), LIMITS)).isEqualTo(LIMITS.mergedMax());

    add(1, 0).getKeysBuilder().setKeys(2 * LIMITS.records());
    assertThat(PassPlan.windowSize(list().segments(), LIMITS)).isEqualTo(LIMITS.mergedMax() / 2);
  }

  private static CompactionRules rules(long minAgeMs, long intervalMs, double dirtyRatio) {
    return new CompactionRules(
        minAgeMs, MAX_AGE_MS, DELETES_MS, false, intervalMs, dirtyRatio, LIMITS);
  }

  /** A moment at which the log has some bytes behind the list. */
  private Moment withLog(long bytes, long nowMs) {
    var end = new LogEnd(list().endOffset() + 1, state.getEndBytes() + bytes, 0);
    return new Moment(nowMs, age -> nowMs, RetentionHold.NONE, end, false);
  }

  @Test
  void theLastRecordNeverExpires() {
    add(1, 0).getKeysBuilder().setFirstTombstoneOffset(9);
    mark(10, 0);

    assertThat(RULES.pass(list(), at(999_999), false)).isNull();
    assertThat(RULES.pass(list(), at(999_999), true).expiredBefore()).isEqualTo(9);
  }

  private Segment.Builder add(long bytes, long appendMs) {
    long firstOffset = 10L * state.getSegmentsCount();
    return state
        .setEndBytes(state.getEndBytes() + bytes)
        .addSegmentsBuilder()
        .setFirstOffset(firstOffset)
        .setEndOffset(firstOffset + 10)
        .setBytes(bytes)
        .setFirstAppendMs(appendMs)
        .setLastAppendMs(appendMs);
  }

  private void mark(long offset, long timeMs) {
    state.getCompactionBuilder().addMarksBuilder().setOffset(offset).setTimeMs(timeMs);
  }

  private SegmentList list() {
    return new SegmentList(state.build());
  }

  private LogEnd end() {
    return new LogEnd(list().endOffset(), state.getEndBytes(), 0);
  }

  private Moment at(long nowMs) {
    return new Moment(nowMs, age -> nowMs, RetentionHold.NONE, end(), false);
  }
}
