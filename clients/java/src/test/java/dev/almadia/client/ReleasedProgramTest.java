// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Programs that were compiled with a released client run with this one. */
@Tag("integration")
class ReleasedProgramTest {
  private static final Path COMPAT = Path.of("../../testing/compat");

  static List<String> releases() throws IOException {
    try (Stream<Path> files = Files.list(COMPAT)) {
      return files
          .filter(file -> Files.exists(file.resolve("release.json")))
          .map(release -> release.getFileName().toString())
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void japicmpComparesWithEachRelease(String release) {
    assertThat(Path.of("pom.xml")).content().contains("/compat/" + release + "/client.jar");
    if (Files.exists(COMPAT.resolve(release).resolve("testkit.jar"))) {
      assertThat(Path.of("../testkit/pom.xml"))
          .content()
          .contains("/compat/" + release + "/testkit.jar");
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void aProgramCompiledWithTheReleasedClientRunsWithThisOne(String release, @TempDir Path folder)
      throws Exception {
    Path source = Path.of("src", "test", "resources", "released", release, "ReleasedProgram.java");
    Path jar = COMPAT.resolve(release).resolve("client.jar");
    assertThat(jar).exists();
    String classPath = jar + File.pathSeparator + System.getProperty("java.class.path");
    int exitCode =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-proc:none",
                "-cp",
                classPath,
                "-d",
                folder.toString(),
                source.toString());
    assertThat(exitCode).isZero();

    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
      Object program = loader.loadClass("ReleasedProgram").getDeclaredConstructor().newInstance();
      assertThat(((Supplier<?>) program).get())
          .isEqualTo(Files.readAllLines(source.resolveSibling("output.txt")));
    }
  }
}
