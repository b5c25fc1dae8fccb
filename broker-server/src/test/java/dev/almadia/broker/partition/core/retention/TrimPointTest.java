// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.retention.RetentionLimits.LogEnd;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** What goes of a log, beside a twin that asks every batch. */
class TrimPointTest {
  /** Index of the entry before the log, which is gone. */
  private static final long GONE = 40;

  /** A log in which entries without records stand between batches. */
  private static final class Log {
    final List<LoggedBatch> batches = new ArrayList<>();
    final long startOffset;
    long index = GONE;
    long offset;
    long bytes;
    long timeMs = 1_000_000;
    int lookups;

    Log(Random random) {
      startOffset = random.nextInt(3) * 1000L;
      offset = startOffset;
      bytes = random.nextInt(3) * 5000L;
    }

    void append(int records, int size, long pauseMs) {
      timeMs += pauseMs;
      index++;
      batches.add(new LoggedBatch(index, offset, offset + records, timeMs, bytes, bytes + size));
      offset += records;
      bytes += size;
    }

    PartitionLog view() {
      return new PartitionLog(GONE + 1, index, startOffset, offset, this::at);
    }

    private LoggedBatch at(long wanted) {
      lookups++;
      assertThat(wanted).isBetween(startOffset, offset - 1);
      return batches.stream().filter(one -> one.nextOffset() > wanted).findFirst().orElseThrow();
    }

    LogEnd end(long nowMs) {
      return new LogEnd(offset, bytes, nowMs);
    }
  }

  private static Log random(Random random) {
    Log log = new Log(random);
    int entries = random.nextInt(80);
    for (int i = 0; i < entries; i++) {
      if (random.nextInt(4) == 0) {
        log.index++; // an election, an opening
      } else {
        log.append(1 + random.nextInt(20), 100 + random.nextInt(900), random.nextInt(300));
      }
    }
    return log;
  }

  private static TrimPoint twin(Log log, Predicate<LoggedBatch> goes) {
    List<LoggedBatch> gone = log.batches.stream().filter(goes).toList();
    if (gone.isEmpty()) {
      return new TrimPoint(0, log.startOffset, 0, 0);
    }
    LoggedBatch last = gone.get(gone.size() - 1);
    boolean all = gone.size() == log.batches.size();
    return new TrimPoint(
        all ? log.index : log.batches.get(gone.size()).index() - 1,
        last.nextOffset(),
        gone.stream().mapToLong(one -> one.nextOffset() - one.firstOffset()).sum(),
        gone.stream().mapToLong(one -> one.endBytes() - one.startBytes()).sum());
  }

  private static long limit(Random random, int bound) {
    return random.nextInt(3) == 0 ? Long.MAX_VALUE : 1 + random.nextInt(bound);
  }

  @Test
  void exactlyTheBatchesGoThatAreWhollyOutsideOfSomeLimit() {
    Random random = new Random(5);
    for (int round = 0; round < 20_000; round++) {
      Log log = random(random);
      RetentionLimits limits =
          new RetentionLimits(limit(random, 8000), limit(random, 30_000), limit(random, 600));
      LogEnd end = log.end(log.timeMs + random.nextInt(4000) - 500);
      RetentionHold hold =
          random.nextInt(3) == 0
              ? new RetentionHold(log.startOffset + random.nextInt(500), limit(random, 30_000))
              : RetentionHold.NONE;

      TrimPoint cut = TrimPoint.beyond(log.view(), limits, end, hold);

      assertThat(cut)
          .isEqualTo(
              twin(
                  log,
                  batch ->
                      (batch.nextOffset() <= hold.offset()
                              || log.bytes - batch.endBytes() >= hold.bytesMax())
                          && (batch.appendTimeMs() + limits.timeMs() - 1 < end.nowMs()
                                  && limits.timeMs() != Long.MAX_VALUE
                              || log.bytes - batch.endBytes() >= limits.bytes()
                              || log.offset - batch.nextOffset() >= limits.records())));
    }
  }

  @Test
  void aTrimTakesWhatIsWhollyBeforeTheOffset() {
    Random random = new Random(6);
    for (int round = 0; round < 20_000; round++) {
      Log log = random(random);
      long before = log.startOffset + random.nextInt((int) (log.offset - log.startOffset) + 1);

      assertThat(TrimPoint.before(log.view(), before))
          .isEqualTo(twin(log, batch -> batch.nextOffset() <= before));
    }
  }

  @Test
  void aLongLogIsSearchedAndNotRead() {
    Log log = new Log(new Random(1));
    for (int i = 0; i < 5000; i++) {
      log.append(10, 1000, 1);
    }

    TrimPoint few = TrimPoint.before(log.view(), log.startOffset + 30);
    int lookupsForFew = log.lookups;
    TrimPoint most = TrimPoint.before(log.view(), log.offset - 35);

    assertThat(few.records()).isEqualTo(30);
    assertThat(lookupsForFew).isLessThan(8);
    assertThat(most.records()).isEqualTo(49_960);
    assertThat(log.lookups).isLessThan(60);
  }

  @Test
  void whereBatchesAreAlikeThePlaceIsGuessed() {
    Log log = new Log(new Random(1));
    for (int i = 0; i < 5000; i++) {
      log.append(10, 1000, 1);
    }
    RetentionLimits limits = new RetentionLimits(Long.MAX_VALUE, 4_000_500, Long.MAX_VALUE);

    TrimPoint cut = TrimPoint.beyond(log.view(), limits, log.end(log.timeMs), RetentionHold.NONE);

    assertThat(cut.records()).isEqualTo(9_990);
    assertThat(log.lookups).isLessThan(5);
  }

  @Test
  void aLogWithoutRecordsIsCutOnlyBeforeItGrowsForEver() {
    Log log = new Log(new Random(1));
    RetentionLimits limits = RetentionLimits.of(TopicConfig.getDefaultInstance());
    log.index += 1000;
    assertThat(TrimPoint.beyond(log.view(), limits, log.end(0), RetentionHold.NONE).index())
        .isZero();

    log.index++;
    assertThat(TrimPoint.beyond(log.view(), limits, log.end(0), RetentionHold.NONE))
        .isEqualTo(new TrimPoint(log.index, log.startOffset, 0, 0));
  }

  @Test
  void withoutSettingsALogKeepsSevenDaysAndAnyNumberOfBytes() {
    RetentionLimits limits = RetentionLimits.of(TopicConfig.getDefaultInstance());
    long sevenDaysMs = 7L * 24 * 3600 * 1000;
    LoggedBatch old = new LoggedBatch(1, 0, 10, 1000, 0, 100);

    assertThat(limits.isOutside(old, new LogEnd(1L << 60, 1L << 60, 999 + sevenDaysMs))).isFalse();
    assertThat(limits.isOutside(old, new LogEnd(10, 100, 1000 + sevenDaysMs))).isTrue();
    TopicConfig forever = TopicConfig.newBuilder().setRetentionTimeMs(-1).build();
    assertThat(RetentionLimits.of(forever).isOutside(old, new LogEnd(10, 100, Long.MAX_VALUE)))
        .isFalse();
  }
}
