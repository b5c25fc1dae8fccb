// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReaderMemoryTest {
  private final FairShares calls = new FairShares(1_000);
  private final FairShares lender = new FairShares(800);
  private final ReaderMemory reader = new ReaderMemory(calls, lender, "ann");

  @Test
  void aReaderBorrowsBeyondHalfAndReturnsTheLoanFirst() {
    assertThat(reader.trySetFromSpare(500) && reader.trySetFromSpare(700)).isTrue();
    assertThat(lender.used()).isEqualTo(200);

    assertThat(reader.trySetFromSpare(400)).isTrue();

    assertThat(calls.used()).isEqualTo(400);
    assertThat(lender.used()).isZero();
  }

  @Test
  void aPrincipalsOnlyReaderCannotBorrowMoreThanItsShare() {
    assertThat(reader.trySetFromSpare(701)).isFalse();
    assertThat(reader.trySetFromSpare(700)).isTrue();
    assertThat(reader.trySetFromSpare(1_300)).isFalse();
  }

  @Test
  void onlyAReaderThatCannotDoWithoutTakesTheSecondHalf() {
    lender.add("bob", 800);

    assertThat(reader.trySetFromSpare(600)).isFalse();
    assertThat(reader.trySet(600)).isTrue();

    reader.close();
    assertThat(calls.used()).isZero();
  }
}
