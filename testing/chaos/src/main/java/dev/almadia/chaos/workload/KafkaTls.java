// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.ClientOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.KeyStore;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.apache.kafka.common.security.auth.SslEngineFactory;
import org.jspecify.annotations.Nullable;

/**
 * TLS for Kafka's clients. Their own reads the certificates once, but faults renew them and replace
 * the CA. This reads them for each connection. Kafka creates it by reflection.
 */
public final class KafkaTls implements SslEngineFactory {
  private static final String OPTIONS = "almadia.client.options";

  private @Nullable ClientOptions options;

  /** The settings of a Kafka client with the same certificates; none without TLS. */
  static Map<String, Object> settings(ClientOptions options) {
    return usesTls(options)
        ? Map.of(
            "security.protocol",
            "SSL",
            "ssl.engine.factory.class",
            KafkaTls.class,
            OPTIONS,
            options)
        : Map.of();
  }

  private static boolean usesTls(ClientOptions options) {
    try {
      return options.loadSslContext().isPresent();
    } catch (IOException e) {
      return true; // The files are being replaced.
    }
  }

  @Override
  public void configure(Map<String, ?> settings) {
    options = (ClientOptions) settings.get(OPTIONS);
  }

  @Override
  public SSLEngine createClientSslEngine(String host, int port, String identification) {
    try {
      SSLEngine engine =
          Objects.requireNonNull(options)
              .loadSslContext()
              .orElseThrow()
              .createSSLEngine(host, port);
      engine.setUseClientMode(true);
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm(identification);
      engine.setSSLParameters(parameters);
      return engine;
    } catch (IOException e) {
      // The files are being replaced. Kafka's client connects again.
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public SSLEngine createServerSslEngine(String host, int port) {
    throw new UnsupportedOperationException("only for clients");
  }

  @Override
  public boolean shouldBeRebuilt(Map<String, Object> settings) {
    return false;
  }

  @Override
  public Set<String> reconfigurableConfigs() {
    return Set.of();
  }

  @Override
  public @Nullable KeyStore keystore() {
    return null;
  }

  @Override
  public @Nullable KeyStore truststore() {
    return null;
  }

  @Override
  public void close() {
    // It holds nothing.
  }
}
