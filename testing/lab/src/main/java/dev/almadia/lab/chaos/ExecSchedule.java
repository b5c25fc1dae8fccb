// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import dev.almadia.lab.chaos.FaultLine.Verb;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Draws the endless series of faults of {@code chaos exec}. It depends only on the seed, the number
 * of brokers and the kinds. Each round has each kind once. One thread.
 */
final class ExecSchedule {
  static final List<Verb> KINDS =
      List.of(Verb.ISOLATE, Verb.SPLIT, Verb.KILL, Verb.PAUSE, Verb.DELAY, Verb.LOSE_ANSWERS);

  /** A healthy gap, and then one fault. Its beginning and its end are {@link FaultLine}s. */
  record Step(int gapMillis, String begin, int faultMillis, String end) {}

  private final Random random;
  private final int brokers;
  private final List<Verb> kinds;
  private final List<Verb> round = new ArrayList<>();
  private long drawn;

  ExecSchedule(long seed, int brokers, Collection<Verb> kinds) {
    // Without the mixing, neighbouring seeds would begin with similar draws.
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.brokers = brokers;
    this.kinds = KINDS.stream().filter(kinds::contains).toList();
  }

  /** A single broker has no links to cut. */
  static List<Verb> kindsFor(int brokers) {
    return KINDS.stream()
        .filter(kind -> brokers > 1 || (kind != Verb.ISOLATE && kind != Verb.SPLIT))
        .toList();
  }

  Step next() {
    if (round.isEmpty()) {
      drawRound();
    }
    Verb kind = round.remove(0);
    List<Integer> ids = new ArrayList<>(IntStream.rangeClosed(1, brokers).boxed().toList());
    Collections.shuffle(ids, random);
    String victim = ids.get(0).toString();
    int minority = Math.max(1, (brokers - 1) / 2);
    String arguments =
        switch (kind) {
          case SPLIT -> list(ids.subList(0, minority)) + " " + list(ids.subList(minority, brokers));
          case DELAY -> victim + " " + millis(100, 500) + "ms";
          case LOSE_ANSWERS -> drawn < kinds.size() || random.nextBoolean() ? list(ids) : victim;
          default -> victim;
        };
    String end =
        switch (kind) {
          case KILL -> "start " + victim;
          case PAUSE -> "resume " + victim;
          default -> "heal";
        };
    int gapMillis = drawn == 0 ? millis(500, 1_500) : millis(2_000, 4_000);
    drawn++;
    return new Step(gapMillis, kind.word() + " " + arguments, millis(4_000, 6_000), end);
  }

  private void drawRound() {
    round.addAll(kinds);
    Collections.shuffle(round, random);
    // Lost answers show the most bugs, so they come first or second. They never wait for a restart,
    // whose length depends on the machine.
    if (drawn == 0 && round.remove(Verb.LOSE_ANSWERS)) {
      boolean isFirst = round.isEmpty() || round.get(0) == Verb.KILL || random.nextBoolean();
      round.add(isFirst ? 0 : 1, Verb.LOSE_ANSWERS);
    }
  }

  /** Draws whole tenths of a second. */
  private int millis(int min, int max) {
    return min + 100 * random.nextInt((max - min) / 100 + 1);
  }

  private static String list(List<Integer> ids) {
    return ids.stream().sorted().map(String::valueOf).collect(Collectors.joining(","));
  }
}
