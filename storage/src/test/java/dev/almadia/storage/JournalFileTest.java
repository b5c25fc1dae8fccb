// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class JournalFileTest {
  /** With memory tables of 2 GiB version 0.1 left files that no broker with 1 GiB of heap read. */
  @Test
  void aFileLargerThanTheMemoryForBuffersIsRead(@TempDir Path temp) throws Exception {
    byte[] content = new byte[8 << 20];
    content[content.length - 1] = 7;
    Files.write(new JournalFile(temp, 1).path(), content);
    Files.write(new JournalFile(temp, 2).path(), new byte[] {5});
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:MaxDirectMemorySize=1m",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                temp.toString())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .isEqualTo("8388608 7, 1 5");
  }

  /** A process of its own, as the limit is the JVM's. */
  static final class Main {
    private Main() {}

    public static void main(String[] args) throws Exception {
      Path folder = Path.of(args[0]);
      ByteBuffer first = new JournalFile(folder, 1).read(ByteBuffer.allocateDirect(0)).bytes();
      System.out.print(first.remaining() + " " + first.get(first.limit() - 1));
      ByteBuffer second = new JournalFile(folder, 2).read(first).bytes();
      System.out.print(", " + second.remaining() + " " + second.get(0));
    }
  }

  @Test
  void filesAreNoLargerThanAStartHasMemoryFor() {
    assertThat(StoreOptions.defaults().withMemtableBytes(4L << 30).journalFileBytes())
        .isEqualTo(128 << 20);
  }
}
