// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.DeliveryMode;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DeliveryPaceTest {
  private static final long SESSION = 1;
  private static final long RECORD_BYTES = 100;

  private DeliveryPace pace = new DeliveryPace(options().build());
  private long nowNanos;
  private long endOffset;

  private static ConsumeOpen.Builder options() {
    return ConsumeOpen.newBuilder().setRevokeTimeoutMs(30_000);
  }

  private long send() {
    long records = Math.min(1_000_000, pace.recordsMax(nowNanos));
    endOffset += records;
    pace.sent(SESSION, endOffset, records, records * RECORD_BYTES, nowNanos);
    return records;
  }

  private int sendWhileOpen() {
    int messages = 0;
    for (; pace.isOpen(nowNanos) && messages < 100; messages++) {
      send();
    }
    return messages;
  }

  private void pass(long millis) {
    nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /** Answers ten messages, and returns the size of the next. */
  private long work(long messageMillis, long recordMillis) {
    for (int i = 0; i < 10; i++) {
      pass(messageMillis + send() * recordMillis);
      pace.committed(SESSION, endOffset, nowNanos);
    }
    return pace.recordsMax(nowNanos);
  }

  @Test
  void aSlowMemberGetsTwoMessagesOfAboutTwoSeconds() {
    assertThat(work(0, 20)).isEqualTo(102);
    assertThat(sendWhileOpen()).isEqualTo(2);
  }

  @Test
  void aMessageTakesAtMostHalfOfTheRevokeTimeout() {
    assertThat(work(0, 7_000)).isEqualTo(2);
  }

  @Test
  void aFastMemberSoonHasNoLimitThatMatters() {
    assertThat(work(1, 0)).isGreaterThan(1_000_000);
  }

  @Test
  void aCostForEachMessageDoesNotKeepMessagesSmall() {
    assertThat(work(4_000, 0)).isGreaterThan(1_000);
  }

  @Test
  void messagesShrinkWhenTheMemberSlowsDown() {
    work(0, 1);
    assertThat(work(0, 10)).isEqualTo(200);
  }

  @Test
  void aCommitAndItsCreditAnswerOneMessage() {
    sendWhileOpen();
    assertThat(pace.committed(SESSION, 1, nowNanos).messages()).isOne();
    assertThat(pace.granted(0, RECORD_BYTES, nowNanos)).isNull();
    assertThat(pace.granted(1, 0, nowNanos)).isNull();
    assertThat(pace.granted(0, RECORD_BYTES, nowNanos).messages()).isOne();
  }

  @Test
  void theFirstCreditAnswersNoLaterMessage() {
    pace.granted(Long.MAX_VALUE, Long.MAX_VALUE, nowNanos);
    send();
    assertThat(pace.granted(0, 1, nowNanos)).isNull();
  }

  @Test
  void aCommitAfterASeekAnswersOnlyTheFirstCopy() {
    pace.sent(SESSION, 5, 5, 500, nowNanos);
    pace.sent(SESSION, 5, 5, 500, nowNanos);
    assertThat(pace.committed(SESSION, 5, nowNanos).messages()).isOne();
  }

  @Test
  void aMemberThatAnswersInBulkIsNotPacedAgain() {
    sendWhileOpen();
    pace.committed(SESSION, endOffset, nowNanos);
    assertThat(work(0, 20)).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void aSilentMemberGetsAMessageEachSecondAndEverythingAfterItsTimeout() {
    assertThat(sendWhileOpen()).isEqualTo(16);
    pass(3_000);
    assertThat(sendWhileOpen()).isEqualTo(3);
    pass(27_000);
    assertThat(pace.isOpen(nowNanos)).isTrue();
    assertThat(pace.recordsMax(nowNanos)).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void creditForEachPartitionOrAtMostOnceTurnsThePaceOff() {
    pace = new DeliveryPace(options().setPartitionCreditBytes(1).build());
    assertThat(pace.recordsMax(nowNanos)).isEqualTo(Long.MAX_VALUE);
    pace = new DeliveryPace(options().setDelivery(DeliveryMode.DELIVERY_MODE_AT_MOST_ONCE).build());
    assertThat(pace.recordsMax(nowNanos)).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void answersThatArriveTogetherDoNotMultiplyTheSize() {
    int messages = sendWhileOpen();
    pass(400);
    for (int offset = 1; offset <= messages; offset++) {
      pace.committed(SESSION, offset, nowNanos);
    }
    assertThat(pace.recordsMax(nowNanos)).isEqualTo(4);
  }
}
