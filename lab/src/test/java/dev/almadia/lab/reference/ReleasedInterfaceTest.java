// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Scripts and configuration files of the released version go on working: docs/compatibility.md. */
class ReleasedInterfaceTest {
  private final Collection<String> today = InterfaceLines.of();
  private final List<String> released = released();

  private static List<String> released() {
    try {
      return Files.readAllLines(Path.of("..", "compat", "interface.txt")).stream()
          .map(InterfaceLines::sameWhenEmpty)
          .toList();
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void keepsEveryReleasedCommandOptionSettingAndReason() {
    assertThat(released.stream().filter(line -> !InterfaceLines.isDemand(line)))
        .hasSizeGreaterThan(500)
        .allSatisfy(line -> assertThat(today).contains(line));
  }

  @Test
  void demandsNothingNewOfReleasedCommands() {
    assertThat(today.stream().filter(InterfaceLines::isDemand))
        .filteredOn(line -> released.contains(InterfaceLines.commandOf(line)))
        .allSatisfy(line -> assertThat(released).contains(line));
  }
}
