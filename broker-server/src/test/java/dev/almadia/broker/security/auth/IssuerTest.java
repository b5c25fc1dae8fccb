// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class IssuerTest {
  private static String reasonOf(String body) {
    return Issuer.reasonOf(new ByteArrayInputStream(body.getBytes(StandardCharsets.UTF_8)));
  }

  @Test
  void aRefusalShowsItsReasonOnOneLine() {
    assertThat(reasonOf("{\"error\":\"invalid_request\",\"error_description\":\"no\\norigin\"}"))
        .startsWith(": invalid_request: no")
        .endsWith("origin")
        .doesNotContain("\n");
  }

  @Test
  void aPageOfAProxyHasNoReason() {
    assertThat(reasonOf("<html>Bad Gateway</html>")).isEmpty();
  }
}
