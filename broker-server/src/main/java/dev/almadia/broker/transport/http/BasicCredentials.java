// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.metadata.core.access.ApiTokens;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.stream.Stream;

/** Lets a sender that takes only a URL log in with an API key. */
final class BasicCredentials {
  private static final String BASIC = "Basic ";

  private BasicCredentials() {}

  /**
   * Turns Basic credentials with an API key into a bearer token. The key is the password, or else
   * the user name. Any other header stays as it is.
   */
  static String toBearer(String authorization) {
    if (!authorization.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
      return authorization;
    }
    try {
      byte[] pair = Base64.getDecoder().decode(authorization.substring(BASIC.length()).strip());
      return Stream.of(new String(pair, StandardCharsets.ISO_8859_1).split(":", 2))
          .filter(part -> ApiTokens.idOf(part) != null)
          .reduce((user, password) -> password)
          .map(key -> "Bearer " + key)
          .orElse(authorization);
    } catch (IllegalArgumentException e) {
      return authorization;
    }
  }
}
