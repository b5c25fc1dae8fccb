// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Collections;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JarCacheTest {
  private final byte[] jar = new byte[1 << 20];
  @TempDir Path root;
  private Path zipFile;
  private URL zip;
  private JarCache cache;

  @BeforeEach
  void writeZip(@TempDir Path folder) throws IOException {
    new Random(1).nextBytes(jar);
    zipFile = folder.resolve("broker.zip");
    try (var output = new ZipOutputStream(Files.newOutputStream(zipFile))) {
      output.putNextEntry(new ZipEntry("a.jar"));
      output.write(jar);
    }
    zip = zipFile.toUri().toURL();
    cache = new JarCache(root);
  }

  @Test
  void aContentIsUnpackedOnce() throws IOException {
    Path copy = cache.unpack("sum", zip);
    Files.delete(zipFile);

    assertThat(cache.unpack("sum", zip)).isEqualTo(copy);
  }

  @Test
  void callersThatUnpackAtOnceGetOneWholeCopy() throws Exception {
    var threads = Executors.newCachedThreadPool();
    Callable<byte[]> read = () -> Files.readAllBytes(cache.unpack("sum", zip).resolve("a.jar"));
    try {
      for (var result : threads.invokeAll(Collections.nCopies(4, read))) {
        assertThat(result.get()).isEqualTo(jar);
      }
    } finally {
      threads.shutdown();
    }
    assertThat(Folders.list(root)).containsExactly(root.resolve("sum"));
  }

  @Test
  void aHalfWrittenCopyIsNotKept() throws IOException {
    Files.write(zipFile, Arrays.copyOf(Files.readAllBytes(zipFile), jar.length / 2));

    assertThatThrownBy(() -> cache.unpack("sum", zip)).isInstanceOf(IOException.class);
    assertThat(root).isEmptyDirectory();
  }

  @Test
  void aNewCopyDeletesAllButTheThreeThatWereUsedLast() throws IOException {
    for (int age = 1; age <= 3; age++) {
      Files.setLastModifiedTime(
          cache.unpack("old" + age, zip), FileTime.fromMillis(9_000 - age * 1_000));
    }
    cache.unpack("old3", zip);

    cache.unpack("new", zip);

    assertThat(root.toFile().list()).containsExactlyInAnyOrder("new", "old3", "old1");
  }

  @Test
  void copiesThatMayBeInUseStay() throws IOException {
    for (int copy = 0; copy < 5; copy++) {
      cache.unpack("sum" + copy, zip);
    }

    assertThat(Folders.list(root)).hasSize(5);
  }
}
