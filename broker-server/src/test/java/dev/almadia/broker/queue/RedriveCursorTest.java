// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RedriveCursorTest {
  @Test
  void nearMarksHaveTheReleasedFormAndFarOnesAreRuns() {
    RedriveCursor cursor = new RedriveCursor(40, "done from 40: 1a");
    assertThat(LongStream.range(39, 46).filter(cursor::isDone)).containsExactly(39L, 41L, 43L, 44L);
    cursor.markDone(40);
    assertThat(cursor.note()).isEqualTo("done from 42: 6");
    cursor.markDone(45 + 36 * 36 * 36);
    assertThat(cursor.note()).isEqualTo("done after 42: 1+2,1000+1");
  }

  @Test
  void aNoteOfAnotherOffsetOrProgramMarksNothing() {
    for (String note : List.of("done from 9: 2", "done after 9: 1+1", "done after 5: 1+", "hi")) {
      assertThat(new RedriveCursor(5, note).note()).isEmpty();
    }
  }

  @Test
  @Tag("integration")
  void anyMarksWithinTheRoomFitAndAreReadBack() {
    writeAndReadMarks(30);
  }

  @Test
  void anyMarksWithinTheRoomFitAndAreReadBackForAFewSeeds() {
    writeAndReadMarks(2);
  }

  @Test
  void aPackedNoteHoldsHundredsOfSeparateMarks() {
    assertThat(marksThatFit(10)).isGreaterThanOrEqualTo(350);
    assertThat(marksThatFit(1_000)).isGreaterThanOrEqualTo(175);
  }

  private static int marksThatFit(long distance) {
    RedriveCursor cursor = new RedriveCursor(0, "");
    cursor.allowPacking();
    int count = 0;
    while (cursor.room(List.of(3_000 + count * distance)) > 0) {
      cursor.markDone(3_000 + count++ * distance);
    }
    RedriveCursor read = new RedriveCursor(0, cursor.note());
    assertThat(cursor.note()).startsWith("done past 0: ").isEqualTo(read.note());
    assertThat(read.isDone(3_000 + (count - 1) * distance)).isTrue();
    assertThat(read.isDone(3_001)).isFalse();
    return count;
  }

  @Test
  void aDamagedPackedNoteMarksNothing() {
    for (String text : List.of("Ag", "AB", "f////", "AAAAAAAAAAAB////////////")) {
      assertThat(new RedriveCursor(5, "done past 5: " + text).note()).isEmpty();
    }
  }

  private void writeAndReadMarks(int seeds) {
    writeAndReadMarks(seeds, false);
    writeAndReadMarks(seeds, true);
  }

  private void writeAndReadMarks(int seeds, boolean packs) {
    for (int seed = 0; seed < seeds; seed++) {
      Random random = new Random(seed);
      int span = List.of(1_500, 4_000, 200_000).get(seed % 3);
      RedriveCursor cursor = new RedriveCursor(0, "");
      BitSet done = new BitSet();
      for (int round = 0; round < 40; round++) {
        if (packs) {
          cursor.allowPacking();
        }
        long from = random.nextBoolean() ? cursor.offset() : random.nextInt(span);
        List<Long> wanted =
            LongStream.range(0, 200)
                .map(i -> from + i)
                .filter(o -> !done.get((int) o))
                .boxed()
                .toList();
        int room = wanted.isEmpty() ? 0 : cursor.room(wanted);
        assertThat(room > 0 || from != cursor.offset()).as("the oldest letter has room").isTrue();
        for (long offset : wanted.subList(0, room)) {
          if (random.nextBoolean()) {
            cursor.markDone(offset);
            done.set((int) offset);
          }
        }
        assertThat(cursor.fits()).as("seed " + seed).isTrue();
        assertThat(cursor.note().length()).isLessThanOrEqualTo(512);
        cursor = new RedriveCursor(cursor.offset(), cursor.note());
      }
      BitSet read = new BitSet();
      LongStream.range(0, done.length() + 9).filter(cursor::isDone).forEach(o -> read.set((int) o));
      assertThat(read).isEqualTo(done);
    }
  }
}
