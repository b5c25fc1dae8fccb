// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.Codec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class ZstdLibraryTest {
  /** A process of its own, as a library stays loaded. */
  @Test
  void aDirectoryThatTakesNoLibraryIsAnExceptionThatSaysWhatToDo(@TempDir Path temp)
      throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djava.io.tmpdir=" + temp.resolve("missing"),
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .startsWith("zstd is not available: ")
        .endsWith("-Djava.io.tmpdir=DIR names another directory");
  }

  static final class Main {
    private Main() {}

    public static void main(String[] args) {
      try {
        byte[] unused = Codecs.compress(Codec.CODEC_ZSTD, new byte[100], 0, 100);
      } catch (IllegalStateException e) {
        System.out.print(e.getMessage());
      }
    }
  }
}
