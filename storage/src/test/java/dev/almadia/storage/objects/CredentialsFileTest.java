// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class CredentialsFileTest {
  @TempDir Path folder;
  private Process writer;

  @AfterEach
  void endWriter() {
    if (writer != null) {
      writer.destroyForcibly();
    }
  }

  @Test
  void aPipeServesEveryRequest() throws Exception {
    var credentials = new CredentialsFile(pipeWith(key("first")));

    assertThat(credentials.resolveCredentials().secretAccessKey()).isEqualTo("first");
    assertThat(credentials.resolveCredentials().secretAccessKey()).isEqualTo("first");
  }

  @Test
  void aFileCanBeReplaced() throws Exception {
    Path file = Files.writeString(folder.resolve("file"), key("old"));
    var credentials = new CredentialsFile(file);
    assertThat(credentials.resolveCredentials().secretAccessKey()).isEqualTo("old");

    Files.writeString(file, key("new"));

    assertThat(credentials.resolveCredentials().secretAccessKey()).isEqualTo("new");
  }

  private static String key(String secret) {
    return "aws_access_key_id=id\naws_secret_access_key=" + secret;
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
