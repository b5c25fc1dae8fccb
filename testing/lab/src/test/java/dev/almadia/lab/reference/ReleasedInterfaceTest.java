// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What users wrote for a release goes on working: docs/compatibility.md. */
@Tag("integration")
class ReleasedInterfaceTest {
  /** Limits whose default has risen. All that worked below the old one still works. */
  private static final Map<String, String> RAISED =
      Map.of(
          "setting max-batch-bytes = 3MiB",
          "setting max-batch-bytes = 10MiB",
          "setting max-producers-per-partition = 10000",
          "setting max-producers-per-partition = 100000");

  private static Collection<String> today;

  @BeforeAll
  @Timeout(600)
  static void listTodaysInterface(@TempDir Path data) throws Exception {
    today = InterfaceLines.of(Path.of("../.."), data);
  }

  static List<Path> releases() throws IOException {
    try (Stream<Path> files = Files.list(Path.of("../../testing/compat"))) {
      return files.filter(file -> Files.exists(file.resolve("release.json"))).sorted().toList();
    }
  }

  private static List<String> linesOf(Path release) throws IOException {
    return Files.readAllLines(release.resolve("interface.txt")).stream()
        .map(InterfaceLines::sameWhenEmpty)
        .map(line -> RAISED.getOrDefault(line, line))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void keepsAllThatWasReleased(Path release) throws IOException {
    List<String> released = linesOf(release);

    assertThat(released).hasSizeGreaterThan(500);
    assertThat(released.stream().filter(line -> !InterfaceLines.isDemand(line)))
        .filteredOn(line -> !today.contains(line))
        .as("what %s offered and this version does not", release.getFileName())
        .isEmpty();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void demandsNothingNewOfWhatWasReleased(Path release) throws IOException {
    List<String> released = linesOf(release);

    assertThat(today.stream().filter(InterfaceLines::isDemand))
        .filteredOn(line -> released.contains(InterfaceLines.ownerOf(line)))
        .filteredOn(line -> !released.contains(line))
        .as("what this version demands and %s did not", release.getFileName())
        .isEmpty();
  }
}
