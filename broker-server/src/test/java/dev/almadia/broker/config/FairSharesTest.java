// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

class FairSharesTest {
  private final FairShares shares = new FairShares(8_000);

  private long fill(String principal) {
    while (shares.admits(principal, 1)) {
      shares.add(principal, 1);
    }
    return shares.heldBy(principal);
  }

  @Test
  void onePrincipalLeavesAnEighthToTheOthers() {
    assertThat(fill("ads")).isEqualTo(7_000);
    assertThat(fill("shop")).isEqualTo(875);
  }

  @Test
  void noPrincipalIsRefusedWhileALargerOnePasses() {
    Random random = new Random(1);
    for (int i = 0; i < 10_000; i++) {
      long small = random.nextInt(400);
      long large = small + random.nextInt(400);
      long used = small + large + random.nextInt(400);
      long more = 1 + random.nextInt(100);
      if (FairShares.admits(1_000, used, large, more)) {
        assertThat(FairShares.admits(1_000, used, small, more)).isTrue();
      }
    }
  }

  @Test
  void principalsThatKeepReleasingEndUpWithEqualShares() {
    fill("ads");
    for (int i = 0; i < 5_000; i++) {
      fill("shop");
      shares.release("ads", 1);
      fill("ads");
    }
    assertThat(shares.heldBy("ads") - shares.heldBy("shop")).isBetween(-10L, 10L);
  }

  @Test
  void onlyOneFirstRequestExceedsTheLimit() {
    fill("ads");
    assertThat(shares.tryTake("shop", 5_000)).isTrue();
    assertThat(shares.tryTake("mail", 5_000)).isFalse();
    assertThat(shares.admits("ads", 0)).isTrue();
  }

  @Test
  void aClosedHoldingCountsNothing() {
    FairShares.Holding holding = shares.open("ads");
    holding.set(9_000);
    holding.moveTo("shop");
    assertThat(shares.usage().largest()).containsExactly(new FairShares.Share("shop", 9_000));
    holding.close();
    holding.set(10);
    assertThat(shares.used()).isZero();
  }
}
