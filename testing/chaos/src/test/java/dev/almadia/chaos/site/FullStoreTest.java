// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.almadia.storage.DataDirectory;
import dev.almadia.storage.FullDiskCycle;
import dev.almadia.storage.TakenDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The store of a broker on a disk without a free byte. */
@Tag("integration")
class FullStoreTest {
  @TempDir private Path temp;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFullStoreOpensSoThatLogsCanBeDeletedAndThenGoesOnWriting(boolean hasPayloadFiles)
      throws Exception {
    assumeTrue(Volume.missing().isEmpty(), () -> "a disk of its own " + Volume.missing().get());
    Path mounted = Files.createDirectory(temp.resolve("mounted"));
    try (CleanupLog cleanupLog = CleanupLog.open(temp.resolve("ledger"))) {
      Volume volume = Volume.create(cleanupLog, temp.resolve("image"), mounted);
      FullDiskCycle.run(mounted.resolve("data"), hasPayloadFiles, () -> fill(volume));
    }
  }

  @Test
  void holesThatCureTheLackMoveNothingAndWritesStayAccepted() throws Exception {
    assumeTrue(Volume.missing().isEmpty(), () -> "a disk of its own " + Volume.missing().get());
    Path mounted = Files.createDirectory(temp.resolve("mounted"));
    try (CleanupLog cleanupLog = CleanupLog.open(temp.resolve("ledger"))) {
      var _ = Volume.create(cleanupLog, temp.resolve("image"), mounted);
      FullDiskCycle.runWithHoles(mounted.resolve("data"));
    }
  }

  @Test
  void aDirectoryOpensWithoutRoomForTheProcessId() throws Exception {
    assumeTrue(Volume.missing().isEmpty(), () -> "a disk of its own " + Volume.missing().get());
    Path mounted = Files.createDirectory(temp.resolve("mounted"));
    try (CleanupLog cleanupLog = CleanupLog.open(temp.resolve("ledger"))) {
      Volume volume = Volume.create(cleanupLog, temp.resolve("image"), mounted);
      Path data = mounted.resolve("data");
      DataDirectory.open(data, 7).close();
      // The old lock file keeps its block, so the new one finds none.
      Files.move(data.resolve("almadia.lock"), mounted.resolve("old.lock"));
      fill(volume);

      try (DataDirectory directory = DataDirectory.openExisting(data)) {
        assertThat(directory.brokerId()).isEqualTo(7);
      }
    }
  }

  @Test
  void aStoreWhoseSpaceIsTakenServesReadsTakesDeletionsAndResumes() throws Exception {
    assumeTrue(Volume.missing().isEmpty(), () -> "a disk of its own " + Volume.missing().get());
    Path mounted = Files.createDirectory(temp.resolve("mounted"));
    try (CleanupLog cleanupLog = CleanupLog.open(temp.resolve("ledger"))) {
      Volume volume = Volume.create(cleanupLog, temp.resolve("image"), mounted);
      new TakenDisk(mounted.resolve("data"), () -> fill(volume), () -> free(volume)).run();
    }
  }

  private static void free(Volume volume) {
    try {
      volume.free();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void fill(Volume volume) {
    try {
      volume.fill();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
