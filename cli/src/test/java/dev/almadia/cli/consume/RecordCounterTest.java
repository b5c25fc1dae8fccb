// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Compares the counts with a list of all offsets. */
class RecordCounterTest {
  private long reads;

  private RecordCounter counter(long[] offsets, long endOffset) {
    return new RecordCounter(
        (from, to, each) -> {
          int found = Arrays.binarySearch(offsets, from);
          int at = found < 0 ? -found - 1 : found;
          while (at < offsets.length && offsets[at] < to && each.test(offsets[at++])) {
            reads++;
          }
        },
        0,
        endOffset);
  }

  @Test
  void countsRecordsWhereverTheGapsAre() {
    for (int seed = 0; seed < 100; seed++) {
      Random random = new Random(seed);
      int run = 1 << random.nextInt(15);
      long[] offsets =
          LongStream.iterate(
                  random.nextInt(3),
                  at -> at + 1 + (random.nextInt(run) == 0 ? random.nextInt(1_000_000) : 0))
              .limit(1 + random.nextInt(20_000))
              .toArray();
      RecordCounter counter =
          counter(offsets, offsets[offsets.length - 1] + (1L << random.nextInt(40)));
      int wanted = 1 + random.nextInt(1 << random.nextInt(16));

      long start = counter.beforeLast(wanted);
      long end = counter.afterFirst(wanted);

      assertThat(LongStream.of(offsets).filter(at -> at >= start).count())
          .as("seed " + seed)
          .isEqualTo(LongStream.of(offsets).filter(at -> at < end).count())
          .isEqualTo(Math.min(wanted, offsets.length));
    }
  }

  @Test
  void readsOnlyTheWantedRecordsOfALogWithoutGaps() {
    assertThat(counter(LongStream.range(0, 1_000).toArray(), 1_000).beforeLast(10)).isEqualTo(990);
    assertThat(reads).isEqualTo(10);
  }

  @Test
  void aLongGapDoesNotCauseAReadOfAllBeforeIt() {
    assertThat(counter(LongStream.range(0, 1_000_000).toArray(), 1L << 50).beforeLast(10))
        .isEqualTo(999_990);
    assertThat(reads).isLessThan(50_000);
  }
}
