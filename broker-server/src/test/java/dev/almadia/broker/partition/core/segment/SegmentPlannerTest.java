// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static dev.almadia.broker.partition.core.segment.ModelPartition.FULL;
import static dev.almadia.broker.partition.core.segment.ModelPartition.LIMITS;
import static dev.almadia.broker.partition.core.segment.ModelPartition.MAX_AGE_MS;
import static dev.almadia.broker.partition.core.segment.ModelPartition.PLAIN_AGE_MS;
import static dev.almadia.broker.partition.core.segment.ModelPartition.UPLOAD_LAG_MS;
import static dev.almadia.broker.partition.core.segment.ModelPartition.compacted;
import static dev.almadia.broker.partition.core.segment.ModelPartition.plain;
import static dev.almadia.broker.partition.core.segment.ModelPartition.tiered;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.segment.PlannerState.PassStage;
import dev.almadia.internal.v1.KeyCounts;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Each row of a table has a rule, a partition, and all jobs that follow until none is due. */
class SegmentPlannerTest {
  private static final String PASS = "StartPass ContinuePass";

  static Stream<Arguments> orderOfJobs() {
    return Stream.of(
        arguments(
            "the jobs run in their order",
            with(
                plain().segments(8, 1).upload().compaction(true).append(FULL),
                p -> p.isRestoring = true),
            "Adopt MarkUploads Roll " + "IndexKeys ".repeat(8) + PASS),
        arguments(
            "a restore goes before all else",
            with(plain().fail(true), p -> p.isRestoring = true),
            "Adopt"),
        arguments(
            "a file is given up before uploads are marked",
            tiered().segments(1, 1).upload().fail(true),
            "GiveUpFile MarkUploads"),
        arguments(
            "a file is given up before the next roll adds one",
            tiered().append(FULL).fail(true),
            "GiveUpFile Roll MarkUploads"),
        arguments(
            "a first segment is shortened once it has as much trimmed as kept",
            plain().segments(1, FULL).trim(FULL / 2),
            "Shorten"),
        arguments("a smaller trimmed part stays", plain().segments(1, FULL).trim(FULL / 2 - 1), ""),
        arguments(
            "steady retention over several segments writes nothing",
            plain().segments(2, FULL).trim(FULL - 1),
            ""),
        arguments(
            "on a low disk, a quarter of the segment's rest is worth shortening",
            with(plain().segments(3, FULL).trim(FULL / 5), p -> p.roomBytes = -1),
            "Shorten"),
        arguments(
            "not even a low disk is worth writing more",
            with(plain().segments(3, FULL).trim(1), p -> p.roomBytes = -1),
            ""),
        arguments(
            "an uploaded segment is not shortened",
            with(plain().segments(1, FULL).uploadAndMark().trim(FULL - 1), p -> p.roomBytes = -1),
            ""),
        arguments(
            "a segment is shortened before a pass starts",
            compacted().segments(1, FULL).trim(FULL / 2),
            "Shorten " + PASS),
        arguments("a failure without a file needs no change", plain().fail(false), ""),
        arguments(
            "rolls and key indexes alternate",
            plain().segments(2, 1).compaction(true).append(3 * FULL),
            "Roll IndexKeys Roll IndexKeys Roll " + PASS),
        arguments(
            "rolls and the steps of a pass alternate",
            compacted().segments(1, FULL).append(3 * FULL),
            "Roll StartPass Roll ContinuePass Roll " + PASS),
        arguments(
            "a pass takes the place of a merge",
            compacted().tiering(true).segments(8, 1),
            "MarkUploads " + PASS));
  }

  static Stream<Arguments> plainTopics() {
    return Stream.of(
        arguments("a young segment stays in the log", seenFull().after(PLAIN_AGE_MS - 1), ""),
        arguments("an old segment rolls", oldAndFull(), "Roll"),
        arguments("younger records stay", oldAndFull().append(2 * FULL), "Roll"),
        arguments(
            "an open segment that is due waits for nothing",
            with(
                plain().append(1),
                p -> {
                  p.isOpenSegmentDue = true;
                  p.journalLoad = 9;
                }),
            "Roll"),
        arguments("a busy journal goes first", with(oldAndFull(), p -> p.journalLoad = 1.1), ""),
        arguments(
            "a roll needs room", with(oldAndFull(), p -> p.roomBytes = 2 * LIMITS.bytes()), ""),
        arguments(
            "records that go soon stay in the log",
            with(oldAndFull(), p -> p.config.setRetentionTimeMs(2 * PLAIN_AGE_MS)),
            ""),
        arguments(
            "a cut waits for nothing",
            with(
                plain().append(1),
                p -> {
                  p.queueBytes = 1;
                  p.journalLoad = 9;
                  p.roomBytes = 0;
                }),
            "Roll"),
        arguments("a cut needs a record", with(plain(), p -> p.queueBytes = 1), ""),
        arguments("small segments stay", plain().segments(8, 1).uploadAndMark(), ""),
        arguments("a request is refused", plain().append(1).request(), "RefuseRequest"));
  }

  static Stream<Arguments> tieredTopics() {
    String upload = "Roll MarkUploads";
    return Stream.of(
        arguments("young records wait", tiered().append(FULL - 1).after(UPLOAD_LAG_MS / 2 - 1), ""),
        arguments(
            "a roll leaves time to upload", tiered().append(1).after(UPLOAD_LAG_MS / 2), upload),
        arguments("a full segment rolls at once", tiered().append(FULL), upload),
        arguments(
            "a low disk rolls at once", with(tiered().append(1), p -> p.roomBytes = -1), upload),
        arguments(
            "a record from a clock that was ahead rolls by the time that it has waited",
            with(tiered(), p -> p.aheadMs = 1L << 40).append(1).after(UPLOAD_LAG_MS / 2),
            upload),
        arguments(
            "a store that is behind holds up no roll",
            with(tiered().append(FULL), p -> p.isStoreFailing = true),
            upload),
        arguments(
            "a merge leaves out a lost segment", tiered().segments(8, 1).lose(3), "MarkUploads"),
        arguments(
            "the segments behind a lost one merge",
            tiered().segments(9, 1).lose(0),
            "MarkUploads Merge"),
        arguments("a cut rolls at once", with(tiered().append(1), p -> p.queueBytes = 1), upload),
        arguments(
            "an open transaction stays in the log",
            with(tiered().append(FULL), p -> p.firstOpenOffset = 0),
            ""),
        arguments("uploaded segments merge", tiered().segments(8, 1), "MarkUploads Merge"),
        arguments(
            "a merge needs the store",
            with(tiered().segments(8, 1), p -> p.isStoreFailing = true),
            "MarkUploads"),
        arguments(
            "a merge needs room",
            with(tiered().segments(8, 1), p -> p.roomBytes = 2 * LIMITS.bytes() - 1),
            "MarkUploads"),
        arguments(
            "a merge spans at most an eighth of the retention",
            with(
                tiered().segments(4, 1).after(1_001).segments(4, 1),
                p -> p.config.setRetentionTimeMs(8_000)),
            "MarkUploads"));
  }

  static Stream<Arguments> compactedTopics() {
    return Stream.of(
        arguments("a few young records wait", compacted().append(4), ""),
        arguments("enough records are compacted", compacted().append(5), "Roll " + PASS),
        arguments(
            "old records are compacted", compacted().append(1).after(MAX_AGE_MS), "Roll " + PASS),
        arguments(
            "keys that do not fit are rolled",
            with(compacted().append(1), p -> p.hasTooManyKeys = true),
            "Roll"),
        arguments("a cut rolls", with(compacted().append(1), p -> p.queueBytes = 1), "Roll"),
        arguments(
            "the lag of tiering rolls",
            compacted().tiering(true).append(1).after(UPLOAD_LAG_MS),
            "Roll MarkUploads"),
        arguments(
            "a low disk makes fewer bytes worth a pass",
            with(compacted().segments(2, FULL).passed().append(5), p -> p.roomBytes = -1),
            "Roll " + PASS),
        arguments(
            "a large table waits for more", compacted().segments(2, FULL).passed().append(5), ""),
        arguments(
            "a group holds a pass back",
            with(compacted().segments(1, FULL), p -> p.hold = new RetentionHold(0, Long.MAX_VALUE)),
            ""),
        arguments(
            "a low disk rolls a tiered table at once",
            with(compacted().tiering(true).append(1), p -> p.roomBytes = -1),
            "Roll MarkUploads"),
        arguments(
            "a lost segment gets no key index, and the others are compacted once",
            plain().segments(3, FULL).lose(1).compaction(true),
            "IndexKeys IndexKeys " + PASS),
        arguments("a lost segment alone needs no pass", compacted().segments(1, FULL).lose(0), ""),
        arguments("only tiering merges", youngTable().tiering(false), ""),
        arguments("uploads merge while they wait for a pass", youngTable(), "Merge"),
        arguments("a merge leaves compacted segments to the passes", youngTable().passed(), ""),
        arguments(
            "a merged segment is old enough for a pass before the maximum age",
            with(compacted().tiering(true), p -> p.config.setCompactionMinAgeMs(MAX_AGE_MS))
                .segments(4, 1)
                .after(MAX_AGE_MS / 2 + 1)
                .segments(4, 1)
                .uploadAndMark(),
            ""),
        arguments("a request waits for no merge", youngTable().request(), "AnswerRequest Merge"),
        arguments("a request rolls first", compacted().append(1).request(), "Roll " + PASS),
        arguments(
            "a request waits for the upload",
            compacted().tiering(true).append(1).request(),
            "Roll MarkUploads " + PASS),
        arguments("an empty partition answers at once", compacted().request(), "AnswerRequest"),
        arguments(
            "a request removes no young record",
            with(compacted().append(1).request(), p -> p.config.setCompactionMinAgeMs(1_000)),
            "Roll AnswerRequest"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource({"orderOfJobs", "plainTopics", "tieredTopics", "compactedTopics"})
  void choosesTheJobsOfItsTable(String rule, ModelPartition partition, String jobs) {
    assertThat(names(partition.runUntilIdle())).isEqualTo(jobs);
  }

  static Stream<Arguments> partitionsThatRoll() {
    return Stream.of(
        arguments("plain", oldAndFull()),
        arguments("tiered", tiered().append(FULL)),
        arguments("compacted", compacted().append(FULL)));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("partitionsThatRoll")
  void givesUpTheFileOfARollThatATrimOvertakes(String kind, ModelPartition partition) {
    assertThat(partition.plan()).isInstanceOf(Job.Roll.class);

    partition.trim(partition.highWatermark()).fail(true);

    assertThat(partition.state.hasWork()).isTrue();
    assertThat(names(partition.runUntilIdle())).isEqualTo("GiveUpFile");
    assertThat(partition.state.hasWork()).isFalse();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("partitionsThatRoll")
  void rollsAgainIfARollEndsBeforeTheQueueEntries(String kind, ModelPartition partition) {
    partition.append(1).queueBytes = 700;

    assertThat(partition.step()).isInstanceOf(Job.Roll.class);
    assertThat(partition.list.endOffset()).isEqualTo(FULL);
    assertThat(partition.queueBytes).isEqualTo(700);

    partition.runUntilIdle();
    assertThat(partition.list.endOffset()).isEqualTo(FULL + 1);
    assertThat(partition.queueBytes).isZero();
  }

  @Test
  void aFailureThatLeavesNothingToDoLetsThePartitionSleep() {
    ModelPartition partition = plain().fail(false);
    assertThat(partition.state.hasWork()).isTrue();

    assertThat(partition.plan()).isEqualTo(new Job.Nothing());

    assertThat(partition.state.hasWork()).isFalse();
  }

  @Test
  void queueEntriesBehindAnOpenTransactionCauseARollWhenItEnds() {
    ModelPartition partition = with(plain().append(2), p -> p.queueBytes = 700);
    partition.firstOpenOffset = 1;

    partition.runUntilIdle();
    assertThat(partition.queueBytes).isEqualTo(700);

    partition.firstOpenOffset = Long.MAX_VALUE;
    partition.runUntilIdle();
    assertThat(partition.list.endOffset()).isEqualTo(2);
    assertThat(partition.queueBytes).isZero();
  }

  @Test
  void queueEntriesArePassedAlthoughSomeTransactionIsAlwaysOpen() {
    ModelPartition partition = with(plain().append(2), p -> p.queueBytes = 700);
    partition.firstOpenOffset = 1;
    partition.runUntilIdle();

    partition.append(1).firstOpenOffset = 2;
    partition.queueBytes += 50;
    partition.runUntilIdle();

    assertThat(partition.queueBytes).isEqualTo(50);
  }

  @Test
  void aRollDoesNotCountQueueEntriesThatCameAfterItsStart() {
    ModelPartition partition = with(plain().append(1), p -> p.queueBytes = 700);
    Job roll = partition.plan();

    partition.queueBytes += 50;
    partition.run(roll);

    assertThat(partition.queueBytes).isEqualTo(50);
  }

  @Test
  void onlyACompactedTopicIndexesKeysAndEndsARollWhereRecordsBecomeYoung() {
    long none = Long.MAX_VALUE;
    ModelPartition young = with(compacted().append(FULL), p -> p.config.setCompactionMinAgeMs(9));

    assertThat(young.plan())
        .isEqualTo(new Job.Roll(young.nowMs - 9, true, new Job.QueueEntries(FULL, 0), false));
    assertThat(tiered().append(FULL).plan())
        .isEqualTo(new Job.Roll(none, false, new Job.QueueEntries(FULL, 0), false));
    assertThat(oldAndFull().append(1).plan())
        .isEqualTo(new Job.Roll(none, false, new Job.QueueEntries(FULL + 1, 0), true));
  }

  @Test
  void onlyTheMergeOfACompactedTopicIndexesKeys() {
    ModelPartition table = youngTable();
    ModelPartition stream = tiered().segments(8, 1).uploadAndMark();

    assertThat(planWithTurn(table)).isEqualTo(new Job.Merge(table.list.segments(), true));
    assertThat(planWithTurn(stream)).isEqualTo(new Job.Merge(stream.list.segments(), false));
  }

  @Test
  void indexesTheNewestSegmentFirst() {
    ModelPartition partition = plain().segments(3, 1).compaction(true);
    assertThat(partition.plan()).isEqualTo(new Job.IndexKeys(partition.list.segments().get(2)));
  }

  @Test
  void aPassOfATieredTopicSeesOnlyUploadedSegments() {
    ModelPartition partition =
        compacted().tiering(true).segments(1, FULL).uploadAndMark().segments(1, FULL);

    assertThat(startPass(partition).segments()).containsExactly(partition.list.segments().get(0));
  }

  @Test
  void aPartitionRollsWhileItsMergeAwaitsTheTurnAndThenMergesFirst() {
    ModelPartition partition = tiered().segments(8, 1).uploadAndMark().append(2 * FULL);

    assertThat(partition.step()).isInstanceOf(Job.Roll.class);
    assertThat(partition.state.hasWork()).isTrue();
    assertThat(partition.grantTurn().step()).isInstanceOf(Job.Merge.class);
  }

  @Test
  void aPartitionRollsWhileItsPassAwaitsTheTurn() {
    ModelPartition partition =
        compacted().segments(8, 1).passed().segments(1, FULL).append(2 * FULL);

    assertThat(names(List.of(partition.step(), partition.step(), partition.step())))
        .isEqualTo("Roll Roll Nothing");
    assertThat(partition.state.pass()).isEqualTo(PassStage.AWAITS_TURN);
  }

  @Test
  void givesTheTurnBackIfThePassIsNoLongerDue() {
    ModelPartition partition = compacted().segments(1, FULL);
    partition.step();

    assertThat(partition.grantTurn().trim(FULL).plan()).isEqualTo(new Job.Nothing());
    assertThat(partition.state.pass()).isEqualTo(PassStage.IDLE);
  }

  @Test
  void switchingCompactionOffEndsThePassAndRefusesItsRequest() {
    ModelPartition partition = compacted().segments(1, FULL).request();
    startPass(partition);

    assertThat(partition.compaction(false).step()).isEqualTo(new Job.RefuseRequest());
    assertThat(partition.state).isEqualTo(PlannerState.INITIAL);
  }

  @Test
  void aRequestThatComesDuringAPassGetsAThoroughPassOfItsOwn() {
    ModelPartition partition = compacted().segments(1, FULL);
    assertThat(startPass(partition).isThorough()).isFalse();

    assertThat(partition.request().step()).isEqualTo(new Job.ContinuePass());
    assertThat(partition.answered).isEmpty();

    assertThat(startPass(partition).isThorough()).isTrue();
    partition.runUntilIdle();
    assertThat(partition.answered).containsExactly((long) FULL);
  }

  @Test
  void aPassDoesNotServeARequestWhoseRecordsAreNotUploaded() {
    ModelPartition partition =
        compacted().tiering(true).segments(1, FULL).uploadAndMark().segments(1, 1).request();

    assertThat(startPass(partition).isThorough()).isFalse();
    assertThat(partition.state.isRequestServed()).isFalse();
  }

  @Test
  void theRequestOfAFailedPassWaitsAgainAndJoinsALaterOne() {
    ModelPartition partition = compacted().segments(1, FULL).request();
    startPass(partition);

    assertThat(partition.fail(false).state.waitingEnd()).isEqualTo(FULL);

    startPass(partition);
    partition.append(1).request().fail(false).runUntilIdle();
    assertThat(partition.answered).containsExactly(FULL + 1L);
  }

  @Test
  void compactionIsLateFromItsFirstJobUntilItsPassEnds() {
    ModelPartition partition = compacted().append(FULL);
    partition.step();

    partition.after(300).step();
    partition.fail(false).after(400).step();
    assertThat(partition.state.lateMs(partition.facts().broker().nowNanos())).isEqualTo(700);

    partition.runUntilIdle();
    assertThat(partition.state.lateMs(partition.facts().broker().nowNanos())).isZero();
  }

  @Test
  void aFullListMergesBeforeItRollsAndLetsNoRequestWait() {
    ModelPartition partition = compacted().append(SegmentList.SEGMENTS_MAX + FULL);
    Segment.Builder segment =
        Segment.newBuilder().setKeys(KeyCounts.getDefaultInstance()).setUploaded(true);
    SegmentListState.Builder full = SegmentListState.newBuilder();
    for (int offset = 0; offset < SegmentList.SEGMENTS_MAX; offset++) {
      full.addSegments(segment.setFirstOffset(offset).setEndOffset(offset + 1));
    }
    partition.list = new SegmentList(full.build());

    assertThat(planWithTurn(partition.compaction(false).tiering(true)))
        .isInstanceOf(Job.Merge.class);
    assertThat(startPass(partition.fail(false).compaction(true).request()).isThorough()).isTrue();
  }

  @Test
  void aRollThatAlwaysFailsLetsAPassRun() {
    ModelPartition partition = compacted().segments(1, FULL).append(FULL);
    for (int steps = 0; steps < 10; steps++) {
      Job job = partition.grantTurn().plan();
      if (job instanceof Job.Roll) {
        partition.failAndPause();
      } else {
        partition.run(job);
        partition.after(LIMITS.retryMs());
      }
    }
    assertThat(partition.passes).isOne();
  }

  static Stream<Arguments> jobsThatFail() {
    return Stream.of(
        arguments(Job.Kind.KEY_INDEX, plain().segments(1, 1).compaction(true)),
        arguments(Job.Kind.PASS, with(compacted().segments(1, FULL), p -> p.step())),
        arguments(Job.Kind.MERGE, with(youngTable(), p -> p.step())),
        arguments(Job.Kind.MERGE, with(tiered().segments(8, 1).uploadAndMark(), p -> p.step())));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("jobsThatFail")
  void aFailedJobPausesAndDelaysNoRoll(Job.Kind kind, ModelPartition partition) {
    assertThat(partition.grantTurn().plan().kind()).isEqualTo(kind);

    List<Job> meanwhile = partition.failAndPause().append(FULL).runUntilIdle();

    assertThat(meanwhile).map(Job::kind).contains(Job.Kind.ROLL).doesNotContain(kind);
    assertThat(partition.state.hasWork()).isTrue();
    assertThat(partition.after(LIMITS.retryMs()).runUntilIdle()).map(Job::kind).contains(kind);
  }

  @Test
  void aPassAroundALostSegmentAddsNoMarkAndKeepsTheTombstonesBehindIt() {
    ModelPartition partition =
        compacted().segments(3, FULL).passed().after(MAX_AGE_MS).segments(2, FULL).lose(1);

    PassPlan around = startPass(partition);
    partition.runUntilIdle();

    assertThat(around.segments()).hasSize(4).doesNotContain(partition.list.segments().get(1));
    assertThat(around.expiredBefore()).isEqualTo(FULL);
    assertThat(partition.list.compactedBefore()).isEqualTo(3 * FULL);

    partition.lost.clear();
    partition.runUntilIdle();
    assertThat(partition.list.compactedBefore()).isEqualTo(5 * FULL);
  }

  @Test
  void aRequestTriesALostSegmentAndSoLearnsOfIt() {
    ModelPartition partition = compacted().segments(2, FULL).lose(0).request();
    assertThat(startPass(partition).segments()).hasSize(2);
  }

  @Test
  void aListSaysThatItsUploadsMayLackKeysUntilTheyReachAnUnfinishedPass() {
    ModelPartition partition =
        compacted().segments(1, FULL).uploadAndMark().passed().segments(1, FULL);
    assertThat(partition.list.mayRestoreWithoutKeys()).isFalse();

    SegmentListState.Builder rewritten = partition.list.state().toBuilder();
    rewritten.getCompactionBuilder().setUnfinishedPassEnd(2 * FULL);
    partition.list = new SegmentList(rewritten.build());

    assertThat(partition.list.mayRestoreWithoutKeys()).isTrue();
    assertThat(partition.passed().list.mayRestoreWithoutKeys()).isTrue();
    assertThat(partition.uploadAndMark().list.mayRestoreWithoutKeys()).isFalse();
  }

  @Test
  void readsTheLogOnlyIfARollMayBeDue() {
    for (ModelPartition partition :
        List.of(
            plain().append(FULL / 8),
            tiered().segments(1, 1),
            tiered().segments(1, 1).upload().append(FULL),
            compacted().append(FULL).fail(true))) {
      partition.plan();
      assertThat(partition.logReads).isZero();
    }
  }

  private static PassPlan startPass(ModelPartition partition) {
    Job job = planWithTurn(partition);
    partition.run(job);
    return ((Job.StartPass) job).plan();
  }

  private static Job planWithTurn(ModelPartition partition) {
    assertThat(partition.step()).isEqualTo(new Job.Nothing());
    return partition.grantTurn().plan();
  }

  /** A compacted and tiered partition with eight uploads that are too young for a pass. */
  private static ModelPartition youngTable() {
    return with(compacted().tiering(true), p -> p.config.setCompactionMinAgeMs(MAX_AGE_MS / 2))
        .segments(8, 1)
        .uploadAndMark();
  }

  /** A plain partition whose planner has just seen a full segment. */
  private static ModelPartition seenFull() {
    return with(plain().append(FULL), ModelPartition::step);
  }

  private static ModelPartition oldAndFull() {
    return seenFull().after(PLAIN_AGE_MS);
  }

  private static ModelPartition with(ModelPartition partition, Consumer<ModelPartition> change) {
    change.accept(partition);
    return partition;
  }

  private static String names(List<Job> jobs) {
    return jobs.stream().map(job -> job.getClass().getSimpleName()).collect(joining(" "));
  }
}
