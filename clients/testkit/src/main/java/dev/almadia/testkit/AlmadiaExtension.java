// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import dev.almadia.broker.config.ConfigException;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.config.DevSettings;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.broker.server.Broker;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs real brokers in the JVM of a test, on free ports and with temporary data. They create topics
 * at their first use.
 *
 * <pre>{@code
 * @RegisterExtension static final AlmadiaExtension almadia = AlmadiaExtension.oneBroker();
 * }</pre>
 *
 * <p>In a static field, the brokers serve all tests of the class. Before each test, cuts are healed
 * and killed brokers are started again. In an instance field, each test gets new brokers. Any
 * thread.
 */
public final class AlmadiaExtension
    implements BeforeAllCallback, AfterAllCallback, BeforeEachCallback, AfterEachCallback {
  private static final Duration START_MAX = Duration.ofMinutes(2);
  private static final Duration POLL = Duration.ofMillis(10);

  private final int count;
  private final Map<String, String> overrides = new HashMap<>();
  private final Map<Integer, Broker> running = new TreeMap<>();
  private final AtomicReference<Throwable> fatal = new AtomicReference<>();
  private @Nullable Cluster cluster;

  /** The owner is the class or test whose end stops the brokers. */
  private record Cluster(
      ExtensionContext owner,
      Path directory,
      List<Map<String, String>> settings,
      LoopbackNetwork network,
      AlmadiaClient client) {}

  private AlmadiaExtension(int count) {
    this.count = count;
  }

  /** A broker with the id 1. */
  public static AlmadiaExtension oneBroker() {
    return new AlmadiaExtension(1);
  }

  /** Brokers with the ids 1, 2 and 3. They keep serving when one is killed or isolated. */
  public static AlmadiaExtension threeBrokers() {
    return new AlmadiaExtension(3);
  }

  /** Gives all brokers a setting, such as {@code auto-create-partitions}. */
  public synchronized AlmadiaExtension withSetting(String key, String value) {
    overrides.put(key, value);
    return this;
  }

  /** The gRPC addresses, separated by commas. */
  public String servers() {
    return addresses(cluster().settings, "listen");
  }

  /** The value for {@code bootstrap.servers} of Kafka's clients. */
  public String kafkaServers() {
    return addresses(cluster().settings, "kafka-listen");
  }

  /** The address of a broker's console and HTTP API. */
  public String httpUrl(int brokerId) {
    return "http://" + settingsOf(brokerId).get("http-listen");
  }

  /** A client that the extension closes. A record that has failed unseen then fails the test. */
  public AlmadiaClient client() {
    return cluster().client;
  }

  /** Ends a broker as {@code kill -9} would: it warns nobody and hands nothing over. */
  public synchronized void kill(int brokerId) {
    Broker broker = running.remove(brokerId);
    if (broker == null) {
      throw new IllegalArgumentException(
          "no broker " + brokerId + " is running, only " + running.keySet());
    }
    broker.kill();
  }

  /** Starts a killed broker with its data and ports. It does not wait for a majority. */
  public synchronized void start(int brokerId) {
    if (!running.containsKey(brokerId)) {
      try {
        running.put(
            brokerId,
            Broker.start(
                ConfigLoader.loadForTests(settingsOf(brokerId)),
                (broker, cause) -> fatal.compareAndSet(null, cause)));
      } catch (ConfigException | StartupException e) {
        throw new IllegalStateException(
            "broker " + brokerId + " cannot start: " + e.getMessage(), e);
      }
    }
  }

  /**
   * Cuts the links between a broker and all others until {@link #heal}. Clients still reach it, but
   * it can commit nothing. The cut outlasts a restart.
   */
  public synchronized void isolate(int brokerId) {
    checkId(brokerId);
    if (count == 1) {
      throw new IllegalStateException("a single broker has no links to cut; use threeBrokers()");
    }
    cluster().network.isolate(brokerId);
  }

  /** Ends all cuts. It starts no broker, and does not wait for brokers to catch up. */
  public synchronized void heal() {
    cluster().network.heal();
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    beforeEach(context);
  }

  @Override
  public synchronized void beforeEach(ExtensionContext context) throws IOException {
    if (cluster == null) {
      Path directory = Files.createTempDirectory("almadia-test-");
      List<Map<String, String>> settings =
          DevSettings.atFreePorts(
              IntStream.rangeClosed(1, count)
                  .mapToObj(id -> directory.resolve("broker-" + id))
                  .toList());
      settings.forEach(one -> one.putAll(overrides));
      DevSettings.formCluster(settings);
      cluster =
          new Cluster(
              context,
              directory,
              settings,
              link(settings),
              AlmadiaClient.connect(ClientOptions.of(addresses(settings, "listen"))));
    }
    heal();
    IntStream.rangeClosed(1, count).forEach(this::start);
    long startNanos = System.nanoTime();
    while (!running.values().stream().allMatch(Broker::isReady)) {
      throwIfFailed();
      if (System.nanoTime() - startNanos > START_MAX.toNanos()) {
        throw new IllegalStateException(
            "the brokers are not ready after " + START_MAX.toSeconds() + " s");
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  private static LoopbackNetwork link(List<Map<String, String>> settings) throws IOException {
    LoopbackNetwork network = new LoopbackNetwork();
    try {
      // A single broker has no links, and its address may be any expression that settings allow.
      for (int id = 1; settings.size() > 1 && id <= settings.size(); id++) {
        network.add(
            id,
            Endpoint.parse(Objects.requireNonNull(settings.get(id - 1).get("internal-listen"))));
      }
      return network;
    } catch (IOException | RuntimeException e) {
      network.close();
      throw e;
    }
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) throws IOException {
    Cluster ending = cluster;
    if (ending != null && ending.owner.equals(context)) {
      cluster = null;
      try {
        ending.client.close();
      } finally {
        running.values().forEach(Broker::kill);
        running.clear();
        ending.network.close();
        MoreFiles.deleteRecursively(ending.directory, RecursiveDeleteOption.ALLOW_INSECURE);
      }
    }
    throwIfFailed();
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    afterEach(context);
  }

  private void throwIfFailed() {
    Throwable cause = fatal.getAndSet(null);
    if (cause != null) {
      throw new IllegalStateException("a broker has failed", cause);
    }
  }

  private synchronized Cluster cluster() {
    if (cluster == null) {
      throw new IllegalStateException(
          "the brokers are not running; put the extension into a field with @RegisterExtension");
    }
    return cluster;
  }

  private Map<String, String> settingsOf(int brokerId) {
    checkId(brokerId);
    return cluster().settings.get(brokerId - 1);
  }

  private void checkId(int brokerId) {
    if (brokerId < 1 || brokerId > count) {
      throw new IllegalArgumentException(
          "the broker id must be from 1 to " + count + ", not " + brokerId);
    }
  }

  private static String addresses(List<Map<String, String>> settings, String key) {
    return settings.stream().map(one -> one.get(key)).collect(Collectors.joining(","));
  }
}
