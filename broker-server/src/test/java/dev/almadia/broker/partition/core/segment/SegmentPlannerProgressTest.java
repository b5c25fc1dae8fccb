// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static dev.almadia.broker.partition.core.segment.ModelPartition.FULL;
import static dev.almadia.broker.partition.core.segment.ModelPartition.MAX_AGE_MS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.internal.v1.Segment;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Seeded histories of a {@link ModelPartition}. */
class SegmentPlannerProgressTest {
  @Test
  void reachesNothingAfterAnyHistoryAndLeavesNoWorkUndone() {
    Set<Class<?>> kinds = new HashSet<>();
    forSeeds(
        300,
        random -> {
          ModelPartition partition = randomPartition(random);
          for (int step = random.nextInt(200); step > 0; step--) {
            disturb(partition, random);
            Job job = partition.plan();
            kinds.add(job.getClass());
            checkIsAllowed(job, partition);
            if (changesTheList(job) && random.nextInt(8) == 0) {
              (random.nextBoolean() ? partition.failAndPause() : partition)
                  .fail(random.nextBoolean());
            } else {
              partition.run(job);
            }
          }

          partition.after(ModelPartition.LIMITS.retryMs()).runUntilIdle();
          assertThat(partition.hasUnlistedFile).as("an unlisted file").isFalse();
          assertThat(partition.state.hasWork()).as("work in %s", partition.state).isFalse();
          assertThat(partition.runUntilIdle()).isEmpty();

          partition.hold = RetentionHold.NONE;
          partition.lost.clear();
          partition.firstOpenOffset = Long.MAX_VALUE;
          partition.after(MAX_AGE_MS).runUntilIdle();
          checkIsDone(partition);
        });
    assertThat(kinds).containsExactlyInAnyOrder(Job.class.getPermittedSubclasses());
  }

  @Test
  @Tag("integration")
  void neitherRollsNorPassesStarveWhileWritersAreFaster() {
    forSeeds(
        50,
        random -> {
          ModelPartition partition = ModelPartition.compacted();
          partition.stepsPerPass = 1 + random.nextInt(6);
          Job last = new Job.Nothing();
          for (int step = 0; step < 200; step++) {
            partition.append(FULL + random.nextInt(FULL)).after(random.nextInt(1_000));
            if (random.nextInt(3) == 0) {
              partition.grantTurn();
            }
            boolean hadTurn = partition.state.hasPassTurn();

            Job job = partition.step();

            if (!(last instanceof Job.Roll)) {
              assertThat(job).as("the job after %s", last).isInstanceOf(Job.Roll.class);
            } else if (hadTurn) {
              assertThat(job).isInstanceOfAny(Job.StartPass.class, Job.ContinuePass.class);
            }
            last = job;
          }
          // A pass is due at the latest when the table has grown by half.
          assertThat(partition.list.compactedBefore())
              .isGreaterThan(partition.list.endOffset() / 2);
        });
  }

  private static void forSeeds(int count, Consumer<Random> history) {
    for (int seed = 1; seed <= count; seed++) {
      try {
        history.accept(new Random(seed * 0x9E3779B97F4A7C15L));
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  private static ModelPartition randomPartition(Random random) {
    ModelPartition partition =
        ModelPartition.plain().compaction(random.nextBoolean()).tiering(random.nextBoolean());
    partition.config.setCompactionMinAgeMs(random.nextBoolean() ? 0 : random.nextInt(30_000));
    partition.isRestoring = random.nextInt(10) == 0;
    partition.stepsPerPass = 1 + random.nextInt(4);
    partition.passLeavesSome = random.nextBoolean();
    return partition.segments(random.nextInt(12), 1);
  }

  private static void disturb(ModelPartition partition, Random random) {
    long end = partition.highWatermark();
    switch (random.nextInt(24)) {
      case 0, 1, 2 -> partition.append(1);
      case 3, 4 -> partition.append(random.nextInt(2 * FULL));
      case 5, 6, 7 -> partition.after(random.nextInt(15_000));
      case 8, 9, 10 -> partition.grantTurn();
      case 11, 12 -> partition.upload();
      case 13 -> partition.request();
      case 14 -> partition.trim(random.nextLong(partition.stableEnd() + 1));
      case 15 -> partition.compaction(random.nextInt(3) > 0);
      case 16 -> partition.tiering(random.nextBoolean());
      case 17 -> partition.queueBytes += 100;
      case 18 -> partition.firstOpenOffset = random.nextBoolean() ? end : Long.MAX_VALUE;
      case 19 -> partition.hold = new RetentionHold(random.nextLong(end + 1), Long.MAX_VALUE);
      case 20 -> partition.roomBytes = random.nextBoolean() ? -1 : 1 << 30;
      case 21 -> partition.isStoreFailing = random.nextBoolean();
      case 22 -> partition.journalLoad = random.nextInt(3);
      default -> {
        if (!partition.list.isEmpty()) {
          partition.lose(random.nextInt(partition.list.segments().size()));
        }
      }
    }
  }

  private static boolean changesTheList(Job job) {
    return !(job instanceof Job.Nothing
        || job instanceof Job.AnswerRequest
        || job instanceof Job.RefuseRequest);
  }

  /** A pass removes records, so it must see only those that may go or supersede. */
  private static void checkIsAllowed(Job job, ModelPartition partition) {
    if (job instanceof Job.Shorten(FirstSegment first)) {
      assertThat(partition.state.hasPassTurn()).as("a pass has the turn").isFalse();
      assertThat(first.segment().getUploaded()).isFalse();
    }
    if (job instanceof Job.StartPass || job instanceof Job.ContinuePass) {
      assertThat(TopicCompaction.isOn(partition.config.build())).isTrue();
      assertThat(partition.state.hasPassTurn()).isTrue();
    }
    if (job instanceof Job.Merge merge) {
      assertThat(partition.state.hasPassTurn()).isTrue();
      assertThat(merge.segments()).allMatch(Segment::getUploaded);
    }
    if (job instanceof Job.StartPass start) {
      long oldMs = partition.nowMs - partition.config.getCompactionMinAgeMs();
      assertThat(start.plan().segments())
          .allMatch(Segment::hasKeys)
          .allMatch(segment -> segment.getUploaded() || !TopicTiering.isOn(partition.config))
          .allMatch(segment -> segment.getLastAppendMs() <= oldMs)
          .allMatch(segment -> segment.getEndOffset() <= partition.hold.offset());
    }
  }

  private static void checkIsDone(ModelPartition partition) {
    boolean isCompacted = TopicCompaction.isOn(partition.config.build());
    boolean isTiered = TopicTiering.isOn(partition.config);
    if (isCompacted || isTiered || partition.queueBytes > 0) {
      assertThat(partition.unrolledOffset()).isEqualTo(partition.highWatermark());
    }
    if (isTiered) {
      assertThat(partition.list.segments()).allMatch(Segment::getUploaded);
    }
    if (isCompacted) {
      assertThat(partition.list.compactedBefore())
          .isGreaterThanOrEqualTo(partition.list.endOffset());
    }
  }
}
