// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.broker.schema.core.CatchUp.Step;
import dev.almadia.internal.v1.ReadSchemaLogResponse;
import dev.almadia.internal.v1.StoredMark;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.StoredBatch;
import java.util.List;
import org.junit.jupiter.api.Test;

class CatchUpTest {
  private static final long GROUP = 1024;

  private final CatchUp reader = new CatchUp(LogState.start(GROUP));

  private static StoredMark markOf(String random, long term) {
    return StoredMark.newBuilder().setRandom(ByteString.copyFromUtf8(random)).setTerm(term).build();
  }

  private static Record mark(int broker, String random) {
    return LogState.mark(broker, markOf(random, 1));
  }

  private static StoredBatch.Builder batch(long firstOffset, Record... records) {
    return StoredBatch.newBuilder()
        .setFirstOffset(firstOffset)
        .setRecords(RecordSet.newBuilder().addAllRecords(List.of(records)));
  }

  private static ReadSchemaLogResponse.Builder page(
      long term, long nextOffset, long end, StoredBatch.Builder... batches) {
    var page =
        ReadSchemaLogResponse.newBuilder()
            .setTerm(term)
            .setNextOffset(nextOffset)
            .setHighWatermark(end);
    for (StoredBatch.Builder batch : batches) {
      page.addBatches(batch.build().toByteString());
    }
    return page;
  }

  private Step take(ReadSchemaLogResponse.Builder page) {
    return reader.take(page.build());
  }

  private void readFirstBatch() {
    assertThat(take(page(1, 2, 2, batch(0, Rows.maxId(5), mark(1, "a"))))).isEqualTo(Step.DONE);
  }

  @Test
  void isDoneOnlyAtTheEndOfTheLatestPage() {
    assertThat(take(page(1, 2, 4, batch(0, Rows.maxId(5), mark(1, "a"))))).isEqualTo(Step.READ_ON);
    assertThat(take(page(1, 4, 6, batch(2, Rows.maxId(6), mark(2, "b"))))).isEqualTo(Step.READ_ON);
    assertThat(take(page(1, 6, 6, batch(4, Rows.maxId(7), mark(1, "c"))))).isEqualTo(Step.DONE);

    assertThat(reader.state().registry().totals().maxId()).isEqualTo(7);
    assertThat(reader.state().hasMark(1, markOf("c", 1))).isTrue();
    assertThat(reader.state().hasMark(2, markOf("b", 1))).isTrue();
    assertThat(reader.state().hasMark(1, markOf("a", 1))).isFalse();
  }

  @Test
  void goesOnWithALeaderThatShowsTheLastMark() {
    readFirstBatch();
    LogState before = reader.state();

    // Compaction has left only the mark of that batch.
    assertThat(take(page(2, 2, 2, batch(0, mark(1, "a")).addOffsetDeltas(1)))).isEqualTo(Step.DONE);

    assertThat(reader.state().hasSameEnd(before)).isTrue();
    assertThat(reader.state().position().getTerm()).isEqualTo(2);
  }

  @Test
  void startsOverIfAnotherBatchHasTheLastOffset() {
    readFirstBatch();

    assertThat(take(page(1001, 2, 2, batch(0, Rows.maxId(9), mark(1, "other")))))
        .isEqualTo(Step.START_OVER);
  }

  @Test
  void startsOverIfTheLogIsShorter() {
    readFirstBatch();

    assertThat(take(page(1001, 0, 0))).isEqualTo(Step.START_OVER);
  }

  @Test
  void startsOverIfAnUnreadTombstoneMayBeGone() {
    readFirstBatch();

    assertThat(take(page(1, 2, 2).setDeletesRemovedBefore(2))).isEqualTo(Step.DONE);
    assertThat(take(page(1, 9, 9).setDeletesRemovedBefore(3))).isEqualTo(Step.START_OVER);
  }

  @Test
  void aReadFromTheStartNeedsOnlyTombstonesOfValuesThatItMayHaveSeen() {
    take(page(1, 2, 99, batch(0, Rows.maxId(5), mark(1, "a"))).setCompactedBefore(50));

    assertThat(take(page(1, 9, 99).setDeletesRemovedBefore(50))).isEqualTo(Step.READ_ON);
    assertThat(take(page(1, 20, 99).setCompactedBefore(90).setDeletesRemovedBefore(51)))
        .isEqualTo(Step.START_OVER);
  }

  @Test
  void refusesAnUnknownRow() {
    Record unknown = Record.newBuilder().setKey(ByteString.copyFromUtf8("context/a")).build();

    assertThatThrownBy(() -> take(page(1, 1, 1, batch(0, unknown))))
        .hasMessageContaining("unknown row 'context/a'");
  }

  private static int maxIdAfterSkip(LogState state, int seenMaxId, boolean isMetadataForced) {
    return state.registry().with(state.skippedIds(seenMaxId, isMetadataForced)).totals().maxId();
  }

  @Test
  void idsAreSkippedOnlyAfterARecovery() {
    readFirstBatch();
    LogState state = reader.state();

    assertThat(state.with(List.of(), 400, 2).skippedIds(5, true)).isEmpty();
    assertThat(maxIdAfterSkip(state.with(List.of(), 1001, 2), 70, false)).isEqualTo(1_000_070);
    // The first skip may be lost too.
    assertThat(maxIdAfterSkip(state.with(List.of(), 2001, 2), 0, false)).isEqualTo(2_000_005);
  }

  @Test
  void anEmptyLogSkipsIdsIfItMayHaveReplacedAnother() {
    LogState empty = LogState.start(GROUP);

    assertThat(empty.with(List.of(), 1, 0).skippedIds(0, false)).isEmpty();
    assertThat(maxIdAfterSkip(empty.with(List.of(), 1, 0), 0, true)).isEqualTo(500_000);
    assertThat(maxIdAfterSkip(empty.with(List.of(), 10_001, 7), 0, false)).isEqualTo(10_001_000);
  }

  @Test
  void aSkipLeavesIds() {
    LogState state = LogState.start(GROUP).with(List.of(), 10_001, 0);

    assertThat(maxIdAfterSkip(state, Integer.MAX_VALUE - 100, false))
        .isEqualTo(Integer.MAX_VALUE - 50);
  }

  @Test
  void idsAreSkippedOnceAfterTheLastBatchWasGivenUp() {
    CatchUp catchUp = new CatchUp(LogState.start(1));
    var unused =
        catchUp.take(
            ReadSchemaLogResponse.newBuilder()
                .setTerm(1)
                .setNextOffset(3)
                .setEndsInLoss(true)
                .build());

    List<Record> skip = catchUp.state().skippedIds(0, false);
    assertThat(skip).isNotEmpty();
    assertThat(catchUp.state().with(skip, 1, 4).skippedIds(0, false)).isEmpty();
  }
}
