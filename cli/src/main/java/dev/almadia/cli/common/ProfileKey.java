// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import java.util.Locale;

/** The settings of a connection, which come from options, variables or a profile. */
public enum ProfileKey {
  SERVER,
  CERTS,
  CA,
  TLS,
  TOKEN_FILE,
  OIDC,
  OIDC_CA,
  CLIENT_ID,
  SCOPE,
  AUDIENCE;

  /** Its name in a profile and, after two hyphens, as an option. */
  public String key() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Whether its value names a file or directory. */
  public boolean isPath() {
    return this == CERTS || this == CA || this == OIDC_CA || this == TOKEN_FILE;
  }
}
