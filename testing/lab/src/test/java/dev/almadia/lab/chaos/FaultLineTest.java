// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.cli.common.CliException;
import dev.almadia.lab.chaos.FaultLine.Verb;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FaultLineTest {
  @Test
  void readsGroupsAndDelays() {
    assertThat(FaultLine.parse(" Split  1 2,3\r", 3))
        .isEqualTo(new FaultLine(Verb.SPLIT, List.of(Set.of(1), Set.of(2, 3)), 0));
    assertThat(FaultLine.parse("delay 2 2s", 3).delayMillis()).isEqualTo(2_000);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "cut 2 | use one of: isolate",
        "kill 4 | the ids are 1 to 3",
        "kill | like this: kill 2",
        "heal 2 | like this: heal",
        "split 1,2 2,3 | only one side",
        "delay 2 200 | is not a time",
        "delay 2 999999999999d | from 0ms to 10m"
      })
  void aMistakeIsExplained(String line, String advice) {
    assertThatThrownBy(() -> FaultLine.parse(line, 3))
        .isInstanceOf(CliException.class)
        .hasMessageContaining(advice);
  }
}
