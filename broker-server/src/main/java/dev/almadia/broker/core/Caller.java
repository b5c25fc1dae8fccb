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
 * @param subject its certificate's whole subject, as RFC 2253 writes it; otherwise empty
 * @param host the IP address from which it called the first broker; empty if unknown
 * @param kafkaApi the Kafka API that makes this gRPC call for it; otherwise empty
 */
public record Caller(
    Kind kind,
    String principal,
    List<String> groups,
    String credentialId,
    long expireTimeMs,
    String subject,
    String host,
    String kafkaApi) {
  /** The expiry time of credentials that do not expire. */
  public static final long NEVER = Long.MAX_VALUE;

  /** The principal of callers without credentials, and the owner of what has no known one. */
  public static final String NOBODY = "";

  /** A caller without credentials. */
  public static final Caller ANONYMOUS = new Caller(Kind.ANONYMOUS, NOBODY, List.of(), "", NEVER);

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

  /** A caller of which only the credentials are known. */
  public Caller(
      Kind kind, String principal, List<String> groups, String credentialId, long expireTimeMs) {
    this(kind, principal, groups, credentialId, expireTimeMs, "", "", "");
  }

  public Caller withSubject(String name) {
    return new Caller(kind, principal, groups, credentialId, expireTimeMs, name, host, kafkaApi);
  }

  public Caller withoutExpiry() {
    return new Caller(kind, principal, groups, credentialId, NEVER, subject, host, kafkaApi);
  }

  /** The same caller at an IP address. No ACL applies without credentials, so those need none. */
  public Caller at(String address) {
    return kind == Kind.ANONYMOUS
        ? this
        : new Caller(
            kind, principal, groups, credentialId, expireTimeMs, subject, address, kafkaApi);
  }

  /** The same caller in a call that a Kafka API makes for it. */
  public Caller through(String api) {
    return kind == Kind.ANONYMOUS
        ? this
        : new Caller(kind, principal, groups, credentialId, expireTimeMs, subject, host, api);
  }

  /** The call whose rule applies: a Kafka API demands Kafka's operation in its gRPC calls too. */
  public String callOf(String method) {
    return kafkaApi.isEmpty() ? method : kafkaApi;
  }
}
