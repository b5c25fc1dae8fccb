// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import dev.almadia.internal.v1.Segment;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ObjectTimetableTest {
  private static final long HOUR_MS = 3_600_000;
  private static final long DAY_MS = 24 * HOUR_MS;
  private static final long WEEK_MS = 7 * DAY_MS;
  private static final long START_MS = 2_900 * WEEK_MS;
  private static final ScrubPace WEEKLY = new ScrubPace(WEEK_MS, 1 << 20);
  private static final List<Segment> OBJECTS =
      IntStream.range(0, 200)
          .mapToObj(number -> Segment.newBuilder().setName("3-" + number + "-ab").build())
          .toList();

  private final Multiset<Segment> reads = HashMultiset.create();
  private Segment refused = Segment.getDefaultInstance();

  private void readDue(ObjectTimetable timetable, long nowMs) {
    for (Segment due; (due = timetable.due(nowMs, () -> OBJECTS)) != null; ) {
      timetable.start();
      if (!due.equals(refused)) {
        timetable.finish(due);
      }
      reads.add(due);
    }
  }

  /** One leader's term, in which it looks at the timetable once an hour. */
  private void lead(ScrubPace pace, long fromMs, long forMs) {
    var timetable = new ObjectTimetable(pace, fromMs);
    for (long nowMs = fromMs; nowMs <= fromMs + forMs; nowMs += HOUR_MS) {
      readDue(timetable, nowMs);
    }
  }

  @Test
  void eachIntervalReadsEachObjectAboutOnce() {
    for (int week = 0; week < 4; week++) {
      reads.clear();
      lead(WEEKLY, START_MS + week * WEEK_MS, WEEK_MS);
      assertThat(reads.elementSet()).hasSameSizeAs(OBJECTS);
      assertThat(reads.size()).isLessThan(OBJECTS.size() * 11 / 10);
    }
  }

  @Test
  void theReadsAreSpreadOverTheInterval() {
    lead(WEEKLY, START_MS, DAY_MS);
    assertThat(reads.size()).isBetween(OBJECTS.size() / 14, 2 * OBJECTS.size() / 7);
  }

  @Test
  void aNewLeaderEachHourReadsWhatOneLeaderWouldHaveRead() {
    lead(WEEKLY, START_MS, WEEK_MS);
    Multiset<Segment> ofOneLeader = HashMultiset.create(reads);
    reads.clear();
    for (long fromMs = START_MS; fromMs < START_MS + WEEK_MS; fromMs += HOUR_MS) {
      lead(WEEKLY, fromMs, HOUR_MS);
    }
    assertThat(reads).isEqualTo(ofOneLeader);
  }

  @Test
  void anOutageAtTheSameHourOfEachDayHidesNoObjectForGood() {
    for (int day = 0; day < 70; day++) {
      lead(WEEKLY, START_MS + day * DAY_MS, DAY_MS - HOUR_MS);
    }
    assertThat(OBJECTS).filteredOn(object -> reads.count(object) == 0).isEmpty();
  }

  @Test
  void aLeaderThatIsLateByManyIntervalsReadsEachObjectOnce() {
    var timetable = new ObjectTimetable(WEEKLY, START_MS);
    readDue(timetable, START_MS + 10 * WEEK_MS);
    assertThat(reads).containsExactlyInAnyOrderElementsOf(OBJECTS);
  }

  @Test
  void anObjectStaysDueUntilItIsRead() {
    var timetable = new ObjectTimetable(WEEKLY, START_MS);
    Segment first = timetable.due(START_MS + DAY_MS, () -> OBJECTS);
    assertThat(timetable.due(START_MS + 2 * DAY_MS, () -> OBJECTS)).isNotNull().isEqualTo(first);
  }

  @Test
  void aRefusedObjectIsTriedAgainAndHoldsUpNoOther() {
    refused = OBJECTS.get(0);
    lead(WEEKLY, START_MS, 2 * WEEK_MS);
    assertThat(reads.elementSet()).hasSameSizeAs(OBJECTS);
    assertThat(reads.count(refused)).isGreaterThan(7);
  }

  @Test
  void aFailedReadIsUnfinishedUntilItsObjectLeavesTheList() {
    var timetable = new ObjectTimetable(WEEKLY, START_MS);
    refused = OBJECTS.get(0);
    readDue(timetable, START_MS + WEEK_MS);
    readDue(timetable, START_MS + WEEK_MS + HOUR_MS);
    assertThat(timetable.hasUnfinished()).isTrue();

    assertThat(timetable.due(START_MS + WEEK_MS + 2 * HOUR_MS, List::of)).isNull();
    assertThat(timetable.hasUnfinished()).isFalse();
  }

  @Test
  void anIntervalOfZeroReadsNothing() {
    lead(new ScrubPace(0, 1 << 20), START_MS, WEEK_MS);
    assertThat(reads).isEmpty();
  }
}
