// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.recordid;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.core.recordid.PartitionRecordIds.Batch;
import dev.almadia.broker.partition.core.recordid.PartitionRecordIds.Limits;
import dev.almadia.broker.transport.core.ByteSlice;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules one by one, and random logs against {@link RecordIdTwin}. */
class PartitionRecordIdsTest {
  private static final int MAX = 100;
  private static final DedupSetting WINDOW = new DedupSetting(5, 1000);

  private final PartitionRecordIds ids = new PartitionRecordIds();
  private long nextOffset = 40;

  /** Empty texts are records without an id. */
  private static RecordIds of(List<String> texts) {
    List<Integer> positions = new ArrayList<>();
    List<Long> digests = new ArrayList<>();
    for (int i = 0; i < texts.size(); i++) {
      if (!texts.get(i).isEmpty()) {
        byte[] id = texts.get(i).getBytes(StandardCharsets.UTF_8);
        ByteBuffer digest = ByteBuffer.wrap(Hashing.sha256().hashBytes(id).asBytes());
        positions.add(i);
        digests.add(digest.getLong());
        digests.add(digest.getLong());
      }
    }
    return RecordIds.of(
        positions.stream().mapToInt(Integer::intValue).toArray(),
        digests.stream().mapToLong(Long::longValue).toArray());
  }

  /** Committed by the leader of term 1. */
  private void apply(DedupSetting setting, long appendMs, String... texts) {
    ids.apply(1, new RecordIdStamp(setting, of(List.of(texts))), nextOffset, appendMs);
    nextOffset += texts.length;
  }

  private IdVerdict validate(long nowMs, String... texts) {
    return validate(WINDOW, nowMs, texts);
  }

  private IdVerdict validate(DedupSetting setting, long nowMs, String... texts) {
    Batch asked = new Batch(of(List.of(texts)), texts.length, true);
    return ids.validate(2, asked, limits(setting, nowMs, MAX));
  }

  /** Limits of a leader that is sure of its time. */
  private static Limits limits(DedupSetting setting, long nowMs, int idsMax) {
    return new Limits(setting, nowMs, nowMs, idsMax);
  }

  private static long[] offsets(IdVerdict verdict, long firstNew) {
    assertThat(verdict).isInstanceOf(IdVerdict.Known.class);
    Originals originals = ((IdVerdict.Known) verdict).originals();
    long[] appended = new long[originals.newCount()];
    Arrays.setAll(appended, i -> firstNew + i);
    return originals.offsets(appended);
  }

  /** Validates and commits a batch under an elastic window, with the stamp as the log stores it. */
  private void write(DedupSetting setting, int idsMax, String... texts) {
    Limits elastic = new Limits(setting, 10_000, 10_000, idsMax, true);
    RecordIds batch = of(List.of(texts));
    assertThat(ids.validate(2, new Batch(batch, texts.length, true), elastic))
        .isEqualTo(new IdVerdict.Append());
    assertThat(ids.growthBytes(batch, 0, elastic)).isZero();
    RecordIdStamp stamp = RecordIdStamp.decode(ids.stamp(batch, elastic).encode(texts.length));
    ids.apply(1, stamp, nextOffset, 10_000);
    nextOffset += texts.length;
  }

  @Test
  void aFullElasticWindowForgetsItsOldestIdsAndRefusesNothing() {
    write(WINDOW, 3, "a", "b");
    assertThat(ids.surplus(of(List.of("c", "d")), new Limits(WINDOW, 10_000, 10_000, 3, true)))
        .isEqualTo(1);
    write(WINDOW, 3, "c", "d");

    assertThat(offsets(validate(10_000, "a", "b", "d"), 99)).containsExactly(99, 41, 43);

    write(WINDOW, 3, "e", "f", "g", "h");

    assertThat(offsets(validate(10_000, "e", "f", "h"), 99)).containsExactly(99, 45, 47);
  }

  @Test
  void anElasticWindowGivesBackItsHeapWhenItsShareShrinks() {
    write(WINDOW, 1024, IntStream.range(0, 1000).mapToObj(i -> "i" + i).toArray(String[]::new));
    long fullBytes = ids.heapBytes(0);

    assertThat(ids.evictableMs(new Limits(WINDOW, 10_000, 10_000, 256, true))).isEqualTo(10_000);
    write(WINDOW, 256, "next");

    assertThat(ids.heapBytes(0)).isEqualTo(fullBytes / 4);
    assertThat(PartitionRecordIds.idsWithin(fullBytes / 2 - 1)).isEqualTo(256);
  }

  @Test
  void anElasticWindowStampsNothingUntilItGetsAnId() {
    assertThat(ids.stamp(RecordIds.NONE, new Limits(WINDOW, 10_000, 10_000, MAX, true))).isNull();
  }

  @Test
  void theDefaultWindowBeginsWithoutANewRevision() {
    apply(new DedupSetting(WINDOW.revision(), 0), 9_000, "");
    write(WINDOW, MAX, "a");

    assertThat(offsets(validate(new DedupSetting(WINDOW.revision(), 0), 10_000, "a"), 0))
        .containsExactly(41);
  }

  @Test
  void aLeaderWithStaleMetadataDropsNoIdOfAWindowThatWasSetSince() {
    apply(new DedupSetting(WINDOW.revision() + 1, 5_000), 10_000, "a");
    Limits stale = new Limits(WINDOW, 10_000, 10_000, 1, true);

    assertThat(ids.validate(2, new Batch(of(List.of("b")), 1, true), stale))
        .isInstanceOf(IdVerdict.Full.class);
  }

  @Test
  void idsOfALeaderWhoseClockWasAheadAreForgottenWhenTheLogsTimeHasFallen() {
    apply(WINDOW, 90_000_000, "ahead");
    assertThat(offsets(validate(10_000, "ahead"), 0)).containsExactly(40);

    apply(WINDOW, 10_500, "right");
    assertThat(offsets(validate(11_499, "ahead", "right"), 0)).containsExactly(40, 41);
    assertThat(validate(11_500, "ahead", "right")).isEqualTo(new IdVerdict.Append());
  }

  @Test
  void aJumpThatTheOtherClocksDoNotConfirmLeavesTheRestOfTheWindow() {
    apply(WINDOW, 10_000, "a");
    Limits ahead = new Limits(WINDOW, 90_000_000, 10_400, MAX);
    Batch again = new Batch(of(List.of("a")), 1, true);
    assertThat(offsets(ids.validate(2, again, ahead), 0)).containsExactly(40);

    RecordIdStamp stamp = ids.stamp(of(List.of("b")), ahead);
    ids.rollBack(2, ids.appended(stamp, 41, ahead.nowMs()));
    assertThat(validate(11_000, "a")).as("rolled back").isEqualTo(new IdVerdict.Append());
    ids.appended(stamp, 41, ahead.nowMs());
    assertThat(offsets(ids.validate(2, again, ahead), 0)).as("pending").containsExactly(40);

    ids.apply(2, RecordIdStamp.decode(stamp.encode(1)), 41, ahead.nowMs());
    assertThat(offsets(validate(90_000_599, "a"), 0)).containsExactly(40);
    assertThat(validate(90_000_600, "a")).isEqualTo(new IdVerdict.Append());
  }

  @Test
  void aPartitionWithoutRoomLetsItsIdsAgeByAnUnconfirmedJump() {
    apply(WINDOW, 10_000, "a");
    Limits full = new Limits(WINDOW, 90_000_000, 10_400, 1);
    RecordIds next = of(List.of("b"));
    assertThat(ids.validate(2, new Batch(next, 1, true), full)).isEqualTo(new IdVerdict.Append());
    assertThat(ids.stamp(next, full).skippedMs()).isZero();
  }

  @Test
  void aRecordIsKnownByItsIdUntilExactlyTheWindowIsOver() {
    apply(WINDOW, 10_000, "a", "", "b");

    assertThat(offsets(validate(10_999, "b", "a"), 0)).containsExactly(42, 40);
    assertThat(validate(11_000, "b", "a")).isEqualTo(new IdVerdict.Append());
    assertThat(validate(10_000, "c", "")).isEqualTo(new IdVerdict.Append());
  }

  @Test
  void recordsThatAreThereAndRecordsThatAreNotAreToldApart() {
    apply(WINDOW, 10_000, "a", "b");
    IdVerdict verdict = validate(10_001, "x", "a", "", "y", "x", "b", "a");

    assertThat(offsets(verdict, 900)).containsExactly(900, 40, 901, 902, 900, 41, 40);
    Originals originals = ((IdVerdict.Known) verdict).originals();
    assertThat(originals.newRecords()).containsExactly(0, 2, 3);
    assertThat(originals.newCount()).isEqualTo(3);
  }

  @Test
  void whatIsFoundLaterOfTheNewRecordsIsPutToWhatWasFoundBefore() {
    apply(WINDOW, 10_000, "a");
    Originals first =
        ((IdVerdict.Known) validate(10_001, "x", "a", "y", "x", "z", "y")).originals();
    apply(WINDOW, 10_001, "y");
    Originals later = ((IdVerdict.Known) validate(10_002, "x", "y", "z")).originals();

    Originals all = first.with(later);

    assertThat(all.newRecords()).containsExactly(0, 4);
    assertThat(all.offsets(new long[] {70, 71})).containsExactly(70, 40, 41, 70, 71, 41);
    Originals repeats = ((IdVerdict.Known) validate(10_002, "q", "q", "r")).originals();
    assertThat(Originals.none(3).with(repeats).offsets(new long[] {5, 6})).containsExactly(5, 5, 6);
  }

  @Test
  void timeIsThatOfTheLogWhereTheClockIsBehindIt() {
    apply(WINDOW, 10_000, "a");
    apply(WINDOW, 10_990, "b");

    assertThat(offsets(validate(5_000, "a"), 0)).containsExactly(40);
    apply(WINDOW, 11_000, "c");
    assertThat(validate(5_000, "a")).isEqualTo(new IdVerdict.Append());
    assertThat(offsets(validate(5_000, "b"), 0)).containsExactly(41);
    // What a leader with such a clock appends has the log's time, too.
    apply(WINDOW, 5_000, "d");
    assertThat(offsets(validate(11_999, "d"), 0)).containsExactly(43);
  }

  @Test
  void aLeaderThatIsBehindGoesByTheLogAndOneThatIsAheadByWhatItHasHeard() {
    apply(WINDOW, 10_000, "a");

    assertThat(offsets(validate(new DedupSetting(4, 0), 10_500, "a"), 0)).containsExactly(40);
    assertThat(offsets(validate(DedupSetting.NEVER, 10_500, "a"), 0)).containsExactly(40);
    assertThat(validate(new DedupSetting(6, 500), 10_500, "a")).isEqualTo(new IdVerdict.Append());
    assertThat(validate(new DedupSetting(6, 0), 10_001, "a")).isEqualTo(new IdVerdict.Append());
    assertThat(offsets(validate(new DedupSetting(6, 5000), 14_999, "a"), 0)).containsExactly(40);
  }

  @Test
  void idsThatNobodyReadAreAskedForOnlyWhereTheyMatter() {
    Batch unread = new Batch(RecordIds.NOT_READ, 3, true);

    assertThat(ids.validate(2, unread, limits(DedupSetting.NEVER, 1, MAX)))
        .isEqualTo(new IdVerdict.Append());
    assertThat(ids.validate(2, unread, limits(WINDOW, 1, MAX))).isEqualTo(new IdVerdict.Unread());
    apply(WINDOW, 10_000);
    assertThat(ids.validate(2, unread, limits(DedupSetting.NEVER, 1, MAX)))
        .isEqualTo(new IdVerdict.Unread());
  }

  @Test
  void whoNumbersItsRecordsIsNotJudgedAndTheNewestOfItsCopiesCounts() {
    apply(WINDOW, 10_000, "a");
    Batch numbered = new Batch(of(List.of("a", "a")), 2, false);

    assertThat(ids.validate(2, numbered, limits(WINDOW, 10_001, MAX)))
        .isEqualTo(new IdVerdict.Append());
    apply(WINDOW, 10_500, "a", "a");
    assertThat(offsets(validate(11_499, "a"), 0)).containsExactly(42);
    apply(WINDOW, 11_499, "z");
    assertThat(ids.size()).isEqualTo(3);
    assertThat(offsets(validate(11_499, "a"), 0)).containsExactly(42);
    apply(WINDOW, 11_500, "y");
    assertThat(validate(11_500, "a")).isEqualTo(new IdVerdict.Append());
  }

  @Test
  void oneEntryEndsWhatWasRememberedAndNoneAfterItSaysSo() {
    DedupSetting off = new DedupSetting(9, 0);
    apply(WINDOW, 10_000, "a");

    RecordIdStamp stamp = ids.stamp(RecordIds.NOT_READ, limits(off, 0, MAX));
    assertThat(stamp).isEqualTo(new RecordIdStamp(off, RecordIds.NONE));
    assertThat(validate(off, 10_001, "a")).isEqualTo(new IdVerdict.Append());
    int place = ids.appended(stamp, 41, 10_001);
    assertThat(ids.stamp(RecordIds.NOT_READ, limits(off, 0, MAX))).isNull();
    ids.rollBack(2, place);
    assertThat(ids.stamp(RecordIds.NOT_READ, limits(off, 0, MAX))).isNotNull();
    ids.apply(2, stamp, 41, 10_001);
    assertThat(ids.size()).isZero();
    assertThat(ids.stamp(RecordIds.NOT_READ, limits(off, 0, MAX))).isNull();
    assertThat(ids.stamp(RecordIds.NONE, limits(WINDOW, 0, MAX)))
        .as("of a leader that is behind")
        .isNull();
  }

  @Test
  void noMoreIdsAreTakenThanMayBeRememberedAndNoneIsForgottenForIt() {
    Limits terms = limits(WINDOW, 10_900, 3);
    apply(WINDOW, 10_000, "a", "", "b");

    assertThat(ids.validate(2, new Batch(of(List.of("c")), 1, true), terms))
        .isEqualTo(new IdVerdict.Append());
    Batch two = new Batch(of(List.of("c", "d")), 2, true);
    assertThat(ids.validate(2, two, terms)).isEqualTo(new IdVerdict.Full(1000, 10_000));
    assertThat(ids.validate(2, new Batch(two.ids(), 2, false), terms))
        .isEqualTo(new IdVerdict.Full(1000, 10_000));
    assertThat(ids.validate(2, new Batch(of(List.of("a")), 1, true), terms))
        .isInstanceOf(IdVerdict.Known.class);
    assertThat(ids.validate(2, new Batch(of(List.of("", "", "")), 3, true), terms))
        .isEqualTo(new IdVerdict.Append());
    assertThat(ids.validate(2, two, limits(WINDOW, 11_000, 3))).isEqualTo(new IdVerdict.Append());
  }

  @Test
  void aPartitionThatNeverHeardOfIdsHasNoBytes() {
    assertThat(ids.checkpoint()).isEmpty();
    assertThat(PartitionRecordIds.canRestore(new byte[3], 3)).isTrue();
    apply(WINDOW, 10_000);
    assertThat(ids.checkpoint()).isNotEmpty();
  }

  @Test
  void damagedBytesAreNotRestored() {
    apply(WINDOW, 10_000, "a", "b");
    byte[] bytes = ids.checkpoint();

    assertThat(PartitionRecordIds.canRestore(bytes, 0)).isTrue();
    assertThat(PartitionRecordIds.canRestore(Arrays.copyOf(bytes, bytes.length - 1), 0)).isFalse();
    assertThat(PartitionRecordIds.canRestore(Arrays.copyOf(bytes, bytes.length + 1), 0)).isFalse();
    bytes[0]--;
    assertThat(PartitionRecordIds.canRestore(bytes, 0)).isFalse();
  }

  @Test
  void aStampIsReadAsItWasWritten() {
    Random random = new Random(1);
    for (int round = 0; round < 300; round++) {
      List<String> texts = texts(random, random.nextInt(20), random.nextInt(3));
      RecordIdStamp stamp =
          new RecordIdStamp(
              new DedupSetting(random.nextInt(1000), random.nextInt(100_000)), of(texts));

      ByteSlice bytes = stamp.encode(texts.size());

      assertThat(RecordIdStamp.decode(bytes)).isEqualTo(stamp);
      assertThat(bytes.length())
          .isLessThanOrEqualTo(
              RecordIdStamp.BYTES_MAX + stamp.ids().size() * RecordIdStamp.ID_BYTES_MAX);
    }
  }

  private static List<String> texts(Random random, int count, int withoutOf) {
    List<String> texts = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      texts.add(
          withoutOf > 0 && random.nextInt(1 + withoutOf) == 0 ? "" : "i" + random.nextInt(40));
    }
    return texts;
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  @Tag("integration")
  void randomLogsGiveWhatTheTwinSays(long seed) {
    Run run = new Run(seed);
    for (int step = 0; step < 3_000; step++) {
      run.step();
    }
    assertThat(run.appends).isGreaterThan(300);
    assertThat(run.known).isGreaterThan(100);
    assertThat(run.full).isGreaterThan(5);
  }

  @Test
  void randomLogsGiveWhatTheTwinSaysForOneSeed() {
    randomLogsGiveWhatTheTwinSays(1);
  }

  /** One replica that leads now and then, and the log as it becomes. */
  private static final class Run {
    private static final int IDS_MAX = 20;

    private final Random random;
    private final List<RecordIdTwin.Logged> committed = new ArrayList<>();
    private final List<RecordIdTwin.Logged> appended = new ArrayList<>();
    private RecordIdTwin.State state = RecordIdTwin.replay(committed);
    private PartitionRecordIds real = new PartitionRecordIds();
    private long term = 1;
    private long nowMs = 1_000_000;
    private long nextOffset;
    private long revision = 1;
    private DedupSetting newest = new DedupSetting(1, 200);
    private DedupSetting older = DedupSetting.NEVER;
    private int appends;
    private int known;
    private int full;

    private Run(long seed) {
      random = new Random(seed);
    }

    private void step() {
      nowMs += random.nextInt(20) == 0 ? random.nextInt(400) - 200 : random.nextInt(5);
      switch (random.nextInt(20)) {
        case 0, 1, 2, 3, 4, 5 -> commit();
        case 6 -> changeLeader();
        case 7 -> restart();
        case 8 -> changeSetting();
        default -> write();
      }
    }

    private void changeSetting() {
      if (random.nextInt(6) == 0) {
        older = newest;
        newest =
            new DedupSetting(++revision, random.nextInt(4) == 0 ? 0 : 50 + random.nextInt(300));
      }
    }

    private void write() {
      int count = 1 + random.nextInt(4);
      List<String> texts = texts(random, count, 3);
      boolean isDeduplicated = random.nextInt(6) > 0;
      DedupSetting heard = random.nextInt(10) == 0 ? older : newest;
      RecordIds asked = of(texts);
      IdVerdict verdict =
          real.validate(
              term, new Batch(asked, count, isDeduplicated), limits(heard, nowMs, IDS_MAX));
      compare(verdict, texts, isDeduplicated, heard);
      if (!(verdict instanceof IdVerdict.Append)) {
        return;
      }
      appends++;
      RecordIdStamp stamp = real.stamp(asked, limits(heard, nowMs, IDS_MAX));
      if (stamp == null) {
        nextOffset += count;
        return;
      }
      int place = real.appended(stamp, nextOffset, nowMs);
      if (random.nextInt(6) == 0) {
        real.rollBack(term, place);
        return;
      }
      boolean hasIds = stamp.ids().size() > 0;
      appended.add(
          new RecordIdTwin.Logged(stamp.setting(), nextOffset, nowMs, hasIds ? texts : List.of()));
      nextOffset += count;
    }

    private void compare(
        IdVerdict verdict, List<String> texts, boolean isDeduplicated, DedupSetting heard) {
      RecordIdTwin.State ahead = RecordIdTwin.ahead(state, appended);
      DedupSetting setting =
          heard.revision() > ahead.setting().revision() ? heard : ahead.setting();
      if (setting.windowMs() == 0) {
        assertThat(verdict).isEqualTo(new IdVerdict.Append());
        return;
      }
      List<RecordIdTwin.Known> live = RecordIdTwin.known(ahead, setting, nowMs);
      long[] expected = new long[texts.size()];
      long next = 1_000_000;
      boolean some = false;
      for (int i = 0; i < texts.size(); i++) {
        String id = texts.get(i);
        int first = texts.indexOf(id);
        expected[i] = id.isEmpty() ? -1 : RecordIdTwin.offsetOf(live, id);
        boolean isKnown = expected[i] >= 0 || (!id.isEmpty() && first < i);
        expected[i] = expected[i] >= 0 ? expected[i] : isKnown ? expected[first] : next++;
        some |= isKnown;
      }
      long ids = texts.stream().filter(id -> !id.isEmpty()).count();
      if (some && isDeduplicated) {
        known++;
        assertThat(offsets(verdict, 1_000_000)).containsExactly(expected);
      } else if (ids > 0 && live.size() + ids > IDS_MAX) {
        full++;
        long oldest = live.isEmpty() ? -1 : live.get(0).timeMs();
        assertThat(verdict).isEqualTo(new IdVerdict.Full(setting.windowMs(), oldest));
      } else {
        assertThat(verdict).isEqualTo(new IdVerdict.Append());
      }
    }

    private void commit() {
      if (!appended.isEmpty()) {
        commit(real, term, appended.remove(0));
      }
    }

    private void commit(PartitionRecordIds replica, long entryTerm, RecordIdTwin.Logged entry) {
      committed.add(entry);
      apply(replica, entryTerm, entry);
      state = RecordIdTwin.replay(committed);
      assertThat(replica.size()).isEqualTo(state.known().size());
    }

    private static void apply(
        PartitionRecordIds replica, long entryTerm, RecordIdTwin.Logged entry) {
      RecordIdStamp stamp = new RecordIdStamp(entry.setting(), of(entry.ids()));
      replica.apply(entryTerm, stamp, entry.firstOffset(), entry.appendMs());
    }

    /** Another leader commits some of what is there, and something else behind it. */
    private void changeLeader() {
      real.clearPending();
      for (int left = random.nextInt(3); left > 0 && !appended.isEmpty(); left--) {
        commit(real, term, appended.remove(0));
      }
      appended.clear();
      term += 2;
    }

    /** From a checkpoint, and perhaps from an earlier one with a part of the log. */
    private void restart() {
      int from = random.nextInt(committed.size() + 1);
      PartitionRecordIds before = new PartitionRecordIds();
      committed.subList(0, from).forEach(entry -> apply(before, 0, entry));
      PartitionRecordIds after = new PartitionRecordIds();
      byte[] bytes = before.checkpoint();
      assertThat(PartitionRecordIds.canRestore(bytes, 0)).isTrue();
      after.restore(bytes, 0);
      committed.subList(from, committed.size()).forEach(entry -> apply(after, 0, entry));
      assertThat(after.checkpoint()).isEqualTo(real.checkpoint());
      if (random.nextBoolean()) {
        real = after;
        appended.clear();
        term += 2;
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3})
  @Tag("integration")
  void theRingFindsTheNewestOfEachThroughGrowthWrapAndShrinking(long seed) {
    Random random = new Random(seed);
    IdRing ring = new IdRing();
    List<long[]> all = new ArrayList<>();
    long time = 0;
    for (int step = 0; step < 20_000; step++) {
      boolean grows = (step / 2_000) % 2 == 0;
      if (random.nextInt(grows ? 4 : 2) > 0) {
        // Few different low halves, so that the table has long chains that wrap.
        long[] one = {
          random.nextInt(300), random.nextInt(40) - 20, step, time += random.nextInt(3)
        };
        ring.add(one[0], one[1], one[2], one[3]);
        all.add(one);
      } else if (random.nextInt(20) == 0) {
        int count = Math.min(all.size(), random.nextInt(4));
        ring.dropNewest(count);
        all.subList(all.size() - count, all.size()).clear();
      } else {
        int count = Math.min(all.size(), random.nextInt(grows ? 3 : 9));
        ring.dropOldest(count);
        all.subList(0, count).clear();
      }
      assertThat(ring.size()).isEqualTo(all.size());
      long high = random.nextInt(300);
      long low = random.nextInt(40) - 20;
      int place = ring.find(high, low);
      long expected =
          all.stream()
              .filter(x -> x[0] == high && x[1] == low)
              .mapToLong(x -> x[2])
              .max()
              .orElse(-1);
      assertThat(place == IdRing.NONE ? -1 : ring.offset(place)).isEqualTo(expected);
      long at = time - random.nextInt(100);
      assertThat(ring.countUpTo(at)).isEqualTo((int) all.stream().filter(x -> x[3] <= at).count());
    }
  }

  @Test
  void theRingFindsTheNewestOfEachThroughGrowthWrapAndShrinkingForOneSeed() {
    theRingFindsTheNewestOfEachThroughGrowthWrapAndShrinking(1);
  }
}
