// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Gives JUnit tests a {@link TestCluster} and a client.
 *
 * <pre>{@code
 * @RegisterExtension static final AlmadiaExtension almadia = AlmadiaExtension.oneBroker();
 * }</pre>
 *
 * <p>In a static field, the brokers serve all tests of the class. Before each test, cuts are healed
 * and killed brokers are started again. In an instance field, each test gets new brokers. With
 * {@link #shared}, they serve all tests of the JVM. Any thread.
 */
public final class AlmadiaExtension
    implements BeforeAllCallback, AfterAllCallback, BeforeEachCallback, AfterEachCallback {
  private record Shape(int count, Map<String, String> settings) {}

  /** These clusters end with the JVM. */
  private static final Map<Shape, TestCluster> SHARED = new HashMap<>();

  private final int count;
  private final Map<String, String> settings = new HashMap<>();

  /** The classes and tests that are running. Subclasses with one static field may overlap. */
  private final Set<String> users = new HashSet<>();

  private boolean isShared;
  private @Nullable TestCluster cluster;
  private @Nullable AlmadiaClient client;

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
    settings.put(key, value);
    return this;
  }

  /**
   * Keeps the brokers and their data until the JVM ends, as a cached Spring context needs. Shared
   * extensions with the same number of brokers and the same settings get the same brokers. Tests
   * that kill or isolate those must not run in parallel with others.
   */
  public synchronized AlmadiaExtension shared() {
    isShared = true;
    return this;
  }

  /** The gRPC addresses, separated by commas. */
  public String servers() {
    return cluster().servers();
  }

  /** The value for {@code bootstrap.servers} of Kafka's clients. */
  public String kafkaServers() {
    return cluster().kafkaServers();
  }

  /** The address of a broker's console and HTTP API. */
  public String httpUrl(int brokerId) {
    return cluster().httpUrl(brokerId);
  }

  /**
   * A client that the extension closes after the class, or in an instance field after the test. A
   * record that has failed unseen then fails the test.
   */
  public synchronized AlmadiaClient client() {
    if (client == null) {
      client = AlmadiaClient.connect(ClientOptions.of(servers()));
    }
    return client;
  }

  /** Ends a broker as {@code kill -9} would: it warns nobody and hands nothing over. */
  public void kill(int brokerId) {
    cluster().kill(brokerId);
  }

  /** Starts a killed broker with its data and ports. It does not wait for a majority. */
  public void start(int brokerId) {
    cluster().start(brokerId);
  }

  /**
   * Cuts the links between a broker and all others until {@link #heal}. Clients still reach it, but
   * it can commit nothing. The cut outlasts a restart.
   */
  public void isolate(int brokerId) {
    TestCluster.checkId(count, brokerId);
    if (count == 1) {
      throw new IllegalStateException("a single broker has no links to cut; use threeBrokers()");
    }
    cluster().isolate(brokerId);
  }

  /** Ends all cuts. It starts no broker, and does not wait for brokers to catch up. */
  public void heal() {
    cluster().heal();
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    beforeEach(context);
  }

  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    users.add(context.getUniqueId());
    if (cluster == null && !isShared) {
      cluster = TestCluster.start(count, settings);
    } else {
      cluster().recover();
    }
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    users.remove(context.getUniqueId());
    TestCluster used = cluster;
    if (used == null) {
      return;
    }
    boolean endsCluster = users.isEmpty() && !isShared;
    AlmadiaClient ending = users.isEmpty() ? client : null;
    if (users.isEmpty()) {
      cluster = null;
      client = null;
    }
    try {
      if (ending != null) {
        ending.close();
      }
    } finally {
      // A broker's failure replaces the client's, because it is the cause.
      if (endsCluster) {
        used.close();
      } else {
        used.throwIfFailed();
      }
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    afterEach(context);
  }

  private synchronized TestCluster cluster() {
    // Spring may ask for the addresses before JUnit calls this extension.
    if (cluster == null && isShared) {
      cluster = sharedCluster(new Shape(count, Map.copyOf(settings)));
    }
    if (cluster == null) {
      throw new IllegalStateException(
          "the brokers are not running; put the extension into a field with @RegisterExtension");
    }
    return cluster;
  }

  private static TestCluster sharedCluster(Shape shape) {
    synchronized (SHARED) {
      return SHARED.computeIfAbsent(shape, key -> TestCluster.start(key.count, key.settings));
    }
  }
}
