// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TopicTurnsTest {
  private long nowNanos;
  private TopicTurns turns = new TopicTurns(3, 1, () -> nowNanos);

  /** By name, whose first letter is the topic. */
  private final Map<String, CompletableFuture<String>> running = new LinkedHashMap<>();

  private void add(TopicTurns.Kind kind, String... names) {
    for (String name : names) {
      var unused =
          turns.run(
              name.substring(0, 1),
              kind,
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
    add(TopicTurns.Kind.CODING, "a1", "a2", "b1");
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
    turns = new TopicTurns(1, 1, () -> nowNanos);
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
              "a",
              TopicTurns.Kind.SERIAL,
              () -> {
                throw new IllegalStateException("planted");
              }));
    }
    add(TopicTurns.Kind.SERIAL, "a2");
    end("a1");
    assertThat(failed).allMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(running).containsOnlyKeys("a2");
  }
}
