// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import java.util.List;

/**
 * The authenticated identity behind a call. It holds no secret and no rights.
 *
 * @param kind how the caller proved its identity
 * @param principal its full name; empty for {@link #ANONYMOUS}
 * @param groups the groups in its JWT, each as {@code group:NAME}
 * @param credentialId the certificate's fingerprint or the API key's id; otherwise empty
 * @param expireTimeMs when its credentials expire; {@link #NEVER} if they do not
 */
public record Caller(
    Kind kind, String principal, List<String> groups, String credentialId, long expireTimeMs) {
  /** The expiry time of credentials that do not expire. */
  public static final long NEVER = Long.MAX_VALUE;

  /** A caller without credentials. */
  public static final Caller ANONYMOUS = new Caller(Kind.ANONYMOUS, "", List.of(), "", NEVER);

  /** A broker that does its own work. It may do everything. */
  public static final Caller SYSTEM =
      new Caller(Kind.SYSTEM, "system:broker", List.of(), "", NEVER);

  /** How a caller proved its identity. */
  public enum Kind {
    ANONYMOUS,
    CERTIFICATE,
    API_KEY,
    JWT,
    SYSTEM
  }

  public Caller {
    groups = List.copyOf(groups);
  }
}
