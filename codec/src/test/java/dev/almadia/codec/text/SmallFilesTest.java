// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class SmallFilesTest {
  @TempDir Path folder;
  private Process writer;

  @AfterEach
  void endWriter() {
    if (writer != null) {
      writer.destroyForcibly();
    }
  }

  @Test
  void aPipeGivesTheSameTextEachTime() throws Exception {
    Path pipe = pipeWith("secret");

    assertThat(SmallFiles.read(pipe)).isEqualTo("secret");
    assertThat(SmallFiles.read(pipe)).isEqualTo("secret");
  }

  @Test
  void aFileIsReadAgain() throws Exception {
    Path file = folder.resolve("file");

    assertThat(SmallFiles.read(Files.writeString(file, "old"))).isEqualTo("old");
    assertThat(SmallFiles.read(Files.writeString(file, "new"))).isEqualTo("new");
  }

  /** A pipe that gives this text to its first reader, and nothing to the second. */
  private Path pipeWith(String text) throws Exception {
    Path pipe = folder.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    writer =
        new ProcessBuilder(
                "sh",
                "-c",
                "printf %s \"$1\" > \"$0\"; while :; do : > \"$0\"; done",
                pipe.toString(),
                text)
            .start();
    return pipe;
  }
}
