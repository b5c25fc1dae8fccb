// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The line at which a user goes on must lose no record, and duplicates must be announced. */
class SentLinesTest {
  @Test
  void theAdviceNamesTheFirstLineThatMayBeMissing() {
    SentLines lines = new SentLines();
    assertThat(lines.rest()).isNull();
    lines.sent(1);
    lines.answered(1, true, true);
    assertThat(lines.rest()).isEqualTo(new SentLines.Rest(2, 1));
    lines.sent(3);
    assertThat(lines.rest()).isEqualTo(new SentLines.Rest(3, 3));
    lines.answered(3, false, false);
    assertThat(lines.rest()).isEqualTo(new SentLines.Rest(2, 1));
    lines.sent(4);
    lines.answered(4, true, true);
    assertThat(lines.rest()).isEqualTo(new SentLines.Rest(3, 4));
  }
}
