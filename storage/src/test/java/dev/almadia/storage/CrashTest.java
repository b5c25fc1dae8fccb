// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Processes that are killed while they write, and a file system that refuses to go on. */
@Order(1)
@Tag("integration")
class CrashTest {
  @TempDir Path temp;

  @Test
  void everyAcknowledgedRoundSurvivesKillNine() throws Exception {
    Path directory = temp.resolve("data");
    for (int cycle = 0; cycle < 4; cycle++) {
      KillCycle.run(directory, 100 + 150 * cycle, new Random(cycle), () -> {});
    }
  }

  @Test
  void afterAFailedWriteEveryLaterOneFails() throws Exception {
    Path directory = temp.resolve("data");
    List<String> lines = new ArrayList<>();
    // 64 MiB per file: more than the native library needs, less than the write-ahead log.
    List<String> limited = List.of("bash", "-c", "ulimit -f 65536; exec \"$@\"", "limited");
    try (Child child = Child.start(limited, "fail", directory)) {
      for (String line = child.readLine(); line != null; line = child.readLine()) {
        lines.add(line);
      }
    }
    assertThat(lines).hasSize(6);
    assertThat(lines.get(0)).startsWith("failed IO after ");
    assertThat(lines.subList(1, 4)).containsOnly("refused IO");
    assertThat(lines.subList(4, 6)).containsExactly("reads 1", "closed");

    long acked = Long.parseLong(lines.get(0).substring("failed IO after ".length()));
    try (RocksLogStore store = RocksLogStore.open(directory, StoreOptions.small())) {
      // What failed may be there or not; nothing else may.
      assertThat(acked).isGreaterThan(10);
      assertThat(ChildMain.lastIndex(store.restore().get(0))).isBetween(acked, acked + 1);
    }
  }
}
