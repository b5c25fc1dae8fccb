// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.record.BatchRecords;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.Record;
import dev.almadia.v1.StoredBatch;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Segments in memory, against a list of their records. */
class SegmentFormatTest {
  private record Written(long offset, int key, boolean isTombstone, long timeMs) {}

  private record Made(List<Written> records, Segment segment, byte[] file) {
    SegmentReader reader() {
      SegmentReader.Source source =
          (at, length) -> Arrays.copyOfRange(file, (int) at, (int) at + length);
      return new SegmentReader(segment, SegmentIndex.read(segment, source), source);
    }

    KeyRows rows() {
      return new KeyRows(segment, reader()::pages);
    }
  }

  private static ByteString keyOf(int key) {
    return ByteString.copyFromUtf8("key " + key);
  }

  /** Batches of up to nine records, with gaps between them. */
  private static Made make(Random random, long firstOffset, int batches, int keys) {
    return make(random, firstOffset, batches, keys, false);
  }

  private static Made make(
      Random random, long firstOffset, int batches, int keys, boolean hasIndexChecksum) {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    SegmentWriter writer =
        new SegmentWriter(
            bytes -> file.write(bytes.array(), bytes.offset(), bytes.length()), 300, true);
    List<Written> all = new ArrayList<>();
    long offset = firstOffset;
    for (int batch = 0; batch < batches; batch++) {
      offset += random.nextInt(3);
      var stored =
          StoredBatch.newBuilder()
              .setFirstOffset(offset)
              .setAppendTimeMs(1)
              .setRecordCount(1 + random.nextInt(9));
      for (int i = 0; i < stored.getRecordCount(); i++) {
        Written one =
            new Written(
                offset++,
                random.nextInt(keys),
                random.nextInt(5) == 0,
                10 + offset + random.nextInt(50));
        Record.Builder record =
            Record.newBuilder().setKey(keyOf(one.key)).setTimestampMs(one.timeMs);
        stored
            .getRecordsBuilder()
            .addRecords(one.isTombstone ? record : record.setValue(ByteString.EMPTY));
        all.add(one);
      }
      stored.setCrc32C(ByteSlice.of(stored.getRecords().toByteArray()).crc32c());
      writer.add(ByteSlice.of(stored.build().toByteArray()), false);
    }
    if (hasIndexChecksum) {
      writer.addIndexChecksum();
    }
    Segment segment = writer.finish().setName("1-0-0").setFirstOffset(firstOffset).build();
    return new Made(all, segment, file.toByteArray());
  }

  private static List<Long> offsetsFrom(SegmentReader reader, long from, int bytesMax) {
    List<Long> offsets = new ArrayList<>();
    for (long next = from; reader.hasRecordsFrom(next); ) {
      for (SegmentReader.Batch batch : reader.read(next, bytesMax)) {
        BatchRecords.forEach(
            StoredBatches.read(batch.bytes()),
            (offset, timeMs, key, isTombstone) -> offsets.add(offset));
        next = batch.nextOffset();
      }
    }
    offsets.removeIf(offset -> offset < from);
    return offsets;
  }

  private static Segment summaryOf(byte[] file) {
    return summaryOf(file, false).segment();
  }

  private static SegmentSummary summaryOf(byte[] file, boolean mayReadWhole) {
    return SegmentSummary.read(
        "1-0-0",
        file.length,
        (at, length) -> Arrays.copyOfRange(file, (int) at, (int) at + length),
        () -> mayReadWhole);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 150, 3000})
  void aFileTellsWhatItsWriterHasListed(int batches) {
    Made made = make(new Random(batches), 0, batches, 600);

    Segment summary = summaryOf(made.file);

    assertThat(summary.getFirstOffset()).isEqualTo(batches == 0 ? 0 : made.records.get(0).offset);
    assertThat(summary.getRecords()).isGreaterThanOrEqualTo(made.records.size());
    Segment.Builder listed = made.segment.toBuilder().clearKeys().clearRecords().setUploaded(true);
    assertThat(summary.toBuilder().clearRecords().clearFirstOffset().build())
        .isEqualTo((batches == 0 ? listed.clearHighestTimestampMs() : listed).build());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 150, 50_000})
  @Tag("integration")
  void onlyAnIndexWithoutChecksumNeedsTheWholeFileForItsCheck(int batches) {
    Made older = make(new Random(batches), 0, batches, 600, false);
    Made newer = make(new Random(batches), 0, batches, 600, true);

    assertThat(summaryOf(older.file, false).isIndexChecked()).isFalse();
    assertThat(summaryOf(older.file, true).isIndexChecked()).isTrue();
    assertThat(summaryOf(newer.file, false).isIndexChecked()).isTrue();
    assertThat(summaryOf(newer.file).getCrc32C()).isEqualTo(newer.segment.getCrc32C());
  }

  @ParameterizedTest
  @CsvSource({"0,false", "1,false", "60,false", "0,true", "1,true", "60,true"})
  @Tag("integration")
  void aSummaryRefusesEveryFlippedBitOfTheIndex(int batches, boolean hasIndexChecksum) {
    Made made = make(new Random(1), 0, batches, 600, hasIndexChecksum);
    int indexStart = made.file.length - made.segment.getIndexBytes();

    for (int bit = indexStart * Byte.SIZE; bit < made.file.length * Byte.SIZE; bit++) {
      byte[] file = made.file.clone();
      file[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
      assertThatThrownBy(() -> summaryOf(file, !hasIndexChecksum), "bit %d", bit)
          .isInstanceOf(StoreException.class);
    }
  }

  @Test
  @Tag("integration")
  void aDamagedInnerBlockOrPageIsNotTakenForADamagedIndex() {
    Made made = make(new Random(1), 0, 60, 600);
    SegmentIndex index = made.reader().index();
    IntStream innerBlocks = IntStream.range(index.position(1), index.position(index.blocks - 1));
    IntStream pages =
        IntStream.range(index.position(index.blocks), made.file.length - index.memoryBytes());
    var expected = new SegmentSummary(summaryOf(made.file), true, false);

    for (int at : IntStream.concat(innerBlocks, pages).toArray()) {
      byte[] file = made.file.clone();
      file[at] ^= (byte) (1 << at % Byte.SIZE);
      assertThat(summaryOf(file, true)).as("byte %d", at).isEqualTo(expected);
    }
  }

  @Test
  void aSummaryNeverVouchesForDamagedRecords() {
    byte[] intact = make(new Random(1), 0, 12, 30).file;
    int indexStart = intact.length - summaryOf(intact).getIndexBytes();

    for (int at = 0; at < intact.length; at++) {
      byte[] file = intact.clone();
      file[at] ^= (byte) (1 << at % 8);
      try {
        Segment summary = summaryOf(file);
        assertThat(summary.getEndOffset()).isEqualTo(summaryOf(intact).getEndOffset());
        assertThat(at >= indexStart || summary.getCrc32C() != ByteSlice.of(file).crc32c()).isTrue();
      } catch (StoreException e) {
        assertThat(e.reason())
            .isIn(StoreException.Reason.CORRUPT, StoreException.Reason.NEWER_VERSION);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void everyOffsetTimeAndKeyIsFoundAsByAScan(int seed) {
    Random random = new Random(seed);
    Made made = make(random, 100, 150, 600);
    SegmentReader reader = made.reader();

    for (int i = 0; i < 610; i++) {
      int key = i;
      long from = 95 + random.nextInt(900);
      long timeMs = random.nextInt(1_200);
      assertThat(offsetsFrom(reader, from, random.nextInt(2_000)))
          .isEqualTo(
              made.records.stream().map(Written::offset).filter(offset -> offset >= from).toList());
      assertThat(reader.offsetOfTime(timeMs, from))
          .isEqualTo(
              made.records.stream()
                  .filter(one -> one.offset >= from && one.timeMs >= timeMs)
                  .mapToLong(Written::offset)
                  .findFirst()
                  .orElse(-1));
      long place = reader.placeOf(KeyDigest.of(keyOf(key).asReadOnlyByteBuffer()));
      assertThat(place == KeyTable.ABSENT ? -1 : KeyTable.offsetOf(place))
          .isEqualTo(
              made.records.stream()
                  .filter(one -> one.key == key)
                  .mapToLong(Written::offset)
                  .max()
                  .orElse(-1));
    }
  }

  @Test
  void everyFlippedByteIsFoundByTheReadThatNeedsIt() {
    Made made = make(new Random(4), 0, 12, 30);
    for (int at = 0; at < made.file.length; at++) {
      made.file[at] ^= 0x10;
      assertThatThrownBy(
              () -> {
                offsetsFrom(made.reader(), 0, 1);
                made.reader().pages(0, 100);
              })
          .as("byte %d", at)
          .isInstanceOfSatisfying(
              StoreException.class,
              e -> assertThat(e.reason()).isEqualTo(StoreException.Reason.CORRUPT));
      made.file[at] ^= 0x10;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 200, 5_000})
  void aMergeKeepsExactlyTheNewestRecordOfEachKey(int keys) {
    Random random = new Random(keys);
    List<Made> segments =
        IntStream.range(0, 6)
            .mapToObj(number -> make(random, 10_000L * number, 400, keys))
            .toList();
    Map<Integer, Written> newest = new HashMap<>();
    segments.forEach(made -> made.records.forEach(one -> newest.put(one.key, one)));
    long expiredBefore = 35_000;

    List<Superseded> found = merge(segments, false, random);

    assertThat(survivors(found, segments, expiredBefore).offsets())
        .isEqualTo(
            newest.values().stream()
                .filter(one -> !one.isTombstone || one.offset >= expiredBefore)
                .mapToLong(Written::offset)
                .sorted()
                .toArray());
  }

  /** A restore or a shorter pass sees only the first segments. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("integration")
  void noPrefixOfTheSegmentsGetsADeletedValueBack(boolean isFirstLost) {
    checkPrefixes(isFirstLost, 5_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noPrefixOfTheSegmentsGetsADeletedValueBackForAFewSeeds(boolean isFirstLost) {
    checkPrefixes(isFirstLost, 200);
  }

  private void checkPrefixes(boolean isFirstLost, int seeds) {
    int lost = isFirstLost ? 1 : 0;
    var pass = new PassPlan(List.of(), false, 0, false, 0, !isFirstLost);
    for (int seed = 0; seed < seeds; seed++) {
      Random random = new Random(seed);
      List<Made> segments =
          IntStream.range(0, 3).mapToObj(number -> make(random, 100L * number, 1, 25)).toList();
      List<Superseded> found = merge(segments.subList(lost, 3), isFirstLost, random);
      Map<Integer, Boolean> isDeleted = new HashMap<>();
      Map<Integer, Boolean> looksDeleted = new HashMap<>();

      for (int number = 0; number < 3; number++) {
        Made made = segments.get(number);
        Superseded rows = number < lost ? null : found.get(number - lost);
        LongPredicate stays =
            rows != null && rows.needsRewrite(pass)
                ? survivors(List.of(rows), segments, 0)::contains
                : offset -> true;
        made.records.forEach(one -> isDeleted.put(one.key, one.isTombstone));
        made.records.stream()
            .filter(one -> stays.test(one.offset))
            .forEach(one -> looksDeleted.put(one.key, one.isTombstone));

        assertThat(looksDeleted.keySet())
            .as("seed %d", seed)
            .noneMatch(key -> isDeleted.get(key) && !looksDeleted.get(key));
      }
    }
  }

  private static Superseded.Survivors survivors(
      List<Superseded> inputs, List<Made> segments, long expiredBefore) {
    Map<Segment, Made> made = Maps.uniqueIndex(segments, one -> one.segment);
    var selection =
        new Superseded.Selection(inputs, segment -> made.get(segment).rows(), expiredBefore);
    while (selection.step() > 0) {
      // until all indexes are read
    }
    return selection.survivors();
  }

  private static List<Superseded> merge(
      List<Made> segments, boolean keepsTombstones, Random random) {
    List<KeyMerge.Input> inputs =
        segments.stream()
            .map(made -> new KeyMerge.Input(made.rows(), new Superseded(made.segment)))
            .toList();
    KeyMerge merge = new KeyMerge(inputs, keepsTombstones);
    while (merge.step(1 + random.nextInt(5_000)) > 0) {
      // until all rows are merged
    }
    return inputs.stream().map(KeyMerge.Input::superseded).toList();
  }

  @Test
  void theBytesOfASegmentNeverChange() {
    Segment segment = make(new Random(1), 7, 100, 300).segment;

    // Replicas of different versions make the same file from their logs.
    assertThat(List.of(segment.getFileBytes(), segment.getCrc32C()))
        .containsExactly(18_133, 2_115_238_135);
  }

  @Test
  void theChecksumOfTheIndexIsAllThatLevel3Adds() {
    Made older = make(new Random(1), 7, 100, 300, false);
    int indexStart = older.file.length - older.segment.getIndexBytes();
    int footerStart = older.file.length - SegmentIndex.FOOTER_BYTES;

    assertThat(make(new Random(1), 7, 100, 300, true).file)
        .isEqualTo(
            ByteBuffer.allocate(older.file.length + Integer.BYTES)
                .put(older.file, 0, footerStart)
                .putInt(ByteSlice.of(older.file).part(indexStart, footerStart).crc32c())
                .put(older.file, footerStart, SegmentIndex.FOOTER_BYTES)
                .array());
  }

  @Test
  void aRewriteTakesABatchThatReachesBackForDamage() {
    Made made = make(new Random(1), 0, 1, 10);
    long firstOffset = made.records.get(0).offset;

    assertThat(made.reader().readFollowing(firstOffset, 0)).hasSize(1);
    assertThatThrownBy(() -> made.reader().readFollowing(firstOffset + 1, 0))
        .isInstanceOfSatisfying(
            StoreException.class,
            e -> assertThat(e.reason()).isEqualTo(StoreException.Reason.CORRUPT));
  }
}
