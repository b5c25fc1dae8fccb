// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.TokenSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Combines the sources of a connection's settings. Options are the strongest. Below them is either
 * the profile of --profile, or the variables and below those the profile of ALMADIA_PROFILE. The
 * profile of {@code profile use} counts only if nothing names a server, so that its credentials
 * never go to another cluster.
 */
public final class ConnectionSettings {
  /** ALMADIA_CERTS is not among them: on a broker's machine it names the broker's own key. */
  private static final Map<ProfileKey, String> VARIABLES =
      Map.of(
          ProfileKey.SERVER,
          "ALMADIA_SERVER",
          ProfileKey.CERTS,
          "ALMADIA_CLIENT_CERTS",
          ProfileKey.CA,
          "ALMADIA_CLIENT_CA",
          ProfileKey.TOKEN_FILE,
          "ALMADIA_TOKEN_FILE");

  private ConnectionSettings() {}

  /** The chosen profile's name; empty if there is none. */
  public static String profileName(Console console, @Nullable String option) {
    return option != null ? option : console.environment().getOrDefault("ALMADIA_PROFILE", "");
  }

  static ClientOptions resolve(
      Console console,
      @Nullable String profileOption,
      Map<ProfileKey, String> options,
      String serverDefault) {
    String profile = profileName(console, profileOption);
    boolean namesServer =
        options.containsKey(ProfileKey.SERVER)
            || !console.environment().getOrDefault("ALMADIA_SERVER", "").isEmpty();
    if (profileOption == null && profile.isEmpty() && !namesServer) {
      profile = new Profiles(console).inUse();
      if (!profile.isEmpty()) {
        console.hint("using profile " + Errors.oneLine(profile));
      }
    }
    Map<ProfileKey, String> settings = new EnumMap<>(ProfileKey.class);
    if (profileOption != null || !profile.isEmpty()) {
      settings.putAll(new Profiles(console).read(profile));
    }
    if (profileOption == null) {
      Map<ProfileKey, String> variables = new EnumMap<>(VARIABLES);
      variables.replaceAll((key, name) -> console.environment().getOrDefault(name, ""));
      variables.values().removeIf(String::isEmpty);
      override(settings, variables);
    }
    override(settings, options);
    settings.putIfAbsent(ProfileKey.SERVER, serverDefault);
    ClientOptions client = toClientOptions(settings);
    return settings.containsKey(ProfileKey.OIDC)
        ? client.withToken(new Profiles(console).login(profile))
        : client;
  }

  /**
   * Brokers prefer a token to a certificate, so stronger credentials must remove a weaker token.
   */
  private static void override(Map<ProfileKey, String> settings, Map<ProfileKey, String> stronger) {
    String certs = stronger.get(ProfileKey.CERTS);
    if (certs != null) {
      settings.remove(ProfileKey.CA);
    }
    if (stronger.containsKey(ProfileKey.TOKEN_FILE)
        || (certs != null && Files.exists(Path.of(certs, "tls.crt")))) {
      settings.remove(ProfileKey.TOKEN_FILE);
      settings.remove(ProfileKey.OIDC);
    }
    settings.putAll(stronger);
  }

  /** The client's options for these settings, without the token of a login. */
  public static ClientOptions toClientOptions(Map<ProfileKey, String> settings) {
    ClientOptions.Builder client;
    try {
      client = ClientOptions.to(withPorts(settings.getOrDefault(ProfileKey.SERVER, "")));
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--server: " + e.getMessage());
    }
    Function<ProfileKey, Optional<Path>> path =
        key -> Optional.ofNullable(settings.get(key)).map(Path::of);
    if (Boolean.parseBoolean(settings.get(ProfileKey.TLS))) {
      client.tls();
    }
    path.apply(ProfileKey.CERTS).ifPresent(client::certs);
    path.apply(ProfileKey.CA).ifPresent(client::ca);
    path.apply(ProfileKey.TOKEN_FILE).map(ConnectionSettings::tokenIn).ifPresent(client::token);
    return client.build();
  }

  /** A host without a port gets the default one. A number alone is no host. */
  private static String withPorts(String servers) {
    return Stream.of(servers.split(",", -1))
        .map(String::strip)
        .map(one -> one.matches("(?!\\d+$)[\\w.-]+|\\[[^]]+]") ? one + ":9400" : one)
        .collect(Collectors.joining(","));
  }

  private static TokenSource tokenIn(Path file) {
    // The usual message would print the secret.
    if (!Files.exists(file) && file.toString().matches("(?s)(Bearer )?(alm_|eyJ).{30,}")) {
      throw CliException.usage("--token-file takes the name of a file, not the token itself");
    }
    try {
      return TokenSource.file(file);
    } catch (IllegalArgumentException e) {
      throw new CliException(ExitCode.AUTH, "the token file " + e.getMessage());
    }
  }

  /** Creates a client. Unusable credentials end the command with exit code 5. */
  public static AlmadiaClient connect(ClientOptions options) {
    try {
      // Commands report their unsent records themselves, and Ctrl-C must not wait for a flush.
      return AlmadiaClient.connect(options.toBuilder().flushTimeout(Duration.ZERO).build());
    } catch (IllegalArgumentException e) {
      boolean isAboutCredentials =
          e.getCause() instanceof IOException || options.token().isPresent();
      throw new CliException(
          isAboutCredentials ? ExitCode.AUTH : ExitCode.USAGE, String.valueOf(e.getMessage()));
    }
  }
}
