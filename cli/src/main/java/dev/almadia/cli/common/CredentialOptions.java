// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for TLS and credentials. None takes a secret. Filled in by picocli. */
public final class CredentialOptions {
  @Option(
      names = "--certs",
      paramLabel = "DIR",
      description =
          "Use TLS with DIR/ca.crt, and log in with DIR/tls.crt and tls.key if they exist"
              + " (env ALMADIA_CLIENT_CERTS)")
  private @Nullable Path certs;

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      description = "Use TLS, and trust the CAs in this file (env ALMADIA_CLIENT_CA)")
  private @Nullable Path ca;

  @Option(names = "--tls", description = "Use TLS, and trust Java's default CAs")
  private boolean tls;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "Log in with the API key or JWT in this file (env ALMADIA_TOKEN_FILE)")
  private @Nullable Path tokenFile;

  /** The options that were given, in a new map. */
  public Map<ProfileKey, String> settings() {
    Map<ProfileKey, String> given = new EnumMap<>(ProfileKey.class);
    if (certs != null) {
      given.put(ProfileKey.CERTS, certs.toString());
    }
    if (ca != null) {
      given.put(ProfileKey.CA, ca.toString());
    }
    if (tls) {
      given.put(ProfileKey.TLS, "true");
    }
    if (tokenFile != null) {
      given.put(ProfileKey.TOKEN_FILE, tokenFile.toString());
    }
    return given;
  }
}
