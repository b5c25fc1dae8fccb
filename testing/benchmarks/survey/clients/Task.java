// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the Java programs share: their options, their records, and the clock. See programs.py. */
record Task(String name, Map<String, String> options, List<Pair> sample) {
  static final Duration POLL = Duration.ofSeconds(1);

  record Pair(byte[] key, byte[] value) {}

  interface Work {
    void run() throws Exception;
  }

  static Task of(String[] args) throws IOException {
    Map<String, String> options = split(Arrays.stream(args).skip(1), "=");
    List<Pair> sample =
        Files.readAllLines(Path.of(options.get("sample"))).stream()
            .map(line -> line.split("\t"))
            .map(parts -> new Pair(parts[0].getBytes(UTF_8), parts[1].getBytes(UTF_8)))
            .toList();
    return new Task(args[0], options, sample);
  }

  private static Map<String, String> split(Stream<String> pairs, String separator) {
    return pairs
        .map(pair -> pair.split(separator, 2))
        .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
  }

  String text(String option) {
    return options.get(option);
  }

  int number(String option) {
    return Integer.parseInt(options.getOrDefault(option, "0"));
  }

  Map<String, String> headers() {
    return split(Stream.ofNullable(text("headers")).flatMap(all -> Stream.of(all.split(","))), ":");
  }

  Pair recordAt(int number) {
    return sample.get(number % sample.size());
  }

  /** Repeats a poll, which returns its number of records, until there are enough. */
  static void repeat(int records, IntSupplier poll) {
    for (int left = records; left > 0; ) {
      left -= poll.getAsInt();
    }
  }

  static void measured(Work work) throws Exception {
    IO.println("ready");
    System.in.read();
    Duration began = processorTime();
    work.run();
    IO.println(processorTime().minus(began).toNanos() / 1e9);
  }

  private static Duration processorTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }
}
