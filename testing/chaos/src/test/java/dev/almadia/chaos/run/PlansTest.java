// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlansTest {
  @TempDir private Path directory;

  private ChaosPlan read(String text) throws IOException {
    return Plans.read(Files.writeString(directory.resolve("own.json"), text));
  }

  @Test
  void aPlanOfSomebodysOwnSaysOnlyWhatIsDifferent() throws IOException {
    ChaosPlan plan = read("{\"faults\": [\"freeze\"], \"minutes\": 0, \"brokers\": 5}");
    assertThat(plan.faults()).containsExactly("freeze");
    assertThat(plan.brokers()).isEqualTo(5);
    assertThat(plan.episodeSeconds()).isEqualTo(60);
    assertThat(plan.name()).isEqualTo("own.json");
  }

  @Test
  void whatIsWrongWithItIsSaidInOneLine() {
    assertThatThrownBy(() -> read("{\"fault\": []}"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("a plan has no 'fault'; it has name, text, brokers, faults");
    assertThatThrownBy(() -> read("{\"brokers\": 0}"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("brokers must be from 1 to 9");
    assertThatThrownBy(() -> read("[]"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("a plan is a JSON object");
    assertThatThrownBy(() -> read("{"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("no plan: ");
  }
}
