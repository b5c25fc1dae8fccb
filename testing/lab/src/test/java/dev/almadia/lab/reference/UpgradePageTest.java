// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** docs/upgrade.md tells operators what an upgrade enables. */
class UpgradePageTest {
  /** The first two cells of the rows whose first cell matches, and whose second is a level. */
  private static List<String> rows(String firstCell) throws IOException {
    return Pattern.compile("(?m)^\\| " + firstCell + " \\| (\\d+) \\|")
        .matcher(Files.readString(Path.of("../../docs/upgrade.md")))
        .results()
        .map(row -> row.group(1) + " " + row.group(2))
        .toList();
  }

  @Test
  void listsEachFeatureThatWaitsForFinishWithItsLevel() throws IOException {
    assertThat(rows("`(.+?)`"))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(Feature.values()).map(each -> each.apiName() + " " + each.level()).toList());
  }

  @Test
  void namesTheFirstVersionOfEachLevel() throws IOException {
    for (int level = FeatureLevels.OLDEST; level <= FeatureLevels.NEWEST; level++) {
      assertThat(rows("([0-9.]+)[^|]*"))
          .contains(FeatureLevels.firstVersionOf(level) + " " + level);
    }
  }
}
