// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.v1.ErrorReason;
import java.util.Locale;

/**
 * The reasons to refuse a credential. The texts are fixed, so that no error repeats a part of a
 * token.
 */
enum CredentialProblem {
  MALFORMED_HEADER(
      "The authorization header must be 'Bearer ' followed by one token; over HTTP also Basic, with an API key or a password"),
  TOKEN_TOO_LONG("The token is longer than 64 KiB; have the issuer put fewer claims into it"),
  UNKNOWN_API_KEY("The API key is wrong or was deleted; 'almadia keys list' shows the valid ones"),
  WRONG_PASSWORD("The user name or the password is wrong, or the password was changed"),
  CERTIFICATE_REFUSED("An administrator has refused this certificate; ask for a new one"),
  JWT_NOT_ENABLED(
      "The token is not an API key, and this broker accepts no JWTs because jwt-issuer is not set"),
  MALFORMED_TOKEN("The token is neither an API key nor a signed JWT"),
  WRONG_ALGORITHM("The JWT must be signed with ES256, ES384, RS256 or PS256"),
  UNKNOWN_SIGNING_KEY("The JWT's signing key is not among the issuer's keys"),

  WRONG_SIGNATURE("The JWT's signature is wrong"),
  WRONG_ISSUER("The JWT's iss claim differs from the broker's jwt-issuer"),
  WRONG_AUDIENCE("The JWT's aud claim lacks the broker's jwt-audience"),
  NO_EXPIRY("The JWT has no exp claim"),
  NOT_YET_VALID("The JWT's nbf claim is in the future; compare the clocks of issuer and broker"),
  INVALID_SUBJECT("The JWT's sub claim is missing or is not a valid name"),
  LOGIN_FAILED("The issuer did not complete the login; log in again, or see the broker's log");

  private final String message;

  CredentialProblem(String message) {
    this.message = message;
  }

  BrokerError error() {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_UNAUTHENTICATED,
        message,
        "cause",
        name().toLowerCase(Locale.ROOT));
  }

  BrokerException exception() {
    return new BrokerException(error());
  }
}
