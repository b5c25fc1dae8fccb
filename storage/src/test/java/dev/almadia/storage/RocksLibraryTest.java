// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.store.StoreException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;

@Tag("integration")
class RocksLibraryTest {
  /** A process that is killed removes nothing. */
  @Test
  void leavesNoFileBehindAlsoWhileTheProcessRuns() throws Exception {
    RocksLibrary.load();
    RocksLibrary.load();

    try (Options options = new Options()) {
      assertThat(options.isOwningHandle()).isTrue();
    }
    try (Stream<Path> files = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .noneMatch(name -> name.startsWith(RocksLibrary.directoryPrefix()));
    }
  }

  @Test
  void aPlaceThatTakesNoFileIsOneLineThatSaysWhatToSet(@TempDir Path temp) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djava.io.tmpdir=" + temp.resolve("missing"),
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(said)
        .contains("IO", "missing", "ROCKSDB_SHAREDLIB_DIR names another one")
        .doesNotContain("\n");
  }

  /** A process of its own, as a library stays loaded. */
  static final class Main {
    private Main() {}

    public static void main(String[] args) {
      try {
        RocksLibrary.load();
      } catch (StoreException e) {
        System.out.print(e.reason() + " " + e.getMessage());
      }
    }
  }
}
