// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeptFilesTest {
  @TempDir Path folder;
  private final List<FileChannel> opened = new ArrayList<>();
  private Runnable afterOpen = () -> {};
  private final KeptFiles<String> files =
      new KeptFiles<>(name -> {
        FileChannel channel = FileChannel.open(folder.resolve(name));
        opened.add(channel);
        afterOpen.run();
        return channel;
      });

  @AfterEach
  void close() {
    files.close();
    assertThat(opened).noneMatch(FileChannel::isOpen);
  }

  private byte firstByteOf(String name) throws IOException {
    ByteBuffer into = ByteBuffer.allocate(1);
    assertThat(files.read(name, 0, into)).isTrue();
    return into.get();
  }

  @Test
  void readsOfOneFileOpenItOnce() throws IOException {
    byte[] content = new byte[400_000];
    new Random(1).nextBytes(content);
    Files.write(folder.resolve("a"), content);
    ByteBuffer into = ByteBuffer.allocate(content.length - 7);
    assertThat(files.read("a", 7, into)).isTrue();
    assertThat(into).isEqualTo(ByteBuffer.wrap(content, 7, content.length - 7));
    assertThat(firstByteOf("a")).isEqualTo(content[0]);
    assertThat(opened).hasSize(1);
    assertThat(files.read("a", 8, into)).as("past the end").isFalse();
  }

  @Test
  void fewFilesStayOpen() throws IOException {
    for (int number = 0; number < 100; number++) {
      Files.write(folder.resolve("f" + number), new byte[] {(byte) number});
      assertThat(firstByteOf("f" + number)).isEqualTo((byte) number);
    }
    assertThat(opened).filteredOn(FileChannel::isOpen).hasSize(16);
  }

  @Test
  void aForgottenNameIsOpenedAgain() throws IOException {
    Files.write(folder.resolve("a"), new byte[] {1});
    assertThat(firstByteOf("a")).isEqualTo((byte) 1);
    Files.move(
        Files.write(folder.resolve("b"), new byte[] {2}),
        folder.resolve("a"),
        StandardCopyOption.ATOMIC_MOVE);
    files.forget("a");
    assertThat(firstByteOf("a")).isEqualTo((byte) 2);
  }

  @Test
  void aFileThatIsForgottenDuringAReadIsNotKept() throws IOException {
    Files.write(folder.resolve("a"), new byte[] {1});
    afterOpen = () -> files.forget("a");
    assertThat(firstByteOf("a")).isEqualTo((byte) 1);
    assertThat(opened).noneMatch(FileChannel::isOpen);
  }
}
