// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.almadia.storage.KillCycle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The store of a broker on a disk that loses power. A few rounds; {@code -Dalmadia.power.rounds=200
 * -Dalmadia.power.seed=2} for more, and for others.
 */
@Tag("integration")
class PowerLossTest {
  /** What is there is checked as a whole each time, so it must not grow for ever. */
  private static final int ROUNDS_PER_DIRECTORY = 10;

  private static final int ACKS_MAX = 200;

  @TempDir private Path temp;

  @Test
  void everyAcknowledgedRoundSurvivesALossOfPower() throws Exception {
    assumeTrue(Volume.missing().isEmpty(), () -> "a disk of its own " + Volume.missing().get());
    int rounds = Integer.getInteger("almadia.power.rounds", 3);
    Random random = new Random(Long.getLong("almadia.power.seed", 1));
    Path mounted = Files.createDirectory(temp.resolve("mounted"));
    try (CleanupLog cleanupLog = CleanupLog.open(temp.resolve("ledger"))) {
      Volume volume = Volume.create(cleanupLog, temp.resolve("image"), mounted);
      for (int round = 0; round < rounds; round++) {
        Path data = mounted.resolve("data-" + round / ROUNDS_PER_DIRECTORY);
        keepLibraryElsewhere(data);
        long entries = KillCycle.run(data, ACKS_MAX, random, () -> cutPower(volume));
        System.out.println("round " + round + ": all acknowledged of " + entries + " entries");
      }
    }
  }

  /**
   * The process unpacks its native library beside its data, where the power cut would take it away.
   */
  private void keepLibraryElsewhere(Path data) throws IOException {
    Path link = data.resolveSibling(data.getFileName() + ".library");
    if (!Files.isSymbolicLink(link)) {
      Files.createSymbolicLink(link, Files.createDirectories(temp.resolve("library")));
    }
  }

  private static void cutPower(Volume volume) {
    try {
      volume.cutPower();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
