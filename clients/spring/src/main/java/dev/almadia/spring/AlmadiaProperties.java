// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.ClientOptions;
import dev.almadia.client.TokenSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.Assert;

/**
 * The properties {@code almadia.*}. A {@link ClientOptionsCustomizer} sets the other options.
 *
 * @param servers Addresses of brokers, each as host:port. One is enough, and more allow failover.
 * @param name Name that brokers record as the requester of operations. Defaults to
 *     spring.application.name.
 * @param timeout Timeout of a blocking call, including its retries.
 * @param flushTimeout How long producers that are still open are flushed when the client closes.
 * @param connectTimeout Timeout for opening a connection.
 * @param tls Encryption of the connections.
 * @param token API key or JWT. It needs TLS, except on loopback.
 * @param tokenFile File that holds the token. It is read again when it changes.
 * @param listener Settings of all listeners and workers.
 */
@ConfigurationProperties("almadia")
public record AlmadiaProperties(
    @DefaultValue("127.0.0.1:9400") List<String> servers,
    @Nullable String name,
    @DefaultValue("10s") Duration timeout,
    @DefaultValue("5s") Duration flushTimeout,
    @DefaultValue("3s") Duration connectTimeout,
    @DefaultValue Tls tls,
    @Nullable String token,
    @Nullable Path tokenFile,
    @DefaultValue Listener listener) {
  /**
   * The properties {@code almadia.tls.*}.
   *
   * @param enabled Whether to use TLS. By default it is used if one of its files is set.
   * @param ca PEM file of the trusted CAs. Defaults to the JVM's trust store.
   * @param certificate PEM file of the client's certificate chain.
   * @param key PEM file of the certificate's key.
   * @param certs Directory with ca.crt, and optionally tls.crt and tls.key.
   */
  public record Tls(
      @Nullable Boolean enabled,
      @Nullable Path ca,
      @Nullable Path certificate,
      @Nullable Path key,
      @Nullable Path certs) {
    private void applyTo(ClientOptions.Builder options) {
      if (enabled != null) {
        if (!enabled) {
          return;
        }
        options.tls();
      }
      if (certs != null) {
        options.certs(certs);
      }
      if (ca != null) {
        options.ca(ca);
      }
      if (certificate != null && key != null) {
        options.certificate(certificate, key);
      } else if (certificate != null || key != null) {
        throw new IllegalArgumentException("set both almadia.tls.certificate and almadia.tls.key");
      }
    }
  }

  /**
   * The properties {@code almadia.listener.*}.
   *
   * @param autoStartup Whether listeners and workers start with the application.
   */
  public record Listener(@DefaultValue("true") boolean autoStartup) {}

  /** An empty text counts as unset, so that a placeholder can have an empty default. */
  ClientOptions.Builder toOptions(String applicationName) {
    ClientOptions.Builder options =
        ClientOptions.to(String.join(",", servers))
            .timeout(timeout)
            .flushTimeout(flushTimeout)
            .connectTimeout(connectTimeout);
    String requester = name == null || name.isEmpty() ? applicationName : name;
    if (!requester.isEmpty()) {
      options.name(requester);
    }
    tls.applyTo(options);
    if (token != null && !token.isEmpty()) {
      Assert.isNull(tokenFile, "set only one of almadia.token and almadia.token-file");
      options.token(TokenSource.of(token));
    } else if (tokenFile != null) {
      options.token(TokenSource.file(tokenFile));
    }
    return options;
  }

  /** Leaves out the token. */
  @Override
  public String toString() {
    return "AlmadiaProperties[servers=" + servers + "]";
  }
}
