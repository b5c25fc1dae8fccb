// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The store's planted bugs, which {@code testing/acceptance/planted.py} compiles into brokers. Each
 * has one hunk.
 */
class PlantedBugsTest {
  private static final String FILE = "+++ b/";

  static List<Path> diffs() throws IOException {
    try (Stream<Path> files = Files.list(Path.of("src/test/mutants"))) {
      return files.sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("diffs")
  void aDiffFitsExactlyOnePlaceOfTheCode(Path diff) throws IOException {
    List<String> lines =
        Files.readAllLines(diff).stream().dropWhile(line -> !line.startsWith(FILE)).toList();
    String before =
        lines.stream()
            .skip(2)
            .filter(line -> !line.startsWith("+"))
            .map(line -> line.substring(1) + "\n")
            .collect(Collectors.joining());

    assertThat(Files.readString(Path.of("../..", lines.get(0).substring(FILE.length()))))
        .containsOnlyOnce(before);
  }
}
