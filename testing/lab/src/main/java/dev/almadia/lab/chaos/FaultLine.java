// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.chaos.cluster.ProcessCluster;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.text.Units;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * One command of {@code chaos cluster}. The timeline of {@code chaos exec} consists of the same.
 *
 * @param groups its lists of brokers; only a split has several
 */
record FaultLine(Verb verb, List<Set<Integer>> groups, int delayMillis) {
  private static final Duration DELAY_MAX = Duration.ofMinutes(10);

  enum Verb {
    ISOLATE("isolate 2"),
    SPLIT("split 1 2,3"),
    HEAL("heal"),
    KILL("kill 2"),
    START("start 2"),
    PAUSE("pause 2"),
    RESUME("resume 2"),
    DELAY("delay 2 200ms"),
    LOSE_ANSWERS("lose-answers 2"),
    WAIT("wait");

    private final String example;

    Verb(String example) {
      this.example = example;
    }

    String word() {
      return words(example).get(0);
    }

    /** Finds a verb by its word, or throws a usage error that lists the choices. */
    static Verb of(String word, String what, List<Verb> choices) {
      return choices.stream()
          .filter(verb -> verb.word().equalsIgnoreCase(word))
          .findFirst()
          .orElseThrow(() ->
              CliException.usage(
                  "no "
                      + what
                      + " '"
                      + word
                      + "'; use one of: "
                      + choices.stream().map(Verb::word).collect(Collectors.joining(", "))));
    }
  }

  /** Reads a line for a cluster of so many brokers, or throws a usage error. */
  static FaultLine parse(String line, int brokers) {
    List<String> words = words(line);
    Verb verb = Verb.of(words.get(0), "command", List.of(Verb.values()));
    int expected = words(verb.example).size();
    if (words.size() < expected || (words.size() > expected && verb != Verb.SPLIT)) {
      throw CliException.usage("wrong number of arguments; write it like this: " + verb.example);
    }
    if (verb == Verb.DELAY) {
      return new FaultLine(verb, List.of(group(words.get(1), brokers)), millis(words.get(2)));
    }
    List<Set<Integer>> groups = words.stream().skip(1).map(word -> group(word, brokers)).toList();
    List<Integer> named = groups.stream().flatMap(Set::stream).toList();
    if (Set.copyOf(named).size() < named.size()) {
      throw CliException.usage("a broker can be on only one side of a split");
    }
    return new FaultLine(verb, groups, 0);
  }

  private static List<String> words(String line) {
    return List.of(line.strip().split("\\s+", -1));
  }

  private static Set<Integer> group(String word, int brokers) {
    Set<Integer> group = new TreeSet<>();
    for (String id : word.split(",", -1)) {
      if (!id.matches("[1-" + brokers + "]")) {
        throw CliException.usage("no broker '" + id + "'; the ids are 1 to " + brokers);
      }
      group.add(Integer.parseInt(id));
    }
    return group;
  }

  private static int millis(String word) {
    Duration delay;
    try {
      delay = Units.time(word);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
    if (delay.isNegative() || delay.compareTo(DELAY_MAX) > 0) {
      throw CliException.usage("a delay must be from 0ms to " + DELAY_MAX.toMinutes() + "m");
    }
    return (int) delay.toMillis();
  }

  /** Returns when the command is in effect. */
  void apply(ProcessCluster cluster) throws IOException, InterruptedException {
    LoopbackNetwork network = cluster.network();
    Set<Integer> ids = groups.isEmpty() ? Set.of() : groups.get(0);
    switch (verb) {
      case ISOLATE -> ids.forEach(network::isolate);
      case SPLIT -> {
        for (int side = 1; side < groups.size(); side++) {
          for (Set<Integer> earlier : groups.subList(0, side)) {
            network.split(earlier, groups.get(side));
          }
        }
      }
      case HEAL -> network.heal();
      case KILL -> ids.forEach(cluster::kill);
      case START -> cluster.start(ids);
      case PAUSE -> ids.forEach(cluster::pause);
      case RESUME -> ids.forEach(cluster::resume);
      case DELAY -> ids.forEach(id -> network.delay(id, delayMillis));
      case LOSE_ANSWERS -> ids.forEach(network::loseAnswers);
      case WAIT -> cluster.awaitLeaders();
    }
  }
}
