// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.StoredBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Filters beside a plain twin that decodes each record. */
class RecordFilterTest {
  private static final long FIRST_OFFSET = 1_000;

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static Header header(String name, String value) {
    return Header.newBuilder().setKey(name).setValue(text(value)).build();
  }

  private static boolean twinPasses(Filter filter, Record record) {
    ByteString prefix = filter.getKeyPrefix();
    return (prefix.isEmpty() || (record.hasKey() && record.getKey().startsWith(prefix)))
        && record.getHeadersList().containsAll(filter.getHeadersList());
  }

  private static ByteSlice set(List<Record> records) {
    byte[] bytes = RecordSet.newBuilder().addAllRecords(records).build().toByteArray();
    byte[] padded = new byte[bytes.length + 7];
    System.arraycopy(bytes, 0, padded, 3, bytes.length);
    return new ByteSlice(padded, 3, bytes.length);
  }

  private static RecordFilter.Range all(int count) {
    return new RecordFilter.Range(0, count, Long.MAX_VALUE, Long.MAX_VALUE, true);
  }

  private static String word(Random random) {
    char[] letters = new char[random.nextInt(4)];
    for (int i = 0; i < letters.length; i++) {
      letters[i] = (char) ('a' + random.nextInt(2));
    }
    return new String(letters);
  }

  private static Record record(Random random) {
    Record.Builder record = Record.newBuilder().setTimestampMs(random.nextInt(3));
    if (random.nextInt(4) > 0) {
      record.setKey(text(word(random)));
    }
    if (random.nextInt(4) > 0) {
      record.setValue(text("x".repeat(random.nextInt(300))));
    }
    for (int i = random.nextInt(4); i > 0; i--) {
      record.addHeaders(header(word(random), word(random)));
    }
    return record.build();
  }

  private static Filter filter(Random random) {
    Filter.Builder filter = Filter.newBuilder().setKeyPrefix(text(word(random)));
    for (int i = random.nextInt(3); i > 0; i--) {
      filter.addHeaders(header(word(random), word(random)));
    }
    return filter.build();
  }

  @Test
  void picksTheRecordsThatAPlainLookAtEachWouldPick() throws Exception {
    for (int seed = 0; seed < 5_000; seed++) {
      Random random = new Random(seed);
      List<Record> records = new ArrayList<>();
      for (int i = random.nextInt(12); i >= 0; i--) {
        records.add(record(random));
      }
      Filter asked = filter(random);
      RecordFilter filter = RecordFilter.of(asked);
      if (filter == null) {
        assertThat(records).as("seed %d", seed).allMatch(record -> twinPasses(asked, record));
        continue;
      }
      int from = random.nextInt(records.size());
      int to = from + random.nextInt(records.size() - from + 1);
      int recordsMax = 1 + random.nextInt(6);

      RecordFilter.Passed passed =
          filter.pick(
              set(records), new RecordFilter.Range(from, to, recordsMax, Long.MAX_VALUE, true));

      List<Integer> expected = new ArrayList<>();
      int next = 0;
      for (; next < Math.max(to, 0) && expected.size() < recordsMax; next++) {
        if (next >= from && twinPasses(asked, records.get(next))) {
          expected.add(next);
        }
      }
      assertThat(Arrays.stream(passed.numbers()).boxed().toList())
          .as("seed %d", seed)
          .isEqualTo(expected);
      assertThat(passed.next()).as("seed %d", seed).isEqualTo(next);
      assertThat(RecordSet.parseFrom(passed.records().array()).getRecordsList())
          .isEqualTo(expected.stream().map(records::get).toList());
    }
  }

  @Test
  void stopsBeforeTheRecordThatDoesNotFitButTakesTheFirstIfItMust() {
    List<Record> records = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      records.add(Record.newBuilder().setKey(text("k")).setValue(text("x".repeat(100))).build());
    }
    RecordFilter filter = RecordFilter.of(Filter.newBuilder().setKeyPrefix(text("k")).build());

    for (boolean oneAtLeast : new boolean[] {true, false}) {
      RecordFilter.Passed two =
          filter.pick(set(records), new RecordFilter.Range(1, 5, 9, 250, oneAtLeast));
      assertThat(two.numbers()).containsExactly(1, 2);
      assertThat(two.next()).isEqualTo(3);
    }
    RecordFilter.Passed one = filter.pick(set(records), new RecordFilter.Range(1, 5, 9, 10, true));
    assertThat(one.numbers()).containsExactly(1);
    RecordFilter.Passed none =
        filter.pick(set(records), new RecordFilter.Range(1, 5, 9, 10, false));
    assertThat(none.numbers()).isEmpty();
    assertThat(none.next()).isEqualTo(1);
  }

  @Test
  void ofAKeyOrANameThatIsThereTwiceTheLastCounts() {
    ByteString twice =
        Record.newBuilder()
            .setKey(text("old"))
            .addHeaders(header("n", "v"))
            .build()
            .toByteString()
            .concat(Record.newBuilder().setKey(text("new")).build().toByteString());
    byte[] bytes = new byte[twice.size() + 2];
    bytes[0] = (byte) RecordSetScanner.RECORD_TAG;
    bytes[1] = (byte) twice.size();
    twice.copyTo(bytes, 2);

    for (String key : List.of("old", "new")) {
      Filter asked =
          Filter.newBuilder().setKeyPrefix(text(key)).addHeaders(header("n", "v")).build();
      assertThat(RecordFilter.of(asked).pick(ByteSlice.of(bytes), all(1)).numbers())
          .hasSize(key.equals("new") ? 1 : 0);
    }
  }

  @Test
  void whatPassedGoesOutAsASoundBatchWithTheOffsetsThatItHad() throws Exception {
    List<Record> records = new ArrayList<>();
    for (String key : List.of("a", "b", "b", "a", "b", "c")) {
      records.add(Record.newBuilder().setKey(text(key)).build());
    }
    ByteSlice set = set(records);
    StoredBatches.Stored stored =
        new StoredBatches.Stored(
            FIRST_OFFSET, 77, 5, set, set.crc32c(), 6, false, ByteSlice.EMPTY, ByteSlice.EMPTY, 0);

    for (String key : List.of("a", "b", "c")) {
      RecordFilter filter = RecordFilter.of(Filter.newBuilder().setKeyPrefix(text(key)).build());
      StoredBatch batch =
          StoredBatch.parseFrom(StoredBatches.writePassed(stored, filter.pick(set, all(6))));

      List<Long> offsets = new ArrayList<>();
      for (int i = 0; i < batch.getRecordCount(); i++) {
        boolean isDense = batch.getOffsetDeltasCount() == 0;
        offsets.add(batch.getFirstOffset() + (isDense ? i : batch.getOffsetDeltas(i)));
      }
      List<Long> expected = new ArrayList<>();
      for (int i = 0; i < records.size(); i++) {
        if (records.get(i).getKey().equals(text(key))) {
          expected.add(FIRST_OFFSET + i);
        }
      }
      assertThat(offsets).isEqualTo(expected);
      assertThat(batch.getRecords().getRecordsCount()).isEqualTo(expected.size());
      assertThat(batch.getCrc32C())
          .isEqualTo(ByteSlice.of(batch.getRecords().toByteArray()).crc32c());
      assertThat(batch.getAppendTimeMs()).isEqualTo(77);
      assertThat(batch.getTerm()).isEqualTo(5);
    }
  }

  @Test
  void aFilterHasABoundedSize() {
    Filter.Builder many = Filter.newBuilder();
    for (int i = 0; i < 17; i++) {
      many.addHeaders(header("n" + i, "v"));
    }
    assertThat(RecordFilter.check(many.build()).error().metadata())
        .containsEntry("field", "filter.headers");
    Filter large = Filter.newBuilder().setKeyPrefix(text("k".repeat(5_000))).build();
    assertThat(RecordFilter.check(large).error().metadata()).containsEntry("field", "filter");
    assertThat(RecordFilter.check(many.removeHeaders(0).build())).isEqualTo(Decision.ok());
  }
}
