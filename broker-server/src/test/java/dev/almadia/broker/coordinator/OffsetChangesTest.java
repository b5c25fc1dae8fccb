// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.OffsetChange;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResetOffsetsRequest;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Resets and lag in a log that keeps the records from 100 to 200. */
class OffsetChangesTest {
  private static final long START = 100;
  private static final long END = 200;

  private static final PartitionOfTopic PARTITION = partition();

  private static PartitionOfTopic partition() {
    PartitionImage partition =
        new PartitionImage(
            0, 1024, List.of(1), List.of(), new TreeMap<>(), List.of(), List.of(1), 1, true);
    return new PartitionOfTopic(
        new TopicImage(
            "orders",
            7,
            1,
            TopicConfig.getDefaultInstance(),
            Map.of(),
            List.of(partition),
            7,
            7,
            0,
            "",
            List.of()),
        partition);
  }

  private static FoundPlace place(long offset) {
    return FoundPlace.newBuilder()
        .setOffset(offset)
        .setLogStartOffset(START)
        .setHighWatermark(END)
        .build();
  }

  private static OffsetChange change(ResetOffsetsRequest request, Long committed, long offset) {
    var decision = OffsetChanges.of(request, PARTITION, committed, place(offset));
    return decision.value();
  }

  private static ResetOffsetsRequest to(long offset) {
    return ResetOffsetsRequest.newBuilder()
        .setPosition(Position.newBuilder().setOffset(offset))
        .build();
  }

  private static ResetOffsetsRequest shift(long records) {
    return ResetOffsetsRequest.newBuilder().setShift(records).build();
  }

  @Test
  void countsWhatTheGroupWillNotSeeAndWhatItSeesAgain() {
    OffsetChange forth = change(to(180), 120L, 180);
    assertThat(forth.getSkippedRecords()).isEqualTo(60);
    assertThat(forth.getReplayedRecords()).isZero();

    OffsetChange back = change(to(110), 150L, 110);
    assertThat(back.getSkippedRecords()).isZero();
    assertThat(back.getReplayedRecords()).isEqualTo(40);
  }

  @Test
  void recordsThatAreGoneAreNeitherSkippedNorSeenAgain() {
    assertThat(change(to(130), 10L, 130).getSkippedRecords()).isEqualTo(30);
    ResetOffsetsRequest like = ResetOffsetsRequest.newBuilder().setFromGroup("other").build();
    OffsetChange back = change(like, 150L, 40);
    assertThat(back.getToOffset()).as("its readers hear of the loss").isEqualTo(40);
    assertThat(back.getReplayedRecords()).isEqualTo(50);
  }

  @Test
  void whoHasCommittedNothingSkipsFromTheStart() {
    OffsetChange change = change(to(END), null, END);
    assertThat(change.hasFromOffset()).isFalse();
    assertThat(change.getSkippedRecords()).isEqualTo(100);
  }

  @Test
  void aShiftStopsAtTheEndsOfTheLog() {
    assertThat(OffsetChanges.target(shift(Long.MAX_VALUE), 150L, null).getOffset())
        .isEqualTo(Long.MAX_VALUE);
    assertThat(OffsetChanges.target(shift(Long.MIN_VALUE), 150L, null).getOffset()).isZero();
    assertThat(change(shift(1_000), 150L, 1_150).getToOffset()).isEqualTo(END);
    assertThat(change(shift(-1_000), 150L, 0).getToOffset()).isEqualTo(START);
    assertThat(OffsetChanges.target(shift(5), null, null)).isNull();
  }

  @Test
  void anOffsetOutsideOfTheLogIsRefused() {
    for (long offset : new long[] {START - 1, END + 1}) {
      var decision = OffsetChanges.of(to(offset), PARTITION, 150L, place(offset));
      BrokerError error = decision.error();
      assertThat(error.reason()).isEqualTo(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE);
    }
  }

  @Test
  void lagTellsWhatWasLostApart() {
    PartitionRecord behind = PartitionRecord.newBuilder().setCommittedOffset(30).build();
    GroupLag lag = GroupLags.lag(new GroupLags.Read(behind, false), place(30));
    assertThat(lag.getRecords()).isEqualTo(100);
    assertThat(lag.getLostRecords()).isEqualTo(70);

    GroupLag never =
        GroupLags.lag(
            new GroupLags.Read(PartitionRecord.getDefaultInstance(), false), place(START));
    assertThat(never.getRecords()).isEqualTo(100);
    assertThat(never.getLostRecords()).isZero();
  }
}
