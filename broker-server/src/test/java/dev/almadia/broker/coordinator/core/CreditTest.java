// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Decision;
import dev.almadia.v1.ConsumeCredit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CreditTest {
  private final Credit credit = new Credit();

  @Test
  void nothingIsAllowedBeforeTheFirstGrant() {
    assertThat(credit.isGranted()).isFalse();
    assertThat(credit.isOpen()).isFalse();
  }

  @Test
  void grantsAddUpAndWhatIsSentIsTakenAway() {
    credit.grant(10, 1000);
    credit.grant(5, 0);
    credit.charge(12, 300);

    assertThat(credit.recordsLeft()).isEqualTo(3);
    assertThat(credit.bytesLeft()).isEqualTo(700);
    assertThat(credit.isOpen()).isTrue();
  }

  @Test
  void isClosedWhenOneOfTheTwoIsUsedUp() {
    credit.grant(10, 100);
    credit.charge(1, 100);

    assertThat(credit.isOpen()).isFalse();

    credit.grant(0, 1);
    assertThat(credit.isOpen()).isTrue();
  }

  @Test
  void whatWasSentTooMuchCountsAgainstTheNextGrant() {
    credit.grant(10, 100);
    credit.charge(1, 5_000);
    credit.grant(0, 4_900);

    assertThat(credit.isOpen()).isFalse();
    assertThat(credit.bytesLeft()).isZero();
  }

  @Test
  void whatWasNeverGrantedDoesNotLimit() {
    credit.grant(10, 0);
    credit.charge(9, 1 << 30);

    assertThat(credit.isOpen()).isTrue();
    assertThat(credit.bytesLeft()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void aFloodOfGrantsStaysAboveZero() {
    for (int i = 0; i < 100; i++) {
      credit.grant(Long.MAX_VALUE, Long.MAX_VALUE);
      assertThat(credit.isOpen()).isTrue();
    }
    credit.charge(1, 1);
    assertThat(credit.recordsLeft()).isPositive();
  }

  @ParameterizedTest
  @CsvSource({"-1,5,credit.records", "5,-1,credit.bytes", "0,0,credit"})
  void refusesWhatIsNoCredit(long records, long bytes, String field) {
    assertThat(Credit.check(credit(records, bytes)).error().metadata())
        .containsEntry("field", field);
  }

  @Test
  void takesOneOfTheTwoAlone() {
    assertThat(Credit.check(credit(1, 0))).isEqualTo(Decision.ok());
    assertThat(Credit.check(credit(0, 1))).isEqualTo(Decision.ok());
  }

  private static ConsumeCredit credit(long records, long bytes) {
    return ConsumeCredit.newBuilder().setRecords(records).setBytes(bytes).build();
  }
}
