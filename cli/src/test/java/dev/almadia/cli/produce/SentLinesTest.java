// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The line at which a user goes on must lose no record, and duplicates must be announced. */
class SentLinesTest {
  @Test
  void theAdviceNamesTheFirstLineThatMayBeMissing() {
    SentLines lines = new SentLines();
    assertThat(lines.advice()).isEqualTo("go on at line 1");
    lines.sent(1);
    lines.answered(1, true, true);
    assertThat(lines.advice()).isEqualTo("go on after the record of line 1");
    lines.sent(3);
    assertThat(lines.advice()).startsWith("go on at line 3; records up to line 3 may");
    lines.answered(3, false, false);
    assertThat(lines.advice()).isEqualTo("go on at line 3");
    lines.sent(4);
    lines.answered(4, true, true);
    assertThat(lines.advice()).startsWith("go on at line 3; records up to line 4 may");
  }
}
