// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The security settings. None of them holds a secret.
 *
 * @param certs directory with the broker's certificate files; null without TLS
 * @param insecure whether the operator accepts that security is not enforced
 * @param admins principals that are always administrators, possibly in their short form
 * @param brokerNames certificate names that are brokers; a final * matches any ending
 * @param jwt null if JWTs are refused
 * @param metricsOpen whether /metrics never needs credentials
 */
public record SecurityConfig(
    @Nullable Path certs,
    boolean insecure,
    List<String> admins,
    List<String> brokerNames,
    @Nullable Jwt jwt,
    boolean metricsOpen) {
  /** The default name of a broker, without its id. */
  public static final String BROKER_PREFIX = "spiffe://almadia/broker/";

  static final String ADMIN_DEFAULT = "spiffe://almadia/client/admin";

  public static final SecurityConfig NONE =
      new SecurityConfig(
          null, false, List.of(ADMIN_DEFAULT), List.of(BROKER_PREFIX + "*"), null, false);

  /** Copies the lists. */
  public SecurityConfig {
    admins = List.copyOf(admins);
    brokerNames = List.copyOf(brokerNames);
  }

  /**
   * The accepted JWTs.
   *
   * @param issuer their iss claim
   * @param audience a value of their aud claim
   * @param keys file or URL of the issuer's keys; empty for OpenID discovery
   * @param consoleClientId the console's OAuth client; empty if it has none
   * @param scope the scopes that the console asks for
   * @param groupsClaim the name or path of the claim with the groups
   * @param cas the CAs of the issuer's certificate; empty for the JVM's trust store
   */
  public record Jwt(
      String issuer,
      String audience,
      String keys,
      String consoleClientId,
      String scope,
      String groupsClaim,
      List<X509Certificate> cas) {}
}
