// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonObject;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.oidc.LoginException;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.HostAndPort;
import dev.almadia.client.TokenSource;
import dev.almadia.v1.Broker;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Measures the CPU time of this process and of the brokers per megabyte of load. Broker figures
 * come from their metrics; a broker whose HTTP port is off or unreachable is omitted. One thread.
 */
final class CpuUsage {
  private static final String METRIC = "process_cpu_seconds_total";
  private static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(2);

  /**
   * Holds the usage up to one moment.
   *
   * @param bytes that the load had carried
   * @param brokers processor time by broker id, in nanoseconds
   */
  private record Used(long bytes, long clientNanos, Map<Integer, Double> brokers) {}

  private final Map<Integer, String> endpoints;
  private final ClientOptions credentials;

  /** Kept, so that later reads do not add the cost of its setup to the figures. */
  private @Nullable SSLSocketFactory tls;

  private Used from;
  private Used to;

  private CpuUsage(Map<Integer, String> endpoints, ClientOptions credentials) {
    this.credentials = credentials;
    this.endpoints = endpoints;
    from = read(0);
    to = from;
  }

  /** Starts to measure the brokers that this client knows. */
  static CpuUsage of(AlmadiaClient client, GlobalOptions global) {
    Map<Integer, String> endpoints = new TreeMap<>();
    try {
      for (Broker broker : client.admin().listBrokers()) {
        if (broker.getReachable() && !broker.getHttpEndpoint().isEmpty()) {
          endpoints.put(broker.getBrokerId(), broker.getHttpEndpoint());
        }
      }
    } catch (AlmadiaException e) {
      // Then there are no figures of brokers; the load itself does not need them.
      endpoints.clear();
    }
    return new CpuUsage(endpoints, global.clientOptions(global.timeoutOr(TIMEOUT_DEFAULT)));
  }

  /** Discards the usage so far. */
  void begin(long bytes) {
    from = read(bytes);
  }

  void end(long bytes) {
    to = read(bytes);
  }

  private Used read(long bytes) {
    Map<Integer, Double> brokers = new TreeMap<>();
    for (Map.Entry<Integer, String> broker : endpoints.entrySet()) {
      Double nanos = nanosOf(broker.getValue());
      if (nanos != null) {
        brokers.put(broker.getKey(), nanos);
      }
    }
    long clientNanos =
        ManagementFactory.getOperatingSystemMXBean()
                instanceof com.sun.management.OperatingSystemMXBean system
            ? system.getProcessCpuTime()
            : 0;
    return new Used(bytes, clientNanos, brokers);
  }

  /** Null if the broker does not tell: it ended, or its HTTP port is not for this machine. */
  private @Nullable Double nanosOf(String endpoint) {
    try {
      URLConnection connection = openMetrics(endpoint);
      int timeoutMs = (int) credentials.timeout().toMillis();
      connection.setConnectTimeout(timeoutMs);
      connection.setReadTimeout(timeoutMs);
      try (BufferedReader lines =
          new BufferedReader(
              new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8))) {
        return lines
            .lines()
            .filter(line -> line.startsWith(METRIC))
            .map(line -> 1e9 * Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
            .findFirst()
            .orElse(null);
      }
    } catch (IOException | UncheckedIOException | IllegalArgumentException | LoginException e) {
      return null;
    }
  }

  private URLConnection openMetrics(String endpoint) throws IOException {
    if (tls == null) {
      tls = credentials.loadSslContext().map(SSLContext::getSocketFactory).orElse(null);
    }
    URI uri = URI.create((tls != null ? "https://" : "http://") + endpoint + "/metrics");
    HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
    connection.setInstanceFollowRedirects(false);
    if (tls != null) {
      ((HttpsURLConnection) connection).setSSLSocketFactory(tls);
    }
    Optional<TokenSource> source = credentials.token();
    if (source.isPresent() && (tls != null || HostAndPort.parse(endpoint).isLoopback())) {
      connection.setRequestProperty("Authorization", "Bearer " + source.get().token());
    }
    return connection;
  }

  /** Adds milliseconds per megabyte; nothing if nothing was carried. */
  void addTo(JsonObject tree, Table table) {
    double megabytes = (to.bytes() - from.bytes()) / 1e6;
    if (megabytes <= 0) {
      return;
    }
    JsonObject brokers = new JsonObject();
    double all = 0;
    for (Map.Entry<Integer, Double> broker : to.brokers().entrySet()) {
      Double before = from.brokers().get(broker.getKey());
      if (before != null) {
        double ms = (broker.getValue() - before) / 1e6 / megabytes;
        brokers.addProperty(String.valueOf(broker.getKey()), ms);
        all += ms;
      }
    }
    double client = (to.clientNanos() - from.clientNanos()) / 1e6 / megabytes;
    JsonObject item = new JsonObject();
    item.addProperty("client", client);
    item.add("brokers", brokers);
    tree.add("cpuMsPerMb", item);
    var _ = table.row("client CPU ms/MB", String.format(Locale.ROOT, "%.2f", client));
    if (brokers.size() > 0) {
      var unusedToo =
          table.row(
              "CPU ms/MB of " + Units.count(brokers.size(), "broker"),
              String.format(Locale.ROOT, "%.2f", all));
    }
  }
}
