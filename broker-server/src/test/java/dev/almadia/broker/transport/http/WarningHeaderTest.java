// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class WarningHeaderTest {
  @Test
  void aTextEndsNeitherItsQuotesNorItsLine() {
    assertThat(WarningHeader.of(List.of("a\"\r\né\\", "b")))
        .isEqualTo("299 - \"a\\\"\\\\u000d\\\\u000a\\\\u00e9\\\\\", 299 - \"b\"");
  }

  @Test
  void aLongHeaderIsShortenedAndSaysSo() {
    assertThat(WarningHeader.of(Collections.nCopies(50, "é".repeat(300))))
        .hasSizeLessThan(3_100)
        .endsWith("(shortened; warnings in all: 50)\"");
  }
}
