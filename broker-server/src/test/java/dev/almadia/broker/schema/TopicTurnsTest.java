// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Caller;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TopicTurnsTest {
  private long nowNanos;
  private final FairShares heap = new FairShares(100);
  private String principal = Caller.NOBODY;
  private long heapBytes;
  private TopicTurns turns = new TopicTurns(3, heap, () -> nowNanos);

  /** By name, whose first letter is the topic. */
  private final Map<String, CompletableFuture<String>> running = new LinkedHashMap<>();

  private void add(TopicTurns.Kind kind, String... names) {
    for (String name : names) {
      var unused =
          turns.run(
              new TopicTurns.Line(principal, name.substring(0, 1)),
              kind,
              heapBytes,
              () -> running.computeIfAbsent(name, absent -> new CompletableFuture<>()));
    }
  }

  private void end(String name) {
    running.remove(name).complete(name);
  }

  @Test
  void aBusyTopicLeavesTheLastThreadToAnother() {
    add(TopicTurns.Kind.PARALLEL, "a1", "a2", "a3", "b1", "c1");
    assertThat(running).containsOnlyKeys("a1", "a2", "b1");
  }

  @Test
  void anyNumberOfSlowTopicsLeaveTheLastThreadToAQuickOne() {
    add(TopicTurns.Kind.CONTINUED, "a1", "b1", "c1", "d1");
    add(TopicTurns.Kind.PARALLEL, "e1");
    assertThat(running).containsOnlyKeys("a1", "b1", "e1");
  }

  @Test
  void aLongTurnMakesItsTopicSlowForAWhileEvenBetweenCalls() {
    add(TopicTurns.Kind.SERIAL, "a1", "b1", "c1");
    nowNanos += TopicTurns.TURN_NANOS;
    List.of("a1", "b1", "c1").forEach(this::end);
    add(TopicTurns.Kind.SERIAL, "a2", "b2", "c2", "d1");
    assertThat(running).containsOnlyKeys("a2", "b2", "d1");

    List.of("a2", "b2", "c2", "d1").forEach(this::end);
    nowNanos += 100 * TopicTurns.TURN_NANOS;
    add(TopicTurns.Kind.SERIAL, "a3", "b3", "c3");
    assertThat(running).containsOnlyKeys("a3", "b3", "c3");
  }

  @Test
  void codingWaitsForRoomInTheHeapAndHoldsUpNoOtherWork() {
    heapBytes = 60;
    add(TopicTurns.Kind.SERIAL, "a1", "a2", "b1");
    heapBytes = 0;
    add(TopicTurns.Kind.SERIAL, "c1");
    assertThat(running).containsOnlyKeys("a1", "c1");
    end("a1");
    assertThat(running).containsOnlyKeys("b1", "c1");
  }

  @Test
  void quickTopicsDoNotStarveASlowOne() {
    add(TopicTurns.Kind.PARALLEL, "a1", "b1", "c1", "a2", "b2", "c2");
    add(TopicTurns.Kind.CONTINUED, "d1");
    end("a1");
    assertThat(running).containsOnlyKeys("b1", "c1", "d1");
  }

  @Test
  void topicsAlternateOnOneThreadAndBegunWorkGoesFirst() {
    turns = new TopicTurns(1, heap, () -> nowNanos);
    add(TopicTurns.Kind.PARALLEL, "a1", "a2", "b1", "b2");
    add(TopicTurns.Kind.CONTINUED, "a0");
    for (String name : List.of("a1", "b1", "a0", "b2", "a2")) {
      assertThat(running).containsOnlyKeys(name);
      end(name);
    }
  }

  @Test
  void serialWorkWaitsForItsTopicAlone() {
    add(TopicTurns.Kind.SERIAL, "a1", "a2", "b1");
    assertThat(running).containsOnlyKeys("a1", "b1");
    end("a1");
    assertThat(running).containsOnlyKeys("a2", "b1");
  }

  @Test
  void aLongRunOfFailuresFreesItsThread() {
    add(TopicTurns.Kind.SERIAL, "a1");
    List<CompletableFuture<String>> failed = new ArrayList<>();
    while (failed.size() < 10_000) {
      failed.add(
          turns.run(
              new TopicTurns.Line(principal, "a"),
              TopicTurns.Kind.SERIAL,
              0,
              () -> {
                throw new IllegalStateException("planted");
              }));
    }
    add(TopicTurns.Kind.SERIAL, "a2");
    end("a1");
    assertThat(failed).allMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(running).containsOnlyKeys("a2");
  }

  @Test
  void codingCountsItsHeapWhileItRunsAndOneTurnMayExceedIt() {
    heapBytes = 40;
    add(TopicTurns.Kind.SERIAL, "a1", "b1", "c1");
    assertThat(running).containsOnlyKeys("a1", "b1");
    assertThat(heap.used()).isEqualTo(40);
    List.of("a1", "b1", "c1").forEach(this::end);
    assertThat(heap.used()).isZero();
  }

  @Test
  void aPrincipalWithManyTopicsLeavesTheLastThreadToAnother() {
    principal = "ads";
    add(TopicTurns.Kind.PARALLEL, "a1", "b1", "c1");
    principal = "shop";
    add(TopicTurns.Kind.PARALLEL, "d1");
    assertThat(running).containsOnlyKeys("a1", "b1", "d1");
  }

  @Test
  void principalsAlternateInSerialWork() {
    principal = "ads";
    add(TopicTurns.Kind.SERIAL, "a1", "a3", "a5");
    principal = "shop";
    add(TopicTurns.Kind.SERIAL, "a2", "a4");
    for (String name : List.of("a1", "a2", "a3", "a4", "a5")) {
      assertThat(running).containsOnlyKeys(name);
      end(name);
    }
  }
}
