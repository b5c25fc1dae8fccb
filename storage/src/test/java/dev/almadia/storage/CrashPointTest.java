// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A process that ends before or after any durable step leaves what it must. */
@Order(1)
@Tag("integration")
class CrashPointTest {
  /** More of them: {@code -Dalmadia.crash.seeds=20}; each ends at other times. */
  private static final int SEEDS = Integer.getInteger("almadia.crash.seeds", 1);

  @TempDir static Path temp;

  static List<Arguments> points() throws IOException {
    List<Arguments> points = new ArrayList<>();
    for (long seed = 1; seed <= SEEDS; seed++) {
      Map<String, Integer> counts = CrashRun.count(temp, seed);
      assertThat(counts.values()).as("points that are never reached: %s", counts).doesNotContain(0);
      for (Map.Entry<String, Integer> point : counts.entrySet()) {
        points.add(Arguments.of(point.getKey(), point.getValue(), seed));
      }
    }
    return points;
  }

  @ParameterizedTest
  @MethodSource("points")
  @Execution(ExecutionMode.CONCURRENT)
  void whatWasWrittenIsThereWhereverTheProcessEnds(String point, int count, long seed)
      throws Exception {
    CrashRun.at(point, count, seed, temp);
  }
}
