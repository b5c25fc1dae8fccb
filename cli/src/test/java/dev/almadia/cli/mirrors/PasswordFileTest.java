// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PasswordFileTest {
  @Test
  void aPasswordIsAllThatFollowsTheFirstSeparator() {
    String text = "# users\n\na=x=y:z\nb:x=y\nc = x y\nd: #x\\n\ne=\" x \"\n f='x\"'";

    assertThat(PasswordFile.parse(text).values())
        .map(PasswordFile.Entry::password)
        .containsExactly("x=y:z", "x=y", "x y", "#x\\n", " x ", "x\"");
  }

  @Test
  void filesOfWindowsGiveTheSamePasswords(@TempDir Path folder) throws IOException {
    for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
      Path file =
          Files.writeString(folder.resolve(charset), "\ufeffann=süß\r\n", Charset.forName(charset));

      assertThat(PasswordFile.read(file).get("ann").password()).isEqualTo("süß");
    }
  }

  @Test
  void aDoubtfulLineIsRefusedByItsNumberAlone() {
    for (String line :
        List.of("sesame", "bob sesame=1", "sesame=", "bob=sesame ", "bob= sesame", "ann=sesame")) {
      assertThatThrownBy(() -> PasswordFile.parse("ann=x\n" + line))
          .hasMessageStartingWith("line 2 ")
          .hasMessageNotContaining("sesame");
    }
  }

  @Test
  void anEmptyFileIsRefused() {
    assertThatThrownBy(() -> PasswordFile.parse("")).hasMessageContaining("has no line");
  }
}
