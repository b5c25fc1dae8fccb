// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ObjectDirectoryTest {
  @Test
  void aDirectoryThatHasVanishedIsCreatedOnlyOnRequest(@TempDir Path folder) throws IOException {
    Path top = folder.resolve("mount/store");
    Content content = Content.of(new byte[1]);
    ObjectStore writer = StoreAddress.of(top).open();
    writer.put("a/first", content);
    ObjectStore reader = StoreAddress.of(top).open();
    reader.get("a/first", 0, 1);

    Files.move(folder.resolve("mount"), folder.resolve("away"));

    assertThatThrownBy(() -> writer.put("a/second", content)).hasMessageContaining("vanished");
    assertThatThrownBy(() -> reader.put("a/second", content)).hasMessageContaining("vanished");
    assertThat(folder.resolve("mount")).doesNotExist();
    writer.create();
    writer.put("a/second", content);
  }
}
