// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.oidc;

/** A login that failed or has ended. Trying again without the user does not help. */
public final class LoginException extends RuntimeException {
  LoginException(String line) {
    super(line);
  }
}
