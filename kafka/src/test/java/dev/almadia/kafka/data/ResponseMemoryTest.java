// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.FairShares;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ResponseMemoryTest {
  private static final int MIB = 1 << 20;

  private long nowNanos;
  private final FairShares shares = new FairShares(128 * MIB);
  private final ResponseMemory memory = new ResponseMemory(shares, () -> nowNanos);

  @Test
  void everyConnectionGetsItsFloorWhileOthersHoldTheBudget() {
    for (int i = 0; i < 20; i++) {
      assertThat(memory.new Account().reserve(50 * MIB))
          .isGreaterThanOrEqualTo(ResponseMemory.FLOOR_BYTES);
    }
  }

  @Test
  void theMemoryStaysBoundedWithAnyNumberOfConnections() {
    for (int i = 0; i < 10_000; i++) {
      ResponseMemory.Account account = memory.new Account();
      boolean unused = account.tryHold(Math.max(MIB, account.reserve(50 * MIB)));
    }

    assertThat(memory.heldBytes()).isBetween(64L * MIB, 112L * MIB);
    ResponseMemory.Account other = memory.new Account();
    other.begin("bob", shares.open("bob"));
    assertThat(other.reserve(MIB)).as("another principal still reads").isEqualTo(MIB);
    assertThat(other.tryHold(MIB)).isTrue();
  }

  @Test
  void aSlowConnectionGetsWhatItReadsInASecondUntilItIsFastAgain() {
    ResponseMemory.Account slow = memory.new Account();
    assertThat(slow.tryHold(slow.reserve(10 * MIB))).isTrue();
    nowNanos += TimeUnit.SECONDS.toNanos(5);
    slow.release();

    assertThat(slow.reserve(10 * MIB)).isEqualTo(2 * MIB);
    assertThat(memory.new Account().reserve(10 * MIB)).isEqualTo(10 * MIB);
    assertThat(slow.tryHold(2 * MIB)).isTrue();
    slow.release();
    assertThat(slow.reserve(10 * MIB)).isEqualTo(4 * MIB);
  }
}
