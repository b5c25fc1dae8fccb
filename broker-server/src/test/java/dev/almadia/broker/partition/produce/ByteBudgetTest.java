// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.transport.grpc.CallContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Who gets how much of the memory for writes, and when. */
class ByteBudgetTest {
  private final ByteBudget budget = new ByteBudget(90);
  private final List<String> taken = new ArrayList<>();

  @Test
  void bigBatchRestsTheLongerTheMoreSmallOnesItWasInTheWayOf() {
    ByteBudget shared = new ByteBudget(64 << 20);
    assertThat(shared.tryTake("big", 1 << 20)).isTrue();
    for (int i = 0; i < 5; i++) {
      assertThat(shared.tryTake("big", 100)).isTrue();
    }
    assertThat(shared.restNanos("big", 1 << 20, 100)).as("nobody else writes").isZero();
    assertThat(shared.tryTake("small", 100)).isTrue();
    assertThat(shared.restNanos("big", 1 << 20, 100)).isEqualTo(200);
    for (int i = 0; i < 20; i++) {
      assertThat(shared.tryTake("small " + i, 100)).isTrue();
    }
    assertThat(shared.restNanos("big", 1 << 20, 100)).as("never longer").isEqualTo(400);
    assertThat(shared.restNanos("big", 100, 100)).as("of a small one").isZero();
    assertThat(shared.restNanos("big", 1 << 20, 5_000_000_000L))
        .as("after 5 s without a leader")
        .isEqualTo(500_000_000L);
  }

  @Test
  void aSecondBigBatchWaitsForTheFirstWhereOthersWriteSmallOnes() {
    ByteBudget shared = new ByteBudget(64 << 20);
    for (int i = 0; i < 2; i++) {
      shared.take("big", 1 << 20, () -> taken.add("big"));
      shared.take("big", 100, () -> {});
      shared.take("big", 100, () -> {});
    }
    assertThat(taken).as("nobody else writes").hasSize(2);
    for (int i = 0; i < 5; i++) {
      assertThat(shared.tryTake("small " + i, 100)).isTrue();
    }
    shared.take("big", 1 << 20, () -> taken.add("third"));
    shared.take("other", 1 << 20, () -> taken.add("other"));
    assertThat(taken).containsExactly("big", "big", "other");

    shared.giveBack("big", 1 << 20);
    assertThat(taken).hasSize(3);
    shared.giveBack("big", 1 << 20);

    assertThat(taken).endsWith("third");
    shared.take("big", 1 << 20, () -> taken.add("fourth"));
    assertThat(taken).as("although no small one came since the third").endsWith("third");
  }

  @Test
  void bigBatchesThatOtherBrokersForwardDoNotWaitForEachOther() {
    ByteBudget shared = new ByteBudget(64 << 20);
    for (int i = 0; i < 3; i++) {
      shared.take(CallContext.BROKERS, 1 << 20, () -> taken.add("forwarded"));
      assertThat(shared.tryTake("small", 100)).isTrue();
      assertThat(shared.tryTake("other", 100)).isTrue();
    }

    assertThat(taken).hasSize(3);
  }

  @Test
  void oneThatFloodsHoldsNoMoreThanASixteenthOfWhatItLeavesFree() {
    int held = 0;
    while (budget.tryTake("flood", 1)) {
      held++;
    }

    assertThat(held).isEqualTo(5);
    assertThat(budget.tryTake("other", 10)).isTrue();
  }

  @Test
  void manyThatFloodLeaveRoomForOneMore() {
    for (int i = 0; i < 1_000; i++) {
      boolean unused = budget.tryTake("flood " + i % 20, 1);
    }

    assertThat(budget.taken()).isLessThan(50);
    assertThat(budget.tryTake("other", 20)).isTrue();
  }

  @Test
  void everybodyMayHoldOneBatchHoweverBig() {
    assertThat(budget.tryTake("big", 80)).isTrue();
    assertThat(budget.tryTake("big", 1)).isFalse();
    assertThat(budget.tryTake("other", 10)).isTrue();
    assertThat(budget.tryTake("third", 1)).isFalse();
    budget.giveBack("big", 80);
    budget.giveBack("other", 10);

    assertThat(budget.tryTake("bigger than all", 1_000)).isTrue();
  }

  @Test
  void brokersShareAllBecauseEachClientHasItsPartWhereItCameIn() {
    assertThat(budget.tryTake(CallContext.BROKERS, 50)).isTrue();
    assertThat(budget.tryTake(CallContext.BROKERS, 40)).isTrue();
    assertThat(budget.tryTake(CallContext.BROKERS, 1)).isFalse();
  }

  @Test
  void thoseThatWaitGetOneBatchEachInTurn() {
    take("hog", 90);
    for (int i = 1; i <= 3; i++) {
      take("a", 30);
    }
    take("b", 30);
    take("c", 30);
    assertThat(taken).containsExactly("hog");

    budget.giveBack("hog", 90);
    assertThat(taken).containsExactly("hog", "a", "b", "c");

    budget.giveBack("b", 30);
    assertThat(taken).hasSize(4);
    budget.giveBack("a", 30);
    assertThat(taken).containsExactly("hog", "a", "b", "c", "a");
  }

  @Test
  void whoseShareIsUsedUpHoldsNobodyElseUp() {
    take("flood", 8);
    take("flood", 8);
    take("other", 8);

    assertThat(taken).containsExactly("flood", "other");
  }

  @Test
  void smallBatchesDoNotKeepOutABigOneThatWaits() {
    take("a", 40);
    take("b", 40);
    take("big", 60);
    take("small", 5);
    assertThat(taken).containsExactly("a", "b");

    budget.giveBack("a", 40);
    assertThat(taken).containsExactly("a", "b");
    budget.giveBack("b", 40);
    assertThat(taken).containsExactly("a", "b", "big", "small");
  }

  @Test
  void whoGivesUpLetsTheNextOnesThrough() {
    take("a", 80);
    ByteBudget.Turn big = take("big", 60);
    take("small", 5);
    assertThat(taken).containsExactly("a");

    budget.giveUp(big);
    assertThat(taken).containsExactly("a", "small");
    budget.giveUp(big);
    assertThat(budget.taken()).isEqualTo(85);
  }

  @Test
  void whatIsNotHeldCannotBeGivenBack() {
    take("a", 5);

    assertThatThrownBy(() -> budget.giveBack("b", 5)).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> budget.giveBack("a", 6)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void inTheEndEverybodyWasServedAndNothingIsHeld() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      ByteBudget mixed = new ByteBudget(1 + random.nextInt(200));
      Map<Integer, Long> held = new HashMap<>();
      int served = 0;
      for (int i = 0; i < 300; i++) {
        int number = i;
        long bytes = random.nextInt(50);
        var unused = mixed.take("c" + i % 7, bytes, () -> held.put(number, bytes));
        if (!held.isEmpty() && random.nextBoolean()) {
          served += giveBackOne(mixed, held);
        }
      }
      while (!held.isEmpty()) {
        served += giveBackOne(mixed, held);
      }

      assertThat(served).isEqualTo(300);
      assertThat(mixed.taken()).isZero();
    }
  }

  private static int giveBackOne(ByteBudget mixed, Map<Integer, Long> held) {
    int first = held.keySet().iterator().next();
    mixed.giveBack("c" + first % 7, held.remove(first));
    return 1;
  }

  private ByteBudget.Turn take(String caller, long bytes) {
    return budget.take(caller, bytes, () -> taken.add(caller));
  }

  @Test
  void aHundredConnectionsOfOnePrincipalGetOneShareWhileAnotherWrites() {
    ByteBudget shared = new ByteBudget(68 << 20);
    Object light = new ByteBudget.Client("light", 0);
    assertThat(shared.tryTake(light, 100)).isTrue();
    shared.giveBack(light, 100);

    floodFromAHundredConnections(shared);
    assertThat(shared.taken()).isEqualTo(4 << 20);
    shared.giveBack(new ByteBudget.Client("flood", 0), 1 << 20);
    shared.take(light, 1 << 20, () -> taken.add("light"));
    assertThat(taken).containsExactly("0", "1", "2", "3", "4", "light");
    assertThat(shared.tryTake(new ByteBudget.Client("flood", "unary"), 100)).isTrue();
  }

  @Test
  void aPrincipalThatWritesAloneLeavesHalfFree() {
    ByteBudget shared = new ByteBudget(64 << 20);
    floodFromAHundredConnections(shared);
    assertThat(shared.taken()).isEqualTo(32 << 20);
    assertThat(shared.tryTake(new ByteBudget.Client("light", 0), 4 << 20)).isTrue();
  }

  private void floodFromAHundredConnections(ByteBudget shared) {
    IntStream.range(0, 100)
        .forEach(i ->
            shared.take(
                new ByteBudget.Client("flood", i), 1 << 20, () -> taken.add(String.valueOf(i))));
  }

  @Test
  void forwardedWritesOfOnePrincipalLeaveRoomForOthers() {
    while (budget.tryTake(new ByteBudget.Forwarded("ann"), 5)) {
      taken.add("ann");
    }

    assertThat(taken).hasSize(15);
    assertThat(budget.tryTake(new ByteBudget.Forwarded("bob"), 10)).isTrue();
  }
}
