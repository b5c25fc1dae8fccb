// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/**
 * The proxy for calls that leave the cluster: those to the bucket and to the issuer. The SDK reads
 * it from HTTP_PROXY, also for an address with https. Any thread.
 */
public final class OutsideProxy {
  private static final String LOOPBACK = "localhost|127\\.[0-9.]+|\\[?::1]?";

  private final ProxyConfiguration settings;

  /** The hosts of {@code noProxy} are reached directly, besides those that the builder names. */
  OutsideProxy(ProxyConfiguration.Builder builder, String noProxy) {
    Set<String> direct =
        Stream.of(
                Stream.of(LOOPBACK),
                Stream.of(noProxy.split("[,\\s]+"))
                    .filter(host -> !host.isEmpty())
                    .map(OutsideProxy::patternOf),
                builder.build().nonProxyHosts().stream())
            .flatMap(patterns -> patterns)
            .collect(Collectors.toSet());
    settings = builder.nonProxyHosts(direct).build();
  }

  public static OutsideProxy ofEnvironment() {
    String lowerCase = System.getenv().getOrDefault("no_proxy", "");
    return new OutsideProxy(
        ProxyConfiguration.builder(), System.getenv().getOrDefault("NO_PROXY", lowerCase));
  }

  /**
   * As for curl, a name covers the names below it, with or without a leading dot. A port is
   * ignored.
   */
  private static String patternOf(String host) {
    return "(.*\\.)?"
        + Pattern.quote(host.toLowerCase(Locale.ROOT).replaceAll("^\\*?\\.|(?<=\\w):\\d+$", ""));
  }

  ProxyConfiguration settings() {
    return settings;
  }

  /** Prepares a request. Without a proxy in the variables, the JVM's own settings apply. */
  public HttpURLConnection open(URI uri) throws IOException {
    if (!isSet()) {
      return (HttpURLConnection) uri.toURL().openConnection();
    }
    if (isDirect(uri)) {
      return (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    }
    var address = InetSocketAddress.createUnresolved(settings.host(), settings.port());
    var connection =
        (HttpURLConnection) uri.toURL().openConnection(new Proxy(Proxy.Type.HTTP, address));
    connection.setAuthenticator(new Login());
    return connection;
  }

  /** For the message of a failed request: names the proxy, if the request went through it. */
  public String hintFor(URI uri) {
    return isSet() && !isDirect(uri)
        ? "; the proxy "
            + settings.host()
            + ":"
            + settings.port()
            + " may be the cause, see HTTP_PROXY and NO_PROXY"
        : "";
  }

  private boolean isSet() {
    return settings.host() != null && settings.port() > 0;
  }

  boolean isDirect(URI uri) {
    String host = uri.getHost().toLowerCase(Locale.ROOT);
    return settings.nonProxyHosts().stream().anyMatch(host::matches);
  }

  /** Java gives a password to a tunnel only if jdk.http.auth.tunneling.disabledSchemes is empty. */
  private final class Login extends Authenticator {
    @Override
    protected @Nullable PasswordAuthentication getPasswordAuthentication() {
      return getRequestorType() != RequestorType.PROXY || settings.username() == null
          ? null
          : new PasswordAuthentication(
              settings.username(), Objects.toString(settings.password(), "").toCharArray());
    }
  }
}
