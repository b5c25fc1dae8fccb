// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ShellWordsTest {
  @Test
  void quotesOnlyWhatAShellWouldInterpret() {
    assertThat(ShellWords.quote("billing-2.eu")).isEqualTo("billing-2.eu");
    assertThat(ShellWords.quote("it's $(date)")).isEqualTo("'it'\\''s $(date)'");
  }
}
